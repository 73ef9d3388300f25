//! Shows what an upgrade changes, by running a scenario under each Redis and Valkey version and
//! finding the rules that make a difference.
//!
//! To isolate a changed rule, the scenario is run under the newer version with only that rule
//! reverted to its older value. Most rules have no effect on a given scenario. A binary search over
//! groups of rules, with a few seeds, sorts those out first.
//!
//! Start with [`figures_of_length`], then [`Upgrade::causes`].

pub(crate) mod comparison;

use std::collections::BTreeMap;
use std::sync::Arc;

use super::bounds::{NOTICEABLE, PairedDifferences, Sample, Value};
use super::measure::measure;
use super::metric::{self, Metric};
use super::report::rows::TrialRow;
use super::{budget::Trials, formed::ClusterCache};
use analysis::{Failovers, TracedRun};
use engine::base::Lang;
use engine::check::recovery::RunLength;
use engine::redis::rules::{Rule, Rules, Version, all};
use engine::trace::{Level, phase::Phase};
use engine::world::plan::Action;
use scenario::Scenario;
use support::{Order as _, par_map_while};

/// The number of seeds that tell whether rules have any effect. A cause must change the outage of
/// three seeds in four, so the chance that it changes none of these is below 0.4%.
const PROBES: u64 = 4;
/// A difference is significant if its p-value is below this.
const SIGNIFICANCE: f64 = 0.01;

/// A time in each run, in the order of the seeds. `None` if a run doesn't have it.
type BySeed = Vec<Option<Value>>;

/// Measurements of one version.
#[derive(Clone, Debug, Default)]
pub struct Figures {
    /// The longest outage of each run in ms, sorted in ascending order. Omits runs that end during
    /// an outage.
    pub outage: Vec<f64>,
    /// Unlike `outage`, this includes lower bounds for the runs that did not recover.
    outages_by_seed: BySeed,
    /// The phases of the first failover.
    phases: BTreeMap<Phase, BySeed>,
    /// The number of runs that recovered without a failover.
    pub without_failover: usize,
    /// Whether any run had a failover, or an outage that ended without one.
    pub has_result: bool,
    /// The lost writes of each run. Unlike `lost`, this tells lower bounds from exact counts.
    pub losses: Sample,
    pub not_recovered: usize,
    /// All metrics of each run, for the scorecard.
    pub(crate) trials: Vec<TrialRow>,
    length: RunLength,
    /// Number of runs in which a failed master is not replaced.
    pub unserved: usize,
    /// Number of lost acknowledged writes in each run. Empty without clients.
    pub lost: Vec<f64>,
    /// Mean number of elections per replaced master.
    pub elections: f64,
    /// Bus messages per second, summed over all nodes.
    pub messages: f64,
}

impl Figures {
    fn of_runs(runs: Vec<RunFigures>, length: RunLength) -> Figures {
        let outages_by_seed: BySeed = runs.iter().map(|run| run.outage).collect();
        let replaced: usize = runs.iter().map(|run| run.replaced).sum();
        let elections: usize = runs.iter().map(|run| run.elections).sum();
        let messages: f64 = runs.iter().map(|run| run.messages).sum();
        Figures {
            outage: sample(&outages_by_seed).exact().to_vec(),
            outages_by_seed,
            phases: phases_by_seed(&runs),
            without_failover: runs.iter().filter(|run| run.recovered_without_failover()).count(),
            has_result: runs.iter().any(|run| run.has_result),
            losses: runs.iter().filter_map(|run| run.lost).collect(),
            not_recovered: runs.iter().filter(|run| !run.has_recovered).count(),
            length,
            unserved: runs.iter().filter(|run| run.is_unserved()).count(),
            lost: runs.iter().filter_map(|run| run.lost).map(Value::low).collect(),
            elections: elections as f64 / replaced.max(1) as f64,
            messages: messages / runs.len().max(1) as f64,
            trials: runs
                .into_iter()
                .zip(0..)
                .map(|(run, trial)| TrialRow { trial, ..run.row })
                .collect(),
        }
    }

    /// Returns the outages of all runs, with lower bounds for those that did not recover.
    pub fn outages(&self) -> Sample {
        sample(&self.outages_by_seed)
    }

    /// Returns whether each run has exactly the same metrics as in `other`.
    pub(crate) fn is_identical_to(&self, other: &Figures) -> bool {
        self.trials == other.trials
    }

    /// Returns whether all runs were still down at the time limit.
    pub fn never_recovers(&self) -> bool {
        self.length == RunLength::UntilRecovered && self.outage.is_empty()
    }

    /// Returns the quantile `q` of the outage in ms. `None` if runs that did not recover could
    /// change it.
    pub fn outage_at(&self, q: f64) -> Option<f64> {
        self.outages().quantile(q)?.exact()
    }

    /// Returns how much longer the outage is than in `other`, in ms, as the median difference
    /// between runs with the same seed. Returns `None` if runs that did not recover could change
    /// it, or unless at least three quarters of the pairs agree on the sign.
    pub fn longer_than(&self, other: &Figures) -> Option<f64> {
        let pairs = differences(&self.outages_by_seed, &other.outages_by_seed);
        let median = pairs.median()?;
        let agree = pairs.exact().into_iter().filter(|d| d * median > 0.0).count();
        (agree * 4 >= pairs.len() * 3).then_some(median)
    }

    /// Returns how much longer the median outage is than in `other`, in ms, if that is significant.
    /// `tests` is the number of such comparisons that are made.
    pub(crate) fn change_since(&self, other: &Figures, tests: usize) -> Option<f64> {
        significant_change(&self.outages_by_seed, &other.outages_by_seed, tests)
    }

    /// Returns the smallest change of the outage that is worth an explanation, in ms.
    pub fn min_noticeable_change(&self) -> f64 {
        self.outage_at(0.5).unwrap_or_default() * NOTICEABLE
    }

    /// Returns the phases whose median is significantly and noticeably different from `other`, with
    /// the change in ms, in the order of a failover.
    pub fn changed_phases(&self, other: &Figures) -> Vec<(Phase, f64)> {
        let mut changed = Vec::new();
        for (phase, mine) in &self.phases {
            if let Some(theirs) = other.phases.get(phase)
                && let Some(change) = significant_change(mine, theirs, self.phases.len())
                && change.abs() >= self.min_noticeable_change()
            {
                changed.push((*phase, change));
            }
        }
        changed
    }

    /// Returns the mean number of lost writes per run. `None` without clients, or if a run did not
    /// recover.
    pub fn mean_lost(&self) -> Option<f64> {
        self.losses.mean()?.exact()
    }
}

fn phases_by_seed(runs: &[RunFigures]) -> BTreeMap<Phase, BySeed> {
    let mut phases = BTreeMap::new();
    for phase in Phase::ALL {
        let times: BySeed = runs.iter().map(|run| run.phases.get(&phase).copied()).collect();
        if times.iter().any(Option::is_some) {
            phases.insert(phase, times);
        }
    }
    phases
}

fn differences(mine: &BySeed, theirs: &BySeed) -> PairedDifferences {
    let mut pairs = PairedDifferences::default();
    for pair in mine.iter().zip(theirs) {
        if let (Some(mine), Some(theirs)) = pair {
            pairs.push(*mine, *theirs);
        }
    }
    pairs
}

/// Returns the difference of the medians, if a sign test of the runs with the same seed confirms
/// it. The more `tests` there are, the stricter each one is.
fn significant_change(mine: &BySeed, theirs: &BySeed, tests: usize) -> Option<f64> {
    let change = exact_median(mine)? - exact_median(theirs)?;
    let pairs = if change > 0.0 { differences(mine, theirs) } else { differences(theirs, mine) };
    (change != 0.0 && pairs.sign_test() < SIGNIFICANCE / tests as f64).then_some(change)
}

fn exact_median(times: &BySeed) -> Option<f64> {
    sample(times).quantile(0.5)?.exact()
}

fn sample(times: &BySeed) -> Sample {
    times.iter().copied().flatten().collect()
}

/// A rule that explains the difference between two versions.
#[derive(Clone, Debug)]
pub struct Cause {
    pub key: &'static str,
    /// Value in the older version.
    pub from: String,
    /// Value in the newer version.
    pub to: String,
    /// How much longer the outage would be with the older value, in ms. Negative if it would be
    /// shorter.
    pub worth: f64,
}

/// Returns a copy of the scenario that keeps only its first `most` kills. `None` if it has fewer
/// than that.
pub fn killing(scenario: &Scenario, most: usize) -> Option<Scenario> {
    let mut scenario = scenario.clone();
    let mut killed = 0;
    Arc::make_mut(&mut scenario.plan).steps.retain(|step| {
        let is_kill = matches!(step.action, Action::Kill { .. });
        killed += usize::from(is_kill);
        !is_kill || killed <= most
    });
    (killed >= most).then_some(scenario)
}

/// Measures the scenario under these rules. `tick` is called after each run; if it returns false,
/// measuring stops and `None` is returned.
pub(crate) fn figures_of_length(
    scenario: &Scenario,
    length: RunLength,
    rules: &Rules,
    trials: Trials,
    tick: &(dyn Fn() -> bool + Sync),
) -> Option<Figures> {
    let mut scenario = scenario.clone();
    let rules = Arc::new(rules.clone());
    let plan = Arc::make_mut(&mut scenario.plan);
    for node in &mut plan.nodes {
        node.rules = rules.clone();
    }
    scenario.script.expectations.clear();
    let formed = ClusterCache::default();
    let run = |trial: usize| {
        let seed = trials.first_seed.wrapping_add(trial as u64);
        let run = RunFigures::measure(&formed, &scenario, seed, length);
        tick().then_some(run)
    };
    let count = trials.count as usize;
    let runs = par_map_while(count, run);
    (runs.len() >= count).then(|| Figures::of_runs(runs, length))
}

/// Measurements of one run.
struct RunFigures {
    row: TrialRow,
    outage: Option<Value>,
    phases: BTreeMap<Phase, Value>,
    lost: Option<Value>,
    has_recovered: bool,
    has_result: bool,
    elections: usize,
    replaced: usize,
    messages: f64,
}

impl RunFigures {
    fn measure(
        formed: &ClusterCache,
        scenario: &Scenario,
        seed: u64,
        length: RunLength,
    ) -> RunFigures {
        let outcome = formed.run(scenario, seed, Level::Notice, length);
        let world = &outcome.world;
        let metrics = Lang::En.scope(|| measure(&outcome));
        let replaced = Metric::Failovers.get(&metrics).unwrap_or_default() as usize;
        let elections = Failovers::of(TracedRun::of(world)).counts().elections;
        let mut phases = BTreeMap::new();
        // Later phases are not part of the outage.
        for phase in Phase::ALL.into_iter().filter(|&phase| phase <= Phase::Promotion) {
            if let Some(length) =
                Metric::of_phase(phase, world.plan.has_sentinels()).value(&metrics)
            {
                phases.insert(phase, length);
            }
        }
        RunFigures {
            outage: Metric::Outage.value(&metrics),
            has_result: metric::has_failover_or_ended_outage(&metrics),
            phases,
            lost: Metric::Lost.value(&metrics),
            has_recovered: metric::has_recovered(&metrics),
            elections: if world.plan.has_sentinels() { replaced } else { elections },
            replaced,
            messages: Metric::BusMessages.get(&metrics).unwrap_or_default(),
            row: TrialRow { seed, ok: outcome.ok(), metrics, ..TrialRow::default() },
        }
    }

    fn recovered_without_failover(&self) -> bool {
        self.has_recovered && self.replaced == 0
    }

    fn is_unserved(&self) -> bool {
        self.replaced == 0 || self.outage.and_then(Value::exact).is_none()
    }
}

/// A change of versions whose effect on a scenario is to be explained.
pub(crate) struct Upgrade<'a> {
    pub scenario: &'a Scenario,
    pub older: Version,
    pub newer: Version,
    /// The measurement of the newer version.
    pub baseline: &'a Figures,
    pub trials: Trials,
    pub tick: &'a (dyn Fn() -> bool + Sync),
}

/// The effect of one changed rule on the outage.
pub struct RuleEffect {
    pub cause: Cause,
    /// The measurement of the newer version without the rule.
    pub without: Figures,
    pub is_significant: bool,
}

impl Upgrade<'_> {
    /// Returns the rules that change the outage by at least `least` ms, largest effect first.
    /// Reverts one rule at a time to its older value and compares the outage with the baseline, the
    /// measurement of the unmodified newer version. Returns `None` if `tick` returns false.
    pub(crate) fn causes(&self, least: f64) -> Option<Vec<RuleEffect>> {
        let older = Rules::of(self.older);
        let newer = Rules::of(self.newer);
        let changed: Vec<&Rule> = all().filter(|r| older.value(r) != newer.value(r)).collect();
        let mut found = Vec::new();
        let suspects = self.rules_with_effect(&changed)?;
        for &rule in &suspects {
            let without = self.measure_without(&[rule], self.trials.count)?;
            if let Some(worth) = without.longer_than(self.baseline)
                && worth.abs() >= least
            {
                let cause =
                    Cause { key: rule.key, from: older.value(rule), to: newer.value(rule), worth };
                let is_significant = without.change_since(self.baseline, suspects.len()).is_some();
                found.push(RuleEffect { cause, without, is_significant });
            }
        }
        found.order_by(|a, b| b.cause.worth.abs().total_cmp(&a.cause.worth.abs()));
        Some(found)
    }

    /// Returns those of the rules that change the outage of one of the first seeds at all.
    fn rules_with_effect(&self, rules: &[&'static Rule]) -> Option<Vec<&'static Rule>> {
        let probe = self.measure_without(rules, self.trials.count.min(PROBES))?;
        if self.baseline.outages_by_seed.starts_with(&probe.outages_by_seed) {
            return Some(Vec::new());
        }
        if rules.len() <= 1 {
            return Some(rules.to_vec());
        }
        let (first, second) = rules.split_at(rules.len() / 2);
        Some([self.rules_with_effect(first)?, self.rules_with_effect(second)?].concat())
    }

    /// Measures the newer version with the older values of these rules.
    fn measure_without(&self, reverted: &[&Rule], count: u64) -> Option<Figures> {
        let older = Rules::of(self.older);
        let mut rules = Rules::of(self.newer);
        for rule in reverted {
            rules.set(rule.key, &older.value(rule)).unwrap_or_else(|e| unreachable!("{e}"));
        }
        let trials = Trials { count, ..self.trials };
        figures_of_length(self.scenario, self.baseline.length, &rules, trials, self.tick)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use scenario::load;

    fn figures(
        scenario: &Scenario,
        rules: &Rules,
        trials: Trials,
        tick: &(dyn Fn() -> bool + Sync),
    ) -> Option<Figures> {
        figures_of_length(scenario, RunLength::Fixed, rules, trials, tick)
    }

    #[test]
    #[ignore = "slow: .ci/run slow"]
    fn finds_the_rule_that_makes_valkey_elect_sooner() {
        let s = load("../../scenarios/verify/cluster-kill.toml".as_ref()).expect("a scenario");
        let trials = Trials { count: 16, first_seed: 1 };
        let run =
            |version| figures(&s, &Rules::of(version), trials, &|| true).expect("not stopped");
        let older = run(Version::REDIS_74);
        let newer = run(Version::VALKEY_91);
        let sooner = newer.longer_than(&older).expect("nearly all runs agree");
        assert!((-1200.0..-300.0).contains(&sooner), "{sooner}");
        assert_eq!(newer.longer_than(&newer), None);
        let baseline = &run(Version::VALKEY_90);
        let older = Version::REDIS_74;
        let newer = Version::VALKEY_90;
        let upgrade = Upgrade { scenario: &s, older, newer, baseline, trials, tick: &|| true };
        let found = upgrade.causes(100.0).expect("not stopped");
        assert_eq!(found.first().map(|it| it.cause.key), Some("election.delay"));
        assert!(figures(&s, &Rules::default(), trials, &|| false).is_none(), "stopped");
    }

    #[test]
    fn keeps_only_the_first_kills() {
        let s = load("../../scenarios/operations/masters-die-together.toml".as_ref())
            .expect("a scenario");
        let kills = |n| {
            let steps = killing(&s, n)?.plan.steps.clone();
            Some(steps.iter().filter(|step| matches!(step.action, Action::Kill { .. })).count())
        };
        assert_eq!([kills(2), kills(5), kills(6)], [Some(2), Some(5), None]);
    }
}
