//! Helps choose the failover timeout: cluster-node-timeout in a cluster, or down-after-milliseconds
//! with Sentinel. A shorter timeout shortens outages, but is more likely to trigger a failover when
//! a master has merely paused.
//!
//! For each timeout, the scenario is run with many seeds to measure the outage. Each run goes on
//! until the deployment has recovered, even beyond the scenario's `end`. The deployment is
//! then run without the scenario's steps, and one master is paused for a random time drawn from
//! [`Pauses`], to measure how often that causes a failover. Pauses shorter than half the timeout
//! never cause one, so they count towards the rate but are not simulated. If the scenario has no
//! fault, its first master is killed.
//!
//! A timeout is only recommended if the upper end of a 95% interval meets the goal. While the
//! interval leaves that open, more trials are run.
//!
//! Start with [`Pauses`], then [`budget`].

use std::{ops::RangeInclusive, sync::Arc};

use super::binomial::{share_interval, trials_to_rule_out};
use super::bounds::{Sample, Value};
use super::formed::ClusterCache;
use super::measure::{Metrics, measure};
use super::metric::{self, Metric};
use super::parallel::par_map_while;
use super::steps::is_fault;
use crate::base::{Dur, Error, Quantiles, Rng, error, text, tr};
use crate::check::recovery::RunLength;
use crate::check::{Run, Script};
use crate::real_server::Executable;
use crate::scenario::vary::{Setting, vary_staged};
use crate::scenario::{self, Directives, Scenario, Source};
use crate::trace::{Fact, Level, sentinel::Kind};
use crate::world::plan::{Action, Formation, Plan, Step};

#[doc(hidden)]
pub use crate::lab::deprecated::budget::*;

/// How often and for how long a node stalls because of slow commands, forks or its host.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pauses {
    /// Pauses per master per week.
    pub per_week: f64,
    pub length: Quantiles,
}

impl std::str::FromStr for Pauses {
    type Err = String;

    fn from_str(text: &str) -> Result<Pauses, String> {
        Ok(Pauses::parse(text)?)
    }
}

impl Pauses {
    /// Parses `100 p50=50ms p90=500ms p99=3s max=20s`: the number of pauses per master per week,
    /// then the quantiles of their duration.
    pub(crate) fn parse(text: &str) -> Result<Pauses, Error> {
        let wrong = |what: String| {
            let help = text!(
                "write the pauses per master and week, then their length: \
                 `100 p50=50ms p90=500ms p99=3s max=20s`",
                "先写每个主节点每周的暂停次数，再写暂停时长：`100 p50=50ms p90=500ms p99=3s max=20s`"
            );
            Error::new(what).with_help(help)
        };
        let mut words = text.split_whitespace();
        let per_week =
            words.next().and_then(|w| w.parse::<f64>().ok()).filter(|n| *n > 0.0 && n.is_finite());
        let per_week = per_week
            .ok_or_else(|| wrong(tr!("the number of pauses is missing", "缺少暂停次数")))?;
        let mut quantiles = [None; 5];
        for word in words {
            let unknown =
                || wrong(tr!("`{word}` is not a known quantile", "`{word}` 不是已知的分位数"));
            let (name, value) = word.split_once('=').ok_or_else(unknown)?;
            let k = ["min", "p50", "p90", "p99", "max"].iter().position(|n| *n == name);
            let k = k.ok_or_else(unknown)?;
            quantiles[k] = Some(Dur::parse(value)?);
        }
        let [min, p50, p90, p99, max] = quantiles;
        let p50 = p50.ok_or_else(|| wrong(tr!("p50 is missing", "缺少 p50")))?;
        let p90 = p90.unwrap_or(p50);
        let p99 = p99.unwrap_or(p90);
        let length = Quantiles::from([min.unwrap_or(Dur::ZERO), p50, p90, p99, max.unwrap_or(p99)]);
        if !length.is_ordered() {
            return Err(wrong(tr!(
                "the quantiles must be in ascending order",
                "分位数必须从小到大排列"
            )));
        }
        Ok(Pauses { per_week, length })
    }
}

impl Pauses {
    /// Returns the share of pauses that last at least `least`, multiplied by 2^32.
    fn share_at_least(&self, least: Dur) -> u64 {
        let mut low = 0u64;
        let mut high = 1u64 << 32;
        while low < high {
            let middle = (low + high) / 2;
            if self.length.at(middle.min(u64::from(u32::MAX)) as u32) < least {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        (1 << 32) - low.min(1 << 32)
    }
}

/// The outages and unnecessary failovers measured for one timeout value.
#[derive(Clone, Debug)]
pub struct Cost {
    /// The timeout in ms.
    pub timeout: u64,
    /// The name of each phase of the first failover, and its sorted durations across all runs, in
    /// ms.
    pub phases: Vec<(String, Vec<f64>)>,
    /// The longest outage of each run in ms, sorted.
    pub outage: Vec<f64>,
    /// Number of runs whose outage was not measured, because it did not end.
    pub unserved: usize,
    /// Number of simulated pauses.
    pub paused: usize,
    /// Number of simulated pauses that caused a failover.
    pub failovers: usize,
    /// Unnecessary failovers per week, counting all masters.
    pub false_per_week: f64,
}

impl Cost {
    /// Returns the quantile `q` of the outage in ms. Runs whose outage did not end count as
    /// the longest, and the result is `None` if it depends on them.
    pub fn outage_at(&self, q: f64) -> Option<f64> {
        let longest = Value::AtLeast(*self.outage.last()?);
        let measured = self.outage.iter().copied().map(Value::Exact);
        let all: Sample = measured.chain(std::iter::repeat_n(longest, self.unserved)).collect();
        all.quantile(q)?.exact()
    }
}

/// A [`Cost`], with what is known about the runs that did not recover.
#[derive(Clone, Debug)]
pub(crate) struct MeasuredCost {
    pub cost: Cost,
    pub runs: usize,
    pub not_recovered: usize,
    /// The number of runs in which a replica took over.
    pub with_failover: usize,
    /// The number of runs in which a new master began to serve.
    pub with_new_master: usize,
    /// Whether any run had a failover, or an outage that ended without one.
    pub has_result: bool,
    /// The upper end of the 95% interval of [`Cost::false_per_week`].
    pub false_per_week_at_most: f64,
    pub outage: Sample,
    pub phases: Vec<(&'static str, Sample)>,
    trials: TimeoutTrials,
}

/// What a timeout has to achieve.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Goal {
    /// At most one outage in a hundred is longer than this.
    Outage(Dur),
    /// There are at most this many unnecessary failovers per week.
    Failovers(f64),
}

/// More trials than this are only run if the user asks for them.
const MAX_TRIALS: usize = 3000;

/// How often the trials have missed a goal, and how often they may.
struct Tally {
    misses: usize,
    trials: usize,
    allowed_share: f64,
}

impl Tally {
    fn is_met(&self) -> bool {
        share_interval(self.misses, self.trials).high <= self.allowed_share
    }

    fn is_missed(&self) -> bool {
        share_interval(self.misses, self.trials).low > self.allowed_share
    }

    /// Returns the number of trials at which to look again. `None` if the answer is known, or if
    /// there is little hope that [`MAX_TRIALS`] will show the goal to be met.
    fn next_look(&self) -> Option<usize> {
        let fewest = trials_to_rule_out(self.allowed_share);
        let is_hopeless = self.allowed_share <= 0.0
            || self.trials as f64 >= fewest
                && self.misses as f64 > self.allowed_share * self.trials as f64;
        if self.is_met() || self.is_missed() || is_hopeless {
            return None;
        }
        let mut next = (2 * self.trials).min(MAX_TRIALS);
        if self.trials < fewest as usize {
            next = next.min(fewest as usize);
        }
        (next > self.trials && fewest <= MAX_TRIALS as f64).then_some(next)
    }
}

impl MeasuredCost {
    /// Returns the rate of unnecessary failovers with the digits that the simulated pauses support.
    /// It has more if rounding would move it to the other side of `limit`.
    pub(crate) fn rounded_failover_rate(&self, limit: f64) -> f64 {
        let rate = self.cost.false_per_week;
        let fewest = if self.cost.failovers < 100 { 1 } else { 2 };
        for digits in fewest..=3 {
            let rounded: f64 = format!("{rate:.*e}", digits - 1).parse().unwrap_or(rate);
            if (rounded > limit) == (rate > limit) {
                return rounded;
            }
        }
        rate
    }

    /// Returns whether no run saw the end of its outage.
    pub(crate) fn never_recovers(&self) -> bool {
        self.cost.unserved == self.runs
    }

    fn tally(&self, goal: Goal) -> Tally {
        match goal {
            Goal::Outage(limit) => {
                let within = self.cost.outage.partition_point(|ms| ms * 1000.0 <= limit.0 as f64);
                Tally { misses: self.runs - within, trials: self.runs, allowed_share: 0.01 }
            }
            Goal::Failovers(limit) => {
                let pauses = self.trials.long_pauses_per_week();
                let allowed_share = if pauses <= limit { 1.0 } else { limit / pauses };
                Tally { misses: self.cost.failovers, trials: self.cost.paused, allowed_share }
            }
        }
    }

    /// Returns whether the trials show that the timeout meets a goal.
    pub(crate) fn meets(&self, goal: Goal) -> bool {
        self.tally(goal).is_met()
    }

    /// Returns whether the trials show that the timeout misses a goal.
    pub(crate) fn misses(&self, goal: Goal) -> bool {
        self.tally(goal).is_missed()
    }

    /// Returns how many trials to add, in order to learn whether the timeout meets a goal.
    pub(crate) fn missing_trials(&self, goal: Goal) -> Option<usize> {
        let tally = self.tally(goal);
        Some(tally.next_look()? - tally.trials)
    }

    /// Returns whether the timeout meets a goal, or more trials could still show that.
    pub(crate) fn may_meet(&self, goal: Goal) -> bool {
        self.meets(goal) || self.missing_trials(goal).is_some()
    }

    /// Runs more trials of the kind that a goal depends on. `tick` is as in [`budget`].
    pub(crate) fn add_trials(&mut self, goal: Goal, count: usize, tick: Tick<'_>) {
        match goal {
            Goal::Outage(_) => self.trials.add_runs(count, tick),
            Goal::Failovers(_) => self.trials.add_pauses(count, tick),
        }
        *self = self.trials.clone().measure();
    }
}

type Tick<'a> = &'a (dyn Fn() -> bool + Sync);

/// The number of runs and the first seed. Runs use consecutive seeds.
#[derive(Clone, Copy, Debug)]
pub struct Trials {
    pub count: u64,
    pub first_seed: u64,
}

/// Whether cluster nodes or sentinels detect a failed master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detector {
    Cluster,
    Sentinels,
}

impl Detector {
    /// Returns which processes detect a failed master in this scenario.
    ///
    /// # Errors
    /// If the scenario is invalid, or has neither a cluster that exists from the start nor
    /// sentinels.
    pub fn of(source: &Source) -> Result<Detector, String> {
        Ok(Self::try_of(source, Directives::Known)?)
    }

    pub(crate) fn try_of(source: &Source, directives: Directives) -> Result<Detector, Error> {
        let (scenario, _) =
            scenario::parse_staged(&source.name, &source.text, &source.dir, directives)?;
        match initial_masters(&scenario.plan).len() {
            0 => Err(error!(
                "{}: this needs a cluster that exists from the start, or a master with sentinels",
                "{}：需要一个从一开始就存在的集群，或一个有哨兵监控的主节点", source.shown
            )),
            _ if scenario.plan.formation == Formation::Sentinel => Ok(Detector::Sentinels),
            _ => Ok(Detector::Cluster),
        }
    }

    /// Returns the directive that sets the failure detection timeout.
    pub fn directive(self) -> &'static str {
        match self {
            Detector::Cluster => "cluster-node-timeout",
            Detector::Sentinels => "down-after-milliseconds",
        }
    }
}

/// Measures the cost of each of the `timeouts` (in ms). `tick` is called after each run and can
/// return false to stop. In that case, the current timeout has fewer runs and later timeouts are
/// omitted.
///
/// # Errors
/// If a timeout is invalid, or if [`Detector::of`] fails.
pub fn budget(
    source: &Source,
    timeouts: &[u64],
    pauses: Pauses,
    trials: Trials,
    tick: &(dyn Fn() -> bool + Sync),
) -> Result<Vec<Cost>, String> {
    let measured = measure_timeouts(source, None, timeouts, pauses, trials, tick)?;
    Ok(measured.into_iter().map(|measured| measured.cost).collect())
}

/// Like [`budget`], with lower bounds for the runs that did not recover. The nodes run `program`
/// if there is one.
pub(crate) fn measure_timeouts(
    source: &Source,
    program: Option<&Arc<Executable>>,
    timeouts: &[u64],
    pauses: Pauses,
    trials: Trials,
    tick: &(dyn Fn() -> bool + Sync),
) -> Result<Vec<MeasuredCost>, Error> {
    let directives = Directives::new(program.is_some());
    let detector = Detector::try_of(source, directives)?;
    let table = if detector == Detector::Sentinels { "sentinel." } else { "" };
    let key = format!("{table}{}", detector.directive());
    let mut out = Vec::new();
    for &timeout in timeouts {
        let setting = Setting { key: key.clone(), value: timeout.to_string() };
        let (mut scenario, _) =
            vary_staged(&source.name, &source.text, &source.dir, &[setting], directives)?;
        add_missing_fault(&mut scenario);
        if let Some(program) = program {
            scenario.install(program)?;
        }
        scenario.script.expectations.clear();
        let mut of_timeout = TimeoutTrials {
            scenario,
            formed: ClusterCache::default(),
            timeout,
            pauses,
            first_seed: trials.first_seed,
            runs: Vec::new(),
            failed_over: Vec::new(),
        };
        of_timeout.add_runs_with_pauses(trials.count as usize, tick);
        if of_timeout.runs.is_empty() {
            break;
        }
        out.push(of_timeout.measure());
    }
    Ok(out)
}

/// Kills the first master if the scenario has no fault of its own. Returns the name of that master.
pub(crate) fn add_missing_fault(scenario: &mut Scenario) -> Option<String> {
    if scenario.plan.scheduled().any(|(_, step, _)| is_fault(&step.action)) {
        return None;
    }
    let node = initial_masters(&scenario.plan).first()?.to_string();
    let at =
        scenario.plan.steps.iter().map(|step| step.at).max().unwrap_or_default() + Dur::secs(5);
    Arc::make_mut(&mut scenario.plan)
        .steps
        .push(Step { at, action: Action::Kill { node: node.clone() } });
    scenario.script.end = at;
    Some(node)
}

/// Returns the names of the initial masters.
fn initial_masters(plan: &Plan) -> Vec<&str> {
    let data = || plan.nodes.iter().filter(|n| n.start.is_by_itself() && n.sentinel.is_none());
    let count = match &plan.formation {
        Formation::RedisCli { replicas } => data().count() / (*replicas as usize + 1),
        Formation::NodesConf { masters } => *masters as usize,
        Formation::Sentinel => {
            return data()
                .filter(|n| n.conf.replicaof.is_none())
                .map(|n| n.name.as_str())
                .collect();
        }
        _ => 0,
    };
    data().take(count).map(|n| n.name.as_str()).collect()
}

/// The trials of one timeout. Both kinds use consecutive seeds.
#[derive(Clone, Debug)]
struct TimeoutTrials {
    scenario: Scenario,
    formed: ClusterCache,
    timeout: u64,
    pauses: Pauses,
    first_seed: u64,
    /// The runs of the scenario.
    runs: Vec<Metrics>,
    /// Whether each simulated pause caused a failover.
    failed_over: Vec<bool>,
}

impl TimeoutTrials {
    /// Returns the share of pauses that are long enough to be simulated, multiplied by 2^32.
    fn long_share(&self) -> u64 {
        self.pauses.share_at_least(Dur::ms(self.timeout / 2))
    }

    fn long_pauses_per_week(&self) -> f64 {
        let share = self.long_share() as f64 / (1u64 << 32) as f64;
        self.pauses.per_week * initial_masters(&self.scenario.plan).len() as f64 * share
    }

    fn run(&self, index: usize) -> Metrics {
        let seed = self.first_seed.wrapping_add(index as u64);
        measure(&self.formed.run(&self.scenario, seed, Level::Notice, RunLength::UntilRecovered))
    }

    /// Returns whether a pause causes a failover. `None` if no pause is long enough for that.
    fn pause(&self, index: usize) -> Option<bool> {
        let seed = self.first_seed.wrapping_add(index as u64);
        let long = self.long_share();
        (long > 0)
            .then(|| pause_causes_failover(&self.scenario, self.timeout, self.pauses, long, seed))
    }

    fn add_runs_with_pauses(&mut self, count: usize, tick: Tick<'_>) {
        let both = |index| {
            let results = (self.run(index), self.pause(index));
            tick().then_some(results)
        };
        for (metrics, failed_over) in par_map_while(count, both) {
            self.runs.push(metrics);
            self.failed_over.extend(failed_over);
        }
    }

    fn add_runs(&mut self, count: usize, tick: Tick<'_>) {
        let done = self.runs.len();
        let runs = par_map_while(count, |index| tick().then(|| self.run(done + index)));
        self.runs.extend(runs);
    }

    fn add_pauses(&mut self, count: usize, tick: Tick<'_>) {
        let done = self.failed_over.len();
        let pauses = par_map_while(count, |index| tick().then(|| self.pause(done + index))?);
        self.failed_over.extend(pauses);
    }

    fn measure(self) -> MeasuredCost {
        let runs = &self.runs;
        let sample =
            |metric: Metric| Sample::from_iter(runs.iter().filter_map(|it| metric.value(it)));
        let outage = sample(Metric::Outage);
        let new_master = if self.scenario.plan.has_sentinels() {
            Metric::NewMaster
        } else {
            Metric::SlotsServed
        };
        let keys = metric::phase_keys().into_iter();
        let mut phases = Vec::from_iter(keys.map(|key| (key, sample(Metric::Phase(key.into())))));
        phases.retain(|(_, lengths)| !lengths.is_blank());
        let paused = self.failed_over.len();
        let failovers = self.failed_over.iter().filter(|&&failed_over| failed_over).count();
        let long_pauses = self.long_pauses_per_week();
        let cost = Cost {
            timeout: self.timeout,
            phases: phases
                .iter()
                .map(|(key, all)| (key.to_string(), all.exact().to_vec()))
                .collect(),
            unserved: runs.len() - outage.exact().len(),
            outage: outage.exact().to_vec(),
            paused,
            failovers,
            false_per_week: long_pauses * (failovers as f64 / paused.max(1) as f64),
        };
        MeasuredCost {
            cost,
            runs: runs.len(),
            not_recovered: runs.iter().filter(|run| !metric::has_recovered(run)).count(),
            with_failover: runs.iter().filter(|run| Metric::Failovers.is_positive(run)).count(),
            with_new_master: sample(new_master).exact().len(),
            has_result: runs.iter().any(metric::has_failover_or_ended_outage),
            false_per_week_at_most: long_pauses * share_interval(failovers, paused).high,
            outage,
            phases,
            trials: self,
        }
    }
}

/// Pauses a random master and returns whether that caused a failover. `beyond` is the share of
/// pauses that are long enough to be simulated, multiplied by 2^32. See [`Pauses::share_at_least`].
fn pause_causes_failover(
    scenario: &Scenario,
    timeout: u64,
    pauses: Pauses,
    beyond: u64,
    seed: u64,
) -> bool {
    let mut rng = Rng::named(seed, "pause");
    let u = ((1u64 << 32) - beyond + rng.below64(beyond)).min(u64::from(u32::MAX)) as u32;
    let length = pauses.length.at(u);
    let at = Dur::secs(2) + Dur::us(rng.below64(1_000_000));
    let mut plan = (*scenario.plan).clone();
    let all = initial_masters(&scenario.plan);
    let node = all[rng.below(all.len() as u32) as usize].to_string();
    plan.steps = vec![
        Step { at, action: Action::Pause { node: node.clone() } },
        Step { at: at + length, action: Action::Resume { node } },
    ];
    let script = Script { end: at + length + Dur::ms(timeout) + Dur::secs(5), ..Script::default() };
    let mut run = Run::new(&Arc::new(plan), seed, Level::Headline);
    run.advance_to_end(&script, RunLength::UntilRecovered);
    run.world.trace.events.iter().any(|e| match &e.fact {
        Fact::Promoted { .. } => true,
        Fact::Sentinel(event) => event.event == Kind::Promoted,
        _ => false,
    })
}

/// Returns the timeout with the lowest p99 outage among those that cause at most `limit`
/// unnecessary failovers per week. Timeouts whose p99 is not known are left out.
pub fn recommended(costs: &[Cost], limit: f64) -> Option<&Cost> {
    let quiet = costs.iter().filter(|cost| cost.false_per_week <= limit);
    let known = quiet.filter_map(|cost| Some((cost, cost.outage_at(0.99)?)));
    known.min_by(|a, b| a.1.total_cmp(&b.1)).map(|(cost, _)| cost)
}

/// The shortest and the longest timeout that can be measured, in ms.
pub(crate) const TIMEOUTS: RangeInclusive<u64> = 100..=600_000;

/// Returns the index of the best timeout that [may meet](MeasuredCost::may_meet) a goal: the
/// longest for a limit of the outage, and otherwise the one with the shortest outage.
pub(crate) fn best_candidate(measured: &[MeasuredCost], goal: Goal) -> Option<usize> {
    let candidates = measured.iter().filter(|m| m.may_meet(goal)).map(|m| m.cost.clone());
    let candidates = Vec::from_iter(candidates);
    let best = match goal {
        Goal::Outage(_) => candidates.iter().max_by_key(|cost| cost.timeout)?,
        Goal::Failovers(_) => recommended(&candidates, f64::INFINITY)?,
    };
    measured.iter().position(|m| m.cost.timeout == best.timeout)
}

/// Returns the round timeout to measure next in a binary search for the longest one whose outage
/// stays within `limit`, or `None` if the search is over.
pub(crate) fn next_timeout(measured: &[MeasuredCost], limit: Dur) -> Option<u64> {
    let best = best_candidate(measured, Goal::Outage(limit));
    let good = best.map_or(0, |index| measured[index].cost.timeout);
    let too_long = measured.iter().map(|m| m.cost.timeout).filter(|&ms| ms > good).min();
    round_timeout_between(good, too_long, limit)
}

fn round_timeout_between(good: u64, too_long: Option<u64>, limit: Dur) -> Option<u64> {
    let is_round = |ms: &u64| match ms {
        ..2000 => true,
        2000..10_000 => ms.is_multiple_of(500),
        10_000..60_000 => ms.is_multiple_of(1000),
        _ => ms.is_multiple_of(10_000),
    };
    let mut open: Vec<u64> = TIMEOUTS.step_by(100).filter(is_round).collect();
    open.retain(|&ms| good < ms && too_long.is_none_or(|too_long| ms < too_long));
    if too_long.is_some() {
        return open.get(open.len() / 2).copied();
    }
    // An outage is rarely shorter than its timeout.
    let guess = limit.as_ms().max(2 * good);
    open.iter().find(|&&ms| ms >= guess).or(open.last()).copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_pauses_and_knows_the_share_of_long_ones() {
        let p: Pauses = "100 p50=100ms p90=1s p99=10s max=20s".parse().unwrap();
        let share = |d| p.share_at_least(d) as f64 / (1u64 << 32) as f64;
        assert!((share(Dur::secs(1)) - 0.1).abs() < 0.001, "{}", share(Dur::secs(1)));
        assert!((share(Dur::secs(15)) - 0.005).abs() < 0.001);
        assert_eq!((share(Dur::ZERO), share(Dur::secs(21))), (1.0, 0.0));
        for bad in
            ["", "x p50=1s", "5", "5 p50", "5 p95=1s", "5 p50=2s p90=1s", "-1 p50=1s", "5 p50=1"]
        {
            assert!(bad.parse::<Pauses>().is_err(), "{bad}");
        }
    }

    fn source(text: &str) -> Source {
        Source { name: "t".into(), shown: "t".into(), text: text.into(), dir: "".into() }
    }

    #[test]
    fn a_longer_timeout_means_longer_outages_and_fewer_failovers() {
        let cluster = "title = \"t\"\n[cluster]\nmasters = 3\nreplicas-per-master = 1\nform = \
                       \"nodes.conf\"\n[[step]]\nat = \"2s\"\ndo.kill = \"n1\"\n";
        let sentinels = "title = \"t\"\nend = \"10s\"\n[replication]\nreplicas = \
                         2\n[sentinel]\nsentinels = 3\n[[step]]\nat = \"2s\"\ndo.kill = \"n1\"\n";
        for (text, detector) in [(cluster, Detector::Cluster), (sentinels, Detector::Sentinels)] {
            let pauses: Pauses = "10 p50=1s p90=3s p99=4s max=5s".parse().unwrap();
            let source = source(text);
            assert_eq!(Detector::of(&source), Ok(detector));
            let trials = Trials { count: 6, first_seed: 1 };
            let costs = budget(&source, &[1000, 6000], pauses, trials, &|| true).unwrap();
            let [short, long] = &costs[..] else { panic!("{costs:?}") };
            assert!(
                short.outage.len() == 6 && short.outage_at(0.5) < long.outage_at(0.5),
                "{costs:?}"
            );
            assert!(long.outage_at(0.0) > Some(5000.0), "{costs:?}");
            assert!(short.false_per_week > 0.0 && long.false_per_week == 0.0, "{costs:?}");
            assert_eq!(recommended(&costs, 0.0).map(|p| p.timeout), Some(6000));
            assert_eq!(recommended(&costs, 1e9).map(|p| p.timeout), Some(1000));
            assert!(short.phases.iter().any(|(name, _)| name == "silence"), "{costs:?}");
        }
    }

    #[test]
    fn does_not_recommend_a_timeout_whose_runs_often_stay_down() {
        let cost = |timeout, outage: f64, unserved| Cost {
            timeout,
            phases: Vec::new(),
            outage: vec![outage; 100 - unserved],
            unserved,
            paused: 0,
            failovers: 0,
            false_per_week: 0.0,
        };
        let costs = [cost(1000, 2000.0, 10), cost(5000, 8000.0, 0)];
        assert_eq!((costs[0].outage_at(0.5), costs[0].outage_at(0.99)), (Some(2000.0), None));
        assert_eq!(recommended(&costs, 1.0).map(|cost| cost.timeout), Some(5000));
    }

    /// Runs trials that miss with this chance until the tally is decided.
    fn is_accepted(chance: f64, rng: &mut Rng) -> bool {
        let mut tally = Tally { misses: 0, trials: 0, allowed_share: 0.01 };
        let mut next = Some(20);
        while let Some(trials) = next {
            for _ in tally.trials..trials {
                tally.misses += usize::from(f64::from(rng.below(100_000)) < chance * 100_000.0);
            }
            tally.trials = trials;
            next = tally.next_look();
        }
        tally.is_met()
    }

    #[test]
    fn looking_again_rarely_accepts_a_timeout_that_misses_its_goal() {
        let mut rng = Rng::named(1, "tally");
        let mut accepted =
            |chance| -> u32 { (0..200).map(|_| u32::from(is_accepted(chance, &mut rng))).sum() };
        assert_eq!(accepted(0.0), 200);
        assert!(accepted(0.003) >= 190);
        assert!(accepted(0.0101) <= 16);
        assert_eq!(accepted(0.03), 0);
    }

    #[test]
    fn the_search_ends_at_the_longest_round_timeout_that_is_good() {
        for (threshold, expected) in
            [(50, 0), (170, 100), (6400, 6000), (42_500, 42_000), (u64::MAX, 600_000)]
        {
            let mut good = 0;
            let mut too_long = None;
            let mut steps = 0;
            while let Some(ms) = round_timeout_between(good, too_long, Dur::secs(10)) {
                if ms <= threshold {
                    good = ms;
                } else {
                    too_long = Some(ms);
                }
                steps += 1;
            }
            assert!(good == expected && steps <= 10, "{threshold}: {good} after {steps}");
        }
    }

    #[test]
    fn rejects_a_deployment_without_failure_detection() {
        let alone = source(
            "title = \"t\"\n[replication]\nreplicas = 1\n[[step]]\nat = \"2s\"\ndo.kill = \"n1\"\n",
        );
        assert!(Detector::of(&alone).unwrap_err().contains("a master with sentinels"));
    }
}
