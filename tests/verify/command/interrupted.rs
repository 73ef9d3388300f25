//! A stopped `verify` gives no verdict, and leaves no servers or folders behind.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use verify::real;

use super::{KILL, subject};
use crate::support::hang::eventually;
use crate::support::program::{interrupt, program};
use crate::support::require_redis;

/// Ctrl-C ends the run and its servers.
#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn a_stopped_trial_ends_with_an_error() {
    require_redis();
    let subject = subject(KILL);
    let stop = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let run = scope.spawn(|| real(&subject, 0, 1, &stop));
        std::thread::sleep(Duration::from_millis(600));
        stop.store(true, Ordering::Relaxed);
        let error = run.join().expect("a trial").expect_err("the trial was stopped");
        assert_eq!(error.to_string(), "stopped");
    });
}

/// Counts the processes with a working directory below `dir`.
fn count_processes_in(dir: &Path) -> usize {
    let all = std::fs::read_dir("/proc").expect("processes").filter_map(Result::ok);
    all.filter(|p| std::fs::read_link(p.path().join("cwd")).is_ok_and(|cwd| cwd.starts_with(dir)))
        .count()
}

#[track_caller]
fn wait_for_servers(dir: &Path, count: usize) {
    let is_reached = eventually(|| count_processes_in(dir) == count);
    assert!(is_reached, "{} servers run, not {count}", count_processes_in(dir));
}

/// Returns `verify` with a scenario whose servers keep their files below `dir`.
fn verify_within(dir: &Path, scenario: &str, more: &[&str]) -> Command {
    let file = dir.join("scenario.toml");
    std::fs::write(&file, scenario).expect("a file");
    let mut command = program(["verify", "--jobs", "1", "--simulated", "1"]);
    command.arg(file).args(more).env("TMPDIR", dir);
    command
}

/// Returns a scenario in which one of two servers is paused until `end`.
fn paused_until(end: &str) -> String {
    format!(
        r#"
        title = "t"
        end = "{end}"
        [replication]
        replicas = 1
        config = {{ save = "", repl-diskless-sync-delay = 0 }}
        [[step]]
        at = "100ms"
        do.pause = "n2"
        "#
    )
}

fn scratch_folders(dir: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(dir).expect("a folder").flatten();
    let ours =
        entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("slotscope-"));
    ours.map(|entry| entry.path()).collect()
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn a_stopped_run_has_no_verdict() {
    require_redis();
    for signal in [Signal::INT, Signal::TERM] {
        let dir = tempfile::tempdir().expect("a folder");
        let mut command = verify_within(dir.path(), &paused_until("300ms"), &["--trials", "10000"]);
        let run = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it runs");
        // Each trial has its own folder, so a second one shows that the first trial is over.
        let mut seen = BTreeSet::new();
        eventually(|| {
            seen.extend(scratch_folders(dir.path()));
            seen.len() > 1
        });
        kill_process(Pid::from_child(&run), signal).expect("it runs");
        let ended = run.wait_with_output().expect("it ends");
        let said = String::from_utf8_lossy(&ended.stderr);
        assert_eq!(ended.status.code(), Some(130), "{said}");
        assert!(said.contains(" of 10,000 real trials") && !said.contains("after 0"), "{said}");
        assert!(ended.stdout.is_empty() && scratch_folders(dir.path()).is_empty());
    }
}

#[test]
fn a_stopped_comparison_with_a_recording_has_no_verdict() {
    let recording = "tests/fixtures/oracle/S1_nt2000.json";
    let mut run = program(["verify", "scenarios/oracle/S1.toml", "--compare", recording])
        .args(["--simulated", "100000"])
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .expect("slotscope runs");
    interrupt(&mut run);
    let ended = run.wait_with_output().expect("it ends");
    assert!(ended.status.code() == Some(130) && ended.stdout.is_empty(), "{ended:?}");
}

/// After SIGKILL the run cannot clean up, but its servers end anyway, even stopped ones.
#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn the_next_run_removes_the_folder_of_a_dead_run_but_not_of_a_live_one() {
    require_redis();
    let dir = tempfile::tempdir().expect("a folder");
    let within = dir.path().canonicalize().expect("a path");
    // If a run ends early, its error is in the output of the tests.
    let mut command = verify_within(&within, &paused_until("10m"), &["--trials", "1"]);
    let mut start = || command.spawn().expect("it runs");
    let mut live = start();
    wait_for_servers(&within, 2);
    let of_live_run = scratch_folders(&within);
    for signal in [Signal::KILL, Signal::TERM] {
        let mut run = start();
        wait_for_servers(&within, 4);
        assert_eq!(scratch_folders(&within).len(), 2, "the folder of a dead run is gone");
        kill_process(Pid::from_child(&run), signal).expect("it runs");
        run.wait().expect("it is a child");
        wait_for_servers(&within, 2);
    }
    assert_eq!(scratch_folders(&within), of_live_run);
    live.kill().expect("it runs");
    live.wait().expect("it is a child");
}
