//! The order of the changes to a cluster.

use std::collections::BTreeSet;

use super::cluster::ClusterChange;
use crate::what_if::layout::Layout;
use crate::what_if::moves::{Deed, Move};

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
    // A failover changes who the masters are, so no move may pass one.
    for run in moves.chunk_by(|a, b| !is_failover(a) && !is_failover(b)) {
        let mut left = effective_moves(&after, run);
        while !left.is_empty() {
            // A replica that its shard can spare goes first. Only a cycle has none.
            let spare = left.iter().position(|change| can_leave(&after, change.node));
            let next = left.remove(spare.unwrap_or(0));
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

/// Returns the last move of each node, unless that leaves it with the master that it has.
fn effective_moves<'a>(layout: &Layout, moves: &'a [Move]) -> Vec<&'a Move> {
    let mut effective = Vec::new();
    for (i, change) in moves.iter().enumerate() {
        let is_last = moves[i + 1..].iter().all(|later| later.node != change.node);
        let master = layout.members[change.node].master;
        let stays = master.is_some_and(|master| change.deed == Deed::Replicate(master));
        if is_last && !stays {
            effective.push(change);
        }
    }
    effective
}

fn is_failover(change: &Move) -> bool {
    change.deed == Deed::Failover
}

/// Returns whether a node can leave its shard without taking away the last running replica.
fn can_leave(layout: &Layout, node: usize) -> bool {
    layout.members[node].master.is_none_or(|master| running_replicas(layout, master).len() > 1)
}

pub(crate) fn running_replicas(layout: &Layout, master: usize) -> Vec<usize> {
    layout.replicas(master).filter(|&k| layout.is_running(k)).collect()
}

/// Returns the masters with slots that have no running replica.
pub(super) fn orphans(layout: &Layout) -> Vec<usize> {
    let running = layout.members.iter().filter(|m| !m.instance.is_down);
    let followed: BTreeSet<usize> = running.filter_map(|m| m.master).collect();
    layout.voters().filter(|master| !followed.contains(master)).collect()
}
