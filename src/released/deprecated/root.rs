//! Deprecated modules.

pub use crate::redis_output as text;

#[cfg(feature = "lab")]
pub mod production {
    pub use crate::operate::{ingest, what_if};
}
