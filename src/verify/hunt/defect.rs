//! Examines a defect by running its scenario again: with other seeds, versions and rules.

use std::{collections::BTreeSet, ops::Range, sync::Arc};

use super::signature::{Signature, signatures_of};
use super::{catch_panic, run};
use engine::base::Dur;
use engine::check::{Expect, Invariant, Outcome, Writes};
use engine::redis::rules::{Rule, Rules, Version, all};
use scenario::Scenario;
use support::{par_filter_map, par_map};

/// The largest number of runs per version.
pub const RUNS: u64 = 20;
/// The number of runs that are enough for a version if they all show the defect, or none does
/// although nearly all do in the scenario's own version.
const FIRST_RUNS: u64 = 4;
/// Minimum number of runs that must reproduce a defect before the report looks for its cause.
const MIN_HITS: usize = 3;
/// Number of runs with fresh seeds that must reproduce a defect before a rule counts as its cause.
/// A rule that only halves the frequency passes this test less than once in 400 times.
pub(super) const FRESH_HITS: usize = 15;
/// Maximum number of fresh seeds to try.
const MAX_FRESH_SEEDS: u64 = 400;
/// The pauses that are tried before each step to make a defect more frequent.
const PAUSES: [Dur; 2] = [Dur::ms(500), Dur::secs(2)];

/// The impact of a run on its clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClientImpact {
    /// Number of acknowledged writes that were lost.
    pub lost: u64,
    /// Longest period during which a shard accepted no writes.
    pub gap: Dur,
}

impl ClientImpact {
    pub(crate) fn of(outcome: &Outcome) -> ClientImpact {
        let writes = Writes::of(&outcome.world, &outcome.book);
        ClientImpact { lost: writes.total().lost, gap: writes.longest_gap().unwrap_or_default() }
    }

    /// Returns the minimum cost at which another run counts as reproducing the defect. If the
    /// scenario has expectations about writes, the cost is part of the defect, and the minimum is
    /// half the cost of the scenario's own run. Otherwise, it is zero.
    pub fn minimum(scenario: &Scenario, outcome: &Outcome) -> ClientImpact {
        if !scenario.script.expectations.iter().any(|e| matches!(e.expect, Expect::Writes(_))) {
            return ClientImpact::default();
        }
        let ClientImpact { lost, gap } = ClientImpact::of(outcome);
        ClientImpact { lost: lost.div_ceil(2), gap: Dur(gap.0 / 2) }
    }
}

/// A small scenario that reproduces a defect.
pub(super) struct Defect<'a> {
    pub scenario: &'a Scenario,
    pub invariants: &'a [&'static Invariant],
    violations: Vec<Signature>,
    pub min_cost: ClientImpact,
}

impl<'a> Defect<'a> {
    pub(super) fn new(
        scenario: &'a Scenario,
        invariants: &'a [&'static Invariant],
        outcome: &Outcome,
    ) -> Defect<'a> {
        let violations = signatures_of(&outcome.invariants, invariants);
        Defect {
            scenario,
            invariants,
            violations,
            min_cost: ClientImpact::minimum(scenario, outcome),
        }
    }

    /// Runs the scenario with a different seed and modified rules. Returns the number of lost
    /// writes, or `None` if the defect does not occur.
    pub(super) fn lost_writes(&self, seed: u64, change: &dyn Fn(&mut Rules)) -> Option<u64> {
        let mut scenario = self.scenario.clone();
        scenario.seed = seed;
        let plan = Arc::make_mut(&mut scenario.plan);
        for n in &mut plan.nodes {
            change(Arc::make_mut(&mut n.rules));
        }
        self.lost_writes_in(&catch_panic(|| run(&scenario))?)
    }

    /// Returns the number of lost writes, if a run shows the defect.
    pub(super) fn lost_writes_in(&self, outcome: &Outcome) -> Option<u64> {
        if signatures_of(&outcome.invariants, self.invariants) != self.violations {
            return None;
        }
        let cost = ClientImpact::of(outcome);
        (cost.lost >= self.min_cost.lost && cost.gap >= self.min_cost.gap).then_some(cost.lost)
    }

    /// Runs the scenario with these distances from its seed. Returns the runs with the defect.
    pub(super) fn reproducing_seeds(
        &self,
        runs: Range<u64>,
        change: &(dyn Fn(&mut Rules) + Sync),
    ) -> Vec<Reproduction> {
        par_filter_map(runs.clone().count(), |i| {
            let seed = self.scenario.seed.wrapping_add(runs.start + i as u64);
            Some(Reproduction { seed, lost_writes: self.lost_writes(seed, change)? })
        })
    }

    /// Returns the seeds after the first `runs` that are needed to reproduce the defect
    /// [`FRESH_HITS`] times, or `None` if it is too rare for that.
    fn fresh_seeds(&self, runs: u64) -> Option<Vec<u64>> {
        let mut seeds = Vec::new();
        let mut hits = 0;
        for start in (0..MAX_FRESH_SEEDS).step_by(RUNS as usize) {
            let seed = |i: usize| self.scenario.seed.wrapping_add(runs + start + i as u64);
            let shown =
                par_map(RUNS as usize, |i| self.lost_writes(seed(i), &same_rules).is_some());
            for (i, is_shown) in shown.into_iter().enumerate() {
                seeds.push(seed(i));
                hits += usize::from(is_shown);
                if hits == FRESH_HITS {
                    return Some(seeds);
                }
            }
        }
        None
    }

    /// Returns how often each version shows the defect. `usual` is the frequency in the
    /// scenario's version.
    pub(super) fn frequencies(&self, usual: Frequency) -> Vec<(Version, Frequency)> {
        let own =
            self.scenario.plan.nodes.first().map_or_else(Version::default, |n| n.rules.version);
        let mut versions = Version::ALL.to_vec();
        if !versions.contains(&own) {
            versions.push(own);
        }
        let mut table = Vec::new();
        for version in versions {
            let seen = if version == own { usual } else { self.frequency_in(version, usual) };
            table.push((version, seen));
        }
        table
    }

    /// Returns how often another version shows the defect. `usual` is the frequency in the
    /// scenario's version.
    fn frequency_in(&self, version: Version, usual: Frequency) -> Frequency {
        let in_version = |rules: &mut Rules| *rules = rules.in_version(version);
        let first_runs = FIRST_RUNS.min(usual.runs);
        let shown = self.reproducing_seeds(0..first_runs, &in_version).len() as u64;
        if shown == first_runs || shown == 0 && usual.is_nearly_always() {
            return Frequency { shown, runs: first_runs };
        }
        let later = self.reproducing_seeds(first_runs..usual.runs, &in_version).len() as u64;
        Frequency { shown: shown + later, runs: usual.runs }
    }

    /// Returns the values of rules that only versions without the defect have.
    pub(super) fn possible_changes(&self, table: &[(Version, Frequency)]) -> Vec<RuleChange> {
        let Some(node) = self.scenario.plan.nodes.first() else { return Vec::new() };
        let all_versions = Vec::from_iter(table.iter().map(|&(version, _)| Rules::of(version)));
        let affected = table.iter().filter(|(_, frequency)| frequency.shown > 0);
        let affected = Vec::from_iter(affected.map(|&(version, _)| Rules::of(version)));
        let mut changes = Vec::new();
        for rule in all() {
            let mut values =
                BTreeSet::from_iter(all_versions.iter().map(|rules| rules.value(rule)));
            values.remove(&node.rules.value(rule));
            let is_overridden = node.rules.overrides().iter().any(|(key, _)| *key == rule.key);
            if !is_overridden {
                for rules in &affected {
                    values.remove(&rules.value(rule));
                }
            }
            changes.extend(values.into_iter().map(|value| RuleChange { rule, value }));
        }
        changes
    }

    /// Returns the changes with which none of these seeds reproduces the defect.
    pub(super) fn preventing_changes(
        &self,
        changes: &[RuleChange],
        seeds: &[u64],
    ) -> Vec<RuleChange> {
        par_filter_map(changes.len(), |i| {
            let RuleChange { rule, value } = &changes[i];
            let set = |rules: &mut Rules| {
                rules.set(rule.key, value).unwrap_or_else(|e| unreachable!("{e}"))
            };
            let prevents = seeds.iter().all(|&seed| self.lost_writes(seed, &set).is_none());
            prevents.then(|| changes[i].clone())
        })
    }

    /// Finds out which of the `changes` prevent the defect. `shown` lists those of the first `runs`
    /// seeds that reproduce it. A change that merely shifts the timing can make the defect vanish
    /// from these few seeds by chance, so it must also prevent the defect with fresh seeds.
    pub(super) fn cause(&self, changes: &[RuleChange], shown: &[u64], runs: u64) -> RuleSearch {
        if shown.len() < MIN_HITS {
            return RuleSearch::TooRare;
        }
        let suspects = self.preventing_changes(changes, shown);
        if suspects.is_empty() {
            return RuleSearch::NoRule;
        }
        let Some(fresh) = self.fresh_seeds(runs) else { return RuleSearch::TooRare };
        let changes = self.preventing_changes(&suspects, &fresh);
        if changes.is_empty() {
            return RuleSearch::NoRule;
        }
        RuleSearch::Rules { changes, fresh_seeds: fresh.len() }
    }
}

/// In how many runs a defect shows.
#[derive(Clone, Copy)]
pub(super) struct Frequency {
    pub shown: u64,
    pub runs: u64,
}

impl Frequency {
    fn is_nearly_always(self) -> bool {
        5 * self.shown >= 4 * self.runs
    }
}

/// A rule and another value for it.
#[derive(Clone)]
pub(super) struct RuleChange {
    pub rule: &'static Rule,
    pub value: String,
}

/// The change that leaves all rules as they are.
pub(super) fn same_rules(_: &mut Rules) {}

/// A run that shows the defect.
pub(super) struct Reproduction {
    pub seed: u64,
    pub lost_writes: u64,
}

/// The result of looking for the rules behind a defect.
pub(super) enum RuleSearch {
    /// Too few runs reproduce the defect to tell a cause from chance.
    TooRare,
    /// Only a real program shows the defect.
    NotInModel,
    NoRule,
    /// Each of these changes prevents the defect, also with this number of fresh seeds.
    Rules {
        changes: Vec<RuleChange>,
        fresh_seeds: usize,
    },
}

/// Widens the gaps between steps if that makes more seeds reproduce the defect, so that real
/// servers are more likely to reproduce it too. The returned scenario uses the seed that loses the
/// most writes.
pub fn make_reproducible(
    original: &Scenario,
    invariants: &[&'static Invariant],
    runs: u64,
) -> Scenario {
    // It would take minutes, and a seed repeats a real run anyway.
    if original.plan.real_program().is_some() {
        return original.clone();
    }
    let outcome = run(original);
    let seeds = |scenario: &Scenario, runs: Range<u64>| {
        Defect::new(scenario, invariants, &outcome).reproducing_seeds(runs, &same_rules)
    };
    let first_runs = FIRST_RUNS.min(runs);
    let mut best = original.clone();
    let mut shown = seeds(original, 0..runs);
    for k in 0..original.plan.steps.len() {
        for pause in PAUSES {
            if (Frequency { shown: shown.len() as u64, runs }).is_nearly_always() {
                break;
            }
            let slower = with_pause_before(&best, k, pause);
            let mut now = seeds(&slower, 0..first_runs);
            // Most pauses do not help, and their first runs say so.
            if now.len() as u64 * runs <= shown.len() as u64 * first_runs {
                continue;
            }
            now.extend(seeds(&slower, first_runs..runs));
            if now.len() > shown.len() {
                best = slower;
                shown = now;
            }
        }
    }
    let worst = shown.into_iter().rev().max_by_key(|run| run.lost_writes);
    best.seed = worst.map_or(original.seed, |run| run.seed);
    best
}

fn with_pause_before(scenario: &Scenario, index: usize, pause: Dur) -> Scenario {
    let mut slower = scenario.clone();
    for step in &mut Arc::make_mut(&mut slower.plan).steps[index..] {
        step.at += pause;
    }
    slower.script.end += pause;
    slower
}
