//! Steps that wait for an event.

use super::plan::{Action, NodeSpec, Step};
use super::steps::ScheduledStep;
use super::{Ev, World};
use crate::base::{Dur, SimTime};
use crate::trace::happening::{About, Pattern, happening};
use crate::trace::{Event, FactId, HostId};

/// The event that a step waits for. Events before the step's scheduled time do not count.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Trigger {
    pub event: Pattern,
    /// Delay between the event and the action.
    pub by: Dur,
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
        for ScheduledStep { index, step, trigger, routine } in plan.decoded_steps() {
            if let Some(routine) = routine {
                self.prepare_routine(index, routine);
            }
            match trigger {
                None => self.queue.push(self.now + step.at, Ev::Step(index as u32)),
                Some(trigger) => self.waiting.push(Waiting { step: index, trigger, due: None }),
            }
        }
        self.names.reports_events = !self.waiting.is_empty();
    }

    /// Returns the steps with their actual times in this run, omitting those whose trigger has not
    /// fired. In place of a routine, there are the actions that it has come to so far.
    pub(crate) fn step_times(&self) -> impl Iterator<Item = (SimTime, &Step)> {
        let plain = self.plan.decoded_steps().filter(ScheduledStep::is_plain);
        let timed = plain.map(|scheduled| scheduled.step).chain(&self.routines.performed);
        let triggered = self.waiting.iter().filter(|w| self.routines.number_of(w.step).is_none());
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
                    if due == self.now && self.routines.number_of(step).is_none() =>
                {
                    self.on_behalf_of_step(step, |w| w.perform(action));
                }
                _ => self.queue.push(due, Ev::Step(step as u32)),
            }
        }
        self.names.reports_events = self.waiting.iter().any(|w| w.due.is_none());
    }
}
