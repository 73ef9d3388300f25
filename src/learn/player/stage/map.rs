//! The slot map: who owns each range of slots, and whether it is served.

use super::{Cue, Fill, Phrase, Scene, SlotMap, SlotMark, SlotRange};
use crate::base::{Id, localized, tr};
use crate::learn::player::{panels::Ink, words};
use crate::scenario::lesson::pointer::Pointer;
use crate::service::Reason;
use crate::slot::{SLOTS, key_slot};
use crate::trace::HostId;
use crate::world::probe::view::{Process, SlotRun};

/// The first slot that a node is migrating to another.
pub(super) struct MovingSlot {
    pub slot: u16,
    pub from: usize,
    pub to: usize,
}

/// How the owner of a range serves it.
enum RangeService {
    Serving,
    NotUp(Process),
    Refusing,
    ContestedBy(usize),
    /// Some clients can reach the owner, but this one cannot.
    NotFor(usize),
    /// The owner is behind a wall.
    CutOff,
    /// The owner is on the main side, but clients cannot reach it.
    OutOfReach,
    NoWrites,
}

impl Scene<'_> {
    pub(super) fn maps(&self, cue: &Cue) -> Vec<SlotMap> {
        if !self.is_cluster() {
            return Vec::new();
        }
        let ranges = if self.world.servers().next().is_some() {
            self.view.slots.iter().map(|run| self.actual_range(run)).collect()
        } else {
            let down = tr!(self.lang, "no node is running", "没有节点在运行");
            vec![all_slots(Fill::Unserved, Phrase::new(down, Ink::Bad))]
        };
        let believed = Vec::from_iter(cue.pointers.iter().filter_map(|it| self.pointed_map(it)));
        let title =
            if believed.is_empty() { String::new() } else { tr!(self.lang, "actual", "实际") };
        let marks = self.slot_marks(cue);
        let mut maps = vec![SlotMap { title, ranges, marks, lit: cue.has(&Pointer::Slots) }];
        maps.extend(believed);
        maps
    }

    fn pointed_map(&self, pointer: &Pointer) -> Option<SlotMap> {
        match pointer {
            Pointer::BelievedMap(name) => {
                Some(SlotMap { lit: true, ..self.believed_map(self.host_named(name)?)? })
            }
            Pointer::View(node) => self.differing_map(node),
            _ => None,
        }
    }

    /// Marks the slots that are pointed at or moving, or else the slot of the latest write.
    fn slot_marks(&self, cue: &Cue) -> Vec<SlotMark> {
        let mut marks = self.pointed_slots(cue);
        for MovingSlot { slot, from, to } in self.moving_slots() {
            let from = self.name(from);
            let to = self.name(to);
            let forms = [
                tr!(
                    self.lang,
                    "slot {slot} is moving from {from} to {to}",
                    "槽 {slot} 正从 {from} 迁往 {to}"
                ),
                tr!(self.lang, "{slot}: {from} → {to}", "{slot}：{from} → {to}"),
            ];
            let label = Phrase::of(forms, Ink::Accent);
            match marks.iter_mut().find(|mark| mark.slot == slot) {
                Some(mark) => mark.label = label,
                None => marks.push(SlotMark { slot, label, lit: false }),
            }
        }
        if marks.is_empty() {
            marks.extend(self.followed_slot());
        }
        marks
    }

    pub(super) fn pointed_slots(&self, cue: &Cue) -> Vec<SlotMark> {
        let mut marks = Vec::new();
        for pointer in &cue.pointers {
            let slot = match pointer {
                Pointer::Slot(slot) => *slot,
                Pointer::Key(key) => key_slot(key.as_bytes()),
                _ => continue,
            };
            let label = Phrase::new(tr!(self.lang, "slot {slot}", "槽 {slot}"), Ink::Voice);
            marks.push(SlotMark { slot, label: label.or(slot.to_string()), lit: true });
        }
        marks
    }

    pub(super) fn moving_slots(&self) -> Vec<MovingSlot> {
        let moving = |from: usize| {
            let (slot, to) = self.world.bus(HostId::new(from))?.migrating_to.first_key_value()?;
            Some(MovingSlot { slot: *slot, from, to: self.world.names.owner(*to)?.index() })
        };
        self.node_hosts().filter_map(moving).collect()
    }

    fn range_service(&self, run: &SlotRun, owner: usize) -> RangeService {
        let process = self.node(owner).process;
        if process != Process::Up {
            RangeService::NotUp(process)
        } else if self.is_refusing(owner) {
            RangeService::Refusing
        } else if let Some(rival) = self.other_claimant(owner, run.first) {
            RangeService::ContestedBy(rival)
        } else if let Some(client) = self.excluded_client(owner) {
            RangeService::NotFor(client)
        } else if self.is_unserved(run) {
            match self.service.reason_of(HostId::new(owner)) {
                Some(Reason::CutOff) if self.is_cut_off(owner) => RangeService::CutOff,
                Some(Reason::CutOff) => RangeService::OutOfReach,
                _ => RangeService::NoWrites,
            }
        } else {
            RangeService::Serving
        }
    }

    fn actual_range(&self, run: &SlotRun) -> SlotRange {
        let Some(owner) = run.owner else { return self.believed_range(run.first, run.last, None) };
        let service = self.range_service(run, owner);
        let is_served = match service {
            RangeService::Serving | RangeService::NotFor(_) => true,
            RangeService::ContestedBy(_) => {
                !self.is_unserved(run) || self.excluded_client(owner).is_some()
            }
            _ => false,
        };
        let (fill, ink) =
            if is_served { (Fill::Served, self.colour(owner)) } else { (Fill::Unserved, Ink::Bad) };
        let label = Phrase::of(self.range_labels(owner, service), ink);
        SlotRange { first: run.first, last: run.last, fill, label }
    }

    /// Returns the forms of a range's label, longest first.
    fn range_labels(&self, owner: usize, service: RangeService) -> Vec<String> {
        let name = self.name(owner).to_string();
        match service {
            RangeService::Serving => vec![name],
            RangeService::NotUp(process) => {
                let state = if process.is_down() {
                    localized("down", "宕机")
                } else {
                    words::process(process)
                };
                vec![format!("{name} {}", state.get(self.lang)), format!("✗ {name}")]
            }
            RangeService::Refusing => vec![
                tr!(self.lang, "{name} not serving", "{name} 不提供服务"),
                tr!(self.lang, "{name} refuses", "{name} 拒绝"),
                name,
            ],
            RangeService::ContestedBy(rival) => self.rival_claims(owner, rival),
            RangeService::NotFor(client) => {
                let client = self.name(client);
                vec![
                    tr!(self.lang, "{name}, but not for {client}", "{name}，但 {client} 连不上"),
                    name,
                ]
            }
            RangeService::CutOff => vec![tr!(self.lang, "{name} cut off", "{name} 已断开"), name],
            RangeService::OutOfReach => {
                vec![tr!(self.lang, "{name} out of reach", "连不上 {name}"), name]
            }
            RangeService::NoWrites => {
                vec![tr!(self.lang, "{name} takes no writes", "{name} 不接受写入"), name]
            }
        }
    }

    /// Whether some client cannot write to any slot of the range.
    pub(super) fn is_unserved(&self, run: &SlotRun) -> bool {
        let unserved = &self.service.unserved;
        self.world.formed_at.is_some() && (run.first..=run.last).all(|slot| unserved.contains(slot))
    }

    /// Returns a client that cannot reach a master, if others can.
    fn excluded_client(&self, master: usize) -> Option<usize> {
        let is_excluded = |client: &usize| {
            self.service.cut_pairs.contains(&(HostId::new(*client), HostId::new(master)))
        };
        if self.client_hosts().all(|client| is_excluded(&client)) {
            return None;
        }
        self.client_hosts().find(is_excluded)
    }

    fn rival_claims(&self, owner: usize, rival: usize) -> Vec<String> {
        let epoch = self.node(owner).epoch;
        let rival_epoch = self.node(rival).epoch;
        let owner = self.name(owner);
        let rival = self.name(rival);
        vec![
            tr!(
                self.lang,
                "{owner} in epoch {epoch}, {rival} in epoch {rival_epoch}",
                "{owner} 在纪元 {epoch}，{rival} 在纪元 {rival_epoch}"
            ),
            tr!(
                self.lang,
                "{owner} epoch {epoch}, {rival} epoch {rival_epoch}",
                "{owner} 纪元 {epoch}，{rival} 纪元 {rival_epoch}"
            ),
            tr!(self.lang, "{owner} or {rival}?", "{owner} 还是 {rival}？"),
            owner.into(),
        ]
    }

    /// Returns another running master that also claims the slot.
    fn other_claimant(&self, owner: usize, slot: u16) -> Option<usize> {
        let claims = |node: usize| {
            self.world.claimed(HostId::new(node)).is_some_and(|slots| slots.contains(slot))
        };
        let mut others = self.shard_of(owner)?.nodes.iter().copied();
        others.find(|&node| node != owner && self.is_master(node) && claims(node))
    }

    pub(super) fn believed_range(&self, first: u16, last: u16, owner: Option<usize>) -> SlotRange {
        match owner.filter(|&owner| self.is_node(owner)) {
            Some(owner) => {
                let label = Phrase::new(self.name(owner), self.colour(owner));
                SlotRange { first, last, fill: Fill::Served, label }
            }
            None => {
                let label = Phrase::new(tr!(self.lang, "no owner", "未分配"), Ink::Faint);
                SlotRange { first, last, fill: Fill::Unassigned, label }
            }
        }
    }
}

/// Returns one range of all slots.
pub(super) fn all_slots(fill: Fill, label: Phrase) -> SlotRange {
    SlotRange { first: 0, last: SLOTS - 1, fill, label }
}
