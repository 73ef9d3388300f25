//! L5: what would have helped? Repeats a run with the same faults and one change at a time.
//!
//! Each change is first tried with the seed of the run. If it clearly reduces a harm there, it is
//! compared with the unchanged plan over other seeds, until its gain either exceeds their spread or
//! turns out to be chance. `changes` lists what is tried, and `words` describes the result.

mod changes;
pub(crate) mod words;

use std::collections::VecDeque;
use std::sync::Arc;

use crate::check::Outcome;
use crate::check::recovery::RunLength;
use crate::rerun::gain::{Differences, is_reduced};
use crate::rerun::{Amount, Budget, Harm, HarmKind, Repeat, Rerun};
use crate::scenario::{Directives, Loaded, Scenario, Source};
use crate::world::plan::Plan;
pub(crate) use changes::{Change, changes};

/// Other seeds are tried in rounds of this size.
const SEEDS_PER_ROUND: usize = 8;
/// The standard errors by which a gain is confirmed after each round. With a gain that is only
/// chance, each round is wrong about once in 3,000 times.
const ERRORS_TO_CONFIRM: [i64; 3] = [6, 5, 4];
/// A gain of fewer standard errors gets no further round.
const ERRORS_TO_GO_ON: i64 = 1;
/// A price needs less proof, because it is worse to hide one than to name one too many.
const ERRORS_FOR_PRICE: i64 = 3;

#[derive(Clone, Debug)]
pub(crate) struct Hindsight {
    /// The harm of the run as it was.
    pub harm: Harm,
    /// The best for each kind of harm come first, in the order of harms.
    pub helps: Vec<Help>,
    /// The number of changes for which there is an answer.
    pub tried: usize,
    /// The changes for which the budget was too small.
    pub untried: Vec<Change>,
}

/// A change that really reduces a harm.
#[derive(Clone, Debug)]
pub(crate) struct Help {
    pub change: Change,
    /// The harm of the changed run, with the same seed.
    pub harm: Harm,
    /// The worst kind of harm that it reduces.
    pub gain: HarmKind,
    /// The worst kind of harm that it increases.
    pub price: Option<HarmKind>,
}

/// The run that is being explained.
pub(crate) struct Original<'a> {
    /// With all settings applied to its text.
    pub source: &'a Source,
    pub scenario: &'a Scenario,
    pub outcome: &'a Outcome,
    pub length: RunLength,
}

/// A change that has helped with the seed of the run.
struct Candidate {
    change: Change,
    plan: Arc<Plan>,
    harm: Harm,
    /// The harms of the changed plan with the other seeds so far.
    changed: Vec<Harm>,
    /// The kinds of harm that it turned out not to reduce.
    ruled_out: Vec<HarmKind>,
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
    /// The harms of the unchanged plan with the other seeds, as far as they were needed.
    baseline: Vec<Harm>,
}

/// Tries the changes. `None` if the run had no harm worth a change.
pub(crate) fn hindsight(
    original: &Original<'_>,
    changes: Vec<Change>,
    budget: &mut Budget<'_>,
) -> Option<Hindsight> {
    let mut search = ChangeSearch::new(original, changes, budget)?;
    while let Some(runs) = search.next_runs(budget) {
        let reruns = search.repeat.all(&runs, budget);
        search.enter(reruns);
    }
    Some(search.result())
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
        // It is no use to find a candidate that cannot be confirmed.
        let most = budget.affordable(repeat.events).saturating_sub(SEEDS_PER_ROUND * 3 / 2);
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
            baseline: Vec::new(),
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
        let done = candidate.changed.len();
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
            Some(harms) if self.needs_baseline() => self.baseline.extend(harms),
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
        // About one change in five helps with the seed of the run.
        let candidates = self.candidates.len() + self.unscreened.len() / 5;
        let rounds = candidates + usize::from(self.needs_baseline());
        self.unscreened.len() + rounds * SEEDS_PER_ROUND
    }

    pub fn result(&self) -> Hindsight {
        Hindsight { helps: best_first(self.found.helps.clone()), ..self.found.clone() }
    }

    /// Returns whether the unchanged plan has yet to run with the seeds of the next round.
    fn needs_baseline(&self) -> bool {
        self.baseline.len() == self.candidates.front().map_or(0, |it| it.changed.len())
    }

    /// Keeps the changes that help with the seed of the run.
    fn screen(&mut self, reruns: Vec<Option<Rerun>>) {
        let mut candidates = Vec::new();
        for ((change, plan), rerun) in std::mem::take(&mut self.unscreened).into_iter().zip(reruns)
        {
            let Some(Rerun { harm, has_same_faults }) = rerun else {
                self.found.untried.push(change);
                continue;
            };
            self.found.tried += 1;
            if has_same_faults && !self.reduced_by(&harm).is_empty() && !self.stops_recovery(&harm)
            {
                candidates.push(Candidate {
                    change,
                    plan,
                    harm,
                    changed: Vec::new(),
                    ruled_out: Vec::new(),
                    gain: None,
                });
            }
        }
        candidates.sort_by_key(|candidate| {
            let worst = self.reduced_by(&candidate.harm)[0];
            (worst, candidate.harm.amount(worst).weight())
        });
        self.candidates = candidates.into();
    }

    /// Returns the harms of the run that are clearly smaller in a changed one, the worst first.
    fn reduced_by(&self, changed: &Harm) -> Vec<HarmKind> {
        let is_smaller =
            |&kind: &HarmKind| is_reduced(self.found.harm.amount(kind), changed.amount(kind));
        self.found.harm.kinds().filter(is_smaller).collect()
    }

    fn stops_recovery(&self, changed: &Harm) -> bool {
        let is_down = |harm: &Harm| harm.amount(HarmKind::NoRecovery).is_notable;
        is_down(changed) && !is_down(&self.found.harm)
    }

    /// Adds a round of seeds. The candidate returns to the queue if it needs another one.
    fn confirm(&mut self, mut candidate: Candidate, harms: Vec<Harm>) {
        let round = candidate.changed.len() / SEEDS_PER_ROUND;
        candidate.changed.extend(harms);
        let mut open = Vec::new();
        for kind in self.reduced_by(&candidate.harm) {
            if !self.differences(kind, &candidate.changed).is_gain(ERRORS_TO_GO_ON) {
                candidate.ruled_out.push(kind);
            } else if !candidate.ruled_out.contains(&kind) {
                open.push(kind);
            }
        }
        candidate.gain = open.iter().copied().find(|&kind| {
            let differences = self.differences(kind, &candidate.changed);
            differences.is_gain(ERRORS_TO_CONFIRM[round]) && !differences.is_gamble()
        });
        if candidate.gain == open.first().copied() || round + 1 == ERRORS_TO_CONFIRM.len() {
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

    fn differences(&self, kind: HarmKind, changed: &[Harm]) -> Differences {
        let pairs = self.baseline.iter().zip(changed);
        let amounts = pairs.map(|(before, after)| (before.amount(kind), after.amount(kind)));
        Differences::of(amounts, self.found.harm.amount(kind))
    }

    /// Returns whether `run` with the change shows clearly more of a harm, be it only by chance.
    fn grows_with_own_seed(&self, kind: HarmKind, changed: &Harm) -> bool {
        let [before, after] = [&self.found.harm, changed].map(|harm| harm.amount(kind));
        after.is_notable && is_reduced(Amount { is_open: false, ..after }, before)
    }

    fn grows_with_other_seeds(&self, kind: HarmKind, changed: &[Harm]) -> bool {
        if !changed.iter().any(|harm| harm.amount(kind).is_notable) {
            return false;
        }
        // A harm may be open only because its run has ended sooner, so only what was seen counts.
        let seen = |amount: Amount| Amount {
            is_open: amount.is_open && kind == HarmKind::NoRecovery,
            ..amount
        };
        let pairs = self.baseline.iter().zip(changed);
        let amounts = pairs.map(|(before, after)| (before.amount(kind), seen(after.amount(kind))));
        Differences::of(amounts, seen(self.found.harm.amount(kind))).is_loss(ERRORS_FOR_PRICE)
    }

    /// Finds the price of a confirmed gain. `None` if there is no gain that is worth it.
    fn weigh(&self, candidate: Candidate) -> Option<Help> {
        let gain = candidate.gain?;
        let is_price = |&kind: &HarmKind| match (gain, kind) {
            // A shorter outage can have more slots down on average, and be no worse for that. It
            // can also leave a client waiting as long as before, which then counts as stuck.
            (_, HarmKind::Slots)
            | (HarmKind::NoRecovery | HarmKind::Downtime, HarmKind::StuckClient) => false,
            _ => {
                self.grows_with_own_seed(kind, &candidate.harm)
                    || self.grows_with_other_seeds(kind, &candidate.changed)
            }
        };
        let price = HarmKind::ALL.into_iter().find(is_price);
        let is_worthless = match (gain, price) {
            (_, Some(HarmKind::NoRecovery)) | (HarmKind::Slots, Some(_)) => true,
            // The client then waits for the servers instead.
            (HarmKind::StuckClient, _) => is_price(&HarmKind::Downtime),
            _ => false,
        };
        if is_worthless {
            return None;
        }
        Some(Help { change: candidate.change, harm: candidate.harm, gain, price })
    }
}

/// Puts the best help for each kind of harm first. Drops those that only add to a simpler one.
fn best_first(mut helps: Vec<Help>) -> Vec<Help> {
    let all = helps.clone();
    helps.retain(|help| !all.iter().any(|simpler| help.adds_nothing_to(simpler)));
    helps.sort_by_key(|help| {
        let is_bad_trade = help.price.is_some_and(|price| price < help.gain);
        let kind = if help.gain == HarmKind::NoRecovery { HarmKind::Downtime } else { help.gain };
        (help.gain, is_bad_trade, help.harm.amount(kind).weight())
    });
    let mut best: Vec<Help> = Vec::new();
    let mut rest = Vec::new();
    for help in helps {
        if best.last().is_some_and(|known| known.gain == help.gain) {
            rest.push(help);
        } else {
            best.push(help);
        }
    }
    best.extend(rest);
    best
}

impl Help {
    fn adds_nothing_to(&self, simpler: &Help) -> bool {
        let [own, fewer] = [self, simpler].map(|help| &help.change.settings);
        fewer.len() < own.len()
            && fewer.iter().all(|setting| own.contains(setting))
            && self.gain == simpler.gain
            && !is_reduced(simpler.harm.amount(self.gain), self.harm.amount(self.gain))
    }
}
