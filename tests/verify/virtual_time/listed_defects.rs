//! The book names a version for a defect only if a real server of that version shows it.

use super::{Server, servers};
use crate::support::files::table;
use crate::support::program::{output, program};

const SEEDS: u64 = 20;

/// The evidence for a scenario whose expectations describe the defect: the run passes.
const AS_EXPECTED: &str = "expectations met";

/// The symptom in the book, a scenario, and what its report or the log of n1 says if the defect
/// occurs. The scenario is built in, or a file in `tests/fixtures/found`.
#[rustfmt::skip]
const DEFECTS: &[(&str, &str, &str)] = &[
    ("A healthy master is replaced", "needless-takeover", "no-needless-failover violated"),
    ("The replica with the oldest data wins", "oldest-data-wins", AS_EXPECTED),
    ("A rejected coordinated failover pauses all writes", "coordinated-pause", AS_EXPECTED),
    ("SENTINEL RESET brings a dead master back", "reset-keeps-old-master", "sentinels-agree violated"),
    ("`--cluster fix` deletes keys", "fix-deletes-keys", AS_EXPECTED),
    ("A restarted master marks a node FAIL alone", "fail-after-loading", "fail-by-majority violated"),
    ("A sentinel stays in a failover forever", "stuck-failover", "sentinels-agree violated"),
    ("A replaced master takes its slots back", "replaced-master-returns", "returns-by-vote violated"),
    ("A replaced migration target returns in Valkey", "replaced-target-returns", "returns-by-vote violated"),
    ("A replaced migration target returns in Redis", "replaced-importer-returns", "returns-by-vote violated"),
    ("Migrated slots go back to their old shard", "moved-slots-return", "moved-slots-stay violated"),
    ("An atomic migration loses all its keys", "import-loses-keys", AS_EXPECTED),
    ("A replica is promoted with another shard's data", "other-shards-data", "promoted-has-data violated"),
    ("A sentinel selects a replica without data", "chosen-without-data", "chosen-has-data violated"),
    ("Two masters give up a slot to each other", "given-up.toml", "slot 5410 has no owner"),
    ("A stale mark costs a master its slot", "stale-mark.toml", "n4 still says cluster_state:fail"),
    ("One master alone replies CLUSTERDOWN", "clusterdown-alone", "states-agree violated"),
    ("A replica keeps its master's old address", "old-address", AS_EXPECTED),
    ("A replica stays with the old master", "sibling-stays", "no-sub-replicas violated"),
    ("A replica waits for its earlier election", "earlier-election", "waited for its earlier election"),
    ("A demotion arrives before the promotion", "demotion-first", "because it knew no owner"),
    ("A wiped master is never replaced", "wiped-master.toml", "At the end, clients cannot write"),
    ("One shard's suspicion counts as a majority", "one-suspicion-counts-twice", "fail-by-majority violated"),
    ("Votes of an earlier election win again", "old-votes", "won twice with the votes"),
    ("Late votes count in the next election", "late-votes.toml", "win-by-majority violated"),
    ("Two masters are elected in one epoch", "epoch-won-twice", "both won epoch"),
    ("A blocked replica becomes a master without slots", "empty-master.toml", "no-empty-masters violated"),
    ("A sentinel crashes in a coordinated failover", "sentinel-crash.toml", "s1 crashed with signal 11"),
    ("A replica believes that its master follows it", "stale-message.toml", "is now a replica of node"),
    ("Keys of a lost slot stay on a replica", "ghost-keys", "no-ghost-keys violated"),
    ("A sentinel lists a replica that does not exist", "phantom-replica.toml", "no-phantom-replicas violated"),
    ("A restarted node returns to an earlier epoch", "epoch-forgotten", "epoch-grows violated"),
];

/// Returns the symptom and the versions of each row of the book's table.
fn rows() -> Vec<(String, String)> {
    let mut rows = Vec::new();
    for row in table("book/src/found.md", "symptom") {
        let (symptom, _) = row[0].trim_start_matches('[').split_once("](").expect("a link");
        rows.push((symptom.to_string(), row[1].clone()));
    }
    rows
}

fn numbers(version: &str) -> Vec<u32> {
    version.split('.').map(|part| part.parse().expect("a version")).collect()
}

/// Returns whether a list such as `Redis 6.2 to 7.2.7, 8.8; Valkey 9.1` includes a release such as
/// `redis-7.0.15`.
fn includes(versions: &str, release: &str) -> bool {
    let (product, release) = release.split_once('-').expect("a product and a number");
    let release = numbers(release);
    let versions = versions.to_lowercase();
    let Some(ranges) = versions.split("; ").find_map(|list| list.strip_prefix(product)) else {
        return false;
    };
    ranges.trim().split(", ").any(|range| {
        let (first, last) = range.split_once(" to ").unwrap_or((range, range));
        let last = numbers(last);
        numbers(first) <= release && release[..last.len()] <= last[..]
    })
}

fn shows(server: &Server, scenario: &str, seed: u64, evidence: &str) -> bool {
    let fixture = format!("tests/fixtures/found/{scenario}");
    let scenario = if scenario.ends_with(".toml") { &fixture } else { scenario };
    let logs = tempfile::tempdir().expect("a folder");
    let mut command = program(["run", scenario, "--server", &server.path]);
    let run = output(command.args(["--seed", &seed.to_string(), "--log"]).arg(logs.path()));
    assert!(matches!(run.code, Some(0 | 1)), "{scenario}: {}", run.text());
    if evidence == AS_EXPECTED {
        return run.code == Some(0);
    }
    let report = Vec::from_iter(run.out.split_whitespace()).join(" ");
    let log = std::fs::read_to_string(logs.path().join("n1.log")).expect("a log");
    report.contains(evidence) || log.contains(evidence)
}

#[test]
fn each_defect_has_a_scenario_for_real_servers() {
    let listed = Vec::from_iter(rows().into_iter().map(|(symptom, _)| symptom));
    assert_eq!(listed, Vec::from_iter(DEFECTS.iter().map(|(symptom, ..)| *symptom)));
}

#[test]
fn a_list_of_versions_includes_only_what_it_names() {
    let versions = "Redis 6.2 to 7.2.7, 8.8; Valkey 8.0.1";
    for release in ["redis-6.2.6", "redis-7.0.15", "redis-7.2.7", "redis-8.8.1", "valkey-8.0.1"] {
        assert!(includes(versions, release), "{release}");
    }
    for release in ["redis-7.2.11", "redis-8.0.1", "redis-8.10.0", "valkey-8.0.2"] {
        assert!(!includes(versions, release), "{release}");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn each_defect_happens_on_the_versions_that_are_named() {
    let mut unconfirmed = Vec::new();
    for server in servers() {
        for ((symptom, versions), (_, scenario, evidence)) in rows().iter().zip(DEFECTS) {
            if includes(versions, &server.name())
                && !(1..=SEEDS).any(|seed| shows(&server, scenario, seed, evidence))
            {
                unconfirmed.push(format!("{}: {symptom}", server.name()));
            }
        }
    }
    assert!(unconfirmed.is_empty(), "not seen in {SEEDS} seeds: {unconfirmed:#?}");
}
