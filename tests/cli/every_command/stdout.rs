//! Full or closed standard output, and control characters in user text that must not reach the
//! terminal.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;
use std::process::{Command, Stdio};

use slotscope::scenario;
use support::printable;

use super::{SMALL, THREE, scenario as file};
use crate::support::program::program;
use testkit::sweep;

/// Placeholder for the path of a small scenario.
const PLAN: &str = "PLAN";

fn command(words: &[impl AsRef<OsStr>]) -> Command {
    let mut command = program(words);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// One command of each kind that prints something, the quick ones first.
const PRINTING: [&[&str]; 15] = [
    &[],
    &["--help"],
    &["--version"],
    &["run", PLAN],
    &["run", PLAN, "--format", "json"],
    &["explain", PLAN],
    &["explain", PLAN, "--no-plan", "--format", "json"],
    &["lessons"],
    &["lessons", "01-one-node"],
    &["lessons", "01-one-node", "--check"],
    &["play", PLAN, "--picture", "-"],
    &["hunt", "--checks"],
    &["hunt", PLAN, "--seeds", "1..1"],
    &["lab", "no-return", PLAN, "n_failovers > 0", "--futures", "2", "--moments", "2"],
    &["lab", "budget", PLAN, "--timeouts", "2000", "--trials", "2"],
];

/// Returns the commands with `PLAN` replaced by a file in `dir`.
fn printing(dir: &Path) -> impl Iterator<Item = Vec<String>> {
    let plan = file(dir, "plan", SMALL).display().to_string();
    let commands = sweep::choose(&PRINTING[..7], &PRINTING);
    commands.iter().map(move |words| words.iter().map(|w| w.replace(PLAN, &plan)).collect())
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn every_command_fails_if_stdout_is_full() {
    let dir = tempfile::tempdir().expect("a folder");
    for words in printing(dir.path()) {
        let full = File::options().write(true).open("/dev/full").expect("a device");
        let out = command(&words).stdout(full).output().expect("slotscope runs");
        let printed = String::from_utf8_lossy(&out.stderr);
        assert_eq!(out.status.code(), Some(2), "{words:?}: {printed}");
        assert!(
            printed.contains("standard output: ") && !printed.contains("panicked"),
            "{words:?}: {printed}"
        );
    }
}

/// Returns the exit code and stderr of a command whose stdout is closed.
fn with_closed_stdout(words: &[impl AsRef<OsStr>]) -> (Option<i32>, String) {
    let mut child = command(words).spawn().expect("slotscope runs");
    drop(child.stdout.take());
    let mut printed = String::new();
    child.stderr.take().expect("a pipe").read_to_string(&mut printed).expect("text");
    (child.wait().expect("it ends").code(), printed)
}

#[test]
fn a_closed_stdout_does_not_change_the_exit_code() {
    let dir = tempfile::tempdir().expect("a folder");
    for words in printing(dir.path()) {
        let (code, printed) = with_closed_stdout(&words);
        assert!(code == Some(0) && printed.is_empty(), "{words:?}: {code:?}: {printed}");
    }

    let with_step = |action: &str| {
        let text = [THREE.trim(), "[[step]]", "at = '1s'", action].join("\n");
        let path = file(dir.path(), "step", &text);
        with_closed_stdout(&[OsStr::new("run"), path.as_os_str()])
    };
    let (code, printed) = with_step("do.kill = 'n77'");
    assert_eq!(code, Some(2), "{printed}");
    assert!(printed.contains("step.toml:7"), "{printed}");
    assert_eq!(with_step("expect.cluster-state.all = 'fail'"), (Some(1), String::new()));
}

/// Escape sequences, written for TOML, that set the window title, clear the screen and reverse the
/// writing direction.
const ESCAPES: &str = "a\\u001b]0;owned\\u0007\\u001b[2J\\u009b2J\\u202eb";

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn escapes_control_characters_in_scenarios() {
    let dir = tempfile::tempdir().expect("a folder");
    let path = dir.path().join("hostile\u{1b}[2J.toml");
    let text = format!(
        r#"
title = "{ESCAPES}"
teaches = ["{ESCAPES}"]
end = "12s"
[cluster]
hosts = ["{ESCAPES}"]
[[step]]
at = "1s"
say = "{ESCAPES}"
[[step]]
at = "2s"
do.kill = "n1"
[[step]]
at = "3s"
do.command = {{ node = "n2", run = "ECHO '{ESCAPES}'" }}
"#
    );
    std::fs::write(&path, &text).expect("a file");
    let file = path.to_str().expect("a path");
    let escaped = |words: &[&str]| {
        let out = command(words).output().expect("slotscope runs");
        let printed = String::from_utf8([out.stdout, out.stderr].concat()).expect("UTF-8");
        assert!(
            matches!(printable(&printed), std::borrow::Cow::Borrowed(_)),
            "{words:?}: {printed:?}"
        );
        (out.status.code(), printed)
    };
    let commands = [
        &["run", file][..],
        &["explain", file, "-v"],
        &["hunt", file, "--seeds", "1..2"],
        &["lab", "no-return", file, "won never", "--futures", "2", "--moments", "2"],
    ];
    for words in sweep::choose(&commands[..2], &commands) {
        let (code, printed) = escaped(words);
        assert!(code != Some(2) && printed.contains("a\\x1b]0;owned\\x07"), "{words:?}: {printed}");
    }
    let (_, json) = escaped(&["explain", file, "--format", "json"]);
    let json: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    assert_eq!(
        json["scenario"], "a\u{1b}]0;owned\u{7}\u{1b}[2J\u{9b}2J\u{202e}b",
        "the value is as it was"
    );
    // Error messages quote the text, the file name and the arguments.
    std::fs::write(&path, text.replace("hosts =", &format!("\"{ESCAPES}\" ="))).expect("a file");
    escaped(&["run", "x", "--\u{9b}2J\u{202e}"]);
    for words in [&["run", file][..], &["play", file], &["lessons", file]] {
        let (code, printed) = escaped(words);
        assert!(code == Some(2) && printed.contains("\\x1b"), "{words:?}: {printed}");
    }
    let raw = "title = \"t\" # \u{202e}\u{9b}2J\n[[step]\n# \u{202e}\n";
    let mistakes = scenario::parse("\u{1b}c", raw, Path::new("")).expect_err("no scenario");
    for shown in [mistakes.to_string(), mistakes.fancy(false, 80)] {
        assert!(matches!(printable(&shown), std::borrow::Cow::Borrowed(_)), "{shown:?}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn quotes_suggested_commands_for_the_shell() {
    let dir = tempfile::tempdir().expect("a folder");
    let path = file(dir.path(), "my $(plan)", THREE);
    let out = command(&[path.to_str().expect("a path")]).output().expect("slotscope runs");
    let printed = String::from_utf8_lossy(&out.stderr);
    let proposed = printed
        .lines()
        .find(|line| line.starts_with("  slotscope "))
        .unwrap_or_else(|| panic!("{printed}"));
    let script = format!("slotscope() {{ printf '%s\\n' \"$@\"; }}; {proposed}");
    let heard_by_shell = Command::new("sh").args(["-c", &script]).output().expect("a shell");
    assert_eq!(
        String::from_utf8_lossy(&heard_by_shell.stdout),
        format!("play\n{}\n", path.display())
    );
}
