//! Bad input gives one clear error with its position and exit code 2, never a panic.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

mod destinations;
mod errors;
mod files;
mod ignored;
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

const THREE: &str = "title = \"t\"\n[cluster]\nmasters = 3\nreplicas-per-master = 1\n";

/// An eight-second run in which a master is killed and replaced.
const SMALL: &str = "title = \"t\"\nend = \"8s\"\n[cluster]\nmasters = 3\nreplicas-per-master = \
                     1\nform = \"nodes.conf\"\nconfig = { cluster-node-timeout = 1000 \
                     }\n[[step]]\nat = \"1s\"\ndo.kill = \"n1\"\n";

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
fn names_the_version_whose_rules_apply() {
    let dir = tempfile::tempdir().expect("a folder");
    let text = SMALL.replace("[cluster]", "[cluster]\nversion = \"redis-8.2.3\"");
    let path = scenario(dir.path(), "new", &text);
    for command in ["run", "explain"] {
        let output = output(program([OsStr::new(command), path.as_os_str()]).arg("-v"));
        assert!(output.out.contains("t (Redis 8.2, seed 1)\n"), "{command}: {}", output.out);
    }
}

#[test]
fn a_scenario_is_not_its_own_configuration_file() {
    let dir = tempfile::tempdir().expect("a folder");
    let text = "title = \"t\"\n[cluster]\nreplicas-per-master = 0\nconf-files = [\"own.toml\", \
                \"own.toml\", \"own.toml\"]\n";
    assert_rejected(&scenario(dir.path(), "own", text), &["own.toml:1:1: Bad directive"]);
}

#[test]
fn suggests_play_for_a_scenario_without_a_command() {
    for name in ["05-by-hand", "scenarios/cluster/chapter-cluster.toml"] {
        let (code, text) = slotscope(&[name]);
        assert_eq!(code, Some(2), "{text}");
        assert!(text.contains(&format!("slotscope play {name}")), "{text}");
    }
    assert!(!slotscope(&["paly"]).1.contains("is a scenario"));
}

/// Lessons can be opened by number, with or without `play`. A file with that name takes precedence.
#[test]
fn a_number_opens_a_lesson() {
    for (words, expected) in [
        (&["20"][..], "`play` needs a terminal"),
        (&["play", "20"], "`play` needs a terminal"),
        (&["--lang", "zh", "20", "--seed", "4"], "`play` 需要终端"),
    ] {
        let (code, text) = slotscope(words);
        assert!(code == Some(2) && text.contains(expected), "{words:?}: {text}");
    }
    for words in [&["99"][..], &["play", "99"]] {
        assert!(slotscope(words).1.contains("the lessons are numbered 1 to 23"), "{words:?}");
    }
    let (code, text) = slotscope(&["nonsense"]);
    assert!(code == Some(2) && text.contains("`slotscope` opens the player"), "{text}");
    let dir = tempfile::tempdir().expect("a folder");
    std::fs::write(dir.path().join("20"), "nonsense").expect("a file");
    let output = output(program(["20"]).current_dir(dir.path()));
    assert!(output.err.contains("20:1"), "{output:?}");
}

#[test]
fn suggests_similar_names() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = scenario(dir.path(), "mine", THREE).display().to_string();
    for (words, suggestion) in [
        (&["exprt", "sandbox"][..], "did you mean `export`?"),
        (&["chapter-clustr"], "slotscope play chapter-cluster"),
        (&["run", "sandbxo"], "did you mean `sandbox`?"),
        (&["run", &file.replace("mine", "mnie")], &format!("did you mean `{file}`?")),
    ] {
        let (code, text) = slotscope(words);
        assert!(code == Some(2) && text.contains(suggestion), "{words:?}: {text}");
    }
}

#[test]
fn accepts_the_language_before_and_after_a_command() {
    let title = |words: &[&str]| {
        let output = output(&mut program(words));
        output.out.lines().next().unwrap_or_default().to_string()
    };
    let expected = title(&["run", "chapter-cluster", "--lang", "zh"]);
    assert!(expected.starts_with("主节点"), "{expected}");
    assert_eq!(title(&["--lang", "zh", "run", "chapter-cluster"]), expected);
    assert_eq!(title(&["--lang", "en", "run", "--lang", "zh", "chapter-cluster"]), expected);
}

#[test]
fn help_lists_each_command_in_one_line() {
    let help = output(program(["--help"]).env_remove("COLUMNS")).out;
    let commands = help.split_once("Options:").expect("options").0;
    assert!(!commands.contains("\n   "), "a description is wrapped:\n{help}");
    assert!(help.contains("Real clients:\n  serve ") && !help.contains("  shot "), "{help}");
}

#[test]
fn shows_the_position_of_errors_in_scenarios() {
    let dir = tempfile::tempdir().expect("a folder");
    let cases: [(&str, String, &[&str]); 8] = [
        ("syntax", format!("{THREE}[[step\n"), &["syntax.toml:5"]),
        ("unknown-key", format!("{THREE}mastres = 4\n"), &["unknown-key.toml:5", "mastres"]),
        (
            "unknown-node",
            format!("{THREE}[[step]]\nat = \"1s\"\ndo.kill = \"n77\"\n"),
            &["unknown-node.toml:7", "n77"],
        ),
        (
            "backwards",
            format!(
                "{THREE}[[step]]\nat = \"5s\"\ndo.kill = \"n1\"\n[[step]]\nat = \"2s\"\ndo.kill = \
                 \"n2\"\n"
            ),
            &["backwards.toml:9"],
        ),
        (
            "negative-rate",
            format!("{THREE}[[client]]\nkind = \"cluster-writer\"\nname = \"a\"\nrate = -3\n"),
            &["negative-rate.toml:8"],
        ),
        ("nobody", "title = \"t\"\n[cluster]\nmasters = 0\n".to_string(), &["nobody.toml:3"]),
        ("crowd", "title = \"t\"\n[cluster]\nmasters = 5000\n".to_string(), &["crowd.toml:3"]),
        (
            "negative-time",
            format!("{THREE}[[step]]\nat = \"-2s\"\ndo.kill = \"n1\"\n"),
            &["negative-time.toml:6"],
        ),
    ];
    for (name, text, words) in cases {
        assert_rejected(&scenario(dir.path(), name, &text), words);
    }
}

#[test]
fn rejects_two_nodes_on_one_port() {
    let dir = tempfile::tempdir().expect("a folder");
    for n in 1..=3 {
        let port = if n == 3 { 7001 } else { 7000 + n };
        std::fs::write(
            dir.path().join(format!("{n}.conf")),
            format!("port {port}\ncluster-enabled yes\n"),
        )
        .expect("a file");
    }
    let text = "title = \"t\"\n[cluster]\nmasters = 3\nconf-files = [\"1.conf\", \"2.conf\", \
                \"3.conf\"]\n";
    assert_rejected(&scenario(dir.path(), "ports", text), &["7001"]);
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
