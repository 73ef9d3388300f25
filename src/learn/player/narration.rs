//! The scenario's own words: its narration and its questions.

use super::stage::{Guide, RunMoment, Scene, Span};
use super::{ink::Ink, outline::Outline};
use engine::base::{Dur, SimTime, tr};
use engine::service::Availability;
use engine::world::plan::Action;
use scenario::reading_time;

/// A line often announces what its own step does, so it outlasts the changes of this time.
const MIN_STAY: Dur = Dur::secs(2);

impl<'a> RunMoment<'a> {
    /// Returns the scenario's latest line, until it has been read or the deployment has changed.
    pub fn narration(self, outline: &Outline) -> Option<&'a str> {
        let now = self.timeline.now();
        if !outline.is_as_written(self.timeline, now) {
            return None;
        }
        let world = self.timeline.world();
        let lines = world.step_times().filter_map(|(at, step)| match &step.action {
            Action::Say { text } if at <= now => Some((at, text)),
            _ => None,
        });
        let (at, text) = lines.max_by_key(|(at, _)| *at)?;
        let text = world.plan.localized_text(text);
        let age = now.since(at);
        let is_shown = age < MIN_STAY || age < reading_time(text) && !self.has_changed_since(at);
        is_shown.then_some(text)
    }

    fn has_changed_since(self, time: SimTime) -> bool {
        let events = self.timeline.world().trace.events.iter().rev();
        let mut later = events.take_while(|event| event.at > time);
        let (_, availability) = self.accounts.service(self.timeline);
        later.any(|event| event.fact.is_landmark() || event.fact.is_suspicion())
            || last_change(&availability) > Some(time)
    }

    /// Returns the question that the run has paused at, with its choices or with its answer.
    pub fn question(self, outline: &Outline) -> Option<Vec<Span>> {
        let now = self.timeline.now();
        let questions = outline.questions(self.timeline);
        let timed = questions.iter().find(|it| (it.asked..=it.answered).contains(&now))?;
        let plan = &self.timeline.world().plan;
        let question = Span::new(plan.localized_text(&timed.question.question), Ink::Voice);
        let mut lines = vec![question];
        if now == timed.answered {
            lines.push(Span::new(plan.localized_text(&timed.question.answer), Ink::Text));
            return Some(lines);
        }
        for (index, choice) in timed.question.choices.iter().enumerate() {
            lines.push(Span::new(format!("{}. {choice}", index + 1), Ink::Text));
        }
        let hint = tr!("Press Enter for the answer.", "按 Enter 查看答案。");
        lines.push(Span::new(hint, Ink::Faint));
        Some(lines)
    }

    /// Returns the caption: the scenario's question, or else the sentences of [`Scene::guide`].
    pub fn caption(self, scene: &Scene<'_>, outline: &Outline, eyes: Option<usize>) -> Guide {
        match self.question(outline) {
            Some(sentences) if eyes.is_none() => Guide { sentences, is_introduction: false },
            _ => scene.guide(self.narration(outline), eyes),
        }
    }
}

/// Returns when an outage or a time with two masters last began or ended.
fn last_change(availability: &Availability) -> Option<SimTime> {
    let outage = availability.outages.last().map(|outage| outage.span);
    let two_masters = availability.two_masters.last().map(|time| time.span);
    let spans = outage.into_iter().chain(two_masters);
    spans.map(|span| if span.is_over { span.to } else { span.from }).max()
}
