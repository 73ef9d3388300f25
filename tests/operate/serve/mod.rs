//! `slotscope serve` with client libraries: real sockets, a failover, a saved session.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // real clients run on real time

mod buffers;
mod clock;
mod control;
#[cfg_attr(not(target_os = "linux"), path = "../../support/needs_linux.rs")]
mod live;
mod maintenance;
mod ports;
#[cfg_attr(not(target_os = "linux"), path = "../../support/needs_linux.rs")]
mod programs;
#[cfg_attr(not(has_preload), path = "../../support/needs_linux.rs")]
mod real;
mod secrets;

use std::io::{BufRead, BufReader};
use std::process::{Child, Stdio};

use redis::cluster::ClusterClient;
use redis::{Client, Connection, RedisResult, Value};
use support::Ports;

use crate::support::hang;
use crate::support::program::{output, program, signal};

/// A served deployment, stopped on drop.
struct Served {
    program: Child,
    port: u16,
    control: u16,
    /// The first line that the program has printed.
    greeting: String,
    stderr: tempfile::NamedTempFile,
    _ports: Ports,
}

impl Served {
    fn start(words: &[&str]) -> Served {
        Served::with(words, |port| vec!["--port".into(), port.to_string()])
    }

    /// `node_words` returns the arguments that make the first node listen on a port.
    fn with(words: &[&str], node_words: impl Fn(u16) -> Vec<String>) -> Served {
        let ports = Ports::consecutive(12, |_| true).expect("free ports");
        // The nodes use the first ports, the control port is the last one.
        let port = ports.numbers[0];
        let control = ports.numbers[11];
        let stderr = tempfile::NamedTempFile::new().expect("a file");
        let mut program = program(["serve", "--control", &control.to_string()])
            .args(node_words(port))
            .args(words)
            .stdout(Stdio::piped())
            .stderr(stderr.reopen().expect("a file"))
            .spawn()
            .expect("slotscope runs");
        let mut ready = String::new();
        let out = program.stdout.take().expect("its output");
        BufReader::new(out).read_line(&mut ready).expect("a line");
        let served =
            Served { program, port, control, greeting: ready.clone(), stderr, _ports: ports };
        assert!(ready.starts_with("Ready: redis-cli"), "{ready}{}", served.notes());
        served
    }

    /// Returns what the program has written to stderr.
    fn notes(&self) -> String {
        std::fs::read_to_string(&self.stderr).expect("a file")
    }

    fn connect(&self, port: u16) -> RedisResult<Connection> {
        let client = Client::open(("127.0.0.1", port))?;
        let connection = client.get_connection_with_timeout(hang::LIMIT)?;
        connection.set_read_timeout(Some(hang::LIMIT))?;
        Ok(connection)
    }

    /// Sends a command to the control port.
    fn send_control(&self, line: &str) -> Value {
        let mut words = line.split(' ');
        let mut command = redis::cmd(words.next().expect("a word"));
        for word in words {
            command.arg(word);
        }
        let mut control = self.connect(self.control).expect("the simulator answers");
        command.query(&mut control).unwrap_or_else(|e| panic!("{line}: {e}"))
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        let _ = self.program.kill();
        let _ = self.program.wait();
    }
}

fn text(value: &Value) -> String {
    redis::from_redis_value(value.clone()).unwrap_or_else(|e| panic!("{value:?}: {e}"))
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_failover_takes_seconds_and_loses_nothing() {
    let served = Served::start(&[]);
    let seeds = [format!("redis://127.0.0.1:{}", served.port + 1)];
    let cluster =
        ClusterClient::builder(seeds).connection_timeout(hang::LIMIT).build().expect("a client");
    let mut app = cluster.get_connection().expect("it finds the cluster");
    for i in 0..100 {
        redis::cmd("SET").arg(format!("key:{i}")).arg(i).exec(&mut app).expect("a write");
    }

    served.send_control("kill n1");
    assert!(served.connect(served.port).is_err(), "the port of a dead process refuses");
    served.send_control(&format!("step {}s", hang::SECONDS_BEYOND_LIMIT));

    let mut app = cluster.get_connection().expect("a node that it knows still runs");
    for i in 0..100 {
        let found: i64 = redis::cmd("GET")
            .arg(format!("key:{i}"))
            .query(&mut app)
            .expect("another master has it");
        assert_eq!(found, i);
    }
    // After each command the ports are in their new state.
    for _ in 0..20 {
        served.send_control("start n1");
        served.send_control("step 1s");
        assert!(served.connect(served.port).is_ok(), "it listens again");
        served.send_control("kill n1");
        assert!(served.connect(served.port).is_err(), "nobody listens");
    }
    served.send_control("start n1");
    served.send_control("step 10s");
    let mut n1 = served.connect(served.port).expect("it listens again");
    let role: Vec<Value> = redis::cmd("ROLE").query(&mut n1).expect("a role");
    assert_eq!(text(&role[0]), "slave");

    // The saved session is a scenario that runs without sockets.
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("mine.toml");
    let save = format!("save {}", file.display());
    served.send_control(&save);
    let saved = std::fs::read(&file).expect("a scenario");
    served.send_control("step 1s");
    let again = buffers::RawClient::connect(served.control).ask(&save);
    assert!(again.contains("already exists"), "{again}");
    assert!(std::fs::read(&file).expect("a scenario") == saved);
    assert_eq!(std::fs::read_dir(dir.path()).expect("a folder").count(), 2);
    let run = || {
        let output = output(program(["run"]).arg(&file));
        assert_eq!(output.code, Some(0), "{}", output.text());
        output.out
    };
    let first = run();
    let second = run();
    assert_eq!(first, second);
    assert!(first.contains("n4 replaced n1"), "{first}");
}

#[test]
fn options_choose_the_version_and_directives() {
    let words = ["--masters", "1", "--version", "redis-7.2.5", "--config", "maxmemory=100mb"];
    let served = Served::start(&words);
    let mut node = served.connect(served.port).expect("it answers");
    let info: String = redis::cmd("INFO").arg("server").query(&mut node).expect("a text");
    assert!(info.contains("redis_version:7.2.5\r\n"), "{info}");
    let set: Vec<String> =
        redis::cmd("CONFIG").arg(&["GET", "maxmemory"]).query(&mut node).expect("a list");
    assert_eq!(set[1], "104857600");
    redis::cmd("DEBUG").arg("RELOAD").exec(&mut node).expect("DEBUG is allowed");
    // A script that waits for a second gets the time while it runs.
    let wait = "local t = redis.call('TIME')[1] + 1 while redis.call('TIME')[1] + 0 < t do end \
                return 'done'";
    assert_eq!(redis::cmd("EVAL").arg(wait).arg(0).query(&mut node), Ok("done".to_string()));

    for (directive, why) in [("tls-port=7", "TLS"), ("unixsocket=s", "Unix sockets")] {
        let output =
            output(&mut program(["serve", "--port", "0", "--control", "0", "--config", directive]));
        let wanted = format!("the simulator does not support {why}");
        assert_eq!(output.code, Some(2), "{}", output.text());
        assert!(output.text().contains(&wanted), "{}", output.text());
    }
}

#[test]
fn directives_without_effect_get_one_note_each() {
    let served = Served::start(&["--masters", "1", "--config", "tcp-backlog=100"]);
    let mut client = buffers::RawClient::connect(served.port);
    for _ in 0..2 {
        assert_eq!(client.ask("CONFIG SET hz 20 maxclients 5"), "+OK");
        assert_eq!(served.send_control("n1> config set timeout 5"), Value::Okay);
    }
    assert_eq!(
        served.notes(),
        "note: config: without effect in the simulator: `tcp-backlog`\n\
         note: CONFIG SET: without effect in the simulator: `maxclients`\n\
         note: CONFIG SET: without effect in the simulator: `timeout`\n"
    );
}

#[test]
fn a_read_from_a_replica_does_not_overtake_a_write_on_loopback() {
    // With the clock stopped, no real delay can help the write.
    let served = Served::start(&["--masters", "1", "--replicas", "1", "--speed", "stop"]);
    let [mut master, mut replica] =
        [0, 1].map(|i| served.connect(served.port + i).expect("it answers"));
    served.send_control("step 2s");
    redis::cmd("SET").arg("a").arg(1).exec(&mut master).expect("a write");
    assert_eq!(redis::cmd("GET").arg("a").query(&mut replica), Ok(Some(1)));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn requests_of_two_clients_run_in_the_order_of_their_arrival() {
    let served = Served::start(&["--masters", "1"]);
    let mut first = served.connect(served.port).expect("it answers");
    let mut second = served.connect(served.port).expect("it answers");
    let count = redis::cmd("INCR").arg("a").get_packed_command();
    // Both requests are waiting when the program goes on.
    signal(&served.program, "-STOP");
    for client in [&mut second, &mut first] {
        client.send_packed_command(&count).expect("it is sent");
    }
    signal(&served.program, "-CONT");
    assert_eq!(
        [second.recv_response(), first.recv_response()],
        [Ok(Value::Int(1)), Ok(Value::Int(2))]
    );
}

#[test]
fn a_scenario_without_a_date_starts_now() {
    let now = || std::time::SystemTime::UNIX_EPOCH.elapsed().expect("a time").as_secs();
    let began = now();
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("one.toml");
    let served = Served::with(&[], |port| {
        let text = format!(
            r#"
title = "one"
[replication]
replicas = 0
base-port = {port}
"#
        );
        std::fs::write(&file, text).expect("a file");
        vec![file.display().to_string()]
    });
    let mut node = served.connect(served.port).expect("it answers");
    let shown: Vec<u64> = redis::cmd("TIME").query(&mut node).expect("a time");
    assert!((began - 30..now() + 30).contains(&shown[0]), "{shown:?}, but it is {}", now());
}

#[test]
fn sentinels_return_reachable_addresses() {
    let served = Served::start(&["--sentinels", "3", "--speed", "leap"]);
    let nodes: Vec<Vec<String>> =
        redis::from_redis_value(served.send_control("nodes")).expect("a list");
    let at = |name: &str| {
        let node = nodes.iter().find(|node| node[0] == name).expect("a node");
        node[1].rsplit(':').next().and_then(|port| port.parse::<u16>().ok()).expect("a port")
    };
    let sentinel = nodes.iter().find(|node| node[2] == "sentinel").expect("a sentinel");
    let mut sentinel = served.connect(at(&sentinel[0])).expect("it answers");
    let masters: Vec<std::collections::BTreeMap<String, String>> =
        redis::cmd("SENTINEL").arg("MASTERS").query(&mut sentinel).expect("its masters");
    let name = masters[0]["name"].clone();
    let mut master = || -> (String, u16) {
        redis::cmd("SENTINEL")
            .arg("GET-MASTER-ADDR-BY-NAME")
            .arg(&name)
            .query(&mut sentinel)
            .expect("an address")
    };
    assert_eq!(master().1, at("n1"));
    // Control commands work on a replica's port, even though it drops its clients when it is
    // promoted.
    let mut replica = served.connect(at("n2")).expect("it answers");
    redis::cmd("SLOTSCOPE").arg("KILL").arg("n1").exec(&mut replica).expect("it is done");
    redis::cmd("SLOTSCOPE").arg("STEP").arg("120s").exec(&mut replica).expect("it has passed");
    let (_, port) = master();
    assert_ne!(port, at("n1"));
    let mut new = served.connect(port).expect("the new master answers");
    redis::cmd("SET").arg("a").arg(1).exec(&mut new).expect("it takes writes");
}

#[test]
fn a_script_names_the_command_that_is_not_simulated() {
    let served = Served::start(&["--masters", "1"]);
    let mut node = served.connect(served.port).expect("it answers");
    let script = "return redis.call('XADD', 'jobs', '*', 'name', 'one')";
    let error = redis::cmd("EVAL").arg(script).arg(0).exec(&mut node).expect_err("no streams");
    assert!(error.to_string().contains("has the command 'xadd'"), "{error}");
}
