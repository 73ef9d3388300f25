//! What each server is doing, in a few words, and what all actors have in common.

use super::hosts::StageHost;
use super::timers::fill;
use super::{Actor, ActorKind, AtRisk, Cue, Phrase, Scene, format_bytes};
use crate::base::{Dur, Id, SimTime, localized, tr};
use crate::player::{panels::Ink, text::about, words};
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::{Fact, HostId};
use crate::world::probe::view::{Opinion, Process};

/// How long a master says for whom it has voted.
const VOTE_SHOWN: Dur = Dur::secs(1);
/// An election that has shown no progress for this long is over.
pub(super) const ELECTION_SHOWN: Dur = Dur::secs(5);

/// How far a replica's election has come.
#[derive(Clone, Copy)]
enum Candidacy {
    Scheduled { at: SimTime, due: SimTime, rank: u32 },
    Asking,
    Counting { votes: u32, needed: u32 },
}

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
        let mut actor = if !self.is_responsive(node) {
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
        };
        if at_risk.on(node) > 0 {
            let place = if self.is_responsive(node) { 0 } else { actor.lines.len() };
            actor.lines.insert(place, self.risk_line(at_risk.on(node)));
        }
        if self.node(node).process == Process::Busy {
            let forms = [
                tr!(self.lang, "busy: a slow command", "被慢命令占用"),
                tr!(self.lang, "busy", "繁忙"),
            ];
            actor.lines.insert(0, Phrase::of(forms, Ink::Warn));
        }
        self.add_mechanism(&mut actor, cue);
        let owned = self.view.slots.iter().filter(|run| run.owner == Some(node));
        actor.slots = owned.clone().map(|run| (run.first, run.last)).collect();
        actor.is_served = owned.map(|run| !self.is_unserved(run)).min();
        actor.state = self.server_state(node, at_risk);
        actor
    }

    fn risk_line(&self, writes: u64) -> Phrase {
        let short = tr!(self.lang, "{writes} at risk", "{writes} 可能丢失");
        if writes == 1 {
            return Phrase::new(short, Ink::Warn);
        }
        Phrase::new(tr!(self.lang, "{writes} writes at risk", "{writes} 条写入可能丢失"), Ink::Warn)
            .or(short)
    }

    /// See [`Actor::state`].
    fn server_state(&self, node: usize, at_risk: &AtRisk) -> Option<Phrase> {
        let view = self.node(node);
        let is_replica = self.is_responsive(node) && !self.is_master(node);
        let (text, ink) = if !self.was_started(node) {
            (localized("not started", "未启动"), Ink::Faint)
        } else if self.successor(node).is_some() && !is_replica {
            (localized("replaced", "被接替"), Ink::Bad)
        } else if matches!(view.opinion, Opinion::Suspected | Opinion::Failed)
            && self.is_missed(node)
        {
            let (verdict, ink) = self.verdict(view.opinion);
            return Some(Phrase::new(verdict, ink));
        } else if view.process.is_down() {
            (localized("down", "宕机"), Ink::Bad)
        } else if view.process != Process::Up {
            (words::process(view.process), Ink::Warn)
        } else if at_risk.on(node) > 0 {
            (localized("at risk", "可能丢失"), Ink::Warn)
        } else if self.is_refusing(node) {
            (localized("refuses", "拒绝"), Ink::Bad)
        } else if self.candidacy(node).is_some() {
            (localized("candidate", "候选"), Ink::Accent)
        } else if is_replica && self.lanes.at(node, self.now()).syncing {
            (localized("syncing", "同步中"), Ink::Accent)
        } else if is_replica && self.master_of(node).is_some_and(|it| self.is_lagging(node, it)) {
            (localized("no link", "断开"), Ink::Faint)
        } else if let Some(mark) = self.protection_mark(node).filter(|it| it.ink != Ink::Good) {
            return Some(mark);
        } else if !is_replica && self.has_won_last(node) {
            (localized("took over", "已接替"), Ink::Good)
        } else {
            return None;
        };
        Some(Phrase::new(text.get(self.lang), ink))
    }

    /// Whether the doubts about a node matter. Those behind a wall doubt everybody.
    fn is_missed(&self, node: usize) -> bool {
        self.is_cut_off(node)
            || !self.is_responsive(node)
            || self.node(node).opinion == Opinion::Failed
    }

    /// Adds the election that a node holds, its epoch where that matters, or its timeout.
    fn add_mechanism(&self, actor: &mut Actor, cue: &Cue) {
        let node = actor.host;
        let is_ordinary =
            actor.lines.first().is_none_or(|it| matches!(it.ink, Ink::Text | Ink::Faint));
        if cue.has(&Pointer::Epoch(actor.name.clone())) {
            actor.lit = true;
            actor.lines.splice(0..0, self.epoch_line(node));
        } else if let Some(candidacy) = self.candidacy(node) {
            actor.lines.insert(0, self.candidacy_line(candidacy));
            if let Candidacy::Scheduled { at, due, .. } = candidacy {
                actor.timer = Some(fill(self.now().since(at), due.since(at)));
            }
        } else if self.is_decided_by_epoch(node) {
            let place = usize::from(!is_ordinary);
            actor.lines.splice(place..place, self.epoch_line(node));
        } else if is_ordinary && let Some((line, timer)) = self.ping_timer(node) {
            actor.lines.insert(0, line);
            actor.timer = Some(timer);
        }
    }

    /// Says what the others make of a node that is silent or cut off.
    fn opinion_line(&self, node: usize) -> Option<Phrase> {
        let view = self.node(node);
        if let Some(successor) = self.successor(node) {
            let successor = self.name(successor);
            let forms = [
                tr!(self.lang, "replaced by {successor}", "由 {successor} 接替"),
                tr!(self.lang, "now {successor}", "{successor} 接替"),
            ];
            return Some(Phrase::of(forms, Ink::Faint));
        }
        let (verdict, ink) = self.verdict(view.opinion);
        Some(match view.opinion {
            Opinion::Failed => {
                let text = if self.is_cluster() {
                    tr!(self.lang, "{verdict}: masters agree", "{verdict}：主节点已认定")
                } else {
                    tr!(self.lang, "{verdict}: quorum agrees", "{verdict}：达到法定人数")
                };
                Phrase::new(text, ink).or(verdict)
            }
            Opinion::Suspected => {
                let text = tr!(self.lang, "{verdict}: suspected", "{verdict}：疑似下线");
                Phrase::new(text, ink).or(verdict)
            }
            _ if view.process == Process::Starting => {
                Phrase::new(tr!(self.lang, "loading", "加载中"), Ink::Warn)
            }
            _ if self.is_responsive(node) => return None,
            _ if !self.is_cluster() && self.world.plan.has_sentinels() => {
                Phrase::new(tr!(self.lang, "not yet SDOWN", "尚未判定下线"), Ink::Warn)
            }
            _ if self.is_cluster() => {
                let forms = [
                    tr!(self.lang, "not yet suspected", "还没被怀疑"),
                    tr!(self.lang, "silent", "无响应"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            _ => Phrase::new(tr!(self.lang, "no reply", "没有响应"), Ink::Bad),
        })
    }

    fn master_lines(&self, node: usize) -> Vec<Phrase> {
        let mut lines = Vec::new();
        if let Some(candidate) = self.voted_for(node) {
            lines.push(self.vote_line(self.name(candidate)));
        }
        lines.extend(self.redirection_line(node));
        lines.extend(self.known_nodes_line(node));
        if self.is_refusing(node) {
            let forms =
                [tr!(self.lang, "refuses commands", "拒绝命令"), tr!(self.lang, "refuses", "拒绝")];
            lines.push(Phrase::of(forms, Ink::Bad));
        }
        if self.successor(node).is_some() {
            lines.extend(self.opinion_line(node));
        }
        lines.extend(self.suspicion_line(node));
        let slots = self.node(node).slots;
        let keys = self.has_keys().then(|| self.keys_line(node));
        if slots > 0 {
            lines.extend(keys);
            lines.push(self.slot_count(slots.into()));
        } else if self.is_cluster() && lines.is_empty() {
            lines.push(Phrase::new(tr!(self.lang, "no slots", "没有槽"), Ink::Faint));
        } else {
            lines.extend(keys);
        }
        lines
    }

    /// Whether there are keys anywhere, or will be soon.
    fn has_keys(&self) -> bool {
        let has_dump = |node: usize| {
            let dump = self.world.hosts[HostId::new(node)].disk.rdb.as_ref();
            dump.is_some_and(|dump| dump.data.has_keys())
        };
        !self.client_hosts().is_empty()
            || self.followed_write().is_some()
            || self.world.servers().any(|(_, server)| server.db.has_keys())
            || self.node_hosts().any(has_dump)
    }

    fn keys_line(&self, node: usize) -> Phrase {
        Phrase::new(self.key_count(self.world.dataset(HostId::new(node)).keys()), Ink::Text)
    }

    pub(super) fn key_count(&self, keys: u64) -> String {
        match keys {
            1 => tr!(self.lang, "1 key", "1 个键"),
            _ => tr!(self.lang, "{keys} keys", "{keys} 个键"),
        }
    }

    pub(super) fn slot_count(&self, slots: u64) -> Phrase {
        let text = match slots {
            1 => tr!(self.lang, "1 slot", "1 个槽"),
            _ => tr!(self.lang, "{slots} slots", "{slots} 个槽"),
        };
        Phrase::new(text, Ink::Text)
    }

    pub(super) fn vote_line(&self, candidate: &str) -> Phrase {
        let forms = [
            tr!(self.lang, "voted for {candidate}", "投给了 {candidate}"),
            tr!(self.lang, "vote: {candidate}", "投 {candidate}"),
        ];
        Phrase::of(forms, Ink::Good)
    }

    /// Says how many others a cluster node knows, unless it is part of a shard and knows them all.
    fn known_nodes_line(&self, node: usize) -> Option<Phrase> {
        let bus = self.world.bus(HostId::new(node))?;
        let known = bus.nodes.order().len() - 1;
        let largest =
            self.world.servers().filter_map(|(_, s)| Some(s.bus.as_ref()?.nodes.order().len()));
        let knows_all = known > 0 && largest.max() == Some(known + 1);
        // A node that is joining takes a moment to become known.
        let is_working = self.node(node).slots > 0 && !self.is_refusing(node) && known > 0;
        if is_working || knows_all && self.shard_of(node).is_some() {
            return None;
        }
        let forms = match known {
            0 => vec![
                tr!(self.lang, "knows nobody", "不认识任何节点"),
                tr!(self.lang, "alone", "孤立"),
            ],
            1 => vec![tr!(self.lang, "knows 1 other", "认识 1 个节点"), self.knows(known)],
            _ if knows_all => vec![
                tr!(self.lang, "no slots, knows {known} others", "没有槽，认识 {known} 个节点"),
                tr!(self.lang, "no slots, knows {known}", "无槽，认识 {known} 个"),
                tr!(self.lang, "no slots", "没有槽"),
            ],
            _ => vec![
                tr!(self.lang, "knows {known} others", "认识 {known} 个节点"),
                self.knows(known),
            ],
        };
        Some(Phrase::of(forms, if known == 0 { Ink::Warn } else { Ink::Text }))
    }

    /// The shortest way to say how many others a node or a sentinel knows.
    pub(super) fn knows(&self, others: usize) -> String {
        tr!(self.lang, "knows {others}", "认识 {others} 个")
    }

    /// Says which nodes this one suspects, or else has declared failed, unless all are replaced.
    /// A node that does not run has that verdict in its own box.
    fn suspicion_line(&self, node: usize) -> Option<Phrase> {
        if self.view.nodes.iter().all(|other| other.doubts == 0) {
            return None;
        }
        let suspects = self.open_doubts(node, Opinion::Suspected);
        if !suspects.is_empty() {
            return Some(self.suspects_line(node, &suspects));
        }
        let mut failed = self.open_doubts(node, Opinion::Failed);
        failed.retain(|&other| self.is_responsive(other));
        if failed.is_empty() {
            return None;
        }
        let names = self.names(&failed);
        let count = failed.len();
        let forms = [
            tr!(self.lang, "sees {names} as FAIL", "认为 {names} 已下线"),
            tr!(self.lang, "sees {count} FAIL", "{count} 个已下线"),
        ];
        Some(Phrase::of(forms, Ink::Bad))
    }

    /// Returns the nodes of which `holder` has this opinion, unless all have been replaced.
    fn open_doubts(&self, holder: usize, opinion: Opinion) -> Vec<usize> {
        let all = self.node_hosts();
        let doubted = Vec::from_iter(all.filter(|&other| self.opinion(holder, other) == opinion));
        let is_open = doubted.iter().any(|&other| self.successor(other).is_none());
        if is_open { doubted } else { Vec::new() }
    }

    fn suspects_line(&self, node: usize, suspects: &[usize]) -> Phrase {
        let names = self.names(suspects);
        let count = suspects.len();
        let mut forms = Vec::new();
        if let [only] = suspects
            && self.first_to_suspect(*only) == Some(node)
        {
            forms.push(tr!(self.lang, "first to suspect {names}", "最先怀疑 {names}"));
        }
        forms.extend([
            tr!(self.lang, "suspects {names}", "怀疑 {names}"),
            tr!(self.lang, "suspects {count} nodes", "怀疑 {count} 个节点"),
            tr!(self.lang, "{names}: PFAIL", "{names}：PFAIL"),
            tr!(self.lang, "suspects {count}", "怀疑 {count} 个"),
        ]);
        Phrase::of(forms, Ink::Warn)
    }

    /// Returns what a cluster node thinks of another.
    pub(super) fn opinion(&self, holder: usize, about: usize) -> Opinion {
        self.world.opinion(HostId::new(holder), HostId::new(about))
    }

    /// Says how far a replica is behind, if something keeps it from following its master.
    pub(super) fn lag_text(&self, replica: usize) -> Option<String> {
        let behind = self.node(replica).lag? as u64;
        if behind == 0 || !self.is_lagging(replica, self.master_of(replica)?) {
            return None;
        }
        let bytes = format_bytes(behind);
        Some(tr!(self.lang, "{bytes} behind", "落后 {bytes}"))
    }

    fn replica_lines(&self, node: usize) -> Vec<Phrase> {
        let mut lines = Vec::from_iter(self.redirection_line(node));
        let view = self.node(node);
        let master = self.master_of(node);
        if self.lanes.at(node, self.now()).syncing {
            let forms = [
                tr!(self.lang, "loading a full copy", "正在全量同步"),
                tr!(self.lang, "syncing", "同步中"),
            ];
            lines.push(Phrase::of(forms, Ink::Accent));
        } else if let Some(behind) = self.lag_text(node) {
            lines.push(Phrase::new(behind, Ink::Warn).or(tr!(self.lang, "behind", "落后")));
        }
        lines.extend(self.suspicion_line(node));
        let name = view.master.as_deref().unwrap_or_default();
        lines.push(if view.link == Some(true) {
            let forms = [
                tr!(self.lang, "copy of {name}", "{name} 的副本"),
                tr!(self.lang, "of {name}", "复制 {name}"),
            ];
            Phrase::of(forms, Ink::Faint)
        } else if master.is_some_and(|master| !self.is_lagging(node, master)) {
            let forms = [
                tr!(self.lang, "connecting to {name}", "正在连接 {name}"),
                tr!(self.lang, "connecting", "连接中"),
            ];
            Phrase::of(forms, Ink::Faint)
        } else {
            let forms = [
                tr!(self.lang, "no link to {name}", "与 {name} 断开"),
                tr!(self.lang, "no link", "断开"),
            ];
            Phrase::of(forms, Ink::Faint)
        });
        if self.has_keys() {
            lines.push(Phrase { ink: Ink::Faint, ..self.keys_line(node) });
        }
        lines
    }

    /// Returns `None` unless the node is a replica whose election is scheduled or open.
    fn candidacy(&self, node: usize) -> Option<Candidacy> {
        if self.failover().is_none() || !self.is_responsive(node) || self.is_master(node) {
            return None;
        }
        for event in self.recent_events_of(node) {
            return match event.fact {
                Fact::VoteReceived { votes, needed, .. } => {
                    Some(Candidacy::Counting { votes, needed })
                }
                Fact::ElectionStarted { .. } => Some(Candidacy::Asking),
                Fact::ElectionScheduled { delay_ms, rank, .. } => {
                    let due = SimTime(event.at.0.saturating_add_signed(delay_ms * 1000));
                    Some(Candidacy::Scheduled { at: event.at, due, rank })
                }
                Fact::ElectionWon { .. } | Fact::Reconfigured { .. } | Fact::Killed => None,
                _ => continue,
            };
        }
        None
    }

    fn candidacy_line(&self, candidacy: Candidacy) -> Phrase {
        let forms = match candidacy {
            Candidacy::Scheduled { due, rank, .. } => {
                let wait = about(Dur::ms(due.since(self.now().min(due)).as_ms()));
                vec![
                    tr!(self.lang, "rank {rank}: asks in {wait}", "排名 {rank}：{wait} 后拉票"),
                    tr!(self.lang, "asks in {wait}", "{wait} 后拉票"),
                    tr!(self.lang, "in {wait}", "{wait} 后"),
                ]
            }
            Candidacy::Asking => vec![
                tr!(self.lang, "asks for votes", "请求投票"),
                tr!(self.lang, "candidate", "候选"),
            ],
            Candidacy::Counting { votes, needed } => vec![
                tr!(self.lang, "has {votes} of {needed} votes", "已得 {votes} 票，需 {needed} 票"),
                tr!(self.lang, "{votes}/{needed} votes", "{votes}/{needed} 票"),
            ],
        };
        Phrase::of(forms, Ink::Accent)
    }

    /// Returns the candidate that a master has just voted for.
    fn voted_for(&self, node: usize) -> Option<usize> {
        self.failover()?;
        self.recent_events_of(node).iter().find_map(|event| match event.fact {
            Fact::VoteGranted { to, .. } if event.at >= self.ago(VOTE_SHOWN) => self.owner(to),
            _ => None,
        })
    }

    fn redirection_line(&self, node: usize) -> Option<Phrase> {
        let redirections = self.redirections();
        if let Some(redirection) = redirections.iter().find(|it| it.from == node) {
            let word = redirection.word;
            let target = self.name(redirection.to);
            let text = tr!(self.lang, "{word}: go to {target}", "{word}：去找 {target}");
            return Some(Phrase::new(text, Ink::Warn).or(word));
        }
        let is_asked_again = redirections.iter().any(|it| it.to == node && it.is_retried);
        is_asked_again.then(|| {
            let forms = [
                tr!(self.lang, "gets the second try", "收到重发的请求"),
                tr!(self.lang, "2nd try", "重发"),
            ];
            Phrase::of(forms, Ink::Good)
        })
    }
}
