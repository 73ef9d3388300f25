//! The timers with which nodes and sentinels watch their peers.

use super::{Cue, FULL_LENGTH, Figure, FigureRow, Gauge, PeerTimer, Phrase, Scene, format_clock};
use crate::base::{Dur, Id, tr};
use crate::player::panels::Ink;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::{Fact, HostId, phase::Phase, sentinel::Kind};
use crate::world::probe::view::Opinion;
use crate::world::probe::waits::{Silence, Wait};

/// A PING is normally answered much sooner.
pub(super) const PING_OVERDUE_AFTER: Dur = Dur::ms(200);
const TIMERS_IN_ROW: usize = 6;
const MAX_TIMERS: usize = 2 * TIMERS_IN_ROW;

impl Scene<'_> {
    /// Returns the node whose timers and packets stand out. If the selected one has no timers, it
    /// is the first that has.
    pub(super) fn watcher(&self, cue: &Cue) -> Option<usize> {
        let pointed = cue.pointers.iter().find_map(|pointer| match pointer {
            Pointer::Timers(name) => self.host_named(name),
            _ => None,
        });
        let has_timers = |&node: &usize| {
            self.is_node(node)
                && self.is_responsive(node)
                && (self.is_cluster() || self.is_sentinel(node))
        };
        if cue.eyes.is_some() || cue.is_lesson {
            return cue.eyes.or(pointed).filter(has_timers);
        }
        [cue.selected].into_iter().chain(self.node_hosts()).find(has_timers)
    }

    /// Returns for how long a node has not heard from a peer that it knows.
    pub(super) fn silence(&self, node: usize, peer: usize) -> Option<Silence> {
        let silence = self.world.silence(HostId::new(node), HostId::new(peer))?;
        (silence.opinion != Opinion::Stranger).then_some(silence)
    }

    /// Returns each peer that a node watches, with its silence.
    pub(super) fn silences(&self, node: usize) -> Vec<(usize, Silence)> {
        let peers = self.node_hosts().filter(|&peer| peer != node);
        peers.filter_map(|peer| Some((peer, self.silence(node, peer)?))).collect()
    }

    /// Returns a node's timer for a peer. It empties when a sign of life is seen to arrive, and is
    /// full at the timeout. Its text is the true time, which does not wait for the picture.
    pub(super) fn timer(&self, node: usize, peer: usize) -> Option<PeerTimer> {
        let silence = self.silence(node, peer)?;
        let time = format_clock(silence.passed.0 as i64);
        let (text, ink) = match silence.opinion {
            Opinion::Suspected | Opinion::Failed => self.verdict(silence.opinion),
            _ if is_worrying(&silence) => (time, Ink::Warn),
            _ => (time, Ink::Faint),
        };
        let passed = self.silence_before_arrival(node, peer).unwrap_or(silence.passed);
        let fill = fill(passed, passed + silence.left);
        Some(PeerTimer { name: self.name(peer).into(), fill, text, ink })
    }

    pub(super) fn timers_figure(&self, cue: &Cue) -> Option<Figure> {
        let watcher = self.watcher(cue)?;
        let silences = self.silences(watcher);
        let peers = silences.len();
        if peers == 0 {
            return None;
        }
        let name = self.name(watcher);
        let mut labels = self.row_labels(name, peers).into_iter();
        let shown = peers_to_show(silences);
        // The rows are equally long, as far as possible.
        let row_count = shown.len().div_ceil(TIMERS_IN_ROW);
        let mut rows = Vec::new();
        for row in shown.chunks(shown.len().div_ceil(row_count)) {
            let timers = row.iter().filter_map(|&peer| self.timer(watcher, peer)).collect();
            let label = labels.next().unwrap_or_default();
            rows.push(FigureRow { label, gauge: Some(Gauge::Timers(timers)), text: Vec::new() });
        }
        Some(Figure::new(rows, cue.has(&Pointer::Timers(name.into()))))
    }

    /// The second row says how many timers are shown, if some are left out.
    fn row_labels(&self, name: &str, peers: usize) -> Vec<String> {
        let mut labels = vec![tr!(self.lang, "timers of {name}", "{name} 的计时器")];
        if peers > MAX_TIMERS {
            labels.push(tr!(self.lang, "{MAX_TIMERS} of {peers}", "{MAX_TIMERS}/{peers}"));
        }
        labels
    }

    /// Returns the node or the sentinel whose timer for a master has run out first, while its
    /// failover is under way.
    pub(super) fn first_to_suspect(&self, victim: usize) -> Option<usize> {
        let failover = self.failover().filter(|it| it.victim == victim && it.winner.is_none());
        let suspected = failover?.end_of(Phase::Silence)?;
        let port = self.world.plan.nodes[victim].addr().port;
        let mut events = self.events_since(suspected).iter().take_while(|it| it.at == suspected);
        let first = events.find(|event| match &event.fact {
            Fact::Pfail { node } => self.owner(*node) == Some(victim),
            Fact::Sentinel(news) => {
                news.event == Kind::Sdown
                    && news.about.as_ref().is_some_and(|it| it.at.port == port)
            }
            _ => false,
        })?;
        Some(first.host.index())
    }

    /// Returns the PINGs of running cluster nodes that have gone unanswered for a while.
    fn overdue_pings(&self) -> &[Wait] {
        self.derived.overdue_pings.get_or_init(|| self.find_overdue_pings())
    }

    fn find_overdue_pings(&self) -> Vec<Wait> {
        if self.world.formed_at.is_none() || !self.is_cluster() {
            return Vec::new();
        }
        let mut waits = self.world.waits();
        waits.retain(|wait| {
            let by = wait.by.index();
            let timeout = Dur::ms(self.world.plan.nodes[by].conf.cluster_node_timeout);
            self.is_responsive(by)
                && wait.left > Dur::ZERO
                && wait.left + PING_OVERDUE_AFTER < timeout
        });
        waits
    }

    /// Says for whom a cluster node has waited longest, and how full that timer is.
    pub(super) fn ping_timer(&self, node: usize) -> Option<(Phrase, u32)> {
        let own = self.overdue_pings().iter().filter(|wait| wait.by.index() == node);
        let peer = own.min_by_key(|wait| wait.left)?.of.index();
        let silent = self.name(peer);
        let forms = [
            tr!(self.lang, "waits for {silent}", "等待 {silent}"),
            tr!(self.lang, "{silent}?", "{silent}？"),
        ];
        Some((Phrase::of(forms, Ink::Warn), self.timer(node, peer)?.fill))
    }
}

/// Returns how full a timer is.
pub(super) fn fill(passed: Dur, whole: Dur) -> u32 {
    (passed.0.min(whole.0) * u64::from(FULL_LENGTH) / whole.0.max(1)) as u32
}

/// Whether a peer is doubted, or should have answered by now.
pub(super) fn is_worrying(silence: &Silence) -> bool {
    silence.left == Dur::ZERO || silence.unanswered > PING_OVERDUE_AFTER
}

/// If not all peers fit, neither those that are missed nor the others crowd out the rest.
fn peers_to_show(silences: Vec<(usize, Silence)>) -> Vec<usize> {
    let (mut missed, mut heard): (Vec<_>, Vec<_>) =
        silences.into_iter().partition(|(_, silence)| is_worrying(silence));
    heard.truncate(MAX_TIMERS.saturating_sub(missed.len()).max(MAX_TIMERS / 2));
    missed.truncate(MAX_TIMERS - heard.len());
    let mut shown = Vec::from_iter(missed.into_iter().chain(heard).map(|(peer, _)| peer));
    shown.sort_unstable();
    shown
}
