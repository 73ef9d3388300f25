//! An output folder belongs to one experiment, and to one process at a time.

use std::fs;
use std::process::{Child, Stdio};

use super::{Lab, QUICK, ROWS, json, unwrapped};
use crate::support::hang::eventually;
use crate::support::program::{output, signal};

/// Starts an experiment that never finishes, and waits until it has stored some trials.
fn start_endless_experiment(lab: &Lab) -> Child {
    let mut command = lab.command("t.toml --trials 1000000 --threads 1 --out out");
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
    let stored = || fs::read_to_string(lab.path(ROWS)).unwrap_or_default().lines().count();
    assert!(eventually(|| stored() >= 12), "no trials are stored");
    child
}

#[test]
#[ignore = "slow: .ci/run long"]
fn an_interrupted_run_reports_its_progress() {
    let lab = Lab::new(&[QUICK]);
    let child = start_endless_experiment(&lab);
    signal(&child, "-TERM");
    let stopped = child.wait_with_output().expect("it ends");
    assert_eq!(stopped.status.code(), Some(130));

    let stdout = String::from_utf8_lossy(&stopped.stdout);
    let stderr = String::from_utf8_lossy(&stopped.stderr);
    let progress = stdout.split(['(', ')']).nth(1).expect("the number of trials");
    assert!(progress.ends_with(" of 1,000,000 trials"), "{stdout}");
    assert!(stderr.contains(&format!("stopped after {progress}")), "{stderr}");
    assert!(lab.read("out/report.html").contains(progress));
    assert!(lab.read("out/report.txt").contains(progress));
    let report = json(&lab.read("out/report.json"));
    assert_eq!(report["planned"], 1_000_000);
    assert_eq!(report["finished"], report["trials"].as_array().expect("trials").len());
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_second_process_cannot_write_to_the_folder() {
    let lab = Lab::new(&[QUICK]);
    let mut first = start_endless_experiment(&lab);
    let second = output(&mut lab.command("t.toml --trials 1000000 --resume --out out"));
    first.kill().and_then(|()| first.wait()).expect("it was running");
    assert_eq!(second.code, Some(2), "{}", second.text());
    second.has(&[&format!("process {} is writing it", first.id())]);
}

#[test]
fn ignores_repeated_and_damaged_rows() {
    let lab = Lab::new(&[QUICK]);
    let resume = "t.toml --trials 12 --format csv --resume --out out";
    let first = lab.run(resume);

    // Older versions left such rows behind after a full disk, or when two processes wrote to the
    // folder.
    let text = lab.read(ROWS);
    let rows: Vec<&str> = text.lines().collect();
    let glued = format!("{}{}", &rows[3][..40], rows[4]);
    let cut_off = &rows[11][..60];
    let damaged = [&rows[..10], &[glued.as_str()], &rows[..5], &[cut_off]].concat();
    lab.write(ROWS, &(damaged.join("\n") + "\n"));

    let again = lab.run(resume);
    assert_eq!(again.out, first.out);
    again.has(&["skipped 2 damaged lines"]);
}

#[test]
fn reports_the_finished_trials_of_any_model() {
    let lab = Lab::new(&[QUICK]);
    let resume = "t.toml --trials 3 --threads 1 --resume --out out";
    lab.run(resume);
    // One trial has finished, with a result that this model does not give.
    keep_rows(&lab, 1);
    lab.write(ROWS, &lab.read(ROWS).replace(r#""seed":"#, r#""seed":9"#));

    let mut experiment = json(&lab.read("out/experiment.json"));
    for model in [9999, 1] {
        experiment["model"] = model.into();
        lab.write("out/experiment.json", &experiment.to_string());
        let merged = lab.run("merge out");
        assert!(merged.out.contains("1 of 3 trials"), "{}", merged.out);
        merged.has(&["another version of the model", "warning: the report has only"]);
    }
    lab.run_with_exit(2, resume).has(&["slotscope lab merge"]);
    keep_rows(&lab, 0);
    lab.run_with_exit(2, "merge out").has(&["no trial has finished"]);
}

fn keep_rows(lab: &Lab, count: usize) {
    lab.write(ROWS, &String::from_iter(lab.read(ROWS).split_inclusive('\n').take(count)));
}

/// `experiment.json` in format 1.
const FORMAT_1: &str = r#"{
  "format": 1, "scenario": "t", "title": "t", "text": TEXT, "settings": [], "sweeps": [],
  "first_seed": 1, "trials": 6, "precision": null
}"#;

const WITH_CONF_FILES: &str = r#"
end = "1s"
cluster.form = "nodes.conf"
cluster.replicas-per-master = 0
cluster.conf-files = ["7000.conf", "7001.conf", "7002.conf"]
"#;
const RESUME: &str = "t.toml --trials 6 --resume --out out";
const MIXED: &str = "mixes two experiments";

fn write_conf_files(lab: &Lab, timeout: u32) {
    for port in 7000..7003 {
        let text = format!("port {port}\ncluster-enabled yes\ncluster-node-timeout {timeout}\n");
        lab.write(&format!("{port}.conf"), &text);
    }
}

/// Runs an experiment, and turns its folder into one of format 1. Returns its report.
fn run_in_format_1(lab: &Lab) -> String {
    write_conf_files(lab, 2000);
    let report = lab.run(RESUME).out;
    let text = serde_json::to_string(&lab.read("t.toml")).expect("a text");
    lab.write("out/experiment.json", &FORMAT_1.replace("TEXT", &text));
    report
}

#[test]
fn a_folder_of_format_1_is_upgraded_if_a_repeated_trial_confirms_its_files() {
    let lab = Lab::new(&[WITH_CONF_FILES]);
    let report = run_in_format_1(&lab);
    keep_rows(&lab, 3);
    // A process that was killed while it wrote a report left this behind.
    let leftover = "out/.report.txt.x7Yz1a.part";
    lab.write(leftover, "half");

    let resumed = lab.run(RESUME);
    resumed.has(&["by an older version", "gave the same"]);
    assert_eq!(resumed.out, report);
    assert!(!lab.path(leftover).exists());

    assert_eq!(lab.run(RESUME).err, "");
    write_conf_files(&lab, 700);
    lab.run_with_exit(2, RESUME).has(&["`cluster-node-timeout 2000` then"]);
}

#[test]
fn a_folder_of_format_1_remembers_that_it_was_resumed_with_other_files() {
    let lab = Lab::new(&[WITH_CONF_FILES]);
    run_in_format_1(&lab);
    keep_rows(&lab, 3);
    write_conf_files(&lab, 700);

    let warning = lab.run(RESUME).err;
    assert!(warning.contains("gave a different result") && warning.contains(MIXED), "{warning}");
    assert!(unwrapped(&lab.read("out/report.txt")).contains(MIXED));
    assert!(lab.run(RESUME).err.contains(MIXED));
    assert!(lab.run("merge out").out.contains(MIXED));
    assert!(lab.run("merge out --format json").out.contains(MIXED));
}

#[test]
fn a_finished_folder_of_format_1_is_not_mixed_by_other_files() {
    let lab = Lab::new(&[WITH_CONF_FILES]);
    run_in_format_1(&lab);
    write_conf_files(&lab, 700);

    lab.run(RESUME).has(&["gave a different result."]);
    assert!(!unwrapped(&lab.read("out/report.txt")).contains(MIXED));
    lab.run("merge out").has(&["1 of 1 folders: written by an older version"]);
}

#[test]
fn stored_reports_do_not_depend_on_the_language() {
    let lab = Lab::new(&[]);
    lab.run("two-replicas --trials 1 --set masters=4 --lang en --out en");
    lab.run("two-replicas --trials 1 --set masters=4 --lang zh --out zh");
    for name in ["experiment.json", "trials-0-of-1.jsonl", "report.txt", "report.html"] {
        assert_eq!(lab.read(&format!("en/{name}")), lab.read(&format!("zh/{name}")), "{name}");
    }
}
