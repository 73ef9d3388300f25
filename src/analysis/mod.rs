//! Reads a run: [`explain`] says what happened and why, [`hindsight`] what would have helped, and
//! [`advice`] what to do now.

pub(crate) mod advice;
pub mod explain;
pub(crate) mod hindsight;
