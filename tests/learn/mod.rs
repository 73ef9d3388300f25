//! What learners see: the terminal and the lessons. The tests of the browser page are in `page`.

pub(crate) mod lessons;
mod play;
mod saving;
mod sweep;
pub(crate) mod tui;
