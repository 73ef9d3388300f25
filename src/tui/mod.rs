//! L6: the terminal interface, built on the Elm architecture. [`model::update`] changes a
//! [`Model`], [`view::view`] draws it, and [`keys::KEYMAP`] defines all key bindings.
//!
//! It reads the simulation through `world::probe` and the trace, never through protocol state. Only
//! [`run`](run()) reads the wall clock. Messages tell the model how much time has passed and how
//! much work it may do before the next frame. Start with [`model::Msg`], then [`layout`].

pub mod cast;
pub mod home;
pub mod html;
pub mod keys;
pub mod layout;
pub mod lesson;
pub mod library;
pub mod live;
pub mod model;
mod palette;
pub mod panel;
pub mod picker;
pub mod picture;
mod run;
pub mod session;
pub(crate) mod stage;
pub mod theme;
pub mod view;
pub mod words;

#[doc(hidden)]
pub use crate::deprecated::tui::*;
pub use crate::player::{console, steps, text};
pub use model::{Model, Msg, press, update};
pub use picker::Picker;
pub use run::{learn, pick, run, show};
pub use view::view;
