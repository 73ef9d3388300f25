//! Keys and mouse in the player.

use ratatui::crossterm::event::{Event as TermEvent, KeyCode};

use super::{
    CHAPTER, assert_drawn, click_on, console_lines, ctrl, draw, go, key, line, play, rows, screen,
    settle, type_keys,
};
use crate::tui::{Model, Msg, press, update};
use engine::base::{Dur, SimTime};
use engine::trace::{HostId, Level};
use engine::world::World;
use engine::world::probe::view::Process;
use scenario::MainFigure;

/// Returns the time since formation.
fn now(model: &Model) -> Dur {
    model.now().since(model.timeline().formed_at().expect("formed"))
}

fn process(model: &Model, node: u32) -> Process {
    model.timeline().world().process(HostId(node))
}

#[test]
fn arrows_seek_within_the_run() {
    let mut model = play(CHAPTER);
    key(&mut model, KeyCode::Left);
    assert_eq!(now(&model), Dur::ZERO);
    // Keys that arrive during a seek add up.
    for _ in 0..3 {
        update(&mut model, Msg::Term(TermEvent::Key(KeyCode::Right.into())));
    }
    key(&mut model, KeyCode::Left);
    assert_eq!(now(&model), Dur::secs(2));
    go(&mut model, 59_500);
    key(&mut model, KeyCode::Right);
    assert_eq!(model.now(), model.end());
    key(&mut model, KeyCode::Home);
    assert_eq!(now(&model), Dur::ZERO);
}

#[test]
fn tab_changes_only_the_figure() {
    let mut model = play(CHAPTER);
    go(&mut model, 30_000);
    let above_figure = |model: &Model| rows(&draw(model))[..9].to_vec();
    let before = above_figure(&model);
    for figure in [MainFigure::Events, MainFigure::Beliefs, MainFigure::Packets, MainFigure::Node] {
        key(&mut model, KeyCode::Tab);
        assert_eq!((model.figure(), above_figure(&model)), (figure, before.clone()));
    }
    key(&mut model, KeyCode::Tab);
    assert_eq!(model.figure(), MainFigure::Failover);
    key(&mut model, KeyCode::BackTab);
    assert_eq!(model.figure(), MainFigure::Node);
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.figure(), MainFigure::Failover);
}

#[test]
fn tab_skips_the_packets_without_a_cluster_bus() {
    let mut model = play("@/replication/switch-master.toml");
    for _ in 0..5 {
        key(&mut model, KeyCode::Tab);
        assert_ne!(model.figure(), MainFigure::Packets);
    }
}

#[test]
fn finds_an_event_and_goes_to_its_time() {
    let mut model = play(CHAPTER);
    go(&mut model, 30_000);
    type_keys(&mut model, "/killed\n");
    assert_eq!(model.figure(), MainFigure::Events);
    assert!(!screen(&model).contains("votes for"), "{}", screen(&model));
    key(&mut model, KeyCode::Up);
    assert!(screen(&model).contains("enter go there"), "{}", screen(&model));
    key(&mut model, KeyCode::Enter);
    assert_eq!(now(&model), Dur::secs(5));
    // Esc first drops the search, and keeps the list.
    key(&mut model, KeyCode::Esc);
    go(&mut model, 30_000);
    assert!(screen(&model).contains("votes for"), "{}", screen(&model));
}

#[test]
fn clicks_select_a_node_a_figure_and_a_row() {
    let mut model = play(CHAPTER);
    go(&mut model, 30_000);
    click_on(&mut model, "n5 replica");
    assert_eq!(model.node, 4);
    click_on(&mut model, "events");
    assert_eq!(model.figure(), MainFigure::Events);
    click_on(&mut model, "is killed");
    key(&mut model, KeyCode::Enter);
    assert_eq!(now(&model), Dur::secs(5));
}

/// Notes wrap instead of being truncated.
#[test]
fn wraps_long_notes() {
    let mut model = play(CHAPTER);
    model.size = (80, 30);
    type_keys(&mut model, " ");
    assert!(rows(&draw(&model))[29].contains("space pause"));
    model.note = Some(format!("what is wrong is said {}to its end", "at length ".repeat(8)));
    let screen = rows(&draw(&model));
    let first = screen.iter().position(|row| row.contains("what is wrong")).expect("the note");
    assert!(screen[first + 1].ends_with("to its end"), "{screen:#?}");
}

/// The console wraps long output, and commands to a dead node fail as in redis-cli.
#[test]
fn wraps_console_output() {
    let mut model = play(CHAPTER);
    model.size = (80, 30);
    type_keys(&mut model, "go 10\nn2> CLUSTER NODES\n");
    assert!(screen(&model).replace([' ', '\n'], "").contains("myself,master-0"));
    line(&mut model, "n1> PING");
    let refused = "Could not connect to Redis at 127.0.0.1:7000: Connection refused";
    assert!(screen(&model).contains(refused), "{}", screen(&model));
    type_keys(&mut model, "power-loss n1\nn1> PING\n");
    let answers = console_lines(&model);
    assert_eq!(
        answers.last().map(String::as_str),
        Some("(no answer: n1 is unreachable)"),
        "{answers:#?}"
    );
}

#[test]
fn going_back_shows_the_same_as_before() {
    let mut model = play(CHAPTER);
    for figure in model.figures() {
        model.show_figure(figure);
        go(&mut model, 24_000);
        let before = screen(&model);
        key(&mut model, KeyCode::End);
        key(&mut model, KeyCode::Home);
        go(&mut model, 24_000);
        assert_eq!(screen(&model), before);
    }
}

#[test]
fn navigation_does_not_change_the_run() {
    let mut model = play(CHAPTER);
    type_keys(&mut model, "\n\n@]]\t\t\n<</kill n2\n");
    key(&mut model, KeyCode::End);
    assert!(model.timeline().actions().is_empty());
    let world = model.timeline().world();
    let mut straight = World::new(world.plan.clone(), world.seed, Level::Headline);
    straight.run_until(model.now());
    assert_eq!(world.trace.digest, straight.trace.digest);
}

#[test]
fn plays_at_the_selected_speed() {
    let mut model = play(CHAPTER);
    type_keys(&mut model, "+ ");
    for _ in 0..60 {
        update(&mut model, Msg::Tick(Dur::us(16_667)));
        settle(&mut model);
    }
    assert_eq!(now(&model), Dur::us(2 * 60 * 16_667));
    type_keys(&mut model, " ");
    let time = model.now();
    update(&mut model, Msg::Tick(Dur::secs(1)));
    settle(&mut model);
    assert_eq!(model.now(), time, "paused");
    // At the slowest speed, a thousandth, fractions of a microsecond add up.
    type_keys(&mut model, "------------ ");
    for _ in 0..30 {
        update(&mut model, Msg::Tick(Dur::us(16_667)));
        settle(&mut model);
    }
    assert_eq!(model.now().since(time), Dur::us(30 * 16_667 / 1000));
}

#[test]
fn a_doubled_or_held_key_does_not_do_its_opposite() {
    for (letter, state) in [('x', Process::Stopped), ('f', Process::Paused)] {
        let mut model = play(CHAPTER);
        for delay in [0, 0, 660, 40, 40, 40, 40, 40] {
            update(&mut model, Msg::Tick(Dur::ms(delay)));
            ctrl(&mut model, letter);
            assert_eq!(process(&model, 0), state);
        }
        type_keys(&mut model, "]");
        ctrl(&mut model, letter);
        assert_eq!(process(&model, 1), state, "another node needs no pause");
    }
}

#[test]
fn keys_kill_start_freeze_and_resume_the_selected_node() {
    let mut model = play(CHAPTER);
    go(&mut model, 1_000);
    type_keys(&mut model, "]");
    ctrl(&mut model, 'x');
    assert_eq!(process(&model, 1), Process::Stopped);
    assert!(screen(&model).contains("^X start"), "{}", screen(&model));
    update(&mut model, Msg::Tick(Dur::secs(1)));
    ctrl(&mut model, 'x');
    assert_eq!(process(&model, 1), Process::Starting);
    type_keys(&mut model, "]");
    ctrl(&mut model, 'f');
    assert_eq!(process(&model, 2), Process::Paused);
    update(&mut model, Msg::Tick(Dur::secs(1)));
    ctrl(&mut model, 'f');
    assert_eq!(process(&model, 2), Process::Up);
}

#[test]
fn go_rejects_anything_but_a_time() {
    let mut model = play(CHAPTER);
    type_keys(&mut model, "go 12.5\ngo soon\n");
    assert_eq!(now(&model), Dur::ms(12_500));
    assert!(model.note.is_some());
    type_keys(&mut model, "q");
    assert!(!model.quit, "a letter is text");
    ctrl(&mut model, 'c');
    assert!(model.quit);
}

#[test]
fn every_figure_survives_any_terminal_size() {
    let mut model = play(CHAPTER);
    go(&mut model, 24_000);
    for figure in model.figures() {
        model.show_figure(figure);
        settle(&mut model);
        let before = rows(&draw(&model));
        for size in [(200, 60), (80, 24), (59, 17), (20, 5), (1, 1), (400, 3), (61, 200), (120, 40)]
        {
            update(&mut model, Msg::Term(TermEvent::Resize(size.0, size.1)));
            settle(&mut model);
            assert_drawn(size, &screen(&model));
        }
        assert_eq!(rows(&draw(&model)), before, "{figure:?} after its size was restored");
    }
}

#[test]
fn any_key_sequence_leaves_a_consistent_screen() {
    let all = "\n \n\t@]]<?\t/x\n\t\u{18}]\u{6}+-\\|\t[\u{18}\u{1a}\u{f}\u{7}??kill n2\n\thelp\n";
    let mut model = play(CHAPTER);
    for (i, letter) in all.chars().cycle().take(118).enumerate() {
        press(&mut model, letter);
        if i % 7 == 0 {
            key(&mut model, KeyCode::Esc);
        }
        update(&mut model, Msg::Tick(Dur::ms(16)));
        update(&mut model, Msg::Work(200));
        update(&mut model, Msg::Present);
        assert_drawn(model.size, &screen(&model));
    }
    // The run is still the one that its actions describe.
    settle(&mut model);
    let shown = model.timeline().world();
    let mut straight = World::new(model.timeline().plan(), shown.seed, Level::Headline);
    straight.run_until(shown.now());
    assert_eq!(straight.trace.digest, shown.trace.digest);
}

#[test]
fn shows_nodes_before_the_cluster_has_formed() {
    let mut model = play(CHAPTER);
    model.seek(SimTime(500_000));
    settle(&mut model);
    let text = screen(&model);
    for i in 1..=6 {
        assert!(text.contains(&format!("n{i}")), "{text}");
    }
}
