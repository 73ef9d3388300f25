//! L5: tools for production deployments. `ingest` analyses failovers in logs, and `what_if`
//! determines which failures of nodes and hosts a deployment survives.

pub mod ingest;
pub mod what_if;
