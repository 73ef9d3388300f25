//! Deprecated aliases for items in `web`.

pub use crate::learn::web::{Session as Desk, library as list};
