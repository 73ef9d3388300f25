//! The result of checking an invariant in a run.

use std::fmt;

use super::{Invariant, Kind};
use crate::base::{SimTime, tr};
use crate::check::violation::reword;

/// The result of an invariant in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Judgement {
    Yes,
    /// The invariant was first violated at time `at`, or the rare event did not occur.
    No {
        at: SimTime,
        seen: String,
    },
    /// The run never reached a state in which the invariant applies. Contains the reason.
    Unjudged(&'static str),
}

/// The result of checking one invariant.
#[derive(Clone, Debug)]
pub struct Finding {
    pub invariant: &'static Invariant,
    pub held: Judgement,
    /// Whether the scenario expects the violation because it demonstrates a known bug.
    pub expected: bool,
}

impl Finding {
    /// Returns whether the result matches the scenario: violated if a violation is expected, and
    /// not otherwise. Rare events always pass.
    pub fn is_ok(&self) -> bool {
        self.invariant.kind == Kind::Sometimes || self.is_broken() == self.expected
    }

    /// Returns whether the invariant was violated.
    pub fn is_broken(&self) -> bool {
        self.invariant.kind != Kind::Sometimes && matches!(self.held, Judgement::No { .. })
    }
}

/// Describes the result for people, in the current language.
impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.invariant.name;
        let is_rare_event = self.invariant.kind == Kind::Sometimes;
        f.write_str(&match &self.held {
            Judgement::Yes if is_rare_event => tr!("{name} occurred", "出现了 {name}"),
            Judgement::No { .. } if is_rare_event => tr!("{name} did not occur", "没有出现 {name}"),
            Judgement::Yes if self.expected => tr!(
                "{name} held, but the scenario expects a violation",
                "场景预期违反 {name}，但它没有被违反"
            ),
            Judgement::Yes => tr!("{name} held", "{name} 成立"),
            Judgement::No { seen, .. } => {
                tr!("{name} violated: {}", "违反 {name}：{}", reword(seen))
            }
            Judgement::Unjudged(why) if self.expected => tr!(
                "the scenario expects a violation of {name}, which was skipped: {}",
                "场景预期违反 {name}，但没能检查它：{}",
                reword(why)
            ),
            Judgement::Unjudged(why) => tr!("{name} skipped: {}", "跳过 {name}：{}", reword(why)),
        })
    }
}
