//! What is unusual about a server, in a word or two that name no other node.

use super::{AtRisk, Phrase, Scene};
use crate::player::ink::Ink;
use engine::base::tr;
use engine::world::probe::view::{Opinion, Process};

impl Scene<'_> {
    /// See [`super::Actor::state`].
    pub(super) fn server_state(&self, node: usize, at_risk: &AtRisk) -> Option<Phrase> {
        self.absent_state(node).or_else(|| self.running_state(node, at_risk))
    }

    /// Returns `None` if the server is up, and the others neither miss it nor have replaced it.
    fn absent_state(&self, node: usize) -> Option<Phrase> {
        if !self.was_started(node) {
            return Some(Phrase::new(tr!("not started", "未启动"), Ink::Faint));
        }
        if self.successor(node).is_some() && (self.is_master(node) || !self.is_responsive(node)) {
            return Some(Phrase::new(tr!("replaced", "被接替"), Ink::Bad));
        }
        let view = self.node(node);
        if matches!(view.opinion, Opinion::Suspected | Opinion::Failed) && self.is_missed(node) {
            let (verdict, ink) = self.verdict(view.opinion);
            return Some(Phrase::new(verdict, ink));
        }
        match view.process {
            Process::Up => None,
            process if process.is_down() => Some(Phrase::new(tr!("down", "宕机"), Ink::Bad)),
            process => Some(Phrase::new(process.text().get(), Ink::Warn)),
        }
    }

    fn running_state(&self, node: usize, at_risk: &AtRisk) -> Option<Phrase> {
        if at_risk.on(node) > 0 {
            return Some(Phrase::new(tr!("at risk", "可能丢失"), Ink::Warn));
        }
        if self.is_refusing(node) {
            return Some(Phrase::new(tr!("refuses", "拒绝"), Ink::Bad));
        }
        if !self.is_master(node)
            && let Some(state) = self.replica_state(node)
        {
            return Some(state);
        }
        if self.lacks_protection(node) {
            return self.protection_mark(node);
        }
        (self.is_master(node) && self.has_won_last(node))
            .then(|| Phrase::new(tr!("took over", "已接替"), Ink::Good))
    }

    fn replica_state(&self, node: usize) -> Option<Phrase> {
        if self.candidacy(node).is_some() {
            Some(Phrase::new(tr!("candidate", "候选"), Ink::Accent))
        } else if self.lanes.at(node, self.now()).syncing {
            Some(Phrase::new(tr!("syncing", "同步中"), Ink::Accent))
        } else {
            self.is_lagging(node, self.master_of(node)?)
                .then(|| Phrase::new(tr!("no link", "断开"), Ink::Faint))
        }
    }

    /// Whether the doubts about a node matter. Those behind a wall doubt everybody.
    fn is_missed(&self, node: usize) -> bool {
        self.is_cut_off(node)
            || !self.is_responsive(node)
            || self.node(node).opinion == Opinion::Failed
    }
}
