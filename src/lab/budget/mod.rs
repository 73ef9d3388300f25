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
//! Start with [`Pauses`], then [`measure_timeouts`].

mod goal;
mod pauses;
pub(crate) mod search;
mod trials;

use std::sync::Arc;

use super::bounds::{Sample, Value};
use super::steps::is_fault;
use engine::base::{Dur, Error, error};
use engine::real_server::Executable;
use engine::world::plan::{Action, Formation, Plan, Step};
pub use goal::{Goal, TIMEOUTS, best_candidate, next_timeout};
pub use pauses::Pauses;
use scenario::{Directives, Scenario, Setting, Source, vary};
use trials::TimeoutTrials;

/// The outages and needless failovers measured for one timeout value.
#[derive(Clone, Debug)]
pub struct Cost {
    /// The timeout in ms.
    pub timeout: u64,
    /// The longest outage of each run in ms, sorted.
    pub outage: Vec<f64>,
    /// Number of runs whose outage was not measured, because it did not end.
    pub unserved: usize,
    /// Number of simulated pauses.
    pub paused: usize,
    /// Number of simulated pauses that caused a failover.
    pub failovers: usize,
    /// Needless failovers per week, counting all masters.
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

/// A `Cost`, with what is known about the runs that did not recover.
#[derive(Clone, Debug)]
pub struct MeasuredCost {
    pub cost: Cost,
    pub runs: usize,
    pub not_recovered: usize,
    /// The number of runs in which a replica took over.
    pub with_failover: usize,
    /// The number of runs in which a new master began to serve.
    pub with_new_master: usize,
    /// Whether any run had a failover, or an outage that ended without one.
    pub has_result: bool,
    /// The upper end of the 95% interval of `Cost::false_per_week`.
    pub false_per_week_at_most: f64,
    pub outage: Sample,
    pub phases: Vec<(&'static str, Sample)>,
    trials: TimeoutTrials,
}

impl MeasuredCost {
    /// Returns the rate of needless failovers with the digits that the simulated pauses support.
    /// It has more if rounding would move it to the other side of `limit`.
    pub fn rounded_failover_rate(&self, limit: f64) -> f64 {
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
    pub fn never_recovers(&self) -> bool {
        self.cost.unserved == self.runs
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
    pub fn of(source: &Source, directives: Directives) -> Result<Detector, Error> {
        let scenario = vary(source, &[], directives)?;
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
/// omitted. The nodes run `program` if there is one.
///
/// # Errors
/// If a timeout is invalid, or if [`Detector::of`] fails.
pub(crate) fn measure_timeouts(
    source: &Source,
    program: Option<&Arc<Executable>>,
    timeouts: &[u64],
    pauses: Pauses,
    trials: Trials,
    tick: &(dyn Fn() -> bool + Sync),
) -> Result<Vec<MeasuredCost>, Error> {
    let directives = Directives::new(program.is_some());
    let detector = Detector::of(source, directives)?;
    let table = if detector == Detector::Sentinels { "sentinel." } else { "" };
    let key = format!("{table}{}", detector.directive());
    let mut out = Vec::new();
    for &timeout in timeouts {
        let setting = Setting { key: key.clone(), value: timeout.to_string() };
        let mut scenario = vary(source, &[setting], directives)?;
        add_missing_fault(&mut scenario);
        if let Some(program) = program {
            scenario.install(program)?;
        }
        scenario.script.expectations.clear();
        let Some(of_timeout) = TimeoutTrials::start(scenario, timeout, pauses, trials, tick) else {
            break;
        };
        out.push(of_timeout.measure());
    }
    Ok(out)
}

/// Kills the first master if the scenario has no fault of its own. Returns the name of that master.
pub fn add_missing_fault(scenario: &mut Scenario) -> Option<String> {
    if scenario.plan.steps.iter().any(|step| is_fault(&step.action)) {
        return None;
    }
    let node = initial_masters(&scenario.plan).first()?.to_string();
    let at =
        scenario.plan.steps.iter().map(|step| step.at).max().unwrap_or_default() + Dur::secs(5);
    Arc::make_mut(&mut scenario.plan)
        .steps
        .push(Step::new(at, Action::Kill { node: node.clone() }));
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

fn recommended_among<'a>(costs: impl Iterator<Item = &'a Cost>, limit: f64) -> Option<&'a Cost> {
    let quiet = costs.filter(|cost| cost.false_per_week <= limit);
    let known = quiet.filter_map(|cost| Some((cost, cost.outage_at(0.99)?)));
    known.min_by(|(_, a), (_, b)| a.total_cmp(b)).map(|(cost, _)| cost)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(text: &str) -> Source {
        Source::new("t", text.into(), "".as_ref())
    }

    #[test]
    fn a_longer_timeout_means_longer_outages_and_fewer_failovers() {
        let cluster = r#"
            title = "t"
            [cluster]
            masters = 3
            replicas-per-master = 1
            form = "nodes.conf"
            [[step]]
            at = "2s"
            do.kill = "n1"
        "#;
        let sentinels = r#"
            title = "t"
            end = "10s"
            [replication]
            replicas = 2
            [sentinel]
            sentinels = 3
            [[step]]
            at = "2s"
            do.kill = "n1"
        "#;
        for (text, detector) in [(cluster, Detector::Cluster), (sentinels, Detector::Sentinels)] {
            let pauses: Pauses = "10 p50=1s p90=3s p99=4s max=5s".parse().unwrap();
            let source = source(text);
            assert_eq!(Detector::of(&source, Directives::Known), Ok(detector));
            let trials = Trials { count: 6, first_seed: 1 };
            let measured = measure_timeouts(&source, None, &[1000, 6000], pauses, trials, &|| true);
            let costs = Vec::from_iter(measured.unwrap().into_iter().map(|it| it.cost));
            let [short, long] = &costs[..] else { panic!("{costs:?}") };
            assert!(
                short.outage.len() == 6 && short.outage_at(0.5) < long.outage_at(0.5),
                "{costs:?}"
            );
            assert!(long.outage_at(0.0) > Some(5000.0), "{costs:?}");
            assert!(short.false_per_week > 0.0 && long.false_per_week == 0.0, "{costs:?}");
            assert_eq!(recommended_among(costs.iter(), 0.0).map(|p| p.timeout), Some(6000));
            assert_eq!(recommended_among(costs.iter(), 1e9).map(|p| p.timeout), Some(1000));
        }
    }

    #[test]
    fn does_not_recommend_a_timeout_whose_runs_often_stay_down() {
        let cost = |timeout, outage: f64, unserved| Cost {
            timeout,
            outage: vec![outage; 100 - unserved],
            unserved,
            paused: 0,
            failovers: 0,
            false_per_week: 0.0,
        };
        let costs = [cost(1000, 2000.0, 10), cost(5000, 8000.0, 0)];
        assert_eq!((costs[0].outage_at(0.5), costs[0].outage_at(0.99)), (Some(2000.0), None));
        assert_eq!(recommended_among(costs.iter(), 1.0).map(|cost| cost.timeout), Some(5000));
    }

    #[test]
    fn rejects_a_deployment_without_failure_detection() {
        let alone = r#"
            title = "t"
            [replication]
            replicas = 1
            [[step]]
            at = "2s"
            do.kill = "n1"
        "#;
        assert!(
            Detector::of(&source(alone), Directives::Known)
                .unwrap_err()
                .to_string()
                .contains("a master with sentinels")
        );
    }
}
