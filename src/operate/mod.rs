//! Tools for real deployments and real clients. `ingest` reads logs, `what_if` reads replies,
//! `import` writes a scenario for a deployment, and `serve` opens a simulated one to clients.

#[cfg(feature = "lab")]
pub(crate) mod import;
#[cfg(feature = "lab")]
pub mod ingest;
#[cfg(feature = "terminal")]
#[allow(clippy::disallowed_methods)] // sockets and the wall clock
pub mod serve;
#[cfg(feature = "lab")]
pub mod what_if;
