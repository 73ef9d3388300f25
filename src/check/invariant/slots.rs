//! Checks of how slots change their owner.

use super::{InvariantId, Monitor, own_claim};
use crate::base::SimTime;
use crate::check::violation;
use crate::redis::{bus::Bus, registry::ClaimId};
use crate::trace::{Event, Fact, FailoverKind, HostId, NodeId};
use crate::world::World;

impl Monitor {
    /// Checks the invariants that a replica can violate by taking over the slots of `from`.
    pub(super) fn check_promotion(&mut self, w: &World, e: &Event, from: NodeId, has_data: bool) {
        let how = self.won_kind.take().unwrap_or(FailoverKind::Takeover);
        let who = w.names.host_name(e.host);
        let old = w.names.nick(from);
        if !has_data && matches!(how, FailoverKind::Automatic | FailoverKind::Manual) {
            let seen = violation::without_data(who, &old);
            self.record_violation(InvariantId::PromotedHasData, e.at, seen);
        }
        let successor = self.successors.insert(from, (e.host, e.at));
        if how == FailoverKind::Automatic
            && let Some((other, at)) = successor.filter(|&(other, _)| other != e.host)
            && self.is_healthy_since(w, other, at)
            && own_claim(w, other).is_some()
        {
            let seen = violation::replaced_twice(who, old, w.names.host_name(other));
            self.record_violation(InvariantId::OneSuccessor, e.at, seen);
        }
        if let Some(bus) = w.bus(e.host) {
            self.successors.remove(&bus.me().id);
            let old_epoch = bus.find(from).map_or(0, |r| bus.row(r).config_epoch);
            let shard = self.shards.shard_of(from);
            let moved = |bus: &Bus| {
                self.shards.shard_of(bus.me().id) != shard && bus.me().config_epoch > old_epoch
            };
            if how != FailoverKind::Takeover
                && let Some((epoch, slots)) = own_claim(w, e.host)
                && let Some((other, _)) = rivals(w, e.host, &[slots])
                    .find(|(_, bus)| moved(bus) && bus.me().config_epoch <= epoch)
            {
                let seen = violation::moved_slots(who, w.names.host_name(other));
                self.record_violation(InvariantId::MovedSlotsStay, e.at, seen);
            }
        }
    }

    /// Returns whether the host has had no fault since `at` and none of its links is slowed down.
    fn is_healthy_since(&self, w: &World, host: HostId, at: SimTime) -> bool {
        self.faults.get(&host).is_none_or(|&fault| fault <= at)
            && w.net.slow.keys().all(|&(a, b)| a != host && b != host)
    }

    /// Checks that a master did not reclaim slots from its successor by raising its epoch from
    /// `before` to `now` without an election. CLUSTER BUMPEPOCH is exempt.
    fn check_reclaimed_slots(
        &mut self,
        w: &World,
        e: &Event,
        (before, old_slots): (u64, ClaimId),
        (now, slots): (u64, ClaimId),
    ) {
        let is_bump =
            |e: &Event| matches!(&e.fact, Fact::Command { text, .. } if text.contains("BUMPEPOCH"));
        let is_successor = |(_, bus): &(HostId, &Bus)| {
            (before + 1..=now).contains(&bus.me().config_epoch) && !hands_over_slots(w, e, bus)
        };
        // Ignore slots acquired during epoch `before`, because their previous owners may have newer
        // epochs.
        let first = self.first_slots.get(&(e.host, before)).copied().unwrap_or(old_slots);
        // `old_slots` can include slots that the master has since given away, because CLUSTER
        // SETSLOT leaves no event.
        if let Some((other, _)) = rivals(w, e.host, &[first, old_slots, slots]).find(is_successor)
            && !w.trace.get(e.cause).is_some_and(is_bump)
        {
            let who = w.names.host_name(e.host);
            let other = w.names.host_name(other);
            let seen = violation::without_vote(who, other, now);
            self.record_violation(InvariantId::ReturnsByVote, e.at, seen);
        }
    }

    /// Checks that a node gives up slots only to a node that has a higher configEpoch in its node
    /// table.
    pub(super) fn check_lost_slots(&mut self, w: &World, e: &Event, to: NodeId, from: NodeId) {
        let Some(bus) = w.bus(e.host).filter(|bus| bus.me().id == from) else { return };
        let Some(theirs) = bus.find(to).map(|r| bus.row(r).config_epoch) else { return };
        let mine = bus.me().config_epoch;
        if theirs <= mine {
            let me = w.names.host_name(e.host);
            let to = w.names.nick(to);
            let seen = violation::older_won(me, mine, to, theirs);
            self.record_violation(InvariantId::NewerWins, e.at, seen);
        }
    }

    /// Checks that masters with the same configEpoch do not claim the same slot. Only a claim that
    /// changed can cause a new conflict.
    pub(super) fn check_claims(&mut self, w: &World, e: &Event) {
        let mine = own_claim(w, e.host);
        let before = self.claims.insert(e.host, mine);
        if before == Some(mine) {
            return;
        }
        let Some((epoch, slots)) = mine else { return };
        self.first_slots.entry((e.host, epoch)).or_insert(slots);
        if let Some(before) = before.flatten() {
            self.check_reclaimed_slots(w, e, before, (epoch, slots));
        }
        if let Some((other, _)) =
            rivals(w, e.host, &[slots]).find(|(_, bus)| bus.me().config_epoch == epoch)
        {
            let a = w.names.host_name(e.host);
            let b = w.names.host_name(other);
            self.record_violation(
                InvariantId::OneOwner,
                e.at,
                violation::shared_slots(a, b, epoch),
            );
        }
    }
}

/// Returns whether `source` is moving slots to the host of the event, atomically or key by key.
fn hands_over_slots(w: &World, e: &Event, source: &Bus) -> bool {
    if let Fact::SlotMoveTaken { from, .. } = e.fact {
        return from == source.me().id;
    }
    let Some(target) = w.bus(e.host) else { return false };
    source.migrating_to.values().any(|&to| to == target.me().id)
}

/// Returns the other running masters that claim any slot in the intersection of `sets`.
fn rivals<'a>(
    w: &'a World,
    host: HostId,
    sets: &[ClaimId],
) -> impl Iterator<Item = (HostId, &'a Bus)> {
    let mut slots = [u64::MAX; 256];
    for &set in sets {
        for (common, word) in slots.iter_mut().zip(w.names.slots(set).words()) {
            *common &= word;
        }
    }
    let others = w.servers().filter(move |(other, _)| *other != host);
    others.filter_map(|(other, server)| Some((other, server.bus.as_ref()?))).filter(
        move |(_, bus)| {
            let claimed = w.names.slots(bus.me().slots).words();
            bus.me().may_vote() && slots.iter().zip(claimed).any(|(x, y)| x & y != 0)
        },
    )
}
