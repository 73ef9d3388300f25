//! Deprecated aliases for items in `redis_output`.

pub mod paste {
    pub use crate::redis_output::paste::is_shell_noise as is_around;
}
