//! The small pictures of single ideas, which a lesson brings on stage by pointing at them.
//!
//! This file chooses them. `key_figures`, `data_figures` and `view_figures` have their rows.

use super::{AtRisk, Cue, Figure, FigureRow, Scene};
use crate::scenario::lesson::pointer::Pointer;

impl Scene<'_> {
    /// Returns the figures, most important first: those of the cue, then those that the moment
    /// suggests. A small screen may leave out any that are not lit.
    pub(super) fn figures(&self, cue: &Cue, at_risk: &AtRisk) -> Vec<Figure> {
        let mut figures = Vec::from_iter(self.picked_figure(cue));
        for pointer in &cue.pointers {
            if let Some(rows) = self.rows_for(pointer) {
                figures.push(Figure::new(rows, true));
            }
        }
        figures.extend(cue.figures.iter().cloned());
        figures.extend(self.write_figure(cue));
        figures.extend(self.beliefs_figure(cue));
        figures.extend(self.meters(cue));
        figures.extend(self.recent_acquaintances(cue));
        figures.extend(self.timers_figure(cue));
        if cue.pointers.is_empty() {
            figures.extend(self.checklist());
            figures.extend(self.risky_lag_figure(at_risk));
        }
        figures
    }

    /// Shows the lag of the first replica whose master has writes at risk.
    fn risky_lag_figure(&self, at_risk: &AtRisk) -> Option<Figure> {
        let lags = |&node: &usize| self.master_of(node).is_some_and(|it| at_risk.on(it) > 0);
        let replica = self.node_hosts().find(lags)?;
        Some(Figure::new(self.lag_rows(replica)?, false))
    }

    fn rows_for(&self, pointer: &Pointer) -> Option<Vec<FigureRow>> {
        match pointer {
            Pointer::Key(key) if self.is_cluster() => Some(self.hashing_rows(key)),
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
