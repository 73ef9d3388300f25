//! Deprecated paths for the `cli` modules whose subcommands have been merged into others.

pub use crate::cli::export::{length as long, picture as shot};
pub use crate::cli::lab::{budget, no_return, versions};
pub use crate::cli::serve::install_shims;
