//! Kills and full disks at random moments of `lab --out`. Every finished trial is kept once, and
//! the report is that of an undisturbed run. `SLOTSCOPE_KILLS=200` runs for longer.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use engine::base::rng::mix;
use rustix::process::{Pid, Signal, kill_process};

use super::{Lab, QUICK};
use crate::support::broken::setting;
use crate::support::program::PROGRAM;
use testkit::sweep;

const TRIALS: &str = "60";

/// How a run is interrupted.
#[derive(Clone, Copy, Debug)]
enum Interruption {
    Kill,
    Term,
    FullDisk,
}

/// An experiment that is interrupted until it is complete.
struct Run {
    file: PathBuf,
    out: PathBuf,
    /// The rows after the last interruption.
    kept: Vec<String>,
}

impl Run {
    fn rows(&self) -> PathBuf {
        self.out.join("trials-0-of-1.jsonl")
    }

    /// Starts or resumes it with a limit on the file size, in blocks.
    fn start(&self, blocks: &str) -> Child {
        let limited = "trap '' XFSZ; ulimit -f \"$0\"; exec \"$@\"";
        Command::new("sh")
            .args(["-c", limited, blocks, PROGRAM, "lab"])
            .arg(&self.file)
            .args(["--trials", TRIALS, "--threads", "2", "--resume", "--out"])
            .arg(&self.out)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("sh runs")
    }

    /// Interrupts it once the rows file has `at` bytes, unless it ends before.
    fn interrupt(&self, by: Interruption, at: u64) -> ExitStatus {
        if let Interruption::FullDisk = by {
            return self.start(&(at / 512).to_string()).wait().expect("it ends");
        }
        let mut child = self.start("unlimited");
        let length = || fs::metadata(self.rows()).map_or(0, |m| m.len());
        while length() < at && child.try_wait().expect("a child").is_none() {
            std::thread::sleep(Duration::from_micros(300));
        }
        let signal = if let Interruption::Kill = by { Signal::KILL } else { Signal::TERM };
        // It may have ended already.
        let _ = kill_process(Pid::from_child(&child), signal);
        child.wait().expect("it ends")
    }

    /// Checks that no finished trial is missing or repeated.
    fn check(&mut self, after: &str) {
        let text = fs::read_to_string(self.rows()).unwrap_or_default();
        let whole = text.rfind('\n').map_or("", |end| &text[..end]);
        let rows: Vec<String> = whole.lines().map(str::to_string).collect();
        assert!(rows.starts_with(&self.kept), "{after}: rows are gone");
        let number = |row: &String| {
            let row: serde_json::Value =
                serde_json::from_str(row).unwrap_or_else(|e| panic!("{after}: {e}: {row}"));
            row["trial"].as_u64().expect("a number")
        };
        let numbers: BTreeSet<u64> = rows.iter().map(number).collect();
        assert_eq!(numbers.len(), rows.len(), "{after}: a trial is there twice");
        self.kept = rows;
    }
}

fn reports(out: &Path) -> Vec<Option<Vec<u8>>> {
    ["report.json", "trials.csv", "report.txt", "report.html"]
        .map(|name| fs::read(out.join(name)).ok())
        .to_vec()
}

#[test]
fn interrupted_runs_keep_each_finished_trial_once() {
    let rounds = setting("SLOTSCOPE_KILLS").unwrap_or(sweep::choose(3, 16));
    let lab = Lab::new(&[QUICK]);
    let new =
        |name: String| Run { file: lab.path("t.toml"), out: lab.path(&name), kept: Vec::new() };
    let whole = new("whole".into());
    assert!(whole.start("unlimited").wait().is_ok_and(|s| s.success()));
    let expected = reports(&whole.out);
    assert!(expected.iter().all(Option::is_some));
    let length = fs::metadata(whole.rows()).expect("rows").len();

    let mut run = new("0".into());
    let mut done = 0;
    for round in 0..rounds {
        let draw = mix(round + 1);
        let by =
            [Interruption::Kill, Interruption::Term, Interruption::FullDisk][(draw % 3) as usize];
        // Some interruptions come at the start, others while reports are written.
        let at = (draw >> 8) % (length * 5 / 4);
        let status = run.interrupt(by, at);
        run.check(&format!("round {round}, {by:?} at {at} bytes"));
        if status.success() {
            assert!(reports(&run.out) == expected, "round {round}: another report");
            done += 1;
            run = new(done.to_string());
        }
    }
    assert!(run.start("unlimited").wait().is_ok_and(|s| s.success()));
    run.check("at last");
    assert!(reports(&run.out) == expected, "another report at last");
}
