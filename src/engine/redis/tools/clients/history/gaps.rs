//! Measures for how long a client has gone without an acknowledged write to each shard.
//!
//! A slot counts with the shard that owns it at present, whatever the client's own map says.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::LONG_WAIT;
use crate::base::{Dur, NodeTime};

/// A client that has struggled for less than this is never stuck.
pub(crate) const LONG_STRUGGLE: Dur = Dur::secs(2);

/// A write that takes this long has found its shard out of service.
const HELD_UP: Dur = Dur::ms(50);

/// What kept a client from writing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Setback {
    /// Commands got errors.
    Failed,
    /// Commands waited for a connection or a reply.
    Waited,
    /// WAIT reported too few replicas.
    Unconfirmed,
    /// Commands went to a replica.
    ReadOnly,
}

/// The time from an acknowledged write, or from the first attempt, to the next acknowledgement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gap {
    pub from: NodeTime,
    pub to: NodeTime,
    pub is_over: bool,
    /// `None` if no write has failed or waited for long.
    pub struggle: Option<Struggle>,
}

impl Gap {
    /// Returns the gaps of a client that has begun at `start`, and lists its acknowledgements.
    pub(crate) fn between(
        start: NodeTime,
        acks: impl Iterator<Item = NodeTime> + Clone,
        now: NodeTime,
    ) -> impl Iterator<Item = Gap> {
        let starts = [start].into_iter().chain(acks.clone());
        let ends = acks.map(Some).chain([None]);
        starts.zip(ends).map(move |(from, next)| Gap {
            from,
            to: next.unwrap_or(now),
            is_over: next.is_some(),
            struggle: None,
        })
    }

    pub fn length(&self) -> Dur {
        self.to.since(self.from)
    }

    fn has_long_struggle(&self) -> bool {
        self.struggle.is_some_and(|it| it.to.since(it.from) >= LONG_STRUGGLE)
    }
}

/// The part of a gap in which a client tried to write, and was not just idle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Struggle {
    pub from: NodeTime,
    pub to: NodeTime,
    /// The one that has taken the most time. WAIT needs only a third of it.
    pub setback: Setback,
}

/// The shard of each slot after some slots have moved.
#[derive(Clone, Debug, Default)]
pub(crate) struct SlotMove {
    /// Empty outside a cluster, where all slots are in shard 0.
    pub shard_of_slot: Arc<Vec<u16>>,
    /// The shards that have gained or lost slots, and still have some.
    pub reshaped: Vec<u16>,
    pub emptied: Vec<u16>,
}

/// The gap that a shard is in.
#[derive(Clone, Copy, Debug, Default)]
struct OpenGap {
    /// `None` before the first write.
    since: Option<NodeTime>,
    /// Whether the shard's slots have changed since then. It may now have few of the client's keys
    /// or none, so there is no gap unless a write fails or is held up.
    is_reshaped: bool,
    /// Whether the last write succeeded. `None` before the first one.
    ok: Option<bool>,
    struggle: Option<Struggle>,
    last_setback: Option<Setback>,
    last_setback_at: NodeTime,
    /// The part of `struggle` that each [`Setback`] has taken.
    parts: [Dur; 4],
}

impl OpenGap {
    fn note_setback(&mut self, setback: Setback, began: NodeTime, now: NodeTime) {
        let first_failure = if now.since(began) < HELD_UP { now } else { began };
        let began = began.max(*self.since.get_or_insert(first_failure));
        let from = self.struggle.map_or(began, |struggle| struggle.from);
        let previous = self.last_setback_at.max(from);
        let now = now.max(previous);
        self.last_setback = Some(setback);
        self.last_setback_at = now;
        // Any client needs one more command to find out that its map is outdated, so the idle time
        // before the last one does not count.
        let to = previous + now.since(began.max(previous));
        self.parts[setback as usize] += to.since(self.struggle.map_or(from, |known| known.to));
        let [failed, waited, unconfirmed, read_only] = self.parts;
        let setback = if unconfirmed * 3 > to.since(from) {
            Setback::Unconfirmed
        } else if read_only > waited.max(failed) {
            Setback::ReadOnly
        } else if waited > failed {
            Setback::Waited
        } else {
            Setback::Failed
        };
        self.struggle = Some(Struggle { from, to, setback });
    }

    /// Notes a write that has been in flight since `began`.
    fn note_wait(&mut self, began: NodeTime, now: NodeTime) {
        if now.since(began) >= HELD_UP {
            self.since.get_or_insert(began);
            self.is_reshaped = false;
        }
        if now.since(began) >= LONG_WAIT {
            self.note_setback(Setback::Waited, began, now);
        }
    }

    /// Returns the gap so far. Dropped commands prolong the struggle of every shard.
    fn until(&self, now: NodeTime, last_drop: NodeTime) -> Option<Gap> {
        let from = self.since?;
        let struggle = match self.struggle {
            Some(struggle) => Some(Struggle { to: struggle.to.max(last_drop), ..struggle }),
            None if self.is_reshaped => return None,
            None if from < last_drop => {
                Some(Struggle { from, to: last_drop, setback: Setback::Waited })
            }
            None => None,
        };
        Some(Gap { from, to: now, is_over: false, struggle })
    }

    fn restart(&mut self, now: NodeTime) {
        self.since = Some(now);
        self.is_reshaped = false;
        self.struggle = None;
        self.parts = Default::default();
    }
}

#[derive(Clone, Debug, Default)]
pub struct Gaps {
    shard_of_slot: Arc<Vec<u16>>,
    shards: Vec<OpenGap>,
    /// The slots whose writes are redirected in vain, which can go on while the rest of their shard
    /// is served. Each gap reaches up to the slot's latest failure.
    broken_slots: BTreeMap<u16, Gap>,
    /// Of the gaps that are over: the longest, and those with a long struggle.
    longest: Option<Gap>,
    struggles: Vec<Gap>,
    /// When a command was last dropped.
    pub(super) last_drop: NodeTime,
}

impl Gaps {
    pub(crate) fn follow_slots(&mut self, moved: &SlotMove, now: NodeTime) {
        self.shard_of_slot = Arc::clone(&moved.shard_of_slot);
        for &shard in &moved.emptied {
            let open = std::mem::take(self.shard_mut(shard));
            self.close(open.until(now, self.last_drop));
        }
        for &shard in &moved.reshaped {
            let open = *self.shard_mut(shard);
            if open.struggle.is_none() {
                self.close(open.until(now, self.last_drop));
                self.shard_mut(shard).is_reshaped = true;
            }
        }
    }

    pub(crate) fn shard_of(&self, slot: u16) -> u16 {
        self.shard_of_slot.get(usize::from(slot)).copied().unwrap_or(0)
    }

    fn shard_mut(&mut self, shard: u16) -> &mut OpenGap {
        let shard = usize::from(shard);
        if self.shards.len() <= shard {
            self.shards.resize_with(shard + 1, OpenGap::default);
        }
        &mut self.shards[shard]
    }

    fn close(&mut self, gap: Option<Gap>) {
        let Some(gap) = gap.map(|gap| Gap { is_over: true, ..gap }) else { return };
        if self.longest.is_none_or(|longest| longest.length() < gap.length()) {
            self.longest = Some(gap);
        }
        if gap.has_long_struggle() {
            self.struggles.push(gap);
        }
    }

    /// Returns whether the writes in flight to the slot's shard can matter for its gap.
    pub(crate) fn depends_on_waits(&self, slot: u16, now: NodeTime) -> bool {
        let open = self.shards.get(usize::from(self.shard_of(slot))).copied().unwrap_or_default();
        let limit = if open.is_reshaped { HELD_UP } else { LONG_WAIT };
        open.since.is_none_or(|since| now.since(since) >= limit)
    }

    pub(crate) fn record_wait(&mut self, slot: u16, began: NodeTime, now: NodeTime) {
        self.shard_mut(self.shard_of(slot)).note_wait(began, now);
    }

    /// Records what has held up a write that `began` earlier.
    pub fn record_setback(&mut self, slot: u16, setback: Setback, began: NodeTime, now: NodeTime) {
        self.shard_mut(self.shard_of(slot)).note_setback(setback, began, now);
    }

    /// Records a failure that may concern only this slot.
    pub fn record_broken_slot(&mut self, slot: u16, began: NodeTime, now: NodeTime) {
        let mut known = self.broken_slots.remove(&slot);
        // A client that has not tried the slot for a while cannot tell that it was down meanwhile.
        self.close(known.take_if(|gap| gap.to + LONG_STRUGGLE < began));
        let last_ack = self.shard_mut(self.shard_of(slot)).since;
        let from = known.map_or(began.min(last_ack.unwrap_or(began)), |gap| gap.from);
        self.broken_slots.insert(slot, Gap { from, to: now, is_over: false, struggle: None });
    }

    /// Records whether a write has succeeded. Returns true if it is the first write to its shard,
    /// or if the result differs from the previous one.
    pub fn record_result(&mut self, slot: u16, ok: bool, began: NodeTime, now: NodeTime) -> bool {
        let shard = self.shard_of(slot);
        let open = *self.shard_mut(shard);
        if ok {
            let own = Gap { from: began, to: now, is_over: true, struggle: None };
            self.close(open.until(now, self.last_drop).or(Some(own)));
            self.shard_mut(shard).restart(now);
            if let Some(gap) = self.broken_slots.remove(&slot) {
                let to = if gap.to + LONG_STRUGGLE < began { gap.to } else { now };
                self.close(Some(Gap { to, ..gap }));
            }
        }
        self.shard_mut(shard).ok.replace(ok) != Some(ok)
    }

    /// Returns when and why the latest write to some shard has failed, if one has.
    pub fn current_failure(&self) -> Option<(NodeTime, Setback)> {
        let failing = self.shards.iter().filter(|open| open.ok == Some(false));
        let latest = failing.max_by_key(|open| open.last_setback_at)?;
        Some((latest.last_setback_at, latest.last_setback.unwrap_or(Setback::Failed)))
    }

    /// Returns the longest gap, those with a long struggle, and those that are not over. `waiting`
    /// has the slot and the start of each write in flight.
    pub fn notable(
        &self,
        waiting: impl Iterator<Item = (u16, NodeTime)>,
        now: NodeTime,
    ) -> Vec<Gap> {
        let mut gaps = self.clone();
        for (slot, began) in waiting {
            gaps.record_wait(slot, began, now);
        }
        let mut all = gaps.struggles;
        all.extend(self.longest);
        all.extend(gaps.shards.iter().filter_map(|open| open.until(now, self.last_drop)));
        for &gap in self.broken_slots.values() {
            all.push(Gap { is_over: gap.to + LONG_STRUGGLE < now, ..gap });
        }
        all
    }
}
