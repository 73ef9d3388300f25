//! What each node, sentinel and client is doing, in a few words.

use super::timers::{PING_OVERDUE_AFTER, fill};
use super::{
    Actor, AtRisk, Cue, Phrase, Scene, format_bytes,
    writes::{only_reads, waits_for_replicas},
};
use crate::base::{Dur, Id, Localized, SimTime, localized, tr};
use crate::player::{panels::Ink, text::about, words};
use crate::redis::tools::clients::ClientSpec;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::{Fact, HostId};
use crate::world::plan::Action;
use crate::world::probe::sentinels::{GroupView, SentinelView};
use crate::world::probe::view::{Opinion, Process};

/// How long a master says for whom it has voted.
const VOTE_SHOWN: Dur = Dur::secs(1);
/// An election that has shown no progress for this long is over.
pub(super) const ELECTION_SHOWN: Dur = Dur::secs(5);

impl Scene<'_> {
    /// Returns an actor that has a name and an address, but nothing else to say.
    pub(super) fn bare_actor(&self, host: usize, sign: char, cue: &Cue) -> Actor {
        let nodes = &self.world.plan.nodes;
        let address = nodes.get(host).map_or(String::new(), |node| {
            let address = node.addr();
            let is_shared = nodes.iter().filter(|n| n.addr().port == address.port).count() > 1;
            if is_shared { address.ip.to_string() } else { format!(":{}", address.port) }
        });
        let place = match host.checked_sub(nodes.len()) {
            None => Some(&nodes[host].place),
            Some(client) => self.world.plan.clients.get(client).map(|client| &client.place),
        };
        let zone = place.and_then(|place| place.zone.as_ref());
        let zone = zone.map(|zone| tr!(self.lang, "zone {zone}", "可用区 {zone}"));
        let name = self.name(host);
        Actor {
            host,
            name: name.into(),
            sign,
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
    fn silent_actor(&self, node: usize, cue: &Cue) -> Actor {
        let process = self.node(node).process;
        if !self.was_started(node) {
            let line = Phrase::new(tr!(self.lang, "not started", "未启动"), Ink::Faint);
            return Actor {
                ink: Ink::Faint, lines: vec![line], ..self.bare_actor(node, '·', cue)
            };
        }
        let role =
            if process.is_down() { localized("down", "宕机") } else { words::process(process) };
        Actor {
            role: role.get(self.lang).to_string(),
            ink: if process == Process::Paused { Ink::Paused } else { Ink::Bad },
            lines: self.opinion_line(node).into_iter().collect(),
            ..self.bare_actor(node, '✗', cue)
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
                ..self.bare_actor(node, '●', cue)
            }
        } else {
            Actor {
                role: tr!(self.lang, "replica", "从节点"),
                ink: Ink::Faint,
                lines: self.replica_lines(node),
                ..self.bare_actor(node, '○', cue)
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
        } else if self.election_line(node).is_some() {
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
        } else if let Some((line, timer)) = self.election_line(node) {
            actor.lines.insert(0, line);
            actor.timer = timer;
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
        let (suspected, failed) = self.verdict_words();
        Some(match view.opinion {
            Opinion::Failed => {
                let text = if self.is_cluster() {
                    tr!(self.lang, "{failed}: masters agree", "{failed}：主节点已认定")
                } else {
                    tr!(self.lang, "{failed}: quorum agrees", "{failed}：达到法定人数")
                };
                Phrase::new(text, Ink::Bad).or(failed)
            }
            Opinion::Suspected => {
                let text = tr!(self.lang, "{suspected}: suspected", "{suspected}：疑似下线");
                Phrase::new(text, Ink::Warn).or(suspected)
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

    /// Returns Redis's words for one node's suspicion, and for an agreed failure.
    pub(super) fn verdict_words(&self) -> (&'static str, &'static str) {
        if self.is_cluster() { ("PFAIL", "FAIL") } else { ("SDOWN", "ODOWN") }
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
            || (0..self.node_count()).any(has_dump)
    }

    pub(super) fn keys_line(&self, node: usize) -> Phrase {
        self.key_count(self.world.dataset(HostId::new(node)).keys())
    }

    pub(super) fn key_count(&self, keys: u64) -> Phrase {
        let text = match keys {
            1 => tr!(self.lang, "1 key", "1 个键"),
            _ => tr!(self.lang, "{keys} keys", "{keys} 个键"),
        };
        Phrase::new(text, Ink::Text)
    }

    pub(super) fn slot_count(&self, slots: u64) -> Phrase {
        let text = match slots {
            1 => tr!(self.lang, "1 slot", "1 个槽"),
            _ => tr!(self.lang, "{slots} slots", "{slots} 个槽"),
        };
        Phrase::new(text, Ink::Text)
    }

    fn vote_line(&self, candidate: &str) -> Phrase {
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
        Some(match known {
            0 => {
                let forms = [
                    tr!(self.lang, "knows nobody", "不认识任何节点"),
                    tr!(self.lang, "alone", "孤立"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            1 => {
                let forms = [tr!(self.lang, "knows 1 other", "认识 1 个节点"), self.knows(known)];
                Phrase::of(forms, Ink::Text)
            }
            _ if knows_all => {
                let forms = [
                    tr!(self.lang, "no slots, knows {known} others", "没有槽，认识 {known} 个节点"),
                    tr!(self.lang, "no slots, knows {known}", "无槽，认识 {known} 个"),
                    tr!(self.lang, "no slots", "没有槽"),
                ];
                Phrase::of(forms, Ink::Text)
            }
            _ => {
                let forms = [
                    tr!(self.lang, "knows {known} others", "认识 {known} 个节点"),
                    self.knows(known),
                ];
                Phrase::of(forms, Ink::Text)
            }
        })
    }

    /// The shortest way to say how many others a node or a sentinel knows.
    fn knows(&self, others: usize) -> String {
        tr!(self.lang, "knows {others}", "认识 {others} 个")
    }

    /// Says which nodes this one suspects, or else has declared failed, unless all are replaced.
    /// A node that does not run has that verdict in its own box.
    fn suspicion_line(&self, node: usize) -> Option<Phrase> {
        if self.view.nodes.iter().all(|other| other.doubts == 0) {
            return None;
        }
        let holding = |opinion: Opinion| -> Vec<usize> {
            let all = 0..self.node_count();
            let held = Vec::from_iter(all.filter(|&other| self.opinion(node, other) == opinion));
            let is_open = held.iter().any(|&other| self.successor(other).is_none());
            if is_open { held } else { Vec::new() }
        };
        let suspects = holding(Opinion::Suspected);
        if !suspects.is_empty() {
            let names = self.names(&suspects);
            let count = suspects.len();
            let forms = [
                tr!(self.lang, "suspects {names}", "怀疑 {names}"),
                tr!(self.lang, "suspects {count} nodes", "怀疑 {count} 个节点"),
                tr!(self.lang, "{names}: PFAIL", "{names}：PFAIL"),
                tr!(self.lang, "suspects {count}", "怀疑 {count} 个"),
            ];
            let mut line = Phrase::of(forms, Ink::Warn);
            if count == 1 && self.first_to_suspect(suspects[0]) == Some(node) {
                let first = tr!(self.lang, "first to suspect {names}", "最先怀疑 {names}");
                line.forms.insert(0, first);
            }
            return Some(line);
        }
        let mut failed = holding(Opinion::Failed);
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

    /// Describes a replica's election, if it has one scheduled or open, and how much of its delay
    /// has passed.
    fn election_line(&self, node: usize) -> Option<(Phrase, Option<u32>)> {
        if self.failover.is_none() || !self.is_responsive(node) || self.is_master(node) {
            return None;
        }
        for event in self.recent_events_of(node) {
            let phrase = match event.fact {
                Fact::VoteReceived { votes, needed, .. } => {
                    let forms = [
                        tr!(
                            self.lang,
                            "has {votes} of {needed} votes",
                            "已得 {votes} 票，需 {needed} 票"
                        ),
                        tr!(self.lang, "{votes}/{needed} votes", "{votes}/{needed} 票"),
                    ];
                    Phrase::of(forms, Ink::Accent)
                }
                Fact::ElectionStarted { .. } => {
                    let forms = [
                        tr!(self.lang, "asks for votes", "请求投票"),
                        tr!(self.lang, "candidate", "候选"),
                    ];
                    Phrase::of(forms, Ink::Accent)
                }
                Fact::ElectionScheduled { delay_ms, rank, .. } => {
                    let due = SimTime(event.at.0.saturating_add_signed(delay_ms * 1000));
                    let wait = about(Dur::ms(due.since(self.now().min(due)).as_ms()));
                    let forms = [
                        tr!(self.lang, "rank {rank}: asks in {wait}", "排名 {rank}：{wait} 后拉票"),
                        tr!(self.lang, "asks in {wait}", "{wait} 后拉票"),
                        tr!(self.lang, "in {wait}", "{wait} 后"),
                    ];
                    let line = Phrase::of(forms, Ink::Accent);
                    let timer = fill(self.now().since(event.at), due.since(event.at));
                    return Some((line, Some(timer)));
                }
                Fact::ElectionWon { .. } | Fact::Reconfigured { .. } | Fact::Killed => return None,
                _ => continue,
            };
            return Some((phrase, None));
        }
        None
    }

    /// Returns the candidate that a master has just voted for.
    fn voted_for(&self, node: usize) -> Option<usize> {
        self.failover.as_ref()?;
        self.recent_events_of(node).iter().find_map(|event| match event.fact {
            Fact::VoteGranted { to, .. } if event.at >= self.ago(VOTE_SHOWN) => self.owner(to),
            _ => None,
        })
    }

    fn redirection_line(&self, node: usize) -> Option<Phrase> {
        let bounces = self.redirections();
        if let Some(bounce) = bounces.iter().find(|bounce| bounce.from == node) {
            let word = bounce.word;
            let target = self.name(bounce.to);
            let text = tr!(self.lang, "{word}: go to {target}", "{word}：去找 {target}");
            return Some(Phrase::new(text, Ink::Warn).or(word));
        }
        let is_asked_again = bounces.iter().any(|bounce| bounce.to == node && bounce.is_retried);
        is_asked_again.then(|| {
            let forms = [
                tr!(self.lang, "gets the second try", "收到重发的请求"),
                tr!(self.lang, "2nd try", "重发"),
            ];
            Phrase::of(forms, Ink::Good)
        })
    }

    // ---- sentinels ------------------------------------------------------------------------------

    pub(super) fn sentinel_actors(&self, order: &[usize], cue: &Cue) -> Vec<Actor> {
        let mut views = self.world.sentinel_views();
        views.sort_by_key(|view| order.iter().position(|&node| node == view.host.index()));
        views.iter().map(|view| self.sentinel_actor(view, cue)).collect()
    }

    fn sentinel_actor(&self, view: &SentinelView, cue: &Cue) -> Actor {
        let node = view.host.index();
        if !self.is_responsive(node) {
            let mut actor = self.silent_actor(node, cue);
            actor.lines = vec![
                Phrase::new(tr!(self.lang, "cannot vote", "无法投票"), Ink::Faint)
                    .or(NO_VOTE.get(self.lang)),
            ];
            actor.state = Some(Phrase::new(&actor.role, actor.ink));
            return actor;
        }
        let lines = match main_group(view) {
            Some(group) if view.tilt => {
                let forms = [tr!(self.lang, "TILT: stands by", "TILT：暂不行动"), "TILT".into()];
                vec![Phrase::of(forms, Ink::Warn), self.sentinel_vote(view, group)]
            }
            Some(group) => {
                vec![self.sentinel_opinion(node, group), self.sentinel_vote(view, group)]
            }
            None => vec![Phrase::new(tr!(self.lang, "no master", "未监控"), Ink::Faint)],
        };
        let role = tr!(self.lang, "sentinel", "哨兵");
        let timer = main_group(view).and_then(|group| self.silence_timer(node, group));
        let state = lines
            .first()
            .filter(|opinion| opinion.ink != Ink::Text)
            .map(|opinion| Phrase::new(&opinion.forms[opinion.forms.len() - 1], opinion.ink));
        Actor { role, ink: Ink::Paused, lines, timer, state, ..self.bare_actor(node, '◇', cue) }
    }

    /// Returns how full a sentinel's timer for its master is, while that is silent.
    fn silence_timer(&self, sentinel: usize, group: &GroupView) -> Option<u32> {
        let master = &group.master;
        if master.s_down || master.silent <= PING_OVERDUE_AFTER {
            return None;
        }
        Some(self.timer(sentinel, self.host_named(&master.name)?)?.fill)
    }

    fn sentinel_opinion(&self, sentinel: usize, group: &GroupView) -> Phrase {
        let master = &group.master;
        let name = &master.name;
        let first = self.host_named(name).and_then(|master| self.first_to_suspect(master));
        if master.o_down {
            Phrase::new(format!("{name} ODOWN"), Ink::Bad).or("ODOWN")
        } else if master.s_down && first == Some(sentinel) {
            let text = tr!(self.lang, "{name} SDOWN, the first", "{name} SDOWN，最先");
            Phrase::new(text, Ink::Warn).or(format!("{name} SDOWN")).or("SDOWN")
        } else if master.s_down {
            Phrase::new(format!("{name} SDOWN"), Ink::Warn).or("SDOWN")
        } else if master.silent > PING_OVERDUE_AFTER {
            let time = super::format_clock(master.silent.0 as i64);
            let forms = [
                tr!(self.lang, "{name} silent for {time}", "{name} 已 {time} 无响应"),
                tr!(self.lang, "{name} silent {time}", "{name} 沉默 {time}"),
                tr!(self.lang, "{name} silent", "{name} 无响应"),
            ];
            Phrase::of(forms, Ink::Warn)
        } else {
            let forms = [
                tr!(self.lang, "master {name} is up", "主节点 {name} 正常"),
                tr!(self.lang, "{name} is up", "{name} 正常"),
            ];
            Phrase::of(forms, Ink::Text)
        }
    }

    fn sentinel_vote(&self, view: &SentinelView, group: &GroupView) -> Phrase {
        if is_leading(group) {
            let forms = [
                tr!(self.lang, "leads the failover", "主持故障转移"),
                tr!(self.lang, "leader", "领头"),
            ];
            return Phrase::of(forms, Ink::Accent);
        }
        match &group.leader {
            Some(leader) if *leader == view.name => {
                let forms = [
                    tr!(self.lang, "voted for itself", "投给了自己"),
                    tr!(self.lang, "vote: {leader}", "投 {leader}"),
                ];
                Phrase::of(forms, Ink::Good)
            }
            Some(leader) => self.vote_line(leader),
            None if group.master.s_down => Phrase::new(NO_VOTE.get(self.lang), Ink::Faint),
            None if group.sentinels.iter().any(|peer| peer.name == view.name) => {
                let known = group.sentinels.len();
                let forms = [
                    tr!(self.lang, "knows {known}, one is itself", "认识 {known} 个，包括自己"),
                    tr!(self.lang, "knows itself", "认识自己"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            None => self.known_sentinels_line(group.sentinels.len()),
        }
    }

    fn known_sentinels_line(&self, known: usize) -> Phrase {
        let line = if known == 1 {
            Phrase::new(tr!(self.lang, "knows 1 other", "认识 1 个其他哨兵"), Ink::Faint)
        } else {
            let forms = [
                tr!(self.lang, "knows {known} other sentinels", "认识 {known} 个其他哨兵"),
                tr!(self.lang, "knows {known} others", "认识 {known} 个哨兵"),
            ];
            Phrase::of(forms, Ink::Faint)
        };
        line.or(self.knows(known))
    }

    // ---- clients --------------------------------------------------------------------------------

    /// Returns the scenario's clients, and the operator's redis-cli if it is used.
    pub(super) fn client_actors(&self, cue: &Cue) -> Vec<Actor> {
        let recent = self.writes_since(self.ago(Dur::secs(1)));
        let mut actors = Vec::new();
        for client in self.client_hosts() {
            let own = recent.iter().filter(|write| write.client == client);
            let (succeeded, failed): (Vec<_>, Vec<_>) = own.partition(|write| write.succeeded());
            let lines = self.client_lines(client, succeeded.len(), failed.len());
            let targets = self.write_targets(client);
            let target = if let [only] = targets[..] { Some(only) } else { None };
            actors.push(Actor { lines, target, ..self.bare_actor(client, '»', cue) });
        }
        let is_command =
            |action: &Action| matches!(action, Action::Command { .. } | Action::RedisCli { .. });
        if self.world.plan.steps.iter().any(|step| is_command(&step.action)) {
            actors.push(Actor { ink: Ink::Accent, ..self.bare_actor(self.operator(), '»', cue) });
        }
        actors
    }

    /// Describes a client by its writes in the last second.
    fn client_lines(&self, client: usize, succeeded: usize, failed: usize) -> Vec<Phrase> {
        let spec = &self.world.plan.clients[client - self.node_count()].spec;
        let is_silent = matches!(spec, ClientSpec::Prober { .. } | ClientSpec::Outside(_));
        if is_silent || self.world.formed_at.is_none() {
            return Vec::new();
        }
        if only_reads(spec) {
            return vec![Phrase::new(tr!(self.lang, "only reads", "只读"), Ink::Text)];
        }
        let is_beginning = self.now() < self.formed_at() + Dur::secs(1);
        let line = match (succeeded, failed) {
            (_, 0) if is_beginning => Phrase::new(tr!(self.lang, "writing", "写入中"), Ink::Text),
            (0, 0) => {
                let forms = [
                    tr!(self.lang, "no write succeeds", "没有写入成功"),
                    tr!(self.lang, "stalled", "停滞"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            (0, _) if waits_for_replicas(spec) => {
                let forms = [
                    tr!(self.lang, "no write is confirmed", "写入都未获确认"),
                    tr!(self.lang, "unconfirmed", "未确认"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            (0, _) => {
                let forms = [
                    tr!(self.lang, "all writes fail", "写入全部失败"),
                    tr!(self.lang, "failing", "失败"),
                ];
                Phrase::of(forms, Ink::Bad)
            }
            (_, 0) => {
                let forms = [
                    tr!(self.lang, "{succeeded} writes/s", "每秒写入 {succeeded} 次"),
                    tr!(self.lang, "{succeeded}/s", "每秒 {succeeded}"),
                ];
                Phrase::of(forms, Ink::Text)
            }
            _ => {
                let forms = [
                    tr!(
                        self.lang,
                        "{succeeded}/s OK, {failed}/s fail",
                        "每秒成功 {succeeded}，失败 {failed}"
                    ),
                    tr!(self.lang, "some fail", "部分失败"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
        };
        vec![line]
    }
}

const NO_VOTE: Localized = localized("no vote", "未投票");

/// Returns the master that a sentinel finds down or, if there is none, its first.
pub(super) fn main_group(view: &SentinelView) -> Option<&GroupView> {
    view.groups.iter().find(|group| group.master.s_down).or(view.groups.first())
}

/// Whether the sentinel has won its election, and is carrying out the failover.
pub(super) fn is_leading(group: &GroupView) -> bool {
    group.in_failover && !group.waits.iter().any(|wait| wait.name == "election")
}
