//! A stage that shows only what the learner has found out by asking the nodes.

use super::inquiry::{Inquiry, NodesReply, RepliedClaim};
use super::map::all_slots;
use super::seating::columns_of_two;
use super::{
    Actor, ActorKind, Cue, Fill, Phrase, SHARD_COLOURS, Scene, SlotMap, SlotMark, SlotRange, Span,
    StageFrame, format_clock,
};
use crate::player::ink::Ink;
use crate::player::transcript::CommandStatus;
use engine::base::tr;
use engine::redis_output::{NodeFlags, NodeLine};
use scenario::Pointer;
use slot::SLOTS;

impl Scene<'_> {
    pub(super) fn blind_stage(&self, cue: &Cue) -> StageFrame {
        let asked = self.inquiries();
        let report = asked.iter().rev().find_map(Inquiry::nodes_reply);
        let actor = |node: usize| self.blind_actor(node, &asked, report.as_ref(), cue);
        let (sentinels, servers): (Vec<usize>, Vec<usize>) =
            self.node_hosts().partition(|&node| self.is_sentinel(node));
        // In the order of the plan, because columns by shard would give the roles away.
        let columns = if self.is_cluster() { columns_of_two(&servers) } else { vec![servers] };
        let map = self.is_cluster().then(|| self.reported_map(&asked, cue));
        let mut stage = StageFrame {
            now: self.relative(self.now()).max(0),
            status: vec![Span::new(tr!("state unknown", "状态未知"), Ink::Faint)],
            maps: map.into_iter().collect(),
            clients: self.client_actors(cue),
            shards: columns
                .into_iter()
                .map(|nodes| nodes.into_iter().map(actor).collect())
                .collect(),
            sentinels: sentinels.into_iter().map(actor).collect(),
            figures: cue.figures.clone(),
            timeline: cue.has(&Pointer::Timeline).then(|| self.recent_figure(cue)),
            transcript: self.transcript(cue, false),
            ..StageFrame::default()
        };
        stage.titles.slots = self.map_title(&stage);
        stage
    }

    /// Marks the slot that the latest MOVED has named.
    fn moved_mark(&self, asked: &[Inquiry]) -> Option<SlotMark> {
        let (slot, address) = Inquiry::latest_moved(asked)?;
        let owner = self.name(self.node_at(address)?);
        let text = tr!("slot {slot} is on {owner}", "槽 {slot} 在 {owner} 上");
        let label = Phrase::new(text, Ink::Accent);
        Some(SlotMark { slot: slot.parse().ok()?, label, lit: false })
    }

    fn blind_actor(
        &self,
        node: usize,
        asked: &[Inquiry],
        report: Option<&NodesReply>,
        cue: &Cue,
    ) -> Actor {
        let mut actor = Actor { ink: Ink::Faint, ..self.bare_actor(node, ActorKind::Unknown, cue) };
        actor.lines.extend(asked.iter().rev().find_map(|inquiry| self.outcome_line(inquiry, node)));
        let replied_role = asked.iter().rev().find_map(|inquiry| self.role_in_reply(inquiry, node));
        if self.is_sentinel(node) {
            self.give_role(&mut actor, ActorKind::Sentinel);
        } else if let Some(kind) = replied_role {
            self.give_role(&mut actor, kind);
        }
        if let Some(report) = report
            && let Some(line) = report.lines.iter().find(|l| self.reported_node(l) == Some(node))
        {
            self.apply_report(&mut actor, line, report);
        }
        if actor.lines.is_empty() {
            actor.lines.push(Phrase::new(tr!("not asked", "还没问过"), Ink::Faint));
        }
        actor
    }

    /// Says what has come of a command at a node, if it has got there.
    fn outcome_line(&self, inquiry: &Inquiry, node: usize) -> Option<Phrase> {
        let outcome = self.outcome_at(inquiry, node)?;
        let time = format_clock(self.relative(inquiry.exchange.at));
        Some(match outcome {
            CommandStatus::Pending => {
                let forms = [
                    tr!("no reply since {time}", "{time} 起没有响应"),
                    tr!("no reply", "没有响应"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            CommandStatus::Refused => {
                let forms =
                    [tr!("unreachable at {time}", "{time} 时连不上"), tr!("unreachable", "连不上")];
                Phrase::of(forms, Ink::Bad)
            }
            CommandStatus::Done | CommandStatus::Failed => {
                let forms = [tr!("replied at {time}", "{time} 时有响应"), tr!("replied", "有响应")];
                Phrase::of(forms, Ink::Good)
            }
        })
    }

    fn give_role(&self, actor: &mut Actor, kind: ActorKind) {
        actor.kind = kind;
        actor.ink = Ink::Text;
        actor.role = match kind {
            ActorKind::Master => tr!("master", "主节点"),
            ActorKind::Sentinel => tr!("sentinel", "哨兵"),
            _ => tr!("replica", "从节点"),
        };
    }

    /// Adds what the report says about a node. Bad news goes before anything else.
    fn apply_report(&self, actor: &mut Actor, line: &NodeLine, report: &NodesReply) {
        let is_master = line.flags.has(NodeFlags::MASTER);
        self.give_role(actor, if is_master { ActorKind::Master } else { ActorKind::Replica });
        let master = report.lines.iter().find(|other| Some(other.name) == line.master);
        if let Some(master) = master.and_then(|master| self.reported_node(master)) {
            actor.lines.push(self.copy_line(master));
        }
        if !line.slots.is_empty() {
            let count = line.slots.iter().map(|(first, last)| u64::from(last - first) + 1).sum();
            actor.lines.push(self.slot_count(count));
        }
        for (flag, word) in [(NodeFlags::PFAIL, "PFAIL"), (NodeFlags::FAIL, "FAIL")] {
            if line.flags.has(flag) {
                actor.lines.insert(0, self.reported_flag(word, report));
            }
        }
    }

    fn reported_flag(&self, word: &str, report: &NodesReply) -> Phrase {
        let teller = self.name(report.by);
        let time = format_clock(self.relative(report.at));
        let forms = [
            tr!("{teller} said {word} at {time}", "{time} 时 {teller} 认为 {word}"),
            tr!("{teller} said {word}", "{teller} 曾认为 {word}"),
        ];
        Phrase::of(forms, Ink::Bad).or(word)
    }

    /// Returns the slot map of the latest reply that has one.
    fn reported_map(&self, asked: &[Inquiry], cue: &Cue) -> SlotMap {
        let latest = asked.iter().rev().find_map(|inquiry| self.map_in(inquiry));
        let mut map = latest.unwrap_or_else(|| self.unknown_map());
        map.marks = self.pointed_slots(cue);
        map.marks.extend(self.moved_mark(asked));
        map.lit = cue.has(&Pointer::Slots);
        map
    }

    fn map_in(&self, inquiry: &Inquiry) -> Option<SlotMap> {
        let teller = self.name(inquiry.node?);
        let ranges = self.claimed_ranges(&self.claims_in(inquiry)?);
        let time = format_clock(self.relative(inquiry.exchange.at));
        let title = tr!("{teller} at {time}", "{teller}，{time}");
        Some(SlotMap { title, ranges, marks: Vec::new(), lit: false })
    }

    fn unknown_map(&self) -> SlotMap {
        let unknown = tr!(
            "unknown until a node answers CLUSTER NODES or SLOTS",
            "未知：向某个节点发 CLUSTER NODES 或 SLOTS 才能看到"
        );
        let ranges = vec![all_slots(Fill::Unknown, Span::new(unknown, Ink::Faint))];
        SlotMap { title: String::new(), ranges, marks: Vec::new(), lit: false }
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
            let fill = if has_failed { Fill::Unserved } else { Fill::Served };
            let ink = owner.map_or(Ink::Text, |node| Ink::Node(node % SHARD_COLOURS));
            ranges.push(SlotRange { first, last, fill, owner: Span::new(name, ink) });
            next = last + 1;
        }
        if next < SLOTS {
            ranges.push(self.believed_range(next, SLOTS - 1, None));
        }
        ranges
    }
}
