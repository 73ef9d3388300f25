//! Follows the state of one process through its log. The state depends only on the order of the
//! lines, so it is right even if the machines' clocks differ.

mod cluster;
mod disk;
mod problems;
mod reigns;
mod start;

use std::collections::BTreeMap;

use super::data_history::DataHistory;
use super::failed_starts::is_ready;
use super::link::{MasterContact, MasterLink, is_refusal, is_sync_error};
use super::startup::StartFailure;
use super::sync_failure::{SyncCause, SyncFailure};
use super::sync_loops::FullSyncs;
use super::ties::{Ties, Upstream, connects_to};
use super::verdict::Quote;
use cluster::ClusterMember;
use disk::DiskErrors;
use engine::trace::read::{Line, Years, captures};
use engine::trace::{Fact, HostId};

pub(super) use cluster::{HealthMark, LoggedDemotion, PendingElection};
pub(super) use reigns::{Downtime, Reign};
pub use start::LoggedRestart;

pub(super) struct LoggedPromotion {
    pub line: Quote,
    pub old_master: Upstream,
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
    /// The last request to shut down.
    shutdown: Option<Quote>,
    pub exit: Option<Quote>,
    /// Whether it holds writes back for a manual failover.
    is_handing_over: bool,
    pub is_replica: bool,
    pub link: MasterLink,
    /// The last `cluster_state`.
    pub state: Option<HealthMark>,
    /// Whether the state is `fail` for another reason than a node that is marked FAIL.
    pub is_isolated: bool,
    pub election: Option<PendingElection>,
    is_asked_to_take_over: bool,
    disk: DiskErrors,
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
    pub log_start: Option<u64>,
    pub last: Quote,
    /// The role letter of the last line.
    role_letter: Option<char>,
    pub was_ever_replica: bool,
    /// The last line at which its role changed, or else its first line.
    pub role_line: Option<Quote>,
    /// For each address of a master, the last failure to sync, if it was a refused connection.
    pub refusals: BTreeMap<String, Quote>,
    pub promotions: Vec<LoggedPromotion>,
    pub reigns: Vec<Reign>,
    /// From each request to shut down until the next start.
    pub restarts: Vec<LoggedRestart>,
    pub cluster: ClusterMember,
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
            log_start: None,
            last: Quote::new(host, 0, ""),
            role_letter: None,
            was_ever_replica: false,
            role_line: None,
            refusals: BTreeMap::new(),
            promotions: Vec::new(),
            reigns: Vec::new(),
            restarts: Vec::new(),
            cluster: ClusterMember::default(),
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

    /// Applies a line that is not from a child process. `fact` is its meaning, if it has one.
    pub fn process_line(&mut self, line: &Line<'_>, fact: Option<&Fact>) {
        let previous = self.last.clock;
        self.last = self.quote(line);
        self.apply_line(line, fact);
        if self.is_server() {
            self.follow_reign(line, fact, previous);
        }
    }

    fn apply_line(&mut self, line: &Line<'_>, fact: Option<&Fact>) {
        if self.role_letter.replace(line.role) != Some(line.role) {
            match line.role {
                'S' => self.become_replica(line),
                _ => self.become_master(line),
            }
        }
        if fact == Some(&Fact::ShutdownRequested) {
            self.run.shutdown = Some(self.quote(line));
        }
        if !line.is_notice() || self.follow_start(line, fact) || line.role == 'X' {
            return;
        }
        self.ties.process_line(line, fact);
        self.data.process_line(self.host, line, fact, &self.ties.upstream);
        self.full_syncs.process_line(self.host, line, fact);
        self.contact.process_line(&self.last, fact, &self.ties.upstream);
        match fact {
            Some(fact) => {
                self.apply_server_fact(line, fact);
                self.apply_cluster_fact(line, fact);
            }
            None => self.apply_other_line(line),
        }
    }

    pub fn process_child_line(&mut self, line: &Line<'_>) {
        self.run.disk.process_child_line(self.host, line);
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
        self.cluster.has_no_slots = true;
        self.was_ever_replica = true;
        self.cluster.new_identity = None;
    }

    fn begin_role(&mut self, line: &Line<'_>) {
        self.role_line = Some(self.quote(line));
        self.run.link = MasterLink::Unknown;
        self.run.sync_failure = None;
        self.run.election = None;
        self.run.is_handing_over = false;
    }

    fn record_promotion(&mut self, line: &Line<'_>) {
        self.become_master(line);
        let old_master = self.ties.take_upstream();
        self.promotions.push(LoggedPromotion { line: self.quote(line), old_master });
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

    fn apply_server_fact(&mut self, line: &Line<'_>, fact: &Fact) {
        match fact {
            Fact::ByeBye | Fact::Exited { .. } => self.run.exit = Some(self.quote(line)),
            Fact::ManualRequested { .. } | Fact::FailoverRequested { .. } => {
                self.run.is_handing_over = true;
            }
            Fact::ManualTimedOut | Fact::FailoverAborted { .. } => self.run.is_handing_over = false,
            Fact::MasterModeEnabled { .. } => self.record_promotion(line),
            Fact::MasterLinkLost | Fact::MasterTimedOut => self.lose_link(line),
            Fact::FullResync { .. } => {
                self.run.link = MasterLink::Down(self.quote(line));
                self.forget_handshake_failure();
            }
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

    fn apply_other_line(&mut self, line: &Line<'_>) {
        let is = |phrase: &str| captures(phrase, line.text).is_some();
        if connects_to(line.text).is_some() {
            self.become_replica(line);
            self.lose_link(line);
        } else if is_sync_error(line.text) || SyncCause::of_transfer(line.text).is_some() {
            self.record_sync_failure(line);
            if let Some(address) = &self.ties.upstream.address {
                if is_refusal(line.text) {
                    self.refusals.insert(address.clone(), self.quote(line));
                } else {
                    self.refusals.remove(address);
                }
            }
        } else if is("No cluster configuration found") || is("Node hard reset") {
            self.record_new_identity(line);
        } else if is("Node configuration loaded") || is("Running mode=cluster") {
            self.cluster.is_enabled = true;
        } else if is_ready(line.text) {
            self.run.is_ready = true;
            self.data.record_ready(self.quote(line), self.first, self.run.is_restart);
        } else {
            self.run.disk.process_line(self.host, line);
        }
    }
}
