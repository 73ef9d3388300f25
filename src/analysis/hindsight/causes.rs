//! Finds the faults that each kind of harm needs, by repeating the run without them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Original;
use crate::explain::causes::{Causes, Culprits, has_one_fault};
use engine::check::recovery::RunLength;
use engine::check::{Cause, Outcome, Writes};
use engine::rerun::gain::is_reduced;
use engine::rerun::{Amount, Budget, Harm, HarmKind, Repeat, measure_all};
use engine::world::{World, journal::Entry};

/// The number of seeds, besides the run's own, with which a fault has to matter too.
const OTHER_SEEDS: u64 = 6;

/// Indexes of steps in the plan.
pub(super) type Steps = Vec<usize>;

struct Costs {
    harm: Harm,
    lost_by: BTreeMap<Cause, u64>,
}

impl Costs {
    fn of(run: &Outcome, length: RunLength) -> Costs {
        let writes = Writes::of(&run.world, &run.book);
        Costs { harm: Harm::of(&run.world, &writes, length), lost_by: writes.lost_by_cause() }
    }

    fn lost(&self, cause: Option<Cause>) -> Amount {
        let count = cause.and_then(|cause| self.lost_by.get(&cause)).copied().unwrap_or(0);
        Amount { is_notable: count > 0, ..Amount::plain(count) }
    }
}

/// Returns the causes of the notable harms. `None` if the budget is too small.
pub fn causes(original: &Original<'_>, budget: &mut Budget<'_>) -> Option<Causes> {
    let w = &original.outcome.world;
    if has_one_fault(w) {
        let culprits = Culprits { faults: w.journal.entries.clone(), has_rivals: false };
        return Some(HarmKind::ALL.map(|kind| (kind, culprits.clone())).into());
    }
    let own = Costs::of(original.outcome, original.length);
    let harm = own.harm;
    let main_loss = own.lost_by.iter().max_by_key(|(_, count)| **count).map(|(cause, _)| *cause);
    let repeat = Repeat::of(w, &original.scenario.script, original.length);
    let mut search = CauseSearch::new(w, own, Costs::of, repeat, budget);
    let mut causes = Causes::default();
    for kind in harm.kinds().filter(|&kind| kind <= HarmKind::OutOfSync) {
        let suspects = suspects(w, kind);
        let amount = |costs: &Costs| {
            // A client is no better off if the servers stay down.
            let downtime = costs.harm.amount(HarmKind::Downtime);
            let is_hidden = kind == HarmKind::StuckClient
                && downtime.is_open
                && downtime.value * 2 >= harm.amount(kind).value;
            if is_hidden { harm.amount(kind) } else { costs.harm.amount(kind) }
        };
        let mut steps = search.needed_alone(&suspects, &amount)?;
        let mut has_rivals = false;
        if kind == HarmKind::LostWrites && steps.is_empty() {
            // Another fault may only lose as many writes in another way.
            search.add_redundant(&mut steps, &suspects, &|costs: &Costs| costs.lost(main_loss))?;
            // A fault that cuts a loss short is no cause of it, even if it changes its mechanism.
            for step in std::mem::take(&mut steps) {
                if !is_reduced(search.amount(&[step], &amount)?, harm.amount(kind)) {
                    steps.push(step);
                }
            }
        } else {
            let needed_alone = steps.len();
            search.add_redundant(&mut steps, &suspects, &amount)?;
            has_rivals = steps.len() > needed_alone;
        }
        let mut faults = w.journal.entries.clone();
        faults.retain(|fault| fault.step_index.is_some_and(|step| steps.contains(&step)));
        if !faults.is_empty() {
            causes.insert(kind, Culprits { faults, has_rivals });
        }
    }
    Some(causes)
}

/// Returns the steps with faults and commands. One that has written keys is no cause of their loss,
/// although there would be none without it.
fn suspects(w: &World, kind: HarmKind) -> Steps {
    let entries = w.journal.entries.iter();
    let is_flush = |it: &Entry| {
        let name = it.action.request().and_then(|request| request.first());
        name.is_some_and(|name| name.to_ascii_uppercase().starts_with("FLUSH"))
    };
    let entries = entries
        .filter(|it| kind != HarmKind::LostData || !it.action.may_write_keys() || is_flush(it));
    Vec::from_iter(BTreeSet::from_iter(entries.filter_map(|entry| entry.step_index)))
}

/// Repeats a run without some of its steps, and keeps a `T` of each rerun. Its methods return
/// `None` if the budget is too small.
pub(super) struct CauseSearch<'a, 'b, T> {
    w: &'a World,
    measure: fn(&Outcome, RunLength) -> T,
    repeat: Repeat,
    budget: &'a mut Budget<'b>,
    /// By the steps that a run lacks, and by the distance of its seed.
    known: BTreeMap<(Steps, u64), T>,
}

/// Picks the harm in question from what is known about a run.
type Question<'a, T> = &'a dyn Fn(&T) -> Amount;

impl<'a, 'b, T: Send + Sync> CauseSearch<'a, 'b, T> {
    /// `own` is the measure of the run itself.
    pub fn new(
        w: &'a World,
        own: T,
        measure: fn(&Outcome, RunLength) -> T,
        repeat: Repeat,
        budget: &'a mut Budget<'b>,
    ) -> Self {
        let known = BTreeMap::from([((Steps::new(), 0), own)]);
        CauseSearch { w, measure, repeat, budget, known }
    }

    /// Returns the steps without which a harm is clearly smaller.
    pub fn needed_alone(&mut self, suspects: &[usize], harm: Question<'_, T>) -> Option<Steps> {
        let untried = suspects.iter().filter(|&&step| !self.known.contains_key(&(vec![step], 0)));
        // Other seeds, and the changes that might have helped, need the other half.
        if untried.count() > self.budget.affordable(self.repeat.events) / 2 {
            return None;
        }
        let mut needed = Vec::new();
        for &step in suspects {
            if self.is_needed(step, &[], harm)? {
                needed.push(step);
            }
        }
        Some(needed)
    }

    /// If two faults each suffice, neither is needed alone. This finds the first of them, by taking
    /// the other steps away one by one, the last first.
    pub fn add_redundant(
        &mut self,
        needed: &mut Steps,
        suspects: &[usize],
        harm: Question<'_, T>,
    ) -> Option<()> {
        let mut left_out = Vec::new();
        // A step whose removal changes the harm stays, and gets a second turn.
        for &step in suspects.iter().rev().chain(suspects.iter().rev()) {
            if needed.contains(&step) || left_out.contains(&step) {
                continue;
            }
            let fewer = [&left_out[..], &[step]].concat();
            let with = self.amount(&left_out, harm)?;
            let without = self.amount(&fewer, harm)?;
            if self.is_needed(step, &left_out, harm)? {
                needed.push(step);
            } else if !is_reduced(with, without) && !is_reduced(without, with) {
                left_out = fewer;
            }
        }
        Some(())
    }

    /// Returns the harm of the run's own seed without these steps.
    pub fn amount(&mut self, left_out: &[usize], harm: Question<'_, T>) -> Option<Amount> {
        Some(self.amounts(left_out, &[0], harm)?[0])
    }

    /// Returns whether a run that lacks some steps is clearly better without one more: with its own
    /// seed, and with half of the other seeds that have this harm.
    fn is_needed(
        &mut self,
        step: usize,
        left_out: &[usize],
        harm: Question<'_, T>,
    ) -> Option<bool> {
        let fewer = [left_out, &[step]].concat();
        if !is_reduced(self.amount(left_out, harm)?, self.amount(&fewer, harm)?) {
            return Some(false);
        }
        let other_seeds = Vec::from_iter(1..=OTHER_SEEDS);
        let with = self.amounts(left_out, &other_seeds, harm)?;
        let without = self.amounts(&fewer, &other_seeds, harm)?;
        let mut harmed = 0;
        let mut reduced = 0;
        for (before, after) in with.into_iter().zip(without) {
            harmed += usize::from(before.is_notable);
            reduced += usize::from(is_reduced(before, after));
        }
        Some(reduced > 0 && 2 * reduced >= harmed)
    }

    /// Returns the harm without these steps, for the seeds at these distances from the run's own.
    fn amounts(
        &mut self,
        left_out: &[usize],
        distances: &[u64],
        harm: Question<'_, T>,
    ) -> Option<Vec<Amount>> {
        let wanted = Vec::from_iter(distances.iter().map(|&it| (left_out.to_vec(), it)));
        let new = Vec::from_iter(wanted.iter().filter(|key| !self.known.contains_key(key)));
        let mut requests = Vec::new();
        for (left_out, distance) in &new {
            let plan = Arc::new(self.w.plan.without_steps(left_out));
            requests.push(self.repeat.request(&plan, self.w.seed.wrapping_add(*distance)));
        }
        for (key, rerun) in new.into_iter().zip(measure_all(&requests, self.budget, self.measure)) {
            self.known.insert(key.clone(), rerun?);
        }
        Some(wanted.iter().map(|key| harm(&self.known[key])).collect())
    }
}
