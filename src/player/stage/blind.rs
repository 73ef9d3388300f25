//! A stage that shows only what the learner has found out by asking the nodes.

use super::axis::time_marks;
use super::map::all_slots;
use super::{
    Actor, Cue, Fill, Phrase, Scene, SlotMap, SlotMark, SlotRange, Span, StageFrame, TimeAxis,
    format_clock,
};
use crate::base::{Id, SimTime, localized, tr};
use crate::player::panels::Ink;
use crate::player::transcript::{CommandExchange, CommandStatus, exchanges};
use crate::redis::tools::cli::connect_error;
use crate::redis_output::{
    NodeFlags, NodeLine, parse_check, parse_cli, parse_nodes, parse_shards, parse_slots,
};
use crate::scenario::lesson::pointer::Pointer;
use crate::slot::SLOTS;

/// The latest reply to CLUSTER NODES, or the latest check of `redis-cli --cluster`.
struct NodesReply {
    by: usize,
    at: SimTime,
    lines: Vec<NodeLine>,
}

/// A range of slots and its owner, as a reply names them.
struct RepliedClaim {
    first: u16,
    last: u16,
    owner: Option<usize>,
    has_failed: bool,
}

fn is_cluster_tool(exchange: &CommandExchange) -> bool {
    exchange.command.starts_with("redis-cli ") && exchange.command.contains(" --cluster ")
}

/// Returns the nodes that `redis-cli --cluster` has reached and listed in its check.
fn checked_nodes(exchange: &CommandExchange) -> Vec<NodeLine> {
    if !is_cluster_tool(exchange) {
        return Vec::new();
    }
    parse_check(exchange.reply.join("\n")).map_or(Vec::new(), |check| check.nodes)
}

impl Scene<'_> {
    pub(super) fn blind_stage(&self, cue: &Cue) -> StageFrame {
        let mut asked = exchanges(self.timeline, self.lang);
        asked.retain(|exchange| exchange.by_user);
        let report = asked.iter().rev().find_map(|exchange| self.nodes_reply(exchange));
        let actor = |node: usize| self.blind_actor(node, &asked, report.as_ref(), cue);
        let (sentinels, servers): (Vec<usize>, Vec<usize>) =
            (0..self.node_count()).partition(|&node| self.is_sentinel(node));
        let width = servers.len().div_ceil(2);
        let column = |first| servers.iter().skip(first).step_by(width).map(|&n| actor(n)).collect();
        let own_faults = self.timeline.actions().iter().filter(|(at, _)| *at <= self.now());
        let marks = time_marks(own_faults.map(|(at, action)| (at.since(self.formed_at()), action)));
        let map = self.is_cluster().then(|| self.reported_map(&asked, cue));
        StageFrame {
            status: vec![Span::new(tr!(self.lang, "state unknown", "状态未知"), Ink::Faint)],
            maps: map.into_iter().collect(),
            clients: self.client_actors(cue),
            shards: (0..width).map(column).collect(),
            sentinels: sentinels.into_iter().map(actor).collect(),
            figures: cue.figures.clone(),
            timeline: TimeAxis { marks, ..self.empty_axis(Vec::new(), cue) },
            transcript: self.transcript(cue),
            ..StageFrame::default()
        }
    }

    /// Returns the node that a command went to, directly or through `redis-cli -p`.
    pub(super) fn target_node(&self, exchange: &CommandExchange) -> Option<usize> {
        let host = exchange.host.map(|host| host.index()).filter(|&host| host < self.node_count());
        host.or_else(|| {
            let mut words = exchange.command.split(' ').skip_while(|word| *word != "-p");
            let port: u16 = words.nth(1)?.parse().ok()?;
            self.world.plan.nodes.iter().position(|node| node.addr().port == port)
        })
    }

    fn nodes_reply(&self, exchange: &CommandExchange) -> Option<NodesReply> {
        let lines = if exchange.command.to_uppercase().ends_with("CLUSTER NODES") {
            parse_nodes(exchange.reply.join("\n")).ok()?.nodes
        } else {
            checked_nodes(exchange)
        };
        let by = self.asked_node(exchange)?;
        (!lines.is_empty()).then_some(NodesReply { by, at: exchange.at, lines })
    }

    /// Like [`Scene::target_node`], but also knows the node at which `redis-cli --cluster` starts.
    fn asked_node(&self, exchange: &CommandExchange) -> Option<usize> {
        if is_cluster_tool(exchange) {
            return exchange.command.split(' ').find_map(|word| self.node_at(word));
        }
        self.target_node(exchange)
    }

    /// Returns what the output of `redis-cli --cluster` says about its connection to a node.
    fn outcome_of_tool(&self, exchange: &CommandExchange, node: usize) -> Option<CommandStatus> {
        if checked_nodes(exchange).iter().any(|line| self.reported_node(line) == Some(node)) {
            return Some(CommandStatus::Done);
        }
        let refusal = connect_error(self.world.plan.nodes[node].addr(), "");
        let is_refused = exchange.reply.iter().any(|line| line.starts_with(&refusal));
        is_refused.then_some(CommandStatus::Refused)
    }

    fn reported_node(&self, line: &NodeLine) -> Option<usize> {
        self.node_at(&format!("{}:{}", line.ip, line.port))
    }

    /// Returns what has come of a command at one node, if it has got there.
    fn outcome_at(&self, exchange: &CommandExchange, node: usize) -> Option<CommandStatus> {
        // A fault such as `start n1` is no question.
        if !exchange.command.contains("> ") && !exchange.command.starts_with("redis-cli") {
            return None;
        }
        if is_cluster_tool(exchange) {
            return self.outcome_of_tool(exchange, node);
        }
        let hops = exchange.redirects.iter().map(|hop| self.node_at(&hop.to.to_string()));
        let way = Vec::from_iter([self.target_node(exchange)].into_iter().chain(hops));
        let step = way.iter().rposition(|asked| *asked == Some(node))?;
        Some(if step + 1 == way.len() { exchange.status } else { CommandStatus::Done })
    }

    /// Returns the slot map in a reply to CLUSTER NODES, SLOTS or SHARDS.
    fn claims_in(&self, exchange: &CommandExchange) -> Option<Vec<RepliedClaim>> {
        let mut claims = Vec::new();
        let command = exchange.command.to_uppercase();
        let reply = || parse_cli(exchange.reply.join("\n")).ok();
        if command.ends_with("CLUSTER SLOTS") {
            for row in parse_slots(&reply()?).ok()? {
                let master = row.nodes.first()?;
                let owner = self.node_at(&format!("{}:{}", master.endpoint.as_ref()?, master.port));
                claims.push(RepliedClaim {
                    first: row.first,
                    last: row.last,
                    owner,
                    has_failed: false,
                });
            }
        } else if command.ends_with("CLUSTER SHARDS") {
            for shard in parse_shards(&reply()?).ok()? {
                let masters = shard.nodes.iter().filter(|node| node.is_master);
                let master = masters.min_by_key(|node| node.health == "fail")?;
                let owner = self.node_at(&format!("{}:{}", master.ip, master.port?));
                let has_failed = master.health == "fail";
                for &(first, last) in &shard.slots {
                    claims.push(RepliedClaim { first, last, owner, has_failed });
                }
            }
        } else {
            for line in self.nodes_reply(exchange)?.lines {
                let owner = self.reported_node(&line);
                let has_failed = line.flags.has(NodeFlags::FAIL);
                for &(first, last) in &line.slots {
                    claims.push(RepliedClaim { first, last, owner, has_failed });
                }
            }
        }
        claims.sort_by_key(|claim| (claim.first, claim.last));
        Some(claims)
    }

    /// Marks the slot that the latest MOVED has named.
    fn moved_mark(&self, asked: &[CommandExchange]) -> Option<SlotMark> {
        let mut errors = Vec::new();
        for exchange in asked {
            errors.extend(exchange.redirects.iter().map(|hop| hop.error.as_str()));
            errors.extend(exchange.reply.iter().filter_map(|line| line.strip_prefix("(error) ")));
        }
        let moved = errors.into_iter().rev().find_map(|error| error.strip_prefix("MOVED "))?;
        let (slot, address) = moved.split_once(' ')?;
        let owner = self.name(self.node_at(address)?);
        let text = tr!(self.lang, "slot {slot} is on {owner}", "槽 {slot} 在 {owner} 上");
        let label = Phrase::new(text, Ink::Accent);
        Some(SlotMark { slot: slot.parse().ok()?, label, lit: false })
    }

    fn blind_actor(
        &self,
        node: usize,
        asked: &[CommandExchange],
        report: Option<&NodesReply>,
        cue: &Cue,
    ) -> Actor {
        let mut actor = Actor { ink: Ink::Faint, ..self.bare_actor(node, '?', cue) };
        let last = asked.iter().rev().find_map(|it| Some((it, self.outcome_at(it, node)?)));
        if let Some((exchange, outcome)) = last {
            actor.lines.push(self.outcome_line(outcome, exchange.at));
        }
        if let Some(report) = report
            && let Some(line) = report.lines.iter().find(|l| self.reported_node(l) == Some(node))
        {
            self.apply_report(&mut actor, line, report);
        }
        if actor.lines.is_empty() {
            actor.lines.push(Phrase::new(tr!(self.lang, "not asked", "还没问过"), Ink::Faint));
        }
        actor
    }

    /// Says what has come of the latest command to a node, which was sent at `at`.
    fn outcome_line(&self, outcome: CommandStatus, at: SimTime) -> Phrase {
        let time = format_clock(self.relative(at));
        match outcome {
            CommandStatus::Pending => {
                let forms = [
                    tr!(self.lang, "no reply since {time}", "{time} 起没有响应"),
                    tr!(self.lang, "no reply", "没有响应"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            CommandStatus::Refused => {
                let forms = [
                    tr!(self.lang, "unreachable at {time}", "{time} 时连不上"),
                    tr!(self.lang, "unreachable", "连不上"),
                ];
                Phrase::of(forms, Ink::Bad)
            }
            CommandStatus::Done | CommandStatus::Failed => {
                let forms = [
                    tr!(self.lang, "replied at {time}", "{time} 时有响应"),
                    tr!(self.lang, "replied", "有响应"),
                ];
                Phrase::of(forms, Ink::Good)
            }
        }
    }

    /// Adds what the report says about a node. Bad news goes before anything else.
    fn apply_report(&self, actor: &mut Actor, line: &NodeLine, report: &NodesReply) {
        let is_master = line.flags.has(NodeFlags::MASTER);
        let role = if is_master {
            localized("master", "主节点")
        } else {
            localized("replica", "从节点")
        };
        actor.sign = if is_master { '●' } else { '○' };
        actor.role = role.get(self.lang).to_string();
        actor.ink = Ink::Text;
        let master = report.lines.iter().find(|other| Some(other.name) == line.master);
        if let Some(master) = master.and_then(|master| self.reported_node(master)) {
            actor.lines.push(self.copy_line(master));
        }
        if !line.slots.is_empty() {
            let count: u32 =
                line.slots.iter().map(|(first, last)| u32::from(last - first) + 1).sum();
            actor.lines.push(self.slot_count(count.into()));
        }
        for (flag, word) in [(NodeFlags::PFAIL, "PFAIL"), (NodeFlags::FAIL, "FAIL")] {
            if line.flags.has(flag) {
                let teller = self.name(report.by);
                let time = format_clock(self.relative(report.at));
                let forms = [
                    tr!(
                        self.lang,
                        "{teller} said {word} at {time}",
                        "{time} 时 {teller} 认为 {word}"
                    ),
                    tr!(self.lang, "{teller} said {word}", "{teller} 曾认为 {word}"),
                ];
                actor.lines.insert(0, Phrase::of(forms, Ink::Bad).or(word));
            }
        }
    }

    fn reported_map(&self, asked: &[CommandExchange], cue: &Cue) -> SlotMap {
        let mut marks = self.pointed_slots(cue);
        marks.extend(self.moved_mark(asked));
        let lit = cue.has(&Pointer::Slots);
        let report = asked.iter().rev().find_map(|exchange| {
            Some((self.asked_node(exchange)?, exchange.at, self.claims_in(exchange)?))
        });
        let Some((by, at, claims)) = report else {
            let unknown = tr!(
                self.lang,
                "unknown until a node answers CLUSTER NODES or SLOTS",
                "未知：向某个节点发 CLUSTER NODES 或 SLOTS 才能看到"
            );
            let ranges = vec![all_slots(Fill::Unknown, Phrase::new(unknown, Ink::Faint))];
            return SlotMap { title: String::new(), ranges, marks, lit };
        };
        let ranges = self.claimed_ranges(&claims);
        let teller = self.name(by);
        let time = format_clock(self.relative(at));
        let title = tr!(self.lang, "{teller} at {time}", "{teller}，{time}");
        SlotMap { title, ranges, marks, lit }
    }

    /// Returns a range for each of the sorted claims, and for each gap that they leave.
    fn claimed_ranges(&self, claims: &[RepliedClaim]) -> Vec<SlotRange> {
        let mut ranges = Vec::new();
        let mut next = 0;
        for &RepliedClaim { first, last, owner, has_failed } in claims {
            if first > next {
                ranges.push(self.believed_range(next, first - 1, None));
            }
            let name = owner.map_or("?", |node| self.name(node));
            let (fill, label) = if has_failed {
                (Fill::Unserved, Phrase::new(format!("{name} FAIL"), Ink::Bad))
            } else {
                (Fill::Served, Phrase::new(name, owner.map_or(Ink::Text, Ink::Node)))
            };
            ranges.push(SlotRange { first, last, fill, label });
            next = last + 1;
        }
        if next < SLOTS {
            ranges.push(self.believed_range(next, SLOTS - 1, None));
        }
        ranges
    }
}
