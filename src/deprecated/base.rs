//! Deprecated aliases for items in `base`.

pub use crate::base::localized as said;

pub type Said = crate::base::Localized;

pub mod lang {
    pub use super::{Said, said};
}
