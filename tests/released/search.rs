//! Files of `hunt`. The tests use only the command line, so they hold for any way to store a
//! search.

use std::fs;
use std::path::Path;

use super::{copy_to_temp_dir, versions_with};
use crate::support::program::{Output, output, program};

/// The folder of the one finding among the stored seeds.
const FINDING: &str = "half-hunt/no-ghost-keys-11";

/// Runs a search of the stored scenario, with the stored list of known violations.
fn hunt(dir: &Path, options: &[&str]) -> Output {
    let mut command = program(["hunt", "search.toml", "--known", "known.txt"]);
    output(command.args(options).current_dir(dir))
}

/// Returns the number of seeds in the report of a search.
fn seeds_run(report: &Output) -> Option<u32> {
    let (_, last_seed) = report.out.split_once("seeds 1 to ")?;
    last_seed.split(')').next()?.parse().ok()
}

/// The search ran out of time after 47 of its 60 seeds.
#[test]
fn a_half_done_search_continues_and_keeps_its_finding() {
    for version in versions_with("half-hunt") {
        let dir = copy_to_temp_dir(&version);
        let report = hunt(dir.path(), &["--seeds", "1..60", "--out", "half-hunt"]);
        assert_eq!(report.code, Some(3), "{}", report.text());
        assert_eq!(seeds_run(&report), Some(60), "{}", report.text());
        report.has(&[FINDING]);
        for name in ["report.md", "reproduce.sh", "scenario.toml"] {
            let read = |root: &Path| fs::read_to_string(root.join(FINDING).join(name)).expect(name);
            assert_eq!(read(dir.path()), read(&version), "{name}");
        }
    }
}

/// Without time for more than one seed, the other seeds can only come from the folder.
#[test]
fn a_half_done_search_does_not_start_again() {
    for version in versions_with("half-hunt") {
        let dir = copy_to_temp_dir(&version);
        let report = hunt(dir.path(), &["--seeds", "1..60", "--out", "half-hunt", "--for", "1us"]);
        assert!(matches!(seeds_run(&report), Some(47 | 48)), "{}", report.text());
    }
}

/// Seed 99 shows the second violation in the list.
#[test]
fn reads_a_list_of_known_violations() {
    for version in versions_with("known.txt") {
        let report = hunt(copy_to_temp_dir(&version).path(), &["--seeds", "99..99"]);
        assert_eq!(report.code, Some(0), "{}", report.text());
        let counts_it = |line: &str| line.starts_with("1 ") && line.contains("known");
        assert!(report.out.lines().any(counts_it), "{}", report.text());
    }
}
