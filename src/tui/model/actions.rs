//! Applies the user's changes to the run, and manages its branches.

use std::path::Path;

use super::{Accounts, Ask, Model, Overlay, time::SeekGoal};
use crate::base::{Dur, Error, Id, SimTime, error, text, tr};
use crate::player::coach::Coach;
use crate::player::connection::PromptConnection;
use crate::player::save::{Run, try_save};
use crate::player::{adviser, branches, checks, files, transcript::transcript};
use crate::scenario::{self, Source};
use crate::trace::{Event, Fact, HostId};
use crate::tui::console::{self, Request};
use crate::tui::{
    layout::areas,
    panel::Panel,
    steps,
    words::{self, localized},
};
use crate::world::{plan::Action, probe::view::Process, timeline::Timeline};

/// A branch of the run.
#[derive(Default)]
pub struct Future {
    /// The branch name, which is empty for the original run.
    pub name: String,
    /// The branch's timeline. `None` for the current branch, whose timeline is held by the model.
    pub timeline: Option<Timeline>,
    /// When the branch diverged from its parent.
    pub parted: Option<SimTime>,
    /// The branch's write counts, outages and takeovers. `None` for the current branch, whose
    /// figures are held by the model.
    pub(super) accounts: Option<Accounts>,
}

/// A row in the side-by-side view of two traces, holding the event's index in one or both of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Row {
    Both(usize, usize),
    Left(usize),
    Right(usize),
}

/// Merges two traces by time, including only events for which `shown` returns true. Equal events
/// share a row.
pub fn merged(a: &[Event], b: &[Event], shown: impl Fn(&Event) -> bool) -> Vec<Row> {
    let keep =
        |all: &[Event]| -> Vec<usize> { (0..all.len()).filter(|&i| shown(&all[i])).collect() };
    let left = keep(a);
    let right = keep(b);
    let mut i = 0;
    let mut j = 0;
    let mut out = Vec::new();
    while i < left.len() || j < right.len() {
        let x = left.get(i).map(|&i| &a[i]);
        let y = right.get(j).map(|&j| &b[j]);
        match (x, y) {
            (Some(x), Some(y))
                if x.at == y.at && x.host == y.host && is_same_fact(&x.fact, &y.fact) =>
            {
                out.push(Row::Both(left[i], right[j]));
                i += 1;
                j += 1;
            }
            (Some(x), y) if y.is_none_or(|y| x.at <= y.at) => {
                out.push(Row::Left(left[i]));
                i += 1;
            }
            _ => {
                out.push(Row::Right(right[j]));
                j += 1;
            }
        }
    }
    out
}

/// Returns whether two facts are equal. Commands are compared without their replies, because one of
/// the traces may not have the reply yet.
fn is_same_fact(a: &Fact, b: &Fact) -> bool {
    match (a, b) {
        (Fact::Command { text: a, .. }, Fact::Command { text: b, .. }) => a == b,
        _ => a == b,
    }
}

impl Model {
    /// Applies an action at the current time.
    pub fn action(&mut self, action: Action) {
        self.apply_actions(vec![action]);
        self.derived.invalidate();
    }

    /// Runs a console line, and shows the reason if it is refused.
    pub(super) fn run_line(&mut self, line: &str) {
        if let Err(why) = self.try_run_line(line) {
            self.show_error(&why);
        }
    }

    pub(crate) fn try_run_line(&mut self, line: &str) -> Result<(), Error> {
        self.history.add(line);
        self.derived.invalidate();
        if self.panel == Panel::Console || self.shows_stage() {
            self.scroll = 0;
        }
        if adviser::is_request(line) {
            self.ask_for_advice();
            return Ok(());
        }
        if Coach::understands(line) {
            return self.ask_coach(line);
        }
        if let Some(files) = files::list(line, self.timeline.world(), self.lang) {
            self.print(line, files?);
            return Ok(());
        }
        if let Some(greeting) = self.add_nodes_of(line)? {
            self.note = Some(greeting);
        }
        let plan = &self.timeline.world().plan;
        if let Some(connection) = PromptConnection::opened_by(line, plan) {
            self.note = Some(connection.greeting(plan, self.lang));
            self.connection = connection;
            self.select(connection.node);
            return Ok(());
        }
        match self.connection.parse(line, plan, self.node)? {
            Request::Do(actions) => {
                self.follow_command(&actions);
                // The output of `--cluster` ends with its result.
                self.playback.is_reply_due = !line.contains("--cluster");
                self.apply_checked(actions)?;
            }
            Request::GoTo(time) => self.go_to(&time)?,
            Request::When { believer, about, opinion } => {
                self.jump_to_opinion(believer, about, opinion)
            }
            Request::Slot(slot) => self.choose_slot(&slot)?,
            Request::Save(file) => self.save(&file)?,
            Request::Name(name) => self.futures[self.future].name = name,
            Request::Steps => self.overlay = Overlay::Steps,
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

    /// Adds a built-in command and its output to the console, and scrolls to the command. They
    /// replace earlier such output at the same moment.
    fn print(&mut self, command: &str, mut lines: Vec<String>) {
        lines.insert(0, command.trim().to_string());
        self.show_panel(Panel::Console);
        self.scroll = crate::tui::view::console::overflow(&lines, areas(self).panel());
        let now = self.now();
        self.printed.retain(|(at, _)| *at != now);
        self.printed.extend(lines.into_iter().map(|line| (now, line)));
        if self.shows_stage() {
            self.scroll = crate::tui::stage::overflow(self);
        }
    }

    /// Applies the actions of a console line, and says why if some of them would do nothing.
    fn apply_checked(&mut self, actions: Vec<Action>) -> Result<(), Error> {
        let checked = checks::check_faults(self.timeline.world(), actions, self.lang)?;
        if !checked.actions.is_empty() {
            self.apply_actions(checked.actions);
            self.wait_for_reply();
        }
        if !checked.needless.is_empty() {
            self.note = Some(checked.needless.join(" "));
        }
        Ok(())
    }

    /// Applies actions at the current time, starting a new branch if needed. See
    /// [`branches::needs_new_branch`].
    pub(super) fn apply_actions(&mut self, actions: Vec<Action>) {
        let Some(formed) = self.timeline.formed_at().filter(|t| *t <= self.now()) else {
            self.notify(checks::NOT_FORMED);
            return;
        };
        let Some(first) = actions.first() else { return };
        self.playback.goal = SeekGoal::Nothing;
        self.events.cursor = None;
        self.stop_rehearsing();
        self.coach.close_review();
        let now = self.now();
        if branches::needs_new_branch(&self.timeline, now, &actions) {
            self.fork(steps::branch_name(first, self.relative(now), self.lang));
        }
        for action in actions {
            self.timeline.act(action);
        }
        let last = self.timeline.known_to();
        self.window.extend_to(last.since(formed) + Dur::secs(5));
        self.accounts = Accounts::new(&self.timeline);
        self.reset_derived();
    }

    /// Returns the display name of branch `i`.
    pub fn future_name(&self, i: usize) -> &str {
        match self.futures[i].name.as_str() {
            "" => self.say(words::AS_WRITTEN),
            name => name,
        }
    }

    /// Starts a new branch at the current time, leaving the existing one unchanged.
    fn fork(&mut self, name: String) {
        // Skip the notification while the cluster picture is visible, because it would hide the key
        // hints.
        if !self.shows_stage() {
            self.notify(text!(
                "New branch (X switches, | compares): {name}",
                "新的分支（X 切换，| 并排比较）：{name}"
            ));
        }
        let accounts = std::mem::replace(&mut self.accounts, Accounts::new(&self.timeline));
        let parent = self.future;
        let left = &mut self.futures[parent];
        left.timeline = Some(self.timeline.clone());
        left.accounts = Some(accounts);
        let branch = Future { name, timeline: None, parted: Some(self.now()), accounts: None };
        let dropped = branches::add(&mut self.futures, &mut self.future, branch);
        self.other = Some(parent - usize::from(dropped.is_some_and(|i| i < parent)));
    }

    /// Switches to another branch, keeping the current time.
    pub(super) fn switch_to(&mut self, i: usize) {
        if i == self.future || i >= self.futures.len() {
            self.notify(localized(
                "There is no other branch yet. Change something first.",
                "还没有别的分支。请先做点改变。",
            ));
            return;
        }
        let now = self.now();
        let next = &mut self.futures[i];
        let (Some(timeline), Some(accounts)) = (next.timeline.take(), next.accounts.take()) else {
            return;
        };
        let left = &mut self.futures[self.future];
        left.timeline = Some(std::mem::replace(&mut self.timeline, timeline));
        left.accounts = Some(std::mem::replace(&mut self.accounts, accounts));
        self.other = Some(self.future);
        self.future = i;
        self.drop_advice();
        self.reset_derived();
        self.seek(now);
    }

    pub(super) fn next_future(&mut self) {
        self.switch_to((self.future + 1) % self.futures.len());
    }

    /// Rewinds to just before the user's last action.
    pub(super) fn undo(&mut self) {
        let now = self.now();
        let Some((at, action)) = self.timeline.actions().iter().rfind(|(at, _)| *at <= now) else {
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

    /// Selects a slot, given its number or a key that hashes to it.
    pub(super) fn choose_slot(&mut self, text: &str) -> Result<(), Error> {
        let text = text.trim();
        if text.is_empty() {
            return Ok(());
        }
        let slot = console::parse_slot(text)?;
        self.slot = slot;
        if text.parse::<u64>().is_err() {
            self.notify(text!("The key {text} is in slot {slot}.", "键 {text} 在槽 {slot}。"));
        }
        self.show_panel(Panel::Slot);
        Ok(())
    }

    pub(super) fn kill_or_start(&mut self) {
        let node = self.node_name(self.node).to_string();
        let running = !self.process().is_down();
        let action =
            if running { Action::Kill { node } } else { Action::Start { node, wipe: false } };
        self.apply_actions(vec![action]);
    }

    pub(super) fn pause_or_resume(&mut self) {
        let node = self.node_name(self.node).to_string();
        match self.process() {
            Process::Paused => self.apply_actions(vec![Action::Resume { node }]),
            Process::Up | Process::Busy => self.apply_actions(vec![Action::Pause { node }]),
            _ => self.notify(checks::not_running(&node)),
        }
    }

    fn process(&self) -> Process {
        self.timeline.world().process(HostId::new(self.node))
    }

    /// Formats the user's actions as scenario steps.
    pub fn steps_text(&self) -> String {
        let formed = self.timeline.formed_at().unwrap_or_default();
        let plan = self.timeline.plan();
        let actions = self.timeline.actions().iter();
        actions.map(|(at, action)| steps::toml(&plan, at.since(formed), action)).collect()
    }

    /// Writes the current branch as a scenario file.
    pub(super) fn save(&mut self, file: &str) -> Result<(), Error> {
        let Some(source) = &self.source else {
            self.playback.restart_note();
            return Err(error!(
                "This run has no scenario file to add your actions to.",
                "这次运行没有可以加入操作的场景文件。"
            ));
        };
        self.write_scenario(source, Path::new(file))?;
        self.note = Some(tr!(self.lang, "Saved as {file}", "已保存为 {file}"));
        Ok(())
    }

    fn write_scenario(&self, source: &Source, file: &Path) -> Result<(), Error> {
        let formed = self.timeline.formed_at().unwrap_or_default();
        let actions: Vec<(Dur, Action)> =
            self.timeline.actions().iter().map(|(at, a)| (at.since(formed), a.clone())).collect();
        let named = match &self.named {
            Some(named) => named.clone(),
            None => scenario::named(source)?,
        };
        let run = Run {
            source,
            named: &named,
            seed: self.seed,
            actions: &actions,
            end: self.window.length(),
        };
        try_save(&run, file, crate::scenario::Directives::Known, self.lang)
    }

    /// Returns the console transcript up to the current time, including `help` output. The flag is
    /// true for lines that the user typed.
    pub fn transcript(&self) -> Vec<(SimTime, bool, String)> {
        let mut out = transcript(&self.timeline, self.lang);
        let printed = self.printed.iter().filter(|(at, _)| *at <= self.now());
        out.extend(printed.map(|(at, l)| (*at, false, l.clone())));
        out.sort_by_key(|(at, ..)| *at);
        out
    }

    /// Opens the console with `line` prefilled.
    pub(crate) fn open_console(&mut self, line: String) {
        if !self.focus_prompt() {
            self.show_panel(Panel::Console);
        }
        self.overlay = Overlay::Asking(Ask::Console, line);
        self.hold_for_overlay();
    }
}
