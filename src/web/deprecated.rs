//! Deprecated aliases for items in `web`.

pub use crate::web::{Session as Desk, library as list};
