//! Runs the program as a user does.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use super::hang;

pub const PROGRAM: &str = env!("CARGO_BIN_EXE_slotscope");

/// Returns the program in `SLOTSCOPE_BIN`, or else the one that the tests were built with.
pub fn optimised() -> PathBuf {
    let program = std::env::var_os("SLOTSCOPE_BIN").map_or(PROGRAM.into(), PathBuf::from);
    let program = Path::new(env!("CARGO_MANIFEST_DIR")).join(program);
    program.canonicalize().expect("SLOTSCOPE_BIN is a file")
}

/// What a command printed, and its exit code.
#[derive(Debug)]
pub struct Output {
    pub code: Option<i32>,
    pub out: String,
    pub err: String,
}

impl Output {
    /// Returns stdout and stderr as one text.
    pub fn text(&self) -> String {
        format!("{}{}", self.out, self.err)
    }

    /// Panics unless the output contains all of these texts.
    #[track_caller]
    pub fn has(&self, wanted: &[&str]) {
        let all = self.text();
        for text in wanted {
            assert!(all.contains(text), "no {text:?} in:\n{all}");
        }
    }

    /// Panics if the output contains any of these texts.
    #[track_caller]
    pub fn lacks(&self, unwanted: &[&str]) {
        let all = self.text();
        for text in unwanted {
            assert!(!all.contains(text), "{text:?} in:\n{all}");
        }
    }
}

/// Returns a command that runs the program with these arguments, in English, and without input
/// and colours. Its screen is so wide that no sentence is wrapped. Reruns are slow without
/// optimisation, so `explain` makes none unless it gets a `--budget`.
pub fn program<A: AsRef<OsStr>>(args: impl IntoIterator<Item = A>) -> Command {
    let mut command = Command::new(PROGRAM);
    let mut words = Vec::from_iter(args.into_iter().map(|word| word.as_ref().to_owned()));
    if words.first().is_some_and(|word| word == "explain") && !words.contains(&"--budget".into()) {
        words.insert(1, "--budget=0".into());
    }
    command.args(words).stdin(Stdio::null());
    command.env("NO_COLOR", "1").env("LC_ALL", "C.UTF-8").env("COLUMNS", "1000");
    command
}

/// Reduces each run of spaces to one, so that a test does not depend on the widths of columns.
pub fn single_spaced(text: &str) -> String {
    let mut chars: Vec<char> = text.chars().collect();
    chars.dedup_by(|a, b| *a == ' ' && *b == ' ');
    String::from_iter(chars)
}

/// Runs a command to its end.
pub fn output(command: &mut Command) -> Output {
    let name = format!("{command:?}");
    let out = hang::guarded(&name, || command.output()).expect("the command starts");
    let text = |bytes| String::from_utf8(bytes).expect("the output is UTF-8");
    Output { code: out.status.code(), out: text(out.stdout), err: text(out.stderr) }
}

/// Runs the program. Returns its exit code, and stdout and stderr as one text.
pub fn slotscope<A: AsRef<OsStr>>(args: impl IntoIterator<Item = A>) -> (Option<i32>, String) {
    let output = output(&mut program(args));
    (output.code, output.text())
}

/// Runs the program in a folder of `tests/fixtures/inputs`.
pub fn in_inputs(folder: &str, args: &[&str]) -> Output {
    let inputs = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs");
    output(program(args).current_dir(format!("{inputs}/{folder}")))
}

/// Sends Ctrl-C to a running command, once it handles it. SIGTERM is the last handler that it
/// installs.
pub fn interrupt(child: &mut Child) {
    let catches_it = |id: u32| {
        let status = std::fs::read_to_string(format!("/proc/{id}/status")).unwrap_or_default();
        let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:"));
        caught.is_some_and(|mask| {
            u64::from_str_radix(mask.trim(), 16).is_ok_and(|mask| mask & 1 << 14 != 0)
        })
    };
    while !catches_it(child.id()) {
        assert!(child.try_wait().expect("a child").is_none(), "it ended by itself");
        std::thread::yield_now();
    }
    signal(child, "-INT");
}

/// Sends a signal, such as `-TERM`.
pub fn signal(child: &Child, name: &str) {
    let sent = Command::new("kill").args([name, &child.id().to_string()]).status();
    assert!(sent.expect("kill runs").success());
}
