//! Strings that several parts of the terminal interface share, in English and Chinese.

pub use engine::base::{Localized, localized};

pub const SPACE: Localized = localized("space", "空格");
pub const PLAY: Localized = localized("play", "播放");
pub const PAUSE: Localized = localized("pause", "暂停");
pub const AS_WRITTEN: Localized = localized("the original run", "原来的运行");
pub const PICK_CHOOSE: Localized = localized(" select  ", " 选择  ");
pub const PICK_PLAY: Localized = localized(" start  ", " 开始  ");
pub const PICK_QUIT: Localized = localized(" quit", " 退出");
