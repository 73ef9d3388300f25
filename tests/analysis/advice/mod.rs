//! Advice, followed in the deployments that it is about.

mod empty_shard;
mod followed;
mod rearranged;
mod shell;
pub(crate) mod truth;
