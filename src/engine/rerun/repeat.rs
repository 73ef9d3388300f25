//! Repeats a run from its start, with another plan or seed.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::budget::Spent;
use super::{Budget, Harm, SlicedRun};
use crate::base::Dur;
use crate::check::Script;
use crate::check::recovery::{Recovery, RunLength, patience, recovery};
use crate::trace::{Event, Fact};
use crate::world::World;
use crate::world::journal::FaultKind;
use crate::world::plan::Plan;

/// How the reruns of one run are made.
pub struct Repeat {
    /// The end of the script.
    end: Dur,
    length: RunLength,
    /// For how long a rerun waits for recovery after its last step.
    patience: Dur,
    /// The events that a rerun is expected to need.
    pub events: u64,
    /// The names of the original's nodes.
    nodes: BTreeSet<String>,
    course: Course,
}

/// The result of one rerun.
#[derive(Clone, Copy, Debug)]
pub struct Rerun {
    pub harm: Harm,
    /// A change may shift a rolling restart past another fault, or keep a step from happening.
    pub has_same_faults: bool,
}

/// The faults that a run has met.
struct Course {
    /// In chronological order, each with the time of its step in the plan.
    faults: Vec<(FaultKind, Option<Dur>)>,
    /// The number of processes that ended with an error, and of commands that were refused.
    errors: usize,
}

impl Course {
    /// Leaves out the faults on other nodes than these, such as a replica that a change has added.
    fn of(w: &World, nodes: &BTreeSet<String>) -> Course {
        let mut faults = Vec::new();
        for entry in &w.journal.entries {
            let is_added = entry.node.is_some_and(|it| !nodes.contains(w.names.host_name(it)));
            if entry.kind != FaultKind::Command && !is_added {
                faults.push((entry.kind, entry.step));
            }
        }
        let is_error = |event: &&Event| match &event.fact {
            Fact::Exited { code } => *code != 0,
            Fact::Command { reply, .. } => reply.starts_with("(error)"),
            _ => false,
        };
        Course { faults, errors: w.trace.events.iter().filter(is_error).count() }
    }
}

impl Repeat {
    /// Prepares reruns of a run that has ended. Many changes do not help, so they do not wait as
    /// long as the original did for a recovery that never came.
    pub fn of(original: &World, script: &Script, length: RunLength) -> Repeat {
        let end = script.over();
        let lasted = original.now().since(original.formed_at.unwrap_or_default());
        let nodes = original.plan.nodes.iter().map(|node| node.name.clone()).collect();
        let mut repeat = Repeat {
            end,
            length,
            patience: patience(&original.plan),
            events: original.dispatched(),
            course: Course::of(original, &nodes),
            nodes,
        };
        let overtime = lasted.saturating_sub(end);
        if recovery(original) == Recovery::Complete {
            repeat.patience += overtime * 2;
        } else if overtime > repeat.patience && original.routines.all.is_empty() {
            repeat.events /= lasted.as_ms().div_ceil((end + repeat.patience).as_ms());
        }
        repeat
    }

    /// Runs each plan with its seed. `None` if the budget has run out before.
    pub fn all(&self, runs: &[(Arc<Plan>, u64)], budget: &mut Budget<'_>) -> Vec<Option<Rerun>> {
        budget.spend(runs, self.events, |(plan, seed), limit| {
            let mut run = self.begin(plan, *seed, limit);
            run.advance_to_end();
            Spent { events: run.dispatched(), answer: self.conclude(run) }
        })
    }

    /// Begins one rerun, which may dispatch `limit` events.
    pub fn begin(&self, plan: &Arc<Plan>, seed: u64, limit: u64) -> SlicedRun {
        SlicedRun::new(plan, seed, self.end, self.length, self.patience, limit)
    }

    /// Measures a rerun that has ended. `None` if it has hit its limit.
    pub fn conclude(&self, run: SlicedRun) -> Option<Rerun> {
        let outcome = run.finish()?;
        let harm = Harm::of(&outcome.world, &outcome.book, self.length);
        let Course { faults, errors } = Course::of(&outcome.world, &self.nodes);
        let has_same_faults = faults == self.course.faults && errors <= self.course.errors;
        Some(Rerun { harm, has_same_faults })
    }
}
