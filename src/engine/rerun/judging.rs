//! Decides which harms count against a change. `explain` and `lab` both ask here.
//!
//! `fault` is the standard fault of the runs, or `None` if they have a scenario's own steps.

use super::HarmKind;
use super::drills::StandardFault;

/// Losses are alike if neither reaches this multiple of the other.
const ALIKE: u64 = 2;

/// What the runs of one plan have cost. Two that are compared must use the same units.
#[derive(Clone, Copy, Debug)]
pub struct Losses {
    pub writes: u64,
    pub downtime: u64,
}

/// Returns whether more of this harm makes a plan worse.
pub fn counts(kind: HarmKind, fault: Option<&StandardFault>) -> bool {
    match kind {
        HarmKind::StuckClient | HarmKind::FailedRequests => !is_rare(fault),
        HarmKind::Failovers => fault.is_some_and(|fault| fault.is_brief),
        _ => true,
    }
}

/// Returns whether a plan that loses more writes than `other` has only had more to lose in a second
/// failure, because it recovered sooner from the first.
pub fn has_only_more_to_lose(fault: Option<&StandardFault>, plan: Losses, other: Losses) -> bool {
    is_rare(fault) && plan.writes < ALIKE * other.writes && plan.downtime < other.downtime
}

fn is_rare(fault: Option<&StandardFault>) -> bool {
    fault.is_some_and(|fault| fault.is_rare)
}
