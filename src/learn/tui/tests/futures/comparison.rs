//! Two runs on one clock: those of a sweep, and two branches.

use ratatui::crossterm::event::KeyCode;

use crate::tui::tests::{assert_note, ctrl, go, key, line, play, screen, settle, type_keys};
use crate::tui::theme::{Depth, Theme};
use crate::tui::{Model, Msg, update};
use engine::base::{Dur, Lang};

const APP: &str = "[[client]]\nname = 'app'\nkind = 'app'\nrate = 20";

/// Opens the death of a master with two node timeouts, in seconds.
fn sweep(timeouts: [u64; 2], clients: &str) -> Model {
    let [first, second] = timeouts.map(|seconds| {
        let text = format!(
            "title = 't'\n[cluster]\nform = 'settled'\nconfig.cluster-node-timeout = {seconds}000\n\
             {clients}\n[[step]]\nat = '2s'\ndo.kill = 'n1'"
        );
        let scenario = scenario::parse("t", &text, "".as_ref()).expect("a scenario");
        Model::of(&scenario, 1, Theme::new(Depth::Sixteen), (100, 30))
    });
    let setting = |seconds| format!("cluster-node-timeout={seconds}s").parse().expect("a setting");
    let mut model = first.beside(second, timeouts.map(setting));
    settle(&mut model);
    model
}

fn time(model: &Model) -> Dur {
    Dur(model.relative(model.now()) as u64)
}

/// Returns the first row of the screen that contains `text`.
#[track_caller]
fn row(model: &Model, text: &str) -> String {
    let screen = screen(model);
    let row = screen.lines().find(|row| row.contains(text));
    row.unwrap_or_else(|| panic!("no `{text}` in\n{screen}")).into()
}

#[test]
fn enter_visits_the_moments_of_both_runs_in_order() {
    let mut model = sweep([1, 8], APP);
    let mut headlines: Vec<[bool; 2]> = Vec::new();
    while model.now() < model.end() {
        let before = model.now();
        key(&mut model, KeyCode::Enter);
        assert!(model.now() > before);
        headlines.push(["= 1 s", "= 8 s"].map(|name| row(&model, name).contains("took over")));
    }
    assert!(headlines.len() >= 7, "{headlines:?}");
    headlines.dedup();
    assert_eq!(headlines, [[false, false], [true, false], [true, true]]);
}

#[test]
fn plays_to_the_end_of_the_scale_and_shows_the_same_on_the_way_back() {
    let mut model = sweep([1, 8], APP);
    go(&mut model, 7_000);
    let earlier = screen(&model);
    assert!(row(&model, "= 8 s").ends_with("n1 has been silent for 5.0 s"), "{earlier}");
    row(&model, "With 8 s: n1 is down");

    type_keys(&mut model, " ");
    for _ in 0..30 {
        update(&mut model, Msg::Tick(Dur::secs(1)));
        settle(&mut model);
    }
    assert!(!model.playing && model.now() == model.end());
    row(&model, "With 8 s, the outage was");
    go(&mut model, 7_000);
    assert_eq!(screen(&model), earlier);
}

#[test]
fn the_longer_outage_is_the_longer_band() {
    let mut model = sweep([1, 8], APP);
    key(&mut model, KeyCode::End);
    let screen = screen(&model);
    let column = |row: &str, text: &str| row[..row.rfind(text).expect("a band")].chars().count();
    let kills = screen.lines().filter(|row| row.contains("killed"));
    let kills = Vec::from_iter(kills.map(|row| column(row, "killed")));
    let promotions = screen.lines().filter(|row| row.starts_with(" n4 "));
    let promotions = Vec::from_iter(promotions.map(|row| column(row, "master")));
    assert_eq!(kills[0], kills[1], "{screen}");
    assert!(promotions[1] - kills[1] > 3 * (promotions[0] - kills[0]), "{screen}");
}

#[test]
fn a_digit_opens_one_run_at_that_time_and_esc_returns() {
    let mut model = sweep([1, 8], APP);
    go(&mut model, 7_000);
    let both = screen(&model);
    for (digit, timeout, way_back) in [("2", 8000, "\u{1b}"), ("1", 1000, "|")] {
        type_keys(&mut model, digit);
        assert!(!model.is_comparing() && time(&model) == Dur::secs(7));
        assert_eq!(model.timeline().world().plan.nodes[0].conf.cluster_node_timeout, timeout);
        type_keys(&mut model, way_back);
        assert_eq!(screen(&model), both);
    }
    type_keys(&mut model, "@");
    assert_note(&model, "Press 1 or 2");
    type_keys(&mut model, "quorum 1");
    assert_eq!(model.prompt_line(), Some("quorum 1"));
    type_keys(&mut model, "\u{1b}|");

    type_keys(&mut model, "2");
    line(&mut model, "kill n2");
    type_keys(&mut model, "|");
    row(&model, "= 8 s, then kill n2 at 7.0 s");
    assert!(!screen(&model).contains("same seed and steps"));
}

#[test]
fn writes_that_nobody_sent_are_not_counted_as_zero() {
    let model = sweep([1, 2], "");
    assert_eq!(screen(&model).matches("not measured").count(), 4, "{}", screen(&model));
}

#[test]
fn every_size_has_both_runs_and_the_table_in_both_languages() {
    let mut model = sweep([1, 8], APP);
    go(&mut model, 7_000);
    for size in [(60, 18), (80, 24), (100, 30), (160, 45), (61, 70), (300, 19)] {
        for lang in Lang::ALL {
            let _language = lang.enter();
            update(&mut model, Msg::resize(size));
            settle(&mut model);
            let screen = screen(&model);
            let rows = |start: &str| screen.lines().filter(|row| row.starts_with(start)).count();
            let counts = [" cluster-node-timeout", " app", " 1 s", " 8 s", " 0 s"].map(rows);
            assert_eq!(counts, [2, 2, 1, 1, 1], "{size:?}:\n{screen}");
            assert!(rows(" ┃") > 0, "{size:?}:\n{screen}");
        }
    }
}

#[test]
fn branches_are_named_after_the_actions_in_which_they_differ() {
    let mut model = play("@/cluster/sandbox.toml");
    type_keys(&mut model, "|");
    assert_note(&model, "nothing to compare");
    go(&mut model, 10_000);
    line(&mut model, "kill n1");
    go(&mut model, 100_000);
    type_keys(&mut model, "|");
    row(&model, "So far");
    assert!(row(&model, "The original run ─").ends_with("healthy"));
    assert!(row(&model, "kill n1 at 10.0 s ─").contains("n4 took over"));
    key(&mut model, KeyCode::Esc);
    assert!(!model.is_comparing() && time(&model) == Dur::secs(100));

    ctrl(&mut model, 'z');
    line(&mut model, "n4> CLUSTER FAILOVER");
    type_keys(&mut model, "|");
    key(&mut model, KeyCode::End);
    assert!(row(&model, "kill n1 at").contains("after an outage"));
    assert!(row(&model, "FAILOVER at").ends_with("n4 took over"), "{}", screen(&model));
    type_keys(&mut model, "1");
    assert!(screen(&model).contains("killed"));
}
