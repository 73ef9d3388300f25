//! Measures how long a client could not write to each group of slots.
//!
//! An outage is the whole gap between two successful writes. A [`Struggle`] leaves out the time in
//! which the client did not try.

use crate::base::{Dur, NodeTime};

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

/// The part of a gap in which a client tried to write, and was not just idle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Struggle {
    pub from: NodeTime,
    pub to: NodeTime,
    pub is_over: bool,
    /// The one that has taken the most time. WAIT needs only a third of it.
    pub setback: Setback,
}

impl Struggle {
    pub fn length(&self) -> Dur {
        self.to.since(self.from)
    }
}

/// Tracks how long a group of slots has gone without a successful write.
#[derive(Clone, Copy, Debug, Default)]
struct Outage {
    last_ok: Option<NodeTime>,
    first_failure: Option<NodeTime>,
    longest: Dur,
    /// Whether the last write succeeded. `None` before the first one.
    ok: Option<bool>,
    /// The struggle since `last_ok`.
    struggle: Option<Struggle>,
    last_setback: Option<Setback>,
    last_setback_at: NodeTime,
    /// The part of `struggle` that each [`Setback`] has taken.
    parts: [Dur; 4],
    longest_struggle: Option<Struggle>,
}

impl Outage {
    fn note_setback(&mut self, setback: Setback, began: NodeTime, now: NodeTime) {
        let began = began.max(self.last_ok.unwrap_or(began));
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
        self.struggle = Some(Struggle { from, to, is_over: false, setback });
    }

    /// Returns the struggle since the last success. Dropped commands prolong that of every group.
    fn current_struggle(&self, last_drop: NodeTime) -> Option<Struggle> {
        if let Some(struggle) = self.struggle {
            return Some(Struggle { to: struggle.to.max(last_drop), ..struggle });
        }
        let from = self.last_ok.filter(|&at| at < last_drop)?;
        Some(Struggle { from, to: last_drop, is_over: false, setback: Setback::Waited })
    }

    fn end_struggle(&mut self, last_drop: NodeTime) {
        if let Some(struggle) = self.current_struggle(last_drop)
            && self.longest_struggle.is_none_or(|longest| longest.length() < struggle.length())
        {
            self.longest_struggle = Some(Struggle { is_over: true, ..struggle });
        }
        self.struggle = None;
        self.parts = Default::default();
    }
}

/// The outages of all groups. Each shard of the client's first slot map is a group.
#[derive(Clone, Debug, Default)]
pub struct Outages {
    groups: Vec<Outage>,
    /// When a command was last dropped.
    pub(super) last_drop: NodeTime,
}

impl Outages {
    /// The group of all slots while the client has no map. The first shard then takes it over.
    pub const INITIAL_GROUP: u16 = 0;

    /// Keeps the failures before the first map from counting as an outage of the first shard.
    pub fn start_groups(&mut self) {
        if let Some(all) = self.groups.get_mut(usize::from(Self::INITIAL_GROUP)) {
            all.first_failure = None;
        }
    }

    /// Records what has held up a write that `began` earlier.
    pub fn record_setback(&mut self, group: u16, setback: Setback, began: NodeTime, now: NodeTime) {
        self.outage_mut(group).note_setback(setback, began, now);
    }

    fn outage_mut(&mut self, group: u16) -> &mut Outage {
        let group = usize::from(group);
        if self.groups.len() <= group {
            self.groups.resize_with(group + 1, Outage::default);
        }
        &mut self.groups[group]
    }

    /// Returns when and why the latest write to some group has failed, if one has.
    pub fn current_failure(&self) -> Option<(NodeTime, Setback)> {
        let failing = self.groups.iter().filter(|outage| outage.ok == Some(false));
        let latest = failing.max_by_key(|outage| outage.last_setback_at)?;
        Some((latest.last_setback_at, latest.last_setback.unwrap_or(Setback::Failed)))
    }

    /// Returns the longest struggle of any group. `waiting` has the group and the start of each
    /// write that has been in flight for long.
    pub fn longest_struggle(
        &self,
        waiting: impl Iterator<Item = (u16, NodeTime)>,
        now: NodeTime,
    ) -> Option<Struggle> {
        let mut outages = self.groups.clone();
        for (group, began) in waiting {
            if let Some(outage) = outages.get_mut(usize::from(group)) {
                outage.note_setback(Setback::Waited, began, now);
            }
        }
        let both =
            |outage: &Outage| [outage.longest_struggle, outage.current_struggle(self.last_drop)];
        outages.iter().flat_map(both).flatten().max_by_key(Struggle::length)
    }

    /// Records whether a write to a group of slots succeeded. Returns true if it is the first write
    /// to the group, or if the result differs from the previous one.
    pub fn record_availability(&mut self, group: u16, ok: bool, now: NodeTime) -> bool {
        let last_drop = self.last_drop;
        let outage = self.outage_mut(group);
        if ok {
            outage.end_struggle(last_drop);
            if let Some(last) = outage.last_ok.or(outage.first_failure) {
                outage.longest = outage.longest.max(now.since(last));
            }
            outage.last_ok = Some(now);
        } else {
            outage.first_failure.get_or_insert(now);
        }
        outage.ok.replace(ok) != Some(ok)
    }

    /// Returns the longest period that any group of slots went without a successful write. If a
    /// group never had one, the period begins with its first failure.
    pub fn longest(&self, now: NodeTime) -> Dur {
        let open = |outage: &Outage| {
            outage.last_ok.or(outage.first_failure).map_or(Dur::ZERO, |at| now.since(at))
        };
        self.groups.iter().map(|outage| outage.longest.max(open(outage))).max().unwrap_or_default()
    }
}
