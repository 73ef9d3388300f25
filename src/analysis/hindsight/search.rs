//! Tries changes with the seed of the run, and those that make a difference with other seeds.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::drawback::{Occasion, PairedRuns};
use super::vetting::Vetting;
use super::words::{differ, figures, hidden_gap};
use super::{Change, Help, Hindsight, Original};
use engine::rerun::gain::{Differences, is_reduced};
use engine::rerun::{Amount, Budget, Harm, HarmKind, Repeat, Rerun, RunRequest};
use engine::world::plan::Plan;
use scenario::Directives;
use support::Order as _;

/// Other seeds are tried in rounds of this size.
const SEEDS_PER_ROUND: usize = 8;
/// The standard errors by which a gain is confirmed after each round. With a gain that is only
/// chance, each round is wrong about once in 3,000 times.
const ERRORS_TO_CONFIRM: [i64; 3] = [6, 5, 4];
/// A gain of fewer standard errors gets no further round.
const ERRORS_TO_GO_ON: i64 = 1;
/// A budget for fewer reruns than this gets smaller rounds.
const SMALL_BUDGET: usize = 4 * SEEDS_PER_ROUND;
const SEEDS_PER_SMALL_ROUND: usize = 3;
/// About one in this many changes makes a difference with the seed of the run.
const CHANGES_PER_CANDIDATE: usize = 4;

/// A change that has reduced a harm with the seed of the run.
struct Candidate {
    change: Change,
    plan: Arc<Plan>,
    run: Rerun,
    other_seeds: Vec<Harm>,
    /// The harms that it has reduced so far, the worst first.
    reduced: Vec<HarmKind>,
    /// The worst of them that is confirmed.
    gain: Option<HarmKind>,
}

/// A search in progress. It names the reruns that it needs, and its caller carries them out.
pub struct ChangeSearch {
    repeat: Repeat,
    plan: Arc<Plan>,
    seed: u64,
    seeds_per_round: usize,
    /// The events that are kept back for the drills, once there is a help.
    reserve: u64,
    /// The changes that have yet to be tried with the seed of the run.
    unscreened: Vec<(Change, Arc<Plan>)>,
    /// Only the first one is being confirmed.
    candidates: VecDeque<Candidate>,
    /// The harms of the unchanged plan with other seeds.
    baseline: Vec<Harm>,
    vetting: Vetting,
    found: Hindsight,
}

impl ChangeSearch {
    /// `None` if the run had no notable harm.
    pub fn new(
        original: &Original<'_>,
        mut changes: Vec<Change>,
        budget: &Budget<'_>,
    ) -> Option<ChangeSearch> {
        let Original { source, scenario, outcome, length } = *original;
        let own_run = Rerun::of(outcome, length);
        let harm = own_run.harm;
        harm.kinds().next()?;
        let repeat = Repeat::of(&outcome.world, &scenario.script, length);
        let affordable = budget.affordable(repeat.events);
        let seeds_per_round =
            if affordable < SMALL_BUDGET { SEEDS_PER_SMALL_ROUND } else { SEEDS_PER_ROUND };
        // The other half is for confirming, because a candidate is of no use without that.
        let most = affordable / 2;
        changes.order_by_key(|change| (!harm.amount(change.aim).is_notable, change.aim));
        let mut unscreened = Vec::new();
        let mut untried = Vec::new();
        for change in changes {
            if unscreened.len() == most {
                untried.push(change);
            } else if let Ok(scenario) = scenario::vary(source, &change.settings, Directives::Known)
            {
                unscreened.push((change, scenario.plan));
            }
        }
        Some(ChangeSearch {
            repeat,
            plan: Arc::clone(&scenario.plan),
            seed: outcome.world.seed,
            seeds_per_round,
            reserve: budget.left() / 2,
            unscreened,
            candidates: VecDeque::new(),
            baseline: Vec::new(),
            vetting: Vetting::new(original, repeat),
            found: Hindsight {
                original: own_run,
                helps: Vec::new(),
                others: Vec::new(),
                without_effect: Vec::new(),
                incomparable: Vec::new(),
                untried,
                drills: 0,
                drills_done: 0,
                missing_events: 0,
            },
        })
    }

    /// Returns the runs to make next. `None` once the search is over.
    pub fn next_runs(&mut self, budget: &Budget<'_>) -> Option<Vec<RunRequest>> {
        if !self.unscreened.is_empty() {
            let plans = self.unscreened.iter().map(|(_, plan)| plan);
            return Some(plans.map(|plan| self.repeat.request(plan, self.seed)).collect());
        }
        let is_at_reserve = !self.found.helps.is_empty() && budget.left() < self.reserve;
        if is_at_reserve || budget.affordable(self.repeat.events) < self.seeds_per_round {
            for candidate in std::mem::take(&mut self.candidates) {
                self.give_up_on(candidate);
            }
        }
        let Some(candidate) = self.candidates.front() else {
            return self.vetting.next_runs(&mut self.found.helps, budget);
        };
        let plan = if self.needs_baseline() { &self.plan } else { &candidate.plan };
        let done = candidate.other_seeds.len();
        let seeds = (1..=self.seeds_per_round).map(|n| self.seed.wrapping_add((done + n) as u64));
        Some(seeds.map(|seed| self.repeat.request(plan, seed)).collect())
    }

    /// Takes the results of [`ChangeSearch::next_runs`], with `None` where the budget ran out.
    pub fn enter(&mut self, reruns: Vec<Option<Rerun>>) {
        if !self.unscreened.is_empty() {
            return self.screen(reruns);
        }
        let harms: Option<Vec<Harm>> = reruns.into_iter().map(|rerun| Some(rerun?.harm)).collect();
        let needs_baseline = self.needs_baseline();
        match (self.candidates.pop_front(), harms) {
            (None, harms) => self.vetting.enter(&mut self.found.helps, harms),
            (Some(candidate), None) => self.give_up_on(candidate),
            (Some(candidate), Some(harms)) if needs_baseline => {
                self.baseline.extend(harms);
                self.candidates.push_front(candidate);
            }
            (Some(candidate), Some(harms)) => self.confirm(candidate, harms),
        }
    }

    /// Returns the number of reruns that are expected from now on, with those of the next call of
    /// [`ChangeSearch::next_runs`].
    pub fn expected_runs(&self) -> usize {
        let candidates = self.candidates.len() + self.unscreened.len() / CHANGES_PER_CANDIDATE;
        let rounds = candidates + usize::from(self.needs_baseline());
        self.unscreened.len()
            + rounds * self.seeds_per_round
            + self.vetting.expected_runs(self.found.helps.len() + candidates)
    }

    pub fn result(&self) -> Hindsight {
        let mut found = self.found.clone();
        found.helps.order_by_key(|help| help.gain);
        found.drills = self.vetting.drills;
        found.drills_done = self.vetting.drills_done;
        if !found.untried.is_empty() || self.vetting.is_cut_short {
            // Each change that was left out may turn out to help, and to need all seeds.
            let plans = 1 + found.helps.len() + found.untried.len();
            let seeds = 1 + ERRORS_TO_CONFIRM.len() * SEEDS_PER_ROUND;
            let events = self.repeat.events * seeds as u64 + self.vetting.most_events_per_plan();
            found.missing_events = events * plans as u64;
        }
        found
    }

    /// Returns whether the unchanged plan has yet to run with the seeds of the next round.
    fn needs_baseline(&self) -> bool {
        self.baseline.len() == self.candidates.front().map_or(0, |it| it.other_seeds.len())
    }

    /// Keeps the changes that reduce a harm with the seed of the run.
    fn screen(&mut self, reruns: Vec<Option<Rerun>>) {
        let before = self.found.original.harm;
        let mut candidates = Vec::new();
        let unscreened = std::mem::take(&mut self.unscreened);
        for ((change, plan), rerun) in unscreened.into_iter().zip(reruns) {
            let Some(run) = rerun else {
                self.found.untried.push(change);
                continue;
            };
            let is_smaller = |&kind: &_| is_gain(kind, &self.found.original, &run);
            let reduced = Vec::from_iter(before.kinds().filter(is_smaller));
            let rises = self.with_own_seed(&run, None).rises_in_first_pair();
            if !run.has_faults_of(&self.found.original, &self.plan) {
                self.found.incomparable.push(change);
            } else if reduced.is_empty() || rises.iter().any(|it| it.kind == HarmKind::NoRecovery) {
                self.dismiss(change, run);
            } else {
                let other_seeds = Vec::new();
                candidates.push(Candidate { change, plan, run, other_seeds, reduced, gain: None });
            }
        }
        // A small budget goes to those that may reduce the worst harm.
        candidates.order_by_key(|it| it.reduced[0]);
        self.candidates = candidates.into();
    }

    /// Keeps the figures of a change that is no help, unless they are about the original ones.
    fn dismiss(&mut self, change: Change, run: Rerun) {
        let rises = self.with_own_seed(&run, None).rises_in_first_pair();
        let original = &self.found.original;
        let mut pairs = figures(original).into_iter().zip(figures(&run));
        if rises.is_empty()
            && !pairs.any(|(old, new)| differ(old, new))
            && hidden_gap(original, &run).is_none()
        {
            self.found.without_effect.push(change);
        } else {
            self.found.others.push((change, run, rises.first().map(|rise| rise.kind)));
        }
    }

    fn with_own_seed<'a>(&'a self, run: &'a Rerun, gain: Option<HarmKind>) -> PairedRuns<'a> {
        let before = std::slice::from_ref(&self.found.original.harm);
        PairedRuns {
            before,
            after: std::slice::from_ref(&run.harm),
            gain,
            occasion: Occasion::OwnSeed,
        }
    }

    /// Adds a round of seeds. The candidate returns to the queue if it needs another one.
    fn confirm(&mut self, mut candidate: Candidate, harms: Vec<Harm>) {
        let round = candidate.other_seeds.len() / self.seeds_per_round;
        candidate.other_seeds.extend(harms);
        let differences = |kind| {
            let pairs = self.baseline.iter().zip(&candidate.other_seeds);
            let amounts = pairs.map(|(before, after)| (before.amount(kind), after.amount(kind)));
            Differences::of(amounts, self.found.original.harm.amount(kind))
        };
        candidate.reduced.retain(|&kind| differences(kind).is_gain(ERRORS_TO_GO_ON));
        candidate.gain = candidate.reduced.iter().copied().find(|&kind| {
            differences(kind).is_gain(ERRORS_TO_CONFIRM[round]) && !differences(kind).is_gamble()
        });
        let is_settled = candidate.gain == candidate.reduced.first().copied();
        if is_settled || round + 1 == ERRORS_TO_CONFIRM.len() {
            self.conclude(candidate);
        } else {
            // A gain in a worse kind of harm may only need more seeds.
            self.candidates.push_front(candidate);
        }
    }

    /// Ends the confirmation of a candidate for lack of budget.
    fn give_up_on(&mut self, candidate: Candidate) {
        if candidate.gain.is_some() {
            self.conclude(candidate);
        } else {
            self.found.untried.push(candidate.change);
        }
    }

    fn conclude(&mut self, Candidate { change, run, other_seeds, gain, .. }: Candidate) {
        let Some(gain) = gain else { return self.dismiss(change, run) };
        let own = self.with_own_seed(&run, Some(gain)).rises_in_first_pair();
        let usual = PairedRuns {
            before: &self.baseline,
            after: &other_seeds,
            gain: Some(gain),
            occasion: Occasion::OtherSeeds,
        }
        .drawbacks();
        let drawbacks = [own, usual].concat();
        let increases = drawbacks.iter().map(|drawback| drawback.kind).min();
        let mut help = Help { change, run, gain, increases, drawbacks: BTreeMap::new() };
        help.add_drawbacks(drawbacks);
        self.found.helps.push(help);
    }
}

/// Returns whether a change has reduced a harm, and not just turned it into another.
fn is_gain(kind: HarmKind, original: &Rerun, changed: &Rerun) -> bool {
    let before = |kind| original.harm.amount(kind);
    let after = |kind| changed.harm.amount(kind);
    if !is_reduced(before(kind), after(kind)) {
        return false;
    }
    let has_more_downtime = is_reduced(after(HarmKind::Downtime), before(HarmKind::Downtime));
    match kind {
        // A client that cannot write during an outage is no longer stuck, but no better off.
        HarmKind::StuckClient => {
            let old_gap = Amount::plain(original.longest_gap.unwrap_or_default().0);
            let new_gap = Amount::plain(changed.longest_gap.unwrap_or_default().0);
            if old_gap.value == 0 {
                return true;
            }
            let is_longest_gap = !is_reduced(old_gap, Amount::plain(before(kind).value));
            let has_moved = is_reduced(new_gap, old_gap) || has_more_downtime;
            is_reduced(old_gap, new_gap) || !is_longest_gap && !has_moved
        }
        // More outages of a few slots lower the mean number of slots, too.
        HarmKind::Slots => !has_more_downtime,
        _ => true,
    }
}
