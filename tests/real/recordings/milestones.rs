//! The order of the important log lines, compared with recordings: two replicas of one master (S2),
//! the three forms of CLUSTER FAILOVER (S4), and a majority that returns (S5).

use std::collections::BTreeMap;

use slotscope::base::Dur;
use slotscope::trace::{HostId, Level};
use slotscope::world::World;
use slotscope::world::plan::Action;

use super::worlds::{cluster, kill, logs_since, run, start};

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/oracle");

/// Maps a part of a log line to its event.
type Milestones = [(&'static str, &'static str)];
/// The distinct orders of events that the nodes of each role have logged.
type OrdersByRole = BTreeMap<&'static str, Vec<Vec<&'static str>>>;

/// Which node declares FAIL depends on chance.
const ELECTION: [(&str, &str); 16] = [
    ("as failing (quorum reached)", "FAIL"),
    ("FAIL message received", "FAIL"),
    ("Cluster state changed: fail", "state fail"),
    ("Cluster state changed: ok", "state ok"),
    ("Manual failover user request accepted", "asked for"),
    ("Forced failover user request accepted", "forced"),
    ("Taking over the master", "taken over"),
    ("Manual failover requested by replica", "writes stop"),
    ("Received replication offset", "offset known"),
    ("All master replication stream processed", "caught up"),
    ("Start of election delayed", "scheduled"),
    ("Starting a failover election", "election"),
    ("Failover auth granted", "vote"),
    ("Failover election won", "won"),
    ("configEpoch set to", "epoch"),
    ("Configuration change detected", "demoted"),
];
const RESYNC: [(&str, &str); 5] = [
    ("Setting secondary replication ID", "new history"),
    ("Before turning into a replica", "own history kept"),
    ("Trying a partial resynchronization", "asks"),
    ("Successful partial resynchronization", "continues"),
    ("Full resync from master", "starts anew"),
];

fn milestones(log: &str, kinds: &[&Milestones]) -> Vec<&'static str> {
    let kinds = kinds.concat();
    let name =
        |line: &str| kinds.iter().find(|(words, _)| line.contains(words)).map(|(_, event)| *event);
    let mut all: Vec<&str> = log.lines().filter_map(name).collect();
    // If the cron runs in the turn that reads the FAIL message, the election is scheduled before
    // the state is updated.
    for i in 1..all.len() {
        if (all[i - 1], all[i]) == ("scheduled", "state fail") {
            all.swap(i - 1, i);
        }
    }
    all
}

/// Returns the logs of a recorded trial, n1 first.
fn recorded(folder: &str) -> Vec<String> {
    let read = |name: String| std::fs::read_to_string(format!("{FIXTURES}/{folder}/{name}")).ok();
    let logs: Vec<String> = (1..).map_while(|i| read(format!("n{i}.log"))).collect();
    assert!(logs.len() >= 6, "{folder}");
    logs
}

/// Returns a cluster three seconds after it formed.
fn formed(replicas: u32, seed: u64) -> World {
    run(cluster(3, replicas, Vec::new()), seed, Level::Debug, Dur::secs(3))
}

fn replica_of(world: &World, master: &str) -> String {
    let id = world.host(master).and_then(|h| world.node_id(h)).expect("it has an id");
    let follows = |h: &HostId| world.bus(*h).is_some_and(|b| b.master_of(b.me()) == Some(id));
    let host = world.node_hosts().find(follows).expect("it has a replica");
    world.names.host_name(host).to_string()
}

/// Returns the role of a node in the failover, judging by its log.
fn part(log: &str) -> &'static str {
    let has = |words: &str| log.contains(words);
    if has("Failover election won") || has("Taking over the master") {
        "winner"
    } else if has("Redis is starting") {
        "returner"
    } else if has("Manual failover requested by") {
        "victim"
    } else if has("Failover auth granted") {
        "voter"
    } else if has("Start of election delayed") {
        "rival"
    } else {
        "other"
    }
}

fn milestones_by_role(logs: &[String], kinds: &[&Milestones]) -> OrdersByRole {
    let mut out: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for log in logs {
        let list: &mut Vec<_> = out.entry(part(log)).or_default();
        let mut got = milestones(log, kinds);
        if part(log) == "victim" {
            // Whether it receives the vote request before it learns about its successor depends on
            // chance.
            got.retain(|m| *m != "vote");
        }
        if !list.contains(&got) {
            list.push(got);
        }
    }
    out
}

fn command(world: &mut World, node: &str, words: &[&str]) {
    world.act(&Action::Command {
        node: node.into(),
        words: words.iter().map(|word| word.to_string()).collect(),
    });
}

#[test]
fn manual_failovers_follow_the_recorded_order() {
    for (variant, words) in
        [("manual", &[][..]), ("force", &["FORCE"]), ("takeover", &["TAKEOVER"])]
    {
        let kinds: &[&[_]] = &[&ELECTION, &RESYNC];
        let want = milestones_by_role(&recorded(&format!("example_S4/{variant}")), kinds);
        assert!(want.contains_key("winner"), "{variant}: {want:?}");
        for seed in 1..=6 {
            let mut world = formed(1, seed);
            let replica = replica_of(&world, "n1");
            let from = world.trace.events.len();
            if variant != "manual" {
                world.act(&kill("n1"));
                world.run_for(Dur::ms(200));
            }
            command(&mut world, &replica, &[&["CLUSTER", "FAILOVER"], words].concat());
            world.run_for(Dur::ms(1200));
            if variant != "manual" {
                world.act(&start("n1"));
                world.run_for(Dur::secs(7));
            }
            let got = milestones_by_role(&logs_since(&world, from), kinds);
            assert_eq!(got, want, "{variant}, seed {seed}");
        }
    }
}

/// The beginning of the winner's recorded log is missing, so the comparison starts with the
/// election.
#[test]
fn an_election_between_two_replicas_follows_the_recorded_order() {
    let kinds: &[&[_]] = &[&ELECTION[2..], &RESYNC];
    let from_election = |mut by: OrdersByRole| {
        for list in by.get_mut("winner").into_iter().flatten() {
            let at = list.iter().position(|m| *m == "election").expect("it stood for election");
            list.drain(..at);
        }
        by
    };
    let want = from_election(milestones_by_role(&recorded("example_S2_nt2000/lag"), kinds));
    assert!(
        ["winner", "rival", "voter", "returner", "other"].iter().all(|p| want.contains_key(p)),
        "{want:?}"
    );
    let mut split = 0;
    for seed in 1..=8 {
        let mut world = formed(2, seed);
        let from = world.trace.events.len();
        world.act(&kill("n1"));
        world.run_for(Dur::ms(5500));
        world.act(&start("n1"));
        world.run_for(Dur::secs(7));
        let logs = logs_since(&world, from);
        // A split vote, which is not what the recording shows.
        if logs.iter().filter(|l| l.contains("Starting a failover election")).count() > 1 {
            split += 1;
            continue;
        }
        assert_eq!(from_election(milestones_by_role(&logs, kinds)), want, "seed {seed}");
    }
    assert!(split < 3, "{split} of 8 elections were split");
}

/// The cluster state goes to ok when the majority returns, then to fail because only now can the
/// dead master be marked FAIL, and back to ok after the promotion.
#[test]
fn a_returning_majority_follows_the_recorded_order() {
    // The middle of the recorded logs is missing, so only their last events are compared.
    let kinds: &[&[_]] = &[&ELECTION];
    let mut want = milestones_by_role(&recorded("example_S5"), kinds);
    want.remove("other");
    for seed in 1..=6 {
        let mut world = formed(1, seed);
        let from = world.trace.events.len();
        world.act(&kill("n1"));
        world.act(&kill("n2"));
        world.run_for(Dur::secs(8));
        world.act(&start("n2"));
        world.run_for(Dur::ms(5500));
        let got = milestones_by_role(&logs_since(&world, from), kinds);
        for (part, recorded) in &want {
            let ends = |have: &Vec<&str>| {
                recorded.iter().any(|r| have.ends_with(&r[r.len().saturating_sub(5)..]))
            };
            let same = got.get(part).is_some_and(|list| list.iter().all(ends));
            assert!(same, "seed {seed}, {part}: {got:?}\n{want:?}");
        }
    }
}
