//! The plans for the incidents in `tests/fixtures/incidents`. Their rehearsals take so long that
//! they need the optimised program.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::support::program::{Output, optimised, output};

struct Incident {
    /// The file, and further arguments.
    arguments: &'static str,
    /// What the report says, in this order.
    says: &'static [&'static str],
    never: &'static [&'static str],
}

const fn plan(arguments: &'static str, says: &'static [&'static str]) -> Incident {
    Incident { arguments, says, never: &["--cluster fix", "would survive", "SENTINEL REMOVE"] }
}

const PLANNED: &[Incident] = &[
    plan(
        "cluster/link-down-for-hours.txt",
        &[
            "data that is too old",
            "10,000 no link for 2 h AOF",
            "Do not start 10.20.0.1 before a failover",
            "If you keep the data of 10.20.0.1: 1. Copy the files of 10.20.0.1 and 10.20.0.4, then",
            "If you keep the data of 10.20.0.4: 1. Copy",
        ],
    ),
    plan("cluster/replica-restarted.txt", &["never linked", "of 10.20.0.1:", "of 10.20.0.4:"]),
    plan("cluster/replica-died-first.txt", &["of 10.20.0.1: 1. Copy the files", "of 10.20.0.4:"]),
    plan(
        "cluster/highest-epoch.txt",
        &[
            "2. Run CLUSTER FAILOVER FORCE on 127.0.0.1:13017.",
            "has begun a new epoch",
            "3. Run CLUSTER FAILOVER TAKEOVER on 127.0.0.1:13013 and 127.0.0.1:13017",
        ],
    ),
    plan("cluster/failover-never-comes.txt", &["Clients cannot write.", "does not recover"]),
    plan("cluster/new-addresses-all.txt", &["old address", "cluster meet 10.20.0.10"]),
    Incident {
        arguments: "cluster/out-of-memory.txt",
        says: &["cannot write to 5,461 slots", "out of memory", "1. Free memory on 10.20.0.1"],
        never: &["Copy", "warning", "gives up"],
    },
    plan("sentinel/no-replicas.txt", &["too few replicas in sync", "Plan:", "Start 127.0.0.1:214"]),
    plan("sentinel/stale-master.txt", &["If you keep the data of", "make every sentinel monitor"]),
    plan("sentinel/oom.txt", &["Clients cannot write.", "out of memory"]),
    plan(
        "sentinel/priority.txt",
        &["replica-priority 0", "Do not start", "no safe repair", "above 0"],
    ),
    plan(
        "sentinel/no-quorum.txt",
        &[
            "needs 2 of the 3 sentinels, but only 1 can vote",
            "Do not start 10.40.2.11 before a failover",
            "1. Copy",
            "2. Run SENTINEL FAILOVER",
            "Wait until 10.40.2.11:6379 is a replica",
            "will never return",
        ],
    ),
    plan("sentinel/no-quorum.txt -q", &["warning: Do not start", "Way out: copy"]),
    plan("sentinel/frozen.txt", &["unless the plan is impossible", "2. Resume 10.40.2.11"]),
    plan(
        "sentinel/empty-replica.txt",
        &["up 0 never linked", "It may promote 10.40.2.12", "no safe repair"],
    ),
    plan(
        "sentinel/stale-replicas.txt",
        &["the master has refused logins", "may each have writes", "data of 10.40.2.11:"],
    ),
    plan("sentinel/masterauth.txt", &["the master has refused logins", "config set masterauth"]),
];

pub(super) fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/incidents")
}

pub(super) fn read(incident: &str) -> String {
    std::fs::read_to_string(folder().join(incident)).expect("a file")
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
fn optimised_plans_begin_with_copies_and_leave_choices_to_the_operator() {
    let folder = tempfile::tempdir().expect("a folder");
    let script = folder.path().join("plan.sh").display().to_string();
    let mut mistakes = Vec::new();
    for incident in PLANNED {
        let arguments = incident.arguments.split(' ').chain(["--force", "--script", &script]);
        let output = slotscope(["what-if"].into_iter().chain(arguments));
        if let Some(mistake) = mistake(incident, &output) {
            mistakes.push(format!("{} {mistake}:\n{}", incident.arguments, output.text()));
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_default_answers_fit_one_screen_and_change_nothing() {
    let mut answers = 0;
    for kind in ["cluster", "sentinel"] {
        for entry in std::fs::read_dir(folder().join(kind)).expect("a folder") {
            let path = entry.expect("a file").path();
            if path.extension().is_none_or(|extension| extension != "txt") {
                continue;
            }
            let mut command = Command::new(optimised());
            command.arg("what-if").arg(&path).args(["--trials", "1"]);
            let printed = output(command.env("LC_ALL", "C.UTF-8").env("COLUMNS", "80"));
            let context = format!("{}:\n{}", path.display(), printed.out);
            let commands = printed.out.lines().filter(|line| line.contains("redis-cli -h"));
            assert!(commands.clone().all(|line| line.contains("--rdb")), "{context}");
            if printed.out.starts_with("Clients cannot write") {
                assert!(printed.out.lines().count() <= 24, "{context}");
                answers += 1;
            }
        }
    }
    assert!(answers >= 20, "only {answers} outages");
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
    for incident in ["cluster/link-down-for-hours.txt", "sentinel/no-quorum.txt"] {
        slotscope(["what-if", incident, "--force", "--save", &path]).has(&["slotscope play"]);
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
