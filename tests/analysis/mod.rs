//! What Slotscope says about a run, and what it advises, checked against the simulated truth.

mod account;
mod advice;
mod explain;
mod truthful;
