//! The order of the changes to a cluster, and the part of a large cluster that is rehearsed.

use std::collections::BTreeSet;

use super::super::grow::MIN_MASTERS;
use super::super::layout::{Layout, Member};
use super::super::moves::{Deed, Move};
use super::cluster::ClusterChange;

/// An extract takes further changes until it has this many nodes.
const EXTRACT: usize = 40;

/// Returns the tasks in the order that keeps the shards replicated best. Nodes join first. Slots
/// move as late as possible, so that their new masters already have replicas.
pub(super) fn ordered(layout: &Layout, tasks: &[ClusterChange]) -> Vec<ClusterChange> {
    let mut ordered = Vec::new();
    let mut moves = Vec::new();
    let mut after = layout.clone();
    for task in tasks {
        match task {
            ClusterChange::Move(change) => moves.push(change.clone()),
            ClusterChange::Rebalance => {}
            ClusterChange::Join(_) | ClusterChange::Detach(_) => {
                task.apply(&mut after);
                ordered.push(task.clone());
            }
        }
    }
    for run in moves.chunk_by(|a, b| !is_failover(a) && !is_failover(b)) {
        let is_final = |&i: &usize| run[i + 1..].iter().all(|later| later.node != run[i].node);
        let mut left: Vec<&Move> = (0..run.len()).filter(is_final).map(|i| &run[i]).collect();
        left.retain(|m| {
            after.members[m.node].master.is_none_or(|at| m.deed != Deed::Replicate(at))
        });
        while !left.is_empty() {
            // A replica that another one has relieved goes first. Only a cycle has none.
            let relieved = left.iter().position(|change| is_relieved(&after, change.node));
            let next = left.remove(relieved.unwrap_or(0));
            next.apply(&mut after);
            ordered.push(ClusterChange::Move(next.clone()));
        }
    }
    if tasks.contains(&ClusterChange::Rebalance) {
        // A master without slots cannot fail over.
        let failover =
            ordered.iter().position(|t| matches!(t, ClusterChange::Move(m) if is_failover(m)));
        ordered.insert(failover.unwrap_or(ordered.len()), ClusterChange::Rebalance);
    }
    ordered
}

fn is_failover(change: &Move) -> bool {
    change.deed == Deed::Failover
}

/// Returns whether a node can leave its shard without taking away the last running replica.
fn is_relieved(layout: &Layout, node: usize) -> bool {
    layout.members[node].master.is_none_or(|master| running_replicas(layout, master).len() > 1)
}

pub(super) fn running_replicas(layout: &Layout, master: usize) -> Vec<usize> {
    layout.replicas(master).filter(|&k| !layout.members[k].failing).collect()
}

/// Returns the masters with slots that have no running replica.
pub(super) fn orphans(layout: &Layout) -> Vec<usize> {
    let running = layout.members.iter().filter(|m| !m.failing);
    let followed: BTreeSet<usize> = running.filter_map(|m| m.master).collect();
    layout.voters().filter(|master| !followed.contains(master)).collect()
}

/// Returns the shards that the first moves affect, with enough other masters for an election, and
/// the tasks in them. `tasks` are in order, and do not move slots.
pub(super) fn extract(layout: &Layout, tasks: &[ClusterChange]) -> (Layout, Vec<ClusterChange>) {
    let mut after = layout.clone();
    let orphans_before = orphans(layout).len();
    let mut kept = BTreeSet::new();
    let mut moves = Vec::new();
    for task in tasks {
        task.apply(&mut after);
        let ClusterChange::Move(change) = task else { continue };
        moves.push(change);
        let target = match change.deed {
            Deed::Replicate(master) => master,
            Deed::Failover => change.node,
        };
        for node in [change.node, target] {
            let master = layout.members.get(node).and_then(|m| m.master).unwrap_or(node);
            kept.extend(layout.replicas(master).chain([master]));
        }
        if kept.len() >= EXTRACT && orphans(&after).len() <= orphans_before {
            break;
        }
    }
    let others: Vec<usize> = layout.voters().filter(|master| !kept.contains(master)).collect();
    for &master in others.iter().take(MIN_MASTERS) {
        kept.extend(layout.replicas(master).chain([master]));
    }

    let kept = Vec::from_iter(kept);
    let place = |node: usize| kept.partition_point(|&other| other < node);
    let mut members = Vec::new();
    let mut part = Vec::new();
    for &node in &kept {
        match layout.members.get(node) {
            Some(m) => members.push(Member { master: m.master.map(place), ..m.clone() }),
            None => part.push(ClusterChange::Join(after.members[node].host.clone())),
        }
    }
    for &master in others.iter().skip(MIN_MASTERS) {
        members[place(others[0])].slots.extend(&layout.members[master].slots);
    }
    for change in moves {
        let deed = match change.deed {
            Deed::Replicate(master) => Deed::Replicate(place(master)),
            Deed::Failover => Deed::Failover,
        };
        part.push(ClusterChange::Move(Move { node: place(change.node), deed }));
    }
    (Layout { members, notes: Vec::new(), version: layout.version }, part)
}
