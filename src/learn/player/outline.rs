//! What the player knows about a scenario besides its plan: how it has been changed, and what it
//! asks the reader.

use super::ink::Ink;
use super::stage::Span;
use engine::base::{Dur, SimTime, tr};
use engine::check::recovery::RunLength;
use engine::world::{plan::Plan, time_travel::Timeline};
use scenario::{Question, Scenario, run_length, steps};

/// An answer follows its question by this time, so that the clock alone says which one is shown.
const ANSWER_DELAY: Dur = Dur::us(1);

#[derive(Clone, Debug)]
pub(crate) struct Outline {
    /// Whether nothing happens unless the user acts. Such a run has no end.
    pub is_sandbox: bool,
    /// The end of the script, counted from the formation of the deployment.
    pub end: Dur,
    pub length: RunLength,
    /// The seed of the run that the narration and the questions describe.
    written_seed: u64,
    settings: Vec<String>,
    questions: Vec<Question>,
    is_narrated: bool,
}

impl Outline {
    pub fn of(scenario: &Scenario) -> Outline {
        let settings = Vec::from_iter(scenario.settings.iter().filter_map(|it| it.parse().ok()));
        Outline {
            end: scenario.script.over(),
            length: run_length(&scenario.source.text, &settings),
            settings: scenario.settings.clone(),
            questions: scenario.questions.clone(),
            ..Outline::of_plan(&scenario.plan, scenario.seed)
        }
    }

    pub fn of_plan(plan: &Plan, seed: u64) -> Outline {
        Outline {
            is_sandbox: plan.steps.is_empty(),
            end: estimated_end(plan),
            length: RunLength::Fixed,
            written_seed: seed,
            settings: Vec::new(),
            questions: Vec::new(),
            is_narrated: true,
        }
    }

    /// Returns the outline for a screen that shows neither narration nor questions.
    pub fn without_narration(&self) -> Outline {
        Outline { is_narrated: false, ..self.clone() }
    }

    /// Returns the seed and the changed settings, for the header. A sandbox omits its usual seed.
    pub fn changes(&self, seed: u64) -> Vec<Span> {
        let mut spans = Vec::new();
        let is_own_seed = seed == self.written_seed;
        if !self.is_sandbox || !is_own_seed {
            let ink = if is_own_seed { Ink::Faint } else { Ink::Accent };
            spans.push(Span::new(tr!("seed {seed}", "种子 {seed}"), ink));
        }
        for setting in &self.settings {
            spans.push(Span::new(setting, Ink::Accent));
        }
        spans
    }

    /// Whether the run up to `time` is the one that the scenario's author described.
    pub fn is_as_written(&self, timeline: &Timeline, time: SimTime) -> bool {
        let mut earlier = timeline.actions().iter().take_while(|(at, _)| *at <= time);
        self.is_narrated
            && self.settings.is_empty()
            && timeline.world().seed == self.written_seed
            && !earlier.any(|(_, action)| steps::changes(action))
    }

    /// Returns the questions about this run, each with the time at which it is asked and the time
    /// at which it is answered.
    pub fn questions(&self, timeline: &Timeline) -> Vec<TimedQuestion<'_>> {
        let Some(formed) = timeline.formed_at() else { return Vec::new() };
        let mut timed: Vec<TimedQuestion<'_>> = Vec::new();
        for question in &self.questions {
            let free = timed.last().map_or(formed, |last| last.answered + ANSWER_DELAY);
            let asked = free.max(formed + question.at);
            if self.is_as_written(timeline, asked) {
                timed.push(TimedQuestion { question, asked, answered: asked + ANSWER_DELAY });
            }
        }
        timed
    }

    /// Returns the first question or answer after `time`. Playback pauses there.
    pub fn next_pause(&self, timeline: &Timeline, time: SimTime) -> Option<SimTime> {
        let questions = self.questions(timeline);
        questions.iter().flat_map(|it| [it.asked, it.answered]).find(|at| *at > time)
    }
}

/// Estimates when a scenario ends: the time of its last step, plus time to recover from it.
fn estimated_end(plan: &Plan) -> Dur {
    let last = plan.steps.iter().map(|s| s.at).max().unwrap_or_default();
    let timeout = plan.nodes.iter().map(|n| n.conf.cluster_node_timeout).max().unwrap_or(0);
    last + Dur::ms(2 * timeout) + Dur::secs(5)
}

pub(crate) struct TimedQuestion<'a> {
    pub question: &'a Question,
    pub asked: SimTime,
    pub answered: SimTime,
}
