//! The account of a run, from which every figure comes.

pub(crate) mod operations;
