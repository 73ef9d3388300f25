//! The timers with which nodes and sentinels watch their peers.

use super::{Cue, FULL_LENGTH, Figure, FigureRow, Gauge, PeerTimer, Phrase, Scene, format_clock};
use crate::base::{Dur, Id, tr};
use crate::player::panels::Ink;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::HostId;
use crate::world::probe::view::Opinion;
use crate::world::probe::waits::{Silence, Wait};

/// A PING is normally answered much sooner.
pub(super) const PING_OVERDUE_AFTER: Dur = Dur::ms(200);
/// A row has room for this many timers.
const MAX_TIMERS: usize = 6;

/// Returns how full a timer is.
pub(super) fn fill(passed: Dur, whole: Dur) -> u32 {
    (passed.0.min(whole.0) * u64::from(FULL_LENGTH) / whole.0.max(1)) as u32
}

/// Whether a peer is doubted, or should have answered by now.
pub(super) fn is_worrying(silence: &Silence) -> bool {
    silence.left == Dur::ZERO || silence.unanswered > PING_OVERDUE_AFTER
}

impl Scene<'_> {
    /// Returns the node whose timers and packets stand out. If the selected one has no timers, it
    /// is the first that has.
    pub(super) fn watcher(&self, cue: &Cue) -> Option<usize> {
        let pointed = cue.pointers.iter().find_map(|pointer| match pointer {
            Pointer::Timers(name) => self.host_named(name),
            _ => None,
        });
        let has_timers = |&node: &usize| {
            node < self.node_count()
                && self.is_responsive(node)
                && (self.is_cluster() || self.is_sentinel(node))
        };
        if cue.eyes.is_some() || cue.is_lesson {
            return cue.eyes.or(pointed).filter(has_timers);
        }
        [cue.selected].into_iter().chain(0..self.node_count()).find(has_timers)
    }

    /// Returns each peer that a node watches, with the time for which it has been silent.
    pub(super) fn silences(&self, node: usize) -> Vec<(usize, Silence)> {
        let mut silences = Vec::new();
        for peer in (0..self.node_count()).filter(|&peer| peer != node) {
            let silence = self.world.silence(HostId::new(node), HostId::new(peer));
            silences.extend(silence.map(|silence| (peer, silence)));
        }
        silences.retain(|(_, silence)| silence.opinion != Opinion::Stranger);
        silences
    }

    /// Returns a node's timer for a peer. It is empty after a sign of life, and full at the timeout.
    pub(super) fn timer(&self, node: usize, peer: usize) -> Option<PeerTimer> {
        let silence = self.world.silence(HostId::new(node), HostId::new(peer))?;
        let passed = self.silence_before_arrival(node, peer).unwrap_or(silence.passed);
        let (text, ink) = match silence.opinion {
            Opinion::Suspected | Opinion::Failed => self.verdict(silence.opinion),
            _ if is_worrying(&silence) => (format_clock(passed.0 as i64), Ink::Warn),
            _ => (format_clock(passed.0 as i64), Ink::Faint),
        };
        let fill = fill(passed, passed + silence.left);
        Some(PeerTimer { name: self.name(peer).into(), fill, text, ink })
    }

    pub(super) fn timers_figure(&self, cue: &Cue) -> Option<Figure> {
        let watcher = self.watcher(cue)?;
        let mut silences = self.silences(watcher);
        silences.sort_by_key(|(_, silence)| !is_worrying(silence));
        silences.truncate(MAX_TIMERS);
        silences.sort_by_key(|(peer, _)| *peer);
        let timers: Vec<PeerTimer> =
            silences.iter().filter_map(|(peer, _)| self.timer(watcher, *peer)).collect();
        if timers.is_empty() {
            return None;
        }
        let name = self.name(watcher);
        let label = tr!(self.lang, "timers of {name}", "{name} 的计时器");
        let row = FigureRow { label, gauge: Some(Gauge::Timers(timers)), text: Vec::new() };
        Some(Figure::new(vec![row], cue.has(&Pointer::Timers(name.into()))))
    }

    /// Returns the PINGs of running cluster nodes that have gone unanswered for a while.
    pub(super) fn overdue_pings(&self) -> Vec<Wait> {
        let mut waits = if self.is_cluster() { self.world.waits() } else { Vec::new() };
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
        let own = self.overdue.iter().filter(|wait| wait.by.index() == node);
        let peer = own.min_by_key(|wait| wait.left)?.of.index();
        let silent = self.name(peer);
        let forms = [
            tr!(self.lang, "waits for {silent}", "等待 {silent}"),
            tr!(self.lang, "{silent}?", "{silent}？"),
        ];
        Some((Phrase::of(forms, Ink::Warn), self.timer(node, peer)?.fill))
    }
}
