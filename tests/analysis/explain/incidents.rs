//! Runs that end in trouble: `explain` names it, and prints a plan that keeps the data.

use std::path::Path;
use std::process::Command;

use rayon::prelude::*;
use serde_json::Value;

use crate::support::program::{optimised, output, program};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/incidents");
const OUTAGE: &str = "At the end, clients cannot write";
const STUCK: &str = "it does not recover";
const RECOVERS: &str = "it accepts writes again";
const NO_REMEDY: &str = "no safe repair";
const NO_LOSS: &str = "No write is lost";

struct Incident {
    name: &'static str,
    /// What the report must say, in this order.
    wanted: &'static [&'static str],
    unwanted: &'static [&'static str],
}

const INCIDENTS: &[Incident] = &[
    Incident {
        name: "cluster/1-no-persistence",
        wanted: &[
            OUTAGE,
            "7003 cluster failover takeover",
            "7004 cluster failover takeover",
            "2. Start n1",
            NO_LOSS,
            "Do not start n1 and n2",
            "124 writes",
        ],
        unwanted: &[],
    },
    Incident {
        name: "cluster/2-even-split",
        wanted: &[OUTAGE, STUCK, "1. Repair the network", NO_LOSS],
        unwanted: &["cluster failover takeover", "n5, n6, n7 and n8"],
    },
    Incident {
        name: "cluster/3-emptied-master",
        wanted: &[
            OUTAGE,
            "new id",
            "noaddr",
            STUCK,
            "cluster failover force",
            "cluster replicate",
            "cluster forget",
        ],
        unwanted: &[],
    },
    Incident {
        name: "cluster/3-forgotten-master",
        wanted: &[OUTAGE, "no running node knows", "1. Start n1", "cluster meet 10.0.0.1 7000"],
        unwanted: &["no other node is running", "addslots"],
    },
    Incident {
        name: "cluster/3-frozen",
        wanted: &[OUTAGE, "frozen", "1. Resume n1 and n2", NO_LOSS],
        unwanted: &["Start n"],
    },
    Incident {
        name: "cluster/4-stale-replica",
        wanted: &[OUTAGE, "7006 cluster failover takeover", NO_LOSS],
        unwanted: &["7003 cluster failover"],
    },
    Incident {
        name: "cluster/6-disk-full",
        wanted: &[OUTAGE, "the disk of n1 is full", STUCK, "Free disk space on n1"],
        unwanted: &["cluster failover"],
    },
    // After the first takeover, the other replica wins its election at once.
    Incident {
        name: "cluster/valkey-two-masters",
        wanted: &[OUTAGE, "cluster failover takeover", NO_LOSS],
        unwanted: &[],
    },
    Incident {
        name: "cluster/8-new-address",
        wanted: &["At the end, the cluster is healthy"],
        unwanted: &["Plan:"],
    },
    Incident {
        name: "sentinel/restart-wipes",
        wanted: &[OUTAGE, "2. Start n1", NO_LOSS, "Do not start n1", "25 writes"],
        unwanted: &["1. Start n1"],
    },
    Incident {
        name: "sentinel/by-hand-password",
        wanted: &[OUTAGE, "replica-priority 0", "1. Start n1"],
        unwanted: &["replicaof no one", "sentinel remove"],
    },
    Incident {
        name: "sentinel/by-hand-stale",
        wanted: &[OUTAGE, NO_REMEDY, "Do not start n1", "200 writes"],
        unwanted: &["replicaof no one"],
    },
    Incident {
        name: "sentinel/later-end",
        wanted: &[OUTAGE, "NOAUTH", STUCK, "Plan:"],
        unwanted: &[],
    },
    Incident {
        name: "sentinel/tilt-ends",
        wanted: &[OUTAGE, "TILT", RECOVERS, "1. Wait"],
        unwanted: &[STUCK],
    },
    Incident {
        name: "sentinel/valkey9-failover",
        wanted: &[OUTAGE, STUCK, "all is healthy"],
        unwanted: &["sentinel failover"],
    },
    Incident {
        name: "sentinel/two-masters",
        wanted: &[
            "At the end, two masters accept writes",
            "n1 and n3",
            "Repair the network",
            "written to n1",
        ],
        unwanted: &[],
    },
    Incident { name: "sentinel/no-master", wanted: &[OUTAGE, "there is no master"], unwanted: &[] },
    Incident {
        name: "sentinel/noreplicas",
        wanted: &[OUTAGE, "NOREPLICAS", "min-replicas-to-write"],
        unwanted: &[],
    },
    Incident {
        name: "sentinel/not-promoted",
        wanted: &[OUTAGE, "SLAVEOF", "has not become a master", STUCK, "acl setuser"],
        unwanted: &[],
    },
    Incident {
        name: "sentinel/rotated",
        wanted: &["At the end, servers accept writes", "NOAUTH", "sentinel set orders auth-pass"],
        unwanted: &["failed and was not replaced", "; n1 is down", "Why nobody"],
    },
    Incident {
        name: "sentinel/moved",
        wanted: &[OUTAGE, "new addresses", NO_REMEDY],
        unwanted: &["sentinel remove"],
    },
    Incident {
        name: "sentinel/renamed",
        wanted: &[OUTAGE, "CONFIG", "has not become a master"],
        unwanted: &["without effect", "n2 replaced n1"],
    },
    Incident {
        name: "sentinel/no-channels",
        wanted: &[OUTAGE, "__sentinel__:hello", "do not reply properly", "acl setuser"],
        unwanted: &[],
    },
    Incident {
        name: "sentinel/by-name",
        wanted: &["sentinel resolve-hostnames yes"],
        unwanted: &[],
    },
];

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_every_incident_gets_the_right_answer() {
    let flaws: Vec<String> = INCIDENTS.par_iter().filter_map(flaw).collect();
    assert!(flaws.is_empty(), "{}", flaws.join("\n"));
}

fn flaw(&Incident { name, wanted, unwanted }: &Incident) -> Option<String> {
    let explain = |options: &[&str]| {
        let mut command = Command::new(optimised());
        command.args(["explain", &format!("{name}.toml"), "--lang", "en"]).args(options);
        output(command.current_dir(FOLDER).env("COLUMNS", "1000")).text()
    };
    let report = explain(&[]);
    if wanted.iter().any(|text| text.starts_with("Do not") && !report.contains(text)) {
        return Some(format!("{name}: the warning is missing:\n{report}"));
    }
    // A plan that does not fit the screen is one sentence, and `-v` has its commands.
    let whole = if report.contains("\nPlan: ") { explain(&["-v"]) } else { report.clone() };
    let mut rest = whole.as_str();
    for text in wanted {
        let Some((_, after)) = rest.split_once(text) else {
            return Some(format!("{name}: {text:?} is missing or too early:\n{report}"));
        };
        rest = after;
    }
    let text = unwanted.iter().find(|text| report.contains(**text))?;
    Some(format!("{name}: has {text:?}:\n{report}"))
}

/// One shard dies with all its data, and a second master with it.
const LOSSY: &str = r#"
title = "Two masters die"
end = "6s"
[cluster]
form = "nodes.conf"
config = { cluster-node-timeout = 1000, repl-diskless-sync-delay = 0, save = "" }
[[client]]
kind = "app"
rate = 10
[[step]]
at = "2s"
do.kill = ["n1", "n2", "n4"]
"#;

fn json(folder: &Path, line: &str) -> Value {
    let printed = output(program(line.split(' ')).arg("--format=json").current_dir(folder));
    assert_eq!(printed.code, Some(0), "{}", printed.text());
    serde_json::from_str(&printed.out).expect("JSON")
}

#[test]
fn a_saved_rehearsal_ends_healthy_and_loses_what_the_plan_said() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    std::fs::write(folder.join("s.toml"), LOSSY).expect("written");
    let explained = json(folder, "explain s.toml --save plan.toml");
    let before = json(folder, "run s.toml");
    let after = json(folder, "run plan.toml");
    assert_eq!(explained["verdict"], before["verdict"]);
    assert_eq!(before["verdict"]["standing"], "outage");
    assert_eq!(after["verdict"]["standing"], "healthy");
    let lost = |run: &Value| run["writes"]["lost"].as_u64().expect("a number");
    assert!(lost(&after) > lost(&before));
    assert_eq!(explained["advice"]["plans"][0]["lost_writes"], lost(&after) - lost(&before));

    let hindrances = explained["failovers"][0]["hindrances"].as_array().expect("a list");
    let starts = ["a failover needs 2 of the 3", "the replica n4", "Without a repair", "Plan:"];
    assert_eq!(hindrances.len(), starts.len(), "{hindrances:?}");
    for (sentence, start) in hindrances.iter().zip(starts) {
        assert!(sentence.as_str().is_some_and(|text| text.starts_with(start)), "{sentence}");
    }
}
