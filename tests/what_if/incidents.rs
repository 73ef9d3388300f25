//! `what-if` with the texts of incidents, in `tests/fixtures/incidents`.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::support::program::{Output, optimised, output};

const ASK_FIRST: &str = "Change nothing yet";

struct Incident {
    /// The file, and further arguments.
    arguments: &'static str,
    /// What the report says, in this order.
    says: &'static [&'static str],
    never: &'static [&'static str],
}

const INCIDENTS: &[Incident] = &[
    Incident {
        arguments: "cluster/1-two-masters-down.txt",
        says: &[
            "have stopped: copy every node's data, then run CLUSTER FAILOVER TAKEOVER on 10.1.0.4 \
             and 10.1.0.5, then bring back",
            "Do not start 10.1.0.1 and 10.1.0.2 now",
            "destroys data on 10.1.0.4 and 10.1.0.5",
        ],
        never: &["cluster failover takeover"],
    },
    Incident {
        arguments: "cluster/1-two-masters-down.txt --lang zh",
        says: &[
            "客户端可能无法写入",
            "先不要改动",
            "10.1.0.4 和 10.1.0.5",
            "现在不要启动 10.1.0.1",
        ],
        never: &["Clients", "stopped", "first"],
    },
    Incident {
        arguments: "cluster/2-all-peers-silent.txt",
        says: &[
            "10.2.0.4 reaches no other node",
            ASK_FIRST,
            "Do not run CLUSTER FAILOVER TAKEOVER",
        ],
        never: &["cluster failover takeover", "Plan:"],
    },
    Incident {
        arguments: "cluster/2-minority-side.txt",
        says: &[
            "may be unable",
            ASK_FIRST,
            "still running",
            "Do not run CLUSTER FAILOVER TAKEOVER",
        ],
        never: &["cluster failover takeover", "Plan:", "FATAL"],
    },
    Incident {
        arguments: "cluster/2-one-link.txt",
        says: &["they probably reach it", "check the link"],
        never: &["cluster failover", "too old", "FATAL", "single point"],
    },
    Incident {
        arguments: "cluster/3-noaddr.txt",
        says: &["come back empty or has moved", "DBSIZE", "10.3.0.5", "CLUSTER MEET"],
        never: &["start 52637ca8"],
    },
    Incident {
        arguments: "cluster/4-all-masters-down.txt",
        says: &["run CLUSTER FAILOVER TAKEOVER on 10.4.2.1, 10.4.2.2 and 10.4.2.3"],
        never: &[],
    },
    Incident {
        arguments: "cluster/5-never-created.txt",
        says: &["No slot was ever assigned", "redis-cli --cluster create"],
        never: &["probably down"],
    },
    Incident {
        arguments: "cluster/5-one-slot-missing.txt",
        says: &["slot 42 has no owner", "cluster addslots 42"],
        never: &["probably down", "Do not"],
    },
    Incident {
        arguments: "cluster/5-masters-forgotten.txt",
        says: &["10.5.2.4 and 10.5.2.5", "the only copy", "TAKEOVER on 10.5.2.4 and 10.5.2.5"],
        never: &["cut off"],
    },
    Incident {
        arguments: "cluster/6-nodes-disagree.txt",
        says: &["Nodes don't agree about configuration", ASK_FIRST, "ask cluster nodes"],
        never: &["would survive"],
    },
    Incident {
        arguments: "cluster/6-replica-unreachable.txt",
        says: &["no reply from 10.6.1.6", "bring back 10.6.1.6"],
        never: &["needs more hosts"],
    },
    Incident {
        arguments: "cluster/8-short-names.txt",
        says: &["no reply from 10.8.0.1", "TAKEOVER on 10.8.0.2"],
        never: &["not a node name"],
    },
    Incident {
        arguments: "sentinel/restart-wipes.txt",
        says: &["Do not start 10.20.0.1 now", "destroys data on 10.20.0.2 and 10.20.0.3"],
        never: &[
            "Plan: copy every node's data, then start",
            "Plan: copy every node's data, then bring back 10.20.0.1.",
        ],
    },
    Incident {
        arguments: "sentinel/master-is-replica.txt",
        says: &["10.20.0.1 runs as a replica", "names its own master", "ask info"],
        never: &["start 10.20.0.1", "bring back"],
    },
    Incident {
        arguments: "sentinel/master-refuses.txt",
        says: &["get an error from 10.20.0.1", "auth-pass", "protected mode"],
        never: &["start 10.20.0.1", "bring back"],
    },
    Incident {
        arguments: "sentinel/disconnected.txt",
        says: &["`disconnected`", "__sentinel__:hello", "do not promote", "acl setuser"],
        never: &["would survive", "no single point", "ask again in some seconds"],
    },
];

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/incidents")
}

pub(super) fn slotscope<'a>(arguments: impl IntoIterator<Item = &'a str>) -> Output {
    let mut command = Command::new(optimised());
    command.args(arguments).current_dir(folder());
    output(command.env("LC_ALL", "C.UTF-8").env("COLUMNS", "1000"))
}

/// Returns what is wrong with the report on an incident.
fn mistake(incident: &Incident, output: &Output) -> Option<String> {
    if output.code != Some(0) {
        return Some(format!("exits with {:?}", output.code));
    }
    let report = Vec::from_iter(output.out.split_whitespace()).join(" ");
    let mut rest = report.as_str();
    for text in incident.says {
        let Some((_, after)) = rest.split_once(text) else {
            return Some(format!("lacks `{text}`, or has it too early"));
        };
        rest = after;
    }
    incident.never.iter().find(|text| report.contains(**text)).map(|text| format!("says `{text}`"))
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_incidents_get_the_right_answer() {
    let mut mistakes = Vec::new();
    for incident in INCIDENTS {
        let output = slotscope(["what-if"].into_iter().chain(incident.arguments.split(' ')));
        if let Some(mistake) = mistake(incident, &output) {
            mistakes.push(format!("{} {mistake}:\n{}", incident.arguments, output.text()));
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

#[test]
fn a_compose_file_gets_one_error() {
    let output = slotscope(["what-if", "sentinel/compose.yaml"]);
    assert_eq!((output.code, output.err.matches("error:").count()), (Some(2), 1), "{output:?}");
    output.has(&["this is YAML", "cluster nodes", "what-if redis://"]);
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_saved_rehearsals_end_well() {
    let scratch = tempfile::tempdir().expect("a folder");
    let path = scratch.path().join("rehearsal.toml").display().to_string();
    let standing = || {
        let output = slotscope(["run", &path, "--format", "json"]);
        let run: Value = serde_json::from_str(&output.out).expect("JSON");
        assert_eq!(output.code, Some(0), "{}", output.text());
        run["verdict"]["standing"].clone()
    };
    for incident in ["cluster/1-two-masters-down.txt", "sentinel/restart-wipes.txt"] {
        slotscope(["what-if", incident, "--save", &path]).has(&["slotscope play"]);
        assert_eq!(standing(), "healthy", "{incident}");
        // The plan begins with its caption. Without it, the outage goes on.
        let scenario = std::fs::read_to_string(&path).expect("a scenario");
        assert!(scenario.starts_with("# n1: 10."), "{scenario}");
        let (history, _) = scenario.split_once("\nsay = ").expect("a caption");
        let (history, _) = history.rsplit_once("[[step]]").expect("a step");
        std::fs::write(&path, history).expect("a file");
        assert_eq!(standing(), "outage", "{incident}");
    }
}
