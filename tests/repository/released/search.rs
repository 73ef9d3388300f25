//! Files of `hunt`. The tests use only the command line, so they hold for any way to store a
//! search.

use std::fs;
use std::path::Path;

use super::{copy_to_temp_dir, versions_with, whole_lines};
use crate::support::program::{Output, output, program};

/// A search that was interrupted.
struct Search {
    release: &'static str,
    /// The folder of the one finding among the stored seeds.
    finding: &'static str,
    stored_seeds: u32,
    asked_seeds: u32,
    /// A seed that shows a violation in `known.txt`, if there is one among the first 200.
    known_seed: Option<u32>,
}

const SEARCHES: [Search; 5] = [
    Search {
        release: "3",
        finding: "half-hunt/no-ghost-keys-11",
        stored_seeds: 47,
        asked_seeds: 60,
        known_seed: Some(99),
    },
    Search {
        release: "4",
        finding: "half-hunt/no-lost-time-8",
        stored_seeds: 23,
        asked_seeds: 30,
        known_seed: Some(11),
    },
    Search {
        release: "5",
        finding: "half-hunt/no-lost-time-8",
        stored_seeds: 16,
        asked_seeds: 20,
        known_seed: None,
    },
    Search {
        release: "6",
        finding: "half-hunt/one-owner-per-epoch-2",
        stored_seeds: 6,
        asked_seeds: 10,
        known_seed: None,
    },
    Search {
        release: "7",
        finding: "half-hunt/one-owner-per-epoch-2",
        stored_seeds: 6,
        asked_seeds: 10,
        known_seed: None,
    },
];

/// Returns the search that a release stored.
fn search_of(version: &Path) -> &'static Search {
    SEARCHES.iter().find(|search| version.ends_with(search.release)).expect("a row in SEARCHES")
}

/// Runs a search of the stored scenario, with any stored list of known violations.
fn hunt(dir: &Path, options: &[&str]) -> Output {
    let mut command = program(["hunt", "search.toml"]);
    if dir.join("known.txt").exists() {
        command.args(["--known", "known.txt"]);
    }
    output(command.args(options).current_dir(dir))
}

/// Returns the number of seeds in the report of a search.
fn seeds_run(report: &Output) -> Option<u32> {
    let (_, last_seed) = report.out.split_once("seeds 1 to ")?;
    last_seed.split(')').next()?.parse().ok()
}

fn assert_continues(version: &Path, last_seed: u32) {
    let finding = search_of(version).finding;
    let dir = copy_to_temp_dir(version);
    let report = hunt(dir.path(), &["--seeds", &format!("1..{last_seed}"), "--out", "half-hunt"]);
    assert_eq!(report.code, Some(3), "{}", report.text());
    assert_eq!(seeds_run(&report), Some(last_seed), "{}", report.text());
    report.has(&[finding]);
    for name in ["report.md", "reproduce.sh", "scenario.toml"] {
        let read = |root: &Path| fs::read_to_string(root.join(finding).join(name)).expect(name);
        assert_eq!(read(dir.path()), read(version), "{name}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
#[ignore = "not in the sample: .ci/run rest"]
fn a_half_done_search_continues_and_keeps_its_finding() {
    for version in versions_with("half-hunt") {
        assert_continues(&version, search_of(&version).stored_seeds + 1);
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_half_done_search_continues_to_its_end() {
    for version in versions_with("half-hunt") {
        assert_continues(&version, search_of(&version).asked_seeds);
    }
}

/// Without time for more than one seed, the other seeds can only come from the folder.
#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_half_done_search_does_not_start_again() {
    for version in versions_with("half-hunt") {
        let dir = copy_to_temp_dir(&version);
        let search = search_of(&version);
        let seeds = format!("1..{}", search.asked_seeds);
        let report = hunt(dir.path(), &["--seeds", &seeds, "--out", "half-hunt", "--for", "1us"]);
        let new_seeds = seeds_run(&report).and_then(|all| all.checked_sub(search.stored_seeds));
        assert!(matches!(new_seeds, Some(0 | 1)), "{}", report.text());
    }
}

#[test]
fn reads_a_list_of_known_violations() {
    for version in versions_with("known.txt") {
        let Some(seed) = search_of(&version).known_seed else { continue };
        let seeds = format!("{seed}..{seed}");
        let report = hunt(copy_to_temp_dir(&version).path(), &["--seeds", &seeds]);
        assert_eq!(report.code, Some(0), "{}", report.text());
        let counts_it = |line: &str| line.starts_with("1 ") && line.contains("known");
        assert!(report.out.lines().any(counts_it), "{}", report.text());
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_comparison_keeps_the_runs_in_its_folder() {
    for folder in ["half-comparison", "two-builds"] {
        for version in versions_with(folder) {
            let dir = copy_to_temp_dir(&version);
            let command = "hunt compare.toml --versions valkey-9.1,valkey-8.0 \
                           --faults repeated-failover --seeds 21..21 --out";
            let report = output(program(command.split(' ')).arg(folder).current_dir(dir.path()));
            assert!(matches!(report.code, Some(0 | 3)), "{}", report.text());
            report.lacks(&["runs.jsonl"]);
            let runs = |root: &Path| whole_lines(&root.join(folder).join("runs.jsonl"));
            assert!(runs(dir.path()).starts_with(&runs(&version)), "{folder}");
        }
    }
}
