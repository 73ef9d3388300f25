//! What each server is doing, in a few words, and what all actors have in common.

use super::hosts::StageHost;
use super::{Actor, ActorKind, AtRisk, Cue, Phrase, Scene};
use crate::base::{localized, tr};
use crate::player::{panels::Ink, words};
use crate::scenario::lesson::pointer::Pointer;
use crate::world::probe::view::Process;

impl Scene<'_> {
    /// Returns an actor that has a name and an address, but nothing else to say.
    pub(super) fn bare_actor(&self, host: usize, kind: ActorKind, cue: &Cue) -> Actor {
        let nodes = &self.world.plan.nodes;
        let address = nodes.get(host).map_or(String::new(), |node| {
            let address = node.addr();
            let is_shared = nodes.iter().filter(|n| n.addr().port == address.port).count() > 1;
            if is_shared { address.ip.to_string() } else { format!(":{}", address.port) }
        });
        let zone = match self.kind_of(host) {
            StageHost::Node(index) => nodes[index].place.zone.as_ref(),
            StageHost::Client(index) => self.world.plan.clients[index].place.zone.as_ref(),
            StageHost::Operator => None,
        };
        let zone = zone.map(|zone| tr!(self.lang, "zone {zone}", "可用区 {zone}"));
        let name = self.name(host);
        Actor {
            host,
            name: name.into(),
            kind,
            role: String::new(),
            address,
            zone: zone.unwrap_or_default(),
            ink: Ink::Text,
            lines: Vec::new(),
            timer: None,
            foot: None,
            mark: None,
            state: None,
            target: None,
            slots: Vec::new(),
            is_served: None,
            lit: cue.has_host(name),
        }
    }

    /// Returns the actor of a node that does not reply.
    pub(super) fn silent_actor(&self, node: usize, cue: &Cue) -> Actor {
        let process = self.node(node).process;
        if !self.was_started(node) {
            let line = Phrase::new(tr!(self.lang, "not started", "未启动"), Ink::Faint);
            return Actor {
                ink: Ink::Faint,
                lines: vec![line],
                ..self.bare_actor(node, ActorKind::NotStarted, cue)
            };
        }
        let role =
            if process.is_down() { localized("down", "宕机") } else { words::process(process) };
        Actor {
            role: role.get(self.lang).to_string(),
            ink: if process == Process::Paused { Ink::Paused } else { Ink::Bad },
            lines: self.opinion_line(node).into_iter().collect(),
            ..self.bare_actor(node, ActorKind::Silent, cue)
        }
    }

    pub(super) fn server_actor(&self, node: usize, at_risk: &AtRisk, cue: &Cue) -> Actor {
        let actor = self.actor_in_role(node, cue);
        let lines = self.with_warnings(node, actor.lines, at_risk.on(node));
        let shows_epoch = cue.has(&Pointer::Epoch(actor.name.clone()));
        let (lines, timer) = if shows_epoch {
            (self.epoch_line(node).into_iter().chain(lines).collect(), None)
        } else {
            self.with_mechanism(node, lines)
        };
        let owned = self.view.slots.iter().filter(|run| run.owner == Some(node));
        Actor {
            lines,
            timer,
            lit: actor.lit || shows_epoch,
            slots: owned.clone().map(|run| (run.first, run.last)).collect(),
            is_served: owned.map(|run| !self.is_unserved(run)).reduce(|all, one| all && one),
            state: self.server_state(node, at_risk),
            ..actor
        }
    }

    fn actor_in_role(&self, node: usize, cue: &Cue) -> Actor {
        if !self.is_responsive(node) {
            self.silent_actor(node, cue)
        } else if self.is_master(node) {
            Actor {
                role: tr!(self.lang, "master", "主节点"),
                ink: self.colour(node),
                lines: self.master_lines(node),
                ..self.bare_actor(node, ActorKind::Master, cue)
            }
        } else {
            Actor {
                role: tr!(self.lang, "replica", "从节点"),
                ink: Ink::Faint,
                lines: self.replica_lines(node),
                ..self.bare_actor(node, ActorKind::Replica, cue)
            }
        }
    }

    /// Adds that a node is busy, or has writes at risk. Of a silent node, the verdict matters more.
    fn with_warnings(&self, node: usize, usual: Vec<Phrase>, writes_at_risk: u64) -> Vec<Phrase> {
        let mut lines = Vec::new();
        if self.node(node).process == Process::Busy {
            let forms = [
                tr!(self.lang, "busy: a slow command", "被慢命令占用"),
                tr!(self.lang, "busy", "繁忙"),
            ];
            lines.push(Phrase::of(forms, Ink::Warn));
        }
        let risk = (writes_at_risk > 0).then(|| self.risk_line(writes_at_risk));
        if self.is_responsive(node) {
            lines.extend(risk.into_iter().chain(usual));
        } else {
            lines.extend(usual.into_iter().chain(risk));
        }
        lines
    }

    fn risk_line(&self, writes: u64) -> Phrase {
        let short = tr!(self.lang, "{writes} at risk", "{writes} 可能丢失");
        if writes == 1 {
            return Phrase::new(short, Ink::Warn);
        }
        Phrase::new(tr!(self.lang, "{writes} writes at risk", "{writes} 条写入可能丢失"), Ink::Warn)
            .or(short)
    }

    /// Adds the election that a node holds, its epoch where that matters, or its timeout.
    /// Returns the lines, and the timer that belongs to the first one.
    fn with_mechanism(&self, node: usize, mut lines: Vec<Phrase>) -> (Vec<Phrase>, Option<u32>) {
        if let Some(candidacy) = self.candidacy(node) {
            lines.insert(0, self.candidacy_line(candidacy));
            return (lines, candidacy.timer(self.now()));
        }
        // Only an election displaces a highlighted first line.
        let has_highlight = lines.first().is_some_and(Phrase::is_highlighted);
        if self.is_decided_by_epoch(node) {
            let rest = lines.split_off(usize::from(has_highlight));
            lines.extend(self.epoch_line(node).into_iter().chain(rest));
        } else if !has_highlight && let Some((line, timer)) = self.ping_timer(node) {
            lines.insert(0, line);
            return (lines, Some(timer));
        }
        (lines, None)
    }
}
