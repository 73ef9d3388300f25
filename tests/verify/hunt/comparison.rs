//! The aimed scenarios, with which a comparison of two versions begins.

use std::fs;

use engine::trace::Level;
use slotscope::scenario;

use super::folder::Workdir;
use super::root;
use testkit::sweep;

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
