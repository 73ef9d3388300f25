//! The steps of a plan.

use super::plan::{Action, Plan};
use super::routine::Routine;
use super::trigger::Trigger;
use crate::base::Dur;

/// An action or a routine, and when it happens.
#[derive(Clone, Debug)]
pub struct Step {
    /// The time since the deployment was formed. With a trigger, this is when the wait begins.
    pub at: Dur,
    pub trigger: Option<Trigger>,
    pub action: Action,
    /// Makes `action` a template, whose nodes and times are decided while the run goes on.
    pub routine: Option<Routine>,
}

impl Step {
    pub fn new(at: Dur, action: Action) -> Step {
        Step { at, trigger: None, action, routine: None }
    }

    pub fn is_plain(&self) -> bool {
        self.trigger.is_none() && self.routine.is_none()
    }
}

impl Plan {
    pub fn has_routines(&self) -> bool {
        self.steps.iter().any(|step| step.routine.is_some())
    }

    /// Returns the plan without these steps. The others keep their indexes.
    pub fn without_steps(&self, indexes: &[usize]) -> Plan {
        let mut plan = self.clone();
        for &index in indexes {
            plan.steps[index].action = Action::Say { text: String::new() };
            plan.steps[index].routine = None;
        }
        plan
    }

    /// Inserts an action, keeping the steps sorted by time. Among those of one moment, the steps
    /// with a trigger come last. Returns its index.
    pub(super) fn insert_step(&mut self, at: Dur, action: Action) -> usize {
        let first = self.steps.partition_point(|s| s.at < at);
        let end = self.steps.partition_point(|s| s.at <= at);
        let i = (first..end).find(|&i| self.steps[i].trigger.is_some()).unwrap_or(end);
        self.steps.insert(i, Step::new(at, action));
        i
    }
}
