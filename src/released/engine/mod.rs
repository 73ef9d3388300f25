//! The released items of the engine's crate.
//!
//! Each module here stands in for the engine's module of the same name. Its `pub use` lists what
//! programs may use, and its `pub(crate) use` gives the rest to the tools in this crate.

pub mod base;
pub mod check;
pub mod params;
pub mod redis_output;
pub mod resp;
pub mod trace;
pub mod world;
