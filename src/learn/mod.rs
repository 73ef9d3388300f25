//! Lessons, and runs that you can watch, rewind and break. [`player`] decides what is shown. `tui`
//! draws it in a terminal, and [`web`] in a page, which `browser` serves.

#[cfg(all(feature = "lab", feature = "terminal"))]
pub(crate) mod browser;
pub mod player;
#[cfg(feature = "terminal")]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // the wall clock of the player
pub mod tui;
pub mod web;
