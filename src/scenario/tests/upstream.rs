//! Behaviour that the test suites of Redis and Valkey rely on.

use std::path::Path;

use crate::parse;
use engine::trace::Level;

const SENTINELS: &str = r"
[sentinel]
sentinels = 3
[replication]
";

/// Sends each command at its second, and checks that the reply contains the text.
fn assert_replies(deployment: &str, commands: &[(u32, &str, &str, &str)]) {
    let mut text = format!("title = 't'\n{deployment}\n");
    for (second, node, command, reply) in commands {
        text += &format!(
            r"
[[step]]
at = '{second}s'
do.command = {{ node = '{node}', run = '{command}' }}
[[step]]
at = '{second}500ms'
expect.reply = {{ node = '{node}', contains = '{reply}' }}
"
        );
    }
    let scenario = parse("t", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
    let verdicts = scenario.run(1, Level::Headline).verdicts;
    assert_eq!(verdicts.len(), commands.len());
    for (verdict, command) in verdicts.iter().zip(commands) {
        assert!(verdict.ok, "{command:?}: {verdict:?}");
    }
}

#[test]
fn only_valkey_calls_a_master_primary() {
    let address = "SENTINEL GET-PRIMARY-ADDR-BY-NAME mymaster";
    let period = "SENTINEL SET mymaster primary-reboot-down-after-period 5000";
    assert_replies(
        &format!("{SENTINELS}version = 'valkey-8.0'"),
        &[
            (1, "s1", address, "7000"),
            (2, "s1", "SENTINEL PRIMARIES", "mymaster"),
            (3, "s1", period, "OK"),
        ],
    );
    assert_replies(
        &format!("{SENTINELS}version = 'redis-8.0'"),
        &[(1, "s1", address, "unknown subcommand"), (2, "s1", period, "Unknown option")],
    );
}

#[test]
fn sentinel_config_sets_all_options_or_none() {
    let several = "SENTINEL CONFIG SET loglevel warning announce-port 1234";
    assert_replies(
        &format!("{SENTINELS}version = 'redis-7.2'"),
        &[
            (1, "s1", several, "OK"),
            (2, "s1", "SENTINEL CONFIG SET announce-port 1 loglevel loud", "Invalid value"),
            (3, "s1", "SENTINEL CONFIG SET announce-port 1 announce-port 2", "Duplicate argument"),
            (4, "s1", "SENTINEL CONFIG SET announce-port 1 loglevel", "Missing argument"),
            (5, "s1", "SENTINEL CONFIG GET unknown announce-port", "1234"),
            (6, "s1", "SENTINEL CONFIG GET log*", "warning"),
            (7, "s1", "SENTINEL CONFIG SET loglevel nothing", "OK"),
        ],
    );
    assert_replies(SENTINELS, &[(1, "s1", several, "Only SENTINEL CONFIG GET")]);
}

#[test]
fn a_slow_diskless_transfer_of_few_keys_takes_its_time() {
    let pair = "[replication]\nconfig = { repl-diskless-sync-delay = 0, rdb-key-save-delay = 100000, \
                enable-debug-command = 'yes', save = '' }";
    assert_replies(
        pair,
        &[
            (1, "n2", "REPLICAOF NO ONE", "OK"),
            (2, "n1", "DEBUG POPULATE 50", "OK"),
            (3, "n2", "REPLICAOF 127.0.0.1 7000", "OK"),
            (7, "n2", "INFO replication", "master_link_status:down"),
            (10, "n2", "INFO replication", "master_link_status:up"),
        ],
    );
}

#[test]
fn valkey_repeats_a_meet_whose_link_was_closed() {
    let apart = r"
[cluster]
masters = 2
replicas-per-master = 0
form = 'none'
version = 'valkey-8.0'
config = { enable-debug-command = 'yes' }";
    assert_replies(
        apart,
        &[
            (1, "n2", "DEBUG DROP-CLUSTER-PACKET-FILTER 2", "OK"),
            (2, "n2", "DEBUG CLOSE-CLUSTER-LINK-ON-PACKET-DROP 1", "OK"),
            (3, "n1", "CLUSTER MEET 127.0.0.1 7001", "OK"),
            (4, "n2", "CLUSTER INFO", "cluster_known_nodes:1"),
            (5, "n2", "DEBUG DROP-CLUSTER-PACKET-FILTER -1", "OK"),
            (6, "n2", "CLUSTER INFO", "cluster_known_nodes:2"),
        ],
    );
}

#[test]
fn sentinels_accept_the_name_of_a_library_since_redis_7_2() {
    let setinfo = "CLIENT SETINFO lib-name mine";
    assert_replies(
        &format!("{SENTINELS}version = 'redis-7.2'"),
        &[(1, "s1", setinfo, "OK"), (2, "s1", "COMMAND LIST", "client|setinfo")],
    );
    assert_replies(SENTINELS, &[(1, "s1", setinfo, "unknown subcommand")]);
}

#[test]
fn a_paused_replica_reads_more_than_it_applies() {
    assert_replies(
        "[replication]\nconfig = { repl-ping-replica-period = 3600 }",
        &[
            (1, "n2", "CLIENT PAUSE 100000 WRITE", "OK"),
            (2, "n1", "SET k v", "OK"),
            (3, "n2", "INFO replication", "slave_read_repl_offset:50"),
            (4, "n2", "INFO replication", "slave_repl_offset:23"),
        ],
    );
}
