//! Judges the default report of `run` by the world in which the run ends: it must name all that is
//! still wrong, fit the screen, and have each fault at its own time.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use engine::base::{Dur, SimTime};
use engine::redis::repl::LinkState;
use engine::redis::tools::clients::Counts;
use engine::trace::{Fact, HostId, Level};
use engine::world::World;
use engine::world::journal::FaultKind;
use engine::world::routine::Routine;
use rayon::prelude::*;
use serde_json::Value;

use super::{RANDOM_CASES, Subject, slotscope};
use crate::analysis::advice::truth::Truth;
use crate::support::no_mistakes;
use crate::support::program::{optimised, output};
use testkit::sweep;

const MAX_LINES: usize = 30;
const MAX_COLUMNS: usize = 80;
/// A client that has tried for this long without success cannot write.
const CLIENT_WINDOW: Dur = Dur::secs(2);

// The ways in which a report can say something, separated by `|`.
const OUT_OF_SYNC: &str = "still syncing|not in sync|still follow";
const TWO_MASTERS: &str =
    "masters at the same time|second master|masters too|still claim|still act";
const DISAGREEMENT: &str = "disagree|outdated view|not monitor|are cut|not all nodes know|new id";

type FactTest = fn(&Fact) -> bool;

/// The words of a row of the timeline, and the event that they claim.
const ROW_CLAIMS: [(&str, FactTest); 6] = [
    (" is killed| are killed", |fact| *fact == Fact::Killed),
    (" loses power| lose power", |fact| *fact == Fact::Crashed),
    (" is paused| are paused", |fact| *fact == Fact::Paused),
    (" resume", |fact| *fact == Fact::Resumed),
    (" shuts down| shut down", |fact| matches!(fact, Fact::Exited { .. })),
    (" start", |fact| matches!(fact, Fact::Started { .. })),
];

/// Something that is wrong. A clause about one of the `hosts`, if there are any, has to say so.
#[derive(Debug)]
struct Flaw {
    hosts: Vec<HostId>,
    phrases: String,
}

struct FinishedRun {
    world: World,
    /// The counts of each application, one [`CLIENT_WINDOW`] before the end.
    earlier_counts: BTreeMap<HostId, Counts>,
}

impl FinishedRun {
    fn of(subject: &Subject, end: Dur) -> FinishedRun {
        let mut truth = Truth::formed(&subject.scenario, Level::Notice);
        truth.advance(end.saturating_sub(CLIENT_WINDOW));
        let earlier_counts = client_counts(&truth.world);
        truth.advance(end.min(CLIENT_WINDOW));
        FinishedRun { world: truth.world, earlier_counts }
    }

    fn flaws(&self) -> Vec<Flaw> {
        let w = &self.world;
        let mut flaws = Vec::new();
        let mut add = |hosts: &[HostId], phrases: &str| {
            flaws.push(Flaw { hosts: hosts.to_vec(), phrases: phrases.into() });
        };
        let tables = node_tables(w);
        for node in w.node_hosts().filter(|&node| w.hosts[node].boots > 0) {
            let address = format!(" {}@", w.plan.nodes[node.0 as usize].addr());
            let is_removed = w.is_cluster() && !tables.iter().any(|it| it.contains(&address));
            if !w.hosts[node].is_up() && !is_removed {
                add(&[node], " is down| are down");
            }
            if w.hosts[node].paused {
                add(&[node], "frozen");
            }
        }
        if !w.net.cuts.is_empty() {
            let ends = Vec::from_iter(w.net.cuts.keys().flat_map(|&(from, to)| [from, to]));
            add(&ends, "are cut");
        }

        let mut masters = Vec::new();
        for (node, server) in w.servers().filter(|(node, _)| w.hosts[*node].is_active()) {
            if server.is_master() {
                masters.push(node);
            } else if w.followed_by(node).is_some_and(|master| !w.hosts[master].is_active()) {
                add(&[node], "still follow");
            } else if server.repl.state != LinkState::Connected {
                add(&[node], OUT_OF_SYNC);
            }
        }
        masters.retain(|&master| w.claimed(master).is_none_or(|slots| !slots.is_empty()));
        for &master in masters.iter().filter(|&&master| !has_replica_in_sync(w, master)) {
            add(
                &[master],
                &format!("no replica in sync|are cut|outdated view|not monitor|{TWO_MASTERS}"),
            );
        }
        let first_masters =
            w.plan.nodes.iter().filter(|it| it.sentinel.is_none() && it.conf.replicaof.is_none());
        if !w.is_cluster() && masters.len() > first_masters.count() {
            add(&masters, TWO_MASTERS);
        }

        if tables.iter().any(|table| table.contains("->-") || table.contains("-<-")) {
            add(&[], "open migration");
        }
        let members = tables.iter().filter(|table| table.lines().count() > 1);
        let slot_maps = BTreeSet::from_iter(members.map(|table| slot_map(table)));
        if slot_maps.len() > 1 || named_masters(w).len() > 1 {
            add(&[], &format!("{DISAGREEMENT}|{TWO_MASTERS}"));
        }

        let pending = |it: &Counts| it.sent - it.acked - it.refused - it.unknown;
        for (client, now) in client_counts(w) {
            let Some(before) = self.earlier_counts.get(&client) else { continue };
            let has_tried = now.sent > before.sent + pending(&now) || pending(before) > 0;
            if has_tried && now.acked == before.acked {
                add(&[client], "writes from|WAIT of|for a reply");
            }
        }
        flaws
    }

    fn omissions(&self, report: &str) -> Vec<String> {
        let text = Vec::from_iter(report.split_whitespace()).join(" ");
        let start = text.rfind("at the end: ").or(text.rfind("At the end, ")).unwrap_or(0);
        let clauses =
            Vec::from_iter(text[start..].split(". ").take(1).flat_map(|it| it.split(';')));
        let is_outage = text.contains(" cannot write.") || text.contains(" cannot write to ");
        let mut omissions = Vec::new();
        for Flaw { hosts, phrases } in self.flaws() {
            let is_told = clauses.iter().any(|clause| {
                let is_about = hosts.is_empty() || hosts.iter().any(|&it| self.names(clause, it));
                is_about && phrases.split('|').any(|phrase| clause.contains(phrase))
            });
            let is_part_of_outage = is_outage && phrases.contains("writes from");
            if !is_told && !is_part_of_outage {
                let names = Vec::from_iter(hosts.iter().map(|&it| self.world.names.host_name(it)));
                omissions.push(format!("omits {phrases:?} about {names:?}"));
            }
        }
        omissions
    }

    /// Returns whether a text names a host, or may count it among "and 3 more".
    fn names(&self, text: &str, host: HostId) -> bool {
        let name = self.world.names.host_name(host);
        text.split([' ', ',', '.']).any(|word| word == name || word == "more")
    }

    fn time(&self, at: SimTime) -> String {
        at.since(self.world.formed_at.unwrap_or_default()).readable()
    }

    /// Returns the rows that tell of a fault at another time than the trace.
    fn misplaced_rows(&self, report: &str) -> Vec<String> {
        let w = &self.world;
        let mut mistakes = Vec::new();
        for (time, text) in timeline(report) {
            for (phrases, is_fact) in ROW_CLAIMS {
                let found = phrases.split('|').find_map(|phrase| text.split_once(phrase));
                let Some((subject, _)) = found else { continue };
                let words = subject.split([' ', ',']).filter(|word| !["", "and"].contains(word));
                for host in words.map_while(|word| w.host(word)) {
                    let mut own = w.trace.events.iter().filter(|event| event.host == host);
                    if !own.any(|event| is_fact(&event.fact) && self.time(event.at) == time) {
                        mistakes.push(format!("has {text:?} at {time}"));
                    }
                }
            }
        }
        mistakes
    }

    /// Returns the faults without a row at their time, unless the report says that it omits some.
    fn missing_faults(&self, report: &str) -> Vec<String> {
        let w = &self.world;
        let rows = timeline(report);
        let mut mistakes = Vec::new();
        if report.contains("not shown, including") {
            return mistakes;
        }
        for fault in &w.journal.entries {
            let is_in_routine = match fault.step_index.and_then(|it| w.plan.steps[it].routine) {
                Some(Routine::Fault(schedule)) => schedule.times > 1,
                routine => routine.is_some(),
            };
            // A process exits some time after its SIGTERM.
            let has_other_row = matches!(
                fault.kind,
                FaultKind::Command
                    | FaultKind::FileChange
                    | FaultKind::Shutdown
                    | FaultKind::EmptyDisk
            );
            let has_missed = w.journal.misses.iter().any(|miss| miss.at == fault.from);
            let at = self.time(fault.from);
            let has_row = rows.iter().any(|(time, text)| {
                *time == at && fault.node.is_none_or(|node| self.names(text, node))
            });
            if !(has_row || is_in_routine || has_other_row || has_missed) {
                mistakes.push(format!("has no row for {:?} at {at}", fault.action));
            }
        }
        mistakes
    }

    fn mistakes(&self, report: &str) -> Vec<String> {
        let mut mistakes =
            [self.omissions(report), self.misplaced_rows(report), self.missing_faults(report)]
                .concat();
        // A command to copy is never wrapped.
        let lines = Vec::from_iter(report.lines().filter(|line| !line.starts_with("  slotscope ")));
        if lines.len() > MAX_LINES || lines.iter().any(|it| it.chars().count() > MAX_COLUMNS) {
            mistakes.push("does not fit the screen".into());
        }
        mistakes
    }
}

fn client_counts(w: &World) -> BTreeMap<HostId, Counts> {
    let counts = |host| Some((host, w.client(host)?.app()?.history.counts));
    w.hosts.ids().filter(|&host| w.hosts[host].is_active()).filter_map(counts).collect()
}

fn has_replica_in_sync(w: &World, master: HostId) -> bool {
    w.servers().any(|(replica, server)| {
        w.followed_by(replica) == Some(master)
            && w.hosts[replica].is_active()
            && server.repl.state == LinkState::Connected
    })
}

/// Returns each node's reply to CLUSTER NODES.
fn node_tables(w: &World) -> Vec<String> {
    let mut copy = w.clone();
    let replies = w.node_hosts().filter_map(|node| copy.ask(node, &["cluster", "nodes"]));
    replies.filter_map(|reply| Some(String::from_utf8_lossy(reply.as_bytes()?).into())).collect()
}

/// Returns the id of the owner of each range of slots.
fn slot_map(table: &str) -> BTreeSet<(&str, &str)> {
    let mut map = BTreeSet::new();
    for line in table.lines() {
        let fields = Vec::from_iter(line.split(' '));
        let ranges = fields.iter().skip(8).filter(|range| !range.starts_with('['));
        map.extend(ranges.map(|&range| (range, fields[0])));
    }
    map
}

/// Returns the addresses that the sentinels give for `mymaster`.
fn named_masters(w: &World) -> BTreeSet<String> {
    let mut copy = w.clone();
    let question = ["sentinel", "get-master-addr-by-name", "mymaster"];
    let replies = w.sentinels().filter_map(|(sentinel, _)| copy.ask(sentinel, &question));
    replies.filter(|reply| !reply.is_error()).map(|reply| format!("{reply:?}")).collect()
}

/// Returns the time and the text of each event. Rows of other tables have more columns, and
/// narration has a full stop.
fn timeline(report: &str) -> Vec<(&str, &str)> {
    let lines = report.lines().filter(|line| !line.ends_with('.'));
    let rows = lines.filter_map(|line| line.trim_start().split_once("  "));
    rows.filter(|(time, text)| time.starts_with(char::is_numeric) && !text.contains("  ")).collect()
}

/// Returns the run and its report. `None` if the deployment does not form.
fn finish(subject: &Subject) -> Option<(FinishedRun, String)> {
    let folder = tempfile::tempdir().expect("a folder");
    let file = subject.file(folder.path());
    let figures = slotscope(&format!("run {file} --budget 0 --format json"), folder.path());
    let figures: Value = serde_json::from_str(&figures).expect("JSON");
    let run = FinishedRun::of(subject, Dur::ms(figures["end_ms"].as_f64()? as u64));
    run.world.formed_at?;
    let mut command = Command::new(optimised());
    command.args(["run", file, "--lang", "en"]).current_dir(folder.path()).env_remove("COLUMNS");
    Some((run, output(&mut command).out))
}

fn assert_complete(subjects: &[Subject]) {
    let judge = |subject: &Subject| {
        let (run, report) = finish(subject)?;
        let mistakes = run.mistakes(&report).join(", ");
        (!mistakes.is_empty()).then(|| format!("{} {mistakes}:\n{report}", subject.name))
    };
    let mistakes: Vec<String> = subjects.par_iter().filter_map(judge).collect();
    no_mistakes("These reports are wrong about the end or the times of their runs:", &mistakes);
}

#[test]
fn the_judge_notices_omissions_and_merged_faults() {
    let text = "title = 't'
        end = '4s'
        replication = { replicas = 3, config.min-replicas-to-write = 1 }
        client = [{ kind = 'app', name = 'web', rate = 10 }]
        step = [
            { at = '1s', do.command = { node = 'n4', run = 'REPLICAOF NO ONE' } },
            { at = '1s', do.command = { node = 'n1', run = 'REPLICAOF {n2.ip} 1' } },
            { at = '2s', do.kill = 'n2' },
            { at = '3s', do.kill = 'n3' },
        ]";
    let (run, report) = finish(&Subject::of_text("t".into(), text)).expect("a deployment");
    assert_eq!(run.mistakes(&report), [""; 0], "{report}");
    let wrong = "  2 s  n2 and n3 are killed\n\nAt the end, the deployment is healthy.";
    let mistakes = run.mistakes(wrong).join("\n");
    for part in
        ["down\" about [\"n3", "follow\" about [\"n1", "[\"n4", "[\"web", "at 2 s", "at 3 s"]
    {
        assert!(mistakes.contains(part), "{part} is not in:\n{mistakes}");
    }
}

#[track_caller]
fn assert_report_has(text: &str, parts: &[&str]) {
    let (run, report) = finish(&Subject::of_text("t".into(), text)).expect("a deployment");
    assert_eq!(run.mistakes(&report), [""; 0], "{report}");
    let words = Vec::from_iter(report.split_whitespace()).join(" ");
    for part in parts {
        assert!(words.contains(part), "{part} is not in:\n{report}");
    }
}

#[test]
fn a_client_that_stays_on_a_replica_is_named_at_the_end() {
    let text = "title = 't'
        end = '8s'
        replication.replicas = 1
        step = [{ at = '2s', do.command = { node = 'n1', run = 'FAILOVER' } }]
        [[client]]
        kind = 'app'
        name = 'web'
        library = 'ioredis'
        rate = 10
        endpoint = { moves-after = '1s', closes-connections = false }";
    assert_report_has(text, &["servers accept writes, but writes from web get READONLY."]);
}

#[test]
fn a_repeated_step_is_one_event_that_hides_no_other_fault() {
    let text = "title = 't'
        end = '20s'
        replication.replicas = 2
        step = [
            { at = '1s', do.kill = 'n2', for = '1s', times = 9, every = '2s' },
            { at = '4s', do.restart = { node = 'n3', disk = 'empty' } },
        ]";
    assert_report_has(
        text,
        &[
            "1 s n2 is killed (repetition 1 of 9)",
            "4 s n3 is killed",
            "n3 starts with an empty disk",
        ],
    );
}

#[test]
fn a_few_random_reports_tell_all_that_is_wrong_at_the_end() {
    assert_complete(&Vec::from_iter((0..sweep::choose(2, 20)).map(Subject::random)));
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_random_reports_tell_all_that_is_wrong_at_the_end() {
    assert_complete(&Vec::from_iter((0..RANDOM_CASES).map(Subject::random)));
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_built_in_reports_tell_all_that_is_wrong_at_the_end() {
    assert_complete(&Subject::built_in());
}
