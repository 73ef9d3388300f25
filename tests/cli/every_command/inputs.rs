//! No command overwrites one of its own inputs.

use std::fs::{self, File};
use std::process::Command;

use tempfile::TempDir;

use super::{SMALL, WITH_CONF};
use crate::support::files::symlink;
use crate::support::program::{output, program};

/// Each command names one of its inputs as its last word.
const COMMANDS: [&str; 20] = [
    "run s.toml --trace s.toml",
    "run s.toml --trace logs/../s.toml",
    "run conf.toml --trace redis.conf",
    "run conf.toml --trace included.conf",
    "explain s.toml --save s.toml",
    "play s.toml --picture s.toml",
    "export s.toml --html s.toml",
    "lab s.toml --trials 1 --svg s.toml",
    "lab s.toml --trials 1 --html s.toml",
    "lab merge trials --html trials/trials-0-of-1.jsonl",
    "lab merge trials --html trials/experiment.json",
    "hunt s.toml --seeds 1..1 --save s.toml",
    "hunt s.toml --seeds 1..1 --known known.txt --save known.txt",
    "ingest logs/n4.log --trace logs/n4.log",
    "ingest logs --trace logs/n4.log",
    "what-if nodes.txt --save nodes.txt",
    "what-if nodes.txt --hosts hosts.txt --save hosts.txt",
    "slot --keys keys.txt --svg keys.txt",
    "slot --keys keys.txt --nodes nodes.txt --svg nodes.txt",
    "new --from nodes.txt nodes.txt",
];

fn command(folder: &TempDir, line: &str) -> Command {
    let mut command = program(line.split(' '));
    command.current_dir(folder);
    command
}

fn folder_with_inputs() -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    for (name, text) in [
        ("s.toml", SMALL),
        ("conf.toml", WITH_CONF),
        ("redis.conf", "include included.conf\n"),
        ("included.conf", "port 7000\n"),
        ("known.txt", "# none yet\n"),
        ("keys.txt", "foo\nbar\n"),
        ("hosts.txt", "10.0.0.1 h1\n"),
        ("nodes.txt", include_str!("../../fixtures/released/3/nodes.txt")),
    ] {
        fs::write(folder.path().join(name), text).expect("a file");
    }
    for line in ["run s.toml --log logs", "lab s.toml --trials 1 --out trials"] {
        assert_eq!(output(&mut command(&folder, line)).code, Some(0), "{line}");
    }
    folder
}

#[track_caller]
fn assert_kept(folder: &TempDir, command: &mut Command) {
    let input = folder.path().join(command.get_args().last().expect("a file"));
    let before = fs::read(&input).expect("an input");
    let refused = output(command);
    assert_eq!(refused.code, Some(2), "{command:?}: {}", refused.text());
    refused.has(&["is an input of this command"]);
    assert!(fs::read(&input).expect("an input") == before, "{command:?} has changed it");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn no_output_replaces_an_input() {
    let folder = folder_with_inputs();
    for line in COMMANDS {
        assert_kept(&folder, &mut command(&folder, line));
        assert_kept(&folder, &mut command(&folder, &format!("--force {line}")));
    }
}

#[test]
fn a_file_on_standard_input_is_an_input() {
    let folder = folder_with_inputs();
    let log = File::open(folder.path().join("logs/n4.log")).expect("a log");
    assert_kept(&folder, command(&folder, "ingest - --trace logs/n4.log").stdin(log));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_link_does_not_hide_an_input() {
    let folder = folder_with_inputs();
    symlink("s.toml", folder.path().join("link")).expect("a link");
    assert_kept(&folder, &mut command(&folder, "run s.toml --trace link"));
    assert_kept(&folder, &mut command(&folder, "run link --trace s.toml"));
}
