//! For each ordered pair of the programs in `SLOTSCOPE_SERVERS`, the model and the real servers
//! agree on whether one can take over the other's data. The servers run on the wall clock, and
//! Slotscope has no part in that.

#![allow(clippy::disallowed_methods)] // real servers run on real time

use std::fs::File;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command};

use super::virtual_time::{Server, servers};
use crate::support::hang::eventually;
use crate::support::program::{output, program};

/// What becomes of a server that has been given the key `new`. A replica had the key `old`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    HasNewData,
    KeepsOldData,
    IsEmpty,
    Exits,
}

/// The settings of both servers, and the command with which the first one writes its files.
const RESTARTS: [(&str, &str); 5] = [
    ("", "SAVE"),
    ("appendonly yes", "PING"),
    ("appendonly yes", "BGREWRITEAOF"),
    ("appendonly yes, aof-use-rdb-preamble no", "BGREWRITEAOF"),
    ("", "CONFIG REWRITE"),
];

const FULL_SYNCS: [&str; 3] = [
    "repl-diskless-sync no",
    "repl-diskless-sync yes",
    "repl-diskless-sync yes, repl-diskless-load swapdb",
];

fn directives(settings: &str) -> Vec<(&str, &str)> {
    let own = settings.split(", ").filter_map(|setting| setting.split_once(' '));
    own.chain([("save", ""), ("repl-diskless-sync-delay", "0")]).collect()
}

// ---- real servers -------------------------------------------------------------------------------

struct Process<'a> {
    child: Child,
    port: String,
    home: &'a Path,
}

impl<'a> Process<'a> {
    /// Returns once the server answers, or has exited. Keeps any configuration file in `home`.
    fn start(server: &Server, settings: &str, home: &'a Path) -> Process<'a> {
        let conf = home.join("redis.conf");
        if !conf.exists() {
            let lines = directives(settings).into_iter().map(|(k, v)| format!("{k} \"{v}\"\n"));
            std::fs::write(&conf, lines.collect::<String>()).expect("a file");
        }
        let free = TcpListener::bind("127.0.0.1:0").and_then(|socket| socket.local_addr());
        let port = free.expect("a free port").port().to_string();
        let log = File::create(home.join("log")).expect("a file");
        let mut command = Command::new(&server.path);
        command.arg(conf).args(["--bind", "127.0.0.1", "--port", &port]).current_dir(home);
        command.stderr(log.try_clone().expect("a second handle")).stdout(log);
        let mut process = Process { child: command.spawn().expect("it starts"), port, home };
        process.wait_until(|it| it.has_exited() || it.has_logged(&["Ready to accept"]));
        process
    }

    fn has_exited(&mut self) -> bool {
        self.child.try_wait().expect("its state").is_some()
    }

    fn has_logged(&self, texts: &[&str]) -> bool {
        let log = std::fs::read_to_string(self.home.join("log")).expect("a log");
        texts.iter().any(|text| log.contains(text))
    }

    fn wait_until(&mut self, is_done: impl Fn(&mut Process<'_>) -> bool) {
        if !eventually(|| is_done(self)) {
            panic!("{}", std::fs::read_to_string(self.home.join("log")).expect("a log"));
        }
    }

    fn ask(&self, command: &str) -> String {
        output(Command::new("redis-cli").args(["-p", &self.port]).args(command.split(' '))).out
    }

    fn outcome(&mut self) -> Outcome {
        if self.has_exited() {
            return Outcome::Exits;
        }
        self.wait_until(|it| !it.ask("KEYS *").contains("LOADING"));
        match self.ask("KEYS *").trim() {
            "new" => Outcome::HasNewData,
            "old" => Outcome::KeepsOldData,
            _ => Outcome::IsEmpty,
        }
    }
}

impl Drop for Process<'_> {
    fn drop(&mut self) {
        self.child.kill().expect("it can be ended");
        self.child.wait().expect("it ends");
    }
}

fn real_restart(from: &Server, to: &Server, settings: &str, command: &str) -> Outcome {
    let home = tempfile::tempdir().expect("a folder");
    let mut first = Process::start(from, settings, home.path());
    first.ask("SET new 1");
    first.ask(command);
    first.wait_until(|it| it.ask("INFO persistence").contains("aof_rewrite_in_progress:0"));
    drop(first);
    Process::start(to, settings, home.path()).outcome()
}

fn real_full_sync(from: &Server, to: &Server, settings: &str) -> Outcome {
    let homes = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
    let master = Process::start(from, settings, homes[0].path());
    let mut replica = Process::start(to, settings, homes[1].path());
    master.ask("SET new 1");
    replica.ask("SET old 1");
    replica.ask(&format!("REPLICAOF 127.0.0.1 {}", master.port));
    replica.wait_until(|it| it.has_logged(&["Finished with success", "Failed trying to load"]));
    // It would go on trying.
    drop(master);
    replica.outcome()
}

// ---- the model ----------------------------------------------------------------------------------

/// Runs these steps on two servers that begin as masters, and returns what becomes of n2.
fn simulate(n1: &Server, n2: &Server, settings: &str, steps: &[String]) -> Outcome {
    let mut text = format!(
        "title = 't'\nreplication.version = '{}'\nnode = [{{ name = 'n2', version = '{}' }}]\n",
        n1.name(),
        n2.name()
    );
    text += "replication.form = 'none'\nreplication.replicas = 1\n";
    for (name, value) in directives(settings) {
        text += &format!("replication.config.{name} = '{value}'\n");
    }
    let steps = [&[command("n2", "REPLICAOF NO ONE")], steps, &[command("n2", "KEYS *")]].concat();
    for (number, step) in (1..).zip(&steps) {
        text += &format!("[[step]]\nat = '{}s'\n{step}\n", 2 * number);
    }
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("t.toml"), &text).expect("a file");
    let run = output(program(["run", "t.toml", "--trace", "t.ndjson"]).current_dir(&folder));
    let trace = std::fs::read_to_string(folder.path().join("t.ndjson"));
    let trace = trace.unwrap_or_else(|_| panic!("{}", run.text()));
    match trace.lines().find(|event| event.contains("KEYS *")) {
        _ if run.out.contains("n2 cannot start") => Outcome::Exits,
        Some(event) if event.contains("new") => Outcome::HasNewData,
        Some(event) if event.contains("old") => Outcome::KeepsOldData,
        Some(_) => Outcome::IsEmpty,
        None => panic!("{}", run.text()),
    }
}

fn command(node: &str, line: &str) -> String {
    format!("do.command = {{ node = '{node}', run = '{line}' }}")
}

fn simulated_restart(from: &Server, to: &Server, settings: &str, line: &str) -> Outcome {
    let restart = format!("do.restart = {{ node = 'n2', version = '{}' }}", to.name());
    simulate(from, from, settings, &[command("n2", "SET new 1"), command("n2", line), restart])
}

fn simulated_full_sync(from: &Server, to: &Server, settings: &str) -> Outcome {
    let steps = [("n1", "SET new 1"), ("n2", "SET old 1"), ("n2", "REPLICAOF {n1.ip} {n1.port}")];
    simulate(from, to, settings, &steps.map(|(node, line)| command(node, line)))
}

// ---- the comparison -----------------------------------------------------------------------------

/// Compares the outcomes of each ordered pair, and prints them.
fn assert_agree(case: &str, outcomes: impl Fn(&Server, &Server) -> (Outcome, Outcome)) {
    let servers = servers();
    for from in &servers {
        for to in servers.iter().filter(|to| to.path != from.path) {
            let (real, simulated) = outcomes(from, to);
            println!("{case}: {} to {}: {real:?}", from.name(), to.name());
            assert_eq!(simulated, real, "{case}: from {} to {}", from.name(), to.name());
        }
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_restart_with_the_files_of_another_release_ends_as_on_real_servers() {
    for (settings, line) in RESTARTS {
        assert_agree(&format!("`{settings}`, after {line}"), |from, to| {
            (real_restart(from, to, settings, line), simulated_restart(from, to, settings, line))
        });
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_full_synchronisation_from_another_release_ends_as_on_real_servers() {
    for settings in FULL_SYNCS {
        assert_agree(&format!("`{settings}`"), |from, to| {
            (real_full_sync(from, to, settings), simulated_full_sync(from, to, settings))
        });
    }
}
