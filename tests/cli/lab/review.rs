//! `lab before.toml after.toml` reviews a change to a deployment under the standard faults.

use std::path::Path;

use super::recovery::{CLUSTER, KILL, json, lab_in};
use crate::support::program::{Output, output, program};

const WATCHED: &str = "title = 't'\n[replication]\nreplicas = 2\nhosts = ['a', 'b', 'c']\n\
    [sentinel]\nzones = ['x', 'y']\ndown-after-milliseconds = 1000\nfailover-timeout = 2000\n\
    [[client]]\nkind = 'app'\ncount = 2\nrate = 2\n";
const ALONE: &str = "title = 't'\nend = '1s'\n[replication]\nreplicas = 0\n";

/// Compares `t.toml` with `after.toml`.
fn review(dir: &Path, before: &str, after: &str, words: &str) -> Output {
    std::fs::write(dir.join("after.toml"), after).expect("a file");
    lab_in(dir, before, &format!("t.toml after.toml {words}"))
}

fn variants(printed: &Output) -> Vec<String> {
    let variant = |line: &str| json(line)["variant"].as_str().expect("a label").to_string();
    printed.out.lines().map(variant).collect()
}

#[test]
fn a_stricter_quorum_is_worse_when_a_sentinel_dies_with_the_master() {
    let dir = tempfile::tempdir().expect("a folder");
    let strict = WATCHED.replace("[sentinel]", "[sentinel]\nquorum = 3");
    let printed = review(dir.path(), WATCHED, &strict, "--trials 1 --out out");
    assert_eq!(printed.code, Some(0), "{}", printed.text());
    insta::assert_snapshot!(printed.out);
    assert_eq!(lab_in(dir.path(), WATCHED, "merge out").out, printed.out);

    // Each fault could be carried out, and `run` repeats its trial.
    let rows = std::fs::read_to_string(dir.path().join("out/trials-0-of-1.jsonl")).expect("trials");
    assert!(!rows.contains("\"held: "), "{rows}");
    let row = rows.lines().find(|row| row.contains("scenario=after fault=partition"));
    let words = ["run", "after.toml", "--set", "fault=partition", "--format", "json"];
    let run = json(&output(program(words).current_dir(dir.path())).out);
    assert_eq!(run["digest"], json(row.expect("a trial"))["digest"]);
}

#[test]
fn only_a_change_for_the_worse_fails_and_only_if_that_is_asked_for() {
    let dir = tempfile::tempdir().expect("a folder");
    let forgetful =
        format!("{ALONE}config = {{ save = '' }}\n[[client]]\nkind = 'app'\nrate = 2\n");
    let careful = forgetful.replace("save = ''", "appendonly = 'yes'");
    let words = "--trials 10 --sweep fault=none,restart --fail-if-worse";

    let worse = review(dir.path(), &careful, &forgetful, words);
    assert_eq!(worse.code, Some(1), "{}", worse.text());
    worse.has(&[
        "t.toml is better",
        "--fail-if-worse fails: with after.toml, when a master restarts",
    ]);
    let unasked = words.replace("--fail-if-worse", "--format json");
    let report = review(dir.path(), &careful, &forgetful, &unasked);
    assert_eq!(report.code, Some(0));
    let scores = json(&report.out)["scorecard"].take();
    let worse = scores.as_array().expect("rows").iter().find(|row| row["verdict"] == "worse");
    let worse = worse.expect("a verdict");
    assert_eq!((&worse["metric"], &worse["fault"]), (&"data_wiped".into(), &"restart".into()));

    assert_eq!(review(dir.path(), &forgetful, &careful, words).code, Some(0));
    let few = review(dir.path(), &careful, &forgetful, &words.replace("10", "3"));
    assert_eq!(few.code, Some(0));
    few.has(&["--fail-if-worse passes, but ", "would tell whether that is chance"]);
    lab_in(dir.path(), ALONE, "t.toml --fail-if-worse").has(&["needs something to compare"]);
}

#[test]
fn the_faults_suit_both_deployments_and_files_with_steps_get_none() {
    let dir = tempfile::tempdir().expect("a folder");
    let words = "--trials 1 --format jsonl --set client.rate=1";
    let client = "[[client]]\nkind = 'app'\n";
    let alone = format!("{ALONE}{client}");
    let pair = alone.replace("replicas = 0", "replicas = 1");
    let all = variants(&review(dir.path(), &alone, &pair, words));
    let faults = ["kill", "restart", "shutdown", "power-loss", "pause", "partition"];
    // Without a fault, the trials have the labels that earlier releases gave them.
    assert_eq!(all[0], "scenario=t");
    assert_eq!(all[1..7], faults.map(|fault| format!("scenario=t fault={fault}")));
    assert_eq!((all[7].as_str(), all.len()), ("scenario=after", 14));

    let with_step = variants(&review(dir.path(), &alone, &format!("{pair}{KILL}"), words));
    assert_eq!(with_step, ["scenario=t", "scenario=after"]);
    lab_in(dir.path(), CLUSTER, "t.toml --set fault=kil").has(&["the faults are none, kill, "]);
}

#[test]
fn a_folder_that_compared_such_files_without_faults_is_resumed_without_them() {
    let dir = tempfile::tempdir().expect("a folder");
    let words = "--trials 1 --out out --format jsonl";
    let first = review(dir.path(), ALONE, ALONE, &format!("{words} --set fault=none"));
    let path = dir.path().join("out/experiment.json");
    let saved = std::fs::read_to_string(&path).expect("the experiment");
    std::fs::write(path, saved.replace("\"fault=none\"", "")).expect("a file");
    let again = review(dir.path(), ALONE, ALONE, &format!("{words} --resume"));
    assert_eq!((again.code, &again.out), (Some(0), &first.out), "{}", again.err);
}
