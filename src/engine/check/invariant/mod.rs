//! Invariants that must hold in every run. `catalogue` declares them in one table. A [`Monitor`]
//! checks them after each recorded event or, if they apply only some time after the last fault, at
//! the end of the run. The checks are in `failures`, `elections`, `slots`, `sentinels` and `end`.
//! `rest` says when a search may end a run.

mod catalogue;
mod elections;
mod end;
mod failures;
mod faults;
mod rest;
mod result;
mod sentinels;
mod slots;

use std::collections::{BTreeMap, BTreeSet};

use super::ledger::watches_data;
use super::service::{Downtime, ServiceCheck};
use super::violation::{self, SkipReason, Violation};
use super::{ledger::Book, shards::ShardHistory};
use crate::base::SimTime;
use crate::redis::{bus::Bus, rules::SubReplica};
use crate::trace::{Event, Fact, FactId, HostId, NodeId, sentinel};
use crate::world::World;
use catalogue::InvariantId;
use elections::{ElectionHistory, changes_logging};
use end::require_all_running;
use failures::SuspicionState;
use faults::FaultTimes;
use sentinels::SentinelHistory;
use slots::SlotHistory;

pub use catalogue::{INVARIANTS, Invariant, Kind, help_with_name, violable};
pub use result::{InvariantResult, InvariantStatus};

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
    /// Whether the plan has any data. `None` before the first event.
    needs_book: Option<bool>,
    events_seen: usize,
    violations: BTreeMap<InvariantId, (SimTime, Violation)>,
    rare_events: BTreeSet<InvariantId>,
    /// Whether a restart must keep an epoch that was never saved. Scenarios that list `epoch-grows`
    /// in `breaks` show that it does not.
    pub(super) counts_unsaved_epochs: bool,
    elections: ElectionHistory,
    sentinels: SentinelHistory,
    faults: FaultTimes,
    /// The nodes whose `cluster_state` has changed to fail.
    have_reported_fail: BTreeSet<HostId>,
    /// Keyed by the suspected node, then by the suspecting host.
    suspicions: BTreeMap<NodeId, BTreeMap<HostId, SuspicionState>>,
    shards: ShardHistory,
    slots: SlotHistory,
    /// Whether the run ends early, with all slots served.
    has_come_to_rest: bool,
    /// Set if the invariants [for searches](Invariant::is_for_searches) are checked.
    pub(super) service: Option<Box<ServiceCheck>>,
    pub(super) onlooker: super::Onlooker,
}

impl Monitor {
    /// Processes any events recorded since the last call. Usually there are none.
    pub fn watch(&mut self, w: &World) {
        let has_late_writes = self.needs_book == Some(true) && self.book.has_late_writes(w);
        if self.events_seen != w.trace.events.len() || has_late_writes {
            self.process_new_events(w);
        }
    }

    fn process_new_events(&mut self, w: &World) {
        let needs_book = || !w.plan.clients.is_empty() || watches_data(&w.plan);
        if *self.needs_book.get_or_insert_with(needs_book) {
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
    pub(super) fn conclude(&mut self, w: &World) -> Vec<InvariantResult> {
        self.watch(w);
        self.book.close(w);
        let preconditions = self.preconditions(w);
        if preconditions.settled.is_ok() {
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
        if let Some((at, violation)) = super::first_rejection(w) {
            self.record_violation(InvariantId::FilesReadable, at, violation);
        }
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
        if let Fact::Promoted { from } = e.fact {
            self.check_data_of_successor(w, e, from);
        }
        self.shards.watch(w, e);
        self.faults.watch(e);
        self.sentinels.watch(w, e);
        self.note_rare_event(e);
        match e.fact {
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } => self.end_suspicions(e.host, e.at),
            Fact::Ready { .. } => self.load_suspicions(w, e.host),
            Fact::ElectionWon { kind } => self.check_win(w, e, kind),
            Fact::Sentinel(ref event) => self.check_sentinel_event(w, e, event),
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
            Fact::ElectionStarted { epoch, .. } => {
                self.check_repeated_election(w, e);
                self.record_candidacy(w, e, epoch);
            }
            Fact::Promoted { from } => {
                self.check_claims(w, e);
                self.check_promotion(w, e, from);
            }
            Fact::FollowedByMaster { master } => self.check_replication_loop(w, e, master),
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

    fn note_rare_event(&mut self, e: &Event) {
        let rare_event = match &e.fact {
            Fact::Promoted { .. } => InvariantId::Failover,
            Fact::Sentinel(it) if it.event == sentinel::Kind::Promoted => InvariantId::Failover,
            Fact::VoteDenied { .. } => InvariantId::VoteDenied,
            Fact::StateChanged { ok: false } => {
                let is_first_time = self.have_reported_fail.insert(e.host);
                if is_first_time {
                    return;
                }
                InvariantId::StateFlap
            }
            _ => return,
        };
        self.rare_events.insert(rare_event);
    }

    /// Two Redis nodes may briefly follow each other. Valkey relies on this never happening.
    fn check_replication_loop(&mut self, w: &World, e: &Event, master: NodeId) {
        if w.hosts[e.host].rules.cluster.sub_replica == SubReplica::MasterChanges {
            let seen = violation::replica_loop(w.names.host_name(e.host), w.names.nick(master));
            self.record_violation(InvariantId::NoLoops, e.at, seen);
        }
    }
}

/// Returns the id of the node's master, or the node's own id if it is a master.
fn master_or_own_id(bus: &Bus) -> NodeId {
    bus.row(bus.my_master_or_me()).id
}
