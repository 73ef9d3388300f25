//! What the tests of several crates share: random input, a small lesson, and samples of sweeps.

pub mod fuzz;
pub mod lesson;
pub mod sweep;
