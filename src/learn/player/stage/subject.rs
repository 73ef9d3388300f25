//! Chooses what a moment is about. A lesson names it with its pointers. Otherwise it is the latest
//! command, or follows from the situation. The only other figure is the timeline or the lens.

use super::timeline::is_about_failover;
use super::{AtRisk, Cue, Figure, FigureRow, Scene, ShownExchange, Situation, StageFrame};
use scenario::{MainFigure, Pointer};

/// The subject and one other figure.
pub(crate) const MAX_FIGURES: usize = 2;

pub(super) struct Subject {
    pub figures: Vec<Figure>,
    pub transcript: Vec<ShownExchange>,
    /// The node whose links and heartbeats are shown.
    pub links_of: Option<usize>,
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
        let transcript = self.transcript(cue, has_figure);
        let has_list = cue.figure != MainFigure::Failover;
        let is_open = cue.pointers.is_empty() && figures.is_empty() && !has_list;
        if is_open && transcript.is_empty() {
            figures.extend(self.figure_of_situation(cue, at_risk));
        } else if is_open && !cue.is_lesson && self.is_write_latest() {
            figures.extend(self.write_figure());
        }
        let links_of = match cue.heartbeat() {
            Some(name) => self.host_named(name),
            None if cue.eyes.is_some() => self.watcher(cue),
            None => None,
        };
        Subject { figures, transcript, links_of }
    }

    /// Adds the list, or else the timeline or the lens, unless the text of a lesson is about two
    /// other figures.
    pub(super) fn add_main_figure(&self, stage: &mut StageFrame, cue: &Cue) {
        stage.list = self.list_figure(cue);
        if stage.list.is_some() {
            return;
        }
        let is_about_time = cue.has(&Pointer::Writes) || cue.pointers.iter().any(is_about_failover);
        let others = stage.figures.len() + usize::from(!stage.transcript.is_empty());
        if !is_about_time && cue.is_lesson && others >= MAX_FIGURES {
            return;
        }
        if !is_about_time && (cue.is_lesson || !self.has_open_failover()) {
            stage.lens = self.lens(&stage.maps);
        }
        if stage.lens.is_none() {
            stage.timeline = self.time_figure(cue);
        }
    }

    fn named_figures(&self, cue: &Cue) -> Vec<Figure> {
        let mut figures = Vec::new();
        for pointer in &cue.pointers {
            figures.extend(match pointer {
                Pointer::CommandWrite => self.write_figure(),
                Pointer::Beliefs => self.beliefs_figure(cue),
                _ => self.rows_for(pointer, cue).map(Figure::new),
            });
        }
        // The timeline of a failover has these counts in its title.
        if (cue.has(&Pointer::Quorum) || cue.has(&Pointer::Majority)) && self.story().is_none() {
            figures.push(self.tally_figure(cue));
        }
        figures.extend(cue.figures.iter().cloned());
        for figure in &mut figures {
            figure.lit = true;
        }
        figures
    }

    fn figure_of_situation(&self, cue: &Cue, at_risk: &AtRisk) -> Option<Figure> {
        if self.has_open_failover() {
            return None;
        }
        if self.is_write_lost() && (self.is_partitioned() || !self.is_down()) {
            return self.write_figure();
        }
        let beliefs = self.beliefs_figure(cue);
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
