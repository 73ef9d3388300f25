//! One slot under a magnifier, between its neighbours.

use super::labels::{KEY_SIGN, key_name};
use super::map::MovingSlot;
use super::{Fill, LensCell, LensPart, Phrase, Scene, SlotLens, SlotMap, Span};
use crate::player::ink::Ink;
use engine::base::{Id, tr};
use engine::trace::HostId;
use slot::SLOTS;

/// The number of slots on each side of the subject.
const NEIGHBOURS: u16 = 8;
/// Further keys of a node are only counted.
const NAMED_KEYS: usize = 2;

impl Scene<'_> {
    /// Magnifies the slot that is pointed at, or else the one that is moving.
    pub(super) fn lens(&self, maps: &[SlotMap]) -> Option<SlotLens> {
        let (actual, believed) = maps.split_first()?;
        let moving = self.moving_slots();
        let pointed = actual.marks.iter().find(|mark| mark.lit).map(|mark| mark.slot);
        let slot = pointed.or(moving.first().map(|it| it.slot))?;
        let belief = believed.iter().find(|map| map.lit);
        let mut cells = Vec::new();
        for near in slot.saturating_sub(NEIGHBOURS)..SLOTS.min(slot + NEIGHBOURS + 1) {
            let range = actual.range_of(near);
            let believed = belief.map(|map| map.range_of(near)).map(|it| match it.fill {
                Fill::Stale => Span::new(format!("≠ {}", it.owner.text), Ink::Warn),
                _ => it.owner.clone(),
            });
            cells.push(LensCell {
                slot: near,
                owner: range.owner.clone(),
                fill: range.fill,
                believed,
            });
        }
        let moving = moving.into_iter().find(|it| it.slot == slot);
        let owner = self.shard_for(slot).map(|shard| self.shards()[shard].master);
        let holders = moving.as_ref().map_or(Vec::from_iter(owner), |it| vec![it.from, it.to]);
        Some(SlotLens {
            name: tr!("Slot {slot}", "槽 {slot}"),
            title: moving.map(|moving| self.describe_move(&moving)),
            slot,
            cells,
            parts: holders.into_iter().map(|node| self.lens_part(node, slot)).collect(),
            believer: belief.map_or(String::new(), |map| map.title.clone()),
        })
    }

    fn keys_in_slot(&self, node: usize, slot: u16) -> usize {
        let server = self.world.server(HostId::new(node));
        server.map_or(0, |server| server.db.count_in_slot(slot) as usize)
    }

    fn describe_move(&self, &MovingSlot { slot, from, to }: &MovingSlot) -> Phrase {
        let left = self.keys_in_slot(from, slot);
        let is_taken = self.shard_for(slot).is_some_and(|shard| self.shards()[shard].master == to);
        let [from, to] = [from, to].map(|node| self.name(node));
        if is_taken {
            let short = tr!("belongs to {to}", "已属于 {to}");
            let long = tr!(
                "{short}, but is still marked as migrating on {from}",
                "{short}，但 {from} 上仍标记为迁出中"
            );
            return Phrase::of([long, short], Ink::Warn);
        }
        // The keys on the target say nothing about the progress, because new keys are written
        // there.
        let short = tr!("is moving from {from} to {to}", "正从 {from} 迁往 {to}");
        let long = tr!("{short} · keys left to move: {left}", "{short} · 还有 {left} 个键要迁");
        Phrase::of([long, short], Ink::Warn)
    }

    fn lens_part(&self, node: usize, slot: u16) -> LensPart {
        let count = self.keys_in_slot(node, slot);
        let named = if count > NAMED_KEYS { NAMED_KEYS - 1 } else { count };
        let mut keys = Vec::new();
        for key in self.world.keys_of_slot(HostId::new(node), slot, named) {
            keys.push(format!("{KEY_SIGN} {}", key_name(key.as_bytes())));
        }
        match count - named {
            0 if count == 0 => keys.push(tr!("no keys", "没有键")),
            0 => {}
            more => keys.push(tr!("and {more} more", "另有 {more} 个")),
        }
        LensPart { holder: Span::new(self.name(node), self.colour(node)), keys }
    }
}
