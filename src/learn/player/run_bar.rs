//! The run bar: the whole run in one row, like the progress bar of a video.

use serde::Serialize;

use super::stage::{Phrase, RunMoment};
use super::{ink::Ink, outline::Outline};
use engine::base::{Dur, Lang, SimTime, tr};
use engine::world::plan::Action;
use scenario::steps;
use support::Order as _;

/// The bar of a sandbox begins with this length, and doubles whenever the run reaches its end.
const FIRST_SANDBOX_LENGTH: Dur = Dur::secs(30);
/// Marks that are closer than this fraction of the bar share one.
const MAX_MARKS: i64 = 200;

/// All times are microseconds since the deployment was formed.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RunBar {
    pub from: i64,
    pub to: i64,
    pub now: i64,
    /// What the two ends are called. A sandbox has no end.
    pub start_label: String,
    pub end_label: String,
    /// What the clients suffered, as far as it is known. Later stretches cover earlier ones.
    pub stretches: Vec<BarStretch>,
    /// Where labels collide, the earlier in this list keeps its label.
    pub marks: Vec<BarMark>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct BarStretch {
    pub from: i64,
    pub to: i64,
    pub ink: Ink,
}

/// A step, an action of the user, a loss of writes or a question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct BarMark {
    pub at: i64,
    pub label: Phrase,
}

impl RunMoment<'_> {
    /// Returns the bar of a run that ends at `end`, unless it is a sandbox.
    pub fn run_bar(self, outline: &Outline, end: SimTime) -> RunBar {
        let now = self.relative(self.timeline.now());
        let mut length = self.relative(end).max(now).max(1);
        let mut end_label = whole_seconds(length);
        if outline.is_sandbox {
            let last_action = self.timeline.actions().last();
            let reached = last_action.map_or(now, |(at, _)| self.relative(*at).max(now));
            let multiple = (reached as u64 / FIRST_SANDBOX_LENGTH.0 + 1).next_power_of_two();
            length = (FIRST_SANDBOX_LENGTH * multiple).0 as i64;
            end_label.clear();
        }
        // A sandbox has no future: its user decides that.
        let shown_to = if outline.is_sandbox { now } else { length };
        let mut marks = self.step_marks();
        marks.extend(self.loss_marks().into_iter().filter(|mark| mark.at <= shown_to));
        for question in outline.questions(self.timeline) {
            let label = Phrase::new(tr!("question", "问题"), Ink::Voice);
            marks.push(BarMark { at: self.relative(question.asked), label });
        }
        marks.retain(|mark| mark.at <= length);
        let mut bar = RunBar {
            from: 0,
            to: length,
            now,
            start_label: whole_seconds(0),
            end_label,
            stretches: self.stretches(shown_to),
            marks,
        };
        bar.arrange_marks();
        bar
    }

    fn relative(self, time: SimTime) -> i64 {
        time.since(self.timeline.formed_at().unwrap_or_default()).0 as i64
    }

    fn stretches(self, until: i64) -> Vec<BarStretch> {
        let mut stretches = Vec::new();
        let totals = self.accounts.known_totals(self.timeline);
        for outage in &totals.outages {
            let from = self.relative(outage.from);
            stretches.push(BarStretch { from, to: self.relative(outage.to), ink: Ink::Warn });
        }
        for lost in &totals.losses {
            let at = self.relative(lost.at);
            stretches.push(BarStretch { from: at, to: at, ink: Ink::Bad });
        }
        stretches.retain(|stretch| stretch.from <= until);
        for stretch in &mut stretches {
            stretch.to = stretch.to.min(until);
        }
        stretches
    }

    /// Returns a mark for each time at which the scenario or the user changes something.
    fn step_marks(self) -> Vec<BarMark> {
        let world = self.timeline.world();
        let formed = self.timeline.formed_at().unwrap_or_default();
        let mut actions = Vec::from_iter(world.step_times().map(|(at, step)| (at, &step.action)));
        // The world knows neither the routines that have yet to begin, nor the user's later
        // actions.
        let routines =
            world.plan.steps.iter().filter(|it| it.routine.is_some() && it.trigger.is_none());
        let routines = routines.map(|step| (formed + step.at, &step.action));
        let typed = self.timeline.actions().iter().map(|(at, action)| (*at, action));
        actions.extend(routines.chain(typed).filter(|(at, _)| *at > world.now()));
        actions.retain(|(_, it)| steps::changes(it) && !matches!(it, Action::Say { .. }));
        actions.order_by_key(|(at, _)| *at);
        let mut marks = Vec::new();
        for together in actions.chunk_by(|(a, _), (b, _)| steps::are_together(*a, *b)) {
            let (at, _) = together[together.len() - 1];
            let actions = Vec::from_iter(together.iter().map(|(_, action)| *action));
            marks.push(BarMark { at: self.relative(at), label: step_label(&actions) });
        }
        marks
    }

    fn loss_marks(self) -> Vec<BarMark> {
        let forms = [tr!("writes lost", "写入丢失"), tr!("lost", "丢失")];
        let label = Phrase::of(forms, Ink::Bad);
        let totals = self.accounts.known_totals(self.timeline);
        let times = totals.losses.iter().map(|lost| self.relative(lost.at));
        times.map(|at| BarMark { at, label: label.clone() }).collect()
    }
}

impl RunBar {
    /// Returns one bar for this run and another on the same clock, between two times.
    pub fn shared_with(mut self, other: RunBar, from: i64, to: i64) -> RunBar {
        self.stretches.extend(other.stretches);
        self.stretches.retain(|stretch| from <= stretch.to && stretch.from <= to);
        self.stretches.order_by_key(|stretch| stretch.ink == Ink::Bad);
        self.marks.extend(other.marks);
        self.marks.retain(|mark| (from..=to).contains(&mark.at));
        let mut bar = RunBar {
            from,
            to: to.max(from + 1),
            start_label: whole_seconds(from),
            end_label: whole_seconds(to),
            ..self
        };
        bar.arrange_marks();
        bar
    }

    /// Keeps one mark in each place, and dims the steps that are to come. The next mark gets the
    /// first choice of room for its label, then the losses, then the others by their distance.
    fn arrange_marks(&mut self) {
        let RunBar { from, to, now, .. } = *self;
        let place = |mark: &BarMark| (mark.at - from) * MAX_MARKS / (to - from);
        self.marks.order_by_key(|mark| (place(mark), mark.label.ink != Ink::Bad, mark.at));
        self.marks.dedup_by(|a, b| place(a) == place(b));
        let next = self.marks.iter().map(|mark| mark.at).find(|at| *at > now);
        self.marks.order_by_key(|mark| {
            (Some(mark.at) != next, mark.label.ink != Ink::Bad, mark.at.abs_diff(now))
        });
        for mark in &mut self.marks {
            if mark.at > now && mark.label.ink == Ink::Text {
                mark.label.ink = Ink::Faint;
            }
        }
    }
}

/// Names the actions of one moment, in several lengths.
fn step_label(actions: &[&Action]) -> Phrase {
    let first = actions[0];
    let mut forms = vec![steps::short_together(actions)];
    let name = match first.request() {
        Some([command, ..]) => command.to_uppercase(),
        _ => steps::localized_short(first),
    };
    forms.push(if actions.len() > 1 {
        format!("{name} +{}", actions.len() - 1)
    } else {
        name.clone()
    });
    // In English, the verb comes first.
    if Lang::current() == Lang::En
        && let Some((verb, _)) = name.split_once(' ')
    {
        forms.push(verb.into());
    }
    Phrase::of(forms, Ink::Text)
}

/// Formats microseconds as seconds, with a decimal only if they are not whole.
fn whole_seconds(us: i64) -> String {
    let clock = super::stage::format_clock(us);
    clock.replace(".0 ", " ")
}
