//! Finds the faults that each harm of a run needs, by repeating the run without them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Original;
use crate::explain::causes::{Causes, has_one_fault};
use crate::rerun::gain::is_reduced;
use crate::rerun::{Amount, Budget, Harm, HarmKind, Repeat, run_all};
use crate::world::World;

/// The number of seeds, besides the run's own, with which a fault has to matter too.
const OTHER_SEEDS: u64 = 6;

/// Indexes of steps in the plan.
type Steps = Vec<usize>;

/// Returns the causes of the notable harms. `None` if the budget is too small.
pub(crate) fn causes(original: &Original<'_>, budget: &mut Budget<'_>) -> Option<Causes> {
    let w = &original.outcome.world;
    if has_one_fault(w) {
        return Some(Causes::without_reruns(w));
    }
    let harm = Harm::of(w, &original.outcome.book, original.length);
    let repeat = Repeat::of(w, &original.scenario.script, original.length);
    let mut search = CauseSearch { w, harm, repeat, budget, known: BTreeMap::new() };
    let mut causes = Causes::default();
    for kind in harm.kinds().filter(|&kind| kind <= HarmKind::OutOfSync) {
        let steps = search.steps_behind(kind)?;
        let mut faults = w.journal.entries.clone();
        faults.retain(|fault| fault.step_index.is_some_and(|step| steps.contains(&step)));
        if !faults.is_empty() {
            causes.0.insert(kind, faults);
        }
    }
    Some(causes)
}

struct CauseSearch<'a, 'b> {
    w: &'a World,
    harm: Harm,
    repeat: Repeat,
    budget: &'a mut Budget<'b>,
    /// The harm of each rerun, by the steps that it lacks and by the distance of its seed.
    known: BTreeMap<(Steps, u64), Harm>,
}

impl CauseSearch<'_, '_> {
    /// Returns the steps without which a harm is clearly smaller. If two faults each suffice,
    /// neither is among those, so the other steps are then taken away one by one, the last first.
    fn steps_behind(&mut self, kind: HarmKind) -> Option<Steps> {
        let suspects = self.suspects(kind);
        // The changes that might have helped need the other half.
        if suspects.len() > self.budget.affordable(self.repeat.events) / 2 {
            return None;
        }
        let mut needed = Vec::new();
        for &step in &suspects {
            if self.is_needed(step, &Vec::new(), kind)? {
                needed.push(step);
            }
        }
        let mut left_out = Vec::new();
        // A step whose removal changes the harm stays, and gets a second turn.
        for &step in suspects.iter().rev().chain(suspects.iter().rev()) {
            if needed.contains(&step) || left_out.contains(&step) {
                continue;
            }
            let fewer = [&left_out[..], &[step]].concat();
            let with = self.amount(&left_out, kind)?;
            let without = self.amount(&fewer, kind)?;
            if self.is_needed(step, &left_out, kind)? {
                needed.push(step);
            } else if !is_reduced(with, without) && !is_reduced(without, with) {
                left_out = fewer;
            }
        }
        Some(needed)
    }

    /// Returns the harm of the run's own seed without these steps.
    fn amount(&mut self, left_out: &Steps, kind: HarmKind) -> Option<Amount> {
        if left_out.is_empty() {
            return Some(self.harm.amount(kind));
        }
        Some(self.harms(vec![(left_out.clone(), 0)])?[0].amount(kind))
    }

    /// Returns the steps with faults and commands. One that has written keys is no cause of their
    /// loss, although there would be none without it.
    fn suspects(&self, kind: HarmKind) -> Steps {
        let entries = self.w.journal.entries.iter();
        let entries =
            entries.filter(|it| kind != HarmKind::LostData || !it.action.may_write_keys());
        Vec::from_iter(BTreeSet::from_iter(entries.filter_map(|entry| entry.step_index)))
    }

    /// Returns whether a run that lacks some steps is clearly better without one more: with its own
    /// seed, and with two thirds of the other seeds that have this harm.
    fn is_needed(&mut self, step: usize, left_out: &Steps, kind: HarmKind) -> Option<bool> {
        let fewer = [&left_out[..], &[step]].concat();
        if !is_reduced(self.amount(left_out, kind)?, self.amount(&fewer, kind)?) {
            return Some(false);
        }
        let with = self.harms((1..=OTHER_SEEDS).map(|n| (left_out.clone(), n)).collect())?;
        let without = self.harms((1..=OTHER_SEEDS).map(|n| (fewer.clone(), n)).collect())?;
        let mut harmed = 0;
        let mut reduced = 0;
        for (before, after) in with.iter().zip(&without) {
            harmed += usize::from(before.amount(kind).is_notable);
            reduced += usize::from(is_reduced(before.amount(kind), after.amount(kind)));
        }
        Some(reduced > 0 && 3 * reduced >= 2 * harmed)
    }

    /// Makes those of the reruns that have not been made yet, and returns the harms of all.
    fn harms(&mut self, wanted: Vec<(Steps, u64)>) -> Option<Vec<Harm>> {
        let new = Vec::from_iter(wanted.iter().filter(|it| !self.known.contains_key(it)).cloned());
        let mut requests = Vec::new();
        for (left_out, distance) in &new {
            let plan = Arc::new(self.w.plan.without_steps(left_out));
            requests.push(self.repeat.request(&plan, self.w.seed.wrapping_add(*distance)));
        }
        for (key, rerun) in new.into_iter().zip(run_all(&requests, self.budget)) {
            self.known.insert(key, rerun?.harm);
        }
        Some(wanted.iter().map(|key| self.known[key]).collect())
    }
}
