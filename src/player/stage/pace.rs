//! The playback speed that suits the moment: slow for a vote, fast while nodes only wait.

use super::{Scene, Situation, failover::VoteRequest};
use crate::base::{Dur, SimTime};
use crate::player::speed::Speed;
use crate::scenario::lesson::shown::SPEEDS;
use crate::trace::Fact;
use crate::trace::phase::Phase;
use crate::world::probe::lanes::MarkKind;
use crate::world::timeline::Timeline;

/// The wall-clock time for which a message stays visible. Most arrive within a millisecond.
const MESSAGE_SHOWN: Dur = Dur::ms(800);
/// A vote that takes longer than this is not followed.
pub(super) const MAX_FLIGHT: Dur = Dur::ms(200);
/// The longest wall-clock time that a vote may take in slow motion.
const SLOW_VOTE: Dur = Dur::secs(10);
/// The simulated time for which playback stays slow after a failure is agreed on, and after a vote.
const AGREEMENT_SHOWN: Dur = Dur::ms(1500);
const VICTORY_SHOWN: Dur = Dur::us(300);
const AGREEMENT_SPEED: Speed = Speed { simulated: 2, real: 10 };
/// Speeds for votes, which are slower than any that the user can choose, as pairs of simulated
/// and real time.
const SLOWEST: [(u64, u64); 3] = [(1, 10_000), (2, 10_000), (5, 10_000)];

/// Returns the simulated time for which a message stays visible at this speed.
pub(crate) fn visible_time(speed: Speed) -> Dur {
    speed.simulated_in(MESSAGE_SHOWN).min(MESSAGE_SHOWN)
}

/// If a replica has asked for votes after `before`, goes back to that moment so that the vote can
/// be watched, and returns true.
pub(crate) fn rewind_to_vote(timeline: &mut Timeline, before: SimTime) -> bool {
    let record = timeline.record();
    let since = &record[record.partition_point(|event| event.at <= before)..];
    let mut passed = since.iter().take_while(|event| event.at <= timeline.now());
    let request = passed.find(|event| matches!(event.fact, Fact::ElectionStarted { .. }));
    let Some(at) = request.map(|event| event.at) else { return false };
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

impl Scene<'_> {
    /// Returns the speed for this moment, or `None` if any will do.
    pub fn speed(&self) -> Option<Speed> {
        if let Some(took) = self.vote_in_progress() {
            let is_fast_enough = |speed: &Speed| took <= speed.simulated_in(SLOW_VOTE);
            return SLOWEST.into_iter().chain(SPEEDS).map(Speed::from).find(is_fast_enough);
        }
        let agreed = self.failover().and_then(|f| f.end_of(Phase::Agreement));
        match self.situation() {
            Situation::Failed(_) if agreed > Some(self.ago(AGREEMENT_SHOWN)) => {
                Some(AGREEMENT_SPEED)
            }
            Situation::Silent(_) => Some(Speed::times(2)),
            Situation::Suspected(_)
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
        let end = won.map_or(limit, |mark| mark.at) + VICTORY_SHOWN;
        (self.now() < end).then(|| end.since(asked))
    }
}
