//! A lesson: the player, and a panel with explanations, questions and an exercise.
//!
//! [`LessonPlayer`] wraps a [`Model`] and decides which messages reach it. The answers to questions
//! are measured in the learner's own run, including the learner's actions. Start with [`Stage`],
//! then [`LessonPlayer::update`]. `narration` controls the captions during the run, `exercise`
//! controls the exercise, `lines` formats the text of the panel, and `draw` draws it.

mod draw;
mod exercise;
mod lines;
mod narration;
pub mod progress;
mod words;
pub mod wrap;

#[doc(hidden)]
pub use crate::deprecated::tui::lesson::*;
pub use draw::banner;

use std::sync::Arc;

use ratatui::crossterm::event::{
    Event as TermEvent, KeyCode, KeyEvent, KeyEventKind, MouseButton, MouseEvent, MouseEventKind,
};
use ratatui::{Frame, layout::Position};

use self::{narration::Narration, progress::Mark};
use super::keys::{self, Action, Group, KEYMAP};
use super::model::{Model, Msg, Overlay, update};
use super::session::{Request, Screen};
use super::{layout, steps, text::moment, theme::Theme};
use crate::base::Dur;
use crate::check::Verdict;
use crate::scenario::lesson::exam::{Change, Found, Truth};
use crate::scenario::lesson::{Answer, Lang};
use crate::scenario::{Lesson, Scenario};
use crate::world::plan::{self, Plan};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Introduces the lesson's topic.
    Goal,
    /// Plays the run with captions.
    Watch,
    /// Waits for the learner's answer to a question.
    Ask(usize),
    /// Shows the correct answer.
    Known(usize),
    /// The run is over, and the learner can experiment with it.
    Free,
    /// Lets the learner solve the exercise in a separate run.
    Exercise,
    /// Shows the task, the hints so far, and why the last check failed.
    Advice,
    /// The exercise is solved, and the run continues to show the effect.
    Proof,
    /// The end of the lesson.
    Summary,
}

/// The learner's answer to a question, along with the correct answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reply {
    pub asked: bool,
    /// The learner's answer, or `None` if the question is still open or was skipped.
    pub given: Option<Truth>,
    pub truth: Option<Truth>,
    pub right: bool,
}

/// How long new text must be visible before it can be dismissed. An earlier key press was probably
/// meant for the previous text.
const LOCK_TIME: Dur = Dur::ms(700);

/// A callback that saves progress for the named lesson. Errors are user-facing messages.
pub type Keeper = Box<dyn Fn(&str, Mark) -> Result<(), String> + Send + Sync>;

/// The state of a lesson.
pub struct LessonPlayer {
    pub model: Model,
    pub lang: Lang,
    pub lesson: Arc<Lesson>,
    /// Total number of lessons.
    pub of: usize,
    pub stage: Stage,
    pub replies: Vec<Reply>,
    /// The digits of a numeric answer typed so far.
    pub typed: String,
    /// Number of visible hints.
    pub hints: usize,
    /// The per-goal results of the last exercise check.
    pub verdicts: Vec<Verdict>,
    pub size: (u16, u16),
    /// Scroll position in lines, counted from the bottom during narration and from the top
    /// otherwise.
    pub scroll: u16,
    /// Whether the exercise is solved.
    pub passed: bool,
    /// The effects of the learner's actions in the exercise.
    pub changes: Vec<Change>,
    /// The callback that saves progress. If `None`, nothing is saved.
    pub keeper: Option<Keeper>,
    /// The error message, if progress could not be saved.
    pub unkept: Option<String>,
    /// The evidence for the correct answer to the latest question.
    proof: Vec<Found>,
    narration: Narration,
    name: String,
    exercise: Arc<Plan>,
    seed: u64,
    end: Dur,
    /// Number of solution steps that the lesson has applied for the learner.
    shown: usize,
    /// An action to apply once the current seek completes.
    pending: Option<plan::Action>,
    /// Key presses queued until the current seek completes.
    queued_keys: Vec<KeyEvent>,
    /// Time left until the current text can be dismissed. See [`LOCK_TIME`].
    locked_for: Dur,
    /// Whether the last key press answered a question.
    answered: bool,
    quit: bool,
}

impl LessonPlayer {
    /// Starts a lesson. Returns `None` if the scenario isn't a lesson.
    pub fn new(
        s: &Scenario,
        seed: u64,
        of: usize,
        lang: Lang,
        theme: Theme,
        size: (u16, u16),
    ) -> Option<LessonPlayer> {
        let lesson = s.lesson.clone()?;
        let mut model =
            Model::new(s.plan.clone(), seed, Some(s.script.end), theme, size).with_picture();
        model.muted = true;
        model.lang = lang;
        model.lesson = Some(lesson.clone());
        let mut player = LessonPlayer {
            model,
            lang,
            exercise: lesson.exercise.plan(&s.plan),
            replies: vec![Reply::default(); lesson.predictions.len()],
            narration: Narration::new(lesson.says.len()),
            lesson,
            of,
            stage: Stage::Goal,
            typed: String::new(),
            hints: 0,
            verdicts: Vec::new(),
            size,
            scroll: 0,
            passed: false,
            changes: Vec::new(),
            keeper: None,
            unkept: None,
            proof: Vec::new(),
            name: s.name.clone(),
            seed,
            end: s.script.end,
            shown: 0,
            pending: None,
            queued_keys: Vec::new(),
            locked_for: Dur::ZERO,
            answered: false,
            quit: false,
        };
        player.resize(size);
        Some(player)
    }

    /// Returns the number of correct answers.
    pub fn score(&self) -> usize {
        self.replies.iter().filter(|r| r.right).count()
    }

    /// Saves the learner's progress in this lesson.
    pub fn keep(&mut self) {
        let mark = Mark { right: self.score(), questions: self.replies.len(), passed: self.passed };
        self.unkept = self.keeper.as_ref().and_then(|keeper| keeper(&self.name, mark).err());
    }

    /// Returns the time since the deployment was formed.
    pub fn now(&self) -> Dur {
        Dur(self.model.relative(self.model.now()).max(0) as u64)
    }

    /// Returns the number of times that the learner has changed the run.
    fn done(&self) -> usize {
        self.model.timeline().actions().iter().filter(|(_, action)| steps::changes(action)).count()
    }

    /// Whether the learner has left the lesson.
    pub fn has_quit(&self) -> bool {
        self.quit
    }

    /// Draws the whole screen.
    pub fn draw(&self, frame: &mut Frame<'_>) {
        draw::screen(self, frame);
    }

    fn resize(&mut self, size: (u16, u16)) {
        self.size = size;
        self.model.size = size;
        self.update_panel_size();
    }

    /// Resizes the panel to fit its text. The player gets the rest of the screen.
    fn update_panel_size(&mut self) {
        self.model.only_looked_at = matches!(self.stage, Stage::Ask(_) | Stage::Known(_));
        self.model.reserved = draw::reserved(self);
        update(&mut self.model, Msg::Term(TermEvent::Resize(self.size.0, self.size.1)));
    }

    /// Handles a message, and updates the panel.
    pub fn update(&mut self, msg: Msg) {
        let before = self.stage;
        let done = self.done();
        let quiet = matches!(msg, Msg::Tick(_) | Msg::Work(_) | Msg::Present);
        match msg {
            Msg::Term(TermEvent::Resize(w, h)) => return self.resize((w, h)),
            Msg::Term(TermEvent::Key(key)) if key.kind != KeyEventKind::Release => self.key(key),
            Msg::Term(TermEvent::Mouse(mouse)) => self.mouse(mouse),
            msg => {
                if let Msg::Tick(passed) = msg {
                    self.locked_for = Dur(self.locked_for.0.saturating_sub(passed.0));
                    self.count_reading_time(passed);
                }
                update(&mut self.model, msg);
                self.continue_pending();
            }
        }
        if self.stage != before {
            self.scroll = 0;
            let is_news = matches!(self.stage, Stage::Known(_) | Stage::Summary);
            self.locked_for = if is_news { LOCK_TIME } else { Dur::ZERO };
        }
        // The learner has changed the run, so the result of the last check is stale.
        if self.stage == Stage::Exercise && self.done() > done {
            self.verdicts.clear();
        }
        if self.stage != before || !quiet {
            self.update_panel_size();
        }
        self.quit |= self.model.quit;
    }

    /// Returns whether a dialog is open. If so, it receives all key and mouse events.
    fn has_dialog(&self) -> bool {
        self.model.overlay == Overlay::None && matches!(self.stage, Stage::Goal | Stage::Summary)
    }

    fn key(&mut self, key: KeyEvent) {
        // Picking a choice takes effect immediately, so swallow the Enter that the learner may
        // press to confirm it.
        if std::mem::take(&mut self.answered)
            && self.stage == Stage::Watch
            && key.code == KeyCode::Enter
        {
            return;
        }
        self.model.note = None;
        if self.model.overlay != Overlay::None {
            return update(&mut self.model, Msg::Term(TermEvent::Key(key)));
        }
        match key.code {
            KeyCode::Up if self.has_dialog() => self.scroll_by(-1),
            KeyCode::Down if self.has_dialog() => self.scroll_by(1),
            KeyCode::PageUp if self.has_dialog() => self.scroll_by(-8),
            KeyCode::PageDown if self.has_dialog() => self.scroll_by(8),
            _ => self.key_in_stage(key, keys::action(key)),
        }
    }

    fn mouse(&mut self, mouse: MouseEvent) {
        let at = Position { x: mouse.column, y: mouse.row };
        let click = mouse.kind == MouseEventKind::Down(MouseButton::Left);
        if !self.has_dialog() && !draw::panel_area(self).contains(at) {
            // Ignore clicks that would seek while a question or its answer is visible.
            let areas = layout::areas(&self.model);
            let goes = areas.chart.contains(at) || areas.is_log(&self.model, at);
            if !goes || !matches!(self.stage, Stage::Ask(_) | Stage::Known(_)) {
                update(&mut self.model, Msg::Term(TermEvent::Mouse(mouse)));
                self.continue_pending();
            }
            return;
        }
        match (mouse.kind, self.stage) {
            (MouseEventKind::ScrollUp, _) => self.scroll_by(-1),
            (MouseEventKind::ScrollDown, _) => self.scroll_by(1),
            (_, Stage::Ask(_)) if click => {
                let digit =
                    draw::choice_at(self, at).and_then(|i| char::from_digit(i as u32 + 1, 10));
                digit.into_iter().for_each(|digit| self.key(KeyEvent::from(KeyCode::Char(digit))));
            }
            (_, stage) if click => {
                let waits = self.narration.waits
                    || matches!(stage, Stage::Known(_) | Stage::Advice | Stage::Proof);
                let resumes = if self.has_dialog() { draw::is_in_dialog(self, at) } else { waits };
                if resumes {
                    self.key(KeyEvent::from(KeyCode::Enter));
                }
            }
            _ => {}
        }
    }

    /// Scrolls down by `lines`. In narration, the scroll position counts from the end, where the
    /// latest caption is.
    fn scroll_by(&mut self, lines: i32) {
        let back = !self.has_dialog() && lines::is_narration(self.stage);
        let lines = if back { -lines } else { lines };
        let most = i32::from(draw::hidden_lines(self));
        self.scroll = (i32::from(self.scroll) + lines).clamp(0, most) as u16;
    }

    fn key_in_stage(&mut self, key: KeyEvent, action: Option<Action>) {
        let enter = key.code == KeyCode::Enter;
        let next = enter || key.code == KeyCode::Char(' ');
        let closes = match self.stage {
            Stage::Known(_) | Stage::Summary => next,
            Stage::Watch => enter || next && self.narration.waits,
            _ => false,
        };
        if closes && self.locked_for > Dur::ZERO {
            return;
        }
        let examines = matches!(action, Some(Action::LessonCheck | Action::LessonShow));
        if examines && matches!(self.stage, Stage::Exercise | Stage::Advice) && self.is_seeking() {
            return self.queued_keys.push(key);
        }
        match (self.stage, action) {
            (_, Some(Action::Quit)) => self.quit = true,
            (Stage::Ask(i), _) if self.answer(i, key.code) => {}
            (_, Some(Action::LessonWords | Action::Lessons)) => {
                update(&mut self.model, Msg::Term(TermEvent::Key(key)))
            }
            (_, Some(Action::LessonUp)) => self.scroll_by(-1),
            (_, Some(Action::LessonDown)) => self.scroll_by(1),
            (Stage::Summary | Stage::Proof, Some(Action::LessonOn)) => {}
            (_, Some(Action::LessonOn)) => self.begin_exercise(),
            (Stage::Goal, _) if next => {
                self.keep();
                self.watch();
            }
            (Stage::Known(_), _) if next => self.watch(),
            (Stage::Watch, _) if enter || next && self.narration.waits => self.skip_ahead(),
            (Stage::Proof, _) if enter => self.stage = Stage::Summary,
            (Stage::Summary, _) if next => self.quit = true,
            (Stage::Goal | Stage::Summary, _) => {}
            (Stage::Exercise | Stage::Advice, Some(Action::LessonCheck)) => self.check(),
            (Stage::Exercise | Stage::Advice, Some(Action::LessonHint)) => {
                self.hints = (self.hints + 1).min(self.lesson.exercise.hints.len());
                self.verdicts.clear();
                self.scroll = 0;
                self.stage = Stage::Advice;
            }
            (Stage::Exercise | Stage::Advice, Some(Action::LessonShow)) => {
                self.stage = Stage::Exercise;
                self.show_step();
            }
            (Stage::Advice, _) if next || key.code == KeyCode::Esc => self.stage = Stage::Exercise,
            // Ignore Enter here, because the learner probably meant it for the previous text.
            _ if enter => {}
            (stage, action) if self.accepts(action) => {
                // Any other key dismisses the advice and returns to the exercise.
                if stage == Stage::Advice {
                    self.stage = Stage::Exercise;
                }
                update(&mut self.model, Msg::Term(TermEvent::Key(key)));
            }
            _ => {}
        }
    }

    /// Returns whether the player currently accepts an action. While a question or its answer is
    /// visible, only the view can change. Once the exercise is solved, the run can't be modified.
    fn accepts(&self, action: Option<Action>) -> bool {
        let group = KEYMAP.iter().find(|b| Some(b.action) == action).map(|b| b.group);
        let looks = group.is_some_and(Group::looks);
        match self.stage {
            Stage::Ask(_) | Stage::Known(_) => looks,
            Stage::Proof => looks || matches!(group, Some(Group::Time | Group::Jump)),
            _ => true,
        }
    }

    fn watch(&mut self) {
        self.stage = Stage::Watch;
        self.narration.by_key = true;
        self.model.play();
    }

    /// Returns whether a seek is in progress, or an action is waiting to be applied after one.
    fn is_seeking(&self) -> bool {
        self.model.is_waiting() || self.pending.is_some()
    }

    /// Handles a key press while a question is open. Returns false if the key was not consumed.
    fn answer(&mut self, i: usize, code: KeyCode) -> bool {
        let given = match (&self.lesson.predictions[i].answer, code) {
            (_, KeyCode::Esc) => None,
            (Answer::Choice(choices), KeyCode::Char(c)) => match c.to_digit(10) {
                Some(n) if n >= 1 && n as usize <= choices.len() => {
                    Some(Truth::Choice(n as usize - 1))
                }
                digit => return digit.is_some(),
            },
            (Answer::Number { .. }, KeyCode::Char(c)) if c.is_ascii_digit() => {
                self.typed.push(c);
                self.typed.truncate(9);
                return true;
            }
            (Answer::Number { .. }, KeyCode::Backspace) => {
                self.typed.pop();
                return true;
            }
            (Answer::Number { .. }, KeyCode::Enter) => match self.typed.parse() {
                Ok(n) => Some(Truth::Number(n)),
                Err(_) => return true,
            },
            (_, code) => return code == KeyCode::Enter,
        };
        self.typed.clear();
        self.replies[i].given = given;
        self.watch();
        if given.is_some() {
            self.answered = true;
            let until = moment(self.lesson.predictions[i].until);
            self.model.note = Some(words::NOTED.with(self.lang, &[&until]));
        }
        true
    }

    /// Once the seek completes, applies the pending action, updates the text and handles any queued
    /// keys.
    fn continue_pending(&mut self) {
        if self.model.is_waiting() {
            return;
        }
        if let Some(action) = self.pending.take() {
            self.model.action(action);
            if self.shown == self.lesson.exercise.solution.len() {
                self.check();
            }
        }
        if self.stage == Stage::Watch && self.model.timeline().formed_at().is_some() {
            self.update_text();
        }
        while !self.queued_keys.is_empty() && !self.is_seeking() {
            let key = self.queued_keys.remove(0);
            self.key(key);
        }
    }

    fn reveal(&mut self, i: usize) {
        let p = &self.lesson.predictions[i];
        let formed = self.model.timeline().formed_at().unwrap_or_default();
        let (w, book) = self.model.counted_run(formed + p.until);
        let truth = p.truth(w, book);
        self.proof = truth.map_or(Vec::new(), |truth| p.proof(w, book, truth, self.lang));
        let r = &mut self.replies[i];
        // The question may have no answer if the learner changed the run. Mark it as answered
        // anyway.
        r.truth = truth.or(Some(Truth::Choice(usize::MAX)));
        r.right = truth.zip(r.given).is_some_and(|(truth, given)| p.is_right(given, truth));
        self.keep();
        self.stage = Stage::Known(i);
    }
}

impl Screen for LessonPlayer {
    fn update(&mut self, msg: Msg) {
        LessonPlayer::update(self, msg);
    }
    fn view(&self, frame: &mut Frame<'_>) {
        self.draw(frame);
    }
    fn is_moving(&self) -> bool {
        self.model.playing || self.is_reading() || self.locked_for > Dur::ZERO
    }
    fn is_working(&self) -> bool {
        self.model.is_working()
    }
    fn has_quit(&self) -> bool {
        LessonPlayer::has_quit(self)
    }
    fn player(&mut self) -> Option<&mut Model> {
        let open =
            matches!(self.stage, Stage::Watch | Stage::Free | Stage::Exercise | Stage::Advice);
        open.then_some(&mut self.model)
    }
    fn look(&self) -> (Theme, Lang) {
        (self.model.theme, self.lang)
    }
    fn take_request(&mut self) -> Option<Request> {
        self.model.request.take()
    }
}
