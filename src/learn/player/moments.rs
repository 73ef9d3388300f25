//! The moments that matter in a run, between which Enter moves.

use super::failovers::detection_times;
use super::{outline::Outline, stage::RunMoment};
use engine::base::{Dur, SimTime};
use engine::world::plan::Action;
use scenario::steps;

/// What happens within this time is one moment, such as a request for votes and its result.
const INSTANT: Dur = Dur::ms(250);

impl RunMoment<'_> {
    /// Returns the first moment after the present or, if there is none, the `end` of the run.
    /// Returns `None` if the run must be simulated further to tell.
    pub fn next_moment(self, outline: &Outline, end: SimTime) -> Option<SimTime> {
        let now = self.timeline.now();
        let next = self.moments(outline).into_iter().find(|at| *at > now);
        let next = next.unwrap_or(end.max(now));
        (self.timeline.known_to() >= end.min(next + INSTANT)).then_some(next)
    }

    /// Returns the last moment before the present, or else the beginning of the run.
    pub fn previous_moment(self, outline: &Outline) -> SimTime {
        let now = self.timeline.now();
        let previous = self.moments(outline).into_iter().rfind(|at| *at < now);
        previous.or(self.timeline.formed_at()).unwrap_or_default()
    }

    /// Returns the known moments in order. Each is the end of its instant, so it shows the result.
    pub fn moments(self, outline: &Outline) -> Vec<SimTime> {
        let formed = self.timeline.formed_at().unwrap_or_default();
        let mut times = self.times_of_news(outline);
        times.retain(|at| *at >= formed);
        times.sort_unstable();
        let mut moments: Vec<SimTime> = Vec::new();
        let mut instant_began = None;
        for at in times {
            if instant_began.is_some_and(|began| at < began + INSTANT) {
                moments.pop();
            } else {
                instant_began = Some(at);
            }
            moments.push(at);
        }
        for question in outline.questions(self.timeline) {
            moments.extend([question.asked, question.answered]);
        }
        moments.sort_unstable();
        moments
    }

    fn times_of_news(self, outline: &Outline) -> Vec<SimTime> {
        let mut times = Vec::new();
        for (at, step) in self.timeline.world().step_times() {
            let matters = match step.action {
                Action::Say { .. } => outline.is_as_written(self.timeline, at),
                _ => steps::changes(&step.action),
            };
            if matters {
                times.push(at);
            }
        }
        let record = self.timeline.record().iter();
        times.extend(record.filter(|event| event.fact.is_turning_point()).map(|event| event.at));
        for failover in self.accounts.failovers(self.timeline) {
            let [suspected, failed] = detection_times(&failover);
            let is_false_alarm = failover.abandoned.is_some() && failed.is_none();
            if !is_false_alarm {
                times.extend(
                    [suspected, failed, failover.milestones.promoted].into_iter().flatten(),
                );
            }
        }
        let totals = self.accounts.known_totals(self.timeline);
        let outages = totals.outages.iter();
        times.extend(outages.filter(|span| span.is_over).map(|span| span.to));
        times.extend(totals.losses.iter().map(|lost| lost.at));
        times
    }
}
