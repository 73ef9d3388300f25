//! What the program, its man pages and its tests need of `cli`. Nobody else may rely on it.

pub use crate::cli::export::length::{MAX_COMMANDS, MAX_TIME};
pub use crate::cli::slot::MAX_TIMED_BYTES;
pub use crate::cli::{command, main};
