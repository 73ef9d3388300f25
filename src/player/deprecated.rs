//! Deprecated aliases for items in `player`.

pub mod console {
    pub type Asked = crate::player::console::Request;
}

pub use crate::player::answers as measured;

pub mod save {
    pub use crate::player::save::{Run as Branch, text_of as written};
}
