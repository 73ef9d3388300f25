//! What all tools need, and what knows nothing about scenarios: files, reports and threads.

pub mod files;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
pub(crate) mod metrics;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // threads
pub(crate) mod parallel;
pub(crate) mod platform;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
pub(crate) mod quantiles;
pub(crate) mod report;
