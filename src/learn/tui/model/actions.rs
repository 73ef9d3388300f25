//! Runs the user's console lines, and applies their changes to the run.

use super::{Model, time::SeekGoal};
use crate::learn::player::coach::Coach;
use crate::learn::player::connection::PromptConnection;
use crate::learn::player::{adviser, slot_lookup};
use crate::scenario::console::{self, Request, checks, files, shell, steps};
use engine::base::{Error, Id, SimTime, error, localized, text};
use engine::trace::HostId;
use engine::world::{plan::Action, probe::view::Process};

impl Model {
    /// Runs a console line, and shows the reason if it is refused.
    pub(super) fn run_line(&mut self, line: &str) {
        if let Err(why) = self.try_run_line(line) {
            self.show_error(&why);
        }
    }

    /// Runs a console line. Requests for advice, coaching or files are answered without the parser.
    pub(crate) fn try_run_line(&mut self, line: &str) -> Result<(), Error> {
        if shell::is_blank(line) {
            return Ok(());
        }
        let line = &*self.secrets.in_line(line);
        self.follow_redirection();
        self.history.add(line);
        self.close_replies();
        if adviser::is_request(line) {
            self.ask_for_advice();
        } else if Coach::understands(line) {
            self.ask_coach(line)?;
        } else if line.trim() == "clear" {
            self.connection.clear(self.branches.current().current_timeline());
        } else if let Some(files) = files::list(line, self.timeline().world(), self.lang) {
            self.print(line, files?);
        } else {
            self.run_at_prompt(line)?;
        }
        Ok(())
    }

    /// Runs a line that may name nodes. Those that it starts must exist before it can be parsed.
    fn run_at_prompt(&mut self, line: &str) -> Result<(), Error> {
        if let Some(greeting) = self.add_nodes_of(line)? {
            self.note = Some(greeting);
        }
        let plan = &self.timeline().world().plan;
        if let Some(connection) = PromptConnection::opened_by(line, plan) {
            self.connect_prompt(connection);
            return Ok(());
        }
        let node = self.prompt_node();
        let request = self.connection.parse(
            line,
            self.branches.current().current_timeline().world(),
            node,
        )?;
        self.run_request(request, line)
    }

    fn connect_prompt(&mut self, connection: PromptConnection) {
        self.connection = connection;
        self.select(connection.node);
        if self.prompt_node() == connection.node {
            self.note = Some(connection.greeting(&self.timeline().world().plan, self.lang));
        } else {
            self.notify(checks::not_running(self.node_name(connection.node)));
        }
    }

    /// Carries out the request that was parsed from `line`.
    fn run_request(&mut self, request: Request, line: &str) -> Result<(), Error> {
        match request {
            Request::Do(actions) => {
                self.follow_command(&actions);
                // The output of `--cluster` ends with its result.
                self.replies.starts_at_top = !line.contains("--cluster");
                self.apply_checked(actions)?;
            }
            Request::GoTo(time) => self.go_to(&time)?,
            Request::Slot(_) if self.cue.is_blind => {
                return Err(error!("Here you have to ask the nodes.", "这里只能向节点查询。"));
            }
            Request::Slot(slot) => {
                self.print(line, slot_lookup::look_up(self.timeline().world(), &slot, self.lang)?)
            }
            Request::Save(file) => self.save(&file)?,
            Request::Name(name) => self.branch_mut().name = Some(name),
            Request::Steps => self.print(line, self.step_lines()),
            Request::Help => self.print(line, console::help(self.is_cluster(), self.lang)),
        }
        Ok(())
    }

    pub(super) fn show_error(&mut self, error: &Error) {
        self.note = Some(error.to_string_in(self.lang));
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
    fn apply_checked(&mut self, actions: Vec<Action>) -> Result<(), Error> {
        let checked = checks::check_faults(self.timeline().world(), actions, self.lang)?;
        if !checked.actions.is_empty() {
            self.apply_actions(checked.actions);
            self.replies.is_fresh = true;
            self.replies.is_awaited = true;
            self.wait_for_reply();
        }
        if !checked.needless.is_empty() {
            self.note = Some(checked.needless.join(" "));
        }
        Ok(())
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
        let now = self.now();
        let Some((at, action)) = self.timeline().actions().iter().rfind(|(at, _)| *at <= now)
        else {
            self.notify(localized(
                "There is nothing to undo before this moment.",
                "在这之前没有可以撤销的操作。",
            ));
            return;
        };
        let action = steps::short_in(action, self.lang);
        self.seek(SimTime(at.0 - 1));
        self.notify(text!(
            "Rewound to just before \"{action}\". Your next action starts a new branch.",
            "回到“{action}”之前。你的下一次操作会开始新的分支。"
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
