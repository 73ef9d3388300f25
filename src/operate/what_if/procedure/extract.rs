//! The part of a large cluster in which a procedure is rehearsed.

use std::collections::BTreeSet;

use super::cluster::ClusterChange;
use super::order::orphans;
use crate::what_if::grow::MIN_MASTERS;
use crate::what_if::layout::{Layout, Member};
use crate::what_if::moves::{Deed, Move};

/// An extract takes further changes until it has this many nodes.
const ENOUGH_NODES: usize = 40;

/// The first moves of a procedure.
struct FirstMoves<'a> {
    moves: Vec<&'a Move>,
    /// The nodes of the shards that they affect.
    nodes: BTreeSet<usize>,
    /// The whole cluster afterwards. The nodes that have joined come last.
    after: Layout,
}

/// Returns the shards that the first moves affect, with enough other masters for an election, and
/// the tasks in them. `tasks` are in order, and do not move slots.
pub(super) fn extract(layout: &Layout, tasks: &[ClusterChange]) -> (Layout, Vec<ClusterChange>) {
    let FirstMoves { moves, mut nodes, after } = first_moves(layout, tasks);
    let unaffected = Vec::from_iter(layout.voters().filter(|master| !nodes.contains(master)));
    let (voters, left_out) = unaffected.split_at(MIN_MASTERS.min(unaffected.len()));
    for &master in voters {
        nodes.extend(shard(layout, master));
    }

    let new_index = |node: usize| nodes.range(..node).count();
    let mut members = Vec::new();
    let mut changes = Vec::new();
    for &node in &nodes {
        match layout.members.get(node) {
            Some(old) => members.push(Member { master: old.master.map(new_index), ..old.clone() }),
            None => changes.push(ClusterChange::Join(after.host(node).into())),
        }
    }
    // Every slot needs an owner, or the cluster would be down.
    for &master in left_out {
        members[new_index(voters[0])].slots.extend(&layout.members[master].slots);
    }
    for change in moves {
        let deed = match change.deed {
            Deed::Replicate(master) => Deed::Replicate(new_index(master)),
            Deed::Failover => Deed::Failover,
        };
        changes.push(ClusterChange::Move(Move { node: new_index(change.node), deed }));
    }
    (Layout { members, notes: Vec::new(), version: layout.version }, changes)
}

/// Takes moves until they affect enough nodes, and leave no more masters without a replica than
/// there were.
fn first_moves<'a>(layout: &Layout, tasks: &'a [ClusterChange]) -> FirstMoves<'a> {
    let mut after = layout.clone();
    let orphans_before = orphans(layout).len();
    let mut nodes = BTreeSet::new();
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
            nodes.extend(shard(layout, master));
        }
        if nodes.len() >= ENOUGH_NODES && orphans(&after).len() <= orphans_before {
            break;
        }
    }
    FirstMoves { moves, nodes, after }
}

fn shard(layout: &Layout, master: usize) -> impl Iterator<Item = usize> {
    layout.replicas(master).chain([master])
}
