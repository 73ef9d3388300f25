//! Tries changes with the seed of the run, and confirms those that help with other seeds.

use std::collections::VecDeque;
use std::sync::Arc;

use super::baseline::Harms;
use super::{Change, Help, Hindsight, Original, best_first};
use crate::rerun::{Budget, Harm, HarmKind, Repeat, Rerun};
use crate::scenario::{Directives, Loaded};
use crate::world::plan::Plan;

/// Other seeds are tried in rounds of this size.
const SEEDS_PER_ROUND: usize = 8;
/// The standard errors by which a gain is confirmed after each round. With a gain that is only
/// chance, each round is wrong about once in 3,000 times.
const ERRORS_TO_CONFIRM: [i64; 3] = [6, 5, 4];
/// A gain of fewer standard errors gets no further round.
const ERRORS_TO_GO_ON: i64 = 1;
/// The reruns that are kept back for confirming, because a candidate is of no use without that.
const RESERVED_RERUNS: usize = SEEDS_PER_ROUND * 3 / 2;
/// About one in this many changes helps with the seed of the run.
const CHANGES_PER_CANDIDATE: usize = 5;

/// A change that has helped with the seed of the run.
struct Candidate {
    change: Change,
    plan: Arc<Plan>,
    harms: Harms,
    /// The kinds of harm that it turned out not to reduce.
    ruled_out: Vec<HarmKind>,
    /// The worst kind of harm that it is confirmed to reduce.
    gain: Option<HarmKind>,
}

/// A search in progress. It names the reruns that it needs, and its caller carries them out.
pub(crate) struct ChangeSearch {
    pub repeat: Repeat,
    plan: Arc<Plan>,
    seed: u64,
    found: Hindsight,
    /// The changes that have yet to be tried with the seed of the run.
    unscreened: Vec<(Change, Arc<Plan>)>,
    /// The best first. Only the first one is being confirmed.
    candidates: VecDeque<Candidate>,
    /// The harms of the unchanged plan.
    baseline: Harms,
}

impl ChangeSearch {
    /// `None` if the run had no harm worth a change.
    pub fn new(
        original: &Original<'_>,
        changes: Vec<Change>,
        budget: &Budget<'_>,
    ) -> Option<ChangeSearch> {
        let Original { source, scenario, outcome, length } = *original;
        let harm = Harm::of(&outcome.world, &outcome.book, length);
        harm.kinds().next()?;
        let repeat = Repeat::of(&outcome.world, &scenario.script, length);
        let most = budget.affordable(repeat.events).saturating_sub(RESERVED_RERUNS);
        let mut unscreened = Vec::new();
        let mut untried = Vec::new();
        for change in changes {
            if unscreened.len() == most {
                untried.push(change);
            } else if let Ok(loaded) =
                Loaded::read_with(source.clone(), &change.settings, Directives::Known)
            {
                unscreened.push((change, loaded.scenario.plan));
            }
        }
        Some(ChangeSearch {
            repeat,
            plan: Arc::clone(&scenario.plan),
            seed: outcome.world.seed,
            found: Hindsight { harm, helps: Vec::new(), tried: 0, untried },
            unscreened,
            candidates: VecDeque::new(),
            baseline: Harms::new(harm),
        })
    }

    /// Returns the plans and seeds to run next. `None` once the search is over.
    pub fn next_runs(&mut self, budget: &Budget<'_>) -> Option<Vec<(Arc<Plan>, u64)>> {
        if !self.unscreened.is_empty() {
            let plans = self.unscreened.iter().map(|(_, plan)| Arc::clone(plan));
            return Some(plans.map(|plan| (plan, self.seed)).collect());
        }
        if budget.affordable(self.repeat.events) < SEEDS_PER_ROUND {
            for candidate in std::mem::take(&mut self.candidates) {
                self.give_up_on(candidate);
            }
        }
        let candidate = self.candidates.front()?;
        let plan = if self.needs_baseline() { &self.plan } else { &candidate.plan };
        let done = candidate.harms.other_seeds.len();
        let seeds = (1..=SEEDS_PER_ROUND).map(|n| self.seed.wrapping_add((done + n) as u64));
        Some(seeds.map(|seed| (Arc::clone(plan), seed)).collect())
    }

    /// Takes the results of [`ChangeSearch::next_runs`], with `None` where the budget ran out.
    pub fn enter(&mut self, reruns: Vec<Option<Rerun>>) {
        if !self.unscreened.is_empty() {
            return self.screen(reruns);
        }
        let harms: Option<Vec<Harm>> = reruns.into_iter().map(|rerun| Some(rerun?.harm)).collect();
        match harms {
            Some(harms) if self.needs_baseline() => self.baseline.other_seeds.extend(harms),
            Some(harms) => {
                let candidate = self.take_candidate();
                self.confirm(candidate, harms);
            }
            None => {
                let candidate = self.take_candidate();
                self.give_up_on(candidate);
            }
        }
    }

    fn take_candidate(&mut self) -> Candidate {
        self.candidates.pop_front().expect("reruns are only requested for a candidate")
    }

    /// Returns the number of reruns that are expected from now on, with those of the next call of
    /// [`ChangeSearch::next_runs`].
    pub fn expected_runs(&self) -> usize {
        let candidates = self.candidates.len() + self.unscreened.len() / CHANGES_PER_CANDIDATE;
        let rounds = candidates + usize::from(self.needs_baseline());
        self.unscreened.len() + rounds * SEEDS_PER_ROUND
    }

    pub fn result(&self) -> Hindsight {
        Hindsight { helps: best_first(self.found.helps.clone()), ..self.found.clone() }
    }

    /// Returns whether the unchanged plan has yet to run with the seeds of the next round.
    fn needs_baseline(&self) -> bool {
        let seeds_done = self.candidates.front().map_or(0, |it| it.harms.other_seeds.len());
        self.baseline.other_seeds.len() == seeds_done
    }

    /// Keeps the changes that help with the seed of the run.
    fn screen(&mut self, reruns: Vec<Option<Rerun>>) {
        let mut candidates = Vec::new();
        let unscreened = std::mem::take(&mut self.unscreened);
        for ((change, plan), rerun) in unscreened.into_iter().zip(reruns) {
            let Some(Rerun { harm, has_same_faults }) = rerun else {
                self.found.untried.push(change);
                continue;
            };
            self.found.tried += 1;
            let reduces_a_harm = !self.baseline.reduced_by(&harm).is_empty();
            if has_same_faults && reduces_a_harm && !self.baseline.loses_recovery_in(&harm) {
                candidates.push(Candidate {
                    change,
                    plan,
                    harms: Harms::new(harm),
                    ruled_out: Vec::new(),
                    gain: None,
                });
            }
        }
        candidates.sort_by_key(|candidate| {
            let worst = self.baseline.reduced_by(&candidate.harms.own_seed)[0];
            (worst, candidate.harms.own_seed.amount(worst).weight())
        });
        self.candidates = candidates.into();
    }

    /// Adds a round of seeds. The candidate returns to the queue if it needs another one.
    fn confirm(&mut self, mut candidate: Candidate, harms: Vec<Harm>) {
        let round = candidate.harms.other_seeds.len() / SEEDS_PER_ROUND;
        candidate.harms.other_seeds.extend(harms);
        let mut plausible = Vec::new();
        for kind in self.baseline.reduced_by(&candidate.harms.own_seed) {
            if !self.baseline.differences(kind, &candidate.harms).is_gain(ERRORS_TO_GO_ON) {
                candidate.ruled_out.push(kind);
            } else if !candidate.ruled_out.contains(&kind) {
                plausible.push(kind);
            }
        }
        candidate.gain = plausible.iter().copied().find(|&kind| {
            let differences = self.baseline.differences(kind, &candidate.harms);
            differences.is_gain(ERRORS_TO_CONFIRM[round]) && !differences.is_gamble()
        });
        if candidate.gain == plausible.first().copied() || round + 1 == ERRORS_TO_CONFIRM.len() {
            self.found.helps.extend(self.weigh(candidate));
        } else {
            // A gain in a worse kind of harm may only need more seeds.
            self.candidates.push_front(candidate);
        }
    }

    /// Ends the confirmation of a candidate for lack of budget.
    fn give_up_on(&mut self, candidate: Candidate) {
        if candidate.gain.is_some() {
            self.found.helps.extend(self.weigh(candidate));
        } else {
            self.found.tried -= 1;
            self.found.untried.push(candidate.change);
        }
    }

    /// Finds the price of a confirmed gain. `None` if there is no gain that is worth it.
    fn weigh(&self, candidate: Candidate) -> Option<Help> {
        let gain = candidate.gain?;
        let is_price = |kind| self.baseline.is_price(kind, gain, &candidate.harms);
        let price = HarmKind::ALL.into_iter().find(|&kind| is_price(kind));
        let is_worthless = match (gain, price) {
            (_, Some(HarmKind::NoRecovery)) | (HarmKind::Slots, Some(_)) => true,
            // The client then waits for the servers instead.
            (HarmKind::StuckClient, _) => is_price(HarmKind::Downtime),
            _ => false,
        };
        if is_worthless {
            return None;
        }
        Some(Help { change: candidate.change, harm: candidate.harms.own_seed, gain, price })
    }
}
