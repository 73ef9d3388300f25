//! FLUSHALL and FLUSHDB take time to free declared data.

use super::story::Story;
use crate::support::program::Output;

/// Takes three seconds to free.
const DATA: &str = "data = { size = '1gb', keys = 10000000 }";

/// Sends the command to n1 at 1 s, in a cluster that replaces a master after one second of silence.
fn flush(command: &str, successor: &str) -> Story {
    let steps = format!("1s n1 {command}\n6s expect.role = {{ n4 = '{successor}' }}");
    Story::cluster(&steps).with(DATA).with("end = '7s'").config("cluster-node-timeout = 1000")
}

/// The versions, commands and the role of n4 afterwards, on the model and on real servers.
const OUTCOMES: [(&str, &str, &str); 7] = [
    ("redis-7.0", "FLUSHALL", "master"),
    ("redis-7.0", "FLUSHDB", "master"),
    ("redis-7.0", "FLUSHALL ASYNC", "replica"),
    ("redis-8.8", "FLUSHALL", "replica"),
    ("redis-8.8", "FLUSHDB SYNC", "replica"),
    ("valkey-9.1", "FLUSHALL", "replica"),
    ("valkey-9.1", "FLUSHALL SYNC", "master"),
];

#[test]
fn a_master_that_blocks_in_a_flush_is_replaced_and_its_data_is_back() {
    for (version, command, role) in OUTCOMES {
        let run = flush(command, role).holds_on_the_model(version);
        if role == "master" {
            run.lacks(&["wiped"]);
            run.has(&[UNDONE]);
        } else {
            run.has(&["wiped"]);
            run.lacks(&["undone"]);
        }
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_real_master_that_blocks_in_a_flush_is_replaced() {
    for (version, command, role) in OUTCOMES {
        flush(command, role).holds_on_the_server(version);
    }
}

#[test]
fn a_directive_decides_about_a_flush_without_an_option() {
    let lazy = flush("FLUSHALL", "replica").config("lazyfree-lazy-user-flush = 'yes'");
    lazy.holds_on_the_model("redis-7.0");
    let eager = flush("FLUSHALL", "master").config("lazyfree-lazy-user-flush = 'no'");
    eager.holds_on_the_model("valkey-9.1");
}

#[test]
fn a_flush_in_a_script_blocks_later_redis_too() {
    flush(r#"EVAL "redis.call([[FLUSHALL]])" 0"#, "master")
        .holds_on_the_model("redis-8.8")
        .has(&[UNDONE]);
}

#[test]
fn a_replica_applies_later_writes_only_after_its_own_flush() {
    // Redis 7.0 frees the data first on the master, and then on the replica.
    for (version, done) in [("redis-7.0", 7), ("redis-8.8", 4)] {
        let steps = format!(
            "1s n1 FLUSHALL
             2s n1 SET k v
             {}500ms expect.key = {{ node = 'n2', name = 'k' }}
             {done}500ms expect.key = {{ node = 'n2', name = 'k', value = 'v' }}",
            done - 1
        );
        Story::pair(&steps).with(DATA).holds_on_the_model(version);
    }
}

#[test]
fn later_redis_answers_a_flush_when_the_data_is_freed() {
    let story = Story::single("1s n1 FLUSHALL").with(DATA);
    let early = story.clone().then("3500ms expect.role = { n1 = 'master' }").with("end = '3500ms'");
    early.holds_on_the_model("redis-8.8").has(&["no reply"]);
    story.then("4500ms expect.reply = { node = 'n1', is = 'OK' }").holds_on_the_model("redis-8.8");
}

const UNDONE: &str = "The flush of n1 was undone";

/// Runs these steps after n1 has stored a key, in a cluster and under sentinels. REPLICA is n1's.
fn reports_of(steps: &str) -> [Output; 2] {
    let steps = format!("500ms n1 SET bar 1\n{steps}");
    let cluster =
        Story::cluster(&steps.replace("REPLICA", "n4")).config("cluster-node-timeout = 1000");
    let sentinels = Story::pair(&steps.replace("REPLICA", "n2"))
        .with("sentinel.down-after-milliseconds = 1000");
    [cluster, sentinels].map(|story| story.with("end = '9s'").holds_on_the_model("redis-8.8"))
}

#[test]
fn a_flush_that_never_reaches_the_successor_is_undone() {
    // At 8 s, n1 has already been replaced.
    for at in ["1100ms", "8s"] {
        let steps = format!(
            "1s do.cut = {{ from = 'n1' }}
             {at} n1 FLUSHALL
             9s expect.key = {{ node = 'REPLICA', name = 'bar', value = '1' }}"
        );
        for report in reports_of(&steps) {
            report.has(&[UNDONE, "took over without it"]);
        }
    }
}

#[test]
fn a_flush_that_has_reached_the_successor_stands() {
    let steps = "1s n1 FLUSHALL
                 1100ms n1 SET {bar}:new 1
                 2s do.cut = { from = 'n1' }
                 2100ms n1 DEL {bar}:new
                 9s expect.role = { REPLICA = 'master' }";
    for report in reports_of(steps) {
        report.lacks(&["undone"]);
    }
}

#[test]
fn a_restart_undoes_a_flush_that_came_after_the_last_dump() {
    for (save, flush, is_undone) in [("1s", "2s", true), ("2s", "1s", false)] {
        let mut steps = [format!("{save} n1 SAVE"), format!("{flush} n1 FLUSHDB")];
        steps.sort();
        let story = Story::pair("500ms n1 SET a 1").then(&steps[0]).then("1500ms n1 SET b 1");
        let story = story.then(&steps[1]).then("3s do.restart = { node = 'n1' }");
        let report = story.holds_on_the_model("redis-8.8");
        assert_eq!(report.out.contains(UNDONE), is_undone, "{}", report.text());
    }
}
