//! `slotscope lab`: experiments in parts and on disk.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

mod charts;
mod compare;
mod folder;
mod harms;
mod interrupted;
mod model;
mod offered;
mod outages;
mod questions;
mod recovery;
mod reports;
mod review;

use std::path::Path;
use std::process::{Command, Output};

use crate::support::program::{PROGRAM, program};

const SCENARIO: &str = "title = \"t\"\nend = \"1s\"\n[cluster]\nmasters = 3\nreplicas-per-master \
                        = 0\nform = \"nodes.conf\"\n[[step]]\nat = \"1s\"\nexpect.cluster-state = \
                        { all = \"ok\" }\n";

fn lab(words: &[&str], env: &[(&str, &str)]) -> Output {
    program(["lab"]).args(words).envs(env.iter().copied()).output().expect("slotscope runs")
}

/// Returns a report with all its words on one line.
fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn scenario(dir: &Path) -> String {
    let file = dir.join("t.toml");
    std::fs::write(&file, SCENARIO).expect("a file");
    file.display().to_string()
}

#[test]
fn parts_run_by_a_scheduler_give_the_same_report() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = scenario(dir.path());
    let whole = lab(&[&file, "--trials", "12"], &[]);
    assert_eq!(whole.status.code(), Some(0), "{}", String::from_utf8_lossy(&whole.stderr));
    for (place, kubernetes) in [("auto", false), ("auto/3", true)] {
        let mut merge = vec!["merge".to_string()];
        for index in 0..3 {
            let out = dir.path().join(format!("{kubernetes}{index}")).display().to_string();
            let id = (index + 5).to_string();
            let index = index.to_string();
            let slurm = [
                ("SLURM_ARRAY_TASK_ID", id.as_str()),
                ("SLURM_ARRAY_TASK_MIN", "5"),
                ("SLURM_ARRAY_TASK_COUNT", "3"),
            ];
            let job = [("JOB_COMPLETION_INDEX", index.as_str())];
            let env: &[(&str, &str)] = if kubernetes { &job } else { &slurm };
            let part = lab(&[&file, "--trials", "12", "--shard", place, "--out", &out], env);
            assert_eq!(part.status.code(), Some(0), "{}", String::from_utf8_lossy(&part.stderr));
            merge.push(out);
        }
        let words: Vec<&str> = merge.iter().map(String::as_str).collect();
        assert_eq!(lab(&words, &[]).stdout, whole.stdout);
        // A missing part is an error.
        let less = lab(&words[..3], &[]);
        assert!(less.status.code() == Some(2), "{}", String::from_utf8_lossy(&less.stderr));
        assert!(String::from_utf8_lossy(&less.stdout).contains("8 of 12 trials"));
    }
}

#[test]
fn prints_only_the_metrics_that_were_asked_for() {
    let dir = tempfile::tempdir().expect("a folder");
    let printed =
        lab(&[&scenario(dir.path()), "--trials", "2", "--metric", "n_failovers"], &[]).stdout;
    let text = String::from_utf8(printed).expect("text");
    assert!(
        text.contains("\n  failovers  ") && !text.contains("bus") && !text.contains("outage"),
        "{text}"
    );
}

#[test]
fn notes_directives_that_some_versions_in_a_sweep_lack() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = scenario(dir.path());
    let text = SCENARIO.replace("[cluster]\n", "[cluster]\nconfig = { cluster-databases = 4 }\n");
    std::fs::write(&file, text).expect("a file");
    let sweep =
        lab(&[&file, "--trials", "2", "--sweep", "version=redis-7.0,valkey-9.0,valkey-9.1"], &[]);
    let stderr = String::from_utf8_lossy(&sweep.stderr);
    assert_eq!(
        stderr.matches("redis-7.0 does not know `cluster-databases`").count(),
        1,
        "{stderr}"
    );
    assert_eq!(stderr.matches("does not know").count(), 1, "{stderr}");
}

#[test]
fn a_full_disk_loses_no_finished_trial() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = scenario(dir.path());
    let whole = lab(&[&file, "--trials", "40", "--format", "csv"], &[]);
    let out = dir.path().join("out").display().to_string();
    // A limit on the file size makes writes fail, as on a full disk.
    let limited = "trap '' XFSZ; ulimit -f 16; exec \"$@\"";
    let full = Command::new("sh")
        .args(["-c", limited, "sh", PROGRAM, "lab", &file, "--trials", "40", "--out", &out])
        .output()
        .expect("sh runs");
    let stderr = String::from_utf8_lossy(&full.stderr);
    assert!(full.status.code() == Some(2) && stderr.contains("trials-0-of-1.jsonl"), "{stderr}");
    let kept = std::fs::read_to_string(dir.path().join("out/trials-0-of-1.jsonl")).expect("rows");
    let finished = kept.lines().count() - usize::from(!kept.ends_with('\n'));
    assert!((1..40).contains(&finished), "{finished}");
    let again = lab(&[&file, "--trials", "40", "--out", &out, "--resume", "--format", "csv"], &[]);
    assert_eq!(again.status.code(), Some(0), "{}", String::from_utf8_lossy(&again.stderr));
    assert_eq!(again.stdout, whole.stdout);
}
