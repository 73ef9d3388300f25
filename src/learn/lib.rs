//! Lessons, and runs that you can watch, rewind and break. `player` decides what the picture,
//! called the stage, shows and says. `tui` draws it in a terminal, and `web` in a page, which
//! `browser` serves. For WebAssembly, this crate is the engine of that page.
//!
//! It never knows about experiments or real deployments. `player` knows no screen, keyboard or wall
//! clock, so the terminal and the browser show the same thing.
//!
//! Begin with `player::branch` for a run that is played, `player::stage` for the picture,
//! `player::comparison` for two runs, and `player::path` for a lesson's sequence. The lessons
//! themselves are scenario files.

#![deny(unsafe_code)]
// The page alone leaves some of the player unused.
#![cfg_attr(target_family = "wasm", allow(dead_code, unused_imports))]

#[cfg(not(target_family = "wasm"))]
mod browser;
mod player;
#[cfg(not(target_family = "wasm"))]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // the wall clock of the player
mod tui;
mod web;

#[cfg(not(target_family = "wasm"))]
pub use browser::{Home, MAX_BODY_BYTES, MAX_CONNECTIONS, MAX_HEAD_BYTES, MAX_RUNS, PageServer};

pub use player::MAX_RERUN_NODES;
pub use player::branch::Branch;
pub use player::comparison::SweptRun;
pub use player::path::{ExamReport, goal_line};
pub use player::search::{Keywords, search};
pub use player::text::parse_time;
pub use player::transcript::transcript;

#[cfg(not(target_family = "wasm"))]
pub use tui::{
    Model, Msg, SMALLEST,
    cast::{MAX_FRAMES, Recording, record, settle},
    home::Offers,
    keys::{Group, KEYMAP},
    lesson::wrap::width,
    lesson::{LessonPlayer, Stage},
    library::{HOME_SCENARIO, Library},
    live::Live,
    picture::{Animation, picture, svg},
    press,
    session::{AnyScreen, Catalog, Session},
    show,
    terminal::{colorterm, enable_escapes},
    theme::{Depth, Palette, Theme},
    update, view,
};

#[cfg(not(target_family = "wasm"))]
pub use web::recording::MAX_NODES_WITH_MARKS;
pub use web::{Session as PageSession, source};

/// The page as files.
#[cfg(not(target_family = "wasm"))]
pub mod page {
    pub use crate::web::page::{ENGINE, MAX_PAGE, SITE_FILES, page, served, site};
}

/// The lessons that a learner has finished.
#[cfg(not(target_family = "wasm"))]
pub mod progress {
    pub use crate::tui::lesson::progress::{Progress, lesson_to_continue, users_path};
}

/// Visits each screen of a lesson.
#[cfg(not(target_family = "wasm"))]
pub mod walk {
    pub use crate::tui::lesson::walk::{Tour, lines};
}
