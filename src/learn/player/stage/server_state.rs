//! What is unusual about a server, in a word or two that name no other node.

use super::{AtRisk, Phrase, Scene};
use crate::base::localized;
use crate::learn::player::{panels::Ink, words};
use crate::world::probe::view::{Opinion, Process};

#[derive(Clone, Copy)]
enum ServerState {
    NotStarted,
    Replaced,
    Doubted(Opinion),
    Down,
    NotUp(Process),
    WritesAtRisk,
    Refusing,
    Candidate,
    Syncing,
    Unlinked,
    Unprotected,
    Promoted,
}

impl Scene<'_> {
    /// See [`super::Actor::state`].
    pub(super) fn server_state(&self, node: usize, at_risk: &AtRisk) -> Option<Phrase> {
        let state = self.absent_state(node).or_else(|| self.running_state(node, at_risk))?;
        let (text, ink) = match state {
            ServerState::NotStarted => (localized("not started", "未启动"), Ink::Faint),
            ServerState::Replaced => (localized("replaced", "被接替"), Ink::Bad),
            ServerState::Doubted(opinion) => {
                let (verdict, ink) = self.verdict(opinion);
                return Some(Phrase::new(verdict, ink));
            }
            ServerState::Down => (localized("down", "宕机"), Ink::Bad),
            ServerState::NotUp(process) => (words::process(process), Ink::Warn),
            ServerState::WritesAtRisk => (localized("at risk", "可能丢失"), Ink::Warn),
            ServerState::Refusing => (localized("refuses", "拒绝"), Ink::Bad),
            ServerState::Candidate => (localized("candidate", "候选"), Ink::Accent),
            ServerState::Syncing => (localized("syncing", "同步中"), Ink::Accent),
            ServerState::Unlinked => (localized("no link", "断开"), Ink::Faint),
            ServerState::Unprotected => return self.protection_mark(node),
            ServerState::Promoted => (localized("took over", "已接替"), Ink::Good),
        };
        Some(Phrase::new(text.get(self.lang), ink))
    }

    /// Returns `None` if the server is up, and the others neither miss it nor have replaced it.
    fn absent_state(&self, node: usize) -> Option<ServerState> {
        if !self.was_started(node) {
            return Some(ServerState::NotStarted);
        }
        if self.successor(node).is_some() && (self.is_master(node) || !self.is_responsive(node)) {
            return Some(ServerState::Replaced);
        }
        let view = self.node(node);
        if matches!(view.opinion, Opinion::Suspected | Opinion::Failed) && self.is_missed(node) {
            return Some(ServerState::Doubted(view.opinion));
        }
        match view.process {
            Process::Up => None,
            process if process.is_down() => Some(ServerState::Down),
            process => Some(ServerState::NotUp(process)),
        }
    }

    fn running_state(&self, node: usize, at_risk: &AtRisk) -> Option<ServerState> {
        if at_risk.on(node) > 0 {
            return Some(ServerState::WritesAtRisk);
        }
        if self.is_refusing(node) {
            return Some(ServerState::Refusing);
        }
        if !self.is_master(node)
            && let Some(state) = self.replica_state(node)
        {
            return Some(state);
        }
        if self.lacks_protection(node) {
            return Some(ServerState::Unprotected);
        }
        (self.is_master(node) && self.has_won_last(node)).then_some(ServerState::Promoted)
    }

    fn replica_state(&self, node: usize) -> Option<ServerState> {
        if self.candidacy(node).is_some() {
            Some(ServerState::Candidate)
        } else if self.lanes.at(node, self.now()).syncing {
            Some(ServerState::Syncing)
        } else {
            self.is_lagging(node, self.master_of(node)?).then_some(ServerState::Unlinked)
        }
    }

    /// Whether the doubts about a node matter. Those behind a wall doubt everybody.
    fn is_missed(&self, node: usize) -> bool {
        self.is_cut_off(node)
            || !self.is_responsive(node)
            || self.node(node).opinion == Opinion::Failed
    }
}
