//! The result of checking an invariant in a run.

use std::fmt;

use super::{Invariant, Kind};
use crate::base::{SimTime, tr};
use crate::check::violation::{SkipReason, Violation};

/// The result of checking one invariant.
#[derive(Clone, Debug)]
pub struct InvariantResult {
    pub invariant: &'static Invariant,
    pub status: InvariantStatus,
    /// Whether the scenario expects a violation because it demonstrates a known bug.
    pub is_expected: bool,
}

#[derive(Clone, Debug)]
pub enum InvariantStatus {
    /// The invariant held, or the rare event occurred.
    Passed,
    /// The invariant was first violated at this time, or the rare event did not occur.
    Violated(SimTime, Violation),
    Skipped(SkipReason),
}

impl InvariantResult {
    /// Returns when and how the invariant was violated. A missing rare event is no violation.
    pub fn violation(&self) -> Option<(SimTime, &Violation)> {
        match &self.status {
            InvariantStatus::Violated(at, violation) if !self.is_rare_event() => {
                Some((*at, violation))
            }
            _ => None,
        }
    }

    pub fn is_violated(&self) -> bool {
        self.violation().is_some()
    }

    /// Returns whether the result is the one that the scenario expects.
    pub fn is_ok(&self) -> bool {
        self.is_rare_event() || self.is_violated() == self.is_expected
    }

    pub fn is_rare_event(&self) -> bool {
        self.invariant.kind == Kind::Sometimes
    }

    fn describe_skip(&self, why: &dyn fmt::Display) -> String {
        let name = self.invariant.name;
        if self.is_expected {
            tr!(
                "the scenario expects a violation of {name}, which was skipped: {why}",
                "场景预期违反 {name}，但没能检查它：{why}"
            )
        } else {
            tr!("{name} skipped: {why}", "跳过 {name}：{why}")
        }
    }
}

/// Describes the result for people, in the current language.
impl fmt::Display for InvariantResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.invariant.name;
        f.write_str(&match &self.status {
            InvariantStatus::Passed if self.is_rare_event() => {
                tr!("{name} happened", "出现了 {name}")
            }
            InvariantStatus::Violated(..) if self.is_rare_event() => {
                tr!("{name} did not happen", "没有出现 {name}")
            }
            InvariantStatus::Passed if self.is_expected => tr!(
                "{name} held, but the scenario expects a violation",
                "场景预期违反 {name}，但它没有被违反"
            ),
            InvariantStatus::Passed => tr!("{name} held", "{name} 成立"),
            InvariantStatus::Violated(_, violation) => {
                tr!("{name} violated: {violation}", "违反 {name}：{violation}")
            }
            InvariantStatus::Skipped(why) => self.describe_skip(why),
        })
    }
}
