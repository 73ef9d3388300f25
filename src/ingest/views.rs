//! What one sentinel believes about one monitored master, according to its events.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::elapsed;
use super::verdict::Quote;
use crate::base::Dur;
use crate::trace::sentinel::{Detail, Kind, Place, SentinelEvent, Subject, Watched};

/// A little more than the default `down-after-milliseconds`.
pub(super) const USUAL_DETECTION: Dur = Dur::secs(35);

/// A replica or another sentinel.
#[derive(Default)]
pub(super) struct ViewedPeer {
    pub address: String,
    /// When it was discovered, if the log shows that.
    pub discovered_at: Option<u64>,
    pub down: Option<Quote>,
    has_recovered: bool,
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
    /// The replica that it has promoted, until it switches to it.
    promoted: Option<String>,
    /// When it began to monitor the master, if the log shows that.
    pub watching_since: Option<u64>,
    /// The last line that it could only log because the master answered, unless it has lost the
    /// master since.
    pub up: Option<Quote>,
    pub failure: ViewedFailure,
    last_answer: u64,
    /// When it last lost a master, or voted to replace one.
    /// A restart or a reset keeps this.
    pub last_loss: u64,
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

impl ViewedPeer {
    /// Returns how soon after its discovery it went down, if it may never have answered.
    pub fn down_from_the_start(&self) -> Option<Dur> {
        let after = Dur(self.down.as_ref()?.clock.checked_sub(self.discovered_at?)?);
        (!self.has_recovered && after <= USUAL_DETECTION).then_some(after)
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
            peer.has_recovered |= peer.down.take().is_some();
        }
    }

    fn forget_master(&mut self) {
        self.promoted = None;
        self.failure = ViewedFailure::default();
    }

    fn lose_master(&mut self, line: Quote) {
        self.up = None;
        self.last_loss = line.clock;
        self.failure.down = Some(line);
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

    /// Returns how soon after its start it lost the master, if that may never have answered.
    pub fn down_from_the_start(&self) -> Option<Dur> {
        let since = self.watching_since?;
        let after = Dur(self.failure.suspected_at?.checked_sub(since)?);
        (self.last_answer < since && after <= USUAL_DETECTION).then_some(after)
    }

    /// Records a vote. Some sentinel wants to replace the master, so earlier answers are outdated.
    pub fn record_vote(&mut self, now: u64) {
        self.up = None;
        self.last_loss = now;
    }

    fn record_answer(&mut self, line: Quote) {
        self.last_answer = line.clock;
        self.up = Some(line);
    }

    /// Returns whether it switched masters a moment ago. It then lists the replicas from memory.
    fn has_just_switched(&self, now: u64) -> bool {
        self.switched_at.is_some_and(|at| elapsed(at, now) < Dur::secs(1))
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
        self.record_answer(line);
        std::mem::replace(&mut self.master, to)
    }

    fn apply_master_event(&mut self, kind: Kind, line: Quote) {
        match kind {
            Kind::Monitor => self.watching_since = Some(line.clock),
            Kind::Sdown => {
                self.failure.suspected_at = Some(line.clock);
                self.lose_master(line);
            }
            Kind::SdownCleared => {
                self.failure = ViewedFailure::default();
                self.record_answer(line);
            }
            Kind::Odown => {
                self.failure.quorum = QuorumState::LoggedAt(line.clock);
                self.record_quorum(line);
            }
            Kind::OdownCleared => self.failure.quorum = QuorumState::Missing,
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
        match kind {
            Kind::Promoted => true,
            Kind::Slave => self.failure.down.is_none() && !self.has_just_switched(now),
            Kind::ConvertToSlave | Kind::FixSlaveConfig => self.failure.down.is_none(),
            _ => false,
        }
    }

    fn apply_peer_event(&mut self, kind: Kind, about: &Subject, line: Quote) {
        if self.implies_answer(kind, line.clock) {
            self.record_answer(line.clone());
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
                *peer = ViewedPeer {
                    address: at,
                    discovered_at: Some(line.clock),
                    ..ViewedPeer::default()
                };
            }
            Kind::Sdown => peer.down = Some(line),
            Kind::SdownCleared => {
                peer.down = None;
                peer.has_recovered = true;
            }
            Kind::Promoted => self.promoted = Some(at),
            _ => {}
        }
    }
}

/// Returns the addresses of the peers that are down, sorted and each once.
pub(super) fn down_addresses<'a>(peers: impl Iterator<Item = &'a ViewedPeer>) -> Vec<String> {
    let down = peers.filter(|peer| peer.down.is_some()).map(|peer| peer.address.clone());
    down.collect::<BTreeSet<_>>().into_iter().collect()
}
