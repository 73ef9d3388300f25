//! Tests for version-specific rules: small runs whose outcome depends on a single rule. Sentinel
//! rules are tested in `redis::sentinel::steps`, and replication stream rules in
//! `redis::repl::master`.

use std::path::Path;

use crate::{parse, write};
use engine::base::Dur;
use engine::redis::rules::Version;
use engine::trace::{Fact, HostId, Level};

const PAIR: &str = r#"
title = "a master with a replica"
[replication]
config = { repl-diskless-sync-delay = 0, save = "" }
"#;
const CLUSTER: &str = r#"
title = "three masters, three replicas"
[cluster]
form = "nodes.conf"
config = { repl-diskless-sync-delay = 0, save = "", shutdown-on-sigterm = "failover" }
"#;

/// Returns whether all expectations hold when `rule` is set to `value`.
fn holds(deployment: &str, rule: &str, value: &str, steps: &str) -> bool {
    let text = format!("{deployment}rules = {{ \"{rule}\" = \"{value}\" }}\n{steps}");
    let scenario = parse(rule, &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
    let outcome = scenario.run(1, Level::Headline);
    assert!(!outcome.verdicts.is_empty(), "{rule} is judged");
    outcome.verdicts.iter().all(|verdict| verdict.ok)
}

fn differs(deployment: &str, rule: &str, [so, otherwise]: [&str; 2], steps: &str) {
    assert!(holds(deployment, rule, so, steps), "{rule} = {so}");
    assert!(!holds(deployment, rule, otherwise, steps), "{rule} = {otherwise}");
}

#[test]
fn shutdown_waits_for_replicas_or_not() {
    let steps = r#"
[[step]]
at = "1s"
do.pause = "n2"
[[step]]
at = "1100ms"
do.command = { node = "n1", run = "SET k v" }
[[step]]
at = "2s"
do.stop = "n1"
[[step]]
at = "3s"
expect.role = { n1 = "down" }
"#;
    differs(PAIR, "shutdown.waits", ["no", "yes"], steps);
}

#[test]
fn shutdown_hands_over_if_the_replica_supports_it() {
    let steps = r#"
[[step]]
at = "5s"
do.stop = "n1"
[[step]]
at = "6s"
expect.role = { n4 = "master" }
"#;
    differs(CLUSTER, "shutdown.hands-over", ["yes", "no"], steps);
    let old = r#"
[[node]]
name = "n4"
rules = { "shutdown.hands-over" = "no" }
"#;
    assert!(!holds(CLUSTER, "shutdown.hands-over", "yes", &format!("{old}{steps}")));
}

/// Steps that reassign a non-empty slot to another node, which makes the old owner delete its key.
const LOST: &str = r#"
[[step]]
at = "1s"
do.command = { node = "n1", run = "SET bar v" }
[[step]]
at = "2s"
do.command = { node = "n2", run = "CLUSTER SETSLOT 5061 IMPORTING {n1.id}" }
[[step]]
at = "3s"
do.command = { node = "n2", run = "CLUSTER SETSLOT 5061 NODE {n2.id}" }
"#;

#[test]
fn replicas_also_delete_the_keys_of_a_lost_slot() {
    let steps = r#"
[[step]]
at = "5s"
expect.key = { node = "n4", name = "bar" }
"#;
    differs(CLUSTER, "slot.lost-keys", ["yes", "no"], &format!("{LOST}{steps}"));
}

#[test]
fn a_new_master_deletes_keys_of_slots_it_does_not_own() {
    let steps = r#"
[[step]]
at = "5s"
do.kill = "n1"
[[step]]
at = "40s"
expect.role = { n4 = "master" }
expect.key = { node = "n4", name = "bar" }
"#;
    differs(CLUSTER, "promotion.deletes-foreign-keys", ["yes", "no"], &format!("{LOST}{steps}"));
}

/// Steps that give n2 a setting, and then move a slot with one key to it.
fn import_with(setting: &str) -> String {
    format!(
        r#"
[[step]]
at = "1s"
do.command = {{ node = "n1", run = "SET bar v" }}
[[step]]
at = "2s"
do.command = {{ node = "n2", run = "CONFIG SET {setting}" }}
[[step]]
at = "3s"
do.command = {{ node = "n1", run = "CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE {{n2.id}}" }}
[[step]]
at = "5s"
expect.key = {{ node = "n1", name = "bar", value = "v" }}
"#
    )
}

#[test]
fn the_source_keeps_a_key_that_its_target_has_no_replicas_or_no_memory_for() {
    let valkey = format!("{CLUSTER}version = \"valkey-9.1\"\n");
    let no_replicas = import_with("min-replicas-to-write 2");
    differs(&valkey, "slot-migration.rejection-fails", ["yes", "no"], &no_replicas);
    differs(&valkey, "slot-migration.checks-memory", ["yes", "no"], &import_with("maxmemory 1"));
}

#[test]
fn a_flush_blocks_its_client_or_the_server() {
    let steps = r#"
[data]
size = "1gb"
keys = 10000000
[[step]]
at = "1s"
do.command = { node = "n1", run = "FLUSHALL" }
[[step]]
at = "2s"
do.command = { node = "n1", run = "SET k v" }
[[step]]
at = "3s"
expect.key = { node = "n1", name = "k", value = "v" }
"#;
    differs(PAIR, "flush.in-background", ["yes", "no"], steps);
}

#[test]
fn unset_directives_have_the_defaults_of_the_version() {
    let steps = |name: &str, value: &str| {
        format!(
            r#"
[[step]]
at = "1s"
do.command = {{ node = "n1", run = "CONFIG GET {name}" }}
[[step]]
at = "2s"
expect.reply = {{ node = "n1", contains = '"{value}"' }}
"#
        )
    };
    differs(PAIR, "repl.backlog", ["10", "1"], &steps("repl-backlog-size", "10485760"));
    differs(PAIR, "repl.diskless-default", ["no", "yes"], &steps("repl-diskless-sync", "no"));
    differs(PAIR, "repl.lazy-flush-default", ["yes", "no"], &steps("replica-lazy-flush", "yes"));
    let user_flush = steps("lazyfree-lazy-user-flush", "yes");
    differs(PAIR, "repl.lazy-flush-default", ["yes", "no"], &user_flush);
    let set = PAIR.replace("save", "repl-backlog-size = \"1mb\", save");
    assert!(holds(&set, "repl.backlog", "10", &steps("repl-backlog-size", "1048576")));
}

#[test]
fn a_replica_loads_a_snapshot_immediately_or_at_its_next_check() {
    let steps = r#"
[[step]]
at = "1s"
do.restart = { node = "n2", disk = "empty" }
[[step]]
at = "1700ms"
do.command = { node = "n1", run = "SET k v" }
[[step]]
at = "1800ms"
do.command = { node = "n2", run = "INFO replication" }
[[step]]
at = "1900ms"
expect.reply = { node = "n2", contains = "master_link_status:up" }
"#;
    differs(PAIR, "repl.download-apart", ["no", "yes"], steps);
    let later = r#"
[[step]]
at = "3s"
do.command = { node = "n2", run = "GET k" }
[[step]]
at = "3s"
expect.reply = { node = "n2", contains = "v" }
"#;
    let (until, _) = steps.split_at(steps.find("[[step]]\nat = \"1800ms\"").expect("a step"));
    assert!(holds(PAIR, "repl.download-apart", "yes", &format!("{until}{later}")));
}

#[test]
fn a_replaced_master_resumes_postponed_requests_or_not() {
    let steps = r#"
[[step]]
at = "5s"
do.command = { node = "n4", run = "CLUSTER FAILOVER" }
[[step]]
at = "5001ms"
do.command = { node = "n1", run = "SET bar v" }
[[step]]
at = "6s"
expect.reply = { node = "n1", starts = "MOVED 5061" }
"#;
    differs(CLUSTER, "manual.unpauses", ["yes", "no"], steps);
}

/// The scripted command runs after the first read from the writer's connection. Each of the
/// writer's requests is 31 bytes long.
#[test]
fn the_first_read_after_a_pause_takes_16_or_20_kib() {
    let steps = r#"
[[client]]
kind = "writer"
node = "n1"
key = "k"
rate = 1000
[[step]]
at = "1s"
do.command = { node = "n1", run = "DEL k" }
[[step]]
at = "1001ms"
do.pause = "n1"
[[step]]
at = "2s"
do.command = { node = "n1", run = "SCARD k" }
[[step]]
at = "2100ms"
do.resume = "n1"
[[step]]
at = "2200ms"
expect.reply = { node = "n1", contains = "66" }
"#;
    differs(PAIR, "clients.shared-buffer", ["yes", "no"], steps);
}

#[test]
fn clients_blocked_on_a_key_are_redirected_or_disconnected() {
    let steps = r#"
[[step]]
at = "1s"
do.command = { node = "n1", run = "BLPOP bar 0" }
[[step]]
at = "2s"
do.command = { node = "n4", run = "CLUSTER FAILOVER" }
[[step]]
at = "5s"
expect.reply = { node = "n1", starts = "MOVED 5061" }
"#;
    differs(CLUSTER, "blocked-clients.after-failover", ["yes", "no"], steps);
}

#[test]
fn a_coordinated_failover_loses_no_write() {
    let steps = r#"
[sentinel]
down-after-milliseconds = 2000
failover-timeout = 10000
[[client]]
kind = "writer"
node = "n1"
rate = 100
[[step]]
at = "5s"
do.command = { node = "s1", run = "SENTINEL FAILOVER mymaster COORDINATED" }
[[step]]
at = "15s"
expect.role = { n1 = "replica of n2", n2 = "master" }
expect.writes = { lost = 0 }
expect.happened = { what = "+switch-master", times = 3 }
"#;
    differs(PAIR, "failover.coordinated", ["yes", "no"], steps);
}

/// Returns steps that kill the node named by `dies` while slot 5061 is migrating from n1 to n2,
/// followed by the steps in `then`.
fn reshard_with_a_failure(dies: &str, then: &str) -> String {
    format!(
        r#"
[[step]]
at = "5s"
do.command = {{ node = "n1", run = "SET bar v" }}
[[step]]
at = "6s"
do.command = {{ node = "n2", run = "CLUSTER SETSLOT 5061 IMPORTING {{n1.id}}" }}
[[step]]
at = "7s"
do.command = {{ node = "n1", run = "CLUSTER SETSLOT 5061 MIGRATING {{n2.id}}" }}
[[step]]
at = "8s"
do.kill = "{dies}"
{then}"#
    )
}

#[test]
fn a_migrating_slot_survives_the_death_of_its_master_or_not() {
    let source = r#"
[[step]]
at = "38s"
do.command = { node = "n4", run = "GET {bar}2" }
[[step]]
at = "39s"
expect.reply = { node = "n4", starts = "ASK 5061" }
[[step]]
at = "40s"
do.command = { node = "n4", run = "MIGRATE {n2.ip} {n2.port} bar 0 1000" }
[[step]]
at = "41s"
do.command = { node = "n2", run = "CLUSTER SETSLOT 5061 NODE {n2.id}" }
[[step]]
at = "42s"
do.command = { node = "n4", run = "CLUSTER SETSLOT 5061 NODE {n2.id}" }
[[step]]
at = "44s"
do.command = { node = "n2", run = "GET bar" }
[[step]]
at = "45s"
expect.reply = { node = "n2", contains = "v" }
"#;
    differs(CLUSTER, "setslot.replicated", ["yes", "no"], &reshard_with_a_failure("n1", source));
    let target = r#"
[[step]]
at = "38s"
do.command = { node = "n1", run = "GET {bar}2" }
[[step]]
at = "39s"
expect.reply = { node = "n1", starts = "ASK 5061 127.0.0.1:7004" }
[[step]]
at = "40s"
do.command = { node = "n5", run = "CLUSTER NODES" }
[[step]]
at = "41s"
expect.reply = { node = "n5", contains = "[5061-<-" }
"#;
    differs(CLUSTER, "setslot.replicated", ["yes", "no"], &reshard_with_a_failure("n2", target));
}

#[test]
fn setslot_waits_for_replicas_until_its_timeout() {
    let steps = r#"
[[step]]
at = "5s"
do.pause = "n4"
[[step]]
at = "5100ms"
do.command = { node = "n1", run = "CLUSTER SETSLOT 5 STABLE TIMEOUT 300" }
[[step]]
at = "5600ms"
expect.reply = { node = "n1", starts = "NOREPLICAS Not enough good replicas to write." }
"#;
    differs(CLUSTER, "setslot.replicated", ["yes", "no"], steps);
    let steps = steps.replace(" TIMEOUT 300", "").replace("5600ms", "7300ms");
    differs(CLUSTER, "setslot.replicated", ["yes", "no"], &steps);
}

#[test]
fn a_cluster_replicates_and_moves_several_databases() {
    let set = "EVAL \"redis.call('SELECT', 1) return redis.call('SET', KEYS[1], 'one')\" 1 bar";
    let get = "EVAL \"redis.call('SELECT', 1) return redis.call('GET', KEYS[1])\" 1 bar";
    let command = |at: u32, node: &str, run: &str| {
        format!(
            r#"
[[step]]
at = "{at}s"
do.command = {{ node = "{node}", run = '''{run}''' }}
"#
        )
    };
    let reply = |at: u32, node: &str, what: &str| {
        format!(
            r#"
[[step]]
at = "{at}s"
expect.reply = {{ node = "{node}", contains = '{what}' }}
"#
        )
    };
    let kill = r#"
[[step]]
at = "8s"
do.kill = "n1"
"#;
    let restart = r#"
[[step]]
at = "45s"
do.restart = { node = "n4" }
"#;
    let steps = [
        command(5, "n1", set),
        kill.into(),
        // The replica must have the key, both in memory and on disk.
        command(40, "n4", get),
        reply(41, "n4", "one"),
        restart.into(),
        command(50, "n4", "INFO keyspace"),
        reply(51, "n4", "db1:keys=1"),
        // A node cannot give up a slot that still has keys in another database.
        command(52, "n2", "CLUSTER SETSLOT 5061 IMPORTING {n4.id}"),
        command(53, "n4", "CLUSTER SETSLOT 5061 MIGRATING {n2.id}"),
        command(54, "n4", "CLUSTER SETSLOT 5061 NODE {n2.id}"),
        reply(55, "n4", "while I still hold keys"),
        command(56, "n4", "COPY bar bar DB 2"),
        reply(57, "n4", "TRYAGAIN"),
    ]
    .concat();
    let cluster = CLUSTER.replace("save = \"\"", "appendonly = \"yes\", cluster-databases = 4");
    let new = cluster.replace("[cluster]", "[cluster]\nversion = \"valkey-9.0\"");
    assert!(holds(&new, "setslot.replicated", "yes", &steps));
    assert!(!holds(&cluster, "setslot.replicated", "yes", &steps));
}

#[test]
fn moving_a_slot_includes_all_databases() {
    let steps = r#"
[[step]]
at = "5s"
do.command = { node = "n1", run = """EVAL "redis.call('SELECT', 3) return redis.call('SET', KEYS[1], 'kept')" 1 06S""" }
[[step]]
at = "6s"
do.redis-cli = { run = "--cluster reshard {n1} --cluster-from {n1.id} --cluster-to {n2.id} --cluster-slots 1 --cluster-yes" }
[[step]]
at = "15s"
expect.redis-cli = { exit = 0 }
[[step]]
at = "15s"
do.command = { node = "n2", run = """EVAL "redis.call('SELECT', 3) return redis.call('GET', KEYS[1])" 1 06S""" }
[[step]]
at = "16s"
expect.reply = { node = "n2", is = "kept" }
"#;
    let cluster = CLUSTER.replace("save = \"\"", "save = \"\", cluster-databases = 4");
    let cluster = cluster.replace("[cluster]", "[cluster]\nversion = \"valkey-9.0\"");
    assert!(holds(&cluster, "setslot.replicated", "yes", steps));
}

#[test]
fn saves_the_versions_of_sentinels_and_steps() {
    let text = format!(
        r#"
{PAIR}version = "redis-7.2"
[sentinel]
[[node]]
name = "s2"
version = "valkey-9.1"
rules = {{ "ask.opinions-kept" = "no" }}
[[step]]
at = "1s"
do.restart = {{ node = "n2", version = "valkey-8.1" }}
"#
    );
    let scenario = parse("x", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
    let seen: Vec<Version> = scenario.plan.nodes.iter().map(|n| n.rules.version).collect();
    assert_eq!(seen[1..4], [Version::REDIS_72, Version::REDIS_72, Version::VALKEY_91]);
    assert!(!scenario.plan.nodes[3].rules.sentinel.opinions_kept);
    write(&scenario).unwrap_or_else(|e| panic!("{e}"));
    let world = scenario.run(1, Level::Headline).world;
    assert_eq!(world.hosts[HostId(1)].rules.version, Version::VALKEY_81);
    for (bad, says) in [
        ("name = \"s2\"", "name = \"s4\""),
        ("version = \"valkey-9.1\"", "version = \"valkey-9\""),
        ("version = \"valkey-9.1\"", "extra = true"),
        ("version = \"valkey-8.1\"", "version = \"valkey-8.1\", ip = \"10.0.0.9\""),
    ] {
        assert!(parse("x", &text.replace(bad, says), Path::new("")).is_err(), "{says}");
    }
}

#[test]
fn a_replica_loads_the_epoch_of_its_master_or_not() {
    let steps = r#"
[[step]]
at = "1s"
do.command = { node = "n4", run = "CLUSTER RESET" }
[[step]]
at = "1100ms"
do.command = { node = "n4", run = "CLUSTER INFO" }
[[step]]
at = "1200ms"
expect.reply = { node = "n4", contains = "cluster_my_epoch:1" }
"#;
    differs(CLUSTER, "nodes-conf.replica-epoch", ["yes", "no"], steps);
}

/// A candidate saves nodes.conf before it asks for votes, and masters save it before they vote.
#[test]
fn an_election_waits_for_the_disks() {
    let steps = r#"
[[step]]
at = "5s"
do.command = { node = "n4", run = "CLUSTER FAILOVER" }
"#;
    let duration = |value: &str| {
        let text = format!("{CLUSTER}rules = {{ \"nodes-conf.replaced\" = \"{value}\" }}\n{steps}");
        let scenario = parse("election", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
        let events = scenario.run(1, Level::Headline).world.trace.events;
        let time =
            |is: fn(&Fact) -> bool| events.iter().find(|e| is(&e.fact)).expect("an election").at;
        let started = time(|fact| matches!(fact, Fact::ElectionStarted { .. }));
        time(|fact| matches!(fact, Fact::ElectionWon { .. })).since(started)
    };
    let overwritten = duration("no");
    let replaced = duration("yes");
    assert!(replaced >= overwritten + Dur::us(600), "{overwritten}, {replaced}");
}

/// Returns steps that send a command to a node and expect the reply to contain `text`.
fn replies(at: &str, node: &str, command: &str, text: &str) -> String {
    format!(
        r#"
[[step]]
at = "{at}"
do.command = {{ node = "{node}", run = "{command}" }}
[[step]]
at = "{at}"
expect.reply = {{ node = "{node}", contains = '{text}' }}
"#
    )
}

/// The expected lines match the output of Redis 8.2.3 and 8.6.2.
#[test]
fn an_rdb_channel_is_listed_only_without_its_main_connection() {
    let pair = r#"
title = "a replica that announces another address"
[replication]
version = "redis-8.2"
config = { repl-diskless-sync-delay = 3, rdb-key-save-delay = 2000, enable-debug-command = "yes", replica-announce-ip = "127.0.0.9", save = "" }
"#;
    let info = |at: &str, text: &str| replies(at, "n1", "INFO replication", text);
    let restart = r#"
[[step]]
at = "1s"
do.restart = { node = "n1" }
"#;
    let restart =
        restart.to_string() + &replies("1500ms", "n1", "DEBUG POPULATE 1000 key 100", "OK");
    let steps = [
        restart.clone(),
        info("3s", "connected_slaves:1"),
        info("5500ms", "slave0:ip=127.0.0.9,port=7001,state=send_bulk_and_stream"),
        replies("5600ms", "n1", "SET during transfer", "OK"),
        info("9s", "state=online"),
        replies("9100ms", "n1", "INFO stats", "sync_full:1"),
        replies("9200ms", "n2", "GET during", "transfer"),
    ]
    .concat();
    differs(pair, "repl.rdb-channel", ["yes", "no"], &steps);
    assert!(!holds(
        &pair.replace("save = ", "repl-rdb-channel = \"no\", save = "),
        "repl.rdb-channel",
        "yes",
        &steps
    ));

    let steps = [
        restart,
        replies("2500ms", "n1", "CLIENT KILL TYPE replica ID 1", "1"),
        info("3s", "slave0:ip=127.0.0.1,port=7001,state=wait_bgsave"),
        info("15s", "slave0:ip=127.0.0.9,port=7001,state=online"),
        replies("16s", "n1", "INFO stats", "sync_full:2"),
    ];
    differs(pair, "repl.rdb-channel-announces", ["no", "yes"], &steps.concat());
}

#[test]
fn a_replica_is_good_as_soon_as_it_has_loaded_from_an_rdb_channel() {
    let pair = r#"
title = "a master that needs its replica"
[replication]
version = "redis-8.2"
config = { repl-diskless-sync-delay = 2, min-replicas-to-write = 1, save = "" }
"#;
    let steps = r#"
[[step]]
at = "1s"
do.restart = { node = "n1" }
[[step]]
after = { what = "full-resync", on = "n2", by = "50ms" }
do.command = { node = "n1", run = "SET k v" }
[[step]]
at = "10s"
expect.reply = { node = "n1", is = "OK" }
"#;
    assert!(holds(pair, "repl.rdb-channel", "yes", steps));
}

/// After a crash, only the SELECT and SET in the AOF count towards the offset, as in Redis 8.2.3.
/// WAIT's GETACK is not in the AOF.
#[test]
fn the_offset_survives_a_restart_with_an_append_only_file_or_not() {
    let pair = PAIR.replace("save", "appendonly = \"yes\", save");
    let restarted = |how: &str, offset: u32| {
        let steps = format!(
            r#"
[[step]]
at = "500ms"
do.command = {{ node = "n1", run = "SET k v" }}
[[step]]
at = "500ms"
do.command = {{ node = "n1", run = "WAIT 1 100" }}
[[step]]
at = "1s"
do.{how} = "n1"
[[step]]
at = "3s"
do.kill = "n2"
[[step]]
at = "4s"
do.start = "n1"
"#
        );
        steps + &replies("5s", "n1", "INFO replication", &format!("master_repl_offset:{offset}"))
    };
    differs(&pair, "repl.offset-from-aof", ["yes", "no"], &restarted("kill", 50));
    differs(&pair, "repl.offset-from-aof", ["yes", "no"], &restarted("stop", 87));
}

#[test]
fn replication_follows_an_address_from_gossip_or_not() {
    let file = Path::new("../../scenarios/regressions/old-address.toml");
    for (value, stays_behind) in [("no", true), ("yes", false)] {
        let setting = format!("gossip.moves-replication={value}").parse().expect("a setting");
        let scenario = crate::Scenario::load_with(file, &[setting], crate::Directives::Known)
            .expect("a scenario");
        assert_eq!(scenario.run(scenario.seed, Level::Headline).ok(), stays_behind, "{value}");
    }
}

#[test]
fn a_winner_tells_the_others_at_once_or_at_its_next_event() {
    let steps = r#"
[[step]]
at = "1s"
do.pause = "n1"
[[step]]
after = { what = "promoted", about = "n1", by = "20ms" }
do.command = { node = "n2", run = "CLUSTER INFO" }
[[step]]
at = "30s"
expect.reply = { node = "n2", contains = "cluster_state:ok" }
"#;
    differs(CLUSTER, "promotion.broadcast-deferred", ["no", "yes"], steps);
}

#[test]
fn a_winner_that_dies_at_once_remembers_its_victory_only_if_it_has_saved() {
    let steps = r#"
[[step]]
at = "1s"
do.pause = "n1"
[[step]]
after = { what = "promoted", about = "n1", by = "20ms" }
do.restart = { node = "n4" }
[[step]]
at = "30s"
expect.role = { n4 = "master" }
"#;
    let valkey = format!("{CLUSTER}version = \"valkey-9.1\"\n");
    differs(&valkey, "promotion.save-deferred", ["no", "yes"], steps);
}

#[test]
fn the_next_fsync_comes_after_a_whole_second_or_with_the_next_one_on_the_clock() {
    let steps = r#"
[[step]]
at = "2500ms"
do.command = { node = "n1", run = "SET first 1" }
[[step]]
at = "2510ms"
do.command = { node = "n1", run = "SET second 1" }
[[step]]
at = "3490ms"
do.power-loss = "n1"
[[step]]
at = "4s"
do.start = "n1"
[[step]]
at = "5s"
expect.key = { node = "n1", name = "second", value = "1" }
"#;
    let deployment = PAIR.replace("save = \"\"", "appendonly = \"yes\"");
    differs(&deployment, "aof.exact-second", ["no", "yes"], steps);
}

#[test]
fn an_importer_tells_the_others_at_once_or_at_its_next_event() {
    let steps = r#"
[[step]]
at = "1s"
do.command = { node = "n2", run = "CLUSTER SETSLOT 0 IMPORTING {n1.id}" }
[[step]]
at = "2s"
do.command = { node = "n2", run = "CLUSTER SETSLOT 0 NODE {n2.id}" }
[[step]]
at = "2002ms"
expect.slots = { n1 = 5460 }
"#;
    let valkey = format!("{CLUSTER}version = \"valkey-9.1\"\n");
    differs(&valkey, "setslot.broadcast-deferred", ["no", "yes"], steps);
}

#[test]
fn newer_scripts_pass_shorter_numbers_and_have_more_functions() {
    let numbers = "local all = {} for i, n in ipairs({0.1, 1e17, 5e18, 1.25e-7}) do \
                   redis.call('SET', KEYS[1], n) all[i] = redis.call('GET', KEYS[1]) end \
                   return table.concat(all, ' ')";
    let json = "cjson.decode_array_with_array_mt(true) \
                return cjson.encode(cjson.decode('[]')) .. type(os.clock())";
    for (version, script, reply) in [
        ("redis-7.0", numbers, "0.10000000000000001 1e+17 5e+18 1.2499999999999999e-07"),
        ("valkey-9.1", numbers, "0.1 100000000000000000 5e+18 1.25e-7"),
        ("redis-8.8", json, "[]number"),
    ] {
        let cluster = CLUSTER.replace("[cluster]", &format!("[cluster]\nversion = '{version}'"));
        let cluster = cluster.replace(", shutdown-on-sigterm = \"failover\"", "");
        let steps = format!(
            r#"
[[step]]
at = '3s'
do.command = {{ node = 'n1', run = '''EVAL "{script}" 1 bar''' }}
[[step]]
at = '4s'
expect.reply = {{ node = 'n1', is = '{reply}' }}
"#
        );
        assert!(holds(&cluster, "setslot.replicated", "no", &steps), "{version}");
    }
}
