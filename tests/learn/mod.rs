//! What learners see: the terminal and the lessons. The tests of the browser page are in `page`.

pub(crate) mod lessons;
mod play;
pub(crate) mod tui;
