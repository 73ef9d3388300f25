//! Old names of public items. Programs written for earlier releases need them to compile. New code
//! must not use them.
//!
//! One file per top-level module. That module re-exports its file with
//! `#[doc(hidden)] pub use crate::deprecated::<module>::*;`, so each old path still works.
//!
//! - a type: `pub type Old = New;`
//! - a function, a trait or a whole module: `pub use crate::<module>::new as old;`
//! - a method: `impl Type { pub fn old(&self) { self.new() } }`
//! - an enum's variant: `impl Type { #[allow(non_upper_case_globals)] pub const Old: Type =
//!   Type::New; }`
//!
//! An item of an inner module, such as `world::plan::Old`, is in `pub mod plan` of the file, and
//! `src/world/plan.rs` re-exports that with `#[doc(hidden)] pub use
//! crate::deprecated::world::plan::*;`.

#[cfg(feature = "engine")]
pub mod base;
#[cfg(feature = "engine")]
pub mod check;
#[cfg(all(feature = "lab", feature = "terminal"))]
pub mod cli;
#[cfg(feature = "lab")]
pub mod lab;
#[cfg(feature = "engine")]
pub mod player;
#[cfg(feature = "engine")]
pub mod scenario;
#[cfg(feature = "terminal")]
pub mod serve;
#[cfg(feature = "engine")]
mod trace;
#[cfg(feature = "terminal")]
pub mod tui;
#[cfg(feature = "engine")]
pub mod web;
#[cfg(feature = "engine")]
pub mod world;
