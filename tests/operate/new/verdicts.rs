//! Compose files fail over here if and only if they do on real servers. `real.py` checks the names
//! of the projects against those: only the ones called `ok-...` fail over, and despite their
//! mistake those called `part-...`. In `back-...` and `wipe-...`, the master is restarted in time,
//! with its data or without it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use super::{assert_rejected, run_in};
use crate::support::program::{Output, output, program};

const PROJECTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs/new/projects");

/// The projects whose mistake is simulated, with words of its cause.
const SIMULATED: [(&str, &str); 27] = [
    ("acl-no-channels", "does not allow `subscribe __sentinel__:hello` to s1's user `watcher`"),
    ("aclfile-default-off", "wants another password (`sentinel auth-pass`)"),
    ("announce-loopback", "n2 announces 127.0.0.1"),
    ("announced-name", "lacks `sentinel resolve-hostnames yes`"),
    ("bitnami-disabled-config", "not allow the sentinels to use CONFIG"),
    ("bitnami-sentinel-password", "wants another password (`sentinel auth-pass`)"),
    ("cluster-announce-loopback", "n1 announces 127.0.0.1"),
    ("cluster-no-masterauth", "its masterauth is not the requirepass of n1"),
    ("cluster-one-masterauth", "its masterauth is not the requirepass of n1"),
    ("copied-myid", "have the same myid"),
    ("default-user-no-channels", "`subscribe __sentinel__:hello` to s1's user `default`"),
    ("monitor-loopback", "the loopback address of its own machine"),
    ("monitor-replica", "is a replica"),
    ("no-masterauth", "its masterauth is not the requirepass of n1"),
    ("old-password", "its masterauth is not the requirepass of n1"),
    ("part-auth-pass", "s3 cannot reach n1, which wants another password"),
    ("part-cluster-masterauth", "its masterauth is not the requirepass of n2"),
    ("part-masterauth", "its masterauth is not the requirepass of n1"),
    ("protected-mode", "n1, which is in protected mode"),
    ("renamed-config", "not allow the sentinels to use CONFIG"),
    ("replica-password", "n2, which wants another password"),
    ("replicaof-localhost", "the loopback address of its own machine"),
    ("sentinel-announce-loopback", "s1 announces 127.0.0.1"),
    ("sentinel-pass", "wants another password (`sentinel sentinel-pass`)"),
    ("sentinel-protected-mode", "which is in protected mode"),
    ("stock-bind", "listens only on loopback"),
    ("variable-not-in-env", "its masterauth is not the requirepass of n1"),
];

/// The projects that give no scenario, with words of the error.
const REFUSED: [(&str, &str); 25] = [
    ("alias-in-other-network", "redis-replica connects to `primary`, but no service"),
    ("announced-port", "redis-replica, because it announces port 6380"),
    ("bitnami-replica-port", "redis-replica, because it announces port 6379"),
    ("cluster-create-loopback", "`127.0.0.1:7001` is not node-1"),
    ("cluster-create-no-password", "redis-cli lacks the password of node-1"),
    ("cluster-create-no-tls", "node-1 accepts only TLS, and redis-cli connects without it"),
    ("cluster-daemons", "would not start. With `daemonize yes`"),
    ("cluster-one-volume", "node-1 and node-2 use one folder"),
    ("cluster-tls-not-for-replicas", "node-3 accepts only TLS, and node-4 connects without it"),
    ("cluster-tls-one-bus", "the cluster bus uses TLS on node-6, but not on node-1"),
    ("daemon-sentinels", "sentinel-3 would not start. With `daemonize yes`"),
    ("forgotten-network", "redis-replica cannot reach redis-master"),
    ("host-network-one-port", "both need port 26379"),
    ("misspelt-host", "use the name of the service, `redis-master`"),
    ("no-resolve-hostnames", "sentinel-3 would not start"),
    ("part-own-vote", "sentinel-2 would count its own vote twice"),
    ("part-tls-old-master", "accepts only TLS, and redis-master connects without it"),
    ("published-port", "redis-master listens on port 6379"),
    ("read-only-conf", "/etc/redis/sentinel.conf, which is read-only"),
    ("tls-announced-port", "redis-replica-1 announces its TLS port"),
    ("tls-master-only", "redis-master accepts only TLS, and redis-replica-1 connects without it"),
    ("tls-not-between-sentinels", "sentinel-1 connects with TLS, and sentinel-2 has no `tls-port`"),
    ("tls-not-on-sentinels", "redis-master accepts only TLS, and sentinel-1 connects without it"),
    ("tls-one-port", "`port` and `tls-port` are both 6379"),
    ("wipe-cluster-restart-tmpfs", "node-1 would be restarted without its nodes.conf"),
];

fn projects() -> BTreeSet<String> {
    let entries = fs::read_dir(PROJECTS).expect("a folder");
    entries.map(|it| it.expect("an entry").file_name().to_string_lossy().into()).collect()
}

/// Returns whether a project gives a scenario in which the master is back before a failover.
fn is_restarted(project: &str) -> bool {
    (project.starts_with("back-") || project.starts_with("wipe-"))
        && REFUSED.iter().all(|(refused, _)| *refused != project)
}

/// Translates a project to `s.toml` in `dir`. All secrets in the projects begin with `made-up`.
fn translate(project: &str, dir: &Path) -> Output {
    let file = PathBuf::from_iter([PROJECTS, project, "compose.yaml"]);
    let made = output(program(["new", "s.toml", "--from"]).arg(file).current_dir(dir));
    made.lacks(&["made-up"]);
    assert!(!fs::read_to_string(dir.join("s.toml")).unwrap_or_default().contains("made-up"));
    made
}

#[test]
fn every_project_with_a_mistake_has_its_cause_here() {
    let listed = SIMULATED.iter().chain(&REFUSED).map(|(project, _)| project.to_string());
    let mut broken = projects();
    broken.retain(|project| !project.starts_with("ok-") && !is_restarted(project));
    assert_eq!(BTreeSet::from_iter(listed), broken);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_mistake_that_cannot_be_simulated_is_an_error() {
    let dir = tempfile::tempdir().expect("a folder");
    for (project, cause) in REFUSED {
        assert_rejected(&translate(project, dir.path()), &[cause]);
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn every_command_names_a_simulated_mistake() {
    for (project, cause) in SIMULATED {
        let dir = tempfile::tempdir().expect("a folder");
        assert_eq!(translate(project, dir.path()).code, Some(0), "{project}");
        for command in ["run s.toml", "explain s.toml", "what-if s.toml --single --trials 1"] {
            let answer = run_in(dir.path(), command);
            assert!(answer.text().contains(cause), "{project}: {command}: {}", answer.text());
            answer.lacks(&["n2 replaced", "would survive"]);
            if command.starts_with("run") {
                assert_eq!(answer.code, Some(1), "{project}");
                let fails_over = answer.text().contains("would still fail over");
                assert_eq!(fails_over, project.starts_with("part-"), "{project}");
            }
        }
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_restarted_master_has_its_data_or_wipes_its_replicas() {
    for project in projects().iter().filter(|project| is_restarted(project)) {
        let loses_data = project.starts_with("wipe-");
        let dir = tempfile::tempdir().expect("a folder");
        translate(project, dir.path()).has(&["n1 is killed and restarted"]);
        let run = run_in(dir.path(), "run s.toml -q");
        run.has(&[if loses_data {
            "acknowledged writes were lost"
        } else {
            "No acknowledged write was lost"
        }]);
        run.lacks(&["replaced"]);
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn correct_projects_fail_over() {
    for project in projects().iter().filter(|project| project.starts_with("ok-")) {
        let dir = tempfile::tempdir().expect("a folder");
        translate(project, dir.path()).lacks(&["warning", "error"]);
        let run = run_in(dir.path(), "run s.toml -q");
        assert_eq!(run.code, Some(0), "{project}: {}", run.text());
        run.has(&["replaced n1. Outage"]);
    }
}
