//! Lessons, and runs that you can watch, rewind and break. [`player`] decides what is shown. `tui`
//! draws it in a terminal, and [`web`] in a page, which `browser` serves.

#![deny(unsafe_code)]

mod browser;
mod player;
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // the wall clock of the player
mod tui;
mod web;

pub use browser::{Home, MAX_BODY_BYTES, MAX_CONNECTIONS, MAX_HEAD_BYTES, MAX_RUNS, PageServer};
pub use player::MAX_RERUN_NODES;
pub use player::branch::Branch;
pub use player::comparison::SweptRun;
pub use player::path::{ExamReport, goal_line};
pub use player::search::{Keywords, search};
pub use player::text::parse_time;
pub use player::transcript::transcript;
pub use tui::cast::{MAX_FRAMES, Recording, record, settle};
pub use tui::home::Offers;
pub use tui::keys::{Group, KEYMAP};
pub use tui::lesson::wrap::width;
pub use tui::lesson::{LessonPlayer, Stage};
pub use tui::library::{HOME_SCENARIO, Library};
pub use tui::live::Live;
pub use tui::picture::{Animation, picture, svg};
pub use tui::session::{AnyScreen, Catalog, Session};
pub use tui::terminal::{colorterm, enable_escapes};
pub use tui::theme::{Depth, Palette, Theme};
pub use tui::{Model, Msg, SMALLEST, press, show, update, view};
pub use web::recording::MAX_NODES_WITH_MARKS;
pub use web::{Session as PageSession, source};

pub mod page {
    pub use crate::web::page::{ENGINE, MAX_PAGE, SITE_FILES, page, served, site};
}

pub mod progress {
    pub use crate::tui::lesson::progress::{Progress, lesson_to_continue, users_path};
}

pub mod walk {
    pub use crate::tui::lesson::walk::{Tour, lines};
}
