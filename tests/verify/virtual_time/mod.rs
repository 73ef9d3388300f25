//! `--server`: real programs in virtual time.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // waits for real processes

mod buffers;
mod experiments;
mod failures;
mod flushes;
mod imports;
mod listed_defects;
mod outages;
mod same_logs;
mod search;
mod settings;
mod stories;
mod story;
mod triggers;
mod work;

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::process::Command;

use engine::base::Dur;
use tempfile::TempDir;

use crate::support::program::{Output, output, program};

/// A master dies and returns with its files, and a replica returns without them. Both copy all
/// data.
const CLUSTER: &str = r#"
title = "Restarts in a cluster"
end = "12s"

[cluster]
masters = 3
replicas-per-master = 1
form = "nodes.conf"
config = { cluster-node-timeout = 1000, repl-diskless-sync-delay = 0, enable-debug-command = "yes" }

[[client]]
kind = "writer"
node = "n1"
rate = 20

[[step]]
at = "2s"
do.kill = "n1"

[[step]]
at = "7s"
do.start = "n1"

[[step]]
at = "8s"
do.restart = { node = "n5", disk = "empty" }

[[step]]
at = "12s"
expect.role = { n1 = "replica of n4" }
"#;

/// The same under sentinels, one of which restarts too. The data goes through files.
const SENTINEL: &str = r#"
title = "Restarts under sentinels"
end = "25s"

[replication]
replicas = 2
config = { repl-diskless-sync = "no", appendonly = "yes" }

[sentinel]
sentinels = 3
down-after-milliseconds = 1000
failover-timeout = 3000

[[client]]
kind = "writer"
node = "n1"
rate = 20

[[step]]
at = "2s"
do.kill = "n1"

[[step]]
at = "10s"
do.start = "n1"

[[step]]
at = "11s"
do.restart = { node = "s2" }

[[step]]
at = "25s"
expect.role = { n1 = "replica" }
"#;

/// A server program, and its version as `--version` prints it.
pub(crate) struct Server {
    pub path: String,
    version: String,
}

impl Server {
    /// Returns its version as a scenario names it.
    pub fn name(&self) -> String {
        let product = if self.path.ends_with("valkey-server") { "valkey" } else { "redis" };
        format!("{product}-{}", self.version)
    }
}

/// Returns the programs in `SLOTSCOPE_SERVERS`, or else the redis-server in `PATH`.
pub(crate) fn servers() -> Vec<Server> {
    let paths = std::env::var("SLOTSCOPE_SERVERS").unwrap_or_else(|_| "redis-server".into());
    let mut servers = Vec::new();
    for path in paths.split(':') {
        let printed = Command::new(path).arg("--version").output();
        let printed = printed.unwrap_or_else(|error| panic!("{path}: {error}"));
        let printed = String::from_utf8_lossy(&printed.stdout);
        let version = printed.split(' ').find_map(|word| word.strip_prefix("v="));
        servers.push(Server { path: path.into(), version: version.expect("a version").into() });
    }
    servers
}

/// Returns the program of a series such as `redis-8.8`.
pub(crate) fn server_of(series: &str) -> Server {
    let (_, number) = series.split_once('-').expect("a product and a number");
    let found = servers().into_iter().find(|it| it.version.starts_with(&format!("{number}.")));
    found.unwrap_or_else(|| panic!("SLOTSCOPE_SERVERS has no program of {series}"))
}

/// Returns as many seeds as `SLOTSCOPE_SEEDS` asks for, or else one.
fn seeds() -> RangeInclusive<u64> {
    1..=std::env::var("SLOTSCOPE_SEEDS").map_or(1, |count| count.parse().expect("a number"))
}

/// A folder with a scenario `s.toml`.
struct Folder(TempDir);

impl Folder {
    fn with(scenario: &str) -> Folder {
        let folder = Folder(tempfile::tempdir().expect("a folder"));
        std::fs::write(folder.path("s.toml"), scenario).expect("a file");
        folder
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn command(&self, verb: &str, server: &str, options: &[&str]) -> Command {
        let mut command = program([verb, "s.toml", "--server", server]);
        command.args(options).current_dir(self.0.path());
        command
    }

    fn run(&self, verb: &str, server: &str, options: &[&str]) -> Output {
        output(&mut self.command(verb, server, options))
    }
}

/// Returns [`CLUSTER`] with more steps, each given as its second and its line.
fn cluster_with(more: &[(u32, &str)]) -> String {
    let mut scenario: toml::Table = CLUSTER.parse().expect("TOML");
    let mut steps = Vec::new();
    for (second, line) in more {
        let mut step: toml::Table = line.parse().expect("TOML");
        step.insert("at".into(), format!("{second}s").into());
        steps.push(toml::Value::Table(step));
    }
    steps.extend_from_slice(scenario["step"].as_array().expect("steps"));
    steps.sort_by_key(|step| Dur::parse(step["at"].as_str().expect("a time")).expect("a duration"));
    scenario["step"] = steps.into();
    scenario.to_string()
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_failover_of_real_servers_is_reported_and_explained() {
    for server in servers() {
        let folder = Folder::with(CLUSTER);
        let run = folder.run("run", &server.path, &["--log", "logs"]);
        assert_eq!(run.code, Some(0), "{}", run.text());
        run.has(&["n4 replaced n1", &server.version]);
        let log = std::fs::read_to_string(folder.path("logs/n4.log")).expect("a log");
        assert!(log.contains("Failover election won") && log.contains(&server.version), "{log}");
        let explained = folder.run("explain", &server.path, &[]);
        explained.has(&["n4 replaced n1", "silence", "2 votes"]);
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn the_ledger_counts_the_writes_that_real_servers_lose() {
    for server in servers() {
        let args = ["run", "cluster-cut", "--format", "json", "--server", &server.path];
        let run = output(&mut program(args));
        assert_eq!(run.code, Some(0), "{}", run.text());
        let json: serde_json::Value = serde_json::from_str(&run.out).expect("JSON");
        // The writer gets 50 acknowledgements a second until its master gives up, after 2 to 3 s.
        let lost = json["writes"]["lost"].as_u64().expect("a number");
        assert!((90..=160).contains(&lost), "{lost}");
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_master_that_wakes_up_first_answers_the_writes_that_waited() {
    let server = servers().remove(0);
    let file = "tests/fixtures/exact/incidents/frozen-master.toml";
    let run = output(&mut program(["run", file, "--server", &server.path]));
    assert_eq!(run.code, Some(0), "{}", run.text());
    run.has(&["n4 replaced n1 at"]);
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_key_that_has_moved_ahead_of_its_slot_is_not_lost() {
    let scenario = r#"
        title = "A slot moves"
        end = "5s"
        cluster = { masters = 3, form = "nodes.conf", config.enable-debug-command = "yes" }
        client = [{ kind = "app", name = "shop", library = "redis-py", keys = 2, tag = "cart" }]
        [[step]]
        at = "1s"
        do.command = { node = "n2", run = "CLUSTER SETSLOT 15997 IMPORTING {n3.id}" }
        [[step]]
        at = "1s"
        do.command = { node = "n3", run = "CLUSTER SETSLOT 15997 MIGRATING {n2.id}" }
        [[step]]
        at = "2s"
        do.command = { node = "n3", run = "MIGRATE 127.0.0.1 7001 {cart}:shop:0 0 5000" }
        [[step]]
        at = "3s"
        do.command = { node = "n3", run = "MIGRATE 127.0.0.1 7001 {cart}:shop:1 0 5000" }
        [[step]]
        at = "4s"
        do.command = { node = "n2", run = "DEBUG SLEEP 0.2" }
    "#;
    for server in servers() {
        let run = Folder::with(scenario).run("run", &server.path, &["-v"]);
        assert_eq!(run.code, Some(0), "{}", run.text());
        run.has(&["No acknowledged write was lost"]);
        run.lacks(&["NOKEY", "ERR"]);
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_forced_failover_after_an_election_has_an_epoch_of_its_own() {
    let server = servers().remove(0);
    // At least one of them has not led the first failover.
    for sentinel in ["s1", "s3"] {
        let forced = format!(
            r#"
            [[step]]
            at = "25s"
            do.command = {{ node = "{sentinel}", run = "SENTINEL FAILOVER mymaster" }}
            "#
        );
        let scenario = SENTINEL.replace(r#"end = "25s""#, r#"end = "28s""#) + &forced;
        let run = Folder::with(&scenario).run("run", &server.path, &[]);
        run.has(&["2 failovers"]);
        run.lacks(&["one-leader-per-epoch"]);
    }
}

/// Each of these scenarios expects its defect.
#[test]
#[ignore = "slow: .ci/run slow"]
fn the_reported_defects_happen_with_a_fixed_seed() {
    let defects = [
        ("oldest-data-wins", "redis-7.0", "1"),
        ("reset-keeps-old-master", "redis-7.0", "3"),
        ("needless-takeover", "valkey-9.1", "35"),
        ("coordinated-pause", "valkey-9.1", "1"),
        ("fix-deletes-keys", "redis-8.8", "1"),
        ("fix-deletes-keys", "valkey-9.1", "1"),
        ("fail-after-loading", "valkey-9.1", "1"),
    ];
    for (name, series, seed) in defects {
        let server = server_of(series);
        let file = format!("book/src/found/{name}/scenario.toml");
        let run = output(&mut program(["run", &file, "--seed", seed, "--server", &server.path]));
        assert_eq!(run.code, Some(0), "{name}: {}", run.text());
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_rollback_starts_the_first_program_again() {
    let steps = "\
        1s do.restart = { node = 'n1', version = 'redis-8.8' }
        2s n1 SAVE
        3s do.restart = { node = 'n1', version = 'redis-7.0' }
        4s expect.role = { n1 = 'down' }";
    let folder = Folder::with(&story::Story::single(steps).scenario());
    let new = server_of("redis-8.8").path;
    let run = folder.run("run", &server_of("redis-7.0").path, &["--server", &new]);
    run.has(&["FAILED: n1 cannot start: Redis 7.0.15 does not read dumps"]);
    assert_eq!(run.code, Some(1), "{}", run.text());
}
