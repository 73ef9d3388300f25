//! What all commands have in common: their errors, help, input and output.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

mod destinations;
mod errors;
mod files;
mod inputs;
mod interrupted;
mod pipes;
mod reports;
mod stdout;

use std::ffi::OsStr;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use slotscope::trace::MODEL;

use crate::support::program::{output, program};
use crate::support::transcript::transcripts;

transcripts![floods, ignored, names, positions];

/// Maximum time to reject any file.
const PATIENCE: Duration = Duration::from_secs(20);

fn slotscope(words: &[&str]) -> (Option<i32>, String) {
    let begin = Instant::now();
    let output = output(&mut program(words));
    assert!(begin.elapsed() < PATIENCE, "{words:?} took {:?}", begin.elapsed());
    (output.code, output.err)
}

/// Checks that every command that reads scenarios rejects the file with an error that contains all
/// of `words`.
fn assert_rejected(file: &Path, words: &[&str]) {
    for command in ["run", "explain", "lab"] {
        let (code, text) = slotscope(&[command, file.to_str().expect("a path")]);
        assert_eq!(code, Some(2), "{command} {}: {text}", file.display());
        for word in words {
            assert!(text.contains(word), "{command}: no `{word}` in\n{text}");
        }
        assert!(!text.contains("panicked"), "{text}");
    }
}

fn scenario(dir: &Path, name: &str, text: &str) -> PathBuf {
    let path = dir.join(format!("{name}.toml"));
    std::fs::write(&path, text).expect("a file");
    path
}

const THREE: &str = r#"
title = "t"
[cluster]
masters = 3
replicas-per-master = 1
"#;

/// An eight-second run in which a master is killed and replaced.
const SMALL: &str = r#"
title = "t"
end = "8s"
[cluster]
masters = 3
replicas-per-master = 1
form = "nodes.conf"
config = { cluster-node-timeout = 1000 }
[[step]]
at = "1s"
do.kill = "n1"
"#;

const WITH_CONF: &str = "
title = 't'
end = '1s'
[replication]
conf-files = ['redis.conf']
";

#[test]
fn a_run_that_another_model_saved_has_a_note() {
    let printed = output(&mut program(["--version"])).out;
    assert!(printed.trim_end().ends_with(&format!("(model {MODEL})")), "{printed}");
    let dir = tempfile::tempdir().expect("a folder");
    for (saved, has_note) in [(MODEL, false), (MODEL + 1, true), (1, true)] {
        let path = scenario(dir.path(), "saved", &format!("model = {saved}\n{SMALL}"));
        let run = output(program([OsStr::new("run"), path.as_os_str()]).arg("-v"));
        assert_eq!(run.code, Some(0), "{}", run.err);
        assert_eq!(run.out.contains("the same seed may give"), has_note, "{}", run.out);
        assert!(run.out.contains(&format!(", model {MODEL}\n")), "{}", run.out);
    }
}

#[test]
fn help_lists_each_command_in_one_line() {
    let help = output(program(["--help"]).env_remove("COLUMNS")).out;
    let commands = help.split_once("Options:").expect("options").0;
    assert!(!commands.contains("\n   "), "a description is wrapped:\n{help}");
    assert!(help.contains("Real clients:\n  serve ") && !help.contains("  shot "), "{help}");
}

#[test]
fn rejects_files_that_are_not_scenarios() {
    let dir = tempfile::tempdir().expect("a folder");
    let binary = dir.path().join("binary.toml");
    let bytes: Vec<u8> =
        (0..100_000u32).map(|i| (i.wrapping_mul(2_654_435_761) >> 13) as u8).collect();
    std::fs::write(&binary, bytes).expect("a file");
    assert_rejected(&binary, &["binary.toml"]);
    // A sparse file of one gigabyte, which must not be read to the end.
    let huge = dir.path().join("huge.toml");
    File::create(&huge).and_then(|f| f.set_len(1 << 30)).expect("a file");
    assert_rejected(&huge, &["huge.toml"]);
    assert_rejected(&dir.path().join("absent.toml"), &["absent.toml"]);
    assert_rejected(dir.path(), &[]);
    // The same files given as recordings.
    for file in [&huge, &binary, &dir.path().join("absent.json")] {
        let file = file.to_str().expect("a path");
        let (code, text) = slotscope(&[
            "verify",
            "scenarios/oracle/S1.toml",
            "--simulated",
            "1",
            "--compare",
            file,
        ]);
        assert_eq!(code, Some(2), "{text}");
    }
}

#[test]
fn a_help_has_no_empty_default_and_compares_servers_only_where_it_can() {
    for command in ["play", "export", "run", "explain", "serve", "lab budget", "lab", "hunt"] {
        let help = output(program(command.split(' ')).arg("--help"));
        help.lacks(&["[default: ]"]);
        let server = help.out.lines().find(|line| line.trim_start().starts_with("--server"));
        let compares = server.is_some_and(|line| line.contains("compared"));
        assert_eq!(compares, ["lab", "hunt"].contains(&command), "{command}: {server:?}");
    }
}
