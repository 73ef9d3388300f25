//! Deprecated paths in `cli`, mostly of subcommands that have been merged into others.

pub use crate::cli::export::{length as long, picture as shot};
pub use crate::cli::lab::{budget, no_return, versions};
pub use crate::cli::serve::install_shims;

pub mod slot {
    pub use crate::keys::bench;
}
