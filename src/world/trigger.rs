//! Steps that wait for an event.

use super::plan::{Action, NodeSpec, Plan, Step};
use super::{Ev, World, routine::Routine};
use crate::base::{Dur, SimTime};
use crate::trace::happening::{About, Pattern, happening};
use crate::trace::{Event, FactId, HostId};

/// The event that a step waits for. Events before the step's scheduled time do not count.
///
/// Other programs construct and match on [`Plan`], [`Step`] and [`Action`], so adding a field or
/// variant would break them. A trigger is therefore encoded as a separate step: a command with an
/// empty node name. It applies to the following steps with the same time, up to the next trigger.
/// Use [`Plan::scheduled`] to decode such steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Trigger {
    pub event: Pattern,
    /// Delay between the event and the action.
    pub by: Dur,
}

impl Trigger {
    pub(crate) fn to_action(&self) -> Action {
        let [on, about] =
            [&self.event.on, &self.event.about].map(|name| name.clone().unwrap_or_default());
        let words = vec![self.event.name().into(), on, about, self.by.0.to_string()];
        Action::Command { node: String::new(), words }
    }

    /// The inverse of [`Trigger::to_action`]. Returns `None` for all other actions.
    pub(crate) fn of(action: &Action) -> Option<Trigger> {
        let Action::Command { node, words } = action else { return None };
        let ("", [what, on, about, by]) = (node.as_str(), words.as_slice()) else { return None };
        let [on, about] = [on, about].map(|name| (!name.is_empty()).then(|| name.clone()));
        Some(Trigger {
            event: Pattern::new(happening(what)?, on, about),
            by: Dur(by.parse().ok()?),
        })
    }
}

/// The runtime state of a step that has a trigger.
#[derive(Clone, Debug)]
pub(crate) struct Waiting {
    /// Index of the step in the plan.
    pub step: usize,
    pub trigger: Trigger,
    /// When the action is due. `None` until the trigger event has happened.
    pub due: Option<SimTime>,
}

impl Plan {
    /// Returns each step with its index and trigger, skipping the pseudo-steps that only encode a
    /// trigger or a routine.
    pub(crate) fn scheduled(&self) -> impl Iterator<Item = (usize, &Step, Option<Trigger>)> {
        let mut last: Option<(Dur, Trigger)> = None;
        self.steps.iter().enumerate().filter_map(move |(i, step)| {
            if let Some(trigger) = Trigger::of(&step.action) {
                last = Some((step.at, trigger));
                return None;
            }
            if Routine::of(&step.action).is_some() {
                return None;
            }
            Some((i, step, last.as_ref().filter(|(at, _)| *at == step.at).map(|(_, t)| t.clone())))
        })
    }

    /// Inserts a step that has no trigger, keeping the steps sorted by time. Returns its index.
    pub(super) fn insert_step(&mut self, at: Dur, action: Action) -> usize {
        let first = self.steps.partition_point(|s| s.at < at);
        let end = self.steps.partition_point(|s| s.at <= at);
        let i = (first..end).find(|&i| Trigger::of(&self.steps[i].action).is_some()).unwrap_or(end);
        self.steps.insert(i, Step { at, action });
        i
    }
}

impl Pattern {
    pub fn matches(&self, w: &World, e: &Event) -> bool {
        let is = |host: Option<HostId>, want: &Option<String>| {
            want.as_ref().is_none_or(|name| host.is_some_and(|h| w.names.host_name(h) == name))
        };
        self.subject(w, e)
            .is_some_and(|subject| is(Some(e.host), &self.on) && is(subject, &self.about))
    }

    /// Returns the host that an event is about, or `Some(None)` if there is none. Returns `None` if
    /// the event is not of this pattern's kind.
    pub(crate) fn subject(&self, w: &World, e: &Event) -> Option<Option<HostId>> {
        Some(match (happening(self.name())?.read)(&e.fact)? {
            About::Nobody => None,
            About::Node(id) => w.names.owner(id),
            About::Host(id) => Some(id),
            About::Address(at) => {
                let here = |n: &NodeSpec| n.listens_at(at.into());
                w.plan.nodes.iter().position(here).map(|i| HostId(i as u32))
            }
        })
    }
}

impl World {
    /// Schedules the plan's steps. Called once the deployment has formed.
    pub(super) fn schedule_steps(&mut self) {
        let plan = self.plan.clone();
        for (i, step, trigger) in plan.scheduled() {
            if plan.routine_at(i).is_some() {
                self.prepare_routine(i);
            }
            match trigger {
                None => self.queue.push(self.now + step.at, Ev::Step(i as u32)),
                Some(trigger) => self.waiting.push(Waiting { step: i, trigger, due: None }),
            }
        }
        self.names.reports_events = !self.waiting.is_empty();
    }

    /// Returns the steps with their actual times in this run, omitting those whose trigger has not
    /// fired. In place of a routine, there are the actions that it has come to so far.
    pub(crate) fn step_times(&self) -> impl Iterator<Item = (SimTime, &Step)> {
        let is_plain = |step: usize| self.plan.routine_at(step).is_none();
        let timed =
            self.plan.scheduled().filter(move |(i, _, trigger)| trigger.is_none() && is_plain(*i));
        let timed = timed.map(|(_, step, _)| step).chain(&self.routines.performed);
        let triggered = self.waiting.iter().filter(move |w| is_plain(w.step));
        timed
            .map(|step| (self.formed_at.unwrap_or_default() + step.at, step))
            .chain(triggered.filter_map(|w| Some((w.due?, &self.plan.steps[w.step]))))
    }

    /// Schedules the steps that are waiting for this event. Network changes with no delay are
    /// applied immediately, so they affect messages that the host sends in the same turn.
    pub(super) fn trigger_steps(&mut self, event: FactId) {
        let (Some(e), Some(formed)) = (self.trace.get(event).cloned(), self.formed_at) else {
            return;
        };
        let plan = self.plan.clone();
        for k in 0..self.waiting.len() {
            let Waiting { step, ref trigger, due } = self.waiting[k];
            let Step { at, action } = &plan.steps[step];
            if due.is_some() || e.at < formed + *at || !trigger.event.matches(self, &e) {
                continue;
            }
            let due = self.now + trigger.by;
            self.waiting[k].due = Some(due);
            match action {
                Action::Cut { .. } | Action::Heal { .. } | Action::Slow { .. }
                    if due == self.now && plan.routine_at(step).is_none() =>
                {
                    self.on_behalf_of_step(step, |w| w.perform(action));
                }
                _ => self.queue.push(due, Ev::Step(step as u32)),
            }
        }
        self.names.reports_events = self.waiting.iter().any(|w| w.due.is_none());
    }
}
