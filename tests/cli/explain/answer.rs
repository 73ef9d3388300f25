//! The first lines of `explain`: a true verdict, and advice only where it helps.

use super::outages::{SAVED, with_cluster, with_scenario};
use crate::support::program::{output, program};

const KILL: (&str, &str) = ("5s", "kill = \"n1\"");
const PLAIN: &str = "[replication]\nreplicas = 1\nconfig = { repl-diskless-sync-delay = 0 }";

#[test]
fn names_the_outage_its_largest_share_and_the_setting_behind_it() {
    let args = ["explain", "--set", "cluster-node-timeout=5s", "--version", "valkey-9.1"];
    let report = with_cluster(&args, SAVED, &[KILL]);
    assert!(report.out.starts_with("n4 replaced n1. Outage: "), "{}", report.out);
    report.has(&[
        "Detecting the failure took ",
        "lower cluster-node-timeout (now 5 s):\n  slotscope lab budget ",
        " --version valkey-9.1\n",
    ]);
    report.lacks(&["chain of causes"]);
    with_cluster(&["explain", "-v"], SAVED, &[KILL]).has(&["chain of causes", "asked for votes"]);
}

#[test]
fn a_lower_timeout_is_not_advised_if_something_else_took_the_time() {
    let steps = [("5s", "kill = [\"n1\", \"n2\"]"), ("15s", "start = \"n2\"")];
    let report = with_cluster(&["explain"], SAVED, &steps);
    report.has(&["1 of 3 masters with slots can vote", "n2 restarted without being replaced"]);
    report.lacks(&["To shorten"]);
    let report = output(&mut program(["explain", "needless-second-failover"]));
    report.has(&["2 failovers.", "Unnecessary failover"]);
    report.lacks(&["To shorten"]);
}

#[test]
fn runs_without_a_failover_have_a_verdict() {
    let verdict = |steps: &[(&str, &str)]| with_cluster(&["explain", "-q"], SAVED, steps).out;
    assert_eq!(verdict(&[("5s", "kill = \"n4\"")]), "No failover took place.\n");
    let back = verdict(&[KILL, ("6s", "start = \"n1\"")]);
    assert_eq!(back, "No failover took place: n1 was back after 1 s. Outage: 3.03 s.\n");
    let steps = [("4s", "kill = \"n4\""), ("5s", "pause = \"n1\""), ("12s", "resume = \"n1\"")];
    let paused = verdict(&steps);
    assert!(
        paused.starts_with("n1 was considered down, but was not replaced. Outage: 7"),
        "{paused}"
    );
    let failover = ("5.1s", "command = { node = \"n4\", run = \"CLUSTER FAILOVER\" }");
    let steps = [("5s", "cut = { from = \"n1\", to = \"n4\" }"), failover];
    with_cluster(&["explain"], SAVED, &steps).has(&["CLUSTER FAILOVER on n4 timed out"]);
}

#[test]
fn a_promotion_by_hand_replaces_a_plain_master() {
    let promote = ("8s", "command = { node = \"n2\", run = \"REPLICAOF NO ONE\" }");
    let report = with_scenario(&["explain"], PLAIN, &[KILL, promote]);
    report.has(&["n2 replaced n1 by command. Outage: 3 s. Waiting for the command took 100%"]);
    report.lacks(&["nobody replaced"]);
    with_scenario(&["explain"], PLAIN, &[promote])
        .has(&["No failover took place.", "a command made n2 a master while n1 was running"]);
    with_scenario(&["explain"], PLAIN, &[KILL, promote, ("9s", "kill = \"n2\"")])
        .has(&["n2 replaced n1 by command.", "n2 failed and was not replaced."]);
}
