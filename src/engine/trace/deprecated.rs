//! Deprecated aliases for items in `trace`.

use crate::trace::text::Topic;

#[allow(non_upper_case_globals)]
impl Topic {
    #[deprecated(note = "renamed to `Action`")]
    pub const Deed: Topic = Topic::Action;
}
