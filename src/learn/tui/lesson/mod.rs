//! A lesson in the terminal: the stage, and a panel below it with the card of the current stop.
//!
//! [`LessonPlayer`] walks a `player::path::LessonPath`, and keeps its [`Model`] at the path's
//! clock. `input` decides whether a key is meant for the path or for the model, `panel` lays out
//! the card, and `walk` plays a whole lesson to check its screens.

mod hints;
mod input;
mod panel;
pub mod progress;
pub(crate) mod walk;
pub mod wrap;

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;

use ratatui::Frame;
use ratatui::crossterm::event::{Event as TermEvent, KeyEventKind};

use self::panel::CardLayout;
use self::progress::{Keeper, Mark};
use super::keys::LOCK_TIME;
use super::model::{Model, Msg, REAL_TIME, update};
use super::session::{Screen, ScreenRequest};
use super::theme::{Ink, Theme};
use super::view::{help, sanitize, too_small, view};
use crate::player::path::{
    Card, ExerciseAttempt, LessonClock, LessonInput, LessonPath, LessonRun, Stop, solution_lines,
};
use engine::base::{Dur, Error, SimTime, tr};
use engine::world::plan::Plan;
use scenario::{Lesson, Scenario, all_met};
use support::create_if_absent;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Introduces the lesson's topic.
    Goal,
    /// Shows a text, or plays the run up to the next stop.
    Watch,
    /// Waits for the learner's answer to a question.
    Ask(usize),
    /// Shows the correct answer.
    Known(usize),
    /// Lets the learner type keys, turn the dial or fix a script.
    Free,
    /// Lets the learner solve the exercise in a separate run.
    Exercise,
    /// Shows why the last check failed.
    Advice,
    /// The exercise is solved, and the run continues to show the effect.
    Proof,
    /// The end of the lesson.
    Summary,
}

/// Minimum size of the terminal for a lesson.
const SMALLEST: (u16, u16) = (80, 24);
/// The width of the progress bar above the list of lessons.
const BANNER_CELLS: usize = 16;

/// The state of a lesson.
pub struct LessonPlayer {
    pub model: Model,
    pub lesson: Arc<Lesson>,
    pub size: (u16, u16),
    /// The visible page of a text that is too long for the panel.
    pub scroll: u16,
    /// If `None`, nothing is saved.
    pub keeper: Option<Keeper>,
    /// The error message, if progress could not be saved.
    pub unkept: Option<String>,
    path: LessonPath,
    card: Card,
    layout: CardLayout,
    /// The run that the model has.
    run: LessonRun,
    /// When that run's nodes first accept commands. `None` while it forms.
    ready_at: Option<SimTime>,
    motion: Motion,
    /// Keys and pastes that wait for the model to reach the exercise's moment.
    queued_input: VecDeque<TermEvent>,
    /// Time left until Enter counts. See [`LOCK_TIME`].
    locked_for: Dur,
    experiments: Vec<Experiment>,
    quit: bool,
}

/// The lesson's run with the commands that the learner has typed at a stop, and has left there.
struct Experiment {
    stop: Stop,
    model: Model,
    ready_at: Option<SimTime>,
}

/// How far the model has followed the path's clock.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Motion {
    Due,
    Seeking,
    Playing,
    Done,
}

impl LessonPlayer {
    /// Starts a lesson. Returns `None` if the scenario isn't a lesson.
    pub fn new(scenario: &Scenario, seed: u64, theme: Theme) -> Option<LessonPlayer> {
        let lesson = scenario.lesson.clone()?;
        let mut model =
            lesson_model(scenario.plan.clone(), scenario.script.end, seed, theme, SMALLEST);
        model.lesson = Some(lesson.clone());
        let mut player = LessonPlayer {
            model,
            lesson,
            size: SMALLEST,
            scroll: 0,
            keeper: None,
            unkept: None,
            path: LessonPath::new(scenario, seed)?,
            card: Card::default(),
            layout: CardLayout::default(),
            run: LessonRun::Lesson,
            ready_at: None,
            motion: Motion::Due,
            queued_input: VecDeque::new(),
            locked_for: Dur::ZERO,
            experiments: Vec::new(),
            quit: false,
        };
        player.refresh();
        Some(player)
    }

    /// Goes on where the learner has left the lesson, and keeps the attempt from now on.
    pub fn resume(&mut self, keeper: Keeper) {
        self.path.open(&keeper.attempts());
        self.keeper = Some(keeper);
        self.restart_motion();
        if self.path.attempt().is_resumed {
            self.locked_for = LOCK_TIME;
            self.model.note = Some(tr!(
                "This is where you left off. Ctrl-R starts the lesson again.",
                "已回到上次离开的地方。按 Ctrl-R 可以从头重学。"
            ));
        }
        self.refresh();
    }

    pub fn mark(&self) -> Mark {
        Mark::of(&self.path)
    }

    pub fn has_passed(&self) -> bool {
        self.path.has_passed()
    }

    /// Returns the console lines that solve the exercise.
    pub fn solution(&self) -> Vec<String> {
        let exercise = &self.path.assignment().exercise;
        solution_lines(&exercise.solution, exercise.pause)
    }

    /// Saves the learner's progress in this lesson.
    pub fn keep(&mut self) {
        self.path.record(self.model.branch(), self.attempt().now);
        self.unkept = None;
        let Some(keeper) = &self.keeper else { return };
        let kept = keeper.keep(&mut self.path);
        self.unkept = kept.err().map(|why| why.to_string());
    }

    /// Returns the time since the deployment was formed.
    pub fn now(&self) -> Dur {
        Dur(self.model.relative(self.model.now()).max(0) as u64)
    }

    /// Whether the learner has left the lesson.
    pub fn has_quit(&self) -> bool {
        self.quit
    }

    /// Draws the whole screen.
    pub fn draw(&self, frame: &mut Frame<'_>) {
        let (width, height) = self.size;
        let (columns, rows) = SMALLEST;
        if width < columns || height < rows {
            let needs = tr!(
                "Lessons need {columns} x {rows}. Please enlarge it.",
                "课程需要 {columns} x {rows}，请放大窗口。"
            );
            too_small(&self.model, frame, frame.area(), needs);
            return;
        }
        view(&self.model, frame);
        panel::draw(self, frame);
        help::draw(&self.model, frame, frame.area());
        sanitize(frame.buffer_mut());
    }

    /// Handles a message, and updates the panel.
    pub fn update(&mut self, msg: Msg) {
        let is_input = matches!(msg, Msg::Term(_) | Msg::Line(_)) || self.model.waiting_lines() > 0;
        match msg {
            Msg::Term(TermEvent::Resize(w, h)) => self.size = (w, h),
            Msg::Term(TermEvent::Key(key)) if key.kind == KeyEventKind::Release => {}
            Msg::Term(input @ (TermEvent::Key(_) | TermEvent::Paste(_))) => {
                self.queued_input.push_back(input)
            }
            Msg::Term(TermEvent::Mouse(mouse)) => self.handle_mouse(mouse),
            Msg::Tick(passed) => {
                if self.repeats_heartbeat() {
                    self.model.cue.stopped_for += passed;
                }
                self.locked_for = Dur(self.locked_for.0.saturating_sub(passed.0));
                update(&mut self.model, msg);
            }
            Msg::Work(_) if !self.model.is_working() && self.path.has_dial_work() => {
                self.path.work_on_dial();
                self.refresh();
            }
            msg => update(&mut self.model, msg),
        }
        self.follow_clock();
        while !self.must_wait()
            && let Some(input) = self.queued_input.pop_front()
        {
            match input {
                TermEvent::Key(key) => self.handle_key(key),
                TermEvent::Paste(text) => self.paste(&text),
                _ => {}
            }
            self.follow_clock();
            self.refresh();
        }
        if is_input || self.rests_at_new_time() {
            self.refresh();
        }
        self.quit |= self.model.quit;
    }

    /// Returns whether the exercise has come to rest at a time that the attempt lacks.
    fn rests_at_new_time(&self) -> bool {
        let is_at_rest = !self.model.playing && !self.model.is_waiting();
        self.card.has_console && is_at_rest && self.attempt().now != self.path.exercise_time()
    }

    /// Returns whether keys have to wait, because what they do depends on the model's time.
    fn must_wait(&self) -> bool {
        let is_seeking = self.model.is_waiting() && !self.model.playing;
        self.card.has_console && (is_seeking || self.model.waiting_lines() > 0)
    }

    /// Whether the lesson rests at a stop that is about the heartbeat.
    fn repeats_heartbeat(&self) -> bool {
        let is_reading = !self.model.playing && self.model.overlay().is_none();
        is_reading && !self.model.is_still && self.card.cue.heartbeat().is_some()
    }

    fn has_next_page(&self) -> bool {
        usize::from(self.scroll) + 1 < self.layout.pages.len()
    }

    fn attempt(&self) -> ExerciseAttempt<'_> {
        let is_on_its_way = matches!(self.motion, Motion::Due | Motion::Seeking);
        let now = if is_on_its_way { self.path.clock().from } else { self.now() };
        ExerciseAttempt { actions: self.model.timeline().actions(), now }
    }

    /// Passes an input to the path.
    fn press(&mut self, input: LessonInput) {
        let before = self.path.clock();
        let stop = self.path.stop();
        let returns = matches!(input, LessonInput::Back | LessonInput::Hint);
        let stays = matches!(input, LessonInput::Highlight(_) | LessonInput::Type(_));
        let now = self.attempt().now;
        self.path.press(input, ExerciseAttempt { actions: self.model.timeline().actions(), now });
        if self.path.is_finished() {
            let next = self.path.next_lesson().map(ScreenRequest::Lesson);
            self.model.navigation.request = next.or(Some(ScreenRequest::Finished));
            self.quit = true;
            return;
        }
        if !stays {
            self.scroll = 0;
            self.model.reset_view();
            self.model.show_figure(self.model.cue.figure);
            // Outside the exercise, the learner may have left the stop's moment or changed the run.
            if self.path.clock() != before || self.path.stop() != Stop::Exercise {
                let ready_at = self.ready_at;
                if let Some(model) = self.restart_motion()
                    && before.run == LessonRun::Lesson
                    && !before.is_playing()
                    && !model.timeline().actions().is_empty()
                {
                    self.experiments.retain(|it| it.stop != stop);
                    self.experiments.push(Experiment { stop, model, ready_at });
                }
            }
            self.model.note = self.path.undo_note();
            if returns && !self.path.clock().is_playing() {
                self.return_to_experiment();
            }
        }
        self.refresh();
        self.model.dismiss_prompt();
        self.model.playing &= !self.card.has_console;
        let is_scored = self.has_choices_or_field() || self.path.stop() == Stop::Exercise;
        if is_scored && !stays && !self.path.clock().is_playing() {
            self.locked_for = LOCK_TIME;
        }
    }

    /// Shows the run as the learner has left it at this stop, if they changed it.
    fn return_to_experiment(&mut self) {
        let place = (self.path.stop(), self.path.seed());
        let is_here = |it: &Experiment| (it.stop, it.model.seed) == place;
        let Some(index) = self.experiments.iter().position(is_here) else { return };
        let Experiment { mut model, ready_at, .. } = self.experiments.remove(index);
        model.history = std::mem::take(&mut self.model.history);
        model.playing = false;
        model.note = Some(tr!(
            "This run has your commands. Enter goes on with the lesson's own.",
            "这次运行包含你输入的命令。按 Enter 回到课程原本的运行。"
        ));
        self.model = model;
        self.ready_at = ready_at;
        self.motion = Motion::Done;
    }

    /// Writes the result of an exam to a new file in the working directory.
    fn save_report(&mut self) {
        let Some(report) = &self.card.report else { return };
        self.model.note = Some(match create_numbered(&report.stem, &report.text) {
            Ok(file) => tr!("Saved as {file}", "已保存为 {file}"),
            Err(why) => why.to_string(),
        });
    }

    /// Sends the model to the path's clock, in a new run if necessary. Returns the old model then.
    fn restart_motion(&mut self) -> Option<Model> {
        self.motion = Motion::Due;
        let run = self.path.clock().run;
        let is_changed = !self.model.timeline().actions().is_empty();
        let seed = self.path.seed();
        if (run, seed) == (self.run, self.model.seed) && (!is_changed || run.is_exercise()) {
            return None;
        }
        let (plan, end) = self.path.plan();
        let mut model = lesson_model(plan, end, seed, self.model.theme, self.size);
        model.lesson = Some(self.lesson.clone());
        model.repeat_commands(&self.path);
        model.source = Some(self.path.source().clone());
        model.secrets = self.model.secrets.clone();
        model.is_still = self.model.is_still;
        model.history = std::mem::take(&mut self.model.history);
        self.run = run;
        self.ready_at = None;
        Some(std::mem::replace(&mut self.model, model))
    }

    /// Converts a time of the path's clock.
    fn absolute_time(&self, since_formed: Dur) -> SimTime {
        let formed = self.model.timeline().formed_at().unwrap_or_default();
        (formed + since_formed).max(self.ready_at.unwrap_or_default())
    }

    fn follow_clock(&mut self) {
        if self.model.navigation.request.take_if(|it| *it == ScreenRequest::Undo).is_some() {
            self.press(LessonInput::Undo);
        }
        if self.model.is_forming() {
            return;
        }
        self.ready_at.get_or_insert(self.model.now());
        let clock: LessonClock = self.path.clock();
        match self.motion {
            Motion::Due => {
                self.model.hold = None;
                self.model.set_lesson_speed(None);
                self.model.speed = REAL_TIME;
                self.model.seek(self.absolute_time(clock.from));
                self.motion = Motion::Seeking;
            }
            _ if self.model.is_waiting() => {}
            Motion::Seeking if clock.is_playing() => {
                self.model.hold = Some(self.absolute_time(clock.to));
                self.model.set_lesson_speed(Some(clock.min_speed()));
                self.model.speed = self.path.lesson_speed().unwrap_or(REAL_TIME);
                self.model.play();
                self.motion = Motion::Playing;
            }
            Motion::Playing if self.model.now() >= self.absolute_time(clock.to) => {
                self.path.arrive();
                self.locked_for = LOCK_TIME;
                self.restart_motion();
                self.refresh();
                self.follow_clock();
            }
            Motion::Seeking => self.motion = Motion::Done,
            Motion::Playing | Motion::Done => {}
        }
    }

    pub fn current_stage(&self) -> Stage {
        let path = &self.path;
        match path.stop() {
            Stop::Exercise if path.results().is_empty() => Stage::Exercise,
            Stop::Exercise if all_met(path.results()) => Stage::Proof,
            Stop::Exercise => Stage::Advice,
            Stop::Dial | Stop::Bug(_) => Stage::Free,
            _ if path.clock().is_playing() => Stage::Watch,
            Stop::Goal => Stage::Goal,
            Stop::Say(_) => Stage::Watch,
            Stop::Ask(i) => Stage::Ask(i),
            Stop::Answer(i) => Stage::Known(i),
            Stop::Keys => Stage::Free,
            Stop::Report | Stop::Summary | Stop::Notes | Stop::Commands => Stage::Summary,
        }
    }

    /// Saves the progress, and derives the card and the stage's cue from the path.
    fn refresh(&mut self) {
        self.keep();
        self.model.navigation.passes_on_undo = self.path.takes_undo();
        self.card = self.path.card(self.attempt());
        if let Some(why) = &self.unkept
            && matches!(self.current_stage(), Stage::Known(_) | Stage::Proof | Stage::Summary)
        {
            let unkept = tr!("Your progress was not saved: {why}", "进度没有保存成功：{why}");
            self.card.text(&unkept, Ink::Bad);
        }
        let cue = &self.card.cue;
        if (cue.figure, cue.selected) != (self.model.cue.figure, self.model.cue.selected) {
            self.model.show_figure(cue.figure);
            self.model.select(cue.selected);
        }
        self.model.cue = cue.clone();
        self.model.hide_prompt(!self.card.has_console);
        self.model.lock_prompt(!self.takes_commands());
        self.layout = CardLayout::of(self);
        self.model.reserve_card_rows(self.layout.height);
        update(&mut self.model, Msg::resize(self.size));
    }

    /// Returns whether commands may run. A question or a verdict cannot be tampered with.
    fn takes_commands(&self) -> bool {
        !matches!(self.current_stage(), Stage::Ask(_) | Stage::Advice | Stage::Proof)
    }

    /// Returns whether the learner may change the view, but not the time or the run.
    fn is_view_only(&self) -> bool {
        !matches!(self.current_stage(), Stage::Watch | Stage::Exercise)
    }
}

/// Returns the heading of the list of lessons, with a progress bar.
pub fn banner(done: usize, of: usize) -> String {
    let filled = (done * BANNER_CELLS).checked_div(of).unwrap_or(0);
    let bar: String = (0..BANNER_CELLS).map(|i| if i < filled { '█' } else { '░' }).collect();
    tr!(
        " {bar} {done}/{of} lessons completed   pick a lesson or scenario",
        " {bar} {done}/{of} 课已完成   请选择课程或场景"
    )
}

impl Screen for LessonPlayer {
    fn update(&mut self, msg: Msg) {
        LessonPlayer::update(self, msg);
    }

    fn view(&self, frame: &mut Frame<'_>) {
        self.draw(frame);
    }

    fn is_moving(&self) -> bool {
        self.model.is_moving() || self.locked_for > Dur::ZERO || self.repeats_heartbeat()
    }

    fn is_working(&self) -> bool {
        self.model.is_working() || self.path.has_dial_work()
    }

    fn has_quit(&self) -> bool {
        LessonPlayer::has_quit(self)
    }

    fn player(&mut self) -> Option<&mut Model> {
        Some(&mut self.model)
    }

    fn theme(&self) -> Theme {
        self.model.theme
    }

    fn take_request(&mut self) -> Option<ScreenRequest> {
        self.model.navigation.request.take()
    }
}

fn lesson_model(plan: Arc<Plan>, end: Dur, seed: u64, theme: Theme, size: (u16, u16)) -> Model {
    let mut model = Model::new(plan, seed, Some(end), theme, size);
    model.muted = true;
    model
}

/// Creates `STEM.json` or, if that exists, `STEM-2.json` and so on. Returns its name.
fn create_numbered(stem: &str, text: &str) -> Result<String, Error> {
    let mut file = format!("{stem}.json");
    let mut number = 1;
    while !create_if_absent(Path::new(&file), text.as_bytes())? {
        number += 1;
        file = format!("{stem}-{number}.json");
    }
    Ok(file)
}
