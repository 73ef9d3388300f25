//! L5: what would have helped? Repeats a run with the same faults and one change at a time.
//!
//! Each change is first tried with the seed of the run. If it clearly reduces a harm there, it is
//! compared with the unchanged plan over other seeds, until its gain either exceeds their spread or
//! turns out to be chance. `changes` lists what is tried.

mod changes;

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
    /// That of the run as it was.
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
    /// That of the changed run, with the same seed.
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
}

enum Finding {
    Helps(Help),
    DoesNotHelp,
    OutOfBudget,
}

struct Search<'a, 'b> {
    plan: &'a Arc<Plan>,
    seed: u64,
    harm: Harm,
    repeat: Repeat,
    /// The harms of the unchanged plan with the other seeds, as far as they were needed.
    others: Vec<Harm>,
    budget: &'a mut Budget<'b>,
}

/// Tries the changes. `None` if the run had no harm worth a change.
pub(crate) fn hindsight(
    original: &Original<'_>,
    changes: Vec<Change>,
    budget: &mut Budget<'_>,
) -> Option<Hindsight> {
    let Original { source, scenario, outcome, length } = *original;
    let harm = Harm::of(&outcome.world, &outcome.book, length);
    harm.kinds().next()?;
    let repeat = Repeat::of(&outcome.world, &scenario.script, length);
    let seed = outcome.world.seed;
    let mut search =
        Search { plan: &scenario.plan, seed, harm, repeat, others: Vec::new(), budget };
    let mut hindsight = Hindsight { harm, helps: Vec::new(), tried: 0, untried: Vec::new() };
    for candidate in search.screen(source, changes, &mut hindsight) {
        match search.confirm(&candidate) {
            Finding::Helps(help) => hindsight.helps.push(help),
            Finding::DoesNotHelp => {}
            Finding::OutOfBudget => {
                hindsight.tried -= 1;
                hindsight.untried.push(candidate.change);
            }
        }
    }
    hindsight.helps = best_first(hindsight.helps);
    Some(hindsight)
}

impl Search<'_, '_> {
    /// Tries each change with the seed of the run. Returns those that help, the best first.
    fn screen(&mut self, source: &Source, all: Vec<Change>, out: &mut Hindsight) -> Vec<Candidate> {
        // It is no use to find a candidate that cannot be confirmed.
        let most =
            self.budget.affordable(self.repeat.events).saturating_sub(SEEDS_PER_ROUND * 3 / 2);
        let mut changed: Vec<(Change, Arc<Plan>)> = Vec::new();
        for change in all {
            if changed.len() == most {
                out.untried.push(change);
            } else if let Ok(loaded) =
                Loaded::read_with(source.clone(), &change.settings, Directives::Known)
            {
                changed.push((change, loaded.scenario.plan));
            }
        }
        let runs = Vec::from_iter(changed.iter().map(|(_, plan)| (plan, self.seed)));
        let reruns = self.repeat.all(&runs, self.budget);
        let mut candidates = Vec::new();
        for ((change, plan), rerun) in changed.into_iter().zip(reruns) {
            let Some(Rerun { harm, has_same_faults }) = rerun else {
                out.untried.push(change);
                continue;
            };
            out.tried += 1;
            if has_same_faults && !self.reduced_by(&harm).is_empty() && !self.stops_recovery(&harm)
            {
                candidates.push(Candidate { change, plan, harm });
            }
        }
        candidates.sort_by_key(|candidate| {
            let worst = self.reduced_by(&candidate.harm)[0];
            (worst, candidate.harm.amount(worst).weight())
        });
        candidates
    }

    /// Returns the harms of the run that are clearly smaller in a changed one, the worst first.
    fn reduced_by(&self, changed: &Harm) -> Vec<HarmKind> {
        let is_smaller =
            |&kind: &HarmKind| is_reduced(self.harm.amount(kind), changed.amount(kind));
        self.harm.kinds().filter(is_smaller).collect()
    }

    fn stops_recovery(&self, changed: &Harm) -> bool {
        let is_down = |harm: &Harm| harm.amount(HarmKind::NoRecovery).is_notable;
        is_down(changed) && !is_down(&self.harm)
    }

    fn confirm(&mut self, candidate: &Candidate) -> Finding {
        let mut open = self.reduced_by(&candidate.harm);
        let mut changed: Vec<Harm> = Vec::new();
        let mut gain = None;
        for errors in ERRORS_TO_CONFIRM {
            if self.add_round(&candidate.plan, &mut changed).is_none() {
                return gain.map_or(Finding::OutOfBudget, |it| self.weigh(candidate, it, &changed));
            }
            open.retain(|&kind| self.differences(kind, &changed).is_gain(ERRORS_TO_GO_ON));
            gain = open.iter().copied().find(|&kind| {
                let differences = self.differences(kind, &changed);
                differences.is_gain(errors) && !differences.is_gamble()
            });
            // A gain in a worse kind of harm may only need more seeds.
            if gain == open.first().copied() {
                break;
            }
        }
        gain.map_or(Finding::DoesNotHelp, |gain| self.weigh(candidate, gain, &changed))
    }

    /// Adds the harms of more seeds. `None` if the budget does not allow a whole round.
    fn add_round(&mut self, plan: &Arc<Plan>, changed: &mut Vec<Harm>) -> Option<()> {
        if self.others.len() == changed.len() {
            let harms = self.round(self.plan, changed.len())?;
            self.others.extend(harms);
        }
        changed.extend(self.round(plan, changed.len())?);
        Some(())
    }

    fn round(&mut self, plan: &Arc<Plan>, done: usize) -> Option<Vec<Harm>> {
        if self.budget.affordable(self.repeat.events) < SEEDS_PER_ROUND {
            return None;
        }
        let seeds = (1..=SEEDS_PER_ROUND).map(|n| self.seed.wrapping_add((done + n) as u64));
        let runs = Vec::from_iter(seeds.map(|seed| (plan, seed)));
        self.repeat.all(&runs, self.budget).into_iter().map(|rerun| Some(rerun?.harm)).collect()
    }

    fn differences(&self, kind: HarmKind, changed: &[Harm]) -> Differences {
        let pairs = self.others.iter().zip(changed);
        let amounts = pairs.map(|(before, after)| (before.amount(kind), after.amount(kind)));
        Differences::of(amounts, self.harm.amount(kind))
    }

    /// Returns whether `run` with the change shows clearly more of a harm, be it only by chance.
    fn has_grown(&self, kind: HarmKind, changed: &Harm) -> bool {
        let [before, after] = [&self.harm, changed].map(|harm| harm.amount(kind));
        after.is_notable && is_reduced(Amount { is_open: false, ..after }, before)
    }

    /// Returns whether a harm grows with the other seeds.
    fn grows(&self, kind: HarmKind, changed: &[Harm]) -> bool {
        if !changed.iter().any(|harm| harm.amount(kind).is_notable) {
            return false;
        }
        // A harm may be open only because its run has ended sooner, so only what was seen counts.
        let seen = |amount: Amount| Amount {
            is_open: amount.is_open && kind == HarmKind::NoRecovery,
            ..amount
        };
        let pairs = self.others.iter().zip(changed);
        let amounts = pairs.map(|(before, after)| (before.amount(kind), seen(after.amount(kind))));
        Differences::of(amounts, seen(self.harm.amount(kind))).is_loss(ERRORS_FOR_PRICE)
    }

    /// Finds the price of a confirmed gain, and whether the gain is worth it.
    fn weigh(&self, candidate: &Candidate, gain: HarmKind, changed: &[Harm]) -> Finding {
        let is_price = |&kind: &HarmKind| match (gain, kind) {
            // A shorter outage can have more slots down on average, and be no worse for that. It
            // can also leave a client waiting as long as before, which then counts as stuck.
            (_, HarmKind::Slots)
            | (HarmKind::NoRecovery | HarmKind::Downtime, HarmKind::StuckClient) => false,
            _ => self.has_grown(kind, &candidate.harm) || self.grows(kind, changed),
        };
        let price = HarmKind::ALL.into_iter().find(is_price);
        let is_worthless = match (gain, price) {
            (_, Some(HarmKind::NoRecovery)) | (HarmKind::Slots, Some(_)) => true,
            // The client then waits for the servers instead.
            (HarmKind::StuckClient, _) => is_price(&HarmKind::Downtime),
            _ => false,
        };
        if is_worthless {
            return Finding::DoesNotHelp;
        }
        Finding::Helps(Help { change: candidate.change.clone(), harm: candidate.harm, gain, price })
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
