//! `slotscope lab`.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

mod catalogue;
mod compare;
mod ends;
mod evidence;
mod fatal_losses;
mod folder;
#[cfg_attr(not(target_os = "linux"), path = "../support/needs_linux.rs")]
mod interrupted;
mod longer_trials;
mod model;
mod mutation;
mod offered;
mod older_trials;
mod outages;
mod page;
mod questions;
mod recommendation;
mod recovery;
mod stale_reads;
mod sweeps;

use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

use crate::support::program::{Output, output, program};
use crate::support::transcript::transcripts;

transcripts![
    #[ignore = "not in the sample: .ci/run rest"]
    availability,
    #[ignore = "not in the sample: .ci/run rest"]
    budget,
    changed_files,
    #[ignore = "not in the sample: .ci/run rest"]
    charts,
    #[ignore = "slow: .ci/run long"]
    conclusions,
    #[ignore = "not in the sample: .ci/run rest"]
    fail_if_worse,
    failed_commands,
    failed_trials,
    #[ignore = "not in the sample: .ci/run rest"]
    first_experiments,
    full_disk,
    #[ignore = "slow: .ci/run long"]
    gate,
    #[ignore = "slow: .ci/run long"]
    harms,
    #[ignore = "not in the sample: .ci/run rest"]
    metrics,
    #[ignore = "slow: .ci/run long"]
    next_failure,
    #[ignore = "not in the sample: .ci/run rest"]
    options,
    #[ignore = "not in the sample: .ci/run rest"]
    outage_reports,
    parts,
    #[ignore = "not in the sample: .ci/run rest"]
    releases,
    #[ignore = "not in the sample: .ci/run rest"]
    repeat,
    #[ignore = "slow: .ci/run long"]
    standard_faults,
    stories,
    #[ignore = "slow: .ci/run long"]
    trial_ends,
    #[ignore = "not in the sample: .ci/run rest"]
    versions,
    #[ignore = "slow: .ci/run slow"]
    answers,
];

const CLUSTER: &str = "cluster = { form = 'nodes.conf', config.cluster-node-timeout = 1000 }";
const SENTINELS: &str = "
replication.replicas = 2
sentinel = { down-after-milliseconds = 1000, failover-timeout = 3000 }
";
const APP: &str = "client = [{ kind = 'app', name = 'app', rate = 5, timeout = '1s' }]";
const KILL: &str = "step = [{ at = '1s', do.kill = 'n1' }]";

/// A scenario whose trials take almost no time.
const QUICK: &str = r#"
end = "1s"
cluster = { form = "nodes.conf", replicas-per-master = 0 }
step = [{ at = "1s", expect.cluster-state.all = "ok" }]
"#;

/// A master and its client are cut off for long enough that it is replaced.
const PARTITION: &str = r#"
end = "7s"
cluster = { form = "nodes.conf", replicas-per-master = 2, config.cluster-node-timeout = 1000 }
step = [{ at = "1s", do.cut.from = ["n1", "app"] }, { at = "4500ms", do.heal = "all" }]

[[client]]
kind = "app"
name = "app"
node = "n1"
rate = 5
timeout = "1s"
"#;

/// No pause is long enough to be simulated.
const NO_PAUSES: &str = "--pauses '1 p50=1ms'";
/// The file in which `--out out` stores its trials.
const ROWS: &str = "out/trials-0-of-1.jsonl";

/// A working directory for `slotscope lab`.
struct Lab(TempDir);

impl Lab {
    /// Writes `t.toml` with a title and these pieces of TOML.
    fn new(parts: &[&str]) -> Lab {
        let lab = Lab(tempfile::tempdir().expect("a folder"));
        lab.write("t.toml", &[&["title = 't'"], parts].concat().join("\n"));
        lab
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).expect(name)
    }

    fn write(&self, name: &str, text: &str) {
        std::fs::write(self.path(name), text).expect(name);
    }

    fn command(&self, words: &str) -> Command {
        let mut command = program(["lab"]);
        command.args(shlex::split(words).expect("balanced quotes")).current_dir(&self.0);
        command
    }

    #[track_caller]
    fn run_with_exit(&self, code: i32, words: &str) -> Output {
        let printed = output(&mut self.command(words));
        assert_eq!(printed.code, Some(code), "lab {words}\n{}", printed.text());
        printed
    }

    #[track_caller]
    fn run(&self, words: &str) -> Output {
        self.run_with_exit(0, words)
    }

    #[track_caller]
    fn json(&self, words: &str) -> Value {
        json(&self.run(&format!("{words} --format json")).out)
    }
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|e| panic!("{e}: {text}"))
}

#[track_caller]
fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or_else(|| panic!("{value} is not a number"))
}

/// Returns a report with all its words on one line.
fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}
