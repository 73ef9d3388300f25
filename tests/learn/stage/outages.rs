//! The stage shows the outages that `run` reports.

#![allow(clippy::disallowed_types)] // the JSON has floats

use std::path::Path;

use serde_json::Value;

use super::{player, screen_at};
use crate::support::program::{output, program};
use engine::base::Dur;
use testkit::sweep;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs/outage");
/// Captions that say that writes are served.
const ALL_CLEAR: [&str; 5] =
    ["after an outage", "succeeded again", "still succeed", "no outage", " healthy"];

/// Returns the start of each outage that `run` reports, and its end if it has one.
fn outages_of_run(name: &str) -> Vec<(Dur, Option<Dur>)> {
    let printed = output(&mut program(["run", name, "--format", "json"])).out;
    let json: Value = serde_json::from_str(&printed).expect(name);
    let time = |ms: &Value| Some(Dur((ms.as_f64()? * 1000.0).round() as u64));
    let mut outages = Vec::new();
    for outage in json["service"]["outages"].as_array().expect(name) {
        outages.push((time(&outage["from_ms"]).expect(name), time(&outage["to_ms"])));
    }
    outages
}

fn assert_same_outages(name: &str) {
    let end = scenario::load(Path::new(name)).unwrap_or_else(|e| panic!("{e}")).script.end;
    let outages = outages_of_run(name);
    assert!(!outages.is_empty(), "{name}");
    let mut model = player(name, (300, 60));
    for (from, to) in outages {
        let length = to.unwrap_or(end).saturating_sub(from);
        for tenths in [1, 5, 9] {
            let during = screen_at(&mut model, (from.0 + length.0 * tenths / 10) / 1000);
            for text in ALL_CLEAR {
                assert!(!during.contains(text), "{name}: `{text}` in an outage\n{during}");
            }
        }
        let Some(to) = to else { continue };
        let after = screen_at(&mut model, to.0 / 1000 + 1);
        // A scenario's narration takes the place of the caption.
        let figures = ["again after", "after an outage of", "replaced"].map(|words| {
            after.lines().any(|row| row.contains(words) && row.contains(&length.rounded()))
        });
        assert!(figures.contains(&true), "{name}: no outage of {length}\n{after}");
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_stage_has_the_outages_of_run() {
    let fixtures = [
        "successor-dies",
        "kill",
        "late-set",
        "refuses",
        "refuses-client",
        "no-failover",
        "back-after-12s",
        "hang-then-kill",
        "handover-then-kill",
        "promote-by-hand",
        "priority-0",
        "master-and-replica-cut",
        "sentinel-crash",
    ];
    let mut names = Vec::from(fixtures.map(|name| format!("{FIXTURES}/{name}.toml")));
    let built_in = ["two-replicas", "frozen-master", "sentinel/split-vote", "13-sentinel"];
    names.extend(built_in.map(String::from));
    for name in sweep::every(3, names) {
        assert_same_outages(&name);
    }
}
