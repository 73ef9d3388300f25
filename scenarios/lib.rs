//! The texts of the built-in scenarios. Their paths begin with `@`, as in
//! `@/cluster/chapter-cluster.toml`.
//!
//! It never knows what a text means. It is a crate of its own because a packaged crate contains
//! only the files below its folder. Begin with [`find`].

#![deny(unsafe_code)]

use std::path::{Component, Path};

use engine::base::{Localized, localized};

macro_rules! files {
    ($($folder:literal: $($file:literal)*;)*) => {
        &[$($((
            concat!($folder, "/", $file),
            include_str!(concat!($folder, "/", $file)),
        ),)*)*]
    };
}

/// All files in `scenarios/` except `aimed/`, `oracle/`, `verify/` and shell scripts: the
/// scenarios in menu order, and the files they refer to.
const FILES: &[(&str, &str)] = files! {
    "lessons":
        "01-one-node.toml" "02-architecture.toml" "03-config.toml" "04-create.toml" "05-by-hand.toml"
        "06-hash-slots.toml" "07-distribution.toml" "08-hash-tags.toml" "09-monitoring.toml"
        "10-add-node.toml" "11-reshard.toml" "12-manual-failover.toml" "13-sentinel.toml"
        "14-sentinel-config.toml" "15-quorum.toml" "16-sentinel-clients.toml" "17-failure-detection.toml"
        "18-automatic-failover.toml" "19-failed-slots.toml" "20-lost-writes.toml" "21-wait.toml"
        "22-backup.toml" "23-exam.toml";
    "cluster":
        "sandbox.toml" "failover.toml" "chapter-cluster.toml" "two-replicas.toml" "majority-lost.toml"
        "minority-partition.toml" "pause-and-return.toml" "long-pause.toml" "rolling-restart.toml"
        "replica-migration.toml" "stale-replica.toml" "meet.toml" "forget-everywhere.toml"
        "forget-returns.toml";
    "operations":
        "grow.toml" "shrink.toml" "half-moved.toml" "reshard-under-load.toml" "atomic-reshard.toml"
        "backup-and-restore.toml" "uncovered.toml" "manual-failover.toml" "masters-die-together.toml"
        "rolling-upgrade.toml" "large-cluster.toml" "kubernetes-restart.toml" "sync-buffers.toml"
        "replica-reads.toml" "any-two-nodes.toml" "master-dies-in-cluster.toml"
        "master-dies-with-sentinel.toml";
    "replication":
        "switch-master.toml" "persistence.toml" "page-cache.toml" "backlog-size.toml" "failover-command.toml";
    "incidents":
        "frozen-master.toml" "partition-without-min-replicas.toml" "partition-with-min-replicas.toml"
        "wait-is-no-promise.toml" "empty-restart.toml" "half-finished-migration.toml" "takeover-conflict.toml"
        "stale-reads.toml" "client-libraries.toml" "several-masters-die.toml" "one-shard-down.toml"
        "two-clusters-meet.toml" "announced-address.toml" "one-address.toml";
    "sentinel":
        "sandbox.toml" "sentinel-failover.toml"
        "chapter-sentinel.toml" "five-sentinels.toml" "quorum-without-majority.toml"
        "two-sentinels.toml" "split-vote.toml" "partitioned-master-min-replicas-0.toml"
        "partitioned-master-min-replicas-1.toml" "promoted-replica-dies.toml" "chosen-replica-dies.toml"
        "tilt.toml" "tilt-too-long.toml" "reboot-without-data.toml" "reboot-with-data.toml" "priorities.toml"
        "priority-zero-everywhere.toml" "offsets.toml" "manual-failover.toml" "client-libraries.toml"
        "parallel-syncs-one.toml" "parallel-syncs-many.toml" "flapping.toml" "phantom-sentinels.toml"
        "never-synced-replica.toml" "needless-second-failover.toml" "stuck-failover.toml"
        "renamed-command.toml" "denied-channel.toml";
    "hunt":
        "cluster.toml" "sentinel.toml";
    "debates":
        "second-successor.toml" "empty-replica.toml" "failover-after-move.toml" "best-replica.toml";
    "regressions":
        "ok-fail-ok.toml" "fail-by-replica.toml" "old-votes.toml" "old-votes-forced.toml" "ghost-keys.toml"
        "chosen-without-data.toml" "clusterdown-alone.toml" "stale-mark.toml" "given-up-to-each-other.toml"
        "last-dump.toml" "late-write.toml" "one-suspicion-counts-twice.toml" "epoch-forgotten.toml"
        "pings-alone.toml" "databases.toml" "old-address.toml" "sibling-stays.toml" "other-shards-data.toml"
        "mutual-replicas.toml" "empty-master.toml" "late-votes.toml" "epoch-won-twice.toml"
        "needless-takeover.toml" "replaced-master-returns.toml" "moved-slots-return.toml"
        "replaced-target-returns.toml" "replaced-importer-returns.toml" "oldest-data-wins.toml"
        "reset-keeps-old-master.toml" "coordinated-pause.toml" "phantom-replica.toml"
        "earlier-election.toml" "demotion-first.toml" "fix-deletes-keys.toml"
        "fail-after-loading.toml" "last-slots.toml" "import-loses-keys.toml";
    "lessons/conf":
        "26379.conf" "26380.conf" "26381.conf" "7000.conf" "7001.conf" "7002.conf" "7003.conf" "7004.conf"
        "7005.conf";
    "cluster/conf":
        "7000.conf" "7001.conf" "7002.conf" "7003.conf" "7004.conf" "7005.conf";
    "sentinel/conf":
        "26379.conf" "26380.conf" "26381.conf";
};

/// The scenarios for comparisons with real servers and recordings. They are in no menu.
const COMPARISONS: &[(&str, &str)] = files! {
    "verify":
        "cluster-cut.toml" "cluster-force.toml" "cluster-kill.toml" "cluster-kill-return.toml"
        "cluster-majority-lost.toml" "cluster-pause.toml" "cluster-pause-return.toml"
        "cluster-shutdown.toml" "cluster-two-replicas.toml" "sentinel-failover.toml"
        "sentinel-five.toml" "sentinel-kill.toml" "sentinel-pause.toml"
        "sentinel-pause-return.toml" "sentinel-shutdown.toml";
    "aimed":
        "master-returns-as-replica.toml" "sentinels-replace-master.toml"
        "broken-link-continues.toml" "freshest-replica-wins.toml" "handover-waits-for-replica.toml"
        "diverged-master-starts-over.toml" "one-vote-is-too-few.toml" "sentinel-minority-waits.toml"
        "short-pause-is-no-failure.toml" "one-suspicion-is-no-failure.toml"
        "old-reports-expire.toml" "isolated-master-stops.toml" "isolated-master-waits.toml"
        "deaf-master-is-replaced.toml" "no-majority-no-failover.toml" "fail-flag-is-cleared.toml"
        "other-shards-keep-serving.toml" "empty-masters-have-no-say.toml" "default-timeouts.toml"
        "second-best-replica-waits.toml" "replica-learns-its-epoch.toml" "three-of-seven-fail.toml"
        "second-failure-starts-afresh.toml" "votes-wait-for-the-disk.toml"
        "frozen-master-wakes-up.toml" "rivals-share-no-votes.toml" "one-successor-for-equals.toml"
        "masters-fail-together.toml" "successor-dies-too.toml" "winner-is-elected-again.toml"
        "stale-replica-stays.toml" "idle-replica-is-fresh.toml" "barred-replica-stays.toml"
        "unsynced-replica-ranks-last.toml" "outdated-claim-is-refused.toml"
        "voter-remembers-its-vote.toml" "roles-survive-restarts.toml" "restarted-master-waits.toml"
        "others-tell-the-old-master.toml" "takeovers-get-own-epochs.toml"
        "spare-replica-migrates.toml" "stranger-at-masters-address.toml"
        "master-changes-address.toml" "handover-on-slow-link.toml" "handover-with-slow-voters.toml"
        "handover-times-out.toml" "handovers-back-and-forth.toml" "handover-is-repeated.toml"
        "slots-move-under-load.toml" "half-moved-slot-fails-over.toml" "last-slot-moves-away.toml"
        "shutdown-waits-for-replica.toml" "shutdown-hands-over.toml"
        "new-owner-tells-the-others.toml" "emptied-master-may-stay.toml"
        "broken-handshake-is-repeated.toml" "sync-with-the-defaults.toml"
        "sync-under-heavy-writes.toml" "large-data-is-replaced.toml" "backlog-runs-out.toml"
        "backlog-holds-megabytes.toml" "backlog-expires.toml" "link-breaks-inside-a-command.toml"
        "promotion-keeps-history.toml" "chain-follows-its-head.toml"
        "writes-keep-their-database.toml" "roles-swap-with-databases.toml"
        "expiry-is-replicated.toml" "wait-keeps-its-promise.toml" "min-replicas-limits-writes.toml"
        "idle-link-stays-up.toml" "stalled-sync-is-retried.toml" "restarts-continue-from-dumps.toml"
        "synced-data-reaches-the-aof.toml" "replicas-share-a-dump.toml"
        "long-sync-outlasts-timeout.toml" "failover-command-waits.toml"
        "failover-command-gives-up.toml" "sentinels-bear-short-pause.toml"
        "sentinels-below-quorum.toml" "bare-quorum-is-enough.toml" "lone-sentinel-waits.toml"
        "one-leader-for-rivals.toml" "priority-decides.toml" "offset-decides.toml"
        "dead-replica-is-passed-over.toml" "stale-replica-is-passed-over.toml"
        "late-failover-still-happens.toml" "failed-promotion-is-retried.toml"
        "sentinels-remember-failover.toml" "replaced-sentinels-do-not-count.toml"
        "sentinels-wait-in-tilt.toml" "cut-off-master-is-demoted.toml"
        "sentinel-failover-by-command.toml" "coordinated-failover.toml"
        "old-opinions-do-not-count.toml" "loading-master-is-replaced.toml"
        "replica-is-found-by-name.toml" "stuck-handover-is-ended.toml"
        "fail-flag-ends-everywhere.toml" "gossip-tells-of-failure.toml"
        "moved-replica-takes-over.toml" "old-messages-are-ignored.toml"
        "rejoining-master-holds-writes.toml" "barrier-keeps-replicas.toml"
        "broken-load-keeps-old-data.toml" "clock-set-back-means-tilt.toml"
        "demoted-master-is-replaced.toml" "failover-command-picks-a-replica.toml"
        "forgotten-node-stays-out.toml" "frozen-replica-frees-the-dump.toml"
        "late-offset-changes-rank.toml" "long-backlog-is-searched.toml"
        "master-refuses-to-drop-keys.toml" "masterdown-is-an-answer.toml"
        "minority-serves-only-reads.toml" "moved-sentinel-still-votes.toml"
        "promotion-resumes-the-aof.toml" "same-port-on-each-host.toml"
        "silent-replica-is-passed-over.toml" "split-keys-are-not-written.toml"
        "stuck-replica-is-not-awaited.toml" "unlinked-replica-gives-no-sync.toml"
        "blocked-client-is-released.toml" "failover-with-passwords.toml"
        "killed-save-keeps-old-dump.toml" "link-lost-during-load.toml"
        "second-channel-keeps-writes.toml";
    "oracle":
        "R1cut.toml" "R1full.toml" "R1handshake.toml" "R1lag.toml" "S1.toml" "S2.toml" "S3.toml"
        "S4.toml" "S5.toml" "S6.toml" "S7.toml" "S8.toml" "S9.toml" "S10.toml" "S11.toml" "T1.toml"
        "T2.toml" "T3.toml" "T4.toml" "T5.toml" "T6.toml" "T7.toml" "T8.toml" "T9.toml" "T10.toml";
};

/// The folder of the scenarios whose expectations say what a sound server does.
pub const AIMED: &str = "aimed/";

/// The folders, with what their scenarios are about.
pub const FOLDERS: [(&str, Localized); 12] = [
    ("cluster", localized("Failovers, partitions and restarts", "故障转移、网络分区和重启")),
    ("sentinel", localized("Failovers with sentinels", "由哨兵完成的故障转移")),
    ("replication", localized("A master and its replicas", "一个主节点和它的从节点")),
    (
        "operations",
        localized("Growing, resharding, upgrades and backups", "扩容、重新分片、升级和备份"),
    ),
    ("incidents", localized("Typical outages, and what would have helped", "典型事故及其对策")),
    ("lessons", localized("The runs of the lessons", "课程中的运行")),
    ("debates", localized("What maintainers argue about", "维护者之间有争议的问题")),
    ("regressions", localized("Defects of Redis and Valkey", "Redis 和 Valkey 的缺陷")),
    ("hunt", localized("Starting points for `hunt`", "`hunt` 的起点")),
    (
        "aimed",
        localized(
            "One correct behaviour each, to test a build with",
            "各检查一种正确行为，用于测试某个构建",
        ),
    ),
    ("verify", localized("Short runs to repeat on real servers", "可在真实服务器上重复的简短运行")),
    ("oracle", localized("Runs that were recorded on real servers", "在真实服务器上录制过的运行")),
];

/// Returns the paths of the built-in scenarios in menus.
pub fn paths() -> impl Iterator<Item = String> {
    paths_of(FILES)
}

/// Like [`paths`], with the scenarios for comparisons.
pub fn all_paths() -> impl Iterator<Item = String> {
    paths().chain(paths_of(COMPARISONS))
}

fn paths_of(files: &'static [(&str, &str)]) -> impl Iterator<Item = String> {
    files.iter().filter(|(path, _)| path.ends_with(".toml")).map(|(path, _)| format!("@/{path}"))
}

/// Returns the shortest name of each scenario in a folder.
pub fn names_in(folder: &str) -> Vec<String> {
    let mut names = Vec::new();
    for path in all_paths() {
        let whole = inside(&path);
        let Some((its_folder, stem)) = whole.split_once('/') else { continue };
        if its_folder == folder {
            let is_folder = FOLDERS.iter().any(|(name, _)| *name == stem);
            let is_enough = !is_folder && find(stem).as_ref() == Some(&path);
            names.push(String::from(if is_enough { stem } else { whole }));
        }
    }
    names
}

/// Returns whether the path starts with `@/`, the prefix of built-in scenarios.
pub fn has(path: &str) -> bool {
    path.starts_with("@/")
}

/// Resolves `name` to a built-in scenario's path. Accepts the path without `@/`, the file stem or
/// a lesson number.
pub fn find(name: &str) -> Option<String> {
    let is_number = name.bytes().all(|b| b.is_ascii_digit());
    let lesson: Option<u32> = if is_number { name.parse().ok() } else { None };
    let name = name.strip_suffix(".toml").unwrap_or(name);
    all_paths().find(|path| {
        let is_lesson = lesson.is_some() && lesson_number(path) == lesson;
        is_lesson || inside(path) == name || stem(path) == name
    })
}

/// Returns 6 for `@/lessons/06-hash-slots.toml`.
fn lesson_number(path: &str) -> Option<u32> {
    inside(path).strip_prefix("lessons/")?.split('-').next()?.parse().ok()
}

/// Returns the last part of a path, without the extension of a scenario.
fn stem(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path).trim_end_matches(".toml")
}

/// Returns the name of the built-in scenario of which `name` is a typo.
pub fn mistyped(name: &str) -> Option<String> {
    let names = short_names(all_paths());
    engine::params::mistyped(stem(name), names.iter().map(String::as_str)).map(String::from)
}

/// Returns the names of these scenarios without their folders.
pub fn short_names(paths: impl Iterator<Item = String>) -> Vec<String> {
    paths.map(|path| stem(&path).to_string()).collect()
}

/// Returns the number of lessons.
pub fn count() -> usize {
    paths().filter(|path| path.starts_with("@/lessons/")).count()
}

/// Strips `@/` and the extension from the path of a scenario.
pub fn inside(path: &str) -> &str {
    path.trim_start_matches("@/").trim_end_matches(".toml")
}

/// Returns the text of a built-in file.
pub fn text(path: &Path) -> Option<&'static str> {
    let mut parts = Vec::new();
    for component in path.strip_prefix("@").ok()?.components() {
        let Component::Normal(part) = component else { return None };
        parts.push(part.to_str()?);
    }
    let wanted = parts.join("/");
    FILES.iter().chain(COMPARISONS).find(|(path, _)| *path == wanted).map(|(_, text)| *text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files_below(dir: &Path, inside: &str, found: &mut Vec<String>) {
        for entry in std::fs::read_dir(dir).expect("a folder") {
            let entry = entry.expect("an entry");
            let name = format!("{inside}{}", entry.file_name().to_string_lossy());
            if entry.path().is_dir() {
                files_below(&entry.path(), &format!("{name}/"), found);
            } else {
                found.push(name);
            }
        }
    }

    #[test]
    fn the_program_contains_all_scenario_files() {
        let mut found = Vec::new();
        files_below(Path::new(env!("CARGO_MANIFEST_DIR")), "", &mut found);
        found.retain(|path| path.contains('/') && !path.ends_with(".sh"));
        found.sort();
        let mut have: Vec<String> =
            FILES.iter().chain(COMPARISONS).map(|(path, _)| path.to_string()).collect();
        have.sort();
        assert_eq!(have, found, "the lists of scenarios/lib.rs");
    }

    /// The book offers these scenarios in WebAssembly, which has no Lua.
    #[test]
    fn no_scenario_in_a_menu_runs_a_script() {
        for (path, text) in FILES {
            assert!(!text.contains("EVAL"), "{path}");
        }
    }

    #[test]
    fn finds_scenarios_by_name() {
        let path = Some("@/cluster/chapter-cluster.toml".to_string());
        assert_eq!(find("chapter-cluster"), path);
        assert_eq!(find("cluster/chapter-cluster.toml"), path);
        assert_eq!(find("S1"), Some("@/oracle/S1.toml".to_string()));
        assert_eq!(find("chapter"), None);
        assert_eq!(find("20"), Some("@/lessons/20-lost-writes.toml".to_string()));
        assert_eq!(find("1"), find("01-one-node"));
        assert_eq!((find("0"), find("99"), find("+1"), find("")), (None, None, None, None));
        assert_eq!(text(Path::new("cluster/chapter-cluster.toml")), None);
        assert_eq!(text(Path::new("@/../Cargo.toml")), None);
    }
}
