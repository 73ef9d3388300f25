//! Deprecated aliases and templates of `player`.

pub mod answers {
    use crate::base::{Localized, localized};

    pub const PAIR: Localized = localized("{0}: {1}", "{0}：{1}");
}

pub mod console {
    use crate::base::{Localized, localized};
    pub use crate::scenario::console::{
        ACTS, Request, VERBS, Verb, complete, completions, named, read, slot,
    };

    /// The error for a time that cannot be parsed.
    pub const NO_TIME: Localized = localized(
        "`{0}` is not a time: write 12.5, 250ms, 2m or -3",
        "`{0}` 不是时间：请写成 12.5、250ms、2m 或 -3",
    );

    pub type Asked = crate::scenario::console::Request;
}

pub use crate::learn::player::answers as measured;

pub mod save {
    pub use crate::scenario::console::save::*;
    pub use crate::scenario::console::save::{Run as Branch, text_of as written};
}

pub use crate::scenario::console::steps;

pub mod words {
    use crate::base::{Localized, localized};

    /// Template that marks text from the scenario as possibly outdated, because the user has
    /// changed the run.
    pub const UNCHANGED: Localized = localized("In the original run: {0}", "在原来的运行中：{0}");
}
