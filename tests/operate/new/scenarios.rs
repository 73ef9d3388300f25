//! `slotscope scenarios`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use super::{assert_rejected, run_in, run_with};
use crate::support::files::scenario_files;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios");

/// Returns the paths of all scenarios in the repository, below their folder.
pub fn all_files() -> BTreeSet<String> {
    let below = |path: &String| path.trim_start_matches("scenarios/").to_string();
    scenario_files().iter().map(below).collect()
}

pub fn text_of(path: &str) -> String {
    fs::read_to_string(Path::new(FOLDER).join(path)).expect("a scenario")
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn lists_every_scenario_under_a_name_that_finds_it() {
    let listing = run_with(&[], "scenarios -v").out;
    let names = listing.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    let found: BTreeSet<String> = names.filter_map(library::find).collect();
    assert_eq!(found, all_files().iter().map(|path| format!("@/{path}")).collect());
    run_with(&[], "scenarios hunt").has(&["has 2 scenarios", "hunt/cluster"]);
}

#[test]
fn prints_a_scenario_by_any_of_its_names() {
    for (name, path) in [
        ("failover", "cluster/failover.toml"),
        ("sentinel-failover", "sentinel/sentinel-failover.toml"),
        ("verify/sentinel-failover", "verify/sentinel-failover.toml"),
        ("S1", "oracle/S1.toml"),
    ] {
        assert_eq!(run_with(&[], &format!("scenarios {name}")).out, text_of(path));
    }
    run_with(&[], "scenarios chapter-cluster").has(&["refers to 6 other files", "--save DIR"]);
    assert_rejected(&run_with(&[], "scenarios failovr"), &["did you mean `failover`?"]);
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_copy_runs_like_the_original_and_replaces_nothing() {
    let dir = tempfile::tempdir().expect("a folder");
    let save = || run_in(dir.path(), "scenarios chapter-sentinel --save mine");
    save().has(&["Wrote mine/chapter-sentinel.toml and 3 other files."]);
    let copy = dir.path().join("mine/chapter-sentinel.toml");
    let plan = |path: &Path| {
        format!("{:?}", slotscope::scenario::load(path).unwrap_or_else(|e| panic!("{e}")).plan)
    };
    assert_eq!(plan(&copy), plan(Path::new("chapter-sentinel")));

    fs::remove_file(&copy).expect("removed");
    fs::write(dir.path().join("mine/conf/26381.conf"), "changed").expect("written");
    assert_rejected(&save(), &["26381.conf already exists"]);
    assert!(!copy.exists());
}
