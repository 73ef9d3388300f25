//! Advice, followed in the deployments that it is about.

mod followed;
mod rearranged;
mod shell;
pub(crate) mod truth;
