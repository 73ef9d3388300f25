//! Lessons, played with the keys that the screen names.

use std::sync::{Arc, Mutex};

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use ratatui::crossterm::event::{
    Event, KeyCode, KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind,
};
use ratatui::layout::Rect;
use slotscope::base::Dur;
use slotscope::scenario::lesson::exam::{Change, Truth};
use slotscope::scenario::lesson::shown::{self, Shown};
use slotscope::scenario::lesson::{Answer, Lang, Measure, Prediction};
use slotscope::scenario::library;
use slotscope::trace::HostId;
use slotscope::tui::Msg;
use slotscope::tui::lesson::progress::Mark;
use slotscope::tui::lesson::{LessonPlayer, Stage};
use slotscope::tui::panel::Panel;
use slotscope::tui::theme::{Depth, Palette, Theme};
use slotscope::world::plan::Action;
use slotscope::world::probe::view::Observer;

use super::walk::squeezed;
use super::{picture, rows};
use crate::lessons::taught;

fn class(name: &str, lang: Lang, size: (u16, u16)) -> LessonPlayer {
    let s = slotscope::scenario::load(std::path::Path::new(name)).expect("a lesson");
    let mut c =
        LessonPlayer::new(&s, s.seed, 23, lang, Theme::new(Depth::True), size).expect("a lesson");
    settle(&mut c);
    c
}

pub(super) fn settle(c: &mut LessonPlayer) {
    while c.model.is_working() {
        c.update(Msg::Work(10_000));
    }
    c.update(Msg::Present);
}

/// Presses a key, after answers have been visible long enough.
pub(super) fn press(c: &mut LessonPlayer, code: KeyCode) {
    wait_to_see(c);
    c.update(Msg::Term(Event::Key(KeyEvent::from(code))));
    settle(c);
}

/// Answers and summaries cannot be closed until they have been visible for a moment.
fn wait_to_see(c: &mut LessonPlayer) {
    if matches!(c.stage, Stage::Known(_) | Stage::Summary) {
        c.update(Msg::Tick(Dur::secs(1)));
        settle(c);
    }
}

/// Plays until the lesson pauses.
fn play(c: &mut LessonPlayer) {
    for _ in 0..10_000 {
        if c.stage != Stage::Watch {
            return settle(c);
        }
        c.update(Msg::Tick(Dur::ms(500)));
        while c.model.is_working() {
            c.update(Msg::Work(10_000));
        }
    }
    panic!("the run does not stop: {:?} at {}", c.stage, c.now());
}

fn drawn(c: &LessonPlayer) -> Buffer {
    let mut terminal =
        Terminal::new(TestBackend::new(c.size.0, c.size.1)).expect("a terminal in memory");
    terminal.draw(|frame| c.draw(frame)).expect("a terminal in memory");
    terminal.backend().buffer().clone()
}

pub(super) fn screen(c: &LessonPlayer) -> Vec<String> {
    rows(&drawn(c))
}

/// Returns the part of the screen that belongs to the lesson: its box or its panel.
pub(super) fn part(c: &LessonPlayer) -> Buffer {
    let b = drawn(c);
    let find = |symbol: &str| b.area.positions().find(|p| b[*p].symbol() == symbol);
    let of = match (find("┌"), find("┐"), find("└")) {
        (Some(from), Some(right), Some(below)) => {
            Rect::new(from.x, from.y, right.x + 1 - from.x, below.y + 1 - from.y)
        }
        _ => match c.model.reserved {
            (0, below) => Rect::new(0, c.size.1 - below, c.size.0, below),
            (columns, _) => Rect::new(c.size.0 - columns, 0, columns, c.size.1),
        },
    };
    let mut out = Buffer::empty(Rect::new(0, 0, of.width, of.height));
    for p in out.area.positions() {
        out[p] = b[(of.x + p.x, of.y + p.y)].clone();
    }
    out
}

fn panel_text(c: &LessonPlayer) -> String {
    rows(&part(c)).join("\n")
}

fn shows(c: &LessonPlayer, text: &str) {
    let screen = screen(c).join("\n");
    // Wide characters are followed by an empty cell.
    let squeezed = screen.replace(' ', "");
    assert!(squeezed.contains(&text.replace(' ', "")), "no `{text}` in:\n{screen}");
}

/// Answers the current question correctly.
fn answer(c: &mut LessonPlayer) {
    let Stage::Ask(i) = c.stage else { panic!("{:?}", c.stage) };
    let lesson = taught()
        .iter()
        .find(|t| t.scenario.lesson.as_ref().is_some_and(|l| l.order == c.lesson.order));
    let truth = lesson.expect("the lesson").truths[i].expect("an answer");
    match (&c.lesson.predictions[i].answer, truth) {
        (Answer::Choice(_), Truth::Choice(n)) => {
            let digit = char::from_digit(n as u32 + 1, 10).expect("a digit");
            press(c, KeyCode::Char(digit));
        }
        (_, Truth::Number(n)) => {
            for digit in n.to_string().chars() {
                press(c, KeyCode::Char(digit));
            }
            press(c, KeyCode::Enter);
        }
        other => panic!("{other:?}"),
    }
}

/// Goes through all stages of a lesson.
#[test]
fn plays_a_lesson_from_goal_to_summary_at_three_sizes() {
    for (lang, size) in
        [(Lang::En, (80, 24)), (Lang::Zh, (80, 24)), (Lang::Zh, (120, 36)), (Lang::En, (200, 60))]
    {
        let mut c = class("02-architecture", lang, size);
        let l = c.lesson.clone();
        let mut pictures = Vec::new();
        let mut seen = |c: &LessonPlayer| {
            let mut lines: Vec<String> = panel_text(c).lines().map(str::to_string).collect();
            lines.dedup_by(|a, b| a.is_empty() && b.is_empty());
            pictures.push(format!("{:?} at {}\n{}", c.stage, c.now(), lines.join("\n")));
        };
        shows(&c, l.title.get(lang));
        seen(&c);
        press(&mut c, KeyCode::Enter);
        seen(&c);
        play(&mut c);
        assert_eq!((c.stage, c.now()), (Stage::Ask(0), l.predictions[0].at));
        seen(&c);
        // The run is paused, and digits select an answer.
        answer(&mut c);
        play(&mut c);
        assert_eq!((c.stage, c.now()), (Stage::Known(0), l.predictions[0].until));
        shows(&c, if lang == Lang::En { "Correct." } else { "答对了。" });
        seen(&c);
        press(&mut c, KeyCode::Enter);
        play(&mut c);
        assert_eq!(c.stage, Stage::Ask(1));
        press(&mut c, KeyCode::Esc);
        play(&mut c);
        shows(&c, if lang == Lang::En { "Skipped." } else { "跳过了。" });
        press(&mut c, KeyCode::Char(' '));
        play(&mut c);
        assert_eq!(c.stage, Stage::Free);
        assert_eq!(c.score(), 1);
        seen(&c);
        press(&mut c, KeyCode::Char('G'));
        seen(&c);
        press(&mut c, KeyCode::Enter);
        press(&mut c, KeyCode::Char('L'));
        assert_eq!(c.stage, Stage::Exercise);
        press(&mut c, KeyCode::Char('V'));
        assert!(!c.passed && c.verdicts.iter().any(|v| !v.ok));
        assert_eq!(c.stage, Stage::Advice);
        press(&mut c, KeyCode::Char('H'));
        seen(&c);
        press(&mut c, KeyCode::Enter);
        assert_eq!(c.stage, Stage::Exercise);
        seen(&c);
        // Follows the hint: selects n2 and kills it.
        press(&mut c, KeyCode::Char('2'));
        press(&mut c, KeyCode::Char('K'));
        press(&mut c, KeyCode::Char('V'));
        assert_eq!((c.stage, c.passed), (Stage::Proof, true), "{:?}", c.verdicts);
        seen(&c);
        press(&mut c, KeyCode::Enter);
        assert_eq!(c.stage, Stage::Summary);
        let first = panel_text(&c).lines().nth(1).expect("a first line").replace(' ', "");
        assert!(
            first.contains(if lang == Lang::En { "Exercisesolved." } else { "练习完成了。" }),
            "{first}"
        );
        seen(&c);
        insta::assert_snapshot!(
            format!("lesson_{}_{}x{}", lang.name(), size.0, size.1),
            pictures.join("\n")
        );
    }
}

/// Returns a lesson whose texts select panels, nodes and speeds.
fn showing(name: &str, shown: &[Shown]) -> LessonPlayer {
    let mut s = slotscope::scenario::load(std::path::Path::new(name)).expect("a lesson");
    let lesson = Arc::make_mut(s.lesson.as_mut().expect("a lesson"));
    for (i, say) in lesson.says.iter_mut().enumerate() {
        say.shown = shown.get(i).copied().unwrap_or_default();
    }
    let mut c = LessonPlayer::new(&s, s.seed, 23, Lang::En, Theme::new(Depth::True), (80, 24))
        .expect("a lesson");
    settle(&mut c);
    press(&mut c, KeyCode::Enter);
    c
}

#[test]
fn texts_select_a_panel_and_the_learner_can_change_it() {
    let votes = Shown { panel: Some(Panel::Votes), node: Some(3), speed: shown::speed("1/100") };
    let beliefs = Shown { panel: Some(Panel::Beliefs), ..Shown::default() };
    let mut c = showing("18-automatic-failover", &[votes, beliefs, Shown::default()]);
    let before = (Panel::Events, Observer::Truth, shown::speed("1").expect("real time"));
    let now = |c: &LessonPlayer| (c.model.panel, c.model.observer, c.model.speed);
    assert_eq!(now(&c), (Panel::Votes, Observer::Node(HostId(3)), votes.speed.expect("a speed")));
    press(&mut c, KeyCode::Enter);
    assert_eq!(now(&c), (Panel::Beliefs, before.1, before.2), "the rest is as it was");
    // The learner's choice stays until a text changes it again.
    press(&mut c, KeyCode::Char(']'));
    press(&mut c, KeyCode::Char('+'));
    let chosen = now(&c);
    assert_ne!(chosen.0, Panel::Beliefs);
    while c.lesson.saying(c.now()) < Some(2) {
        match c.stage {
            Stage::Ask(_) => press(&mut c, KeyCode::Esc),
            _ => press(&mut c, KeyCode::Enter),
        }
    }
    assert_eq!(now(&c), chosen);
}

/// The run pauses until a text has been read. Enter continues immediately, and earlier texts can be
/// scrolled back to.
#[test]
fn the_run_pauses_until_a_text_is_read() {
    let mut c = class("01-one-node", Lang::En, (80, 24));
    press(&mut c, KeyCode::Enter);
    let (first, second) = (c.lesson.says[0].clone(), c.lesson.says[1].clone());
    let tick = |c: &mut LessonPlayer, ms: u64| {
        for _ in 0..ms / 100 {
            c.update(Msg::Tick(Dur::ms(100)));
            settle(c);
        }
    };
    tick(&mut c, second.at.0 / 1000 + 500);
    assert!(c.now() < second.at && !c.model.playing, "it waits: {}", c.now());
    shows(&c, "Paused for reading");
    press(&mut c, KeyCode::Enter);
    assert_eq!((c.now(), c.stage), (second.at, Stage::Watch));
    let whole = |c: &LessonPlayer, text: &str| squeezed(&panel_text(c)).contains(&squeezed(text));
    assert!(whole(&c, &second.text.en));
    for _ in 0..9 {
        press(&mut c, KeyCode::Char('{'));
    }
    let begin: String = first.text.en.chars().take(60).collect();
    assert!(whole(&c, &begin), "{}", panel_text(&c));
    for _ in 0..9 {
        press(&mut c, KeyCode::Char('}'));
    }
    assert!(whole(&c, &second.text.en));
}

/// The question states the tolerance, near misses are called close, and the measured value is
/// shown.
#[test]
fn judges_numbers_as_right_close_or_wrong() {
    let t = taught().iter().find(|t| t.name == "18-automatic-failover").expect("the lesson");
    let l = t.scenario.lesson.as_ref().expect("a lesson");
    let timed = |p: &Prediction| matches!(p.answer, Answer::Number { near: 1, .. });
    let i = l.predictions.iter().position(timed).expect("a question for seconds");
    let Some(Truth::Number(truth)) = t.truths[i] else { panic!("{:?}", t.truths) };
    for (off, verdict) in [(1, "Correct."), (2, "Close."), (9, "No.")] {
        let mut c = class(&t.name, Lang::En, (80, 24));
        press(&mut c, KeyCode::Enter);
        while c.stage != Stage::Ask(i) {
            let code = if matches!(c.stage, Stage::Ask(_)) { KeyCode::Esc } else { KeyCode::Enter };
            press(&mut c, code);
        }
        shows(&c, "anything within 1 s counts");
        for digit in (truth + off).to_string().chars() {
            press(&mut c, KeyCode::Char(digit));
        }
        press(&mut c, KeyCode::Enter);
        while c.stage != Stage::Known(i) {
            press(&mut c, KeyCode::Enter);
        }
        shows(&c, verdict);
        shows(&c, &format!("You predicted: {} s. What actually happened: {truth} s.", truth + off));
        shows(&c, "Measured at");
        assert_eq!(c.replies[i].right, off == 1);
    }
}

/// An exercise starts when the servers accept commands, and Enter has no effect there.
#[test]
fn servers_are_ready_when_an_exercise_starts() {
    for (name, command) in
        [("03-config", "CLUSTER ADDSLOTSRANGE 0 16383"), ("04-create", "CLUSTER MYID")]
    {
        let mut c = class(name, Lang::En, (80, 24));
        press(&mut c, KeyCode::Enter);
        press(&mut c, KeyCode::Char('L'));
        press(&mut c, KeyCode::Enter);
        press(&mut c, KeyCode::Enter);
        assert_eq!((c.stage, c.model.observer), (Stage::Exercise, Observer::Truth));
        format!(":n1> {command}").chars().for_each(|x| press(&mut c, KeyCode::Char(x)));
        press(&mut c, KeyCode::Enter);
        let lines = c.model.transcript();
        assert!(lines.iter().any(|(.., text)| text.contains(command)), "{name}: {lines:?}");
        assert!(!lines.iter().any(|(.., text)| text.contains("refused")), "{name}: {lines:?}");
    }
}

/// The solved exercise is replayed with the difference that it made.
#[test]
fn replays_a_solved_exercise_with_its_effect() {
    let mut c = class("20-lost-writes", Lang::En, (80, 24));
    for key in "\nLWW".chars() {
        press(&mut c, if key == '\n' { KeyCode::Enter } else { KeyCode::Char(key) });
    }
    assert_eq!((c.stage, c.passed), (Stage::Proof, true), "{:?}", c.verdicts);
    let lost = c.changes.iter().find_map(|change| match change {
        Change::Number { what: Measure::Writes { count: 2, .. }, before, after } => {
            Some((*before, *after))
        }
        _ => None,
    });
    let (before, after) = lost.expect("lost writes");
    assert!(before > after, "{before} {after}");
    shows(&c, &format!("lost writes of inside: {before} → {after}"));
    // It plays to the end of the exercise and ignores keys that would change the run.
    press(&mut c, KeyCode::Char('K'));
    assert_eq!(c.model.timeline().actions().len(), 2);
    for _ in 0..200 {
        c.update(Msg::Tick(Dur::ms(100)));
        settle(&mut c);
    }
    assert_eq!((c.stage, c.now()), (Stage::Proof, c.lesson.exercise.end));
    press(&mut c, KeyCode::Enter);
    shows(&c, &format!("{before} → {after}"));
}

/// The test in `walk` types the solutions of all lessons.
#[test]
fn a_key_carries_out_the_next_step_of_the_solution() {
    library::lessons().into_iter().step_by(5).for_each(|(name, s)| {
        let mut c = LessonPlayer::new(&s, s.seed, 23, Lang::En, Theme::new(Depth::Mono), (80, 24))
            .expect("a lesson");
        settle(&mut c);
        press(&mut c, KeyCode::Enter);
        press(&mut c, KeyCode::Char('L'));
        for _ in 0..c.lesson.exercise.solution.len() {
            assert_eq!(c.stage, Stage::Exercise, "{name}");
            press(&mut c, KeyCode::Char('W'));
        }
        assert!(c.passed, "{name}: {:?}", c.verdicts);
    });
}

/// Progress is saved after each right answer and solved exercise, not only at the end.
#[test]
fn saves_progress_immediately_or_shows_the_error() {
    let kept: Arc<Mutex<Vec<(String, Mark)>>> = Arc::default();
    let notes = kept.clone();
    let mut c = class("02-architecture", Lang::En, (80, 24));
    c.keeper = Some(Box::new(move |lesson, mark| {
        notes.lock().expect("one thread").push((lesson.to_string(), mark));
        if mark.passed { Err("the disk is full".into()) } else { Ok(()) }
    }));
    let last = || kept.lock().expect("one thread").last().cloned();
    let name = "02-architecture".to_string();
    press(&mut c, KeyCode::Enter);
    assert_eq!(
        last(),
        Some((name.clone(), Mark { right: 0, questions: 2, passed: false })),
        "it is begun"
    );
    play(&mut c);
    answer(&mut c);
    play(&mut c);
    assert_eq!(last(), Some((name.clone(), Mark { right: 1, questions: 2, passed: false })));
    assert!(!screen(&c).join("\n").contains("not saved"));
    for key in "L2KV".chars() {
        press(&mut c, KeyCode::Char(key));
    }
    assert_eq!(c.stage, Stage::Proof);
    assert_eq!(last(), Some((name, Mark { right: 1, questions: 2, passed: true })));
    shows(&c, "Your progress was not saved: the disk is full");
    c.lang = Lang::Zh;
    shows(&c, "没有保存成功：the disk is full");
}

/// If Enter is pressed again just as the answer appears, the answer stays open.
#[test]
fn a_repeated_enter_does_not_close_the_answer() {
    let enter = || Msg::Term(Event::Key(KeyEvent::from(KeyCode::Enter)));
    let mut c = class("01-one-node", Lang::En, (80, 24));
    press(&mut c, KeyCode::Enter);
    play(&mut c);
    press(&mut c, KeyCode::Char('1'));
    play(&mut c);
    for _ in 0..3 {
        c.update(enter());
        c.update(Msg::Tick(Dur::ms(100)));
        settle(&mut c);
    }
    assert_eq!(c.stage, Stage::Known(0));
    c.update(Msg::Tick(Dur::ms(500)));
    c.update(enter());
    assert_eq!(c.stage, Stage::Watch, "it was seen");
}

/// Time stops while a text field is open.
#[test]
fn a_question_waits_for_an_open_text_field() {
    let mut c = class("01-one-node", Lang::En, (80, 24));
    press(&mut c, KeyCode::Enter);
    let at = c.lesson.predictions[0].at;
    let wait = |c: &mut LessonPlayer| {
        for _ in 0..80 {
            c.update(Msg::Tick(Dur::ms(500)));
            settle(c);
        }
    };
    // The causes of an event may stay open while the run continues.
    press(&mut c, KeyCode::Char('w'));
    wait(&mut c);
    assert_eq!((c.stage, c.now()), (Stage::Watch, at));
    shows(&c, "Press Esc to close this");
    press(&mut c, KeyCode::Esc);
    assert_eq!((c.stage, c.now()), (Stage::Ask(0), at));

    let mut c = class("01-one-node", Lang::En, (80, 24));
    press(&mut c, KeyCode::Enter);
    press(&mut c, KeyCode::Char(':'));
    let now = c.now();
    wait(&mut c);
    assert_eq!(c.now(), now);
    for typed in "PING 1L".chars() {
        press(&mut c, KeyCode::Char(typed));
    }
    assert_eq!((c.stage, c.now()), (Stage::Watch, now));
    shows(&c, "> PING 1L");
    press(&mut c, KeyCode::Enter);
    assert_eq!(c.model.timeline().actions().len(), 1, "the line was done");
    press(&mut c, KeyCode::Esc);
    play(&mut c);
    assert_eq!((c.stage, c.now(), c.replies[0].given), (Stage::Ask(0), at, None));
    answer(&mut c);
    play(&mut c);
    assert_eq!(
        (c.stage, c.model.timeline().actions().len()),
        (Stage::Known(0), 1),
        "the deed stays"
    );
}

/// A click in a box continues, and a click on a choice answers.
#[test]
fn clicks_answer_and_continue() {
    let mut c = class("01-one-node", Lang::En, (80, 24));
    let click = |c: &mut LessonPlayer, x: u16, y: u16| {
        wait_to_see(c);
        let kind = MouseEventKind::Down(MouseButton::Left);
        c.update(Msg::Term(Event::Mouse(MouseEvent {
            kind,
            column: x,
            row: y,
            modifiers: KeyModifiers::NONE,
        })));
        settle(c);
    };
    click(&mut c, 2, 1);
    assert_eq!(c.stage, Stage::Goal, "beside the box");
    let place = |c: &LessonPlayer, text: &str| {
        let rows = screen(c);
        let y = rows.iter().position(|row| row.contains(text)).expect(text);
        (10, y as u16)
    };
    let (x, y) = place(&c, "enter start  G glossary");
    click(&mut c, x, y);
    assert_eq!(c.stage, Stage::Watch);
    play(&mut c);
    let at = c.now();
    let (x, y) = place(&c, "At 6 s somebody");
    click(&mut c, x, y);
    assert_eq!(
        (c.stage, c.now()),
        (Stage::Ask(0), at),
        "the question is no answer, and time stands still"
    );
    let (x, y) = place(&c, "No answer yet");
    click(&mut c, x, y);
    play(&mut c);
    assert_eq!((c.stage, c.replies[0].right), (Stage::Known(0), true));
    let (x, y) = place(&c, "enter continue");
    click(&mut c, x, y);
    assert_eq!(c.stage, Stage::Watch);
    press(&mut c, KeyCode::Tab);
    let chart = slotscope::tui::layout::areas(&c.model).chart;
    click(&mut c, chart.x + 1, chart.y);
    assert!(c.now() < at, "the axis goes to a time");
}

/// An answer is confirmed immediately. Pressing Enter again has no other effect.
#[test]
fn confirms_an_answer() {
    let mut c = class("01-one-node", Lang::En, (80, 24));
    press(&mut c, KeyCode::Enter);
    shows(&c, "space pause");
    play(&mut c);
    let now = c.now();
    press(&mut c, KeyCode::Char('1'));
    press(&mut c, KeyCode::Enter);
    assert_eq!((c.stage, c.now()), (Stage::Watch, now));
    shows(&c, &format!("Saved. You will see the answer at {}.", c.lesson.predictions[0].until));
    press(&mut c, KeyCode::Enter);
    assert_eq!(c.stage, Stage::Known(0), "now it goes on");
}

#[test]
fn a_lesson_asks_for_a_larger_terminal() {
    for (size, fits) in [((60, 18), false), ((79, 40), false), ((80, 23), false), ((80, 24), true)]
    {
        let mut c = class("01-one-node", Lang::En, size);
        press(&mut c, KeyCode::Enter);
        let screen = screen(&c).join("\n");
        assert_eq!(screen.contains("Lessons need 80 x 24"), !fits, "{screen}");
        assert_eq!(screen.contains("L exercise"), fits, "{screen}");
    }
}

#[test]
fn boxes_taller_than_the_screen_scroll() {
    let mut c = class("02-architecture", Lang::En, (80, 24));
    c.stage = Stage::Summary;
    let last = "the last command";
    let more = (0..20).map(|i| format!("command {i}")).chain([last.into()]);
    std::sync::Arc::make_mut(&mut c.lesson).commands.extend(more);
    let shown = |c: &LessonPlayer| panel_text(c).contains(last);
    assert!(!shown(&c), "the box is taller than the screen");
    for _ in 0..40 {
        press(&mut c, KeyCode::Down);
    }
    assert!(shown(&c) && panel_text(&c).contains("enter leave"), "{}", panel_text(&c));
    let bottom = c.scroll;
    press(&mut c, KeyCode::Up);
    assert_eq!(c.scroll + 1, bottom, "it stops at the last line");
}

#[test]
fn every_stage_draws_at_every_size() {
    let mut c = class("08-hash-tags", Lang::Zh, (80, 24));
    for (w, h) in [(20, 5), (60, 18), (60, 20), (79, 25), (169, 30), (170, 40), (260, 100)] {
        c.update(Msg::Term(Event::Resize(w, h)));
        for stage in [
            Stage::Goal,
            Stage::Watch,
            Stage::Ask(2),
            Stage::Known(0),
            Stage::Exercise,
            Stage::Advice,
            Stage::Summary,
        ] {
            c.stage = stage;
            let screen = screen(&c).join("\n");
            assert!(!screen.trim().is_empty() || h < 18, "{stage:?} at {w} x {h}");
            if w >= 60 {
                let fits = w >= 80 && h >= 24;
                assert_eq!(screen.contains("80 x 24"), !fits, "{stage:?} at {w} x {h}:\n{screen}");
            }
        }
    }
}

/// An exercise can be restarted. Keys pressed during a seek take effect at its target.
#[test]
fn restarts_an_exercise_and_acts_at_the_target_of_a_seek() {
    let mut c = class("23-exam", Lang::En, (80, 24));
    press(&mut c, KeyCode::Enter);
    press(&mut c, KeyCode::Char('L'));
    press(&mut c, KeyCode::Char('K'));
    assert_eq!(c.model.timeline().actions().len(), 1);
    press(&mut c, KeyCode::Char('L'));
    assert_eq!((c.stage, c.model.timeline().actions().len()), (Stage::Exercise, 0));
    for key in "g22\n2K".chars() {
        let code = if key == '\n' { KeyCode::Enter } else { KeyCode::Char(key) };
        c.update(Msg::Term(Event::Key(KeyEvent::from(code))));
    }
    settle(&mut c);
    assert_eq!(c.now().0 / 1000, 22_000);
    let done = c.model.timeline().actions();
    let started = |action: &Action| matches!(action, Action::Start { node, .. } if node == "n2");
    assert!(done.len() == 1 && started(&done[0].1), "{done:?}");
}

/// A question, an answer and the summary in each colour mode.
#[test]
fn a_lesson_in_every_colour_mode() {
    let modes = [
        ("no_colour", Theme::new(Depth::Mono)),
        ("16_colours", Theme::new(Depth::Sixteen)),
        ("brightness", Theme::new(Depth::True).with(Palette::Brightness)),
    ];
    for (name, theme) in modes {
        let mut c = class("02-architecture", Lang::En, (80, 24));
        c.model.theme = theme;
        press(&mut c, KeyCode::Enter);
        play(&mut c);
        let mut pictures = vec![picture(&part(&c))];
        answer(&mut c);
        play(&mut c);
        pictures.push(picture(&part(&c)));
        press(&mut c, KeyCode::Char('L'));
        press(&mut c, KeyCode::Char('V'));
        pictures.push(picture(&part(&c)));
        insta::assert_snapshot!(format!("lesson_{name}"), pictures.join("\n"));
    }
}
