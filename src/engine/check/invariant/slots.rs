//! Checks of how slots change their owner.

use std::collections::BTreeMap;

use super::{InvariantId, Monitor};
use crate::base::SimTime;
use crate::check::{nodes::running_nodes, violation};
use crate::redis::{bus::Bus, registry::ClaimId};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::{Event, Fact, FailoverKind, HostId, NodeId};
use crate::world::World;

#[derive(Clone, Debug, Default)]
pub(super) struct SlotHistory {
    /// The latest claim of each master.
    claims: BTreeMap<HostId, Claim>,
    /// The slots that each master had when it got its epoch.
    first_slots: BTreeMap<(HostId, u64), ClaimId>,
    /// The last successor of each master.
    successors: BTreeMap<NodeId, Successor>,
    /// Whether a master has been replaced other than by a plain CLUSTER FAILOVER, or while a slot
    /// was half moved.
    pub has_risky_failover: bool,
}

#[derive(Clone, Copy, Debug)]
struct Successor {
    host: HostId,
    since: SimTime,
}

/// The slots of a master, and its configEpoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Claim {
    epoch: u64,
    slots: ClaimId,
}

impl Monitor {
    pub(super) fn record_first_claims(&mut self, w: &World) {
        for (host, _) in w.servers() {
            self.replace_claim(host, own_claim(w, host));
        }
        for (&host, claim) in &self.slots.claims {
            self.slots.first_slots.insert((host, claim.epoch), claim.slots);
        }
    }

    /// Returns the previous claim.
    fn replace_claim(&mut self, host: HostId, claim: Option<Claim>) -> Option<Claim> {
        match claim {
            Some(claim) => self.slots.claims.insert(host, claim),
            None => self.slots.claims.remove(&host),
        }
    }

    /// Checks that a replica that takes over from `from` without force has the data of its shard.
    pub(super) fn check_data_of_successor(&mut self, w: &World, e: &Event, from: NodeId) {
        let is_unforced =
            matches!(self.elections.won_kind, Some(FailoverKind::Automatic | FailoverKind::Manual));
        if is_unforced && !self.shards.has_data_of(w, e.host, from) {
            let seen = violation::without_data(w.names.host_name(e.host), w.names.nick(from));
            self.record_violation(InvariantId::PromotedHasData, e.at, seen);
        }
    }

    /// Checks the invariants that a replica can violate by taking over the slots of `from`.
    pub(super) fn check_promotion(&mut self, w: &World, e: &Event, from: NodeId) {
        let how = self.elections.won_kind.take().unwrap_or(FailoverKind::Takeover);
        self.slots.has_risky_failover |= how != FailoverKind::Manual
            || running_nodes(w).any(|(_, bus)| !bus.importing_from.is_empty());
        let earlier = self.slots.successors.insert(from, Successor { host: e.host, since: e.at });
        if how == FailoverKind::Automatic
            && let Some(earlier) = earlier
        {
            self.check_second_successor(w, e, from, earlier);
        }
        let Some(bus) = w.bus(e.host) else { return };
        self.slots.successors.remove(&bus.me().id);
        if how != FailoverKind::Takeover {
            self.check_moved_slots(w, e, bus, from);
        }
    }

    /// Checks that `from` is not replaced again while its earlier successor is healthy.
    fn check_second_successor(&mut self, w: &World, e: &Event, from: NodeId, earlier: Successor) {
        if earlier.host != e.host
            && self.is_healthy_since(w, earlier.host, earlier.since)
            && own_claim(w, earlier.host).is_some()
        {
            let winner = w.names.host_name(e.host);
            let other = w.names.host_name(earlier.host);
            let seen = violation::replaced_twice(winner, w.names.nick(from), other);
            self.record_violation(InvariantId::OneSuccessor, e.at, seen);
        }
    }

    /// Checks that the successor of `from` claims no slots that have moved to another shard.
    fn check_moved_slots(&mut self, w: &World, e: &Event, successor: &Bus, from: NodeId) {
        let Some(claim) = own_claim(w, e.host) else { return };
        let old_epoch = successor.find(from).map_or(0, |node| successor.row(node).config_epoch);
        let is_overruled = |(_, rival): &(HostId, &Bus)| {
            let epoch = rival.me().config_epoch;
            let is_other_shard = self.shards.shard_of(rival.me().id) != self.shards.shard_of(from);
            is_other_shard && old_epoch < epoch && epoch <= claim.epoch
        };
        if let Some((other, _)) = rivals(w, e.host, &[claim.slots]).find(is_overruled) {
            let seen = violation::moved_slots(w.names.host_name(e.host), w.names.host_name(other));
            self.record_violation(InvariantId::MovedSlotsStay, e.at, seen);
        }
    }

    /// Returns whether the host has had no fault since `at` and none of its links is slowed down.
    fn is_healthy_since(&self, w: &World, host: HostId, at: SimTime) -> bool {
        self.faults.by_host.get(&host).is_none_or(|&fault| fault <= at)
            && w.net.slow.keys().all(|&(a, b)| a != host && b != host)
    }

    /// Checks that a master did not reclaim slots from its successor by raising its epoch without
    /// an election. CLUSTER BUMPEPOCH is exempt.
    fn check_reclaimed_slots(&mut self, w: &World, e: &Event, old: Claim, new: Claim) {
        // Ignore slots acquired during the old epoch, because their previous owners may have newer
        // epochs.
        let first = self.slots.first_slots.get(&(e.host, old.epoch)).copied().unwrap_or(old.slots);
        // `old.slots` can include slots that the master has since given away, because CLUSTER
        // SETSLOT leaves no event.
        let successor = rivals(w, e.host, &[first, old.slots, new.slots]).find(|(_, bus)| {
            let is_overtaken = (old.epoch + 1..=new.epoch).contains(&bus.me().config_epoch);
            is_overtaken && !hands_over_slots(w, e, bus)
        });
        if let Some((other, _)) = successor
            && !w.trace.get(e.cause).is_some_and(is_bumpepoch)
        {
            let who = w.names.host_name(e.host);
            let other = w.names.host_name(other);
            let seen = violation::without_vote(who, other, new.epoch);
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
        let before = self.replace_claim(e.host, mine);
        if before == mine {
            return;
        }
        let Some(Claim { epoch, slots }) = mine else { return };
        self.slots.first_slots.entry((e.host, epoch)).or_insert(slots);
        if let Some(before) = before {
            self.check_reclaimed_slots(w, e, before, Claim { epoch, slots });
        }
        if let Some((other, _)) =
            rivals(w, e.host, &[slots]).find(|(_, bus)| bus.me().config_epoch == epoch)
        {
            let a = w.names.host_name(e.host);
            let b = w.names.host_name(other);
            let seen = violation::shared_slots(a, b, epoch);
            self.record_violation(InvariantId::OneOwner, e.at, seen);
        }
    }
}

fn is_bumpepoch(e: &Event) -> bool {
    matches!(&e.fact, Fact::Command { text, .. } if text.contains("BUMPEPOCH"))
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
    let mut slots = SlotSet::from_range(0..=SLOTS - 1);
    for &set in sets {
        slots.keep_all(w.names.slots(set));
    }
    let others = w.servers().filter(move |(other, _)| *other != host);
    let buses = others.filter_map(|(other, server)| Some((other, server.bus.as_ref()?)));
    buses.filter(move |(_, bus)| {
        bus.me().may_vote() && overlap(&slots, w.names.slots(bus.me().slots))
    })
}

fn overlap(a: &SlotSet, b: &SlotSet) -> bool {
    a.words().iter().zip(b.words()).any(|(a, b)| a & b != 0)
}

/// Returns the claim of a running master that has slots.
fn own_claim(w: &World, host: HostId) -> Option<Claim> {
    let me = w.bus(host)?.me();
    me.may_vote().then_some(Claim { epoch: me.config_epoch, slots: me.slots })
}
