//! L5: tools for production deployments. `ingest` analyses failovers in logs, and `what_if`
//! determines which failures of nodes and hosts a deployment survives. `compose` and
//! `replies` translate a deployment to a scenario.

pub(crate) mod compose;
pub(crate) mod evidence;
pub mod ingest;
pub(crate) mod replies;
pub(crate) mod trouble;
pub mod what_if;
