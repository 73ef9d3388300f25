//! What the tests of all crates share: how many of their cases to run, and random input.

pub mod fuzz;
pub mod sweep;
