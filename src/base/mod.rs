//! L0: shared types. Simulated time, random streams, distributions, typed ids, addresses, errors,
//! and strings in English and Chinese.
//!
//! Nothing here uses wall clocks, floats or hash maps, so runs are deterministic. Start with
//! `time`, then `rng`.

#[doc(hidden)]
pub mod address;
pub mod bytes;
mod deprecated;
#[doc(hidden)]
pub mod dist;
mod error;
pub(crate) mod escape;
pub(crate) mod excerpt;
#[cfg(test)]
pub(crate) mod fuzz;
pub(crate) mod halt;
#[doc(hidden)]
pub mod hex;
mod histogram;
pub mod id;
#[doc(hidden)]
pub mod lang;
pub(crate) mod lookalike;
pub(crate) mod placeholder;
#[doc(hidden)]
pub mod release;
pub mod rng;
mod sparse;
#[cfg(test)]
pub(crate) mod sweep;
#[doc(hidden)]
pub mod time;
pub(crate) mod wording;

pub use address::Address;
pub use bytes::Bytes;
#[doc(hidden)]
pub use deprecated::*;
#[doc(hidden)]
pub use dist::{Quantiles, exponential};
pub(crate) use error::{Error, ErrorKind, Message, error};
pub use hex::Hex;
pub(crate) use histogram::Histogram;
pub use id::{Id, IdVec};
pub(crate) use lang::{Bilingual, listed, text, tr};
pub use lang::{Lang, Localized, localized};
pub use release::Release;
pub use rng::Rng;
pub(crate) use sparse::SparseVec;
pub use time::{Dur, NodeTime, SimTime};
