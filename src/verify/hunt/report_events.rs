//! The timeline of a bug report: steps, violations and the servers' log lines.

use std::collections::BTreeSet;

use super::report::in_words;
use engine::base::{Dur, SimTime};
use engine::check::{InvariantResult, Outcome};
use engine::redis::registry::NodeName;
use engine::trace::{Fact, HostId, Level, LogLevel, Names as _, NodeId, log::Logger, read};
use engine::world::World;
use scenario::Scenario;
use support::{Order as _, printable};

/// Stands in the column of nodes for steps and violations.
const NO_NODE: &str = "==>";
/// Nodes that log the same line within this time share a row.
const MERGE_WINDOW: Dur = Dur::ms(20);

/// A step, a violation, or a line in the logs of one or more nodes.
struct TimelineRow<'a> {
    at: SimTime,
    /// Empty for steps and violations.
    nodes: Vec<&'a str>,
    text: String,
}

/// Lists the steps, the violations and the most important log lines as an indented block. If a node
/// repeats a line, it is only listed once per step. Nodes that log the same line at almost the same
/// time share a row.
pub(super) fn timeline(scenario: &Scenario) -> String {
    // Trace at debug level, because some log lines depend on details that are not recorded
    // otherwise.
    let run = scenario.run(scenario.seed, Level::Debug);
    let formed = run.world.formed_at.unwrap_or_default();
    let mut out = String::new();
    for TimelineRow { at, nodes, text } in merged(sorted_rows(scenario, &run)) {
        let seconds = at.since(formed).0 as f64 / 1e6;
        let nodes = if nodes.is_empty() { NO_NODE.into() } else { nodes.join(" ") };
        let line = format!("{seconds:>8.3}  {nodes:<8}  {text}");
        out += &format!("    {}\n", printable(&line).replace('\n', " "));
    }
    out
}

/// Returns all rows from the first step on, in the order of their times.
fn sorted_rows<'a>(scenario: &Scenario, run: &'a Outcome) -> Vec<TimelineRow<'a>> {
    let w = &run.world;
    let formed = w.formed_at.unwrap_or_default();
    let mut rows = Vec::new();
    for (at, step) in w.step_times() {
        let text = in_words(&scenario.plan, &step.action);
        rows.push(TimelineRow { at, nodes: Vec::new(), text });
    }
    rows.extend(log_rows(w));
    for (at, violation) in run.invariants.iter().filter_map(InvariantResult::violation) {
        rows.push(TimelineRow { at, nodes: Vec::new(), text: format!("VIOLATION: {violation}") });
    }
    let begin = scenario.plan.steps.first().map_or(formed, |step| formed + step.at);
    // Real logs have whole milliseconds. Steps come first within one, and violations last.
    let millisecond = |at: SimTime| if w.is_real() { at.0 / 1000 * 1000 } else { at.0 };
    rows.retain(|row| row.at.0 >= millisecond(begin));
    rows.order_by_key(|row| millisecond(row.at));
    rows
}

/// Returns the log lines of all nodes, with names instead of node ids.
fn log_rows(w: &World) -> Vec<TimelineRow<'_>> {
    let mut rows = if w.is_real() { real_lines(w) } else { simulated_lines(w) };
    for (host, id) in node_ids(w) {
        let hex = w.names.node_hex(id).to_string();
        let name = format!("<{}>", w.names.host_name(host));
        for row in &mut rows {
            row.text = row.text.replace(&hex, &name);
        }
    }
    rows
}

fn node_ids(w: &World) -> BTreeSet<(HostId, NodeId)> {
    // A node that is down when the run ends has no bus state, so take its id from other nodes'
    // PFAIL events.
    let suspected = w.trace.events.iter().filter_map(|e| match e.fact {
        Fact::Pfail { node } => Some((w.names.owner(node)?, node)),
        _ => None,
    });
    let running = w.node_hosts().filter_map(|host| Some((host, w.node_id(host)?)));
    running.chain(suspected).collect()
}

fn simulated_lines(w: &World) -> Vec<TimelineRow<'_>> {
    let mut all = Vec::new();
    let mut logger = Logger::default();
    let mut lines = Vec::new();
    for (i, e) in w.trace.events.iter().enumerate() {
        logger.lines(&w.trace.events, i, &w.names, &mut lines);
        for line in lines.drain(..) {
            if is_important(&e.fact) && line.level >= LogLevel::Notice {
                let nodes = vec![w.names.host_name(e.host)];
                all.push(TimelineRow { at: e.at, nodes, text: line.text });
            }
        }
    }
    all
}

/// Returns lines as real servers have written them, at the times of their own clocks.
fn real_lines(w: &World) -> Vec<TimelineRow<'_>> {
    let mut all = Vec::new();
    let mut names = w.names.clone();
    let mut node = |hex: &str| NodeName::from_hex(hex).map(|name| names.node(name));
    for host in w.node_hosts() {
        let log = w.real_log(host).unwrap_or_default();
        for line in String::from_utf8_lossy(&log).lines().filter_map(read::line) {
            let is_crash = line.text.contains("==> ") || line.text.contains(" crashed by signal");
            let fact = read::fact(line.text, &mut node);
            if is_crash || line.is_notice() && fact.is_some_and(|fact| is_important(&fact)) {
                let at = SimTime(line.clock.saturating_sub(w.plan.epoch_us));
                let nodes = vec![w.names.host_name(host)];
                all.push(TimelineRow { at, nodes, text: line.text.to_string() });
            }
        }
    }
    all
}

/// Returns whether a log line about this fact belongs in a timeline.
fn is_important(fact: &Fact) -> bool {
    fact.level() == Level::Headline && !matches!(fact, Fact::Started { .. } | Fact::Ready { .. })
}

/// Drops repeated lines, and joins the rows of nodes that log a line at almost the same time.
fn merged(rows: Vec<TimelineRow<'_>>) -> Vec<TimelineRow<'_>> {
    let mut merged: Vec<TimelineRow<'_>> = Vec::new();
    let mut listed = BTreeSet::new();
    for row in rows {
        let node = row.nodes.first().copied().unwrap_or(NO_NODE);
        if row.nodes.is_empty() {
            listed.clear();
        }
        if !listed.insert((node, row.text.clone())) {
            continue;
        }
        // Don't merge into a row that precedes a step or another line from this node, because that
        // would reorder events.
        let mut near = merged.iter_mut().rev().take_while(|earlier| {
            row.at.since(earlier.at) < MERGE_WINDOW
                && !earlier.nodes.is_empty()
                && !earlier.nodes.contains(&node)
        });
        match near.find(|earlier| earlier.text == row.text) {
            Some(earlier) => earlier.nodes.push(node),
            None => merged.push(row),
        }
    }
    merged
}
