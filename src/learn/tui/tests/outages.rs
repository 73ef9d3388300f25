//! What the stage says about outages.

use super::stage::{built_in, resize};
use super::{go, line, screen};
use crate::tui::Model;
use testkit::sweep;

const FIXTURES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/inputs/outage");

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
