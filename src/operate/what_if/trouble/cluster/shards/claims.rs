//! Decides between the nodes that claim the same slots.

use std::cmp::Reverse;

use super::{ShardPlace, owner};
use crate::what_if::trouble::cluster::roster::ClusterRoster;
use crate::what_if::trouble::cluster::tables::slots_of;
use engine::redis_output::NodeLine;
use slot::SlotSet;
use support::Order as _;

#[derive(Default)]
pub(in crate::what_if::trouble::cluster) struct SettledClaims {
    /// The slots that some node claims.
    pub slots: SlotSet,
    /// The replicas that have replaced a master which does not know it yet.
    pub promoted: Vec<usize>,
    /// The masters that claim slots which belong to others.
    pub contested: Vec<usize>,
}

/// Gives each slot to the strongest claim. A node that loses all its slots is in the same shard as
/// the winner.
pub(super) fn settle(roster: &ClusterRoster<'_>) -> (Vec<ShardPlace>, SettledClaims) {
    let mut layout = vec![ShardPlace::default(); roster.members.len()];
    let mut claims = SettledClaims::default();
    for (node, line) in strongest_first(roster) {
        let has_replied = roster.own_line(node).is_some();
        let wanted = slots_of(line);
        let won = wanted.without(&claims.slots);
        if won != wanted && has_replied {
            claims.contested.push(node);
        }
        if !won.is_empty() {
            claims.slots.insert_all(&won);
            layout[node].slots = won;
            continue;
        }
        let (first_slot, _) = line.slots[0];
        let Some(winner) = owner(&layout, first_slot) else { continue };
        if has_replied && !roster.is_loner(node) && !claims.promoted.contains(&winner) {
            // This node has missed a failover. The layout shows the time before it, when the node
            // had the slots and the winner was its replica.
            let replica = ShardPlace { slots: SlotSet::default(), master: Some(node) };
            layout[node] = std::mem::replace(&mut layout[winner], replica);
            claims.promoted.push(winner);
        } else {
            layout[node].master = Some(winner);
        }
    }
    (layout, claims)
}

/// Returns the members that claim slots, by falling epoch. Those that know no other node come last.
fn strongest_first<'a>(roster: &ClusterRoster<'a>) -> Vec<(usize, &'a NodeLine)> {
    let lines = (0..roster.members.len()).filter_map(|node| Some((node, roster.best_line(node)?)));
    let mut claims = Vec::from_iter(lines.filter(|(_, line)| !line.slots.is_empty()));
    claims.order_by_key(|(node, line)| (roster.is_loner(*node), Reverse(line.epoch)));
    claims
}
