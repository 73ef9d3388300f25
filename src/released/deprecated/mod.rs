//! Old names. Each file is re-exported by the module after which it is named.

#[cfg(all(feature = "lab", feature = "terminal"))]
pub mod cli;
pub mod explain;
#[cfg(feature = "lab")]
pub mod fidelity;
pub mod files;
#[cfg(feature = "lab")]
pub mod lab;
pub mod player;
pub mod root;
pub mod scenario;
#[cfg(feature = "terminal")]
pub mod serve;
#[cfg(feature = "terminal")]
pub mod tui;
pub mod web;
