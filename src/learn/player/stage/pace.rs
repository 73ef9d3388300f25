//! The pace of a failover. Each phase takes as long to watch as its caption takes to read, and its
//! events share that time. For that, the run is simulated a little ahead of what is shown.

use std::sync::Arc;

use super::{Scene, Situation};
use crate::player::speed::Speed;
use analysis::{EventKind, FailoverEvent, FailoverRecord};
use engine::base::{Dur, SimTime};
use engine::world::time_travel::Timeline;
use scenario::reading_time;

/// The wall-clock time for which a message stays visible. Most arrive within a millisecond.
const MESSAGE_SHOWN: Dur = Dur::ms(800);
/// The wall-clock time of a phase without a caption, and the most with one.
const SHORTEST_PHASE: Dur = Dur::secs(2);
const LONGEST_PHASE: Dur = Dur::secs(7);
/// The most wall-clock time in which the present moves on by a column.
const LONGEST_COLUMN: Dur = Dur::ms(850);
/// An event gets as much time as this many columns of the figure, besides those that lead to it.
const EVENT_COLUMNS: u64 = 2;
/// A failover is foreseen up to a multiple of the first time, plus the second.
const HORIZON_STEP: Dur = Dur::secs(10);
const HORIZON: Dur = Dur::secs(30);
/// How far beyond a promotion the first write is looked for.
pub(super) const FIRST_WRITE_FORESEEN: Dur = Dur::secs(2);
/// The most simulated time of one look ahead. It may find the promotion, and be the last.
const LOOK_AHEAD_STEP: Dur = Dur::secs(3);

/// How to play on from a moment of a failover.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pace {
    /// Its simulated time is that between the last event and the next.
    pub speed: Speed,
    /// The next event, from which on another speed holds.
    pub until: SimTime,
    /// The next change of the caption.
    pub next_phase: SimTime,
}

/// Returns when a command, or a sentinel's attempt, first begins between two times.
pub(crate) fn first_command(
    failovers: &[Arc<FailoverRecord>],
    after: SimTime,
    before: SimTime,
) -> Option<SimTime> {
    let first_of = |record: &Arc<FailoverRecord>| {
        let events = record.events_between(after, before).iter();
        let mut passed = events.filter(|event| after < event.at && event.at < before);
        passed.find(|event| is_sudden(record, event)).map(|event| event.at)
    };
    failovers.iter().filter_map(first_of).min()
}

/// Returns whether a promotion may follow this event at once, and without a warning.
fn is_sudden(record: &FailoverRecord, event: &FailoverEvent) -> bool {
    event.kind.is_command() || record.milestones.by_sentinels && event.kind.is_candidacy()
}

/// Simulates about `events` more events towards the time that [`Scene::foresight`] asks for, and
/// returns to the present.
pub(crate) fn look_ahead(timeline: &mut Timeline, until: SimTime, events: u64) {
    let now = timeline.now();
    let known = timeline.known_to();
    timeline.seek(known);
    timeline.seek_at_most(until.min(known + LOOK_AHEAD_STEP), events);
    timeline.seek(now);
}

impl Scene<'_> {
    /// Lets the messages that have just arrived stay visible for long enough at this speed.
    pub fn play_at(&mut self, speed: Speed) {
        self.message_time = speed.simulated_in(MESSAGE_SHOWN).min(MESSAGE_SHOWN);
    }

    /// Returns the time up to which the figure may know the future. That is the present, unless a
    /// failover is under way.
    pub(super) fn horizon(&self) -> SimTime {
        *self.derived.horizon.get_or_init(|| {
            let rounded = SimTime(self.now().0.next_multiple_of(HORIZON_STEP.0));
            if self.is_failing_over() { rounded + HORIZON } else { self.now() }
        })
    }

    fn is_failing_over(&self) -> bool {
        if self.world.formed_at.is_none() || !self.can_fail_over() {
            return false;
        }
        let is_missed = self.shards().iter().any(|shard| self.needs_replacing(shard.master));
        let has_just_moved = |record: &Arc<FailoverRecord>| {
            let is_promotion = |kind| kind == EventKind::Promotes && self.is_cluster();
            let mut recent =
                record.events_between(self.ago(FIRST_WRITE_FORESEEN), self.now()).iter();
            recent.any(|event| is_sudden(record, event) || is_promotion(event.kind))
        };
        is_missed && !self.is_stuck()
            || matches!(self.situation(), Situation::Won { .. } | Situation::Promoting { .. })
            || self.failovers.iter().any(has_just_moved)
    }

    /// Returns the time up to which the run must be simulated for this picture, if it is not yet.
    pub fn foresight(&self) -> Option<SimTime> {
        let mut needed = self.horizon();
        if needed <= self.timeline.known_to() {
            return None;
        }
        let ends =
            self.attempts().into_iter().map(|it| Some(it.promotion?.at + FIRST_WRITE_FORESEEN));
        let last_end = ends.collect::<Option<Vec<_>>>().and_then(|ends| ends.into_iter().max());
        if let Some(end) = last_end.filter(|end| *end > self.now()) {
            needed = needed.min(end);
        }
        (needed > self.timeline.known_to()).then_some(needed)
    }

    /// Returns `None` unless a failover is under way whose next event is known.
    pub fn pace(&self, has_caption: bool) -> Option<Pace> {
        if self.horizon() == self.now() {
            return None;
        }
        let spacing = self.usual_spacing()?;
        let stops = &spacing.stops;
        let around = spacing.around(self.now());
        let from = stops[around.start].at?;
        let until = stops[around.end].at?;
        let first = stops[..around.end].iter().rposition(|stop| stop.is_turn).unwrap_or(0);
        let mut known = (around.end..stops.len()).filter(|&index| stops[index].at.is_some());
        let last = known.clone().find(|&index| stops[index].is_turn).or(known.next_back())?;
        let weight = |end: usize| {
            let columns = u64::from(stops[end].x - stops[end - 1].x) + EVENT_COLUMNS;
            if stops[end].at > stops[end - 1].at { columns } else { 0 }
        };
        let phase_time = if has_caption { self.caption_time() } else { SHORTEST_PHASE };
        let whole: u64 = (first + 1..=last).map(weight).sum();
        let real = (phase_time.0 * weight(around.end)).checked_div(whole).filter(|&it| it > 0)?;
        let columns = u64::from(stops[around.end].x - stops[around.start].x).max(1);
        let speed =
            Speed { simulated: until.since(from).0, real: real.min(LONGEST_COLUMN.0 * columns) };
        Some(Pace { speed, until, next_phase: stops[last].at? })
    }

    fn caption_time(&self) -> Dur {
        let sentences = self.guide(None, None).sentences;
        let text = Vec::from_iter(sentences.into_iter().map(|it| it.text)).join(" ");
        reading_time(&text).clamp(SHORTEST_PHASE, LONGEST_PHASE)
    }
}
