//! A scenario that is replayed: its header, its run bar, Enter, its narration and its questions.

use ratatui::crossterm::event::KeyCode;

use super::{click_on, go, key, line, screen, settle};
use crate::tui::theme::{Depth, Theme};
use crate::tui::{Model, Msg, update};
use engine::base::{Dur, Lang};
use scenario::{Directives, vary};

const FROZEN: &str = "frozen-master";
const WAKES_UP: &str = "n1 runs again";
const QUESTION: &str = "Would min-replicas-to-write = 1 have kept the queued writes?";
const ANSWER: &str = "No. When n1 wakes up";

fn replay(name: &str, seed: u64, settings: &[&str]) -> Model {
    let source = scenario::load(name.as_ref()).expect("a scenario").source;
    let settings = Vec::from_iter(settings.iter().map(|it| it.parse().expect("a setting")));
    let scenario = vary(&source, &settings, Directives::Known).expect("valid settings");
    let mut model = Model::of(&scenario, seed, Theme::new(Depth::True), (100, 30));
    settle(&mut model);
    model.playing = false;
    model
}

fn clock(model: &Model) -> Dur {
    model.now().since(model.timeline().formed_at().expect("formed"))
}

fn header(model: &Model) -> String {
    screen(model).lines().next().expect("a header").into()
}

fn play_until_paused(model: &mut Model) {
    key(model, KeyCode::Char(' '));
    while model.playing {
        update(model, Msg::Tick(Dur::secs(1)));
        settle(model);
    }
}

#[test]
fn the_header_has_the_seed_and_the_settings() {
    let model = replay("failover", 13, &["cluster-node-timeout=2000"]);
    assert!(header(&model).contains("seed 13  cluster-node-timeout=2000ms"), "{}", header(&model));
    let secret = replay("failover", 1, &["requirepass=hunter2", "masterauth=hunter2"]);
    assert!(header(&secret).contains("requirepass="), "{}", header(&secret));
    assert!(!screen(&secret).contains("hunter2"));
    assert!(!header(&replay("sandbox", 1, &[])).contains("seed"));
}

#[test]
fn the_run_bar_shows_what_is_to_come() {
    let shown = screen(&replay(FROZEN, 1, &[]));
    for part in ["▾pause n1", "▾writes lost", "▾question", "0 s ●─", "─ 30 s"] {
        assert!(shown.contains(part), "no {part}:\n{shown}");
    }
}

#[test]
fn a_click_on_a_mark_goes_to_its_step() {
    let mut model = replay("failover", 1, &[]);
    click_on(&mut model, "▾kill n1");
    assert_eq!(clock(&model), Dur::secs(5));
}

#[test]
fn the_bar_of_a_sandbox_has_the_actions_and_no_end() {
    let mut model = replay("sandbox", 1, &[]);
    go(&mut model, 3000);
    line(&mut model, "kill n2");
    go(&mut model, 1000);
    let shown = screen(&model);
    let bar = shown.lines().find(|row| row.starts_with(" 0 s ")).expect("a bar");
    assert!(shown.contains("▾kill n2") && bar.ends_with('─'), "{shown}");
}

#[test]
fn enter_goes_through_a_failover_to_the_end() {
    // The larger cluster is not simulated ahead, so Enter has to search.
    for settings in [&[][..], &["cluster.masters=16", "cluster-node-timeout=2s"]] {
        let mut model = replay("failover", 1, settings);
        let mut screens = Vec::new();
        while model.now() < model.end() {
            key(&mut model, KeyCode::Enter);
            screens.push(screen(&model));
            assert!(screens.len() < 10, "too many stops:\n{}", screen(&model));
        }
        let mut rest = screens.iter();
        for news in ["‖ 5.0 s", "suspect", "FAIL", "replaced n1", "home again"] {
            assert!(rest.any(|shown| shown.contains(news)), "no {news}:\n{}", screens.join("\n"));
        }
        key(&mut model, KeyCode::Enter);
        assert_eq!(model.now(), model.end(), "Enter stays in the scenario");
        for _ in 1..screens.len() {
            key(&mut model, KeyCode::Char('<'));
        }
        assert_eq!(clock(&model), Dur::secs(5));
    }
}

#[test]
fn a_replay_lasts_until_the_cluster_has_recovered() {
    let mut model = replay("failover", 1, &["cluster-node-timeout=60s"]);
    key(&mut model, KeyCode::End);
    assert!(screen(&model).contains("n4 replaced n1"), "{}", screen(&model));
}

#[test]
fn playback_pauses_at_a_question_and_enter_answers_it() {
    let mut model = replay(FROZEN, 1, &[]);
    go(&mut model, 23_000);
    play_until_paused(&mut model);
    assert_eq!(clock(&model), Dur::secs(25));
    assert!(screen(&model).contains(QUESTION) && !screen(&model).contains(ANSWER));
    key(&mut model, KeyCode::Enter);
    assert!(screen(&model).contains(QUESTION) && screen(&model).contains(ANSWER));
    let _language = Lang::Zh.enter();
    assert!(!screen(&model).contains("Would"));
    play_until_paused(&mut model);
    assert_eq!(clock(&model), Dur::secs(30));
}

#[test]
fn narration_ends_when_it_is_no_longer_true() {
    let mut model = replay(FROZEN, 1, &[]);
    go(&mut model, 12_000);
    assert!(screen(&model).contains(WAKES_UP), "{}", screen(&model));
    go(&mut model, 15_000);
    assert!(!screen(&model).contains(WAKES_UP), "{}", screen(&model));
}

#[test]
fn another_run_has_no_narration_and_no_questions() {
    let mut changed_by_hand = replay(FROZEN, 1, &[]);
    go(&mut changed_by_hand, 6000);
    line(&mut changed_by_hand, "kill n1");
    let with_setting = replay(FROZEN, 1, &["cluster-node-timeout=20s"]);
    for mut model in [changed_by_hand, with_setting, replay(FROZEN, 2, &[])] {
        go(&mut model, 12_000);
        assert!(!screen(&model).contains(WAKES_UP), "{}", screen(&model));
        go(&mut model, 25_000);
        assert!(!screen(&model).contains("uestion") && !screen(&model).contains(QUESTION));
    }
}
