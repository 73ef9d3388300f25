//! Follows the state of one process through its log. The state depends only on the order of the
//! lines, so it is right even if the machines' clocks differ.

mod problems;

use std::collections::BTreeMap;

use super::data_history::DataHistory;
use super::failed_starts::is_ready;
use super::link::{MasterContact, MasterLink, is_sync_error};
use super::scan::{is_start, is_start_up};
use super::startup::{StartFailure, StartObstacle};
use super::sync_failure::{SyncCause, SyncFailure};
use super::sync_loops::FullSyncs;
use super::ties::{Ties, Upstream, connects_to};
use super::verdict::Quote;
use super::{distance, elapsed};
use crate::base::Dur;
use crate::explain::gate::Gate;
use crate::trace::read::{Line, Years, captures};
use crate::trace::{CantFailover, Fact, FailClearReason, HostId, LogLevel, NodeId};

/// A log line that declares a node or the cluster failed, or working again.
pub(super) struct HealthMark {
    pub is_failed: bool,
    pub line: Quote,
}

/// A replica's attempt to replace its master.
pub(super) struct PendingElection {
    /// The gate at which it stands.
    pub gate: Gate,
    pub line: Quote,
}

pub(super) struct LoggedPromotion {
    pub at: u64,
    pub old_master: Upstream,
}

#[derive(PartialEq)]
pub(super) struct LoggedDemotion {
    pub at: u64,
    pub successor: NodeId,
}

/// The part of the state that a restart resets.
#[derive(Default)]
pub(super) struct RunState {
    /// When the process started, if the log shows that.
    pub started: Option<u64>,
    /// Whether the log also shows an earlier process.
    pub is_restart: bool,
    pub is_ready: bool,
    /// Whether a line shows that it is past its start, even if the log lacks the start.
    is_working: bool,
    /// Whether it has ever been in sync with a master.
    pub has_synced: bool,
    /// Why its last attempt to sync failed, if a line says so.
    sync_failure: Option<SyncFailure>,
    pub exit: Option<Quote>,
    pub is_replica: bool,
    pub link: MasterLink,
    /// The last `cluster_state`.
    pub state: Option<HealthMark>,
    /// Whether the state is `fail` for another reason than a node that is marked FAIL.
    pub is_isolated: bool,
    pub election: Option<PendingElection>,
    is_asked_to_take_over: bool,
    /// The last warning of a child process, which says why a snapshot fails.
    child_error: Option<Quote>,
    snapshot_error: Option<Quote>,
    append_error: Option<Quote>,
}

pub(super) struct LoggedProcess {
    pub host: HostId,
    pub years: Years,
    pid: Option<u32>,
    /// Whether a new process has logged its start-up banner but is still using the role `C`, as
    /// servers do until they are initialised.
    is_starting: bool,
    /// The time of the first line of the current process.
    first: u64,
    /// The time of the first line of the log.
    pub log_start: u64,
    /// The time of the last line.
    pub last: u64,
    /// The role letter of the last line.
    role_letter: Option<char>,
    pub is_cluster_node: bool,
    /// Whether it has been a replica since its last election, so that it has no slots.
    pub has_no_slots: bool,
    pub was_ever_replica: bool,
    /// The last line at which its role changed, or else its first line.
    pub role_line: Option<Quote>,
    /// The line in which it took a new node id, until it is part of a working cluster again.
    pub new_identity: Option<Quote>,
    /// The last time that it set or cleared FAIL for each node. `nodes.conf` keeps the marks.
    pub marks: BTreeMap<NodeId, HealthMark>,
    /// The last refused connection to each address of a master.
    pub refusals: BTreeMap<String, Quote>,
    pub promotions: Vec<LoggedPromotion>,
    pub demotions: Vec<LoggedDemotion>,
    pub data: DataHistory,
    pub full_syncs: FullSyncs,
    pub start_failure: Option<StartFailure>,
    pub ties: Ties,
    pub contact: MasterContact,
    pub run: RunState,
}

impl LoggedProcess {
    pub fn new(host: HostId, year: Option<u64>) -> LoggedProcess {
        LoggedProcess {
            host,
            years: Years::from(year),
            pid: None,
            is_starting: false,
            first: 0,
            log_start: u64::MAX,
            last: 0,
            role_letter: None,
            is_cluster_node: false,
            has_no_slots: false,
            was_ever_replica: false,
            role_line: None,
            new_identity: None,
            marks: BTreeMap::new(),
            refusals: BTreeMap::new(),
            promotions: Vec::new(),
            demotions: Vec::new(),
            data: DataHistory::default(),
            full_syncs: FullSyncs::default(),
            start_failure: None,
            ties: Ties::default(),
            contact: MasterContact::default(),
            run: RunState::default(),
        }
    }

    pub fn is_server(&self) -> bool {
        matches!(self.role_letter, Some('M' | 'S'))
    }

    pub fn says_ok(&self) -> bool {
        self.ok_line().is_some()
    }

    /// Returns the line in which it reported `cluster_state:ok`, if that is its last state.
    pub fn ok_line(&self) -> Option<&Quote> {
        self.run.state.as_ref().filter(|state| !state.is_failed).map(|state| &state.line)
    }

    /// Returns whether it gave up being a master after this time.
    pub fn has_stepped_down_since(&self, clock: u64) -> bool {
        self.has_no_slots && self.demotions.last().is_some_and(|demotion| demotion.at > clock)
    }

    /// Returns the line in which it reported `cluster_state:fail`, if that is its last state.
    pub fn says_fail(&self) -> Option<&Quote> {
        self.run.state.as_ref().filter(|state| state.is_failed).map(|state| &state.line)
    }

    /// Returns whether it restarted so shortly before this time that the restart may be a cause.
    pub fn has_just_restarted(&self, clock: u64) -> bool {
        const SOON: Dur = Dur::secs(300);
        self.run.is_restart && self.run.started.is_some_and(|at| elapsed(at, clock) < SOON)
    }

    pub fn has_marked(&self, node: Option<NodeId>) -> bool {
        node.and_then(|node| self.marks.get(&node)).is_some_and(|mark| mark.is_failed)
    }

    /// Returns the start event if this is a process's first line. In containers, every process has
    /// pid 1, so a new process is recognised by its start-up banner.
    pub fn start(&mut self, line: &Line<'_>) -> Option<Fact> {
        const STILL_STARTING: Dur = Dur::secs(1);
        let is_new_banner = self.run.is_ready || distance(self.first, line.clock) > STILL_STARTING;
        if is_start(line.text) && is_new_banner {
            self.is_starting = true;
        }
        if line.role == 'C' {
            return None;
        }
        let before = self.pid.replace(line.pid);
        if before == Some(line.pid) && !self.is_starting {
            return None;
        }
        let is_restart = before.is_some();
        let has_banner = self.is_starting;
        let is_new = is_restart || self.is_starting || is_start_up(line.text);
        self.run =
            RunState { started: is_new.then_some(line.clock), is_restart, ..RunState::default() };
        self.role_letter = None;
        self.role_line = None;
        self.is_starting = false;
        self.first = line.clock;
        self.log_start = self.log_start.min(line.clock);
        // The lines about loading are missing if a process first appears after them.
        let shows_loading = has_banner || is_start_up(line.text) && !is_ready(line.text);
        self.data.start(line.clock, shows_loading);
        self.full_syncs.restart();
        Some(Fact::Started { boot: u32::from(is_new), pid: line.pid })
    }

    /// Applies a line that is not from a child process. `fact` is its meaning, if it has one.
    pub fn process_line(&mut self, line: &Line<'_>, fact: Option<&Fact>) {
        self.last = line.clock;
        if self.role_letter.replace(line.role) != Some(line.role) {
            match line.role {
                'S' => self.become_replica(line),
                _ => self.become_master(line),
            }
        }
        if !line.is_notice() || self.follow_start(line, fact) || line.role == 'X' {
            return;
        }
        self.ties.process_line(line, fact);
        self.data.process_line(self.host, line, fact, &self.ties.upstream);
        self.full_syncs.process_line(self.host, line, fact);
        self.contact.process_line(line, fact);
        match fact {
            Some(fact) => {
                self.apply_server_fact(line, fact);
                self.apply_cluster_fact(line, fact);
            }
            None => self.apply_other_line(line),
        }
    }

    pub fn process_child_line(&mut self, line: &Line<'_>) {
        if line.level == LogLevel::Warning && line.text.contains("sav") {
            self.run.child_error = Some(self.quote(line));
        }
    }

    /// Finds out whether a start fails. Returns whether the line says that it does.
    fn follow_start(&mut self, line: &Line<'_>, fact: Option<&Fact>) -> bool {
        if self.run.is_working {
            return false;
        }
        if shows_work(line.text, fact) {
            self.run.is_working = true;
            if self.start_failure.take().is_some() {
                self.run.exit = None;
            }
            return false;
        }
        let Some(obstacle) = StartObstacle::in_line(line.text) else { return false };
        // The first error is the cause.
        if self.run.exit.is_none() {
            self.run.exit = Some(self.quote(line));
            self.start_failure = Some(StartFailure { obstacle, line: self.quote(line) });
        }
        true
    }

    fn quote(&self, line: &Line<'_>) -> Quote {
        Quote::new(self.host, line.clock, line.text)
    }

    fn become_master(&mut self, line: &Line<'_>) {
        if self.run.is_replica || self.role_line.is_none() {
            self.begin_role(line);
        }
        self.run.is_replica = false;
    }

    fn become_replica(&mut self, line: &Line<'_>) {
        if !self.run.is_replica || self.role_line.is_none() {
            self.begin_role(line);
        }
        self.run.is_replica = true;
        self.has_no_slots = true;
        self.was_ever_replica = true;
        self.new_identity = None;
    }

    fn begin_role(&mut self, line: &Line<'_>) {
        self.role_line = Some(self.quote(line));
        self.run.link = MasterLink::Unknown;
        self.run.sync_failure = None;
        self.run.election = None;
    }

    fn lose_link(&mut self, line: &Line<'_>) {
        if !matches!(self.run.link, MasterLink::Down(_)) {
            self.run.link = MasterLink::Down(self.quote(line));
        }
    }

    /// Forgets why a replica could not begin a sync, because its master has accepted one.
    fn forget_handshake_failure(&mut self) {
        self.run.sync_failure.take_if(|it| SyncCause::of_handshake(&it.line.text).is_some());
    }

    fn record_sync_failure(&mut self, line: &Line<'_>) {
        let cause = SyncCause::of_handshake(line.text).or(SyncCause::of_transfer(line.text));
        // After a format error, a replica also logs that it failed to load the snapshot.
        let earlier = self.run.sync_failure.as_ref().map(|failure| failure.cause);
        if cause == Some(SyncCause::ReplicaCannotLoad) && earlier == Some(SyncCause::NewerFormat) {
            return;
        }
        self.run.link = MasterLink::Down(self.quote(line));
        self.run.sync_failure = cause.map(|cause| SyncFailure { cause, line: self.quote(line) });
    }

    fn record_snapshot_error(&mut self, line: &Line<'_>) {
        let is_recent = |error: &Quote| distance(error.clock, line.clock) < Dur::secs(5);
        let cause = self.run.child_error.take().filter(is_recent);
        self.run.snapshot_error = cause.or_else(|| Some(self.quote(line)));
    }

    fn apply_server_fact(&mut self, line: &Line<'_>, fact: &Fact) {
        match fact {
            Fact::ByeBye | Fact::Exited { .. } => self.run.exit = Some(self.quote(line)),
            Fact::MasterModeEnabled { .. } => {
                self.become_master(line);
                self.ties.take_upstream();
            }
            Fact::MasterLinkLost | Fact::MasterTimedOut => self.lose_link(line),
            Fact::FullResync { .. } => self.forget_handshake_failure(),
            Fact::ReplicaofEnabled { .. } | Fact::Reconfigured { .. } => {
                self.run.sync_failure = None
            }
            Fact::SyncDone | Fact::PartialResync { .. } => {
                self.run.link = MasterLink::Up(self.quote(line));
                self.run.has_synced = true;
                self.run.sync_failure = None;
                self.run.election = None;
            }
            _ => {}
        }
    }

    fn apply_cluster_fact(&mut self, line: &Line<'_>, fact: &Fact) {
        let quote = self.quote(line);
        let run = &mut self.run;
        match *fact {
            Fact::StateChanged { ok } => {
                run.state = Some(HealthMark { is_failed: !ok, line: quote });
                run.is_isolated = !ok && !self.marks.values().any(|mark| mark.is_failed);
                if ok {
                    self.new_identity = None;
                }
            }
            Fact::DownBecause { minority } => {
                run.state = Some(HealthMark { is_failed: true, line: quote });
                run.is_isolated = minority;
            }
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                self.marks.insert(node, HealthMark { is_failed: true, line: quote });
            }
            Fact::FailCleared { node, why } => {
                self.marks.insert(node, HealthMark { is_failed: false, line: quote });
                if why != FailClearReason::ReplicaReachable {
                    run.election = None;
                }
            }
            Fact::ManualAccepted { .. } => run.is_asked_to_take_over = true,
            Fact::ManualTimedOut => run.is_asked_to_take_over = false,
            Fact::ElectionScheduled { .. }
            | Fact::ElectionStarted { .. }
            | Fact::CantFailover { .. } => {
                let is_too_old = *fact == Fact::CantFailover { why: CantFailover::DataAge };
                let gate = if is_too_old { Gate::Candidate } else { Gate::Votes };
                if !run.is_asked_to_take_over {
                    run.election = Some(PendingElection { gate, line: quote });
                }
            }
            Fact::ElectionWon { .. } | Fact::TakingOver => {
                run.election = None;
                run.is_asked_to_take_over = false;
                self.become_master(line);
                self.has_no_slots = false;
                let old_master = self.ties.take_upstream();
                self.promotions.push(LoggedPromotion { at: line.clock, old_master });
            }
            Fact::Promoted { from } => {
                if let Some(promotion) = self.promotions.last_mut() {
                    promotion.old_master.identify(from);
                }
            }
            Fact::Reconfigured { master }
            | Fact::SubReplica { master }
            | Fact::MigratingTo { master } => {
                run.election = None;
                run.is_asked_to_take_over = false;
                if !self.has_no_slots {
                    self.demotions.push(LoggedDemotion { at: line.clock, successor: master });
                }
                self.become_replica(line);
            }
            Fact::VoteGranted { .. } | Fact::VoteDenied { .. } | Fact::ManualRequested { .. } => {}
            _ => return,
        }
        self.is_cluster_node = true;
    }

    fn apply_other_line(&mut self, line: &Line<'_>) {
        let is = |phrase: &str| captures(phrase, line.text).is_some();
        if connects_to(line.text).is_some() {
            self.become_replica(line);
            self.lose_link(line);
        } else if is_sync_error(line.text) || SyncCause::of_transfer(line.text).is_some() {
            self.record_sync_failure(line);
            if line.text.ends_with("Connection refused")
                && let Some(address) = &self.ties.upstream.address
            {
                self.refusals.insert(address.clone(), self.quote(line));
            }
        } else if is("No cluster configuration found") || is("Node hard reset") {
            self.is_cluster_node = true;
            self.marks.clear();
            self.run.state = None;
            self.run.election = None;
            if self.run.is_restart || self.run.is_ready {
                self.new_identity = Some(self.quote(line));
            }
        } else if is("Node configuration loaded") || is("Running mode=cluster") {
            self.is_cluster_node = true;
        } else if is_ready(line.text) {
            self.run.is_ready = true;
            self.data.record_ready(self.quote(line), self.first, self.run.is_restart);
        } else {
            self.apply_disk_line(line);
        }
    }

    fn apply_disk_line(&mut self, line: &Line<'_>) {
        let is = |phrase: &str| captures(phrase, line.text).is_some();
        if is("Background saving error")
            || is("Background saving terminated by signal 9")
            || is("Can't save in background")
        {
            self.record_snapshot_error(line);
        } else if is("Background saving terminated with success") || is("DB saved on disk") {
            self.run.snapshot_error = None;
        } else if is("Error writing to the AOF file") {
            self.run.append_error = Some(self.quote(line));
        } else if is("AOF write error looks solved") {
            self.run.append_error = None;
        }
    }
}

/// Returns whether only a process that has finished starting logs this line.
fn shows_work(text: &str, fact: Option<&Fact>) -> bool {
    let is_running_fact = |fact: &Fact| {
        matches!(fact, Fact::Sentinel(_) | Fact::FullResync { .. } | Fact::StateChanged { .. })
    };
    let is = |phrase: &str| captures(phrase, text).is_some();
    is_ready(text)
        || fact.is_some_and(is_running_fact)
        || connects_to(text).is_some()
        || is("MASTER <-> REPLICA sync")
        || is("Failed trying to load the MASTER")
        || is("Background saving")
}
