//! Letting a trial go on never improves a harm.

use rayon::prelude::*;
use serde_json::Value;

use super::{Lab, json, number};
use crate::support::no_mistakes;
use crate::support::program::{output, program};
use crate::support::random::Case;
use testkit::sweep;

/// The rows of a scorecard that are no harms.
const FIGURES: [&str; 6] = [
    "share_failed",
    "latency_median",
    "lag",
    "bytes_bus_per_s",
    "bytes_output_buffer",
    "stale_age",
];
/// A former master never synchronises again with this.
const FORGOTTEN_PASSWORD: &str = "
    [[node]]
    name = 'all masters'
    config.requirepass = 'secret'
    [[node]]
    name = 'all replicas'
    config = { requirepass = 'secret', masterauth = 'secret' }
";

/// Returns the harms that are lower after a random run has gone on beyond its natural end.
fn improved_harms(seed: u64) -> Vec<String> {
    let case = Case::random(seed);
    let lab = Lab::new(&[]);
    let password = if seed.is_multiple_of(4) { FORGOTTEN_PASSWORD } else { "" };
    lab.write("t.toml", &(case.text() + password));
    let mut run = program(["run", "t.toml", "--set", "end=off", "--format", "json", "--budget=0"]);
    let end = number(&json(&output(run.current_dir(&lab.0)).out)["end_ms"]) as u64;
    let later = end + [1_000, 17_300, 90_000][seed as usize % 3];
    let words = format!("t.toml --trials 1 --sweep end={end}ms,{later}ms --format json");
    let report = json(&output(&mut lab.command(&words)).out);
    let rows = report["scorecard"].as_array().expect("rows");
    assert!(rows.iter().any(|row| row["metric"] == "total_downtime"), "{report}");
    let amount = |row: &Value| row["worst"].as_f64().unwrap_or(0.0);
    let mut improved = Vec::new();
    for sides in rows.chunk_by(|a, b| a["metric"] == b["metric"]) {
        let [shorter, longer] = sides else { continue };
        let metric = shorter["metric"].as_str().expect("a name");
        if !FIGURES.contains(&metric) && amount(longer) < amount(shorter) {
            improved.push(format!("seed {seed}: {shorter} and {longer}"));
        }
    }
    improved
}

#[test]
#[ignore = "slow: .ci/run long"]
fn no_harm_shrinks() {
    let seeds = 0..sweep::choose(12, 400_u64);
    let mistakes: Vec<String> = seeds.into_par_iter().flat_map(improved_harms).collect();
    no_mistakes("a longer trial has no less of any harm", &mistakes);
}
