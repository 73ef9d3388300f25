//! The model version is stored with every experiment, so it must change when results do.

use std::path::Path;

use crc::{CRC_64_XZ, Crc};
use engine::trace::MODEL;
use lab::{Experiment, FORMAT, Identity};
use rayon::prelude::*;
use slotscope::scenario;

use super::offered::EXACT;
use testkit::sweep;

/// Scenarios that together cover most of the model, some of them with other settings. The last is a
/// large cluster.
const SCENARIOS: &[&str] = &[
    "cluster/chapter-cluster",
    "cluster/majority-lost",
    "cluster/replica-migration",
    "cluster/two-replicas version=valkey-9.1",
    "lessons/03-config",
    "replication/persistence",
    "sentinel/chapter-sentinel",
    "regressions/needless-takeover",
    "incidents/client-libraries",
    "operations/atomic-reshard",
    "operations/reshard-under-load",
    "sentinel/client-libraries",
    "regressions/fail-after-loading",
    "benches/two-hundred-nodes.toml cluster.form=nodes.conf",
];
/// The number of scenarios in the sample.
const QUICK: usize = 8;

/// Returns a checksum of the scenario's first trial.
fn digest(run: &str) -> u64 {
    let (name, setting) = run.split_once(' ').unwrap_or((run, ""));
    // A trial records each expectation, and the exact copy of a scenario has more of them.
    let exact = Path::new(EXACT).join(format!("{name}.toml"));
    let path = if exact.exists() { &exact } else { Path::new(name) };
    let source = scenario::source(path).unwrap_or_else(|e| panic!("{e}"));
    let identity = Identity {
        format: FORMAT,
        scenario: name.into(),
        title: String::new(),
        text: source.text,
        settings: setting.split_whitespace().map(String::from).collect(),
        sweeps: Vec::new(),
        first_seed: 1,
        trials: 1,
        precision: None,
    };
    let experiment = Experiment::new(&source.dir, identity).unwrap_or_else(|e| panic!("{e}"));
    let row = serde_json::to_vec(&experiment.trial(0, 0)).expect("a row");
    Crc::<u64>::new(&CRC_64_XZ).checksum(&row)
}

#[test]
fn changed_results_need_a_new_model_version() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let table = root.join("tests/lab/model.txt");
    let source = root.join("src/engine/trace/digest.rs");
    let runs = sweep::choose(&SCENARIOS[..QUICK], SCENARIOS);
    let rows: Vec<String> =
        runs.par_iter().map(|run| format!("{:016x} {run}\n", digest(run))).collect();
    let now = format!("model {MODEL}\n{}", rows.concat());
    let have = std::fs::read_to_string(&table).unwrap_or_default();
    if sweep::choose(have.starts_with(&now), have == now) {
        return;
    }
    assert!(
        std::env::var_os("SLOTSCOPE_BLESS").is_some_and(|v| v == "1"),
        "Results have changed. If that is intended, SLOTSCOPE_BLESS=1 cargo test --test main \
         lab::model records them with a new version of the model.\n{have}\n{now}"
    );
    let next = if have.starts_with(&format!("model {MODEL}\n")) { MODEL + 1 } else { MODEL };
    let declared = |version: u32| format!("pub const MODEL: u32 = {version};");
    let code = std::fs::read_to_string(&source)
        .expect("the source")
        .replace(&declared(MODEL), &declared(next));
    std::fs::write(source, code).expect("can write the version");
    std::fs::write(table, now.replacen(&MODEL.to_string(), &next.to_string(), 1))
        .expect("can write the table");
}
