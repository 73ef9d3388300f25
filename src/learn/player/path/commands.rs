//! The commands of an attempt, and the way back to those that were replaced.

use serde::{Deserialize, Serialize};

use super::{Attempt, ExerciseAttempt, LessonPath, Stop};
use crate::player::{branch::Branch, branches::Branches, typed_commands::TypedCommand};
use engine::base::{Dur, SimTime};
use engine::world::plan::Action;
use scenario::{Request, steps};

/// The number of replacements that can be undone.
const MAX_DISCARDED: usize = 20;
/// A stored time beyond this one is damaged, and would take too long to reach.
const MAX_TIME: Dur = Dur::secs(24 * 3600);

/// Console lines with their times, and the time that the learner has reached. Times count from the
/// formation of the deployment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Commands {
    pub lines: Vec<(Dur, String)>,
    pub now: Dur,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Discarded {
    pub commands: Commands,
    /// The number of commands that took their place.
    replaced_by: usize,
    /// How many of them a command has replaced that was typed at an earlier time.
    #[serde(default)]
    overwritten: usize,
}

impl Commands {
    fn begin_with(&self, other: &Commands) -> bool {
        self.lines.len() >= other.lines.len()
            && self.lines.iter().zip(&other.lines).all(|((_, a), (_, b))| a == b)
    }

    pub fn are_in_reach(&self) -> bool {
        self.now <= MAX_TIME && self.lines.iter().all(|(at, _)| *at <= MAX_TIME)
    }
}

impl Attempt {
    /// Replaces the commands, so that undo brings them back.
    pub(super) fn replace_commands(&mut self, new: Commands) {
        let replaced_by = new.lines.len();
        let commands = std::mem::replace(&mut self.commands, new);
        if !commands.lines.is_empty() {
            self.discarded.push(Discarded { commands, replaced_by, overwritten: 0 });
        }
        if self.discarded.len() > MAX_DISCARDED {
            self.discarded.remove(0);
        }
    }

    /// Like [`Attempt::replace_commands`], after the learner has acted at an earlier time.
    fn overwrite_commands(&mut self, new: Commands) {
        let old = &self.commands.lines;
        let kept = old.iter().zip(&new.lines).take_while(|(old, new)| old == new).count();
        let overwritten = if kept < new.lines.len() { old.len() - kept } else { 0 };
        self.replace_commands(new);
        if let Some(discarded) = self.discarded.last_mut() {
            discarded.overwritten = overwritten;
        }
    }

    /// Returns the number of later commands that the last one has replaced, if there were any.
    pub(super) fn dropped_by_last_command(&self) -> Option<usize> {
        let discarded = self.discarded.last()?;
        let is_last = discarded.replaced_by == self.commands.lines.len();
        (is_last && discarded.overwritten > 0).then_some(discarded.overwritten)
    }

    /// Returns whether undo would bring back discarded commands.
    pub(super) fn can_restore(&self) -> bool {
        self.discarded.last().is_some_and(|it| it.replaced_by >= self.commands.lines.len())
    }

    /// Brings back the discarded commands, or else takes back the last one and returns it. The
    /// clock goes back to its moment, so entering it again gives the same run.
    pub(super) fn undo_command(&mut self) -> Option<String> {
        if self.can_restore()
            && let Some(discarded) = self.discarded.pop()
        {
            self.commands = discarded.commands;
            return None;
        }
        let (at, line) = self.commands.lines.pop()?;
        self.commands.now = at.saturating_sub(Dur(1));
        Some(line)
    }

    /// Takes the commands of another window, or keeps them for undo if this one has its own.
    pub(super) fn merge_commands(&mut self, other: &Attempt) {
        let theirs = &other.commands;
        let is_discarded = self.discarded.iter().any(|it| it.commands.begin_with(theirs));
        if is_discarded || self.commands.begin_with(theirs) {
            return;
        }
        if self.stop != Stop::Exercise && theirs.begin_with(&self.commands) {
            self.commands = theirs.clone();
            self.last_check.clone_from(&other.last_check);
            self.shows_check = other.shows_check;
        } else {
            let commands = theirs.clone();
            self.discarded.insert(0, Discarded { commands, replaced_by: 0, overwritten: 0 });
        }
    }
}

impl LessonPath {
    /// Notes the state of the front end's run, while the learner works on the exercise.
    pub fn record(&mut self, branch: &Branch, now: Dur) {
        if !self.attempt.is_in_exercise() {
            return;
        }
        self.record_commands(ExerciseAttempt { actions: branch.actions(), now });
        for (at, action) in branch.actions() {
            let typed = branch.typed.line(*at, action);
            if typed != steps::line(action) {
                self.attempt.typed_lines.insert(key_of(*at, action), typed);
            }
        }
    }

    pub(super) fn record_commands(&mut self, timeline: ExerciseAttempt<'_>) {
        if !self.attempt.is_in_exercise() {
            return;
        }
        let commands = self.commands_of(timeline);
        if commands.begin_with(&self.attempt.commands) {
            self.attempt.commands = commands;
        } else {
            self.attempt.overwrite_commands(commands);
        }
    }

    /// Returns the time that the learner has reached in the exercise.
    pub fn exercise_time(&self) -> Dur {
        let commands = &self.attempt.commands;
        if *commands == Commands::default() { self.assignment.exercise.pause } else { commands.now }
    }

    pub(super) fn commands_of(&self, timeline: ExerciseAttempt<'_>) -> Commands {
        let mut lines = Vec::new();
        for (at, action) in timeline.actions {
            lines.push((at.since(self.exercise_formed_at), steps::line(action)));
        }
        Commands { lines, now: timeline.now }
    }

    /// Leaves out lines that no longer mean anything, because the lesson has been edited.
    pub(super) fn actions_of(&self, commands: &Commands) -> Vec<(SimTime, Action)> {
        let mut actions = Vec::new();
        for (at, line) in &commands.lines {
            if let Ok(Request::Do(all)) = scenario::parse_line(line, &self.assignment.plan, 0) {
                actions.extend(all.into_iter().map(|it| (self.exercise_formed_at + *at, it)));
            }
        }
        actions
    }

    /// Repeats the learner's commands in a new run of [`LessonPath::plan`], if it is the exercise.
    pub fn repeat_commands(&self, branches: &mut Branches) {
        let actions = self.actions_of(&self.attempt.commands);
        let is_needed = self.clock.run.is_exercise() && !actions.is_empty();
        if !is_needed || branches.current_mut().form(u64::MAX).is_err() {
            return;
        }
        let mut earliest = self.exercise_formed_at;
        for (at, action) in actions {
            let line = self.attempt.typed_lines.get(&key_of(at, &action));
            let typed = line.and_then(|line| TypedCommand::read(line, &action));
            // An action takes the first free microsecond after the given time.
            branches.act(earliest.max(SimTime(at.0.saturating_sub(1))), vec![action]);
            branches.current_mut().keep_typed(typed);
            earliest = branches.current().current_timeline().now();
        }
    }
}

fn key_of(at: SimTime, action: &Action) -> String {
    format!("{} {}", at.0, steps::line(action))
}
