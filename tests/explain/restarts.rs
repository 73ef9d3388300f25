//! No advice empties a shard. These tests break many deployments, do what the output says in the
//! simulator, and compare the keys before and after.

use std::collections::BTreeSet;
use std::path::Path;

use slotscope::base::Dur;
use slotscope::scenario;
use slotscope::slot::key_slot;
use slotscope::trace::{HostId, Level};
use slotscope::world::{World, plan::Action};

use crate::support::program::{output, program};

const RULE: &str = "A master that restarts before it has been replaced is still the master, and \
                    its replicas copy what it loaded";

type Steps = &'static [(&'static str, &'static str)];
type Keys = BTreeSet<Vec<u8>>;

const CLUSTER: &str = "[cluster]\nform = \"nodes.conf\"\nips = \"10.0.0.N\"";
const TWO_REPLICAS: &str =
    "[cluster]\nform = \"nodes.conf\"\nips = \"10.0.0.N\"\nreplicas-per-master = 2";
const PLAIN: &str = "[replication]\nreplicas = 2\nips = \"10.0.0.N\"";
const SENTINEL: &str = "[sentinel]\ndown-after-milliseconds = 1000\nfailover-timeout = 3000\n\
                        ips = \"10.0.1.N\"\n[replication]\nreplicas = 2\nips = \"10.0.0.N\"";
const CHAIN: &str = "[replication]\nreplicas = 3\nchain = true\nips = \"10.0.0.N\"";
const SENTINEL_CHAIN: &str = "[sentinel]\ndown-after-milliseconds = 1000\n\
                              failover-timeout = 3000\nips = \"10.0.1.N\"\n\
                              [replication]\nreplicas = 3\nchain = true\nips = \"10.0.0.N\"";

/// What the nodes keep on disk.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Disk {
    Nothing,
    /// n1 saves a snapshot a second before anything fails.
    OldSnapshot,
    AppendOnly,
    /// Only n1 has no append-only file.
    ReplicasOnly,
}

fn scenario_text(deployment: &str, disk: Disk, steps: &[(&str, &str)]) -> String {
    let has_aof = matches!(disk, Disk::AppendOnly | Disk::ReplicasOnly);
    let mut text = format!(
        "title = \"t\"\nend = \"10s\"\n{deployment}\nconfig = {{ cluster-node-timeout = 1000, \
         repl-diskless-sync-delay = 0, loglevel = \"notice\", save = \"\", appendonly = \"{}\" }}\n\
         [[client]]\nname = \"app\"\nkind = \"app\"\nrate = 30\nkeys = 2000\n",
        if has_aof { "yes" } else { "no" }
    );
    match disk {
        Disk::OldSnapshot => {
            text += "[[step]]\nat = \"1s\"\ndo.command = { node = \"n1\", run = \"SAVE\" }\n";
        }
        Disk::ReplicasOnly => text += "[[node]]\nname = \"n1\"\nconfig = { appendonly = \"no\" }\n",
        Disk::Nothing | Disk::AppendOnly => {}
    }
    for (at, action) in steps {
        text += &format!("[[step]]\nat = \"{at}\"\ndo.{action}\n");
    }
    text
}

/// Returns the output of `explain`.
fn explained(deployment: &str, disk: Disk, steps: &[(&str, &str)]) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    let text = scenario_text(deployment, disk, steps);
    std::fs::write(folder.path().join("s.toml"), text).expect("written");
    output(program(["explain", "s.toml", "-v"]).current_dir(folder.path())).out
}

/// Returns the lines of advice without their labels.
fn advice(report: &str) -> Vec<&str> {
    let labels = ["what helps: ", "then: ", "Next: ", "Then: "];
    let step = |line| labels.iter().find_map(|label| str::strip_prefix(str::trim(line), label));
    report.lines().filter_map(step).collect()
}

/// Panics if the report suggests a start before it has stated the rule.
#[track_caller]
fn warns_first(report: &str) {
    let before = report.split(RULE).next().unwrap_or_default();
    for step in advice(before) {
        assert!(!step.contains("start "), "`{step}` comes without a warning:\n{report}");
    }
}

/// Returns the nodes that a text mentions, by name or address.
fn mentioned(w: &World, text: &str) -> Vec<String> {
    let words: Vec<&str> = text.split([' ', ',']).map(|word| word.trim_end_matches('.')).collect();
    let nodes = w.plan.nodes.iter();
    let nodes =
        nodes.filter(|n| words.contains(&&*n.name) || words.contains(&&*n.addr().to_string()));
    nodes.map(|n| n.name.clone()).collect()
}

/// Applies an action to each node, then waits for as long as an operator needs for the next step.
fn act(w: &mut World, nodes: &[String], action: impl Fn(String) -> Action) {
    for node in nodes {
        w.act(&action(node.clone()));
    }
    w.run_for(Dur::ms(1500));
}

fn start(node: String) -> Action {
    Action::Start { node, wipe: false }
}

fn send(w: &mut World, nodes: &[String], command: &str) {
    let words: Vec<String> = command.split(' ').map(String::from).collect();
    act(w, nodes, |node| Action::Command { node, words: words.clone() });
}

/// Does what the first sentence of a step says.
fn follow(w: &mut World, step: &str) {
    let sentence = step.split(". ").next().unwrap_or(step);
    let mut nodes = mentioned(w, sentence);
    let (verb, rest) = sentence.split_once(' ').expect("a sentence");
    match verb {
        "run" if rest.contains("every sentinel") => {
            let sentinels = w.plan.nodes.iter().filter(|n| n.sentinel.is_some());
            nodes = sentinels.map(|n| n.name.clone()).collect();
            act(w, &nodes, start);
            let (commands, _) = rest.split_once(" on ").expect("where to run them");
            for command in commands.split(" and ") {
                send(w, &nodes, command);
            }
        }
        "run" => {
            for part in rest.split(", and ") {
                let (command, on) = part.split_once(" on ").expect("where to run it");
                send(w, &mentioned(w, on), command);
            }
            w.run_for(Dur::secs(2));
        }
        "start" => {
            if rest.starts_with("the nodes") {
                // Only this advice is left when it comes up, and it is the same for all of them.
                nodes = w.plan.nodes.iter().map(|n| n.name.clone()).collect();
            }
            act(w, &nodes, start);
            if let Some((_, setting)) = rest.split_once('`') {
                send(w, &nodes, setting.trim_end_matches(['`', '.']));
            }
        }
        "once" => {
            let (_, command) = rest.split_once(", run ").expect("a command");
            act(w, &nodes, start);
            send(w, &nodes, command.trim_end_matches(" there, too"));
        }
        "stop" => act(w, &nodes[..1], |node| Action::Kill { node }),
        "resume" => act(w, &nodes, |node| Action::Resume { node }),
        "connect" if rest.starts_with("the clients") => {}
        "connect" => act(w, &nodes, |_| Action::Heal { from: vec![], to: vec![] }),
        "wait" => w.run_for(Dur::secs(5)),
        "check" | "restore" => {}
        _ => panic!("cannot follow `{step}`"),
    }
}

fn keys_of(w: &World, host: HostId) -> Keys {
    w.server(host).iter().flat_map(|s| s.db.iter()).map(|(key, _)| key.to_vec()).collect()
}

/// Returns the keys in the memory of all servers.
fn all_keys(w: &World) -> Keys {
    w.node_hosts().flat_map(|host| keys_of(w, host)).collect()
}

/// Returns the keys that clients can get from a master.
fn served_keys(w: &World) -> Keys {
    let mut served = Keys::new();
    for (host, _) in w.servers().filter(|(_, s)| !s.repl.is_replica()) {
        let is_own = |key: &Vec<u8>| w.claimed(host).is_none_or(|own| own.contains(key_slot(key)));
        served.extend(keys_of(w, host).into_iter().filter(is_own));
    }
    served
}

/// Returns how many of the keys are not served after the steps.
fn missing_after(w: &World, steps: &[&str], keys: &Keys) -> usize {
    let mut w = w.clone();
    for step in steps {
        follow(&mut w, step);
    }
    w.run_for(Dur::secs(4));
    keys.difference(&served_keys(&w)).count()
}

/// Checks all advice about one broken deployment. Returns whether starting n1 would have lost keys.
fn check(deployment: &str, disk: Disk, steps: &[(&str, &str)]) -> bool {
    let text = scenario_text(deployment, disk, steps);
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("s.toml"), &text).expect("written");
    let report = |args: &[&str]| {
        let output = output(program(args).current_dir(folder.path()));
        assert!(output.code < Some(2), "{}\n{text}", output.text());
        warns_first(&output.out);
        output.out
    };
    let explained = report(&["explain", "s.toml", "-v"]);
    let run = report(&["run", "s.toml", "-v", "--log", "logs"]);
    report(&["ingest", "--brief", "--node-timeout", "1000", "logs"]);
    assert!(!advice(&explained).is_empty(), "{text}\n{explained}");
    assert!(deployment.contains("[sentinel]") || advice(&run) == advice(&explained), "{run}");

    let scenario = scenario::parse("s", &text, Path::new("")).expect("a scenario");
    let mut w = World::new(scenario.plan, scenario.seed, Level::Headline);
    assert!(w.run_until_formed());
    let formed = w.now();
    w.run_until(formed + Dur::ms(1800));
    let early = all_keys(&w);
    let saved_by_n1 = keys_of(&w, w.host("n1").expect("a node"));
    w.run_until(formed + Dur::secs(10));
    w.stop_client(w.host("app").expect("the client"));
    let in_memory = all_keys(&w);
    let mut keys = in_memory.clone();
    let n1_saved = steps.iter().any(|(_, action)| action.contains("SHUTDOWN SAVE"));
    if n1_saved || matches!(disk, Disk::AppendOnly | Disk::ReplicasOnly) {
        // Without an append-only file, only the files of n1 have keys.
        let is_saved = |key: &Vec<u8>| disk != Disk::Nothing || saved_by_n1.contains(key);
        keys.extend(early.into_iter().filter(is_saved));
    }
    // The advice for one shard must not depend on that for the next.
    let mut steps = advice(&explained);
    steps.sort_by_key(|step| step.starts_with("start the nodes"));
    assert_eq!(missing_after(&w, &steps, &keys), 0, "{text}\n{explained}");

    // From a paste, the advice applies once the operator has found the masters to be down.
    let are_dead = !n1_saved && w.net.cuts.is_empty() && w.hosts.iter().all(|host| !host.paused);
    let n3 = w.host("n3").expect("a node");
    if deployment == CLUSTER && disk == Disk::Nothing && are_dead && w.server(n3).is_some() {
        let nodes = w.ask(n3, &["CLUSTER", "NODES"]).expect("a reply");
        std::fs::write(folder.path().join("nodes"), nodes.as_bytes().expect("a text"))
            .expect("written");
        let judged =
            report(&["what-if", "--single", "--trials", "1", "--node-timeout", "1000", "nodes"]);
        assert_eq!(missing_after(&w, &advice(&judged), &in_memory), 0, "{text}\n{judged}");
    }
    // The obvious repair.
    let dead = w.node_hosts().filter(|&host| w.server(host).is_none());
    let mut dead: Vec<&str> = dead.map(|host| w.names.host_name(host)).collect();
    if n1_saved {
        // n1 was replaced, so the obvious node to start is its successor.
        dead.retain(|name| *name != "n1");
    }
    disk == Disk::Nothing && missing_after(&w, &[&format!("start {}", dead.join(" "))], &keys) > 0
}

fn check_all(deployment: &str, faults: &[Steps]) {
    let mut at_risk = 0;
    for disk in [Disk::Nothing, Disk::OldSnapshot, Disk::AppendOnly, Disk::ReplicasOnly] {
        for steps in faults {
            at_risk += usize::from(check(deployment, disk, steps));
        }
    }
    assert!(at_risk > 0, "starting the nodes was never harmful, so this test shows nothing");
}

#[test]
fn advice_keeps_the_data_of_a_cluster() {
    check_all(
        CLUSTER,
        &[
            &[("2s", r#"kill = ["n1", "n2"]"#)],
            &[("2s", r#"crash = ["n1", "n2", "n3"]"#)],
            &[("2s", r#"kill = ["n1", "n4"]"#)],
            &[("2s", r#"kill = "all""#)],
            &[("2s", r#"pause = ["n1", "n2"]"#)],
            &[("2s", r#"pause = "n4""#), ("2s", r#"kill = "n1""#)],
            &[("2s", r#"cut = { from = "n4", to = ["n2", "n3"] }"#), ("2s", r#"kill = "n1""#)],
        ],
    );
}

#[test]
fn advice_promotes_the_replica_with_the_most_data() {
    const STALE: Steps =
        &[("1.2s", r#"cut = { from = "n1", to = "n4" }"#), ("3s", r#"kill = ["n1", "n2"]"#)];
    const EMPTY: Steps = &[("2s", r#"kill = ["n1", "n2", "n4"]"#), ("3s", r#"start = "n4""#)];
    check_all(TWO_REPLICAS, &[STALE, EMPTY]);
}

#[test]
fn advice_keeps_the_data_of_a_master_with_sentinels() {
    check_all(
        SENTINEL,
        &[
            &[("2s", r#"kill = ["n1", "s1", "s2"]"#)],
            &[("2s", r#"kill = ["n1", "s1", "s2", "s3"]"#)],
            &[("2s", r#"kill = ["n1", "n2", "n3"]"#)],
            &[("2s", r#"kill = ["s1", "s2"]"#), ("2s", r#"pause = "n1""#)],
            &[("2s", r#"kill = ["n1", "n2", "s1", "s2"]"#), ("3s", r#"start = "n2""#)],
        ],
    );
}

#[test]
fn advice_keeps_the_data_of_a_plain_master() {
    check_all(
        PLAIN,
        &[
            &[("2s", r#"kill = "n1""#)],
            &[("2s", r#"stop = "n1""#)],
            &[("2s", r#"crash = "n1""#)],
            &[("2s", r#"kill = "all""#)],
            &[("1.2s", r#"cut = { from = "n1", to = "n2" }"#), ("3s", r#"kill = "n1""#)],
        ],
    );
}

#[test]
fn advice_keeps_the_data_at_the_end_of_a_chain() {
    const TWO: Steps = &[("2s", r#"kill = ["n1", "n2"]"#)];
    check_all(CHAIN, &[TWO, &[("2s", r#"kill = ["n1", "n2", "n3"]"#)]]);
    check_all(SENTINEL_CHAIN, &[TWO]);
}

const SAVE_AND_STOP: (&str, &str) = ("2s", r#"command = { node = "n1", run = "SHUTDOWN SAVE" }"#);

#[test]
fn advice_keeps_the_data_of_a_former_master() {
    const SUCCESSOR: Steps = &[SAVE_AND_STOP, ("7s", r#"kill = "n4""#)];
    check_all(CLUSTER, &[SUCCESSOR]);
    check(
        CLUSTER,
        Disk::Nothing,
        &[SAVE_AND_STOP, ("7s", r#"kill = "n4""#), ("8s", r#"kill = "all""#)],
    );
    check(&format!("{CLUSTER}\nversion = \"valkey-9.1\""), Disk::Nothing, SUCCESSOR);
    check_all(SENTINEL, &[&[SAVE_AND_STOP, ("7s", r#"kill = ["n2", "n3"]"#)]]);
    for steps in [
        &[("2s", r#"pause = "n1""#), ("7s", r#"kill = "n4""#)],
        &[("2s", r#"cut = { from = "n1" }"#), ("7s", r#"kill = "n4""#)],
    ] {
        check(CLUSTER, Disk::Nothing, steps);
    }
}

#[test]
fn a_former_master_with_lost_writes_does_not_replace_newer_files() {
    let steps = &[
        ("1s", r#"cut = { from = "n1", to = "n4" }"#),
        ("2s", r#"kill = "n1""#),
        ("8s", r#"kill = "n4""#),
    ];
    let report = explained(CLUSTER, Disk::AppendOnly, steps);
    assert!(report.contains("has older writes that they lack"), "{report}");
    assert!(advice(&report)[0].starts_with("start n4 again"), "{report}");
}

#[test]
fn a_sentinel_is_not_asked_to_promote_a_stale_replica() {
    const PREFER_N2: (&str, &str) =
        ("0.1s", r#"command = { node = "n2", run = "CONFIG SET replica-priority 1" }"#);
    const CUT_N2: (&str, &str) = ("1s", r#"cut = { from = "n1", to = "n2" }"#);
    const KILL: (&str, &str) = ("3s", r#"kill = ["n1", "s1", "s2"]"#);
    check(SENTINEL, Disk::Nothing, &[PREFER_N2, CUT_N2, KILL]);
    // With equal priorities, the sentinel selects by offset.
    let report = explained(SENTINEL, Disk::Nothing, &[CUT_N2, KILL]);
    assert!(advice(&report)[0].starts_with("run SENTINEL FAILOVER"), "{report}");
    check(SENTINEL, Disk::Nothing, &[CUT_N2, KILL]);
}

#[test]
fn a_failover_in_progress_is_not_reported_as_stuck() {
    let mut unconfirmed = 0;
    let mut confirmed = 0;
    for at in ["8.4s", "8.8s", "9.6s", "9.9s"] {
        let steps = [
            ("0.1s", r#"command = { node = "s3", run = "SENTINEL DEBUG INFO-PERIOD 1000" }"#),
            ("7s", r#"kill = ["n1", "s1", "s2"]"#),
            (at, r#"command = { node = "s3", run = "SENTINEL FAILOVER mymaster" }"#),
        ];
        let report = explained(SENTINEL, Disk::Nothing, &steps);
        assert!(!report.contains("what helps"), "{report}");
        if report.contains("not over when the run ended") {
            let is_confirmed = report.contains("  promotion  ");
            confirmed += usize::from(is_confirmed);
            unconfirmed += usize::from(!is_confirmed);
        }
    }
    assert!(confirmed > 0 && unconfirmed > 0, "the runs must end in both parts of the failover");
}

#[test]
fn an_emptied_master_that_is_never_marked_as_failed_gets_advice() {
    let steps = [("2s", r#"restart = { node = "n1", disk = "empty" }"#)];
    let report = explained(CLUSTER, Disk::Nothing, &steps);
    assert!(report.contains("n1 is marked noaddr"), "{report}");
    assert!(report.contains("no node of its shard has any data"), "{report}");
    assert!(report.contains("CLUSTER FAILOVER FORCE on n4"), "{report}");
    assert!(!report.contains("a later `end`"), "{report}");
}

#[test]
fn a_replica_is_not_started_beside_an_emptied_master() {
    let steps = &[("2s", r#"kill = ["n1", "n4"]"#), ("5s", r#"start-empty = "n1""#)];
    let report = explained(CLUSTER, Disk::AppendOnly, steps);
    assert!(advice(&report)[0].starts_with("stop n1"), "{report}");
    check(CLUSTER, Disk::AppendOnly, steps);
}

#[test]
fn a_master_with_current_files_is_started() {
    for (disk, first) in [(Disk::AppendOnly, "start n1"), (Disk::OldSnapshot, "run REPLICAOF")] {
        let report = explained(PLAIN, disk, &[("2s", r#"kill = "n1""#)]);
        assert!(advice(&report)[0].starts_with(first), "{report}");
    }
}
