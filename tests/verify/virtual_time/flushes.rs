//! FLUSHALL and FLUSHDB take time to free declared data.

use super::story::Story;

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
            run.has(&["The flush of n1 was undone"]);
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
        .has(&["The flush of n1 was undone"]);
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
