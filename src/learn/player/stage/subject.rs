//! Chooses what a moment is about. A lesson names it with its pointers. Otherwise it is the latest
//! command, or follows from the situation. The timeline is the only other figure.

use super::{AtRisk, Cue, Figure, FigureRow, Scene, ShownExchange, Situation};
use crate::scenario::lesson::pointer::Pointer;

/// The subject and one other figure.
pub(crate) const MAX_FIGURES: usize = 2;

pub(super) struct Subject {
    pub figures: Vec<Figure>,
    pub transcript: Vec<ShownExchange>,
    /// The node whose links and heartbeats are shown.
    pub links_of: Option<usize>,
    /// Whether the timeline has the writes that have gone wrong, although nothing points at them.
    pub has_troubled_writes: bool,
}

impl Scene<'_> {
    pub(super) fn subject(&self, cue: &Cue, at_risk: &AtRisk) -> Subject {
        let mut figures = self.named_figures(cue);
        let has_figure = !figures.is_empty()
            || cue.pointers.iter().any(|it| {
                matches!(
                    it,
                    Pointer::Writes
                        | Pointer::BelievedMap(_)
                        | Pointer::Links(_)
                        | Pointer::Timeline
                        | Pointer::Phase(_)
                )
            });
        let transcript =
            if cue.packet.is_some() { Vec::new() } else { self.transcript(cue, has_figure) };
        let is_open = cue.pointers.is_empty() && figures.is_empty();
        if is_open && transcript.is_empty() {
            figures.extend(self.figure_of_situation(cue, at_risk));
        } else if is_open && !cue.is_lesson && self.is_write_latest() {
            figures.extend(self.write_figure());
        }
        let is_bare = is_open && figures.is_empty() && transcript.is_empty();
        let is_idle = is_bare
            && !cue.is_lesson
            && matches!(self.situation(), Situation::Healthy | Situation::Weakened);
        let shows_links = is_idle || cue.packet.is_some() || cue.eyes.is_some();
        let links_of = match cue.heartbeat() {
            Some(name) => self.host_named(name),
            None if shows_links => self.watcher(cue),
            None => None,
        };
        Subject { figures, transcript, links_of, has_troubled_writes: is_bare && !cue.is_lesson }
    }

    fn named_figures(&self, cue: &Cue) -> Vec<Figure> {
        if let Some(packet) = self.picked_figure(cue) {
            return vec![Figure { lit: true, ..packet }];
        }
        let mut figures = Vec::new();
        for pointer in &cue.pointers {
            figures.extend(match pointer {
                Pointer::LastWrite => self.write_figure(),
                Pointer::Beliefs => self.beliefs_figure(cue),
                _ => self.rows_for(pointer, cue).map(Figure::new),
            });
        }
        if cue.has(&Pointer::Quorum) || cue.has(&Pointer::Majority) {
            figures.extend(self.meters(cue));
        }
        figures.extend(cue.figures.iter().cloned());
        for figure in &mut figures {
            figure.lit = true;
        }
        figures
    }

    fn figure_of_situation(&self, cue: &Cue, at_risk: &AtRisk) -> Option<Figure> {
        let is_counting = matches!(
            self.situation(),
            Situation::Suspected(_)
                | Situation::Failed(_)
                | Situation::Voting { .. }
                | Situation::Promoting { .. }
                | Situation::Won { .. }
                | Situation::NoMajority(_)
        );
        if is_counting && let Some(meters) = self.meters(cue) {
            return Some(meters);
        }
        let beliefs = self.beliefs_figure(cue);
        if beliefs.is_none() && !self.is_down() && self.is_write_lost() {
            return self.write_figure();
        }
        if beliefs.is_some() || self.situation() != Situation::Weakened {
            return beliefs;
        }
        self.risky_lag_figure(at_risk).or_else(|| self.running_timer(cue))
    }

    /// Shows the lag of the first replica whose master has writes at risk.
    fn risky_lag_figure(&self, at_risk: &AtRisk) -> Option<Figure> {
        let lags = |&node: &usize| self.master_of(node).is_some_and(|it| at_risk.on(it) > 0);
        let replica = self.node_hosts().find(lags)?;
        Some(Figure::new(self.lag_rows(replica)?))
    }

    fn rows_for(&self, pointer: &Pointer, cue: &Cue) -> Option<Vec<FigureRow>> {
        match pointer {
            Pointer::Key(key) if self.is_cluster() => Some(self.hashing_rows(key)),
            Pointer::Timers(node) => self.timer_rows(self.host_named(node)?, cue),
            Pointer::Keys => self.keys_per_master(),
            Pointer::Lag(node) => self.lag_rows(self.host_named(node)?),
            Pointer::View(node) => Some(self.view_of(self.host_named(node)?)),
            Pointer::Opinions(node) => self.opinions_of(self.host_named(node)?),
            Pointer::Health(node) if self.is_cluster() => {
                Some(self.health_rows(self.host_named(node)?))
            }
            Pointer::Memory(node) => Some(self.memory_rows(self.host_named(node)?)),
            Pointer::Queue(node) => Some(self.queue_rows(self.host_named(node)?)),
            Pointer::Disk(node) => Some(self.disk_rows(self.host_named(node)?)),
            Pointer::Conf(node) => self.conf_rows(self.host_named(node)?),
            Pointer::Gossip(node) => self.acquaintances(self.host_named(node)?),
            _ => None,
        }
    }
}
