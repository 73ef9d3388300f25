//! `slotscope run`.

mod access;
mod addresses;
mod after;
mod clients;
mod encodings;
#[cfg_attr(not(target_os = "linux"), path = "../../support/needs_linux.rs")]
mod interrupted;
mod layouts;
mod memory;
mod node_groups;
mod outages;
mod rates;
mod replication;
mod routines;

use std::path::Path;

use slotscope::scenario::{self, Scenario};

use crate::support::program::{Output, output, program};
use crate::support::transcript::transcripts;

transcripts![
    conf_files,
    #[ignore = "not in the sample: .ci/run rest"]
    layout_mistakes,
    limits,
    log_levels,
    mixed_clusters,
    #[ignore = "slow: .ci/run long"]
    no_successor,
    #[ignore = "not in the sample: .ci/run rest"]
    not_formed,
    #[ignore = "not in the sample: .ci/run rest"]
    one_address,
    #[ignore = "not in the sample: .ci/run rest"]
    operations,
    #[ignore = "not in the sample: .ci/run rest"]
    outage_reports,
    replication_reports,
    routine_mistakes,
    routine_reports,
    #[ignore = "slow: .ci/run long"]
    settings,
    stuck_sentinels,
    #[ignore = "not in the sample: .ci/run rest"]
    timeline,
    unclosed_quotes,
    upgrades,
    #[ignore = "not in the sample: .ci/run rest"]
    watched_harms,
    useless_clients,
    #[ignore = "not in the sample: .ci/run rest"]
    verdicts,
    waiting_mistakes,
    #[ignore = "slow: .ci/run slow"]
    many_masters,
    #[ignore = "slow: .ci/run slow"]
    no_vote,
];

/// Returns a scenario with a title and these pieces of TOML.
fn scenario_text(parts: &[&str]) -> String {
    [&["title = 't'"], parts].concat().join("\n")
}

fn parse(parts: &[&str]) -> Scenario {
    scenario::parse("t", &scenario_text(parts), Path::new("")).unwrap_or_else(|e| panic!("{e}"))
}

fn run_text(parts: &[&str], options: &str) -> Output {
    let dir = tempfile::tempdir().expect("a folder");
    std::fs::write(dir.path().join("t.toml"), scenario_text(parts)).expect("a file");
    let options = shlex::split(options).expect("balanced quotes");
    output(program(["run", "t.toml"]).args(options).current_dir(&dir))
}

fn json_of(parts: &[&str], options: &str) -> serde_json::Value {
    let output = run_text(parts, &format!("--format json {options}"));
    serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{}", output.err))
}
