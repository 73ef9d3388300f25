//! Simulated time, random streams, typed ids, addresses, and strings in English and Chinese.

pub(crate) use slotscope_engine::base::*;
pub use slotscope_engine::base::{
    Address, Bytes, Dur, Hex, Id, IdVec, Lang, Localized, NodeTime, Release, Rng, SimTime, address,
    bytes, dist, hex, id, localized, rng, time,
};
#[doc(hidden)]
pub use slotscope_engine::base::{Quantiles, Said, exponential, said};

#[doc(hidden)]
pub mod lang {
    pub use slotscope_engine::base::lang::{Lang, Localized, localized};
    #[doc(hidden)]
    pub use slotscope_engine::base::lang::{Said, said};
}

#[doc(hidden)]
pub mod release {
    pub use slotscope_engine::base::release::Release;
    pub(crate) use slotscope_engine::base::release::*;
}

// Another crate's test code cannot be imported, so these helpers are compiled here again.
#[cfg(test)]
#[path = "../../engine/base/fuzz.rs"]
pub(crate) mod fuzz;
#[cfg(test)]
#[path = "../../engine/base/sweep.rs"]
pub(crate) mod sweep;
