//! Shared types. Simulated time, random streams, distributions, typed ids, addresses, errors,
//! and strings in English and Chinese.
//!
//! Nothing here uses wall clocks, floats or hash maps, so runs are deterministic. Start with
//! `time`, then `rng`.

pub mod address;
pub mod bytes;
pub mod dist;
mod error;
pub mod escape;
pub mod excerpt;
pub mod halt;
pub mod hex;
mod histogram;
pub mod id;
pub mod lang;
pub mod lookalike;
pub mod release;
pub mod rng;
mod sparse;
pub mod time;
pub mod wording;

pub use address::Address;
pub use bytes::Bytes;
pub use dist::{Quantiles, exponential};
pub use error::{Error, ErrorKind, Message, error};
pub use hex::Hex;
pub use histogram::Histogram;
pub use id::{Id, IdVec};
pub use lang::{Bilingual, Lang, Localized, listed, localized, text, tr};
pub use release::Release;
pub use rng::Rng;
pub(crate) use sparse::SparseVec;
pub use time::{Dur, NodeTime, SimTime};
