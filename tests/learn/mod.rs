//! What learners see of the whole program. The tests of the browser page are in `page`.

mod exported_page;
pub(crate) mod lessons;
mod play;
mod stage;
mod sweep;
#[cfg_attr(not(target_os = "linux"), path = "../support/needs_linux.rs")]
mod terminal;
