//! The two wordings of an expectation: the stored one, and the one for people.

use crate::base::{Dur, Lang, localized};

/// Like `tr!`, for a text that reads differently when it is stored. The stored text comes first.
macro_rules! worded {
    ($wording:expr, $stored:literal, $en:literal, $zh:literal $(,)?) => {
        match $wording {
            $crate::check::Wording::Stored => format!($stored),
            $crate::check::Wording::People => $crate::base::tr!($en, $zh),
        }
    };
}
pub(super) use worded;

/// Selects the words of a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wording {
    /// The English text in JSON and in the names of metrics. It must not change.
    Stored,
    /// Clauses that complete "expected that ..., but ...".
    People,
}

impl Wording {
    pub(super) fn lang(self) -> Lang {
        match self {
            Wording::Stored => Lang::En,
            Wording::People => Lang::current(),
        }
    }

    pub(super) fn time(self, time: Dur) -> String {
        match self {
            Wording::Stored => time.to_string(),
            Wording::People => time.rounded(),
        }
    }

    /// Like [`Wording::time`], for a measured time. Stored texts cut it to about three digits.
    pub(super) fn measured_time(self, time: Dur) -> String {
        let us = time.0;
        match us {
            _ if self != Wording::Stored => time.rounded(),
            0..100_000_000 if us.is_multiple_of(1_000_000) => format!("{} s", us / 1_000_000),
            0..1_000 => format!("{us} us"),
            1_000..10_000 => format!("{}.{} ms", us / 1000, us % 1000 / 100),
            10_000..1_000_000 => format!("{} ms", us / 1000),
            1_000_000..10_000_000 => format!("{}.{:02} s", us / 1_000_000, us % 1_000_000 / 10_000),
            10_000_000..100_000_000 => format!("{}.{} s", us / 1_000_000, us % 1_000_000 / 100_000),
            _ => format!("{} min {} s", us / 60_000_000, us / 1_000_000 % 60),
        }
    }
}

/// Joins items with the language's list separator.
pub(super) fn list(items: &[String]) -> String {
    items.join(localized(", ", "，").get())
}
