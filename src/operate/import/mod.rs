//! `new --from`, which turns what describes a real deployment into a scenario. [`compose`]
//! reads compose files, and [`replies`] the replies of its servers.

pub(crate) mod compose;
pub(crate) mod replies;
