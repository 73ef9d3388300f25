//! Judges the table of lost writes, as `run` and `explain` print it, by the trace of the run and by
//! the data of its nodes. It does not ask the ledger.

use std::collections::BTreeMap;

use engine::base::{Dur, NodeTime, SimTime};
use engine::redis::data::keyspace::Object;
use engine::redis::tools::clients::{ClientSpec, Outcome, history};
use engine::trace::{Event, Fact, HostId, Level, sentinel::Kind};
use engine::world::World;
use rayon::prelude::*;
use serde_json::Value;

use super::{RANDOM_CASES, Subject, slotscope};
use crate::analysis::advice::truth::Truth;
use crate::support::no_mistakes;
use testkit::sweep;

/// A write that a node has acknowledged.
struct Ack {
    at: SimTime,
    node: Option<HostId>,
    /// The key and the number of an application's write.
    write: Option<(Vec<u8>, u32)>,
}

#[derive(Debug, Default)]
struct Row {
    count: u64,
    /// Empty, like the other fields, in the row that sums up the rest.
    period: String,
    node: String,
    /// Each with its time, which may be empty.
    events: Vec<(String, String)>,
}

fn rows_in(report: &str) -> Vec<Row> {
    let table = report.lines().skip_while(|line| !line.ends_with("  what happened")).skip(1);
    let mut rows: Vec<Row> = Vec::new();
    for line in table.take_while(|line| !line.is_empty()) {
        let cells = Vec::from_iter(line.split("  ").map(str::trim).filter(|it| !it.is_empty()));
        let mut event = &cells[..];
        if let Some(count) = number(cells[0]) {
            let [_, period, node, rest @ ..] = event else {
                rows.push(Row { count, ..Row::default() });
                continue;
            };
            let node = node.trim_end_matches(" (command)").to_string();
            rows.push(Row { count, period: period.to_string(), node, events: Vec::new() });
            event = rest;
        }
        let (text, time) = event.split_last().expect("an event");
        let time = text.split_once(" at ").map_or(time.concat(), |(_, time)| time.into());
        rows.last_mut().expect("a row").events.push((time, text.to_string()));
    }
    rows
}

fn number(text: &str) -> Option<u64> {
    text.replace(',', "").parse().ok()
}

fn total_in(report: &str) -> u64 {
    let (before, _) = report
        .split_once(" acknowledged writes were lost")
        .or(report.split_once(" acknowledged write was lost"))
        .unwrap_or_default();
    before.split_whitespace().next_back().and_then(number).unwrap_or(0)
}

struct LossJudge {
    world: World,
    acks: Vec<Ack>,
}

impl LossJudge {
    fn new(subject: &Subject, length: Dur) -> LossJudge {
        let mut truth = Truth::formed(&subject.scenario, Level::Debug);
        truth.advance(length);
        LossJudge { acks: acks_in(&truth.world), world: truth.world }
    }

    fn time(&self, at: SimTime) -> String {
        at.since(self.world.formed_at.unwrap_or_default()).readable()
    }

    fn mistakes(&self, report: &str) -> Vec<String> {
        let rows = rows_in(report);
        let mut mistakes = Vec::new();
        let sum: u64 = rows.iter().map(|row| row.count).sum();
        if sum != total_in(report) {
            mistakes.push(format!("the rows add up to {sum}, not to {}", total_in(report)));
        }
        for row in rows.iter().filter(|row| !row.period.is_empty()) {
            mistakes.extend(self.check(row).err().map(|why| format!("{why}: {row:?}")));
        }
        mistakes
    }

    fn check(&self, row: &Row) -> Result<(), &'static str> {
        let node = self.world.host(&row.node).ok_or("no such node")?;
        let (from, to) = row.period.split_once(" to ").unwrap_or((&row.period, &row.period));
        let own = Vec::from_iter(self.acks.iter().filter(|ack| ack.node == Some(node)));
        let first = own.iter().position(|ack| self.time(ack.at) == from).ok_or("no first write")?;
        let last = own.iter().rposition(|ack| self.time(ack.at) == to).ok_or("no last write")?;
        let acks = own.get(first..=last).unwrap_or_default();
        let covers_row = |is_meant: &dyn Fn(&Ack) -> bool| {
            let meant = Vec::from_iter(acks.iter().filter(|ack| is_meant(ack)));
            let has = |time| meant.iter().any(|ack| self.time(ack.at) == time);
            meant.len() as u64 >= row.count && has(from) && has(to)
        };
        if !covers_row(&|_| true) {
            return Err("the node acknowledged fewer writes");
        }
        let copy = row
            .events
            .iter()
            .find(|(_, text)| text.contains(" copy ") || text.contains("erased them"));
        let copy_on = copy.and_then(|(_, text)| self.node_in(text));
        for (time, text) in row.events.iter().filter(|(time, _)| !time.is_empty()) {
            let fits = |at: SimTime| {
                if text.contains(" replaced ") {
                    return covers_row(&|ack| ack.at >= at);
                }
                if !text.contains("took over") && !text.contains("switched to") {
                    return true;
                }
                let Some(new) = self.node_in(text) else { return true };
                let mut then = World::new(self.world.plan.clone(), self.world.seed, Level::Notice);
                then.run_until(at);
                covers_row(&|ack| {
                    has_write(&then, new, ack) != Some(true)
                        && copy_on.and_then(|node| has_write(&then, node, ack)) != Some(false)
                })
            };
            let mut events = self.world.trace.events.iter();
            if !events.any(|it| self.time(it.at) == *time && self.is_told(it, text) && fits(it.at))
            {
                return Err("no such event has erased these writes");
            }
        }
        Ok(())
    }

    fn node_in(&self, text: &str) -> Option<HostId> {
        text.split(' ').find_map(|word| self.world.host(word))
    }

    /// Returns whether a cell can be about this event of the trace.
    fn is_told(&self, event: &Event, text: &str) -> bool {
        let Some(node) = self.node_in(text) else { return true };
        let is_own = event.host == node;
        if text.contains("full sync") {
            return is_own && matches!(event.fact, Fact::SyncFlushing | Fact::SyncDone);
        }
        if text.contains("restarted") {
            return is_own && matches!(event.fact, Fact::Started { .. });
        }
        match &event.fact {
            Fact::Promoted { .. } | Fact::MasterModeEnabled { .. } => is_own,
            Fact::Sentinel(it) if it.event == Kind::Promoted => {
                it.about.as_ref().and_then(|about| self.world.last_host_at(about.at.into()))
                    == Some(node)
            }
            // A former master can return without a promotion.
            _ => is_own && self.acks.iter().any(|ack| ack.node == Some(node) && ack.at < event.at),
        }
    }
}

/// Returns `None` unless an application made the write.
fn has_write(w: &World, node: HostId, ack: &Ack) -> Option<bool> {
    let (key, number) = ack.write.as_ref()?;
    let value = w.db(node).and_then(|db| db.get(key));
    Some(matches!(value, Some(Object::String(text)) if history::version(text) >= *number))
}

/// Returns all acknowledged writes in chronological order.
fn acks_in(w: &World) -> Vec<Ack> {
    let listed = |at: NodeTime, address| Ack {
        at: SimTime(at.0.saturating_sub(w.plan.epoch_us)),
        node: w.last_host_at(address),
        write: None,
    };
    let mut acks = Vec::new();
    for host in w.hosts.ids() {
        if let Some(client) = w.sentinel_client(host) {
            acks.extend(client.acks.iter().map(|&(_, at, index)| listed(at, client.addrs[index])));
        }
        let Some(client) = w.client(host) else { continue };
        for write in &client.writes {
            if let (ClientSpec::Writer { node, .. }, Some((at, Outcome::Acked))) =
                (&client.spec, write.done)
            {
                acks.push(listed(at, *node));
            }
        }
        let Some(app) = client.app() else { continue };
        let changes = app.history.changes.iter();
        let nodes = BTreeMap::from_iter(changes.map(|it| ((it.key, it.version), it.node)));
        for event in w.trace.events.iter().filter(|event| event.host == host) {
            let Fact::WriteAcked { key, version, .. } = event.fact else { continue };
            let (_, &index) = nodes.range(..=(key, version)).next_back().expect("a node");
            let node = w.last_host_at(app.topology.nodes[usize::from(index)]);
            acks.push(Ack { at: event.at, node, write: Some((app.key(key).to_vec(), version)) });
        }
    }
    for write in w.command_writes() {
        acks.extend(write.acked_at.map(|at| Ack { at, node: Some(write.node), write: None }));
    }
    acks.sort_by_key(|ack| ack.at);
    acks
}

/// Returns the number of rows in the full table, and what is wrong with any table.
fn judge(subject: &Subject) -> (usize, Vec<String>) {
    let folder = tempfile::tempdir().expect("a folder");
    let file = subject.file(folder.path());
    let print = |command: &str| slotscope(&format!("{command} {file} --budget 0"), folder.path());
    let short = print("run");
    if total_in(&short) == 0 && rows_in(&short).is_empty() {
        return (0, Vec::new());
    }
    let figures: Value = serde_json::from_str(&print("run --format json")).expect("JSON");
    let end = figures["end_ms"].as_f64().expect("a time");
    let judge = LossJudge::new(subject, Dur((end * 1000.0).round() as u64));
    let full = print("run -v");
    let reports = [("run", &short), ("run -v", &full), ("explain", &print("explain --no-plan"))];
    let mut mistakes = Vec::new();
    for (command, report) in reports {
        let named = |mistake| format!("{}, {command}: {mistake}", subject.name);
        mistakes.extend(judge.mistakes(report).into_iter().map(named));
    }
    (rows_in(&full).len(), mistakes)
}

/// `least` is the number of rows that the subjects must have.
fn assert_rows_are_true(subjects: &[Subject], least: usize) {
    let (counts, mistakes): (Vec<usize>, Vec<_>) = subjects.par_iter().map(judge).unzip();
    let count: usize = counts.iter().sum();
    println!("{} runs, {count} rows of lost writes", subjects.len());
    no_mistakes("These lost writes contradict their runs:", &mistakes.concat());
    assert!(count >= least, "only {count}");
}

/// n3 has the first 90 writes and forgets them, misses 150 more, and takes over.
const LATE_REPLICA: &str = "title = 't'
    replication.replicas = 2
    sentinel = { down-after-milliseconds = 3000, failover-timeout = 20000 }
    node = [{ name = 'n2', config = { replica-priority = 0 } }]
    client = [{ name = 'app', kind = 'app', rate = 30 }]
    step = [{ at = '3s', do.kill = 'n3', for = '30s' }, { at = '8s', do.kill = 'n1' }]";

#[test]
fn the_judge_notices_wrong_counts_times_and_nodes() {
    let subject = Subject::of_text("late".into(), LATE_REPLICA);
    let folder = tempfile::tempdir().expect("a folder");
    let report = slotscope(&format!("run {}", subject.file(folder.path())), folder.path());
    let judge = LossJudge::new(&subject, Dur::secs(90));
    assert_eq!(judge.mistakes(&report), Vec::<String>::new(), "{report}");
    for (right, wrong) in [
        ("240 acknowledged", "241 acknowledged"),
        ("240", "241"),
        (" to 7.97 s", " to 6.97 s"),
        (" to 7.97 s", " to 9 s"),
        ("s  n1  ", "s  n3  "),
        ("n3 took over", "n2 took over"),
        ("erased them on n2", "erased them on n1"),
    ] {
        assert!(!judge.mistakes(&report.replace(right, wrong)).is_empty(), "{wrong}: {report}");
    }
}

#[test]
fn a_migrated_replica_that_takes_over_before_its_sync_is_a_known_cause() {
    let report = slotscope("run regressions/other-shards-data -v", &std::env::temp_dir());
    assert!(report.contains("took over before it had synced"), "{report}");
    assert!(!report.contains("losses-explained violated"), "{report}");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_lost_writes_of_a_few_random_runs_are_those_of_the_trace() {
    assert_rows_are_true(&Vec::from_iter((0..sweep::choose(10, 40)).map(Subject::random)), 1);
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_the_lost_writes_of_random_runs_are_those_of_the_trace() {
    assert_rows_are_true(&Vec::from_iter((0..RANDOM_CASES).map(Subject::random)), 50);
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_the_lost_writes_of_built_in_runs_are_those_of_the_trace() {
    assert_rows_are_true(&Subject::built_in(), 30);
}
