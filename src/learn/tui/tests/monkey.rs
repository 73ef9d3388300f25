//! A seeded monkey that clicks, double-clicks and types through lessons. The page has one too, in
//! `tests/learn/page/monkey.mjs`.

use ratatui::crossterm::event::{
    Event, KeyCode, KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind,
};

use super::lesson::Learner;
use crate::tui::Msg;
use crate::tui::lesson::Stage;
use engine::base::{Dur, Rng};
use scenario::steps::line;
use testkit::sweep;

const MAX_GESTURES: usize = 200;
/// The times before each input of a gesture, in milliseconds.
const ONCE: &[u64] = &[0];
const TWICE: &[u64] = &[0, 150];
const HELD: &[u64] = &[0, 660, 40, 40, 40, 40, 40, 40, 40, 40, 40, 40];
const LINES: [&str; 5] = ["CLUSTER INFO", "ROLE", "n1> SET k 1", "kill n2", "quorum 2"];

fn ctrl(letter: char) -> Event {
    Event::Key(KeyEvent::new(KeyCode::Char(letter), KeyModifiers::CONTROL))
}

fn question(learner: &Learner) -> Option<usize> {
    match learner.player.current_stage() {
        Stage::Ask(question) => Some(question),
        _ => None,
    }
}

fn commands(learner: &Learner) -> Vec<String> {
    learner.player.model.timeline().actions().iter().map(|(_, action)| line(action)).collect()
}

fn is_in_exercise(learner: &Learner) -> bool {
    matches!(learner.player.current_stage(), Stage::Exercise | Stage::Advice | Stage::Proof)
}

fn random_input(rng: &mut Rng, learner: &Learner) -> Event {
    let click = |column: u32, row: u32| {
        let kind = MouseEventKind::Down(MouseButton::Left);
        let modifiers = KeyModifiers::NONE;
        Event::Mouse(MouseEvent { kind, column: column as u16, row: row as u16, modifiers })
    };
    match rng.below(12) {
        0..3 => Event::Key(KeyCode::Enter.into()),
        3 => Event::Key(KeyCode::PageDown.into()),
        4 => Event::Key(KeyCode::Char(' ').into()),
        5 => Event::Key(KeyCode::Left.into()),
        6 if is_in_exercise(learner) => ctrl('e'),
        6 => Event::Key(KeyCode::Right.into()),
        7 if question(learner).is_some() => Event::Key(KeyCode::Char('1').into()),
        7 | 8 => click(rng.below(80), rng.below(24)),
        _ => click(8, 18 + rng.below(5)),
    }
}

/// Repeats an input, and returns the number of answers that it gave to questions which the monkey
/// had not read.
fn repeat(learner: &mut Learner, input: &Event, delays: &[u64]) -> usize {
    let read = question(learner);
    let goes_back = *input == Event::Key(KeyCode::Left.into());
    let mut unseen = 0;
    for &delay in delays {
        learner.send(Msg::Tick(Dur::ms(delay)));
        let asked = question(learner);
        if !learner.player.has_quit() {
            learner.send(Msg::Term(input.clone()));
        }
        if asked.is_some() && asked != read && asked != question(learner) && !goes_back {
            unseen += 1;
        }
    }
    unseen
}

/// Returns whether a branch has these commands, or undo or a return to the exercise shows them.
fn recovers(learner: &mut Learner, lost: &[String]) -> bool {
    for timeline in learner.player.model.timelines() {
        if Vec::from_iter(timeline.actions().iter().map(|(_, it)| line(it))).starts_with(lost) {
            return true;
        }
    }
    learner.send(Msg::Term(ctrl(if is_in_exercise(learner) { 'z' } else { 'e' })));
    commands(learner).starts_with(lost)
}

/// Returns what the monkey's slips have cost it in a lesson.
fn losses(lesson: &str, seed: u64) -> Vec<String> {
    let mut rng = Rng::named(seed, lesson);
    let mut learner = Learner::built_in(lesson);
    let mut found = Vec::new();
    let mut has_reached_exercise = false;
    for gesture in 0..MAX_GESTURES {
        learner.send(Msg::Tick(Dur::secs(1)));
        if !learner.player.model.playing {
            learner.send(Msg::Tick(Dur::secs(1)));
        }
        let mut report = |what| found.push(format!("lesson {lesson}, gesture {gesture}: {what}"));
        let was_in_exercise = is_in_exercise(&learner);
        has_reached_exercise |= was_in_exercise;
        let before = commands(&learner);
        if rng.below(if was_in_exercise { 3 } else { 8 }) == 0 {
            let asked = question(&learner);
            learner.type_in(LINES[rng.below(LINES.len() as u32) as usize]).type_in("\n");
            if learner.player.has_quit() || asked.is_some() && asked != question(&learner) {
                report("typing left the card");
            }
        } else {
            let input = random_input(&mut rng, &learner);
            let delays = [ONCE, TWICE, TWICE, HELD][rng.below(4) as usize];
            if repeat(&mut learner, &input, delays) > 0 {
                report("an unseen question was answered");
            }
        }
        if learner.player.has_quit() {
            break;
        }
        let has_gone_on = learner.player.current_stage() == Stage::Summary;
        let is_lost = was_in_exercise && !has_gone_on && !commands(&learner).starts_with(&before);
        if is_lost && !recovers(&mut learner, &before) {
            report("commands were lost");
        }
    }
    if !has_reached_exercise {
        found.push(format!("lesson {lesson}: the monkey never reached the exercise"));
    }
    found
}

#[test]
#[ignore = "slow: .ci/run long"]
fn no_slip_answers_an_unseen_question_or_loses_a_command() {
    let lessons = sweep::choose(&["1", "6"][..], &["1", "6", "11", "13", "23"]);
    for seed in sweep::choose(1..2, 1..5) {
        let found = Vec::from_iter(lessons.iter().flat_map(|lesson| losses(lesson, seed)));
        assert!(found.is_empty(), "seed {seed}: {found:#?}");
    }
}
