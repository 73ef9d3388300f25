//! Runs the user's console lines, and applies their changes to the run.

use super::{Model, Overlay, time::SeekGoal};
use crate::player::path::LessonPath;
use crate::player::prompt::{LineOutcome, ProgramWord, Prompt, cleaned};
use crate::player::typed_commands::TypedCommand;
use crate::tui::session::ScreenRequest;
use engine::base::{Error, Id, SimTime, localized, text};
use engine::trace::HostId;
use engine::world::{plan::Action, probe::view::Process};
use scenario::checks::{self, CheckedActions};
use scenario::{shell, steps};

impl Model {
    /// Runs a console line, and shows the reason if it is refused.
    pub(super) fn run_line(&mut self, line: &str) {
        if let Err(why) = self.try_run_line(line) {
            self.show_error(&why);
        }
    }

    pub fn try_run_line(&mut self, line: &str) -> Result<(), Error> {
        if shell::is_blank(line) {
            return Ok(());
        }
        let line = &cleaned(line, &self.secrets);
        self.follow_redirection();
        if !line.ends_with('\\') {
            self.history.add(line);
        }
        self.close_replies();
        self.carry_out(line)
    }

    fn carry_out(&mut self, line: &str) -> Result<(), Error> {
        let prompt = Prompt {
            branches: &mut self.branches,
            connection: &mut self.connection,
            source: if self.lesson.is_some() { None } else { self.source.as_ref() },
            selected: self.node,
            is_blind: self.cue.is_blind,
        };
        match prompt.read(line)? {
            LineOutcome::Nothing => {}
            LineOutcome::Note(note) => self.note = Some(note),
            LineOutcome::Unfinished(beginning) => self.prompt.line = beginning,
            LineOutcome::Program(word) => self.run_program_word(word),
            LineOutcome::Undo => {
                self.dismiss_prompt();
                self.undo();
            }
            LineOutcome::Advise => self.ask_for_advice(),
            LineOutcome::Coach(line) => self.ask_coach(&line)?,
            LineOutcome::Print(lines) => self.print(line, lines),
            LineOutcome::Connect { node, note } => {
                self.select(node);
                self.note = Some(note);
            }
            LineOutcome::NodesAdded { scenario, note } => {
                self.source = Some(scenario.source);
                // The hosts after the nodes have new numbers.
                self.look_through(None);
                self.drop_advice();
                self.note = Some(note);
                self.carry_out(line)?;
            }
            LineOutcome::Act(checked, typed) => {
                // The output of `--cluster` ends with its result.
                let is_tool = |it: &Action| steps::line(it).contains("--cluster");
                self.replies.starts_at_top = !checked.actions.iter().any(is_tool);
                self.apply_checked(checked, typed);
            }
            LineOutcome::GoTo { time, note } => {
                self.note = note;
                self.seek(time);
            }
            LineOutcome::Save(file) => self.save(&file)?,
            LineOutcome::Name(name) => self.branch_mut().name = Some(name),
        }
        Ok(())
    }

    fn run_program_word(&mut self, word: ProgramWord) {
        self.dismiss_prompt();
        match word {
            ProgramWord::Lessons => self.navigation.request = Some(ScreenRequest::List),
            ProgramWord::Sandbox(name) => {
                self.navigation.request = self.sandbox_named(name).map(ScreenRequest::Open);
            }
            ProgramWord::Language(lang) => {
                self.navigation.request = Some(ScreenRequest::Language(lang));
            }
            ProgramWord::Glossary => self.open_overlay(Overlay::Glossary),
            ProgramWord::Quit => self.quit = true,
        }
    }

    pub(super) fn show_error(&mut self, error: &Error) {
        self.note = Some(error.to_string());
        self.playback.restart_note();
    }

    /// Repeats the commands of an attempt in this new run, and leaves the prompt as they did.
    pub(crate) fn repeat_commands(&mut self, path: &LessonPath) {
        path.repeat_commands(&mut self.branches);
        for (_, action) in self.timeline().actions().to_vec() {
            self.follow_command(&[action]);
        }
    }

    /// In a lesson, moves the prompt to the node that a command goes to, as if redis-cli had
    /// connected to it.
    fn follow_command(&mut self, actions: &[Action]) {
        if let [Action::Command { node, .. }] = actions
            && self.lesson.is_some()
            && let Some(index) = (0..self.nodes()).find(|&i| self.node_name(i) == node)
        {
            self.select(index);
        }
    }

    /// Applies the actions of a console line, and says why if some of them would do nothing.
    fn apply_checked(&mut self, checked: CheckedActions, typed: Option<TypedCommand>) {
        self.follow_command(&checked.actions);
        if !checked.actions.is_empty() {
            self.apply_actions(checked.actions);
            self.branch_mut().keep_typed(typed);
            self.replies.is_fresh = true;
            self.replies.is_awaited = true;
            self.wait_for_reply();
        }
        if !checked.needless.is_empty() {
            self.note = Some(checked.needless.join(" "));
        }
    }

    /// Applies actions at the current time, starting a new branch if needed.
    pub(super) fn apply_actions(&mut self, actions: Vec<Action>) {
        if self.timeline().formed_at().is_none_or(|formed| formed > self.now()) {
            self.notify(checks::NOT_FORMED);
            return;
        }
        self.playback.goal = SeekGoal::Nothing;
        self.stop_rehearsing();
        self.coach.close_review();
        self.forget_outdated_comparison();
        let now = self.now();
        self.branches.act(now, actions);
        self.is_derived_current = false;
    }

    /// Rewinds to just before the user's last action.
    pub(super) fn undo(&mut self) {
        if self.navigation.passes_on_undo {
            self.navigation.request = Some(ScreenRequest::Undo);
            return;
        }
        let now = self.now();
        let Some((at, action)) = self.timeline().actions().iter().rfind(|(at, _)| *at <= now)
        else {
            self.notify(localized(
                "There is nothing to undo before this moment.",
                "在这之前没有可以撤销的操作。",
            ));
            return;
        };
        let action = steps::localized_short(action);
        self.seek(SimTime(at.0 - 1));
        self.notify(text!(
            "Back before \"{action}\". Space replays it. A new action starts a branch.",
            "回到“{action}”之前。按空格会重放它，新的操作会开始一个分支。"
        ));
    }

    pub(super) fn kill_or_start(&mut self) {
        self.selection.marks_node = true;
        let node = self.node_name(self.node).to_string();
        let running = !self.process().is_down();
        let action =
            if running { Action::Kill { node } } else { Action::Start { node, wipe: false } };
        self.apply_actions(vec![action]);
    }

    pub(super) fn freeze_or_resume(&mut self) {
        self.selection.marks_node = true;
        let node = self.node_name(self.node).to_string();
        match self.process() {
            Process::Paused => self.apply_actions(vec![Action::Resume { node }]),
            Process::Up | Process::Busy => self.apply_actions(vec![Action::Pause { node }]),
            _ => self.notify(checks::not_running(&node)),
        }
    }

    /// Returns the state of the selected node.
    pub(crate) fn process(&self) -> Process {
        self.timeline().world().process(HostId::new(self.node))
    }
}
