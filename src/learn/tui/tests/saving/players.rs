//! The terminal and the page behind one interface.

use std::path::Path;

use ratatui::crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};
use serde_json::{Value, json};

use crate::tui::library::Library;
use crate::tui::session::AnyScreen;
use crate::tui::theme::{Depth, Theme};
use crate::tui::{Model, Msg, update};
use crate::web::Session;
use engine::base::Dur;
use engine::world::time_travel::Timeline;
use scenario::{Directives, Source, parse, vary};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrontEnd {
    Terminal,
    Page,
}

pub trait Player {
    /// Returns the run on the screen, at the time of the clock.
    fn timeline(&mut self) -> &Timeline;
    fn wait(&mut self, time: Dur);
    /// Types a line, which may be refused.
    fn enter(&mut self, line: &str);
    fn undo(&mut self);
    fn switch_branch(&mut self);
    /// Opens the run with the first change that the review suggests, if there is one.
    fn replay_with_change(&mut self);
    fn start_exercise(&mut self);
    /// Returns the player's message if it has written no file.
    fn save(&mut self, file: &Path) -> Result<(), String>;
}

/// Reads a scenario, and applies settings as `--set` does.
pub fn source(file: &Path, settings: &[&str]) -> Source {
    let own = scenario::source(file).unwrap_or_else(|why| panic!("{why}"));
    let mut source =
        crate::web::source(&json!({"text": own.text, "set": settings})).expect("settings");
    source.dir = own.dir;
    source
}

impl FrontEnd {
    pub const ALL: [FrontEnd; 2] = [FrontEnd::Terminal, FrontEnd::Page];

    pub fn open(self, source: Source, seed: Option<u64>) -> Box<dyn Player> {
        match self {
            FrontEnd::Terminal => Box::new(Terminal::open(&source, seed)),
            FrontEnd::Page => Box::new(Page::open(source, seed)),
        }
    }
}

pub struct Terminal(pub AnyScreen);

impl Terminal {
    pub fn open(source: &Source, seed: Option<u64>) -> Terminal {
        let read = parse("mine", &source.text, &source.dir).unwrap_or_else(|why| panic!("{why}"));
        let scenario = vary(&read.source, &[], Directives::Known).expect("a scenario");
        let library = Library::new(Theme::new(Depth::Mono), None);
        let mut terminal = Terminal(library.screen(&scenario, seed.unwrap_or(scenario.seed)));
        terminal.send(Msg::Present);
        terminal
    }

    fn model(&mut self) -> &mut Model {
        match &mut self.0 {
            AnyScreen::Run(model) => model,
            AnyScreen::Lesson(player) => &mut player.model,
            _ => panic!("no run"),
        }
    }

    fn update(&mut self, msg: Msg) {
        match &mut self.0 {
            AnyScreen::Lesson(player) => player.update(msg),
            _ => update(self.model(), msg),
        }
    }

    fn send(&mut self, msg: Msg) {
        self.update(msg);
        while self.model().is_working() {
            self.update(Msg::Work(100_000));
        }
        self.update(Msg::Present);
    }

    pub fn press(&mut self, key: char, modifiers: KeyModifiers) {
        self.send(Msg::Term(Event::Key(KeyEvent::new(KeyCode::Char(key), modifiers))));
    }
}

impl Player for Terminal {
    fn timeline(&mut self) -> &Timeline {
        self.model().timeline()
    }

    fn wait(&mut self, time: Dur) {
        let later = self.model().now() + time;
        self.model().seek(later);
        self.send(Msg::Present);
    }

    fn enter(&mut self, line: &str) {
        self.send(Msg::Line(line.into()));
    }

    fn undo(&mut self) {
        self.press('z', KeyModifiers::CONTROL);
    }

    fn switch_branch(&mut self) {
        self.press('\\', KeyModifiers::NONE);
    }

    fn replay_with_change(&mut self) {
        self.enter("review");
        self.enter("review 1");
        if self.model().is_comparing() {
            self.press('2', KeyModifiers::NONE);
        }
    }

    fn start_exercise(&mut self) {
        self.press('e', KeyModifiers::CONTROL);
    }

    fn save(&mut self, file: &Path) -> Result<(), String> {
        self.enter(&format!("save {}", file.display()));
        if file.exists() { Ok(()) } else { Err(self.model().note.clone().unwrap_or_default()) }
    }
}

pub struct Page {
    session: Session,
    /// The page's clock, in microseconds.
    now: u64,
}

impl Page {
    pub fn open(source: Source, seed: Option<u64>) -> Page {
        let session = Session::open(source, seed).unwrap_or_else(|why| panic!("{why}"));
        let mut page = Page { session, now: 0 };
        page.form();
        page
    }

    /// Returns null for a request that is refused.
    pub fn ask(&mut self, mut request: Value) -> Value {
        request["t"] = self.now.into();
        self.session.ask(&request).unwrap_or_default()
    }

    fn form(&mut self) {
        let work = json!({"do": "work", "events": 1000});
        while self.session.ask(&work).expect("a deployment that forms")["formed"] != true {}
    }

    /// Sends a request that moves through a lesson.
    pub fn follow(&mut self, request: Value) {
        let moved = self.ask(request);
        self.now = moved["to"].as_u64().unwrap_or(self.now);
        self.form();
    }
}

impl Player for Page {
    fn timeline(&mut self) -> &Timeline {
        self.ask(json!({"do": "console"}));
        self.session.timeline()
    }

    fn wait(&mut self, time: Dur) {
        let end = self.ask(json!({"do": "info"}))["end"].as_u64().expect("a time");
        self.now = end.min(self.now + time.0);
    }

    fn enter(&mut self, line: &str) {
        let reply = self.ask(json!({"do": "line", "line": line}));
        self.now = reply["done"].as_u64().unwrap_or(self.now);
    }

    fn undo(&mut self) {
        let info = self.ask(json!({"do": "info"}));
        if let Some(last) = info["actions"].as_array().and_then(|actions| actions.last()) {
            self.now = last[0].as_u64().expect("a time") - 1;
        }
    }

    fn switch_branch(&mut self) {
        let current = self.ask(json!({"do": "info"}))["current"].as_u64().expect("an index");
        self.ask(json!({"do": "branch", "branch": current.saturating_sub(1)}));
    }

    fn replay_with_change(&mut self) {
        self.enter("review");
        while !self.ask(json!({"do": "menu", "events": 100_000}))["progress"].is_null() {}
        if !self.ask(json!({"do": "line", "line": "review 1"})).is_null() {
            self.ask(json!({"do": "openCompared", "place": 1}));
            self.form();
        }
    }

    fn start_exercise(&mut self) {
        self.follow(json!({"do": "teach", "exercise": true}));
    }

    fn save(&mut self, file: &Path) -> Result<(), String> {
        let reply = self.session.ask(&json!({"do": "save"})).map_err(|why| why.to_string())?;
        std::fs::write(file, reply["text"].as_str().expect("a text")).expect("written");
        Ok(())
    }
}
