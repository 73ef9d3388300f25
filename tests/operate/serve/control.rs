//! The control port replies OK only to what it has done.

use super::{Served, buffers::RawClient};
use crate::support::program::{output, program};

/// Sends each line, and checks the start of its reply.
#[track_caller]
fn check(served: &Served, dialogue: &[(&str, &str)]) {
    let mut control = RawClient::connect(served.control);
    for (line, expected) in dialogue {
        let reply = control.ask(line);
        assert!(reply.starts_with(expected), "{line}: {reply}");
    }
}

#[test]
fn typos_get_a_suggestion_in_every_state() {
    let served = Served::start(&["--speed", "stop"]);
    for fault in ["busy n1 10s", "pause n1", "kill n1", "power-loss n1", "start n1"] {
        check(
            &served,
            &[
                (fault, "+OK"),
                ("strat n1", "-ERR Unknown command `strat`. Did you mean `start`?"),
                ("nodse", "-ERR Unknown command `nodse`. Did you mean `nodes`?"),
                ("status", "-ERR Unknown command `status`."),
                ("n1> FLUSHAL", "-ERR Unknown command `FLUSHAL`. Did you mean `FLUSHALL`?"),
                ("cluster nodse", "-ERR Unknown command `cluster nodse`. Did you mean `CLUSTER N"),
                ("kill", "-ERR usage: kill NODE..."),
                ("kill n9", "-ERR No node is named `n9`"),
                ("client pause 1000", "-ERR this is the control port"),
                ("select 3", "-ERR this is the control port"),
            ],
        );
    }
}

#[test]
fn faults_that_do_nothing_say_so() {
    let served = Served::start(&["--sentinels", "1", "--speed", "stop"]);
    check(
        &served,
        &[
            ("start n1", "+n1 is already running."),
            ("start-empty n1", "-ERR n1 is running."),
            ("resume n1", "+n1 is not paused."),
            ("heal", "+There is no cut to heal."),
            ("cut n1 from n1", "-ERR There is no link"),
            ("cut n1 from n2 from n3", "-ERR No node is named `from`"),
            ("cut outside from n2", "+OK"),
            ("heal n1", "+There is no cut to heal."),
            ("heal n2", "+OK"),
            ("free-disk n1", "+The disk of n1 is not full."),
            ("error s1 PING LOADING", "-ERR s1 is a sentinel"),
            ("pause n1", "+OK"),
            ("pause n1", "+n1 is already paused."),
            ("start n1", "-ERR n1 is paused."),
            ("kill n1", "+OK"),
            ("stop n1", "+n1 is already down."),
            ("busy n1 1s", "-ERR n1 is not running."),
            ("error n1 GET LOADING", "-ERR n1 is not running."),
            ("resume n1", "-ERR n1 is not running."),
            // An error leaves all nodes as they were. A fault that is not needed stops no other.
            ("pause n2 n1", "-ERR n1 is not running."),
            ("n2> PING", "+PONG"),
            ("kill n1 n2", "+n1 is already down."),
            ("n2> PING", "-ERR n2 is not running."),
            // A process that is still starting is killed, too.
            ("start n1", "+OK"),
            ("kill n1", "+OK"),
            ("step 1s", "+OK"),
            ("n1> PING", "-ERR n1 is not running."),
        ],
    );
}

#[test]
fn a_command_for_a_node_gets_its_own_reply_or_an_error() {
    let served = Served::start(&["--masters", "1", "--speed", "stop"]);
    check(
        &served,
        &[
            ("busy n1 100ms", "+OK"),
            ("INCR count", ":1"),
            ("BLPOP queue 0", "-ERR n1 has not replied"),
            ("RPUSH queue job", ":1"),
            ("pause n1", "+OK"),
            ("INCR count", "-ERR n1 is paused."),
            ("resume n1", "+OK"),
            ("INCR count", ":2"),
            ("redis-cli --cluster check n1", "+redis-cli has started."),
            ("SHUTDOWN NOSAVE", "+OK"),
            ("INCR count", "-ERR n1 is not running."),
        ],
    );
    let mut control = served.connect(served.control).expect("it answers");
    let binary = vec![0xff_u8, 0xfe];
    assert_eq!(redis::cmd("ECHO").arg(&binary).query(&mut control), Ok(binary.clone()));
    let refused = redis::cmd("GET").arg(&binary).exec(&mut control).expect_err("it is not UTF-8");
    assert!(refused.to_string().contains("must be UTF-8"), "{refused}");
}

/// Sends a line whose reply is the name of a node, and returns that name.
#[track_caller]
fn ask_for_node(served: &Served, line: &str) -> String {
    let mut control = RawClient::connect(served.control);
    assert_eq!(control.ask(line), "$2", "{line}");
    control.line()
}

#[test]
fn waits_for_each_failover_once() {
    let served = Served::start(&["--speed", "stop", "--config", "cluster-node-timeout=2000"]);
    assert_eq!(ask_for_node(&served, "master-of hello"), "n1");
    check(&served, &[("master-of", "-ERR a cluster needs a key"), ("kill n1", "+OK")]);
    assert_eq!(ask_for_node(&served, "master-of hello"), "n1", "it has not been replaced yet");
    check(&served, &[("wait-for-failover 1s", "-ERR no failover")]);
    let new_master = ask_for_node(&served, "wait-for-failover");
    assert_ne!(new_master, "n1");
    assert_eq!(ask_for_node(&served, "master-of hello"), new_master);
    check(&served, &[("n2> SET c 1", "+OK"), ("wait-for-failover 10s", "-ERR no failover")]);
}

#[test]
fn two_masters_without_sentinels_own_no_key() {
    let served = Served::start(&["--masters", "1", "--replicas", "1", "--speed", "stop"]);
    check(&served, &[("n2> REPLICAOF NO ONE", "+OK"), ("master-of", "-ERR cannot tell")]);
}

#[test]
fn sentinels_with_two_masters_name_neither() {
    let served = Served::start(&["--sentinels", "3", "--speed", "stop"]);
    assert_eq!(ask_for_node(&served, "master-of"), "n1");
    let monitor = "s1> SENTINEL MONITOR other 127.0.0.9 6379 2";
    check(&served, &[(monitor, "+OK"), ("master-of", "-ERR cannot tell")]);
}

#[test]
fn a_typed_fault_outlasts_a_fault_of_the_scenario() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("s.toml");
    let scenario = r#"
title = "Three nodes fail for a while"
[cluster]
form = "settled"
[[step]]
at = "1s"
do.kill = ["n1", "n2"]
for = "2s"
[[step]]
at = "1s"
do.pause = "n3"
for = "2s"
"#;
    std::fs::write(&file, scenario).expect("a file");
    let served = Served::start(&[file.to_str().expect("UTF-8"), "--speed", "stop"]);
    check(
        &served,
        &[
            ("step 2s", "+OK"),
            ("kill n1", "+OK"),
            ("kill n1", "+n1 is already down."),
            ("pause n3", "+OK"),
            ("step 3s", "+OK"),
            ("n1> PING", "-ERR n1 is not running."),
            ("n2> PING", "+PONG"),
            ("n3> PING", "-ERR n3 is paused."),
        ],
    );
}

#[test]
fn a_cut_is_saved_before_any_client_has_connected() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("saved.toml");
    let served = Served::start(&["--speed", "stop"]);
    let save = format!("save {}", file.display());
    check(&served, &[("cut n1", "+OK"), ("step 25s", "+OK"), (&save, "+OK")]);
    output(program(["run"]).arg(&file)).has(&["replaced n1"]);
}
