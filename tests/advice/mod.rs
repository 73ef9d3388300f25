//! Advice, followed in the deployments that it is about.

mod followed;
mod shell;
mod truth;
