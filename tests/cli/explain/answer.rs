//! The first lines of `explain`: a true verdict, and what held a failover up.

use super::outages::{SAVED, with_cluster, with_scenario};

const KILL: (&str, &str) = ("5s", "kill = \"n1\"");
const PLAIN: &str = "[replication]\nreplicas = 1\nconfig = { repl-diskless-sync-delay = 0 }";

#[test]
fn names_the_outage_and_its_largest_share() {
    // With this seed, the winner tells the other masters too soon for a phase of its own.
    let args = ["explain", "--set=cluster-node-timeout=5s", "--version=valkey-9.1", "--seed=7"];
    let report = with_cluster(&args, SAVED, &[KILL]);
    assert!(report.out.starts_with("n4 replaced n1. Outage: "), "{}", report.out);
    report.has(&["Detecting the failure took "]);
    report.lacks(&["election delay"]);
    report.lacks(&["chain of causes"]);
    with_cluster(&["explain", "-v"], SAVED, &[KILL]).has(&["chain of causes", "asked for votes"]);
}

#[test]
fn says_what_held_a_failover_up() {
    let steps = [("5s", "kill = [\"n1\", \"n2\"]"), ("15s", "start = \"n2\"")];
    with_cluster(&["explain"], SAVED, &steps).has(&["1 of 3 masters with slots can vote"]);
    let steps = [("2s", "kill = \"n4\""), KILL, ("20s", "start = \"n1\"")];
    with_cluster(&["explain"], SAVED, &steps).has(&[
        "n1 was considered down, but nobody replaced it. It was back after 15 s.",
        "What holds up the failover at 20.0 s:",
    ]);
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
