//! The paths that programs use. Code in this crate uses the paths of the folders instead.

pub(crate) mod deprecated;
pub(crate) mod engine;

pub use crate::analysis::explain;
#[cfg(feature = "terminal")]
pub use crate::learn::tui;
#[cfg(feature = "terminal")]
#[doc(hidden)]
pub use crate::operate::serve;
#[doc(hidden)]
pub use crate::{learn::player, learn::web, support::files};
#[cfg(feature = "lab")]
#[doc(hidden)]
pub use crate::{operate::ingest, operate::what_if, verify::fidelity, verify::hunt};
#[doc(hidden)]
pub use deprecated::root::*;
