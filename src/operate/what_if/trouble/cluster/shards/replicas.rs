//! Finds the master of each node without slots.

use std::cmp::Reverse;

use super::{ShardPlace, owner};
use crate::what_if::trouble::cluster::members::RosterMember;
use crate::what_if::trouble::cluster::roster::ClusterRoster;
use engine::redis_output::NodeFlags;
use slot::SlotSet;

/// Gives each replica the master that its line names. If no table lists that master, and it may
/// have had the `free` slots, it is added to the roster and the layout.
pub(super) fn attach_listed(
    layout: &mut Vec<ShardPlace>,
    roster: &mut ClusterRoster<'_>,
    free: &SlotSet,
) {
    for i in 0..roster.members.len() {
        let Some(line) = roster.best_line(i) else { continue };
        if !line.flags.has(NodeFlags::SLAVE) || roster.members[i].is_leftover() {
            continue;
        }
        layout[i].master = line.master.and_then(|id| roster.find(id));
        if layout[i].master.is_some() || free.is_empty() {
            continue;
        }
        if let Some(master) = unlisted_master(layout, roster, i) {
            layout[i].master = Some(master);
        } else {
            layout[i].master = Some(roster.members.len());
            roster.members.push(RosterMember::default());
            layout.push(ShardPlace::default());
        }
    }
    flatten_chains(layout);
}

/// Returns the member that represents the unlisted master of a replica: the one that an earlier
/// replica of that master has, or else one without replicas.
fn unlisted_master(
    layout: &[ShardPlace],
    roster: &ClusterRoster<'_>,
    replica: usize,
) -> Option<usize> {
    let named = |i: usize| roster.best_line(i).and_then(|line| line.master);
    let sibling = (0..replica).find(|&i| named(i).is_some() && named(i) == named(replica));
    let known = sibling.and_then(|sibling| layout[sibling].master);
    known.or_else(|| roster.unlisted().into_iter().find(|&i| count_replicas(layout, i) == 0))
}

/// Moves the replicas of replicas, and of masters that have lost their slots, to the master above.
fn flatten_chains(layout: &mut [ShardPlace]) {
    for i in 0..layout.len() {
        // The chain may be a loop.
        let chain = std::iter::successors(Some(i), |&node| layout[node].master).take(layout.len());
        layout[i].master = chain.last().filter(|&top| top != i && layout[top].master.is_none());
    }
}

/// Finds shards for the silent former masters, and for the replicas of masters without slots.
pub(super) fn attach_remaining(layout: &mut [ShardPlace], roster: &ClusterRoster<'_>) {
    for i in 0..layout.len() {
        let member = &roster.members[i];
        let lacks_shard = match layout[i].master {
            Some(master) => layout[master].slots.is_empty(),
            None => !roster.tables.show_replies_from(member.id) && !member.is_leftover(),
        };
        if layout[i].slots.is_empty() && lacks_shard {
            // A table that is out of date still shows whose slots it had.
            let slots = roster.lines(i).find_map(|(_, line)| line.slots.first());
            let successor = slots.and_then(|&(first, _)| owner(layout, first));
            layout[i].master = successor.or_else(|| least_replicated(layout, roster));
        }
    }
}

/// Returns the master with the fewest replicas, and of those the one that was promoted last.
fn least_replicated(layout: &[ShardPlace], roster: &ClusterRoster<'_>) -> Option<usize> {
    let epoch = |master: usize| roster.best_line(master).map(|line| line.epoch);
    let masters = (0..layout.len()).filter(|&i| !layout[i].slots.is_empty());
    masters.min_by_key(|&master| (count_replicas(layout, master), Reverse(epoch(master))))
}

fn count_replicas(layout: &[ShardPlace], master: usize) -> usize {
    layout.iter().filter(|node| node.master == Some(master)).count()
}
