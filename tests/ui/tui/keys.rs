//! Keys and mouse in the player.

use std::path::Path;

use ratatui::crossterm::event::{Event as TermEvent, KeyCode, KeyEvent, KeyModifiers};
use slotscope::base::{Dur, SimTime};
use slotscope::scenario;
use slotscope::trace::{Fact, HostId, Level};
use slotscope::tui::panel::Panel;
use slotscope::tui::{Model, Msg, layout, press, update};
use slotscope::world::World;
use slotscope::world::probe::view::{HealthLevel, Observer, Process, SlotState};

use super::{
    CHAPTER, assert_drawn, assert_note, click, console_lines, draw, go, key, open, play, rows,
    screen, settle, type_keys,
};

/// Returns the time since formation.
fn now(m: &Model) -> Dur {
    m.now().since(m.timeline().formed_at().expect("formed"))
}

#[test]
fn starts_with_a_formed_and_healthy_cluster() {
    let m = play(CHAPTER);
    assert_eq!(now(&m), Dur::ZERO);
    assert_eq!(m.shot.health.level, HealthLevel::Healthy);
    let served: u32 = m.shot.slots.iter().map(|r| u32::from(r.last - r.first) + 1).sum();
    assert_eq!(served, 16384);
    assert!(m.shot.slots.iter().all(|r| r.state == SlotState::Served));
}

#[test]
fn f_jumps_to_the_kill_the_failure_and_the_election() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "f");
    assert_eq!(now(&m), Dur::secs(5), "the kill of the scenario");
    assert_eq!(m.shot.nodes[0].process, Process::Stopped);
    assert_eq!(m.shot.health.level, HealthLevel::Unhealthy, "in truth");
    type_keys(&mut m, "vv");
    assert_eq!(m.observer, Observer::Node(HostId(1)));
    assert_eq!(m.shot.health.level, HealthLevel::Healthy, "n2 does not know yet");
    type_keys(&mut m, "f");
    let what = |m: &Model| m.record()[m.current().expect("an event")].fact.clone();
    assert!(matches!(what(&m), Fact::FailQuorum { .. }), "{:?}", what(&m));
    while !matches!(what(&m), Fact::Promoted { .. }) {
        type_keys(&mut m, "f");
    }
    assert!(m.lanes.failovers.iter().any(|f| f.victim == HostId(0) && f.won.is_some()));
}

/// From a node's perspective, the list contains only what that node did, heard and decided.
#[test]
fn lists_only_events_that_the_observer_knows() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "$");
    let all = m.listed.len();
    m.observer = Observer::Node(HostId(2));
    type_keys(&mut m, "z");
    assert!(m.listed.len() > 3 && m.listed.len() < all, "{} of {all}", m.listed.len());
    let record = m.record();
    assert!(
        m.listed
            .iter()
            .all(|&i| record[i].host == HostId(2) || matches!(record[i].fact, Fact::Say { .. }))
    );
    assert!(
        m.listed
            .iter()
            .any(|&i| matches!(record[i].fact, Fact::FailQuorum { .. } | Fact::FailMessage { .. }))
    );
    assert!(
        !m.listed.iter().any(|&i| matches!(record[i].fact, Fact::Killed)),
        "nobody tells n3 of the kill"
    );
    assert!(screen(&m).contains("of n3"));
    type_keys(&mut m, "t");
    assert_eq!(m.listed.len(), all);
}

fn narration_at(m: &mut Model, ms: u64) -> String {
    go(m, ms);
    m.narration().unwrap_or_default().to_string()
}

/// Narration expires, and after a change it is marked as belonging to the original run.
#[test]
fn narration_expires() {
    let mut m = play(CHAPTER);
    assert!(narration_at(&mut m, 6_000).starts_with("n1 is killed."));
    assert!(
        narration_at(&mut m, 18_000)
            .starts_with("Seven seconds later the others still think that n1 is alive"),
        "nothing new"
    );
    assert_eq!(narration_at(&mut m, 30_000), "", "it has failed, and n4 is the master");
    assert!(narration_at(&mut m, 41_000).starts_with("A replica of n1 has won"));
    assert_eq!(narration_at(&mut m, 30_000), "");

    type_keys(&mut m, "1:CLUSTER NODES\n\u{1b}");
    go(&mut m, 6_000);
    assert!(
        narration_at(&mut m, 41_000).starts_with("A replica of n1 has won"),
        "reads change nothing"
    );
    assert_eq!(narration_at(&mut m, 30_000), "");

    type_keys(&mut m, "4K");
    assert!(
        narration_at(&mut m, 41_000).starts_with("In the original run: A replica of n1 has won")
    );
    assert!(narration_at(&mut m, 6_000).starts_with("n1 is killed."), "that was before");
}

#[test]
fn a_search_without_a_result_does_not_move() {
    let text = r#"
        title = "Idle"
        end = "1s"
        [replication]
        replicas = 0
    "#;
    let mut m = open(&scenario::parse("idle.toml", text, Path::new("")).expect("a scenario"));
    type_keys(&mut m, "$");
    let now = m.now();
    let window = m.window();
    for key in ['e', 'f'] {
        type_keys(&mut m, &key.to_string());
        assert_note(&m, "in the next 10 minutes");
        assert_eq!((m.now(), m.window()), (now, window), "{key}");
    }
}

/// Notes wrap instead of being truncated.
#[test]
fn wraps_long_notes() {
    let mut m = play(CHAPTER);
    m.size = (80, 30);
    type_keys(&mut m, " ");
    assert!(rows(&draw(&m))[29].contains("space pause"));
    type_keys(&mut m, " :CONFIG SET appendonly yes\n");
    assert!(rows(&draw(&m))[28].ends_with("n1> CONFIG SET appendonly ye… at +0.000 s"));
    m.note = Some(format!("what is wrong is said {}to its end", "at length ".repeat(8)));
    let screen = rows(&draw(&m));
    assert!(
        screen[27].contains("what is wrong") && screen[28].ends_with("to its end"),
        "{screen:#?}"
    );
}

/// The console wraps long output, and commands to a dead node fail as in redis-cli.
#[test]
fn wraps_console_output() {
    let mut m = play(CHAPTER);
    m.size = (80, 30);
    type_keys(&mut m, "g10\n2:CLUSTER NODES\nn1> PING\n");
    // The last command was sent at the current time, so its reply comes slightly later.
    type_keys(&mut m, "\u{1b}.:");
    let screen = rows(&draw(&m));
    assert!(screen.iter().any(|row| row.ends_with("> PING")), "{screen:#?}");
    let refused = "Could not connect to Redis at 127.0.0.1:7000: Connection refused";
    assert!(screen.iter().any(|row| row.ends_with(refused)), "{screen:#?}");
    assert!(screen.concat().replace(' ', "").contains("myself,master-0"), "{screen:#?}");
    type_keys(&mut m, "power-loss n1\nn1> PING\n");
    let answers = console_lines(&m);
    assert_eq!(
        answers.last().map(String::as_str),
        Some("(no answer: n1 is unreachable)"),
        "{answers:#?}"
    );
}

#[test]
fn going_back_shows_the_same_as_before() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "nnnnnn");
    let t = m.now();
    let shot = m.shot.clone();
    type_keys(&mut m, "$0");
    assert_eq!(now(&m), Dur::ZERO);
    m.seek(t);
    settle(&mut m);
    assert_eq!(m.shot, shot);
}

#[test]
fn navigation_does_not_change_the_run() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "fvvffpp,.lozx/K");
    key(&mut m, KeyCode::Esc);
    type_keys(&mut m, "$");
    let world = m.timeline().world();
    let mut straight = World::new(world.plan.clone(), world.seed, Level::Headline);
    straight.run_until(m.now());
    assert_eq!(world.trace.digest, straight.trace.digest);
}

#[test]
fn arrow_keys_step_through_events() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "f");
    let mut visited = vec![m.current().expect("an event")];
    for _ in 0..12 {
        key(&mut m, KeyCode::Right);
        visited.push(m.current().expect("an event"));
    }
    assert!(visited.windows(2).all(|w| w[0] < w[1]), "{visited:?}");
    for &i in visited.iter().rev().skip(1) {
        key(&mut m, KeyCode::Left);
        assert_eq!(m.current(), Some(i));
        assert_eq!(m.now(), m.record()[i].at);
    }
}

/// After a jump to an event, playing selects the latest event again.
#[test]
fn the_list_follows_the_clock() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "nnn ");
    let selected = m.current();
    for _ in 0..200 {
        update(&mut m, Msg::Tick(Dur::ms(100)));
        settle(&mut m);
    }
    let latest = m.listed.iter().rfind(|&&i| m.record()[i].at <= m.now());
    assert!(m.current() == latest.copied() && m.current() > selected, "{:?}", m.current());
}

#[test]
fn plays_at_the_selected_speed() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "+ ");
    for _ in 0..60 {
        update(&mut m, Msg::Tick(Dur::us(16_667)));
        settle(&mut m);
    }
    assert_eq!(now(&m), Dur::us(2 * 60 * 16_667));
    type_keys(&mut m, " ");
    let t = m.now();
    update(&mut m, Msg::Tick(Dur::secs(1)));
    settle(&mut m);
    assert_eq!(m.now(), t, "paused");
    // At the slowest speed, a thousandth, fractions of a microsecond add up.
    type_keys(&mut m, "------------ ");
    for _ in 0..30 {
        update(&mut m, Msg::Tick(Dur::us(16_667)));
        settle(&mut m);
    }
    assert_eq!(m.now().since(t), Dur::us(30 * 16_667 / 1000));
}

#[test]
fn a_kill_creates_a_branch() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "$0");
    let record = m.record().len();
    type_keys(&mut m, "1K");
    assert!(m.record().len() < record);
    assert_eq!(m.shot.nodes[0].process, Process::Stopped);
    type_keys(&mut m, "$");
    assert!(m.lanes.failovers.iter().any(|f| f.victim == HostId(0) && f.winner.is_some()));
    type_keys(&mut m, "2K");
    assert_eq!(m.shot.nodes[1].process, Process::Stopped);
    type_keys(&mut m, "K");
    assert_eq!(m.shot.nodes[1].process, Process::Starting);
    type_keys(&mut m, "3S");
    assert_eq!(m.shot.nodes[2].process, Process::Paused);
    type_keys(&mut m, "S");
    assert_eq!(m.shot.nodes[2].process, Process::Up);
}

#[test]
fn searches_and_filters_events() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "$");
    let all = m.listed.len();
    type_keys(&mut m, "/votes");
    key(&mut m, KeyCode::Enter);
    assert!(!m.listed.is_empty() && m.listed.len() < all);
    assert!(m.listed.iter().all(|&i| m.words(&m.record()[i]).to_lowercase().contains("votes")));
    key(&mut m, KeyCode::Esc);
    assert_eq!(m.listed.len(), all);
    type_keys(&mut m, "5o");
    assert!(m.listed.len() < all);
    type_keys(&mut m, "o");
    assert_eq!(m.listed.len(), all);
    type_keys(&mut m, "M");
    assert!(m.listed.len() > all);
}

#[test]
fn go_to_rejects_anything_but_a_time() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "g12.5");
    key(&mut m, KeyCode::Enter);
    assert_eq!(now(&m), Dur::ms(12_500));
    type_keys(&mut m, "gsoon");
    key(&mut m, KeyCode::Enter);
    assert_eq!(now(&m), Dur::ms(12_500));
    assert!(m.note.is_some());
    // In a text field, `q` is a letter.
    type_keys(&mut m, "/q");
    assert!(!m.quit);
    let ctrl_c = KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL);
    update(&mut m, Msg::Term(TermEvent::Key(ctrl_c)));
    assert!(m.quit);
}

#[test]
fn clicks_select_nodes_times_and_events() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "$0");
    let a = layout::areas(&m);
    click(&mut m, a.node_rows.x + 2, a.node_rows.y + 3);
    assert_eq!(m.node, 3);
    assert_eq!(now(&m), Dur::ZERO, "a name is no time");
    click(&mut m, a.chart.x + a.chart.width / 2, a.chart.y);
    let half = Dur(m.end().since(m.timeline().formed_at().expect("formed")).0 / 2);
    assert!(now(&m).0.abs_diff(half.0) < 1_000_000, "{}", now(&m));
    let a = layout::areas(&m);
    click(&mut m, a.log_rows.x + 20, a.log_rows.y);
    assert_eq!(m.current(), Some(m.listed[a.first_event]));
}

#[test]
fn clicks_select_panels_and_slots() {
    let mut m = play(CHAPTER);
    let tabs = layout::areas(&m).tabs;
    let (_, tab) = tabs.iter().find(|(panel, _)| *panel == Panel::Topology).expect("its tab");
    click(&mut m, tab.x + 1, tab.y);
    assert_eq!(m.panel, Panel::Topology);
    assert!(screen(&m).contains("Links"));
    // The last cell of the slot map.
    let slots = layout::areas(&m).slots;
    click(&mut m, slots.right() - 2, slots.bottom() - 1);
    assert_eq!(m.panel, Panel::Slot);
    assert!(m.slot > 16_300, "{}", m.slot);
    assert!(screen(&m).contains(&format!("Slot {}", m.slot)));
    key(&mut m, KeyCode::Esc);
    assert_eq!(m.panel, Panel::Events);
    // Opens the slot panel from the menu and looks up a key.
    type_keys(&mut m, "ms");
    assert_eq!(m.panel, Panel::Slot);
    type_keys(&mut m, "sfoo\n");
    assert_eq!(m.slot, 12182);
}

#[test]
fn every_panel_survives_any_terminal_size() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "f");
    for p in Panel::of(&m) {
        m.show_panel(p);
        settle(&mut m);
        let before = rows(&draw(&m));
        for size in [(200, 60), (80, 24), (59, 17), (20, 5), (1, 1), (400, 3), (61, 200), (120, 40)]
        {
            update(&mut m, Msg::Term(TermEvent::Resize(size.0, size.1)));
            settle(&mut m);
            assert_drawn(size, &screen(&m));
        }
        assert_eq!(rows(&draw(&m)), before, "{p:?} after its size was restored");
    }
}

#[test]
fn lanes_show_what_the_observer_sees() {
    let mut m = play(CHAPTER);
    type_keys(&mut m, "$");
    let failed = |m: &Model| m.seen[0].iter().find(|(_, s)| s.failed_by > 0).map(|(at, _)| *at);
    let mut times = Vec::new();
    for node in "23456".chars() {
        type_keys(&mut m, &format!("{node}i"));
        times.push(failed(&m).expect("it learns of the failure"));
    }
    times.sort_unstable();
    assert!(times.windows(2).any(|w| w[0] < w[1]), "not all at once");
    // A dead node sees nothing until it is back.
    type_keys(&mut m, "1i");
    assert!(m.seen[1].iter().any(|(_, s)| s.process == Process::Off));
}

#[test]
fn any_key_sequence_leaves_a_consistent_screen() {
    let all = "nfp F$0zzxatvvo?w/x\u{1b}lKSK1 \
               23+-=\\,.<>gl9wwh][]mb]Z]]!k]]eEdDrRcCybb'\"X||PsZ]U:kill n2\n";
    let mut m = play(CHAPTER);
    for (i, c) in all.chars().cycle().take(118).enumerate() {
        press(&mut m, c);
        if i % 3 == 0 {
            key(&mut m, KeyCode::Esc);
        }
        update(&mut m, Msg::Tick(Dur::ms(16)));
        update(&mut m, Msg::Work(200));
        update(&mut m, Msg::Present);
        assert_drawn(m.size, &screen(&m));
    }
    // The run is still the one that its actions describe.
    settle(&mut m);
    let shown = m.timeline().world();
    let mut straight = World::new(m.timeline().plan(), shown.seed, Level::Headline);
    straight.run_until(shown.now());
    assert_eq!(straight.trace.digest, shown.trace.digest);
}

#[test]
fn shows_nodes_before_the_cluster_has_formed() {
    let mut m = play(CHAPTER);
    m.seek(SimTime(500_000));
    settle(&mut m);
    let text = screen(&m);
    assert!(text.contains("unhealthy"), "{text}");
    for i in 1..=6 {
        assert!(text.contains(&format!("n{i}")), "{text}");
    }
}
