//! The player: what it draws, what its keys do, and time travel.
//!
//! `INSTA_UPDATE=always cargo test -p slotscope-learn` updates the screenshots.

mod advice;
mod answers;
mod attempts;
mod coach;
mod console;
mod exercises;
mod futures;
mod keys;
mod lesson;
mod like_the_page;
mod lists;
mod monkey;
mod new_nodes;
mod outages;
mod pace;
mod prompt;
mod recording;
mod replay;
mod sandbox;
mod saving;
mod screen;
mod session;
mod stage;
mod styles;
mod tutorials;
mod vocabulary;

use std::path::Path;

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use ratatui::crossterm::event::{
    Event, KeyCode, KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind,
};

use crate::tui::theme::{Depth, Theme};
use crate::tui::{Model, Msg, press, update, view};
use engine::base::Dur;
use scenario::Scenario;

const CHAPTER: &str = "@/cluster/chapter-cluster.toml";

/// Opens a scenario in the player, at the moment when its deployment has formed.
fn open(scenario: &Scenario) -> Model {
    let theme = Theme::new(Depth::Sixteen);
    let end = Some(scenario.script.end);
    let mut model = Model::new(scenario.plan.clone(), scenario.seed, end, theme, (120, 40));
    settle(&mut model);
    model.playing = false;
    model
}

/// Opens a file with its source, so that branches can be saved.
fn play(file: &str) -> Model {
    let mut model = open(&scenario::load(Path::new(file)).expect("a valid scenario"));
    model.source = scenario::source(Path::new(file)).ok();
    model
}

/// Goes to a time after the deployment has formed.
fn go(model: &mut Model, ms: u64) {
    model.seek(model.timeline().formed_at().expect("formed") + Dur::ms(ms));
    settle(model);
}

/// Enters a line in the console.
fn line(model: &mut Model, line: &str) {
    update(model, Msg::Line(line.into()));
    settle(model);
}

fn key(model: &mut Model, code: KeyCode) {
    update(model, Msg::Term(Event::Key(KeyEvent::from(code))));
    settle(model);
}

fn ctrl(model: &mut Model, letter: char) {
    let key = KeyEvent::new(KeyCode::Char(letter), KeyModifiers::CONTROL);
    update(model, Msg::Term(Event::Key(key)));
    settle(model);
}

/// Clicks the first place on the screen that shows `text`.
#[track_caller]
fn click_on(model: &mut Model, text: &str) {
    let screen = rows(&draw(model));
    let row = screen.iter().position(|row| row.contains(text));
    let row = row.unwrap_or_else(|| panic!("no {text:?}:\n{}", screen.join("\n")));
    let (before, _) = screen[row].split_once(text).expect("the text");
    click(model, before.chars().count() as u16, row as u16);
}

fn click(model: &mut Model, column: u16, row: u16) {
    let kind = MouseEventKind::Down(MouseButton::Left);
    let event = MouseEvent { kind, column, row, modifiers: KeyModifiers::NONE };
    update(model, Msg::Term(Event::Mouse(event)));
    settle(model);
}

fn screen(model: &Model) -> String {
    rows(&draw(model)).join("\n")
}

/// Returns the commands and replies in the console.
fn console_lines(model: &Model) -> Vec<String> {
    model.transcript().into_iter().map(|(.., text)| text).collect()
}

#[track_caller]
fn assert_note(model: &Model, text: &str) {
    let note = model.note.as_deref().unwrap_or_default();
    assert!(note.contains(text), "no {text:?} in the note {note:?}");
}

/// Finishes all pending work and updates the view.
fn settle(model: &mut Model) {
    while model.is_working() {
        update(model, Msg::Work(10_000));
    }
    update(model, Msg::Present);
}

/// Presses keys one by one, finishing all work after each.
fn type_keys(model: &mut Model, keys: &str) {
    for c in keys.chars() {
        press(model, c);
        settle(model);
    }
}

/// Draws the model.
fn draw(model: &Model) -> Buffer {
    let (width, height) = model.size;
    let mut terminal =
        Terminal::new(TestBackend::new(width, height)).expect("a terminal in memory");
    terminal.draw(|frame| view(model, frame)).expect("a terminal in memory");
    terminal.backend().buffer().clone()
}

/// Checks that the screen shows something, or asks for a larger terminal.
#[track_caller]
fn assert_drawn(size: (u16, u16), screen: &str) {
    let (width, height) = size;
    assert!(!screen.trim().is_empty() || width < 20 || height < 5, "empty at {size:?}");
    if width >= 40 && height >= 5 {
        let is_too_small = width < 60 || height < 18;
        assert_eq!(screen.contains("60 x 18"), is_too_small, "{size:?}:\n{screen}");
    }
}

/// Returns the rows of a screen without trailing blanks.
fn rows(buffer: &Buffer) -> Vec<String> {
    let row = |y| (0..buffer.area.width).map(|x| buffer[(x, y)].symbol()).collect::<String>();
    (0..buffer.area.height).map(|y| row(y).trim_end().to_string()).collect()
}
