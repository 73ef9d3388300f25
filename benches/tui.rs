//! How long a frame takes, a turn of a lesson's dial, and going to another moment of a long run.
//!
//! `cargo bench --bench tui` fails if a floor is missed. The floors: a frame of the stage with any
//! figure under 4 ms for six nodes and under 16 ms for a hundred, at every size; a slice of the
//! work on protection under 4 ms; a turn of a dial under 200 ms; a seek in ten minutes of six nodes
//! with a client under 16 ms at the median and 50 ms at worst; less than 256 MiB of memory for that
//! run.
//!
//! A frame is a fresh look at a moment that was not shown before, and the drawing of it. Each is
//! taken seven times, and the shortest counts: neighbours on the machine only make it longer.
#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // it measures real time

use std::path::Path;
use std::time::{Duration, Instant};

use engine::base::{Dur, SimTime};
use learn::{LessonPlayer, Msg, Stage, update, view};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::crossterm::event::{Event, KeyCode};
use slotscope::scenario;
use slotscope::scenario::Scenario;
use slotscope::tui::Model;
use slotscope::tui::cast::settle;
use slotscope::tui::theme::{Depth, Theme};

const SIZES: [(u16, u16); 4] = [(80, 24), (120, 40), (200, 60), (320, 90)];

/// A failover in six nodes with a client.
fn small() -> Scenario {
    scenario::load(Path::new("@/cluster/chapter-cluster.toml")).expect("a scenario of the program")
}

/// The same among a hundred nodes.
fn large() -> Scenario {
    let text = "title = \"A hundred nodes\"\nend = \"40s\"\n[cluster]\nmasters = \
                50\nreplicas-per-master = 1\nconfig = { cluster-node-timeout = 5000 \
                }\n[network]\npreset = \"lan\"\n[[client]]\nkind = \"cluster-writer\"\nname = \
                \"app\"\nrate = 100\n[[step]]\nat = \"5s\"\ndo.kill = \"n1\"\n";
    scenario::parse("hundred", text, Path::new("")).expect("a scenario")
}

/// Ten minutes of six nodes with a client, and a failover in them.
fn long() -> Scenario {
    let text = "title = \"Ten minutes\"\nend = \"10m\"\n[cluster]\nmasters = \
                3\nreplicas-per-master = 1\n[network]\npreset = \"lan\"\n[[client]]\nkind = \
                \"cluster-writer\"\nname = \"app\"\nrate = 100\n[[step]]\nat = \"60s\"\ndo.kill = \
                \"n1\"\n[[step]]\nat = \"200s\"\ndo.start = \"n1\"\n";
    scenario::parse("long", text, Path::new("")).expect("a scenario")
}

fn model(scenario: &Scenario) -> Model {
    let mut m = Model::new(
        scenario.plan.clone(),
        scenario.seed,
        Some(scenario.script.end),
        Theme::new(Depth::True),
        (120, 40),
    );
    settle(&mut m);
    m
}

/// How many moments of a run are looked at, and how often.
const MOMENTS: u64 = 8;
const ROUNDS: usize = 7;

/// The median and the longest of the pictures of a figure at a size, each at its shortest.
fn frame_times(m: &mut Model, size: (u16, u16)) -> (Duration, Duration) {
    m.size = size;
    let mut terminal =
        Terminal::new(TestBackend::new(size.0, size.1)).expect("a terminal in memory");
    let from = m.timeline().formed_at().expect("formed");
    let span = m.end().0;
    let mut best = vec![Duration::MAX; MOMENTS as usize];
    for _ in 0..ROUNDS {
        for (i, best) in best.iter_mut().enumerate() {
            // All that is known of the run lies behind some of them, and before others.
            m.seek(from + Dur((span - from.0) * i as u64 / MOMENTS));
            while m.is_working() {
                update(m, Msg::Work(1_000_000));
            }
            let begun = Instant::now();
            update(m, Msg::Present);
            terminal.draw(|frame| view(m, frame)).expect("a terminal in memory");
            *best = begun.elapsed().min(*best);
        }
    }
    best.sort_unstable();
    (best[best.len() / 2], best[best.len() - 1])
}

fn ms(d: Duration) -> String {
    format!("{:.2}", d.as_secs_f64() * 1e3)
}

/// A row for each figure: median and longest at each size.
fn check_frames(name: &str, scenario: &Scenario, floor: Duration) -> bool {
    let mut m = model(scenario);
    m.seek(m.end());
    settle(&mut m);
    println!("\npictures of {name}, ms: median / longest; floor {} ms", floor.as_millis());
    let heads: Vec<String> =
        SIZES.iter().map(|(w, h)| format!("{:>15}", format!("{w}x{h}"))).collect();
    println!("{:<10}{}", "figure", heads.concat());
    let mut worst = Duration::ZERO;
    let mut row = |name: &str, m: &mut Model| {
        let mut row = format!("{name:<10}");
        for size in SIZES {
            let (median, longest) = frame_times(m, size);
            worst = worst.max(longest);
            row += &format!("{:>15}", format!("{} / {}", ms(median), ms(longest)));
        }
        println!("{row}");
    };
    for figure in m.figures() {
        m.show_figure(figure);
        row(figure.name().en, &mut m);
    }
    verdict(&format!("longest picture of {name}"), &format!("{} ms", ms(worst)), worst < floor)
}

/// The size at which lessons are measured.
const LESSON_SIZE: (u16, u16) = (120, 36);

/// Presses a key, and returns the time until the screen shows its result.
fn press(player: &mut LessonPlayer, key: KeyCode) -> Duration {
    let begun = Instant::now();
    player.update(Msg::Term(Event::Key(key.into())));
    while player.model.is_working() {
        player.update(Msg::Work(500));
    }
    frame(player);
    begun.elapsed()
}

fn frame(player: &mut LessonPlayer) -> Duration {
    let (width, height) = LESSON_SIZE;
    let mut terminal = Terminal::new(TestBackend::new(width, height)).expect("in memory");
    let begun = Instant::now();
    player.update(Msg::Present);
    terminal.draw(|frame| player.draw(frame)).expect("in memory");
    begun.elapsed()
}

/// Whether the row of keys offers to turn a dial.
fn is_at_dial(player: &LessonPlayer) -> bool {
    let (width, height) = LESSON_SIZE;
    let mut terminal = Terminal::new(TestBackend::new(width, height)).expect("in memory");
    let screen = terminal.draw(|frame| player.draw(frame)).expect("in memory").buffer;
    let keys: String = (0..width).map(|x| screen[(x, height - 1)].symbol()).collect();
    keys.contains("turn")
}

/// Goes through a lesson up to its exercise, and turns its dial all the way to both sides. Returns
/// the longest frame and the longest turn.
fn lesson(scenario: &Scenario) -> (Duration, Duration) {
    const MOST_NOTCHES: usize = 8;
    let theme = Theme::new(Depth::True);
    let player = LessonPlayer::new(scenario, scenario.seed, theme);
    let mut player = player.expect("a lesson");
    player.update(Msg::resize(LESSON_SIZE));
    let mut longest_frame = Duration::ZERO;
    let mut longest_turn = Duration::ZERO;
    while player.current_stage() != Stage::Exercise {
        if !player.model.playing {
            // Enter counts only a moment after the run has stopped.
            player.update(Msg::Tick(Dur::secs(1)));
        }
        press(&mut player, KeyCode::Enter);
        let shortest = (0..ROUNDS).map(|_| frame(&mut player)).min().unwrap_or_default();
        longest_frame = longest_frame.max(shortest);
        if longest_turn.is_zero() && is_at_dial(&player) {
            for key in [KeyCode::Left, KeyCode::Right] {
                for _ in 0..MOST_NOTCHES {
                    longest_turn = longest_turn.max(press(&mut player, key));
                }
            }
        }
    }
    (longest_frame, longest_turn)
}

fn lessons() -> bool {
    println!("\nlessons, ms: longest frame, longest turn of the dial");
    let mut longest_frame = Duration::ZERO;
    let mut longest_turn = Duration::ZERO;
    for (name, scenario) in scenario::built_in_lessons() {
        let runs: Vec<(Duration, Duration)> = (0..3).map(|_| lesson(&scenario)).collect();
        let frame = runs.iter().map(|run| run.0).min().unwrap_or_default();
        let turn = runs.iter().map(|run| run.1).min().unwrap_or_default();
        let turned = if turn.is_zero() { "no dial".into() } else { ms(turn) };
        println!("{name:<24}{:>8}{turned:>10}", ms(frame));
        longest_frame = longest_frame.max(frame);
        longest_turn = longest_turn.max(turn);
    }
    let frame = format!("{} ms", ms(longest_frame));
    let turn = format!("{} ms", ms(longest_turn));
    let is_turn_quick = !longest_turn.is_zero() && longest_turn < Duration::from_millis(200);
    verdict("frame of a lesson (floor 4 ms)", &frame, longest_frame < Duration::from_millis(4))
        & verdict("turn of a dial (floor 200 ms)", &turn, is_turn_quick)
}

/// Returns the time of each slice of work that follows a seek, as the terminal does it between
/// frames. The writes have been counted, so that work is about the masters' protection.
fn slices_after_seek(m: &mut Model, to: SimTime) -> Vec<Duration> {
    m.seek(to);
    while m.is_waiting() {
        update(m, Msg::Work(u64::MAX));
    }
    let mut slices = Vec::new();
    while m.is_working() {
        let begun = Instant::now();
        update(m, Msg::Work(500));
        slices.push(begun.elapsed());
    }
    slices
}

fn protection() -> bool {
    let reshard = "do.redis-cli.run = '--cluster reshard {n1} --cluster-from {n1.id} --cluster-to \
                   {n2.id} --cluster-slots 1000 --cluster-yes'";
    let steps = [
        ("one replica down", "do.kill = 'n4'"),
        ("all replicas down", "do.kill = ['n4', 'n5', 'n6']"),
        ("1000 slots moved", reshard),
    ];
    println!("\nprotection of six nodes, ms: all slices, the longest slice");
    let mut worst = Duration::ZERO;
    for (name, step) in steps {
        let text = format!(
            "title = 'Protection'\nend = '60s'\n[cluster]\nmasters = 3\nreplicas-per-master = 1\n\
             config = {{ cluster-node-timeout = 5000 }}\n[[client]]\nkind = 'app'\nname = 'app'\n\
             rate = 100\n[[step]]\nat = '1s'\n{step}\n"
        );
        let scenario = scenario::parse(name, &text, Path::new("")).expect("a scenario");
        let mut m = model(&scenario);
        let end = m.end();
        slices_after_seek(&mut m, end);
        let mut best = (Duration::MAX, Duration::MAX);
        for round in 1..=ROUNDS as u64 {
            let slices = slices_after_seek(&mut m, SimTime(end.0 - Dur::secs(5 * round).0));
            let longest = slices.iter().max().expect("some work");
            best = best.min((*longest, slices.iter().sum()));
        }
        let (longest, all) = best;
        println!("{name:<24}{:>8}{:>8}", ms(all), ms(longest));
        worst = worst.max(longest);
    }
    let figure = format!("{} ms", ms(worst));
    verdict("slice of protection (floor 4 ms)", &figure, worst < Duration::from_millis(4))
}

fn verdict(what: &str, figure: &str, good: bool) -> bool {
    println!("{} {what}: {figure}", if good { "ok  " } else { "FAIL" });
    good
}

/// Resident memory of this process, MiB.
fn resident_mib() -> u64 {
    let text = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = text.lines().find(|l| l.starts_with("VmRSS"));
    line.and_then(|l| l.split_whitespace().nth(1)?.parse::<u64>().ok()).unwrap_or(0) / 1024
}

/// Goes to places all over the run; whether the floors hold.
fn check_seeks(scenario: &Scenario) -> bool {
    let before = resident_mib();
    let begun = Instant::now();
    let mut m = model(scenario);
    m.seek(m.end());
    settle(&mut m);
    let ran = begun.elapsed();
    let formed = m.timeline().formed_at().expect("formed");
    let span = m.end().since(formed).0;
    let mut times: Vec<Duration> = Vec::new();
    let mut place = 0x9E37_79B9_u64;
    for _ in 0..400 {
        place =
            place.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let t = SimTime(formed.0 + (place >> 20) % span);
        let begun = Instant::now();
        m.seek(t);
        while m.is_waiting() {
            update(&mut m, Msg::Work(u64::MAX));
        }
        update(&mut m, Msg::Present);
        times.push(begun.elapsed());
    }
    times.sort_unstable();
    let median = times[times.len() / 2];
    let worst = times[times.len() - 1];
    println!(
        "\n10 minutes of six nodes with a client: run in {} ms; {} events; {} MiB \
         of the process, {before} MiB before",
        ran.as_millis(),
        m.record().len(),
        resident_mib(),
    );
    assert!(m.end() >= formed + Dur::secs(600));
    let seeks =
        format!("{} ms, 99 of 100 within {} ms", ms(median), ms(times[times.len() * 99 / 100]));
    let mut good =
        verdict("seek, median (floor 16 ms)", &seeks, median < Duration::from_millis(16));
    good &= verdict(
        "seek, longest (floor 50 ms)",
        &format!("{} ms", ms(worst)),
        worst < Duration::from_millis(50),
    );
    let memory = resident_mib();
    good & verdict("memory (floor 256 MiB)", &format!("{memory} MiB"), memory < 256)
}

fn main() {
    let mut good = check_seeks(&long());
    good &= check_frames("6 nodes", &small(), Duration::from_millis(4));
    good &= protection();
    good &= lessons();
    good &= check_frames("100 nodes", &large(), Duration::from_millis(16));
    println!("\n{}", if good { "all floors hold" } else { "not all floors hold" });
    if !good {
        std::process::exit(1);
    }
}
