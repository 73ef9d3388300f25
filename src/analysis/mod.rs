//! Reads a run: [`explain`] says what happened and why, [`story`] tells it in a few lines,
//! [`hindsight`] says what would have helped, and [`advice`] what to do now. `report` puts
//! these together as the text of `run` and `explain`.

pub(crate) mod account;
pub(crate) mod advice;
pub mod explain;
pub(crate) mod hindsight;
pub(crate) mod report;
pub(crate) mod story;
