//! Calculates the same metrics as the recorder's `extract`. `X_first` and `X_last` are the times of
//! an event on the first and on the last sentinel that logged it. `leader_*` are times on the
//! sentinel whose failover succeeded, and `d_A_to_B` is the time between two metrics.

use std::collections::BTreeMap;

use engine::trace::LogLevel;
use support::{Metrics, round1};

/// A log line.
#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    /// Time since the fault, in ms.
    pub ms: f64,
    pub node: String,
    pub level: LogLevel,
    pub text: String,
}

impl Line {
    /// Returns whether a sentinel wrote the line. The names of sentinels start with `s`.
    pub fn by_sentinel(&self) -> bool {
        self.node.starts_with('s')
    }

    /// Returns the first word, which in a sentinel's log is the event name.
    pub fn tag(&self) -> &str {
        self.text.split(' ').next().unwrap_or("")
    }

    pub fn words(&self) -> Vec<&str> {
        self.text.split(' ').collect()
    }
}

/// The steps of a failover attempt.
#[derive(Clone, Debug, Default)]
pub struct Attempt {
    pub by: String,
    pub began: f64,
    /// Whether the attempt targets the newly promoted master rather than the original one.
    pub of_new_master: bool,
    /// Time of each step in ms since the fault, keyed by event name without the leading `+`.
    pub steps: BTreeMap<String, f64>,
    pub superseded: Option<f64>,
}

/// Times of the recorder's actions, such as `restart`, in ms since the fault.
pub type Marks = BTreeMap<String, f64>;

pub struct Extract {
    pub metrics: Metrics,
    pub promoted: Option<String>,
}

/// Names of the `_first` and `_last` metrics, with the event that each of them measures.
const SENTINEL_EVENTS: [(&str, &str); 9] = [
    ("sdown", "+sdown"),
    ("odown", "+odown"),
    ("new_epoch", "+new-epoch"),
    ("vote", "+vote-for-leader"),
    ("switch", "+switch-master"),
    ("config_update", "+config-update-from"),
    ("convert_to_slave", "+convert-to-slave"),
    ("tilt", "+tilt"),
    ("tilt_end", "-tilt"),
];

/// Steps of an attempt, each with the name of its `leader_` metric. Steps are named after their
/// event, without the `+`.
const LEADER_STEPS: [(&str, &str); 10] = [
    ("try", "try"),
    ("elected-leader", "elected"),
    ("failover-state-select-slave", "select_state"),
    ("selected-slave", "selected"),
    ("failover-state-send-slaveof-noone", "noone_state"),
    ("failover-state-wait-promotion", "noone_sent"),
    ("promoted-slave", "promoted"),
    ("failover-state-reconf-slaves", "reconf_state"),
    ("failover-end", "failover_end"),
    ("switch-master", "switch"),
];

/// The pairs of metrics whose difference is a metric too.
const INTERVALS: [(&str, &str); 14] = [
    ("leader_sdown", "leader_odown"),
    ("leader_odown", "leader_try"),
    ("leader_try", "leader_elected"),
    ("leader_elected", "leader_select_state"),
    ("leader_select_state", "leader_selected"),
    ("leader_selected", "leader_noone_state"),
    ("leader_noone_state", "leader_noone_sent"),
    ("leader_noone_sent", "leader_promoted"),
    ("leader_promoted", "leader_reconf_state"),
    ("leader_reconf_state", "leader_failover_end"),
    ("leader_failover_end", "leader_switch"),
    ("sdown_first", "sdown_last"),
    ("try_first", "leader_switch"),
    ("sdown_first", "leader_elected"),
];

/// Metrics for the old master rejoining, each paired with the log message whose time it records.
const RETURN_STEPS: [(&str, &str); 5] = [
    ("replicaof_received", "REPLICAOF "),
    ("sync_started", "MASTER <-> REPLICA sync started"),
    ("sync_done", "sync: Finished with success"),
    ("psync_ok", "Successful partial resynchronization with master"),
    ("full_resync", "Full resync from master"),
];

/// The message that a replica logs when it is promoted.
const PROMOTED: &str = "MASTER MODE enabled";

/// Returns whether a line is relevant for any metric.
pub fn is_read(text: &str) -> bool {
    text.starts_with(['+', '-'])
        || RETURN_STEPS.iter().any(|(_, message)| text.contains(message))
        || text.contains(PROMOTED)
}

/// Returns the name of the metric for the time from metric `a` to metric `b`.
fn between(a: &str, b: &str) -> String {
    format!("d_{}_to_{}", a.replace("leader_", ""), b.replace("leader_", ""))
}

/// Returns whether a trial may lack this metric, because the event that it measures does not always
/// occur.
pub fn may_be_missing(metric: &str) -> bool {
    const OTHERS: [&str; 5] = [
        "try_first",
        "replica_master_mode",
        "replica_resync_last",
        "first_write_new_master",
        "d_switch_first_to_first_write",
    ];
    OTHERS.contains(&metric)
        || INTERVALS.iter().any(|(from, to)| metric == between(from, to))
        || is_leader_step(metric)
        || is_return_step(metric)
        || is_end_of_range(metric)
}

fn is_leader_step(metric: &str) -> bool {
    let Some(step) = metric.strip_prefix("leader_") else { return false };
    matches!(step, "sdown" | "odown") || LEADER_STEPS.iter().any(|&(_, name)| name == step)
}

fn is_return_step(metric: &str) -> bool {
    let Some(step) = metric.strip_prefix("d_return_to_old_").or(metric.strip_prefix("old_")) else {
        return false;
    };
    matches!(step, "convert_to_slave" | "sdown_cleared_first" | "sdown_cleared_last")
        || RETURN_STEPS.iter().any(|&(name, _)| name == step)
}

fn is_end_of_range(metric: &str) -> bool {
    let Some(range) = metric.strip_suffix("_first").or(metric.strip_suffix("_last")) else {
        return false;
    };
    matches!(range, "slave_reconf_sent" | "slave_reconf_inprog" | "slave_reconf_done")
        || range == "d_leader_switch_to_others"
        || SENTINEL_EVENTS.iter().any(|&(name, _)| name == range)
}

/// Calculates the metrics. `old_name` is the name of the original master, and `old_address` its
/// address, such as `127.0.2.1 24000`.
pub fn extract(events: &[Line], old_name: &str, old_address: &str, marks: &Marks) -> Extract {
    let mut metrics = Metrics::new();
    let first = first_times(events, old_address);
    let attempts = attempts(events, old_address);
    for (key, tag) in SENTINEL_EVENTS {
        put_range(&mut metrics, key, first.values().filter_map(|times| times.get(tag)).copied());
    }
    let of_new_master = attempts.iter().filter(|attempt| attempt.of_new_master).count();
    put(&mut metrics, "n_try_failover", (attempts.len() - of_new_master) as f64);
    put(&mut metrics, "n_try_failover_of_new_master", of_new_master as f64);
    put(&mut metrics, "try_first", attempts.first().map(|attempt| attempt.began));
    let winner = attempts.iter().find(|attempt| attempt.steps.contains_key("switch-master"));
    if let Some(winner) = winner {
        add_leader_steps(&mut metrics, winner, &first);
    }
    add_reconfiguration(&mut metrics, events);
    let promotion = promotion(events, winner);
    if let Some(promotion) = promotion {
        put(&mut metrics, "replica_master_mode", promotion.ms);
        put(&mut metrics, "replica_resync_last", last_resync(events, promotion, old_name));
    }
    let back = ["restart", "cont", "heal"].iter().find_map(|k| marks.get(*k)).copied();
    if back.is_some() || metrics.contains_key("convert_to_slave_first") {
        add_return(&mut metrics, events, old_name, old_address, back.unwrap_or(0.0));
    }
    Extract { metrics, promoted: promotion.map(|line| line.node.clone()) }
}

/// Adds a metric if it has a value.
fn put(metrics: &mut Metrics, name: &str, value: impl Into<Option<f64>>) {
    if let Some(value) = value.into() {
        metrics.insert(name.to_string(), Some(value));
    }
}

fn value(metrics: &Metrics, name: &str) -> Option<f64> {
    metrics.get(name).copied().flatten()
}

/// Adds the earliest and the latest time as `NAME_first` and `NAME_last`.
fn put_range(metrics: &mut Metrics, name: &str, times: impl Iterator<Item = f64> + Clone) {
    put(metrics, &format!("{name}_first"), times.clone().min_by(f64::total_cmp));
    put(metrics, &format!("{name}_last"), times.max_by(f64::total_cmp));
}

/// When each event was first logged, in ms, by sentinel and event.
type FirstTimes<'a> = BTreeMap<&'a str, BTreeMap<&'a str, f64>>;

/// SDOWN and ODOWN events only count if they are about the master at the address `old_address`.
fn first_times<'a>(events: &'a [Line], old_address: &str) -> FirstTimes<'a> {
    let mut first = FirstTimes::new();
    for line in events.iter().filter(|line| line.by_sentinel()) {
        let tag = line.tag();
        let counts = match tag {
            "+sdown" | "-sdown" | "+odown" | "-odown" => {
                line.words().get(1) == Some(&"master") && line.text.contains(old_address)
            }
            _ => tag.starts_with(['+', '-']),
        };
        if counts {
            first.entry(&line.node).or_default().entry(tag).or_insert(line.ms);
        }
    }
    first
}

fn attempts(events: &[Line], old_address: &str) -> Vec<Attempt> {
    let mut attempts: Vec<Attempt> = Vec::new();
    let mut current: BTreeMap<String, usize> = BTreeMap::new();
    for line in events.iter().filter(|line| line.by_sentinel()) {
        if line.tag() == "+try-failover" {
            current.insert(line.node.clone(), attempts.len());
            let of_new_master = !line.text.contains(old_address);
            attempts.push(Attempt {
                by: line.node.clone(),
                began: line.ms,
                of_new_master,
                ..Attempt::default()
            });
            continue;
        }
        let Some(&i) = current.get(&line.node) else { continue };
        let is_over = record_step(&mut attempts[i], line);
        if is_over {
            current.remove(&line.node);
        }
    }
    attempts
}

/// Adds a line of its sentinel to an attempt. Returns whether the line ends the attempt.
fn record_step(attempt: &mut Attempt, line: &Line) -> bool {
    let tag = line.tag();
    if tag == "+config-update-from" {
        attempt.superseded = Some(line.ms);
        return true;
    }
    let is_abort = tag.starts_with("-failover-abort");
    let step = tag.trim_start_matches('+');
    let is_leader_step = LEADER_STEPS.iter().any(|&(event, _)| event == step);
    if is_abort || is_leader_step || step == "failover-end-for-timeout" {
        attempt.steps.entry(step.to_string()).or_insert(line.ms);
    }
    is_abort || tag == "+switch-master"
}

/// Adds metrics for when the leader reached each failover step, and for the intervals between
/// steps.
fn add_leader_steps(metrics: &mut Metrics, winner: &Attempt, first: &FirstTimes<'_>) {
    let at = |tag: &str| first.get(winner.by.as_str())?.get(tag).copied();
    put(metrics, "leader_sdown", at("+sdown"));
    put(metrics, "leader_odown", at("+odown"));
    for (step, short) in LEADER_STEPS {
        let ms = if step == "try" { Some(winner.began) } else { winner.steps.get(step).copied() };
        put(metrics, &format!("leader_{short}"), ms);
    }
    for (from, to) in INTERVALS {
        if let Some((start, end)) = value(metrics, from).zip(value(metrics, to)) {
            put(metrics, &between(from, to), round1(end - start));
        }
    }
    let others = first.iter().filter(|(node, _)| **node != winner.by);
    let switches = others.filter_map(|(_, times)| times.get("+switch-master"));
    put_range(
        metrics,
        "d_leader_switch_to_others",
        switches.map(|ms| round1(ms - winner.steps["switch-master"])),
    );
}

/// Adds when the first and the last replica reached each step of following the new master.
fn add_reconfiguration(metrics: &mut Metrics, events: &[Line]) {
    for line in events {
        if let Some(step) = line.tag().strip_prefix("+slave-reconf-") {
            metrics.entry(format!("slave_reconf_{step}_first")).or_insert(Some(line.ms));
            put(metrics, &format!("slave_reconf_{step}_last"), line.ms);
        }
    }
}

/// Returns the first promotion since the successful attempt began, or else the first of all.
fn promotion<'a>(events: &'a [Line], winner: Option<&Attempt>) -> Option<&'a Line> {
    let mut all = events.iter().filter(|line| !line.by_sentinel() && line.text.contains(PROMOTED));
    let by_winner = winner.and_then(|winner| all.clone().find(|line| line.ms >= winner.began));
    by_winner.or_else(|| all.next())
}

/// Returns when the last of the other replicas had synced after a promotion.
fn last_resync(events: &[Line], promotion: &Line, old_name: &str) -> Option<f64> {
    const DONE: [&str; 2] =
        ["sync: Finished with success", "Successful partial resynchronization with master"];
    let mut synced: BTreeMap<&str, f64> = BTreeMap::new();
    for line in events.iter().filter(|line| !line.by_sentinel() && line.ms > promotion.ms) {
        let is_other_replica = line.node != old_name && line.node != promotion.node;
        if is_other_replica && DONE.iter().any(|text| line.text.contains(text)) {
            synced.entry(&line.node).or_insert(line.ms);
        }
    }
    synced.into_values().max_by(f64::total_cmp)
}

/// Adds metrics for the old master, which came back at time `since`.
fn add_return(metrics: &mut Metrics, events: &[Line], name: &str, addr: &str, since: f64) {
    let replica = addr.replace(' ', ":");
    let convert = format!("+convert-to-slave slave {replica} ");
    let cleared = format!("-sdown slave {replica} ");
    let mut back: BTreeMap<&str, f64> = BTreeMap::new();
    for line in events.iter().filter(|line| line.ms >= since) {
        if line.node == name {
            for (key, _) in RETURN_STEPS.into_iter().filter(|(_, text)| line.text.contains(text)) {
                back.entry(key).or_insert(line.ms);
            }
        } else if line.by_sentinel() && line.text.starts_with(&convert) {
            back.entry("convert_to_slave").or_insert(line.ms);
        } else if line.by_sentinel() && line.text.starts_with(&cleared) {
            back.entry("sdown_cleared_first").or_insert(line.ms);
            back.insert("sdown_cleared_last", line.ms);
        }
    }
    for (key, at) in back {
        metrics.insert(format!("old_{key}"), Some(at));
        metrics.insert(format!("d_return_to_old_{key}"), Some(round1(at - since)));
    }
}
