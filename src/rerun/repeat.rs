//! Repeats a run from its start, with another plan or seed.

use std::sync::Arc;

use super::budget::Spent;
use super::{Budget, Harm};
use crate::base::Dur;
use crate::check::recovery::{Recovery, RunLength, patience, recovery, time_limit};
use crate::check::{Onlooker, Run, Script};
use crate::trace::Level;
use crate::world::World;
use crate::world::plan::Plan;

/// How the reruns of one run are made.
pub(crate) struct Repeat {
    /// Has no expectations, only the end.
    script: Script,
    length: RunLength,
    /// For how long a rerun waits for recovery after its last step.
    patience: Dur,
    /// The events that a rerun is expected to need.
    pub events: u64,
}

impl Repeat {
    /// Prepares reruns of a run that has ended. Many changes do not help, so they do not wait as
    /// long as the original did for a recovery that never came.
    pub fn of(original: &World, script: &Script, length: RunLength) -> Repeat {
        let end = script.over();
        let lasted = original.now().since(original.formed_at.unwrap_or_default());
        let mut repeat = Repeat {
            script: Script { end, ..Script::default() },
            length,
            patience: patience(&original.plan),
            events: original.dispatched(),
        };
        let overtime = lasted.saturating_sub(end);
        if recovery(original) == Recovery::Complete {
            repeat.patience += overtime * 2;
        } else if overtime > repeat.patience && original.routines.all.is_empty() {
            repeat.events /= lasted.as_ms().div_ceil((end + repeat.patience).as_ms());
        }
        repeat
    }

    /// Returns the harm of each plan with its seed. `None` if the budget has run out before.
    pub fn harms(&self, runs: &[(&Arc<Plan>, u64)], budget: &mut Budget<'_>) -> Vec<Option<Harm>> {
        budget.spend(runs, self.events, |&(plan, seed), limit| self.harm(plan, seed, limit))
    }

    fn harm(&self, plan: &Arc<Plan>, seed: u64, limit: u64) -> Spent<Harm> {
        let mut run = Run::watched(plan, seed, Level::Notice, Onlooker::with_limit(limit));
        run.advance_within(&self.script, self.length, self.patience.min(time_limit(plan)));
        let events = run.world.dispatched();
        if run.is_stopped() || run.world.formed_at.is_none() {
            return Spent { answer: None, events };
        }
        let outcome = run.finish(&self.script);
        Spent { answer: Some(Harm::of(&outcome.world, &outcome.book, self.length)), events }
    }
}
