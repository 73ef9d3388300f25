//! The path through a lesson: a list of stops that the terminal and the page walk with Enter.
//!
//! A front end passes the learner's [`LessonInput`] to [`LessonPath::press`], shows
//! [`LessonPath::card`], and keeps its timeline where [`LessonPath::clock`] says:
//!
//! - If the clock's `run` has changed, it opens [`LessonPath::plan`] in a new timeline, and calls
//!   [`LessonPath::repeat_commands`]. It does so too if the seed has changed, or if the clock has
//!   changed and the learner has acted in a run other than the exercise.
//! - If the clock has changed, it seeks to `from`. If `to` is later, it plays until then and calls
//!   [`LessonPath::arrive`].
//!
//! All that the learner has done is in the path's [`Attempt`], which `resume` stores and goes on
//! with. The path measures answers and goals in runs of its own, so it never reads that timeline.
//! `question`, `dial`, `bug`, `exercise` and `report` each have the rules and the cards of one kind
//! of stop, and `stop_card` has the cards of the others.

mod attempt;
mod bug;
mod card;
mod commands;
mod dial;
mod exercise;
mod exercise_card;
mod judgement;
mod question;
mod report;
mod resume;
mod stop_card;
mod stops;
#[cfg(test)]
mod tests;
mod words;

use std::sync::Arc;

use serde::Serialize;

pub(crate) use self::attempt::{Attempt, Attempts};
use self::bug::BugState;
pub(crate) use self::card::{Card, CardBlock, CardChoice, LessonInput, TextPiece};
use self::dial::NotchRuns;
pub(crate) use self::exercise::ExerciseAttempt;
pub use self::exercise_card::goal_line;
pub use self::exercise_card::solution_lines;
use self::judgement::CheckResult;
pub use self::report::ExamReport;
use self::resume::Stored;
pub(crate) use self::stop_card::title;
pub(crate) use self::stops::Stop;
use self::stops::{ScheduledStop, stops};
use engine::base::{Dur, SimTime, tr};
use engine::world::plan::Plan;
use scenario::{Assignment, GoalResult, Lesson, Scenario, Source, Truth, all_met, formed_at};

/// The wall-clock time that the way to the next stop should take, apart from slow motion.
const TIME_BETWEEN_STOPS: Dur = Dur::secs(4);
/// The maximum length of a typed key and of a typed number, in characters.
const MAX_KEY: usize = 40;
const MAX_DIGITS: usize = 9;

/// Which run the stage shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum LessonRun {
    Lesson,
    /// The lesson with this value of its dial.
    Dial(usize),
    /// A bug and a version of its script.
    Script(usize, usize),
    /// The exercise, and how often it has been started.
    Exercise(usize),
}

impl LessonRun {
    pub fn is_exercise(self) -> bool {
        matches!(self, LessonRun::Exercise(_))
    }
}

/// Where the front end's timeline should be. Times count from the formation of the deployment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LessonClock {
    pub run: LessonRun,
    pub from: Dur,
    pub to: Dur,
}

impl LessonClock {
    fn at(run: LessonRun, time: Dur) -> LessonClock {
        LessonClock { run, from: time, to: time }
    }

    pub fn is_playing(self) -> bool {
        self.from < self.to
    }

    /// Returns the lowest speed at which to play, as a multiple of real time, unless the stage asks
    /// for slow motion.
    pub fn min_speed(self) -> u64 {
        (self.to.0 - self.from.0).div_ceil(TIME_BETWEEN_STOPS.0).max(1)
    }
}

/// A learner's way through one lesson: an attempt, and what follows from it.
pub(crate) struct LessonPath {
    attempt: Attempt,
    stored: Stored,
    lesson: Arc<Lesson>,
    assignment: Assignment,
    /// The lesson's file, which the dial varies.
    source: Source,
    plan: Arc<Plan>,
    end: Dur,
    /// Whether a built-in lesson follows.
    has_next: bool,
    stops: Vec<ScheduledStop>,
    clock: LessonClock,
    /// The truth of each question, once it has been shown.
    truths: Vec<Option<Truth>>,
    notch_runs: NotchRuns,
    /// The goals after the last run of a bug's script.
    script_results: Vec<GoalResult>,
    exercise_formed_at: SimTime,
    exercise_starts: usize,
    /// The results of the attempt's `last_check` and `counted_check`.
    last_result: Option<Arc<CheckResult>>,
    counted_result: Option<Arc<CheckResult>>,
    /// Set if the latest input has finished the lesson.
    exit: Option<LessonExit>,
    /// The command that the latest input has undone.
    undone: Option<String>,
}

/// Where the learner goes from the last stop.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LessonExit {
    NextLesson,
    CorePath,
}

impl LessonPath {
    /// Starts a lesson. Returns `None` if the scenario is not a lesson.
    pub fn new(scenario: &Scenario, seed: u64) -> Option<LessonPath> {
        let lesson = scenario.lesson.clone()?;
        let is_built_in =
            library::find(&scenario.name).is_some_and(|p| p.starts_with("@/lessons/"));
        let assignment = Assignment::new(&lesson, &scenario.plan, seed);
        Some(LessonPath {
            attempt: Attempt { lesson: scenario.name.clone(), seed, ..Attempt::default() },
            stored: Stored::default(),
            plan: scenario.plan.clone(),
            end: scenario.script.end,
            has_next: is_built_in && (lesson.order as usize) < library::count(),
            stops: stops(&lesson),
            clock: LessonClock::at(LessonRun::Lesson, Dur::ZERO),
            truths: vec![None; lesson.predictions.len()],
            notch_runs: NotchRuns::new(),
            script_results: Vec::new(),
            exercise_formed_at: formed_at(&assignment.plan, seed),
            exercise_starts: 0,
            last_result: None,
            counted_result: None,
            assignment,
            exit: None,
            undone: None,
            lesson,
            source: scenario.source.clone(),
        })
    }

    pub fn source(&self) -> &Source {
        &self.source
    }

    /// Returns the current stop or, while the clock is playing, the one that it leads to.
    pub fn stop(&self) -> Stop {
        self.attempt.stop
    }

    fn index(&self) -> usize {
        self.stops.iter().position(|other| other.stop == self.stop()).unwrap_or(0)
    }

    pub fn clock(&self) -> LessonClock {
        self.clock
    }

    /// Returns the plan of the clock's run, and the length of that run.
    pub fn plan(&self) -> (Arc<Plan>, Dur) {
        match self.clock.run {
            LessonRun::Lesson => (self.plan.clone(), self.end),
            LessonRun::Dial(notch) => (self.turned_plan(notch), self.end),
            LessonRun::Script(bug, variant) => {
                let bug = &self.lesson.bugs[bug];
                (bug.variants[variant].plan(&self.plan), bug.end)
            }
            LessonRun::Exercise(_) => (self.assignment.plan.clone(), self.assignment.exercise.end),
        }
    }

    /// Returns the speed that the lesson sets for the way to the current stop, as an index into
    /// [`scenario::SPEEDS`].
    pub fn lesson_speed(&self) -> Option<usize> {
        if self.clock.run != LessonRun::Lesson || !self.clock.is_playing() {
            return None;
        }
        self.lesson.says[self.lesson.saying(self.clock.from)?].shown.speed
    }

    pub fn typed(&self) -> &str {
        &self.attempt.typed
    }

    /// Returns whether the learner has pressed Enter at the last stop.
    pub fn is_finished(&self) -> bool {
        self.exit.is_some()
    }

    /// Returns the number of the built-in lesson to open when this one is finished.
    pub fn next_lesson(&self) -> Option<u32> {
        if self.exit == Some(LessonExit::CorePath) {
            return self.core_shortcut();
        }
        self.has_next.then_some(self.lesson.order + 1)
    }

    /// Returns the next lesson of the core path, if the last stop offers it beside the next lesson.
    fn core_shortcut(&self) -> Option<u32> {
        let order = self.lesson.order;
        if !self.has_next || !scenario::is_core(order) || self.index() + 1 < self.stops.len() {
            return None;
        }
        scenario::next_core(order).filter(|next| *next > order + 1)
    }

    /// Handles an input. `attempt` matters only in the exercise.
    pub fn press(&mut self, input: LessonInput, attempt: ExerciseAttempt<'_>) {
        self.record_commands(attempt);
        self.exit = None;
        self.undone = None;
        self.attempt.is_resumed = false;
        match input {
            LessonInput::Core if self.core_shortcut().is_some() => {
                self.exit = Some(LessonExit::CorePath);
            }
            LessonInput::Exercise if self.stop() == Stop::Exercise => self.start_over(&[]),
            LessonInput::Exercise => self.visit(Stop::Exercise),
            LessonInput::Undo if self.takes_undo() => self.undo(),
            LessonInput::Restart => self.restart(),
            LessonInput::Back => self.back(),
            LessonInput::Enter if self.clock.is_playing() => self.arrive(),
            _ if self.clock.is_playing() => {}
            _ => self.press_at_stop(input, attempt),
        }
        self.attempt.is_finished = self.exit.is_some();
    }

    /// Returns whether undo concerns the attempt, rather than an experiment in the lesson's run.
    pub fn takes_undo(&self) -> bool {
        match self.stop() {
            Stop::Goal => self.stored.other.is_some(),
            Stop::Exercise if self.shown_check().is_some_and(|it| all_met(&it.results)) => false,
            Stop::Exercise => self.attempt.can_restore() || !self.attempt.commands.lines.is_empty(),
            _ => false,
        }
    }

    fn undo(&mut self) {
        if self.stop() == Stop::Goal {
            self.return_to_other_attempt();
        } else {
            self.undone = self.attempt.undo_command();
            self.run_changed_commands();
        }
    }

    /// Says how to get back the command that the latest input has undone.
    pub fn undo_note(&self) -> Option<String> {
        let line = self.undone.as_ref()?;
        Some(tr!("Undone. To redo it, enter: {line}", "已撤销。要恢复，请再输入：{line}"))
    }

    fn press_at_stop(&mut self, input: LessonInput, attempt: ExerciseAttempt<'_>) {
        match (input, self.stop()) {
            (LessonInput::Type(text), Stop::Keys) => {
                self.attempt.typed =
                    text.chars().filter(|c| !c.is_control()).take(MAX_KEY).collect();
            }
            (LessonInput::Type(text), Stop::Ask(_)) => {
                self.attempt.typed =
                    text.chars().filter(char::is_ascii_digit).take(MAX_DIGITS).collect();
            }
            (LessonInput::Highlight(i), _) if i < self.choice_count() => {
                self.attempt.highlighted = i
            }
            (LessonInput::Choose(i), _) if i < self.choice_count() => {
                self.attempt.highlighted = i;
                self.press_at_stop(LessonInput::Enter, attempt);
            }
            (LessonInput::Enter, Stop::Ask(i)) => self.give_answer(i),
            (LessonInput::Skip, Stop::Ask(_)) => self.forward(),
            (LessonInput::Turn(notch), Stop::Dial) => self.turn_dial(notch),
            (LessonInput::Enter, Stop::Dial) => self.leave_dial(),
            (LessonInput::Enter, Stop::Bug(i)) => self.continue_bug(i),
            (input, Stop::Exercise) => self.handle_exercise_input(&input, attempt),
            (LessonInput::Enter, _) => self.forward(),
            _ => {}
        }
    }

    /// Ends the way to the current stop.
    pub fn arrive(&mut self) {
        self.clock.from = self.clock.to;
        if let Stop::Answer(i) = self.stop() {
            self.reveal(i);
        }
    }

    /// Returns the number of choices on the card.
    fn choice_count(&self) -> usize {
        match self.stop() {
            Stop::Ask(i) => self.lesson.predictions[i].order(self.seed()).len(),
            Stop::Bug(i) => self.fix_count(i),
            _ => 0,
        }
    }

    /// Jumps to a stop, if the lesson has it.
    pub fn visit(&mut self, stop: Stop) {
        if let Some(index) = self.stops.iter().position(|other| other.stop == stop) {
            self.go_to(index);
        }
    }

    /// Returns whether the learner has seen the answer to the question at this stop.
    fn is_answered(&self, index: usize) -> bool {
        matches!(self.stops[index].stop, Stop::Ask(i) if self.truths[i].is_some())
    }

    fn forward(&mut self) {
        let Some(next) = (self.index() + 1..self.stops.len()).find(|i| !self.is_answered(*i))
        else {
            self.exit = Some(LessonExit::NextLesson);
            return;
        };
        match self.stops[self.index()].at.zip(self.stops[next].at) {
            Some((from, to)) if from < to => {
                self.enter(next);
                self.clock = LessonClock { run: LessonRun::Lesson, from, to };
            }
            _ => self.go_to(next),
        }
    }

    fn back(&mut self) {
        if let Some(previous) = (0..self.index()).rfind(|i| !self.is_answered(*i)) {
            self.go_to(previous);
        }
    }

    /// Goes to the stop with this number, as in [`Card::progress`], if there is one.
    pub fn go_to_number(&mut self, number: usize) {
        if (1..=self.stops.len()).contains(&number) {
            self.go_to(number - 1);
        }
    }

    /// Goes to the last text up to this time, if there is one.
    pub fn go_to_text_at(&mut self, time: Dur) {
        if let Some(say) = self.lesson.saying(time) {
            self.visit(Stop::Say(say));
        }
    }

    /// Goes to a stop without playing.
    fn go_to(&mut self, index: usize) {
        self.enter(index);
        self.show_stop();
    }

    /// Makes a stop the current one, as the learner first finds it.
    fn enter(&mut self, index: usize) {
        let attempt = &mut self.attempt;
        attempt.stop = self.stops[index].stop;
        attempt.typed = match &self.lesson.keys {
            Some(keys) if attempt.stop == Stop::Keys => keys.first.clone(),
            _ => String::new(),
        };
        attempt.highlighted = 0;
        attempt.is_resumed = false;
        attempt.notch = self.lesson.dial.as_ref().map_or(0, |dial| dial.start);
        attempt.has_turned = false;
        attempt.bug = BugState::default();
        if attempt.stop == Stop::Exercise {
            // The front end's run may have commands from the stops after the exercise.
            self.exercise_starts += 1;
        }
    }

    /// Sets the clock to what the attempt's stop shows.
    fn show_stop(&mut self) {
        match (self.stop(), self.stops[self.index()].at) {
            (Stop::Ask(i), _) if self.truths[i].is_some() => self.visit(Stop::Answer(i)),
            (_, Some(at)) => self.clock = LessonClock::at(LessonRun::Lesson, at),
            (Stop::Dial, _) => self.turn_dial(self.attempt.notch),
            (Stop::Bug(i), _) => self.show_bug(i),
            _ => self.show_exercise(),
        }
        self.arrive();
    }
}
