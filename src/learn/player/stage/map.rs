//! The slot map: who owns each range of slots, and whether it is served.

use super::{
    Cue, Fill, LandedWrite, PartTitle, Phrase, Scene, SlotMap, SlotMark, SlotRange, Span,
    StageFrame,
};
use crate::player::ink::Ink;
use engine::base::{Dur, Id, tr};
use engine::trace::HostId;
use engine::world::probe::view::{Observer, Process, SlotRun};
use scenario::Pointer;
use slot::{SLOTS, key_slot};

/// A write stays on the map for this long, unless this many newer ones displace it.
const WRITE_SHOWN: Dur = Dur::ms(600);
const MAX_WRITES: usize = 60;

/// On a small screen, fewer slots have no room for a name.
const NARROW_RANGE: u16 = 1024;
const FEW_RANGES: usize = 8;

/// The first slot that a node is migrating to another.
pub(super) struct MovingSlot {
    pub slot: u16,
    pub from: usize,
    pub to: usize,
}

impl Scene<'_> {
    pub(super) fn maps(&self, cue: &Cue) -> Vec<SlotMap> {
        if !self.is_cluster() {
            return Vec::new();
        }
        let mut maps = self.maps_of_sides();
        if maps.is_empty() {
            maps.push(plain_map(String::new(), self.actual_ranges()));
        }
        maps[0].marks = self.slot_marks(cue);
        maps[0].lit = cue.has(&Pointer::Slots);
        let believed = Vec::from_iter(cue.pointers.iter().filter_map(|it| self.pointed_map(it)));
        if !believed.is_empty() {
            maps.truncate(1);
            maps[0].title = tr!("actual", "实际");
            maps[0].ranges = self.actual_ranges();
        }
        maps.extend(believed);
        maps
    }

    fn actual_ranges(&self) -> Vec<SlotRange> {
        if self.world.servers().next().is_none() {
            let down = tr!("no node is running", "没有节点在运行");
            return vec![all_slots(Fill::Unserved, Span::new(down, Ink::Bad))];
        }
        let is_served = |run: &SlotRun, owner: usize| {
            self.is_serving(owner) && (!self.is_unserved(run) || self.is_reached_by_some(owner))
        };
        self.view.slots.iter().map(|run| self.range(run, is_served)).collect()
    }

    fn is_serving(&self, master: usize) -> bool {
        self.node(master).process == Process::Up && !self.refuses_writes(master)
    }

    fn range(&self, run: &SlotRun, is_served: impl Fn(&SlotRun, usize) -> bool) -> SlotRange {
        let mut range = self.believed_range(run.first, run.last, run.owner);
        if run.owner.is_some_and(|owner| self.is_node(owner) && !is_served(run, owner)) {
            range.fill = Fill::Unserved;
        }
        range
    }

    /// Returns the sides of a partition that have a map of their own, the main one first.
    fn sides_with_maps(&self) -> Vec<(&[usize], usize)> {
        let mut sides = Vec::new();
        for side in self.sides().iter() {
            let running =
                side.iter().copied().filter(|&it| self.is_node(it) && self.is_responsive(it));
            let owns_slots = |node: usize| self.is_master(node) && self.node(node).slots > 0;
            let has_client = side.iter().any(|host| self.client_hosts().contains(host));
            match running.min_by_key(|&node| (!owns_slots(node), node)) {
                Some(node) if owns_slots(node) || has_client => sides.push((&side[..], node)),
                _ if sides.is_empty() => break,
                _ => {}
            }
        }
        if sides.len() > 1 { sides } else { Vec::new() }
    }

    /// Returns what each side of a partition believes, and can serve.
    fn maps_of_sides(&self) -> Vec<SlotMap> {
        let mut maps = Vec::new();
        for (side, speaker) in self.sides_with_maps() {
            let runs = self.world.view(Observer::Node(HostId::new(speaker))).slots;
            let is_served = |_: &SlotRun, owner| side.contains(&owner) && self.is_serving(owner);
            let name = self.name(speaker);
            let title = tr!("{name}'s side", "{name} 一侧");
            maps.push(plain_map(
                title,
                runs.iter().map(|run| self.range(run, is_served)).collect(),
            ));
        }
        maps
    }

    /// Returns the latest writes, each on the map of its client's side.
    pub(super) fn landed_writes(&self, maps: &[SlotMap]) -> Vec<LandedWrite> {
        let sides = if maps.iter().skip(1).any(|map| map.lit) {
            Vec::new()
        } else {
            self.sides_with_maps()
        };
        let mut landed = Vec::new();
        // Failures from before a promotion would contradict the new owner.
        let promoted = self.failover().filter(|it| it.winner.is_some()).map(|it| it.promoted);
        for write in self.writes_since(self.ago(WRITE_SHOWN).max(promoted.unwrap_or_default())) {
            let map = sides.iter().position(|(side, _)| side.contains(&write.client)).unwrap_or(0);
            let Some((slot, shown)) = write.slot.zip(maps.get(map)) else { continue };
            // A success from before the fault would contradict the hatching.
            if !write.succeeded() || shown.range_of(slot).fill == Fill::Served {
                landed.push(LandedWrite { map, slot, failed: !write.succeeded() });
            }
        }
        landed.split_off(landed.len().saturating_sub(MAX_WRITES))
    }

    /// Names the map, and explains the signs that are on it.
    pub(super) fn map_title(&self, stage: &StageFrame) -> Option<PartTitle> {
        let has = |fill| stage.maps.iter().flat_map(|map| &map.ranges).any(|it| it.fill == fill);
        let mut notes = Vec::new();
        if stage.maps.len() > 1 && stage.wall.is_some() && !stage.maps[1].lit {
            notes.push(tr!("each side has its own map", "每一侧都有自己的映射表"));
        }
        if has(Fill::Stale) {
            notes.push(tr!("≠ is out of date", "≠ 表示已过时"));
        }
        if has(Fill::Unserved) {
            notes.push(tr!("hatched slots are not served", "斜线表示无法服务"));
        }
        if stage.writes.iter().any(|write| write.failed) {
            notes.push(tr!("× is a failed write", "× 是失败的写入"));
        } else if !stage.writes.is_empty() {
            notes.push(tr!("a dot is a write", "每个点是一次写入"));
        }
        let mut forms = vec![
            ["16,384".into()].iter().chain(&notes).cloned().collect::<Vec<String>>().join(" · "),
        ];
        forms.extend((1..=notes.len()).rev().map(|count| notes[..count].join(" · ")));
        let name = tr!("Hash slots", "哈希槽");
        self.is_cluster().then(|| PartTitle { name, note: Phrase::of(forms, Ink::Faint) })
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
            let [from, to] = [from, to].map(|node| self.name(node));
            let text = tr!("slot {slot}: {from} → {to}", "槽 {slot}：{from} → {to}");
            let label = Phrase::new(text, Ink::Warn).or(slot.to_string());
            match marks.iter_mut().find(|mark| mark.slot == slot) {
                Some(mark) => mark.label = label,
                None => marks.push(SlotMark { slot, label, lit: false }),
            }
        }
        if marks.is_empty() {
            marks.extend(self.followed_slot().or_else(|| self.sliver_mark()));
        }
        marks
    }

    /// Names a master whose range is too narrow for its name: that of the latest failover, or one
    /// of a few masters.
    fn sliver_mark(&self) -> Option<SlotMark> {
        let subject = self.story().and_then(|story| self.shard_of(story.attempt.victim));
        let is_few = self.view.slots.len() <= FEW_RANGES;
        self.view.slots.iter().find_map(|run| {
            let owner = run.owner.filter(|&owner| self.is_node(owner))?;
            let matters = is_few || subject.is_some_and(|shard| shard.master == owner);
            let text = format!("{}: {}–{}", self.name(owner), run.first, run.last);
            let label = Phrase::new(text, self.colour(owner)).or(self.name(owner));
            let mark = SlotMark { slot: run.first.midpoint(run.last), label, lit: false };
            let mut owned = self.view.slots.iter().filter(|other| other.owner == run.owner);
            let has_wide_range = owned.any(|it| it.last - it.first >= NARROW_RANGE);
            (matters && !has_wide_range).then_some(mark)
        })
    }

    pub(super) fn pointed_slots(&self, cue: &Cue) -> Vec<SlotMark> {
        let mut marks = Vec::new();
        for pointer in &cue.pointers {
            let slot = match pointer {
                Pointer::Slot(slot) => *slot,
                Pointer::Key(key) => key_slot(key.as_bytes()),
                _ => continue,
            };
            let label = Phrase::new(tr!("slot {slot}", "槽 {slot}"), Ink::Voice);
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

    /// Whether some client cannot write to any slot of the range.
    pub(super) fn is_unserved(&self, run: &SlotRun) -> bool {
        let unserved = &self.service.unserved;
        self.world.formed_at.is_some() && (run.first..=run.last).all(|slot| unserved.contains(slot))
    }

    /// Whether some clients can reach a master, and others cannot.
    fn is_reached_by_some(&self, master: usize) -> bool {
        let is_excluded = |client: usize| {
            self.service.cut_pairs.contains(&(HostId::new(client), HostId::new(master)))
        };
        self.client_hosts().any(is_excluded) && !self.client_hosts().all(is_excluded)
    }

    pub(super) fn believed_range(&self, first: u16, last: u16, owner: Option<usize>) -> SlotRange {
        let (fill, owner) = match owner.filter(|&owner| self.is_node(owner)) {
            Some(owner) => (Fill::Served, Span::new(self.name(owner), self.colour(owner))),
            None => (Fill::Unassigned, Span::new(tr!("no owner", "未分配"), Ink::Faint)),
        };
        SlotRange { first, last, fill, owner }
    }
}

fn plain_map(title: String, ranges: Vec<SlotRange>) -> SlotMap {
    SlotMap { title, ranges, marks: Vec::new(), lit: false }
}

/// Returns one range of all slots.
pub(super) fn all_slots(fill: Fill, owner: Span) -> SlotRange {
    SlotRange { first: 0, last: SLOTS - 1, fill, owner }
}
