//! The timers with which nodes and sentinels watch their peers.

use super::{
    Cue, FULL_LENGTH, Figure, FigureRow, Phrase, Scene, Segment, Span, Texture, format_clock,
};
use crate::player::ink::Ink;
use engine::base::{Dur, Id, tr};
use engine::trace::HostId;
use engine::world::probe::view::Opinion;
use engine::world::probe::waits::Silence;
use support::Order as _;

/// A PING is normally answered much sooner.
pub(super) const PING_OVERDUE_AFTER: Dur = Dur::ms(200);
const MAX_TIMERS: usize = 5;

impl Scene<'_> {
    /// Returns the node whose timers and packets stand out. If the selected one has no timers, it
    /// is the first that has.
    pub(super) fn watcher(&self, cue: &Cue) -> Option<usize> {
        let has_timers = |&node: &usize| {
            self.is_node(node)
                && self.is_responsive(node)
                && (self.is_cluster() || self.is_sentinel(node))
        };
        if cue.eyes.is_some() {
            return cue.eyes.filter(has_timers);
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

    /// Returns a row for each peer of a node. If there are too many, the missed ones stay.
    pub(super) fn timer_rows(&self, node: usize, cue: &Cue) -> Option<Vec<FigureRow>> {
        let mut silences = self.silences(node);
        silences.order_by_key(|(_, silence)| !is_worrying(silence));
        let shown = silences.iter().take(MAX_TIMERS);
        let rows = Vec::from_iter(shown.map(|(peer, it)| self.timer_row(node, *peer, it, cue)));
        (!rows.is_empty()).then_some(rows)
    }

    /// Returns the peer that a node is about to suspect.
    fn most_overdue(&self, node: usize) -> Option<(usize, Silence)> {
        let mut silences = self.silences(node);
        silences.retain(|(_, it)| is_worrying(it) && it.left > Dur::ZERO);
        silences.into_iter().min_by_key(|(_, it)| it.left)
    }

    /// Shows the first timer of the selected node that is running out.
    pub(super) fn running_timer(&self, cue: &Cue) -> Option<Figure> {
        let node = self.watcher(cue)?;
        let (peer, silence) = self.most_overdue(node)?;
        Some(Figure::new(vec![self.timer_row(node, peer, &silence, cue)]))
    }

    /// The bar shows the same time as the text, and is full at the timeout.
    fn timer_row(&self, node: usize, peer: usize, silence: &Silence, cue: &Cue) -> FigureRow {
        let (passed, ink) = match self.shown_silence(node, peer, cue) {
            Some(shown) if !is_worrying(silence) && self.is_responsive(peer) => (shown, Ink::Good),
            _ => (silence.passed, Ink::Warn),
        };
        let time = format_clock(passed.0 as i64);
        let mut text = vec![Span::new(tr!("last heard {time} ago", "上次响应在 {time} 前"), ink)];
        if silence.opinion != Opinion::Fine {
            let (verdict, ink) = self.verdict(silence.opinion);
            text.push(Span::new(format!(" → {verdict}"), ink));
        }
        let timeout = match self.world.server(HostId::new(node)) {
            Some(server) => Dur::ms(server.conf.cluster_node_timeout),
            None => silence.passed + silence.left,
        };
        let bar = Segment { length: fill(passed, timeout), texture: Texture::Solid, ink };
        let [node, peer] = [node, peer].map(|host| self.name(host));
        let label = tr!("{node}'s timer for {peer}", "{node} 对 {peer} 的计时");
        FigureRow { label, gauge: Some(vec![bar]), text }
    }

    /// Says for whom a cluster node has waited longest, and how full that timer is.
    pub(super) fn ping_timer(&self, node: usize) -> Option<(Phrase, u32)> {
        if self.world.formed_at.is_none() || !self.is_cluster() || !self.is_responsive(node) {
            return None;
        }
        let (peer, Silence { unanswered, left, .. }) = self.most_overdue(node)?;
        let silent = self.name(peer);
        let forms = [tr!("waits for {silent}", "等待 {silent}"), tr!("{silent}?", "{silent}？")];
        Some((Phrase::of(forms, Ink::Warn), fill(unanswered, unanswered + left)))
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
