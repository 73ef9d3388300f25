//! Invariants that must hold in every run. `catalogue` declares them in one table. A [`Monitor`]
//! checks them after each recorded event or, if they apply only some time after the last fault, at
//! the end of the run. The checks are in `failures`, `elections`, `slots`, `sentinels` and `end`.
//! `rest` says when a search may end a run.

mod catalogue;
mod elections;
mod end;
mod failures;
mod faults;
mod finding;
mod rest;
mod sentinels;
mod slots;

use std::collections::{BTreeMap, BTreeSet};

use super::service::{Downtime, ServiceCheck};
use super::violation::{self, SkipReason, Violation};
use super::{ledger::Book, shards::ShardHistory};
use crate::base::SimTime;
use crate::redis::{bus::Bus, registry::ClaimId, rules::SubReplica};
use crate::trace::{Event, Fact, FactId, HostId, NodeId, sentinel};
use crate::world::World;
use catalogue::InvariantId;
use elections::{ElectionHistory, changes_logging};
use end::require_all_running;
use failures::SuspicionState;
use faults::FaultTimes;
use sentinels::SentinelHistory;
use slots::Claim;

pub use catalogue::{INVARIANTS, Invariant, Kind};
pub(crate) use catalogue::{help_with_name, violable};
pub use finding::{Finding, Judgement};
pub(crate) use finding::{InvariantResult, InvariantStatus};

#[doc(hidden)]
pub use crate::check::deprecated::invariant::*;

impl Invariant {
    /// Returns false if it is about a step that a real server takes without logging it.
    pub(crate) fn shows_in_logs(&self) -> bool {
        self.id != InvariantId::NewerWins
    }

    /// Returns whether only a search checks it, and a scenario that lists it in `breaks`. Other
    /// scenarios may well show a lost election or a crash on purpose.
    pub(crate) fn is_for_searches(&self) -> bool {
        use InvariantId::{CommandsSucceed, NoCrashes, NoLostTime};
        matches!(self.id, NoCrashes | CommandsSucceed | NoLostTime)
    }

    /// Returns whether an earlier violation in the same run is the likely cause of violating it.
    pub(crate) fn is_often_a_consequence(&self) -> bool {
        self.kind == Kind::Eventually
            || matches!(self.id, InvariantId::CommandsSucceed | InvariantId::NoLostTime)
    }

    pub(super) fn is_about_epochs(&self) -> bool {
        self.id == InvariantId::EpochGrows
    }

    pub(super) fn is_about_crashes(&self) -> bool {
        self.id == InvariantId::NoCrashes
    }
}

/// What the invariants at the end of a run need in order to apply. All of them need `settled`.
struct Preconditions {
    settled: Result<(), SkipReason>,
    sentinels_settled: Result<(), SkipReason>,
    all_running: Result<(), SkipReason>,
    election_possible: Result<(), SkipReason>,
}

impl Preconditions {
    fn of(&self, invariant: InvariantId) -> Result<(), SkipReason> {
        match invariant {
            InvariantId::SentinelsAgree | InvariantId::NoPhantoms => self.sentinels_settled,
            InvariantId::CoverageReturns => self.all_running,
            InvariantId::ReplicaServes => self.election_possible,
            _ => self.settled,
        }
    }
}

/// Checks the invariants during a run. Call [`Monitor::watch`] after every event.
#[derive(Clone, Debug, Default)]
pub struct Monitor {
    /// The outcome of the clients' writes.
    pub book: Book,
    events_seen: usize,
    violations: BTreeMap<InvariantId, (SimTime, Violation)>,
    rare_events: BTreeSet<InvariantId>,
    /// The latest epoch and slots of each master.
    claims: BTreeMap<HostId, Claim>,
    /// The slots that each master had when it got its epoch.
    first_slots: BTreeMap<(HostId, u64), ClaimId>,
    /// The latest currentEpoch of each node.
    epochs: BTreeMap<(HostId, NodeId), u64>,
    /// Whether a restart must keep an epoch that was never saved. Scenarios that list `epoch-grows`
    /// in `breaks` show that it does not.
    pub(super) counts_unsaved_epochs: bool,
    elections: ElectionHistory,
    sentinels: SentinelHistory,
    faults: FaultTimes,
    state_fail_counts: BTreeMap<HostId, u32>,
    /// Keyed by the suspected node, then by the suspecting host.
    suspicions: BTreeMap<NodeId, BTreeMap<HostId, SuspicionState>>,
    shards: ShardHistory,
    /// The last successor of each master, and when it took over.
    successors: BTreeMap<NodeId, (HostId, SimTime)>,
    /// Whether a master has been replaced other than by a plain CLUSTER FAILOVER, or while a slot
    /// was half moved.
    has_risky_failover: bool,
    /// Whether the run ends early, with all slots served.
    has_come_to_rest: bool,
    /// Set if the invariants [for searches](Invariant::is_for_searches) are checked.
    pub(super) service: Option<Box<ServiceCheck>>,
    pub(super) onlooker: super::Onlooker,
}

impl Monitor {
    /// Processes any events recorded since the last call. Usually there are none.
    pub fn watch(&mut self, w: &World) {
        if self.events_seen != w.trace.events.len() {
            self.process_new_events(w);
        }
    }

    fn process_new_events(&mut self, w: &World) {
        if !w.plan.clients.is_empty() {
            self.book.watch(w);
        }
        let from = self.events_seen;
        self.events_seen = w.trace.events.len();
        for (id, e) in w.trace.events.iter().enumerate().skip(from) {
            self.process_event(w, e);
            if let Some(service) = &mut self.service {
                service.watch(w, FactId(id as u32), e);
            }
        }
    }

    pub(super) fn downtime(&self, w: &World) -> Downtime {
        self.service.as_ref().map(|service| service.downtime(w)).unwrap_or_default()
    }

    fn check_service(&mut self, w: &World) {
        let Some(service) = &self.service else { return };
        let violations = [
            (InvariantId::NoCrashes, super::mishap::first_crash(w)),
            (InvariantId::CommandsSucceed, service.failed_command()),
            (InvariantId::NoLostTime, service.lost_time()),
        ];
        for (invariant, violation) in violations {
            if let Some((at, violation)) = violation {
                self.record_violation(invariant, at, violation);
            }
        }
    }

    /// Checks the invariants that apply at the end of a run, and returns all results.
    pub fn finish(&mut self, w: &World) -> Vec<Finding> {
        self.conclude(w).iter().map(Finding::from).collect()
    }

    /// Like [`Monitor::finish`], with typed results.
    pub(super) fn conclude(&mut self, w: &World) -> Vec<InvariantResult> {
        self.watch(w);
        self.book.close(w);
        let preconditions = self.preconditions(w);
        if preconditions.settled.is_ok() {
            self.check_convergence(w);
            self.check_settled_cluster(w);
        }
        if preconditions.sentinels_settled.is_ok() {
            self.check_settled_sentinels(w);
        }
        if preconditions.all_running.is_ok() {
            self.check_coverage(w);
        }
        if preconditions.election_possible.is_ok() {
            self.check_masters_replaced(w);
        }
        self.check_losses(w);
        self.check_service(w);

        let mut results = Vec::new();
        for invariant in INVARIANTS {
            if self.service.is_some() || !invariant.is_for_searches() {
                let status = self.status(w, invariant, &preconditions);
                results.push(InvariantResult { invariant, status, is_expected: false });
            }
        }
        results
    }

    fn preconditions(&self, w: &World) -> Preconditions {
        let settled = self.require_settled(w);
        Preconditions {
            settled,
            sentinels_settled: settled.and_then(|()| self.require_settled_sentinels(w)),
            all_running: settled.and_then(|()| require_all_running(w)),
            election_possible: settled.and_then(|()| self.require_possible_election(w)),
        }
    }

    fn status(
        &self,
        w: &World,
        invariant: &Invariant,
        preconditions: &Preconditions,
    ) -> InvariantStatus {
        use InvariantStatus::{Passed, Skipped, Violated};

        match (invariant.kind, self.violations.get(&invariant.id)) {
            (Kind::Sometimes, _) if self.rare_events.contains(&invariant.id) => Passed,
            (Kind::Sometimes, _) => Violated(w.now(), violation::did_not_occur()),
            _ if w.is_real() && !invariant.shows_in_logs() => Skipped(SkipReason::NotLogged),
            (_, Some((at, violation))) => Violated(*at, violation.clone()),
            _ if self.elections.may_miss_votes && invariant.id == InvariantId::WinMajority => {
                Skipped(SkipReason::NotLogged)
            }
            (Kind::Always, None) => Passed,
            (Kind::Eventually, None) => match preconditions.of(invariant.id) {
                Ok(()) => Passed,
                Err(why) => Skipped(why),
            },
        }
    }

    fn record_violation(&mut self, invariant: InvariantId, at: SimTime, violation: Violation) {
        self.violations.entry(invariant).or_insert((at, violation));
    }

    fn process_event(&mut self, w: &World, e: &Event) {
        let has_data = self.shards.observe(w, e);
        self.faults.watch(e);
        self.sentinels.watch(w, e);
        match e.fact {
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } => self.end_suspicions(e.host, e.at),
            Fact::Ready { .. } => self.load_suspicions(w, e.host),
            Fact::ElectionWon { kind } => self.check_win(w, e, kind),
            Fact::Sentinel(ref event) => {
                if event.event == sentinel::Kind::Promoted {
                    self.rare_events.insert(InvariantId::Failover);
                }
                self.check_sentinel_event(w, e, event);
            }
            Fact::Command { ref text, .. } => {
                self.elections.may_miss_votes |= w.is_real() && changes_logging(text);
            }
            Fact::Started { .. } if w.formed_at.is_some() => self.load_epoch(w, e.host),
            Fact::Pfail { node } | Fact::FailMessage { node, .. } => {
                self.record_suspicion(e.host, node, SuspicionState::Ongoing);
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                self.record_suspicion(e.host, node, SuspicionState::Ended(e.at));
            }
            Fact::FailQuorum { node, needed, .. } => self.check_fail_quorum(w, e, node, needed),
            Fact::VoteGranted { to, epoch } => self.check_vote(w, e, to, epoch),
            Fact::VoteDenied { .. } => {
                self.rare_events.insert(InvariantId::VoteDenied);
            }
            Fact::ElectionStarted { epoch, .. } => {
                self.check_repeated_election(w, e);
                self.record_candidacy(w, e, epoch);
            }
            Fact::StateChanged { ok: false } => {
                let downs = self.state_fail_counts.entry(e.host).or_default();
                *downs += 1;
                if *downs > 1 {
                    self.rare_events.insert(InvariantId::StateFlap);
                }
            }
            Fact::Promoted { from } => {
                self.rare_events.insert(InvariantId::Failover);
                self.check_claims(w, e);
                self.check_promotion(w, e, from, has_data);
            }
            // Two Redis nodes may briefly follow each other. Valkey relies on this never happening.
            Fact::FollowedByMaster { master }
                if w.hosts[e.host].rules.cluster.sub_replica == SubReplica::MasterChanges =>
            {
                let who = w.names.host_name(e.host);
                let whom = w.names.nick(master);
                let seen = violation::replica_loop(who, whom);
                self.record_violation(InvariantId::NoLoops, e.at, seen);
            }
            Fact::SlotsMoved { to, from, .. } => {
                self.check_lost_slots(w, e, to, from);
                self.check_claims(w, e);
            }
            Fact::EpochSet { .. } | Fact::SlotMoveTaken { .. } => self.check_claims(w, e),
            Fact::Formed => self.record_first_claims(w),
            _ => {}
        }
        self.check_epoch(w, e);
    }
}

/// Returns the id of the node's master, or the node's own id if it is a master.
fn master_or_own_id(bus: &Bus) -> NodeId {
    bus.row(bus.my_master_or_me()).id
}
