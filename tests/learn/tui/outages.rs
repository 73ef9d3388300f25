//! The stage shows the outages that `run` reports.

#![allow(clippy::disallowed_types)] // the JSON has floats

use std::path::Path;

use engine::base::Dur;
use serde_json::Value;
use slotscope::scenario;
use slotscope::tui::Model;

use super::stage::{built_in, resize};
use super::{go, line, screen};
use crate::support::program::{output, program};
use sampling::sweep;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs/outage");
/// Captions that say that writes are served.
const ALL_CLEAR: [&str; 5] =
    ["after an outage", "succeeded again", "still succeed", "no outage", " healthy"];

fn fixture(name: &str) -> String {
    format!("{FIXTURES}/{name}.toml")
}

/// Returns a player that is wide enough for any caption to fit on one line.
fn wide_player(name: &str) -> Model {
    let mut model = built_in(name);
    resize(&mut model, (300, 60));
    model
}

fn screen_at(model: &mut Model, ms: u64) -> String {
    go(model, ms);
    screen(model)
}

#[track_caller]
fn assert_shows(model: &mut Model, ms: u64, texts: &[&str]) {
    let screen = screen_at(model, ms);
    for text in texts {
        assert!(screen.contains(text), "no `{text}` at {ms} ms:\n{screen}");
    }
}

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
    let mut model = wide_player(name);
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
    let mut names = Vec::from(fixtures.map(fixture));
    let built_in = ["two-replicas", "frozen-master", "sentinel/split-vote", "13-sentinel"];
    names.extend(built_in.map(String::from));
    for name in sweep::every(3, names) {
        assert_same_outages(&name);
    }
}

#[test]
fn a_successor_that_refuses_writes_does_not_end_the_outage() {
    let mut model = wide_player(&fixture("refuses"));
    let caption = ["n4 is refusing writes", "NOREPLICAS", "still down 11.2 s", "writes down"];
    assert_shows(&mut model, 20_000, &caption);
    assert_shows(
        &mut model,
        21_000,
        &["n4 replaced n1 in 5.77 s; still down", "still down 12.2 s"],
    );
}

#[test]
fn says_why_no_replica_takes_over() {
    let stuck = "n1 is down, and the replica n4 has";
    let mut model = wide_player(&fixture("no-failover"));
    assert_shows(
        &mut model,
        20_000,
        &[stuck, "cluster-replica-no-failover", "still down", "not yet replaced, after 17.0 s"],
    );
    let mut model = wide_player(&fixture("priority-0"));
    assert_shows(
        &mut model,
        20_000,
        &["n1 is down, and the replica", "priority", "not yet replaced, after 19.0 s"],
    );
}

#[test]
fn a_failover_that_will_succeed_is_never_called_stuck() {
    for name in ["late-set", "sentinel-crash"] {
        let mut model = wide_player(&fixture(name));
        for ms in (7_500..11_500).step_by(sweep::choose(250, 20)) {
            let screen = screen_at(&mut model, ms);
            assert!(
                !screen.contains("still down") && !screen.contains("what to do"),
                "{name} at {ms} ms:\n{screen}"
            );
        }
        assert_shows(&mut model, 13_000, &["replaced n1"]);
    }
}

#[test]
fn a_hang_and_the_kill_that_follows_are_one_silence() {
    let mut model = wide_player(&fixture("hang-then-kill"));
    assert_shows(&mut model, 10_000, &["n1 is frozen", "silence 5 s"]);
    assert_shows(&mut model, 20_100, &["silence 15.1 s"]);
    assert_shows(&mut model, 30_000, &["n4 replaced n1 in 21.6 s", "after an outage of 21.6 s"]);
}

#[test]
fn a_pause_of_writes_is_an_outage_that_ends_by_itself() {
    let mut model = wide_player(&fixture("late-set"));
    go(&mut model, 1_000);
    line(&mut model, "n2> CLIENT PAUSE 2000 WRITE");
    assert_shows(&mut model, 2_000, &["n2 is holding writes back"]);
    assert_shows(
        &mut model,
        4_000,
        &["Writes succeeded again after 2.00 s, in which n2 paused writes."],
    );
    assert_shows(
        &mut model,
        2_500,
        &["n2 is holding writes back", "holds writes", "ends in at most 500 ms"],
    );
}

#[test]
fn a_master_that_was_replaced_by_hand_is_not_blamed_for_a_later_outage() {
    let mut model = wide_player(&fixture("promote-by-hand"));
    go(&mut model, 16_000);
    line(&mut model, "n2> CLIENT PAUSE 2000 WRITE");
    assert_shows(&mut model, 17_000, &["n2 is holding writes back"]);
}

#[test]
fn two_masters_are_no_recovery() {
    let mut model = wide_player(&fixture("sentinel-split"));
    assert_shows(&mut model, 15_000, &["accept writes to the same keys"]);
}
