//! The target of an atomic migration checks imported commands like any others.

use super::story::Story;
use super::{Folder, server_of};
use crate::support::program::Output;

const REDIS: &str = "redis-8.8";
const VALKEY: &str = "valkey-9.1";

const IS_KEPT: &str = "6s n1 GET bar => kept";
const HAS_MOVED: &str = "6s n2 GET bar => kept";
const IS_LOST: &str = "\
    6s n1 GET bar => MOVED
    6s n2 EXISTS bar => 0";
const NO_REPLICAS: &str = "2s n2 CONFIG SET min-replicas-to-write 2";
const FULL_DISK: &str = "\
    1s n2 CONFIG SET save \"3600 1\"
    2s do.fill-disk = 'n2'
    2500ms n2 BGSAVE";

/// A story, the version that it is about, and what the report says.
struct Case {
    version: &'static str,
    story: Story,
    report: &'static [&'static str],
}

/// Moves the slot of the key `bar` from n1 to n2 at 3 s.
fn migration(version: &str, before: &str, after: &str) -> Story {
    let command = if version.starts_with("valkey") {
        "3s n1 CLUSTER MIGRATESLOTS SLOTSRANGE 5000 5100 NODE {n2.id}"
    } else {
        "3s n2 CLUSTER MIGRATION IMPORT 5000 5100"
    };
    let story = Story::cluster("1s n1 SET bar kept").with("end = '10s'").version(version);
    story.then(before).then(command).then(after)
}

/// Returns a report in one line, so that no sentence is wrapped.
fn unwrapped(run: Output) -> Output {
    Output { out: Vec::from_iter(run.out.split_whitespace()).join(" "), ..run }
}

fn case(version: &'static str, before: &str, after: &str, report: &'static [&'static str]) -> Case {
    Case { version, story: migration(version, before, after), report }
}

impl Case {
    fn then(self, steps: &str) -> Case {
        Case { story: self.story.then(steps), ..self }
    }

    fn config(self, directives: &str) -> Case {
        Case { story: self.story.config(directives), ..self }
    }

    /// Makes nodes log in to each other as a user with these additional rules.
    fn replication_user(self, rules: &str) -> Case {
        let user = format!("repl on >pw -@all +psync +replconf +ping +cluster|syncslots {rules}");
        self.config(&format!("user = '{user}', masteruser = 'repl', masterauth = 'pw'"))
    }
}

fn cases() -> Vec<Case> {
    let no_memory = "2s n2 CONFIG SET maxmemory 1";
    let pause = "2s n2 CLIENT PAUSE 2500 WRITE";
    let slow_copy = "2s n1 CONFIG SET rdb-key-save-delay 1000000";
    vec![
        case(REDIS, NO_REPLICAS, IS_LOST, &["n2 rejected the imported data: `NOREPLICAS"])
            .then("7s expect.key = { node = 'n5', name = 'bar', value = 'kept' }"),
        case(VALKEY, NO_REPLICAS, IS_KEPT, &["failed at", "`NOREPLICAS", "No slot moved"]),
        case(REDIS, "", HAS_MOVED, &[]).replication_user(""),
        case(VALKEY, "", IS_KEPT, &["`NOPERM", "'select'"]).replication_user("+@write ~*"),
        case(VALKEY, "", IS_KEPT, &["`NOPERM", "'set'"]).replication_user("+select"),
        case(VALKEY, "", HAS_MOVED, &[]).replication_user("+select +@write ~*"),
        case(REDIS, no_memory, HAS_MOVED, &[]),
        case(VALKEY, no_memory, IS_KEPT, &["Ran out of memory"]),
        case(VALKEY, FULL_DISK, HAS_MOVED, &[]).config("replica-ignore-disk-write-errors = 'yes'"),
        case(REDIS, pause, "4s n1 GET bar => kept", &[]).then(HAS_MOVED),
        case(VALKEY, pause, "4s n1 GET bar => kept", &[]).then(HAS_MOVED),
        case(REDIS, slow_copy, "3500ms n2 CLIENT PAUSE 1000 WRITE", &["client pause requested"])
            .then(IS_KEPT),
        case(VALKEY, slow_copy, "3500ms n2 CLIENT PAUSE 1500 WRITE", &[]).then(HAS_MOVED),
        case(REDIS, slow_copy, "3500ms n5 CLUSTER FAILOVER", &["manual failover"])
            .then(IS_KEPT)
            .then("6s expect.role = { n5 = 'master' }"),
    ]
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_model_ends_each_import_as_its_version_does() {
    for Case { version, story, report } in cases() {
        unwrapped(story.holds_on_the_model(version)).has(report);
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn real_servers_end_each_import_in_the_same_way() {
    for Case { version, story, report } in cases() {
        unwrapped(story.holds_on_the_server(version)).has(report);
    }
}

/// Returns the versions and stories in which the target aborts, so that the key stays where it is.
fn crashes() -> [(&'static str, Story); 3] {
    let panics = "propagation-error-behavior = 'panic'";
    [
        (REDIS, migration(REDIS, NO_REPLICAS, IS_KEPT).config(panics)),
        (REDIS, migration(REDIS, FULL_DISK, IS_KEPT)),
        (VALKEY, migration(VALKEY, FULL_DISK, IS_KEPT)),
    ]
}

#[test]
fn a_target_aborts_where_a_replica_would() {
    for (version, story) in crashes() {
        story.then("6s expect.role = { n2 = 'down' }").holds_on_the_model(version);
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_real_target_aborts_too() {
    for (version, story) in crashes() {
        let run = Folder::with(&story.scenario()).run("run", &server_of(version).path, &[]);
        unwrapped(run).has(&["n2 crashed with signal 6", "No slot moved"]);
    }
}

#[test]
fn redis_8_12_waits_with_an_import_until_its_target_has_replicas() {
    let version = "redis-8.12";
    let waiting = migration(version, NO_REPLICAS, IS_KEPT);
    unwrapped(waiting.holds_on_the_model(version)).has(&["was not done", "`NOREPLICAS"]);
    let repaired = migration(version, NO_REPLICAS, "4s n2 CONFIG SET min-replicas-to-write 1");
    unwrapped(repaired.then(HAS_MOVED).holds_on_the_model(version))
        .lacks(&["rejected the imported data"]);
}

#[test]
fn the_report_counts_what_an_import_has_lost() {
    let lossy = migration(REDIS, NO_REPLICAS, IS_LOST);
    unwrapped(lossy.holds_on_the_model(REDIS)).has(&["1 acknowledged write was lost"]);
    // Each master has 5461 slots, of which 101 move.
    let data = "data = { size = '5461mb' }";
    let large = migration(REDIS, NO_REPLICAS, "9s n1 GET bar => MOVED").with(data);
    unwrapped(large.holds_on_the_model(REDIS)).has(&["Slots moved to n2 without their data (101"]);
    let healthy = migration(REDIS, "", "9s n2 GET bar => kept").with(data);
    unwrapped(healthy.holds_on_the_model(REDIS)).lacks(&["without their data"]);
}

#[test]
fn valkey_fails_an_import_of_declared_data_that_does_not_fit() {
    for (limit, outcome) in
        [("5500mb", "9s n1 GET bar => kept"), ("5600mb", "9s n2 GET bar => kept")]
    {
        let limit = format!("2s n2 CONFIG SET maxmemory {limit}");
        let story = migration(VALKEY, &limit, outcome).with("data = { size = '5461mb' }");
        story.holds_on_the_model(VALKEY);
    }
}
