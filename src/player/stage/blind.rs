//! A stage that shows only what the learner has found out by asking the nodes.

use super::axis::time_marks;
use super::inquiry::{Inquiry, NodesReply, RepliedClaim};
use super::map::all_slots;
use super::{
    Actor, ActorKind, Cue, Fill, Phrase, Scene, SlotMap, SlotMark, SlotRange, Span, StageFrame,
    TimeAxis, format_clock,
};
use crate::base::{SimTime, localized, tr};
use crate::player::panels::Ink;
use crate::player::transcript::CommandStatus;
use crate::redis_output::{NodeFlags, NodeLine};
use crate::scenario::lesson::pointer::Pointer;
use crate::slot::SLOTS;

impl Scene<'_> {
    pub(super) fn blind_stage(&self, cue: &Cue) -> StageFrame {
        let asked = self.inquiries();
        let report = asked.iter().rev().find_map(Inquiry::nodes_reply);
        let actor = |node: usize| self.blind_actor(node, &asked, report.as_ref(), cue);
        let (sentinels, servers): (Vec<usize>, Vec<usize>) =
            self.node_hosts().partition(|&node| self.is_sentinel(node));
        // Two rows in the order of the plan, because columns by shard would give the roles away.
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

    /// Marks the slot that the latest MOVED has named.
    fn moved_mark(&self, asked: &[Inquiry]) -> Option<SlotMark> {
        let (slot, address) = Inquiry::latest_moved(asked)?;
        let owner = self.name(self.node_at(address)?);
        let text = tr!(self.lang, "slot {slot} is on {owner}", "槽 {slot} 在 {owner} 上");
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
        let last = asked.iter().rev().find_map(|it| Some((it, self.outcome_at(it, node)?)));
        if let Some((inquiry, outcome)) = last {
            actor.lines.push(self.outcome_line(outcome, inquiry.exchange.at));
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
        actor.kind = if is_master { ActorKind::Master } else { ActorKind::Replica };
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

    fn reported_map(&self, asked: &[Inquiry], cue: &Cue) -> SlotMap {
        let mut marks = self.pointed_slots(cue);
        marks.extend(self.moved_mark(asked));
        let lit = cue.has(&Pointer::Slots);
        let report = asked.iter().rev().find_map(|inquiry| {
            Some((inquiry.node?, inquiry.exchange.at, self.claims_in(inquiry)?))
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
