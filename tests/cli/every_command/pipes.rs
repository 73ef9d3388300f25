//! A scenario from a pipe gives the same result as from a file.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use support::Ports;

use super::WITH_CONF;
use crate::support::hang;
use crate::support::program::{PROGRAM, interrupt, output, program};

/// The run ends before the failover, so its result shows whether `end` was read.
const CUT_SHORT: &str = "
title = 't'
end = '2s'
[cluster]
masters = 3
replicas-per-master = 1
form = 'nodes.conf'
config = { cluster-node-timeout = 1500 }
[[step]]
at = '1s'
do.kill = 'n1'
";
const LESSON: &str = include_str!("../../../scenarios/lessons/06-hash-slots.toml");

/// A command, its scenario, the rest of its arguments, and its exit code.
const SAMPLES: [(&str, &str, &str, i32); 20] = [
    ("run", CUT_SHORT, "", 0),
    ("run", CUT_SHORT, "--set seed=3 --version redis-7.2 --format json", 0),
    ("run", WITH_CONF, "", 0),
    ("explain", CUT_SHORT, "--no-plan", 0),
    ("play", CUT_SHORT, "--set seed=3 --picture out/p.svg", 0),
    ("export", CUT_SHORT, "--sweep cluster-node-timeout=200,1500 --svg out/p.svg", 0),
    ("learn", LESSON, "--picture out/p.svg", 0),
    ("lessons", LESSON, "", 0),
    ("export", CUT_SHORT, "--set seed=3 --svg out/p.svg --deploy out/servers", 0),
    ("lab", CUT_SHORT, "--trials 1", 0),
    ("lab", CUT_SHORT, "--trials 1 --sweep cluster-node-timeout=200,1500 --out out/trials", 0),
    ("lab", CUT_SHORT, "other.toml --trials 1", 0),
    ("lab budget", CUT_SHORT, "--trials 1 --timeouts 500", 0),
    ("lab versions", CUT_SHORT, "--trials 1 --versions redis-7.0,redis-7.2", 0),
    ("lab no-return", CUT_SHORT, "'n_failovers > 0' --points 2 --branches 2", 2),
    ("hunt", CUT_SHORT, "--seeds 1..1 --faults kill --report out/search", 0),
    ("hunt", CUT_SHORT, "--seeds 1..1 --faults kill --versions redis-7.0,redis-7.2", 0),
    ("what-if", CUT_SHORT, "--single --trials 1", 0),
    // It counts the scenario's nodes, and stops before it needs a server.
    ("verify", CUT_SHORT, "--ports 2000..2001", 2),
    ("serve", CUT_SHORT, "--control 0 --set seed=3 --port PORT", 0),
];

/// The commands that read no scenario file.
const OTHERS: [&str; 6] = ["new", "scenarios", "lab merge", "ingest", "slot", "bench"];

struct Feed {
    path: &'static str,
    /// Feeds the file `text` to the path, and runs the program.
    script: &'static str,
}

/// Each file, with the pipes that have the same stem. All paths are equally long, so that tables
/// and sizes are equal too. The time limit ends a program that opens a named pipe again.
/// Without `--foreground`, `timeout` passes on Ctrl-C twice, which changes the exit code.
const FEEDS: [(Feed, &[Feed]); 2] = [
    (
        Feed { path: "stdin.toml", script: r#"cp text stdin.toml; exec "$@""# },
        &[
            Feed { path: "/dev/stdin", script: r#"exec "$@" < <(cat text)"# },
            Feed {
                path: "stdin.fifo",
                script: r#"mkfifo stdin.fifo; timeout "$HANG_LIMIT" cp text stdin.fifo &
                   exec timeout --foreground "$HANG_LIMIT" "$@""#,
            },
        ],
    ),
    (
        Feed { path: "63.regular", script: r#"cp text 63.regular; exec "$@""# },
        &[Feed { path: "/dev/fd/63", script: r#"exec "$@" 63< <(cat text)"# }],
    ),
];

/// What a command has done, with `FILE` in place of the scenario's path.
#[derive(Debug, PartialEq)]
struct Results {
    code: Option<i32>,
    printed: String,
    /// The sorted lines of each file that it has written.
    files: BTreeMap<String, String>,
}

fn results(name: &str, text: &str, rest: &str, feed: &Feed) -> Results {
    let Feed { path, script } = *feed;
    let dir = tempfile::tempdir().expect("a folder");
    for (file, text) in [("text", text), ("other.toml", CUT_SHORT), ("redis.conf", "port 7000\n")] {
        fs::write(dir.path().join(file), text).expect("a file");
    }
    fs::create_dir(dir.path().join("out")).expect("a folder");
    let mut shell = Command::new("bash");
    shell.args(["-c", script, "bash", PROGRAM]).current_dir(&dir).stdin(Stdio::null());
    shell.args(shlex::split(&format!("{name} {path} {rest}")).expect("balanced quotes"));
    shell.envs(program([name]).get_envs().filter_map(|(key, value)| Some((key, value?))));
    shell.env("HANG_LIMIT", hang::LIMIT.as_secs().to_string());
    let (code, printed) = if name == "serve" {
        greeting(&mut shell)
    } else {
        let output = output(&mut shell);
        (output.code, output.text())
    };
    let mut files = BTreeMap::new();
    add_files(dir.path(), Path::new("out"), &mut files);
    for text in files.values_mut() {
        *text = text.replace(path, "FILE");
    }
    Results { code, printed: printed.replace(path, "FILE"), files }
}

/// Returns the exit code and the first line of a command that runs until Ctrl-C.
fn greeting(command: &mut Command) -> (Option<i32>, String) {
    let mut child = command.stdout(Stdio::piped()).spawn().expect("it starts");
    let mut out = BufReader::new(child.stdout.take().expect("its output"));
    let mut line = String::new();
    out.read_line(&mut line).expect("a line");
    interrupt(&mut child);
    (child.wait().expect("it ends").code(), line)
}

fn add_files(root: &Path, folder: &Path, files: &mut BTreeMap<String, String>) {
    for entry in fs::read_dir(root.join(folder)).expect("a folder") {
        let path = folder.join(entry.expect("an entry").file_name());
        if root.join(&path).is_dir() {
            add_files(root, &path, files);
        } else if path.extension().is_none_or(|end| end != "lock") {
            let text = fs::read_to_string(root.join(&path)).expect("a text");
            // Trials are stored in the order in which they finish.
            let mut lines = Vec::from_iter(text.lines());
            lines.sort_unstable();
            files.insert(path.display().to_string(), lines.join("\n"));
        }
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_pipe_gives_the_same_result_as_a_file() {
    let ports = Ports::consecutive(6, |_| true).expect("free ports");
    for (name, text, rest, code) in SAMPLES {
        let rest = rest.replace("PORT", &ports.numbers[0].to_string());
        for (file, pipes) in FEEDS {
            let wanted = results(name, text, &rest, &file);
            assert_eq!(wanted.code, Some(code), "{name} {rest}: {}", wanted.printed);
            for pipe in pipes {
                assert_eq!(results(name, text, &rest, pipe), wanted, "{name} {} {rest}", pipe.path);
            }
        }
    }
}

#[test]
fn every_command_has_a_sample_or_reads_no_scenario() {
    let mut commands = BTreeSet::new();
    for command in slotscope::internal::command().get_subcommands() {
        let name = command.get_name();
        commands.insert(name.to_string());
        commands.extend(command.get_subcommands().map(|sub| format!("{name} {}", sub.get_name())));
    }
    let listed = SAMPLES.iter().map(|&(name, ..)| name).chain(OTHERS);
    assert_eq!(commands, listed.map(String::from).collect());
}
