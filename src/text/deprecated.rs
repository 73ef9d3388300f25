//! Deprecated aliases for items in `text`.

pub mod paste {
    pub use crate::text::paste::is_shell_noise as is_around;
}
