//! L4: what would happen if? Repeats a plan with a change, or continues a copy of a world.

mod branch;
mod workers;

pub(crate) use branch::{Branch, continue_run};
pub(crate) use workers::{OneByOne, Workers, map_with};
