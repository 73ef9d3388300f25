//! Finds and rehearses the changes that remove the single points of failure of a master with
//! sentinels.

use super::MAX_MOVES;
use crate::what_if::evidence::Evidence;
use crate::what_if::procedure::sentinel::procedure;
use crate::what_if::procedure::{RehearsedProcedure, Rejection, approve};
use crate::what_if::proof::Proof;
use crate::what_if::rearrange::{after_failovers, fatal_count, prove, prove_next, repair};
use crate::what_if::sentinels::Watch;
use support::Job;

/// The seed of the simulations that confirm the changes.
const PROOF_SEED: u64 = 1;

/// Suggested changes that remove single points of failure, and how well the changes work in
/// simulations.
#[derive(Default)]
pub struct SentinelAdvice {
    pub plan: Option<RehearsedProcedure>,
    pub rejection: Option<Rejection>,
    /// Number of single points of failure that remain.
    pub fatal: usize,
    /// Number of single points of failure after a failover, in the worst case.
    pub fatal_after_failover: usize,
    /// About the fatal failures that the changes fix.
    pub confirmed: Proof,
    /// About the failure of the new master's host, rack or zone after a failover.
    pub confirmed_after_failover: Proof,
}

/// Finds changes that remove single points of failure, and rehearses them.
pub fn find_advice(watch: &Watch, evidence: &Evidence, job: &Job) -> SentinelAdvice {
    let (changes, after) = repair(watch, MAX_MOVES);
    if changes.is_empty() {
        return no_advice(watch);
    }
    let rehearsed = procedure(watch, &changes).rehearse(job);
    let plan = match approve(rehearsed, evidence, Some(&watch.name)) {
        Ok(plan) => plan,
        Err(rejection) => return SentinelAdvice { rejection: Some(rejection), ..no_advice(watch) },
    };
    SentinelAdvice {
        plan: Some(plan),
        rejection: None,
        fatal: fatal_count(&after),
        fatal_after_failover: fatal_after_failover(&after),
        confirmed: prove(watch, &after, PROOF_SEED).into(),
        confirmed_after_failover: prove_next(&after, PROOF_SEED).into(),
    }
}

pub fn no_advice(watch: &Watch) -> SentinelAdvice {
    SentinelAdvice {
        fatal: fatal_count(watch),
        fatal_after_failover: fatal_after_failover(watch),
        ..SentinelAdvice::default()
    }
}

/// Returns the number of single points of failure after the least fortunate failover.
pub fn fatal_after_failover(watch: &Watch) -> usize {
    after_failovers(watch).iter().map(fatal_count).max().unwrap_or(0)
}
