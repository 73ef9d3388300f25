//! The stops of a lesson, and their order.

use serde::{Deserialize, Serialize};

use engine::base::Dur;
use scenario::Lesson;
use support::Order as _;

/// A place at which the lesson waits for the learner. The numbers are indices of its texts,
/// questions and bugs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Stop {
    #[default]
    Goal,
    Say(usize),
    Ask(usize),
    Answer(usize),
    Keys,
    Dial,
    Bug(usize),
    Exercise,
    /// The result of an exercise that was drawn from the seed.
    Report,
    Summary,
    Notes,
    Commands,
}

#[derive(Clone, Copy)]
pub(super) struct ScheduledStop {
    pub stop: Stop,
    /// `None` unless the stop belongs to the lesson's own run.
    pub at: Option<Dur>,
}

/// The order of stops that have the same time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum StopOrder {
    /// The answer to an earlier question comes before the texts, which may give it away.
    Answer,
    Text,
    Keys,
    /// A question, and its answer if that is known immediately.
    Question,
    Last,
}

/// A stop in the lesson's own run.
struct TimedStop {
    at: Dur,
    order: StopOrder,
    stop: Stop,
}

pub(super) fn stops(lesson: &Lesson) -> Vec<ScheduledStop> {
    let mut all = vec![ScheduledStop { stop: Stop::Goal, at: Some(Dur::ZERO) }];
    for TimedStop { at, stop, .. } in timed_stops(lesson) {
        all.push(ScheduledStop { stop, at: Some(at) });
    }
    for stop in closing_stops(lesson) {
        all.push(ScheduledStop { stop, at: None });
    }
    all
}

fn timed_stops(lesson: &Lesson) -> Vec<TimedStop> {
    let mut timed = Vec::new();
    for (i, say) in lesson.says.iter().enumerate() {
        timed.push(TimedStop { at: say.at, order: StopOrder::Text, stop: Stop::Say(i) });
    }
    for (i, prediction) in lesson.predictions.iter().enumerate() {
        timed.push(TimedStop { at: prediction.at, order: StopOrder::Question, stop: Stop::Ask(i) });
        let is_immediate = prediction.until == prediction.at;
        let order = if is_immediate { StopOrder::Question } else { StopOrder::Answer };
        timed.push(TimedStop { at: prediction.until, order, stop: Stop::Answer(i) });
    }
    if let Some(keys) = &lesson.keys {
        let last = timed.iter().map(|other| other.at).max().unwrap_or_default();
        let order = if keys.at.is_some() { StopOrder::Keys } else { StopOrder::Last };
        timed.push(TimedStop { at: keys.at.unwrap_or(last), order, stop: Stop::Keys });
    }
    timed.order_by_key(|stop| (stop.at, stop.order));
    timed
}

/// Returns the stops that follow the lesson's own run.
fn closing_stops(lesson: &Lesson) -> Vec<Stop> {
    let mut rest = Vec::new();
    if lesson.dial.is_some() {
        rest.push(Stop::Dial);
    }
    rest.extend((0..lesson.bugs.len()).map(Stop::Bug));
    rest.push(Stop::Exercise);
    if lesson.draws_incident() {
        rest.push(Stop::Report);
    }
    rest.push(Stop::Summary);
    if !lesson.notes.is_empty() {
        rest.push(Stop::Notes);
    }
    if !lesson.commands.is_empty() {
        rest.push(Stop::Commands);
    }
    rest
}
