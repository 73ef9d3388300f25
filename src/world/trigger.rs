//! Steps that wait for an event.

use super::plan::{Action, NodeSpec, Plan, Step};
use super::{Ev, World};
use crate::base::{Dur, SimTime};
use crate::trace::happening::{About, Pattern, happening};
use crate::trace::{Event, FactId, HostId};

/// The event that a step waits for, from the step's time on.
///
/// Other programs construct and match [`Plan`], [`Step`] and [`Action`], so these cannot get another field or variant. A
/// trigger is therefore a step of its own: a command for no node. It applies to the steps that follow it with the same time,
/// up to the next trigger. Read such steps with [`Plan::scheduled`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Trigger {
    pub event: Pattern,
    /// Time from the event to the action.
    pub by: Dur,
}

impl Trigger {
    pub(crate) fn to_action(&self) -> Action {
        let [on, about] = [&self.event.on, &self.event.about].map(|name| name.clone().unwrap_or_default());
        let words = vec![self.event.name().into(), on, about, self.by.0.to_string()];
        Action::Command { node: String::new(), words }
    }

    /// The inverse of [`Trigger::to_action`]. Returns `None` for all other actions.
    pub(crate) fn of(action: &Action) -> Option<Trigger> {
        let Action::Command { node, words } = action else { return None };
        let ("", [what, on, about, by]) = (node.as_str(), words.as_slice()) else { return None };
        let [on, about] = [on, about].map(|name| (!name.is_empty()).then(|| name.clone()));
        Some(Trigger { event: Pattern::new(happening(what)?, on, about), by: Dur(by.parse().ok()?) })
    }
}

/// A step with a trigger, during a run.
#[derive(Clone, Debug)]
pub(crate) struct Waiting {
    /// Index in the plan's steps.
    pub step: usize,
    pub trigger: Trigger,
    /// The time of the action. `None` until the event has happened.
    pub due: Option<SimTime>,
}

impl Plan {
    /// Returns the steps that do something, each with its index and its trigger.
    pub(crate) fn scheduled(&self) -> impl Iterator<Item = (usize, &Step, Option<Trigger>)> {
        let mut last: Option<(Dur, Trigger)> = None;
        self.steps.iter().enumerate().filter_map(move |(i, step)| {
            if let Some(trigger) = Trigger::of(&step.action) {
                last = Some((step.at, trigger));
                return None;
            }
            Some((i, step, last.as_ref().filter(|(at, _)| *at == step.at).map(|(_, t)| t.clone())))
        })
    }

    /// Inserts a step without a trigger, in order of time. Returns its index.
    pub(super) fn insert_step(&mut self, at: Dur, action: Action) -> usize {
        let [first, end] =
            [self.steps.partition_point(|s| s.at < at), self.steps.partition_point(|s| s.at <= at)];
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
        self.subject(w, e).is_some_and(|subject| is(Some(e.host), &self.on) && is(subject, &self.about))
    }

    /// Returns the host that an event is about, if it has one. The outer `None` means that the event is of another kind.
    pub(crate) fn subject(&self, w: &World, e: &Event) -> Option<Option<HostId>> {
        Some(match (happening(self.name())?.read)(&e.fact)? {
            About::Nobody => None,
            About::Node(id) => w.names.owner(id),
            About::Host(id) => Some(id),
            About::Address(at) => {
                let here = |n: &NodeSpec| n.is_at(at.ip, at.port);
                w.plan.nodes.iter().position(here).map(|i| HostId(i as u32))
            }
        })
    }
}

impl World {
    /// Schedules the plan's steps. Called when the deployment is formed.
    pub(super) fn schedule_steps(&mut self) {
        for (i, step, trigger) in self.plan.scheduled() {
            match trigger {
                None => self.queue.push(self.now + step.at, Ev::Step(i as u32)),
                Some(trigger) => self.waiting.push(Waiting { step: i, trigger, due: None }),
            }
        }
        self.names.reports_events = !self.waiting.is_empty();
    }

    /// Returns the steps with their times in this run. Leaves out steps whose event has not happened.
    pub(crate) fn step_times(&self) -> impl Iterator<Item = (SimTime, &Step)> {
        let timed = self.plan.scheduled().filter(|(.., trigger)| trigger.is_none());
        let timed = timed.map(|(_, step, _)| (self.formed_at.unwrap_or_default() + step.at, step));
        timed.chain(self.waiting.iter().filter_map(|w| Some((w.due?, &self.plan.steps[w.step]))))
    }

    /// Schedules the steps that wait for this event. Changes of the network without a delay are made immediately, so they
    /// affect the messages that the host sends in the same turn.
    #[cold]
    pub(super) fn trigger_steps(&mut self, event: FactId) {
        let (Some(e), Some(formed)) = (self.trace.get(event).cloned(), self.formed_at) else { return };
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
                Action::Cut { .. } | Action::Heal { .. } | Action::Slow { .. } if due == self.now => {
                    self.carry_out(action);
                }
                _ => self.queue.push(due, Ev::Step(step as u32)),
            }
        }
        self.names.reports_events = self.waiting.iter().any(|w| w.due.is_none());
    }
}
