//! Comparisons of two versions, and the mistakes that are planted to measure them.

use std::fs;

use slotscope::scenario;
use slotscope::trace::Level;

use super::folder::Workdir;
use super::{lost_time::hunt, root};
use crate::support::program::{output, program};
use crate::support::sweep;

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_comparison_names_the_worse_version_and_saves_its_run() {
    let dir = tempfile::tempdir().expect("a folder");
    let saved = dir.path().join("found.toml").display().to_string();
    let words = "hunt/cluster --faults repeated-failover --seeds 20..23 --versions";
    let found = hunt(&format!("{words} valkey-9.1,valkey-8.0 --save {saved}"));
    assert_eq!(found.code, Some(3), "{}", found.text());
    assert!(found.out.starts_with("valkey-8.0 is worse than valkey-9.1"), "{}", found.text());
    found.has(&["fresh seeds", "CLUSTER FAILOVER"]);
    assert_eq!(output(&mut program(["run", &saved])).code, Some(0));
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_comparison_of_versions_without_a_difference_finds_none() {
    let found =
        hunt("hunt/cluster --seeds 1..8 --faults kill,cut --versions redis-7.0.14,redis-7.0");
    assert_eq!(found.code, Some(0), "{}", found.text());
    found.has(&["neither redis-7.0.14 nor redis-7.0"]);
    hunt("hunt/cluster --versions redis-7.0").has(&["needs two sides"]);
}

#[test]
fn a_comparison_that_runs_out_of_time_is_not_called_equal() {
    let words = "hunt/cluster --seeds 1..8 --versions redis-7.0,redis-7.2 --for 1us";
    for (options, progress) in
        [("", "during the aimed scenarios"), (" --faults kill", "of 8 seeds")]
    {
        let cut_off = hunt(&format!("{words}{options}"));
        cut_off.has(&["Unfinished: ", progress]);
        cut_off.lacks(&["neither"]);
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_fix_is_no_regression() {
    let words = "hunt/cluster --faults repeated-failover --seeds 22..22 --fail-on-regression";
    let fixed = hunt(&format!("{words} --versions valkey-8.0,valkey-9.1"));
    assert_eq!(fixed.code, Some(0), "{}", fixed.text());
    fixed.has(&["valkey-8.0 is worse"]);
    assert_eq!(hunt(&format!("{words} --versions valkey-9.1,valkey-8.0")).code, Some(3));
    assert_eq!(hunt(words).code, Some(2));
}

#[test]
fn a_folder_keeps_the_runs_of_a_side_for_the_next_comparison() {
    let dir = Workdir::new();
    let compare = |versions: &str| {
        let run = dir.hunt(&format!("pair.toml --faults busy --seeds 1..1 --versions {versions}"));
        assert_eq!(run.code, Some(0), "{}", run.text());
        let journal = fs::read_to_string(dir.path("out/runs.jsonl")).expect("a journal");
        (run.out, journal.lines().count())
    };
    let first = compare("redis-7.0.13,redis-7.0.14");
    assert_eq!(first.1, 2);
    assert_eq!(compare("redis-7.0.13,redis-7.0.14"), first);
    assert_eq!(compare("redis-7.0.13,redis-7.0.15").1, 3);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn an_aimed_scenario_finds_a_regression_and_its_report_describes_the_harm() {
    let dir = Workdir::new();
    let found = dir.hunt("--versions redis-6.2.8,redis-6.2.7 --fail-on-regression");
    assert_eq!(found.code, Some(3), "{}", found.text());
    found.has(&["redis-6.2.7 is worse than redis-6.2.8", "aimed/handover-on-slow-link"]);
    let folder = dir.path("out/redis-6.2.7/aimed-handover-on-slow-link");
    let page = fs::read_to_string(folder.join("report.md")).expect("a report");
    for text in ["send to n4: CLUSTER FAILOVER", "## With redis-6.2.8", "Failover election won"] {
        assert!(page.contains(text), "no {text:?} in:\n{page}");
    }
    scenario::load(&folder.join("scenario.toml")).unwrap_or_else(|e| panic!("{e}"));
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_planted_mistake_is_noticed_and_a_harmless_one_is_not_counted() {
    let planted = hunt("--plant election.delay-fixed,forget.gossiped --faults kill --seeds 1..4");
    assert_eq!(planted.code, Some(0), "{}", planted.text());
    planted.has(&["notices 1 of 1", "election.delay-fixed=1000", "worse: ", "gossiped=no *"]);
}

#[test]
fn a_planted_mistake_without_enough_time_is_unfinished() {
    let planted = hunt("--plant election.delay --faults kill --for 0s");
    assert_eq!(planted.code, Some(0), "{}", planted.text());
    planted.has(&["Unfinished: the time ran out for 1 of 1", "time ran out after 0 runs"]);
    planted.lacks(&["not noticed"]);
}

#[test]
fn a_misspelled_rule_is_refused() {
    let refused = hunt("--plant election.delay-fixd");
    assert_eq!(refused.code, Some(2));
    refused.has(&["did you mean `election.delay-fixed`?"]);
}

/// Otherwise a mistake could hide behind an expectation that the old side fails, too.
#[test]
fn the_aimed_scenarios_hold_in_the_model() {
    let folder = fs::read_dir(root().join("scenarios/aimed")).expect("a folder");
    let mut paths = Vec::from_iter(folder.map(|entry| entry.expect("a file").path()));
    paths.sort();
    for path in sweep::choose(&paths[..4], &paths[..]) {
        let scenario = scenario::load(path).unwrap_or_else(|e| panic!("{e}"));
        let verdicts = scenario.run(scenario.seed, Level::Headline).verdicts;
        let failed = Vec::from_iter(verdicts.iter().filter(|verdict| !verdict.ok));
        assert!(failed.is_empty(), "{}: {failed:?}", path.display());
    }
}
