//! Runs a reproduction script on a real server.

use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{fs::File, path::Path};

use super::script;
use crate::servers::processes::sleep_until;
use crate::servers::scratch::Scratch;
use engine::base::Error;
use engine::check::Invariant;
use scenario::Scenario;
use support::process::{Signal, signal_group, use_new_group};
use support::{Ports, replace_without_sync};

/// Number of trials to run concurrently. They spend most of their time waiting.
const AT_ONCE: u64 = 5;

/// Runs a defect's reproduction script against the executable `server`. Returns the script's output
/// for each trial that reproduced the defect.
///
/// # Errors
/// If the script fails in every trial, or if `stop` is set.
pub(crate) fn run_on_server(
    scenario: &Scenario,
    broken: &[&Invariant],
    server: &Path,
    trials: u64,
    stop: &AtomicBool,
) -> Result<Vec<String>, Error> {
    let trial = || run_once(scenario, broken, server, stop);
    let mut results = Vec::new();
    while (results.len() as u64) < trials && !stop.load(Ordering::Relaxed) {
        std::thread::scope(|scope| {
            let count = AT_ONCE.min(trials - results.len() as u64);
            let running: Vec<_> = (0..count).map(|_| scope.spawn(trial)).collect();
            results.extend(running.into_iter().map(|thread| thread.join().expect("a trial")));
        });
    }
    if stop.load(Ordering::Relaxed) {
        return Err("stopped".into());
    }
    match results.iter().find_map(|result| result.as_ref().err()) {
        Some(e) if results.iter().all(Result::is_err) => Err(e.clone()),
        _ => Ok(results.into_iter().flatten().flatten().collect()),
    }
}

/// Returns the script's output if it reproduces the defect.
fn run_once(
    scenario: &Scenario,
    broken: &[&Invariant],
    server: &Path,
    stop: &AtomicBool,
) -> Result<Option<String>, Error> {
    let ports = Ports::free(scenario.plan.nodes.len())?;
    let dir = Scratch::new(false)?;
    let file = dir.path().join("reproduce.sh");
    let output_file = dir.path().join("said.txt");
    replace_without_sync(&file, script(scenario, broken, &ports.numbers).text.as_bytes())?;
    let out = File::create(&output_file).map_err(|e| e.to_string())?;
    let mut command = Command::new("sh");
    command.arg(&file).arg(server).arg(dir.path()).stdin(Stdio::null());
    command.stderr(out.try_clone().map_err(|e| e.to_string())?).stdout(out);
    use_new_group(&mut command);
    let mut shell = command.spawn().map_err(|e| format!("sh: {e}"))?;
    dir.record(&shell);
    loop {
        if let Some(status) = shell.try_wait().map_err(|e| e.to_string())? {
            let output = std::fs::read_to_string(&output_file).unwrap_or_default();
            return match status.code() {
                Some(0) => Ok(Some(output)),
                Some(1) => Ok(None),
                _ => Err(Error::new(format!("the script failed: {}", output.trim_end()))),
            };
        }
        if let Err(e) = sleep_until(Instant::now() + Duration::from_millis(50), stop) {
            // On SIGTERM, the script stops its servers before it exits.
            let _ = signal_group(shell.id(), Signal::TERM);
            let _ = shell.wait();
            return Err(e);
        }
    }
}
