//! The account of a run.

pub(crate) mod failovers;
