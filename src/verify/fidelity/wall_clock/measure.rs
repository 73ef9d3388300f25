//! The metrics of a run, measured only from the logs, in the same way for real and simulated
//! servers.
//!
//! - `pfail_first` ... `state_ok_last`, `announced_delay`: times of a cluster's first failover, ms
//!   since the fault
//! - `#2 won`, ...: the same for later failovers
//! - `sdown_first`, `leader_try`, ...: times of the first failover with sentinels, ms since the
//!   fault
//! - `n_failovers`, `n_elections_without_winner`: number of successful and failed failovers in a
//!   cluster
//! - `back_reconfigured`, `back_in_sync`: when the first restarted or resumed node becomes a
//!   replica and is in sync, ms since it came back
//! - `back_fail_cleared_first`, `_last`: when the other nodes clear that node's FAIL flag, ms since
//!   it came back
//!
//! `writer` adds `n_lost_writes`, which does not come from the logs.
//!
//! A restarted node counts as back when it logs its first line. The time for loading the program is
//! left out, because it depends on the machine.

use engine::base::Error;
use engine::base::error;
use engine::trace::Fact;
use engine::world::plan::{Action, Plan};
use lab::{Metric, Metrics, moments};
use operate::{Blow, Fault, Ingested, Known, Log, Marks, ingest, measured};

const LOG_RESOLUTION_US: u64 = 1000;

/// A step of the scenario, and when it was executed.
#[derive(Clone, Debug)]
pub struct TimedAction {
    /// Execution time in microseconds since the epoch, on the same clock as the log timestamps.
    pub clock: u64,
    pub action: Action,
}

/// Computes the metrics of a run from its logs. `actions` are the steps that were executed.
///
/// # Errors
/// If the scenario has no steps or the logs are invalid.
pub fn measure(plan: &Plan, logs: &[Log], actions: &[TimedAction]) -> Result<Metrics, Error> {
    // Log times are whole milliseconds, so round action times down too. Otherwise, an action could
    // appear to come after its effects.
    let mut actions = actions.to_vec();
    for timed in &mut actions {
        timed.clock -= timed.clock % LOG_RESOLUTION_US;
    }
    let Some(first) = actions.first() else {
        return Err(error!("the scenario has no steps", "场景没有任何步骤"));
    };
    if plan.has_sentinels() {
        Ok(of_sentinels(plan, logs, &actions, first.clock))
    } else {
        Ok(of_cluster(plan, logs, &actions)?)
    }
}

fn of_cluster(plan: &Plan, logs: &[Log], actions: &[TimedAction]) -> Result<Metrics, Error> {
    let node_timeout = plan.nodes.first().map_or(15_000, |n| n.conf.cluster_node_timeout);
    let faults = actions.iter().filter_map(fault_of).collect();
    let known = Known { node_timeout, masters: masters(plan, logs), faults, ..Known::default() };
    let ingested = ingest(logs, &known).map_err(Error::listed)?;
    let failovers = analysis::failovers(&ingested.trace, &ingested.names, &ingested.plan);
    let mut metrics = Metrics::new();
    for (i, failover) in failovers.iter().enumerate() {
        moments(&mut metrics, failover, i);
    }
    // Logs don't show when other nodes learn of the new owner of slots.
    metrics.retain(|name, _| {
        !matches!(
            Metric::parse(name).in_first_failover(),
            Metric::ViewsConverged | Metric::Phase(_)
        )
    });
    let won = failovers.iter().filter(|failover| failover.winner.is_some()).count();
    metrics.insert(Metric::Failovers.name(), Some(won as f64));
    metrics.insert(Metric::FailedFailovers.name(), Some((failovers.len() - won) as f64));
    if let Some((node, clock)) = first_return(actions) {
        add_return_metrics(&mut metrics, &ingested, node, clock);
    }
    Ok(metrics)
}

fn fault_of(timed: &TimedAction) -> Option<Fault> {
    let (node, blow) = match &timed.action {
        Action::Kill { node } | Action::Restart { node, .. } => (node, Blow::Killed),
        Action::Pause { node } => (node, Blow::Paused),
        Action::Resume { node } => (node, Blow::Resumed),
        _ => return None,
    };
    Some(Fault { node: node.clone(), clock: timed.clock, blow })
}

/// Returns each replica's initial master, taken from the log line `Connecting to MASTER` (or
/// `PRIMARY`). This is needed because Redis doesn't log which master a CLUSTER FAILOVER FORCE
/// replaced.
fn masters(plan: &Plan, logs: &[Log]) -> Vec<(String, String)> {
    let mut masters = Vec::new();
    for log in logs {
        if let Some(port) = log.text.lines().find_map(master_port)
            && let Some(master) = plan.nodes.iter().find(|node| node.conf.port == port)
        {
            masters.push((log.name.clone(), master.name.clone()));
        }
    }
    masters
}

fn master_port(line: &str) -> Option<u16> {
    let (_, address) =
        line.split_once(" Connecting to MASTER ").or(line.split_once(" Connecting to PRIMARY "))?;
    let (_, port) = address.rsplit_once(':')?;
    port.trim().parse().ok()
}

/// Returns the first node that was restarted or resumed, and the time of that action in µs.
fn first_return(actions: &[TimedAction]) -> Option<(&str, u64)> {
    actions.iter().find_map(|timed| match &timed.action {
        Action::Start { node, .. } | Action::Resume { node } | Action::Restart { node, .. } => {
            Some((node.as_str(), timed.clock))
        }
        _ => None,
    })
}

fn add_return_metrics(metrics: &mut Metrics, ingested: &Ingested, node: &str, clock: u64) {
    let Some(host) = ingested.names.find_host(node) else { return };
    let started = ingested.trace.events.iter().find(|e| {
        e.host == host
            && e.clock + LOG_RESOLUTION_US >= clock
            && matches!(e.fact, Fact::Started { .. })
    });
    let clock = started.map_or(clock, |e| e.clock);
    let mut reconfigured = None;
    let mut in_sync = None;
    let mut cleared = Vec::new();
    for event in ingested.trace.events.iter().filter(|e| e.clock + LOG_RESOLUTION_US >= clock) {
        let ms = (event.clock as f64 - clock as f64) / 1000.0;
        match event.fact {
            Fact::Reconfigured { .. } if event.host == host => {
                reconfigured = reconfigured.or(Some(ms))
            }
            Fact::SyncDone | Fact::PartialResync { .. } if event.host == host => {
                in_sync = in_sync.or(Some(ms));
            }
            Fact::FailCleared { node, .. } if ingested.names.owner(node) == Some(host) => {
                cleared.push(ms)
            }
            _ => {}
        }
    }
    metrics.insert("back_reconfigured".into(), reconfigured);
    metrics.insert("back_in_sync".into(), in_sync);
    metrics.insert("back_fail_cleared_first".into(), cleared.first().copied());
    metrics.insert("back_fail_cleared_last".into(), cleared.last().copied());
}

fn of_sentinels(plan: &Plan, logs: &[Log], actions: &[TimedAction], injected: u64) -> Metrics {
    let mut marks = Marks::new();
    for timed in actions {
        let name = match timed.action {
            Action::Start { .. } | Action::Restart { .. } => "restart",
            Action::Resume { .. } => "cont",
            _ => continue,
        };
        marks.entry(name.into()).or_insert((timed.clock - injected) as f64 / 1000.0);
    }
    let master = plan.nodes.iter().find(|n| n.sentinel.is_none() && n.conf.replicaof.is_none());
    let old = master.map_or("", |n| n.name.as_str());
    measured(logs, Some(injected), old, &marks).map(|extract| extract.metrics).unwrap_or_default()
}
