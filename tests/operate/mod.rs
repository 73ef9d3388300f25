//! The commands for real deployments and real clients.

pub(crate) mod ingest;
mod new;
mod serve;
mod what_if;
