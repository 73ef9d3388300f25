//! Logs of simulated failovers, compared with recordings of real ones.

mod log;
mod milestones;
mod sentinel;
mod worlds;
