//! The diagnosis of masters with replicas, with or without sentinels, and the approaches to their
//! repair.

mod checks;
mod repair;
mod set;
mod stall;

pub(super) use checks::CHECKS;
pub(super) use repair::APPROACHES;
pub(super) use stall::stall;
