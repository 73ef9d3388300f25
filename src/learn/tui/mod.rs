//! The terminal interface, built on the Elm architecture. [`update`] changes a
//! [`Model`], [`view`](view()) draws it, and `keys::KEYMAP` defines all key bindings.
//!
//! Only `run` reads the wall clock. Messages tell the model how much time has passed and how much
//! work it may do before the next frame. Start with [`Msg`], then `stage`.

pub mod cast;
pub mod home;
pub mod keys;
pub mod lesson;
pub mod library;
pub mod live;
pub mod model;
pub mod picker;
pub mod picture;
pub(crate) mod run;
pub mod session;
pub(crate) mod stage;
pub(crate) mod terminal;
#[cfg(test)]
mod tests;
pub mod theme;
pub mod view;

pub use model::{Model, Msg, press, update};
pub use run::show;
pub use view::view;

/// Minimum size of the screen, in columns and rows.
pub const SMALLEST: (u16, u16) = (60, 18);
