//! Deprecated paths in `explain`.

pub mod sentinel {
    pub use crate::scenario::lower::monitors::watched_replicas;
}
