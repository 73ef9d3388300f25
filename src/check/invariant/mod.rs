//! Invariants that must hold in every run. `catalogue` declares them in one table. A [`Monitor`]
//! checks them after each recorded event or, if they apply only some time after the last fault, at
//! the end of the run. The checks are in `failures`, `elections`, `slots`, `sentinels` and `end`.

mod catalogue;
mod elections;
mod end;
mod failures;
mod finding;
mod sentinels;
mod slots;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{ledger::Book, shards::Shards, violation};
use crate::base::{Dur, SimTime};
use crate::redis::{bus::Bus, registry::ClaimId, rules::SubReplica};
use crate::trace::{Event, Fact, FailoverKind, HostId, NodeId, sentinel};
use crate::world::World;
use catalogue::InvariantId;
use elections::Vote;
use end::all_run;

pub use catalogue::{INVARIANTS, Invariant, Kind};
pub use finding::{Finding, Judgement};

#[doc(hidden)]
pub use crate::check::deprecated::invariant::*;

/// Checks the invariants during a run. Call [`Monitor::watch`] after every event.
#[derive(Clone, Debug, Default)]
pub struct Monitor {
    /// The outcome of the clients' writes.
    pub book: Book,
    seen: usize,
    broken: BTreeMap<InvariantId, (SimTime, String)>,
    met: BTreeSet<InvariantId>,
    /// The latest epoch and slots of each master.
    claims: BTreeMap<HostId, Option<(u64, ClaimId)>>,
    /// The slots that each master had when it got its epoch.
    first_slots: BTreeMap<(HostId, u64), ClaimId>,
    /// The votes cast, keyed by voter and epoch.
    votes: BTreeMap<(NodeId, u64), Vote>,
    epochs: BTreeMap<NodeId, u64>,
    elections: BTreeMap<u64, HostId>,
    asked: BTreeSet<HostId>,
    /// The start time and candidate of the last two elections, most recent first.
    campaigns: [Option<(SimTime, HostId)>; 2],
    /// The time by which all busy processes will be idle again.
    busy_until: SimTime,
    /// Replicas whose latest election was part of a manual failover.
    ordered: BTreeSet<HostId>,
    downs: BTreeMap<HostId, u32>,
    /// When each suspicion ended, or `MAX` if it is ongoing. Keyed by the suspected node, then by
    /// the suspecting host.
    suspicions: BTreeMap<NodeId, BTreeMap<HostId, SimTime>>,
    last_fault: SimTime,
    /// The time by which every clock that was set back has caught up with its earlier reading.
    clocks_right: SimTime,
    /// The time of each host's last fault. Resuming a process or healing a link also counts as a
    /// fault.
    faults: BTreeMap<HostId, SimTime>,
    shards: Shards,
    /// The failover kind of the election that was just won. Cleared by the winner's promotion,
    /// which follows immediately.
    won: Option<FailoverKind>,
    /// The last successor of each master, and when it took over.
    successors: BTreeMap<NodeId, (HostId, SimTime)>,
    /// The winner of each epoch's cluster election. `leaders` is the equivalent for sentinels.
    wins: BTreeMap<u64, HostId>,
    leaders: BTreeMap<(Arc<str>, u64), HostId>,
    /// Processes that started after the deployment was formed and have not yet synced with a master
    /// or been promoted.
    unsynced: BTreeSet<HostId>,
}

impl Monitor {
    /// Processes any events recorded since the last call. Usually there are none.
    pub fn watch(&mut self, w: &World) {
        if self.seen != w.trace.events.len() {
            self.look(w);
        }
    }

    fn look(&mut self, w: &World) {
        if !w.plan.clients.is_empty() {
            self.book.watch(w);
        }
        let from = self.seen;
        self.seen = w.trace.events.len();
        for e in &w.trace.events[from.min(self.seen)..] {
            self.event(w, e);
        }
    }

    /// Checks the invariants that apply at the end of a run, and returns all results.
    pub fn finish(&mut self, w: &World) -> Vec<Finding> {
        self.watch(w);
        self.book.close(w);
        let settled = self.settled(w);
        if settled.is_ok() {
            self.converged(w);
            self.cluster_at_rest(w);
        }
        let sentinels = settled.and_then(|()| self.sentinels_settled(w));
        if sentinels.is_ok() {
            self.sentinels_at_rest(w);
        }
        let covered = settled.and_then(|()| all_run(w));
        if covered.is_ok() {
            self.covered(w);
        }
        let served = settled.and_then(|()| self.elected(w));
        if served.is_ok() {
            self.served(w);
        }
        self.losses(w);
        let held = |row: &Invariant| match (row.kind, self.broken.get(&row.what)) {
            (Kind::Sometimes, _) if self.met.contains(&row.what) => Judgement::Yes,
            (Kind::Sometimes, _) => {
                Judgement::No { at: w.now(), seen: violation::DID_NOT_OCCUR.stored.into() }
            }
            (_, Some((at, seen))) => Judgement::No { at: *at, seen: seen.clone() },
            (Kind::Eventually, None) => {
                let precondition = match row.what {
                    InvariantId::SentinelsAgree | InvariantId::NoPhantoms => sentinels,
                    InvariantId::CoverageReturns => covered,
                    InvariantId::ReplicaServes => served,
                    _ => settled,
                };
                match precondition {
                    Ok(()) => Judgement::Yes,
                    Err(why) => Judgement::Unjudged(why),
                }
            }
            (Kind::Always, None) => Judgement::Yes,
        };
        let finding = |invariant| Finding { invariant, held: held(invariant), expected: false };
        INVARIANTS.iter().map(finding).collect()
    }

    fn broke(&mut self, what: InvariantId, at: SimTime, seen: String) {
        self.broken.entry(what).or_insert((at, seen));
    }

    fn event(&mut self, w: &World, e: &Event) {
        let has_data = self.shards.see(w, e);
        match e.fact {
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } => {
                self.last_fault = e.at;
                self.faults.insert(e.host, e.at);
                self.silence(e.host, e.at);
            }
            Fact::Ready { .. } => {
                self.last_fault = e.at;
                self.suspicions_of(w, e.host);
                if w.formed_at.is_some() {
                    self.unsynced.insert(e.host);
                }
            }
            Fact::SyncDone | Fact::PartialResync { .. } | Fact::MasterModeEnabled { .. } => {
                self.unsynced.remove(&e.host);
            }
            Fact::ElectionWon { kind } => self.win(w, e, kind),
            Fact::Sentinel(ref event) => {
                if event.event == sentinel::Kind::Promoted {
                    self.met.insert(InvariantId::Failover);
                }
                self.sentinel(w, e, event);
            }
            Fact::ClockJumped { by_ms } => {
                self.last_fault = e.at;
                self.clocks_right =
                    self.clocks_right.max(e.at + Dur::ms(by_ms.min(0).unsigned_abs()));
            }
            Fact::Paused | Fact::Resumed | Fact::Busy { .. } => {
                if let Fact::Busy { time, .. } = e.fact {
                    self.busy_until = self.busy_until.max(e.at + time);
                }
                self.last_fault = e.at;
                self.faults.insert(e.host, e.at);
            }
            Fact::LinkCut { from, to } | Fact::LinkHealed { from, to } => {
                self.last_fault = e.at;
                self.faults.extend([(from, e.at), (to, e.at)]);
            }
            Fact::Command { .. } | Fact::Started { .. } => self.last_fault = e.at,
            Fact::Pfail { node } | Fact::FailMessage { node, .. } => {
                self.suspect(e.host, node, SimTime::MAX);
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                self.suspect(e.host, node, e.at);
            }
            Fact::FailQuorum { node, needed, .. } => self.fail(w, e, node, needed),
            Fact::VoteGranted { to, epoch } => self.vote(w, e, to, epoch),
            Fact::VoteDenied { .. } => {
                self.met.insert(InvariantId::VoteDenied);
            }
            Fact::ElectionStarted { epoch, .. } => {
                self.election(w, e);
                if *self.elections.entry(epoch).or_insert(e.host) != e.host {
                    self.met.insert(InvariantId::SameEpoch);
                }
                if !self.asked.insert(e.host) {
                    self.met.insert(InvariantId::ElectionRepeated);
                }
                if w.bus(e.host).is_some_and(|bus| bus.manual.is_running()) {
                    self.ordered.insert(e.host);
                } else {
                    self.ordered.remove(&e.host);
                }
            }
            Fact::StateChanged { ok: false } => {
                let downs = self.downs.entry(e.host).or_default();
                *downs += 1;
                if *downs > 1 {
                    self.met.insert(InvariantId::StateFlap);
                }
            }
            Fact::Promoted { from } => {
                self.met.insert(InvariantId::Failover);
                self.owners(w, e);
                self.promoted(w, e, from, has_data);
            }
            // Two Redis nodes may briefly follow each other. Valkey relies on this never happening.
            Fact::FollowedByMaster { master }
                if w.hosts[e.host].rules.cluster.sub_replica == SubReplica::MasterChanges =>
            {
                let who = w.names.host_name(e.host);
                let whom = w.names.nick(master);
                self.broke(InvariantId::NoLoops, e.at, violation::LOOP.of(&[&who, &whom]));
            }
            Fact::SlotsMoved { to, from, .. } => {
                self.surrendered(w, e, to, from);
                self.owners(w, e);
            }
            Fact::EpochSet { .. } => self.owners(w, e),
            Fact::Formed => {
                for (host, _) in w.servers() {
                    self.claims.insert(host, claim(w, host));
                }
                for (&host, &claim) in &self.claims {
                    if let Some((epoch, slots)) = claim {
                        self.first_slots.insert((host, epoch), slots);
                    }
                }
            }
            _ => {}
        }
        self.epoch(w, e);
    }
}

/// Returns the epoch and the slots of a running master that has slots.
fn claim(w: &World, host: HostId) -> Option<(u64, ClaimId)> {
    let me = w.bus(host)?.me();
    me.may_vote().then_some((me.config_epoch, me.slots))
}

/// Returns the id of the node's master, or the node's own id if it is a master.
fn served_by(bus: &Bus) -> NodeId {
    bus.row(bus.my_master_or_me()).id
}
