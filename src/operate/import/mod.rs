//! `new --from` for compose files. Replies become a scenario through the deployment that `what_if`
//! reads from them.

pub(crate) mod compose;
