//! What one sentinel believes about one monitored master, according to its events.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::elapsed;
use super::verdict::Quote;
use engine::base::Dur;
use engine::trace::sentinel::{Detail, Kind, Place, SentinelEvent, Subject, Watched};

/// A replica or another sentinel.
#[derive(Default)]
pub(super) struct ViewedPeer {
    pub address: String,
    /// Whether the log shows its discovery.
    pub was_discovered: bool,
    pub down: Option<Quote>,
}

/// Whether a quorum considers the master down.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum QuorumState {
    #[default]
    Missing,
    /// The log lacks the `+odown`, but has one of its consequences.
    Implied,
    LoggedAt(u64),
}

/// How far a sentinel has come with a lost master. It starts over when it has a master again.
#[derive(Default)]
pub(super) struct ViewedFailure {
    /// The first line that shows that it considers the master down.
    pub down: Option<Quote>,
    /// The time of `down` if that is the `+sdown` itself, and not one of its consequences.
    suspected_at: Option<u64>,
    quorum: QuorumState,
    /// Its votes in each election that it has lost since the master went down.
    pub defeats: Vec<usize>,
    /// The last step of its attempts to replace the master.
    pub progress: Option<AttemptStep>,
}

pub(super) struct AttemptStep {
    pub kind: Kind,
    pub line: Quote,
}

#[derive(Default)]
pub(super) struct LoggedView {
    /// The sentinel's own id.
    pub id: Option<Arc<str>>,
    pub has_exited: bool,
    /// The address of the master.
    master: String,
    /// Whether the log shows the master that it was started with, and no switch since.
    pub has_its_first_master: bool,
    /// The replica that it has promoted, until it switches to it.
    promoted: Option<String>,
    pub failure: ViewedFailure,
    /// The last line that it could only log because the master answered, unless it has had a doubt
    /// since.
    pub last_answer: Option<Quote>,
    /// When it last lost a master, or voted to replace one. A restart or a reset keeps this.
    pub doubted_at: u64,
    /// The number of sentinels that considered the master down at its last `+odown`.
    pub agreeing: Option<u32>,
    /// The last event, of any kind.
    pub last: Option<Quote>,
    pub rebooted: Option<u64>,
    switched_at: Option<u64>,
    reset: Option<Quote>,
    /// The other sentinels, by id.
    pub sentinels: BTreeMap<Arc<str>, ViewedPeer>,
    /// The replicas, by address.
    pub replicas: BTreeMap<Arc<str>, ViewedPeer>,
}

pub(super) fn address(at: &Place) -> String {
    format!("{}:{}", at.address(), at.port)
}

/// Returns the address of the new master in a `+switch-master` event.
pub(super) fn switched_to(detail: &Detail) -> Option<String> {
    match detail {
        Detail::Switch { to, .. } => Some(address(to)),
        Detail::Words(words) => words.rsplit(' ').next().map(str::to_string),
        _ => None,
    }
}

impl LoggedView {
    /// Returns the address that the sentinel gives to clients.
    pub fn announced_master(&self) -> &str {
        self.promoted.as_deref().unwrap_or(&self.master)
    }

    /// Returns the line that says that the master at [`LoggedView::announced_master`] is down.
    pub fn announced_master_down(&self) -> Option<&Quote> {
        match &self.promoted {
            Some(promoted) => self.replicas.get(promoted.as_str())?.down.as_ref(),
            None => self.failure.down.as_ref(),
        }
    }

    /// Returns the line of a SENTINEL RESET after which it has found no other sentinel.
    pub fn reset_without_peers(&self) -> Option<&Quote> {
        if self.sentinels.is_empty() { self.reset.as_ref() } else { None }
    }

    /// Counts the sentinels that it does not consider down, including itself.
    pub fn reached_sentinels(&self) -> usize {
        1 + self.sentinels.values().filter(|peer| peer.down.is_none()).count()
    }

    pub fn has_quorum(&self) -> bool {
        self.failure.quorum != QuorumState::Missing
    }

    pub fn agreed_at(&self) -> Option<u64> {
        match self.failure.quorum {
            QuorumState::LoggedAt(at) => Some(at),
            QuorumState::Missing | QuorumState::Implied => None,
        }
    }

    /// Forgets what a sentinel keeps only in memory.
    pub fn restart(&mut self) {
        self.has_exited = false;
        self.forget_master();
        for peer in self.sentinels.values_mut().chain(self.replicas.values_mut()) {
            peer.down = None;
        }
    }

    fn forget_master(&mut self) {
        self.promoted = None;
        self.failure = ViewedFailure::default();
    }

    /// Records a line that a sentinel only logs once a quorum considers the master down.
    pub fn record_quorum(&mut self, line: Quote) {
        if !self.has_quorum() {
            self.failure.quorum = QuorumState::Implied;
        }
        if self.failure.down.is_none() {
            self.lose_master(line);
        }
    }

    fn lose_master(&mut self, line: Quote) {
        self.record_doubt(line.clock);
        self.failure.down = Some(line);
    }

    /// Records that the master's earlier answers are outdated.
    pub fn record_doubt(&mut self, now: u64) {
        self.last_answer = None;
        self.doubted_at = now;
    }

    /// Returns when it logged `+sdown` for its master, if that is the one at `address`.
    pub fn suspected_at(&self, address: &str) -> Option<u64> {
        if self.master == address { self.failure.suspected_at } else { None }
    }

    /// Returns whether it has lost another sentinel that, by its own log, has not lost this one.
    pub fn has_outlived(&self, other: &LoggedView) -> bool {
        self.sees_down(other) && !other.sees_down(self) && !other.has_forgotten(self)
    }

    fn sees_down(&self, other: &LoggedView) -> bool {
        let peer = other.id.as_ref().and_then(|id| self.sentinels.get(id));
        peer.is_some_and(|peer| peer.down.is_some())
    }

    fn has_forgotten(&self, other: &LoggedView) -> bool {
        self.reset.is_some() && other.id.as_ref().is_none_or(|id| !self.sentinels.contains_key(id))
    }

    /// Applies an event. Returns the address of the old master if the sentinel has switched.
    pub fn apply_event(
        &mut self,
        line: Quote,
        event: &SentinelEvent,
        about: &Subject,
    ) -> Option<String> {
        if let Detail::Agree { count, .. } = event.detail {
            self.agreeing = Some(count);
        }
        self.master = address(&about.master);
        self.last = Some(line.clone());
        if event.event == Kind::Switch
            && let Some(to) = switched_to(&event.detail)
        {
            return Some(self.switch_master(to, line));
        }
        if about.kind == Watched::Master {
            self.apply_master_event(event.event, line);
        } else {
            self.apply_peer_event(event.event, about, line);
        }
        None
    }

    /// Returns the address of the old master.
    fn switch_master(&mut self, to: String, line: Quote) -> String {
        self.forget_master();
        self.replicas.clear();
        self.switched_at = Some(line.clock);
        self.has_its_first_master = false;
        self.last_answer = Some(line);
        std::mem::replace(&mut self.master, to)
    }

    fn apply_master_event(&mut self, kind: Kind, line: Quote) {
        match kind {
            Kind::Sdown => {
                self.failure.suspected_at = Some(line.clock);
                self.lose_master(line);
            }
            Kind::SdownCleared => {
                self.failure = ViewedFailure::default();
                self.last_answer = Some(line);
            }
            Kind::Odown => {
                self.failure.quorum = QuorumState::LoggedAt(line.clock);
                self.record_quorum(line);
            }
            Kind::OdownCleared => self.failure.quorum = QuorumState::Missing,
            Kind::Monitor => self.has_its_first_master = self.switched_at.is_none(),
            Kind::Reboot => self.rebooted = Some(line.clock),
            Kind::Reset => {
                self.forget_master();
                self.sentinels.clear();
                self.replicas.clear();
                self.reset = Some(line);
            }
            // An earlier failure says more than the beginning of the next attempt.
            Kind::TryFailover | Kind::Elected if !self.has_got_past_trying() => {
                self.failure.progress = Some(AttemptStep { kind, line });
            }
            Kind::AbortNotElected
            | Kind::AbortNoGoodSlave
            | Kind::AbortSlaveTimeout
            | Kind::AbortMasterTimeout => self.failure.progress = Some(AttemptStep { kind, line }),
            _ => {}
        }
    }

    /// Returns whether an attempt at a failover has been won or given up.
    fn has_got_past_trying(&self) -> bool {
        self.failure.progress.as_ref().is_some_and(|step| step.kind != Kind::TryFailover)
    }

    /// Returns whether an event about a replica shows that the master answers. A sentinel learns of
    /// replicas from the master, and corrects them only while it answers.
    fn implies_answer(&self, kind: Kind, now: u64) -> bool {
        // Right after a switch, it lists the replicas from memory.
        let has_just_switched = self.switched_at.is_some_and(|at| elapsed(at, now) < Dur::secs(1));
        match kind {
            Kind::Promoted => true,
            Kind::Slave => self.failure.down.is_none() && !has_just_switched,
            Kind::ConvertToSlave | Kind::FixSlaveConfig => self.failure.down.is_none(),
            _ => false,
        }
    }

    fn apply_peer_event(&mut self, kind: Kind, about: &Subject, line: Quote) {
        if self.implies_answer(kind, line.clock) {
            self.last_answer = Some(line.clone());
        }
        let at = address(&about.at);
        let peer = if about.kind == Watched::Sentinel {
            self.sentinels.entry(about.name.clone()).or_default()
        } else {
            self.replicas.entry(at.as_str().into()).or_default()
        };
        peer.address.clone_from(&at);
        match kind {
            Kind::Slave | Kind::Sentinel => {
                *peer = ViewedPeer { address: at, was_discovered: true, down: None };
            }
            Kind::Sdown => peer.down = Some(line),
            Kind::SdownCleared => peer.down = None,
            Kind::Promoted => self.promoted = Some(at),
            _ => {}
        }
    }
}
