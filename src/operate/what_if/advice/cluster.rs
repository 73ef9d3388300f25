//! Finds and rehearses the changes that remove the single points of failure of a cluster.

use super::{FatalCounts, MAX_MOVES};
use crate::what_if::evidence::Evidence;
use crate::what_if::grow::{add_host, add_masters};
use crate::what_if::instance::Instances as _;
use crate::what_if::moves::repair_while;
use crate::what_if::procedure::cluster::{ClusterChange, rehearse};
use crate::what_if::procedure::{RehearsedProcedure, Rejection, approve};
use crate::what_if::proof::Proof;
use crate::what_if::shards::Shards;
use crate::what_if::survey::{Observer as _, Survey};
use crate::what_if::weakening::{Weakening, worst_weakening};
use crate::what_if::{Class, Layout};
use engine::base::Error;
use support::Job;

/// Commands that remove single points of failure, and how well they work in simulations.
#[derive(Default)]
pub struct ClusterAdvice {
    pub plan: Option<RehearsedProcedure>,
    pub rejection: Option<Rejection>,
    /// Whether a third host is needed. With only two hosts, one of them always runs at least half
    /// of the masters.
    pub needs_host: bool,
    pub fatal_counts: FatalCounts,
    /// About the former single points of failure.
    pub confirmed: Proof,
    /// The temporary failure that creates the most new single points of failure.
    pub relapse: Option<Weakening>,
}

struct Rearrangement {
    changes: Vec<ClusterChange>,
    after: Layout,
    needs_host: bool,
}

/// Finds changes that remove single points of failure, and rehearses them. Then simulates the
/// previously fatal failures again.
pub fn find_advice(
    survey: &Survey<'_>,
    node_timeout: u64,
    evidence: &Evidence,
    job: &Job,
) -> Result<ClusterAdvice, Error> {
    let layout = survey.layout;
    // While a master is down, moving its replica would erase the last copy of its data.
    if is_master_down(layout) {
        return Ok(ClusterAdvice::default());
    }
    let before = fatal_count(layout);
    let Rearrangement { changes, after, needs_host } = rearrange(layout, before, job);
    if changes.is_empty() {
        return Ok(ClusterAdvice { needs_host, ..ClusterAdvice::default() });
    }
    let plan = match approve(rehearse(layout, &changes, node_timeout, job), evidence, None) {
        Ok(plan) => plan,
        Err(rejection) => {
            let rejection = Some(rejection);
            return Ok(ClusterAdvice { needs_host, rejection, ..ClusterAdvice::default() });
        }
    };
    Ok(ClusterAdvice {
        plan: Some(plan),
        rejection: None,
        needs_host,
        fatal_counts: FatalCounts { before, after: fatal_count(&after) },
        confirmed: survey.prove(&after, node_timeout, job)?,
        relapse: worst_weakening(&after, job),
    })
}

/// Adds masters if there are too few, and moves roles and replicas. Adds a third host if that
/// removes the remaining single points of failure.
fn rearrange(layout: &Layout, fatal_before: usize, job: &Job) -> Rearrangement {
    let grown = if fatal_before > 0 { add_masters(layout) } else { None };
    let (additions, base) = grown.unwrap_or_else(|| (Vec::new(), layout.clone()));
    let has_grown = !additions.is_empty();
    let on_same_hosts = add_moves(additions, &base, job);
    if has_grown || fatal_count(&on_same_hosts.after) == 0 {
        return on_same_hosts;
    }
    let Some((additions, base)) = add_host(layout) else { return on_same_hosts };
    let with_host = add_moves(additions, &base, job);
    let best = if fatal_count(&with_host.after) == 0 { with_host } else { on_same_hosts };
    Rearrangement { needs_host: true, ..best }
}

/// Continues the `changes` that lead to `base` with moves of roles and replicas.
fn add_moves(mut changes: Vec<ClusterChange>, base: &Layout, job: &Job) -> Rearrangement {
    let (moves, after) = repair_while(base, MAX_MOVES, &|| job.goes_on());
    changes.extend(moves.into_iter().map(ClusterChange::Move));
    Rearrangement { changes, after, needs_host: false }
}

/// Returns the number of single points of failure.
fn fatal_count(layout: &Layout) -> usize {
    let shards = Shards::of(layout);
    let units = layout.units();
    units.iter().filter(|unit| shards.summarise_loss(&unit.nodes).class == Class::Fatal).count()
}

pub fn is_master_down(layout: &Layout) -> bool {
    layout.voters().any(|k| !layout.is_running(k))
}
