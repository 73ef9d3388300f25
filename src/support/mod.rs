//! What all tools need.

pub(crate) mod metrics;
pub(crate) mod parallel;
pub(crate) mod quantiles;
