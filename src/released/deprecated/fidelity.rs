//! Deprecated paths in `fidelity`.

pub use crate::verify::fidelity::wall_clock as real;

pub mod wall_clock {
    pub use crate::verify::servers::{files, loopback, processes as servers};
}
