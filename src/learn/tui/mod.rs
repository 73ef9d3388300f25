//! The terminal interface, built on the Elm architecture. [`update`] changes a
//! [`Model`], [`view`](view()) draws it, and `keys::KEYMAP` defines all key bindings.
//!
//! Only `run` reads the wall clock. Messages tell the model how much time has passed and how much
//! work it may do before the next frame. Start with [`Msg`], then `layout`.

pub mod cast;
#[doc(hidden)]
pub mod home;
pub mod html;
#[doc(hidden)]
pub mod keys;
pub mod layout;
#[doc(hidden)]
pub mod lesson;
pub mod library;
#[doc(hidden)]
pub mod live;
pub mod model;
mod palette;
#[doc(hidden)]
pub mod panel;
pub mod picker;
pub mod picture;
mod ranking;
mod run;
#[doc(hidden)]
pub mod session;
pub(crate) mod stage;
mod tabs;
pub mod theme;
#[doc(hidden)]
pub mod view;
pub mod words;

pub use crate::learn::player::text;
#[doc(hidden)]
pub use crate::released::deprecated::tui::*;
pub use model::{Model, Msg, press, update};
#[doc(hidden)]
pub use picker::Picker;
pub use run::{learn, pick, run, show};
pub use view::view;
