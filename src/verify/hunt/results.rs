//! The sum of the results of consecutive seeds, as the folder of a search keeps it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::seed::{SeedFindings, SeedOutcome, SeedRow, Symptom};
use super::signature::{Signature, signatures, signatures_of};
use super::{Tally, catch_panic, run, run_for_search, tally, wanted};
use engine::check::invariant::{INVARIANTS, Kind};
use engine::check::{Invariant, Violation};
use scenario::Scenario;
use support::Order as _;

pub(crate) use super::seed::Damage;

/// The results of consecutive seeds, beginning with the first seed of the search.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SearchResults {
    /// Number of seeds that ran to their end.
    pub run: u64,
    /// Number of seeds that showed only known violations.
    #[serde(rename = "familiar")]
    pub known: u64,
    /// Number of seeds that showed both known and new violations.
    #[serde(default)]
    pub partly_known: u64,
    /// Seeds that are left out because the simulator panicked.
    pub panicked: Vec<u64>,
    /// Number of message orders tried.
    #[serde(default)]
    pub orders: u64,
    /// Whether `orders` lacks the orders of seeds from a folder in format 1.
    #[serde(default)]
    pub has_uncounted_orders: bool,
    pub defects: Vec<ReportedDefect>,
    #[serde(rename = "results")]
    counts: BTreeMap<String, SavedTally>,
}

/// The part of a [`Tally`] that is saved.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct SavedTally {
    judged: u64,
    hits: u64,
    first: Option<(u64, Violation)>,
    /// The hits of an invariant, by the way in which it was violated. Earlier releases did not tell
    /// them apart.
    #[serde(default)]
    ways: Vec<Way>,
}

/// Violations whose descriptions differ only in numbers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Way {
    pub seeds: u64,
    /// The first seed and its description. One without stray commands takes precedence, and then
    /// one without an earlier violation.
    pub first: (u64, Violation),
    pub is_stray: bool,
    /// The earlier violation in that seed.
    #[serde(default)]
    cause: Option<Signature>,
    /// The damage in the worst of these seeds.
    #[serde(default)]
    pub damage: Damage,
}

impl Way {
    fn signature(&self, invariant: &str) -> Signature {
        let (_, violation) = &self.first;
        Signature::of_violation(invariant, violation)
    }

    fn is_better_example_than(&self, other: &Way) -> bool {
        (self.is_stray, self.cause.is_some()) < (other.is_stray, other.cause.is_some())
    }
}

/// A way of violating an invariant that does not follow from another.
#[derive(Clone, Debug)]
pub struct RootCause {
    pub invariant: &'static str,
    pub way: Way,
    /// The other invariants that are violated after it.
    pub consequences: BTreeSet<&'static str>,
}

impl RootCause {
    fn new(invariant: &'static str, way: Way) -> RootCause {
        RootCause { invariant, way, consequences: BTreeSet::new() }
    }

    fn leads_to(&self, other: &Way) -> bool {
        other.cause == Some(self.way.signature(self.invariant))
    }
}

impl SavedTally {
    /// Returns the ways. Hits that an earlier release has counted go with the first one.
    fn all_ways(&self) -> Vec<Way> {
        let mut ways = self.ways.clone();
        if ways.is_empty()
            && let Some(first) = self.first.clone()
        {
            let damage = Damage::default();
            ways.push(Way { seeds: self.hits, first, is_stray: false, cause: None, damage });
        }
        ways
    }

    /// Adds a way that has a single seed.
    fn add_hit(&mut self, invariant: &str, hit: Way) {
        self.ways = self.all_ways();
        self.hits += 1;
        self.first.get_or_insert_with(|| hit.first.clone());
        let key = hit.signature(invariant);
        let is_same = |way: &&mut Way| way.signature(invariant) == key;
        let Some(way) = self.ways.iter_mut().find(is_same) else {
            self.ways.push(hit);
            return;
        };
        let seeds = way.seeds + 1;
        let damage = way.damage.max(hit.damage);
        if hit.is_better_example_than(way) {
            *way = hit;
        }
        way.seeds = seeds;
        way.damage = damage;
    }
}

impl SearchResults {
    /// Returns the number of seeds that these results cover.
    pub fn seeds(&self) -> u64 {
        self.run + self.panicked.len() as u64
    }

    /// Adds the result of the next seed.
    pub(super) fn add(&mut self, row: &SeedRow) {
        self.orders += row.orders;
        match &row.outcome {
            SeedOutcome::Panicked => self.panicked.push(row.seed),
            SeedOutcome::Known => {
                self.run += 1;
                self.known += 1;
            }
            SeedOutcome::Checked(checked) => {
                self.run += 1;
                self.count(row.seed, checked);
            }
        }
    }

    /// Returns each check that was made, with the first seed that hit it.
    pub(super) fn first_hits(&self) -> BTreeMap<&str, Option<u64>> {
        let seed = |tally: &SavedTally| tally.first.as_ref().map(|(seed, _)| *seed);
        self.counts.iter().map(|(check, tally)| (check.as_str(), seed(tally))).collect()
    }

    fn count(&mut self, seed: u64, checked: &SeedFindings) {
        self.partly_known += u64::from(checked.has_known);
        let mut shown = BTreeSet::new();
        for violation in &checked.violations {
            shown.extend(self.defects.iter().position(|d| d.shows(violation, checked.is_stray)));
        }
        for index in shown {
            self.defects[index].seeds += 1;
        }
        for (invariant, hit) in &checked.judged {
            let count = self.counts.entry(invariant.clone()).or_default();
            count.judged += 1;
            if let Some(violation) = hit {
                let way = Way {
                    seeds: 1,
                    first: (seed, violation.clone()),
                    is_stray: checked.is_stray,
                    cause: checked.cause_of(invariant, violation),
                    damage: checked.damage,
                };
                count.add_hit(invariant, way);
            }
        }
    }

    /// Returns the recorded defect whose report shows a symptom.
    pub(super) fn defect(&self, symptom: &Symptom) -> Option<&ReportedDefect> {
        let Symptom { violations, is_stray, .. } = symptom;
        self.defects.iter().find(|defect| violations.iter().all(|v| defect.shows(v, *is_stray)))
    }

    /// Returns the recorded defect whose report shows this way of violating an invariant.
    pub fn defect_of_way(&self, invariant: &str, way: &Way) -> Option<&ReportedDefect> {
        let violation = way.signature(invariant);
        self.defects.iter().find(|defect| defect.shows(&violation, way.is_stray))
    }

    /// Returns the first symptom of a seed that has no report.
    pub(super) fn unreported(
        &self,
        row: &SeedRow,
        targets: &[&'static Invariant],
    ) -> Option<Symptom> {
        row.hit()?.symptoms(targets).into_iter().find(|symptom| self.defect(symptom).is_none())
    }

    /// Adds a defect, or replaces the one with its name. Those with stray commands come last.
    pub(super) fn add_defect(&mut self, mut defect: ReportedDefect) {
        if let Some(old) = self.defects.iter().position(|old| old.name == defect.name) {
            defect.seeds = self.defects.remove(old).seeds;
        }
        self.defects.push(defect);
        self.defects.order_by_key(|defect| defect.is_stray);
    }

    /// Returns each way in which an invariant was violated.
    pub fn violations(&self) -> Vec<(&'static str, Way)> {
        let mut all = Vec::new();
        for invariant in INVARIANTS.iter().filter(|invariant| invariant.kind != Kind::Sometimes) {
            let Some(count) = self.counts.get(invariant.name) else { continue };
            all.extend(count.all_ways().into_iter().map(|way| (invariant.name, way)));
        }
        all
    }

    /// Returns the violations by their causes. Those of `targets` always stand for themselves.
    pub fn causes(&self, targets: &[&'static Invariant]) -> Vec<RootCause> {
        let mut causes = Vec::new();
        let mut followers = Vec::new();
        for (invariant, way) in self.violations() {
            let is_target = targets.iter().any(|target| target.name == invariant);
            if way.cause.is_none() || is_target {
                causes.push(RootCause::new(invariant, way));
            } else {
                followers.push((invariant, way));
            }
        }
        for (invariant, way) in followers {
            if let Some(cause) = causes.iter_mut().find(|cause| cause.leads_to(&way)) {
                cause.consequences.insert(invariant);
            } else {
                causes.push(RootCause::new(invariant, way));
            }
        }
        causes
    }

    /// Returns the results of each invariant.
    pub fn tally(&self) -> Vec<Tally> {
        let mut tallies = tally(&[]);
        for tally in &mut tallies {
            let Some(saved) = self.counts.get(tally.invariant) else { continue };
            tally.judged = saved.judged;
            tally.hits = saved.hits;
            tally.first = saved.first.as_ref().map(|(seed, violation)| (*seed, violation.stored()));
        }
        tallies
    }
}

/// A defect for which the search has written a folder.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ReportedDefect {
    /// Name of the folder.
    pub name: String,
    /// Number of seeds that trigger the defect.
    pub seeds: u64,
    /// Whether the folder's `reproduce.sh` covers every step. It omits steps that cannot be
    /// performed with signals or redis-cli.
    pub(super) is_repeatable: bool,
    /// The invariants that the reduced scenario must violate.
    pub(super) checks: Vec<String>,
    /// All violations in the reduced scenario.
    violations: Vec<Signature>,
    /// Whether it needs a command that no operator would send.
    #[serde(default)]
    pub is_stray: bool,
    /// Whether it has happened on a real program.
    #[serde(default)]
    pub is_confirmed: bool,
}

/// The outcome of writing a defect's report folder.
#[derive(Clone, Copy, Debug)]
pub struct Written {
    pub is_repeatable: bool,
    pub is_confirmed: bool,
}

impl ReportedDefect {
    /// Runs the reduced scenario to record its violations.
    pub(super) fn new(
        name: String,
        scenario: &Scenario,
        checks: &[&'static Invariant],
        is_stray: bool,
        written: Written,
    ) -> ReportedDefect {
        let Written { is_repeatable, is_confirmed } = written;
        let violations = signatures(&run(scenario).invariants);
        let checks = names(checks);
        ReportedDefect { name, seeds: 0, is_repeatable, checks, violations, is_stray, is_confirmed }
    }

    /// A defect that needs a stray command never stands for a run without one.
    fn shows(&self, violation: &Signature, is_stray: bool) -> bool {
        (is_stray || !self.is_stray) && self.violations.contains(violation)
    }

    /// Returns whether a reduced scenario shows all violations that this defect's report shows.
    pub(super) fn can_be_replaced_by(&self, scenario: &Scenario) -> bool {
        let found = signatures(&run(scenario).invariants);
        self.violations.iter().all(|violation| found.contains(violation))
    }

    /// Returns whether a scenario violates the same invariants as this defect, in the same way.
    pub(super) fn is_reproduced_by(&self, scenario: &Scenario) -> bool {
        let checks = invariants(&self.checks);
        let Some((run, _)) = catch_panic(|| run_for_search(scenario)) else {
            return self.checks.is_empty();
        };
        let found = signatures_of(&run.invariants, &checks);
        found.len() == self.checks.len() && found.iter().all(|v| self.violations.contains(v))
    }
}

pub(super) fn names(invariants: &[&'static Invariant]) -> Vec<String> {
    invariants.iter().map(|i| i.name.into()).collect()
}

pub(super) fn invariants(names: &[String]) -> Vec<&'static Invariant> {
    names.iter().filter_map(|name| wanted(name).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_costs_only_its_own_seed() {
        assert_eq!(catch_panic(|| 1), Some(1));
        assert_eq!(catch_panic(|| panic!("a defect of the simulator")), None::<u32>);
        let mut results = SearchResults::default();
        results.add(&SeedRow { seed: 7, orders: 0, outcome: SeedOutcome::Panicked });
        assert_eq!((results.seeds(), results.run, results.panicked), (1, 0, vec![7]));
    }
}
