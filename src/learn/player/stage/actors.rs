//! What each server is doing, in a few words, and what all actors have in common.

use std::collections::BTreeMap;

use super::hosts::StageHost;
use super::{Actor, ActorKind, AtRisk, Cue, Phrase, Scene};
use crate::player::ink::Ink;
use engine::base::{localized, tr};
use engine::world::probe::view::Process;
use scenario::Pointer;

impl Scene<'_> {
    /// Returns an actor that has a name and an address, but nothing else to say.
    pub(super) fn bare_actor(&self, host: usize, kind: ActorKind, cue: &Cue) -> Actor {
        let zone = match self.kind_of(host) {
            StageHost::Node(index) => self.world.plan.nodes[index].place.zone.as_ref(),
            StageHost::Client(index) => self.world.plan.clients[index].place.zone.as_ref(),
            StageHost::Operator => None,
        };
        let zone = zone.map(|zone| tr!("zone {zone}", "可用区 {zone}"));
        let name = self.name(host);
        Actor {
            host,
            name: name.into(),
            count: 1,
            kind,
            role: String::new(),
            address: self.short_address(host).unwrap_or_default(),
            zone: zone.unwrap_or_default(),
            ink: Ink::Text,
            is_solid: false,
            lines: Vec::new(),
            timer: None,
            foot: None,
            mark: None,
            side: None,
            state: None,
            slots: Vec::new(),
            is_served: None,
            lit: cue.has_host(name),
        }
    }

    /// Returns the port of a node or, if other nodes have the same, its IP address.
    fn short_address(&self, host: usize) -> Option<String> {
        let nodes = &self.world.plan.nodes;
        let address = nodes.get(host)?.addr();
        let counts = self.derived.port_counts.get_or_init(|| {
            let mut counts = BTreeMap::new();
            for node in nodes {
                *counts.entry(node.addr().port).or_default() += 1;
            }
            counts
        });
        let is_shared = counts[&address.port] > 1;
        Some(if is_shared { address.ip.to_string() } else { format!(":{}", address.port) })
    }

    /// Returns the actor of a node that does not reply.
    pub(super) fn silent_actor(&self, node: usize, cue: &Cue) -> Actor {
        let process = self.node(node).process;
        if !self.was_started(node) {
            let line = Phrase::new(tr!("not started", "未启动"), Ink::Faint);
            return Actor {
                ink: Ink::Faint,
                lines: vec![line],
                ..self.bare_actor(node, ActorKind::NotStarted, cue)
            };
        }
        let role = if process.is_down() { localized("down", "宕机") } else { process.text() };
        Actor {
            role: role.get().to_string(),
            ink: Ink::Bad,
            lines: self.opinion_line(node).into_iter().collect(),
            ..self.bare_actor(node, ActorKind::Silent, cue)
        }
    }

    pub(super) fn server_actor(&self, node: usize, at_risk: &AtRisk, cue: &Cue) -> Actor {
        let mut actor = self.actor_in_role(node, cue);
        match actor.kind {
            ActorKind::Master => actor.lines = self.master_lines(node),
            ActorKind::Replica => actor.lines = self.replica_lines(node),
            _ => {}
        }
        self.add_warnings(&mut actor, at_risk.on(node));
        if cue.has(&Pointer::Epoch(actor.name.clone())) {
            actor.lit = true;
            self.insert_epoch(&mut actor, 0);
        } else {
            self.add_mechanism(&mut actor);
        }
        self.with_state(actor, at_risk)
    }

    /// Returns what a stack or a table needs of a server.
    pub(super) fn server_outline(&self, node: usize, at_risk: &AtRisk, cue: &Cue) -> Actor {
        self.with_state(self.actor_in_role(node, cue), at_risk)
    }

    fn with_state(&self, mut actor: Actor, at_risk: &AtRisk) -> Actor {
        let node = actor.host;
        let owned = self.owned_ranges(node);
        actor.slots = owned.iter().map(|run| (run.first, run.last)).collect();
        if !owned.is_empty() {
            actor.is_served = Some(owned.iter().all(|run| !self.is_unserved(run)));
        }
        actor.state = self.server_state(node, at_risk);
        actor
    }

    fn actor_in_role(&self, node: usize, cue: &Cue) -> Actor {
        if !self.is_responsive(node) {
            self.silent_actor(node, cue)
        } else if self.is_master(node) {
            Actor {
                role: tr!("master", "主节点"),
                ink: self.colour(node),
                is_solid: self.shard_of(node).is_some() && !self.refuses_writes(node),
                ..self.bare_actor(node, ActorKind::Master, cue)
            }
        } else {
            Actor {
                role: tr!("replica", "从节点"),
                ink: self.colour(node),
                ..self.bare_actor(node, ActorKind::Replica, cue)
            }
        }
    }

    /// Adds that a node is busy, or has writes at risk. Of a silent node, the verdict matters more.
    fn add_warnings(&self, actor: &mut Actor, writes_at_risk: u64) {
        let node = actor.host;
        if writes_at_risk > 0 {
            let position = if self.is_responsive(node) { 0 } else { actor.lines.len() };
            actor.lines.insert(position, self.risk_line(writes_at_risk));
        }
        if self.node(node).process == Process::Busy {
            let text = tr!("busy: a slow command", "被慢命令占用");
            actor.lines.insert(0, Phrase::new(text, Ink::Warn).or(tr!("busy", "繁忙")));
        }
    }

    fn risk_line(&self, writes: u64) -> Phrase {
        let short = tr!("{writes} at risk", "{writes} 可能丢失");
        if writes == 1 {
            return Phrase::new(short, Ink::Warn);
        }
        Phrase::new(tr!("{writes} writes at risk", "{writes} 条写入可能丢失"), Ink::Warn).or(short)
    }

    /// Adds the election that a node holds, its epoch where that matters, or a master's timer.
    fn add_mechanism(&self, actor: &mut Actor) {
        let node = actor.host;
        // Only an election displaces a highlighted first line.
        let has_highlight = actor.lines.first().is_some_and(Phrase::is_highlighted);
        if let Some(candidacy) = self.candidacy(node) {
            actor.lines.insert(0, self.candidacy_line(candidacy));
        } else if self.is_decided_by_epoch(node) {
            self.insert_epoch(actor, if has_highlight { 1 } else { 0 });
        } else if !has_highlight
            && self.is_master(node)
            && let Some((line, timer)) = self.ping_timer(node)
        {
            actor.lines.insert(0, line);
            actor.timer = Some(timer);
        }
    }

    fn insert_epoch(&self, actor: &mut Actor, position: usize) {
        if let Some(line) = self.epoch_line(actor.host) {
            actor.lines.insert(position, line);
        }
    }
}
