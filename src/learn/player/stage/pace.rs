//! The pace that suits the moment: slow for a vote, and with time to read each caption.

use serde::Serialize;

use super::{Scene, Situation, failover::VoteRequest};
use crate::base::{Dur, SimTime};
use crate::learn::player::speed::Speed;
use crate::scenario::lesson::shown::SPEEDS;
use crate::scenario::lesson::text::reading_time;
use crate::trace::Fact;
use crate::trace::phase::Phase;
use crate::trace::sentinel::Kind;
use crate::world::probe::lanes::MarkKind;
use crate::world::time_travel::Timeline;

/// The wall-clock time for which a message stays visible. Most arrive within a millisecond.
const MESSAGE_SHOWN: Dur = Dur::ms(800);
/// A vote that takes longer than this is not followed.
pub(super) const MAX_FLIGHT: Dur = Dur::ms(200);
/// The longest wall-clock time that a vote may take in slow motion.
const SLOW_VOTE: Dur = Dur::secs(5);
/// The simulated time for which playback stays slow after a failure is agreed on.
const AGREEMENT_SHOWN: Dur = Dur::ms(1500);
/// After this much of a silence, its caption has been read.
const LONG_SILENCE: Dur = Dur::secs(6);
/// A suspicion that follows another within this time begins no phase.
const SAME_SUSPICION: Dur = Dur::secs(1);
const AGREEMENT_SPEED: Speed = Speed { simulated: 2, real: 10 };
/// Speeds for votes, which are slower than any that the user can choose, as pairs of simulated
/// and real time.
const SLOWEST: [(u64, u64); 3] = [(1, 10_000), (2, 10_000), (5, 10_000)];

/// Returns the simulated time for which a message stays visible at this speed.
pub(crate) fn visible_time(speed: Speed) -> Dur {
    speed.simulated_in(MESSAGE_SHOWN).min(MESSAGE_SHOWN)
}

/// If a phase that may be shorter than a frame has begun after `before`, goes back to that moment
/// so that it can be watched, and returns true.
pub(crate) fn rewind_to_short_phase(timeline: &mut Timeline, before: SimTime) -> bool {
    let record = timeline.record();
    let (past, since) = record.split_at(record.partition_point(|event| event.at <= before));
    let mut recent = past.iter().rev().take_while(|event| event.at + SAME_SUSPICION > before);
    let is_suspected = recent.any(|event| matches!(event.fact, Fact::Pfail { .. }));
    let mut passed = since.iter().take_while(|event| event.at <= timeline.now());
    let first = passed.find(|event| match &event.fact {
        Fact::Sentinel(news) => matches!(news.event, Kind::Sdown | Kind::Odown | Kind::Elected),
        Fact::Pfail { .. } => !is_suspected,
        fact => matches!(fact, Fact::ElectionStarted { .. }),
    });
    let Some(at) = first.map(|event| event.at) else { return false };
    timeline.seek(at);
    look_ahead(timeline);
    true
}

/// If a vote may be on its way, simulates until it has arrived and goes back. The
/// stage needs both ends of a message to draw it.
pub(crate) fn look_ahead(timeline: &mut Timeline) {
    let now = timeline.now();
    let record = timeline.record();
    let recent = record[..record.partition_point(|event| event.at <= now)].iter().rev();
    let mut recent = recent.take_while(|event| event.at + MAX_FLIGHT > now);
    let sent = recent.find(|event| matches!(event.fact, Fact::ElectionStarted { .. }));
    if let Some(end) = sent.map(|event| event.at + MAX_FLIGHT)
        && timeline.known_to() < end
    {
        timeline.seek(end);
        timeline.seek(now);
    }
}

/// The caption of a phase of a failover. Playback does not leave it before it has been read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct PhaseCaption {
    /// The text without its numbers, which may change from frame to frame.
    pub wording: String,
    /// The wall-clock time that it takes to read.
    pub reading_ms: u64,
}

impl Scene<'_> {
    /// Returns `None` unless a failover is under way.
    pub fn phase_caption(&self) -> Option<PhaseCaption> {
        let situation = self.situation();
        let is_under_way =
            situation.victim().is_some() || matches!(situation, Situation::Won { .. });
        if !is_under_way || self.is_stuck() {
            return None;
        }
        let sentences = self.guide(None, None).sentences;
        let text = Vec::from_iter(sentences.into_iter().map(|it| it.text)).join(" ");
        Some(PhaseCaption {
            wording: text.replace(char::is_numeric, ""),
            reading_ms: reading_time(&text).as_ms(),
        })
    }

    /// Returns the speed for this moment, or `None` if any will do.
    pub fn speed(&self) -> Option<Speed> {
        if let Some(took) = self.vote_in_progress() {
            // The last tenth passes at once, with the instant in which the result spreads.
            if self.now().since(self.latest_vote_request()?.at) * 10 > took * 9 {
                return Some(Speed::REAL_TIME);
            }
            let is_fast_enough = |speed: &Speed| took <= speed.simulated_in(SLOW_VOTE);
            return SLOWEST.into_iter().chain(SPEEDS).map(Speed::from).find(is_fast_enough);
        }
        let is_long = self.failover().is_some_and(|it| it.began < self.ago(LONG_SILENCE));
        let agreed = self.failover().and_then(|f| f.end_of(Phase::Agreement));
        match self.situation() {
            Situation::Failed(_) if agreed > Some(self.ago(AGREEMENT_SHOWN)) => {
                Some(AGREEMENT_SPEED)
            }
            Situation::Silent(_) if is_long => Some(Speed::times(3)),
            Situation::Silent(_)
            | Situation::Promoting { .. }
            | Situation::Suspected(_)
            | Situation::Failed(_)
            | Situation::Voting { .. }
            | Situation::Won { .. } => Some(Speed::REAL_TIME),
            _ => None,
        }
    }

    /// If the masters of a cluster are voting, returns how long the whole vote takes.
    pub(super) fn vote_in_progress(&self) -> Option<Dur> {
        let VoteRequest { candidate, at: asked } = self.latest_vote_request()?;
        if self.is_sentinel(candidate) {
            return None;
        }
        let limit = asked + MAX_FLIGHT;
        let mut marks = self.lanes.lanes[candidate].marks.iter();
        let won = marks.find(|m| m.kind == MarkKind::Won && (asked..=limit).contains(&m.at));
        let end = won.map_or(limit, |mark| mark.at);
        (self.now() < end).then(|| end.since(asked))
    }
}
