//! Navigation through a run: playback, seeking, and jumping to the next or previous event of a
//! given kind.

use super::{Model, narration::MIN_READING_TIME};
use crate::base::{Dur, Error, Id, SimTime, text};
use crate::player::landmarks::{is_election, is_failure, is_landmark};
use crate::player::stage::{look_ahead, rewind_to_vote};
use crate::player::text::parse_time;
use crate::trace::{FactId, HostId};
use crate::tui::console;
use crate::tui::words::{Localized, localized};
use crate::world::probe::view::Process;
use crate::world::{World, plan::Action};

/// How far ahead to search for the next event, in simulated time.
const SEARCH_LIMIT: Dur = Dur::secs(600);

/// The seek or search that the simulation is currently working on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum SeekGoal {
    Nothing,
    #[default]
    Formed,
    At(SimTime),
    /// Find the next event of kind `what`.
    Find {
        what: JumpTarget,
        /// Trace index at which to start searching.
        from: usize,
        /// The simulation time at which the search started. The player returns here if nothing is
        /// found.
        after: SimTime,
        until: SimTime,
        /// Whether the run was playing when the search started.
        plays: bool,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Towards {
    Next,
    Previous,
}

/// Kinds of events to jump to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum JumpTarget {
    /// Any event in the list.
    Listed,
    Landmark,
    Failure,
    Election,
    Disagreement,
    /// The loss of an acknowledged write.
    Loss,
}

impl JumpTarget {
    fn name(self) -> Localized {
        match self {
            JumpTarget::Listed => localized("event in the list", "列表中的事件"),
            JumpTarget::Landmark => localized("headline", "要点"),
            JumpTarget::Failure => localized("failure", "故障"),
            JumpTarget::Election => localized("election", "选举"),
            JumpTarget::Disagreement => localized("disagreement", "分歧"),
            JumpTarget::Loss => localized("lost write", "丢失的写入"),
        }
    }
}

impl Model {
    /// Returns whether the user is waiting for the simulation, for example during a seek or search.
    pub fn is_waiting(&self) -> bool {
        self.playback.goal != SeekGoal::Nothing
    }

    /// Returns whether there is any pending work, in the foreground or the background.
    pub fn is_working(&self) -> bool {
        self.is_waiting() || self.has_background()
    }

    pub fn is_forming(&self) -> bool {
        self.playback.goal == SeekGoal::Formed
    }

    /// Returns whether a seek or search is still in progress.
    pub(super) fn is_seeking(&self) -> bool {
        !self.playing
            && self.playback.awaited.is_none()
            && matches!(self.playback.goal, SeekGoal::At(_) | SeekGoal::Find { .. })
    }

    pub(super) fn tick(&mut self, passed: Dur) {
        self.expire_note(passed);
        if !self.playing || self.is_waiting() {
            return;
        }
        self.count_waiting(passed);
        self.narration.shown_for += passed;
        let to = self.now() + self.playback.simulated(passed, self.current_speed());
        let mut hold = self.hold.into_iter().chain(self.scenario_stop()).min();
        if self.playback.awaited.is_some() {
            // A command that was typed where playback had stopped must still finish.
            hold = self.hold.filter(|hold| *hold > self.now());
        }
        self.playback.goal = SeekGoal::At(hold.map_or(to, |hold| to.min(hold.max(self.now()))));
    }

    /// Returns the time at which playback of a scenario must stop: just before the next narration
    /// if the current one is still unread, otherwise at the end.
    fn scenario_stop(&self) -> Option<SimTime> {
        if !self.is_scripted() {
            return None;
        }
        if self.reading_time_left() > Dur::ZERO
            && let Some(at) = self.next_step(|action| matches!(action, Action::Say { .. }))
        {
            return Some(SimTime(at.0 - 1));
        }
        (self.end() > self.now()).then_some(self.end())
    }

    /// Returns whether this run has no scripted steps, so that nothing happens unless the user
    /// acts.
    pub(crate) fn is_sandbox(&self) -> bool {
        // The plan's steps include the user's actions, so equal counts mean that there are no
        // scripted steps.
        let done = self.timeline.actions().iter().filter(|(at, _)| *at <= self.now()).count();
        self.timeline.world().plan.steps.len() == done
    }

    /// Returns whether this is a scripted scenario, meant to be watched from start to finish.
    fn is_scripted(&self) -> bool {
        self.has_stage() && self.lesson.is_none() && !self.is_sandbox()
    }

    /// Pauses a scenario that has played to its end, and suggests what to do next.
    fn pause_at_end(&mut self) {
        if self.playing && self.is_scripted() && self.now() == self.end() {
            self.playing = false;
            self.notify(localized(
                "The end. Press Home to watch it again, or go back and change something.",
                "结束了。按 Home 重看一遍，也可以倒回去做点改变。",
            ));
        }
    }

    /// Hides the note after a few seconds of playback, because it covers the key hints in the
    /// footer. Above the prompt, it stays until the next command.
    fn expire_note(&mut self, passed: Dur) {
        let covers_keys = self.note.is_some() && !self.prompt_has_focus();
        if !covers_keys || !self.playing || self.playback.awaited.is_some() {
            self.playback.restart_note();
        } else if self.playback.show_note_for(passed) > MIN_READING_TIME {
            self.note = None;
        }
    }

    pub(super) fn work(&mut self, events: u64) {
        self.advance(events);
        self.run_waiting_lines();
        while !self.is_seeking()
            && !self.is_finishing_command()
            && !self.is_forming_for_prompt()
            && let Some(key) = self.playback.next_key()
        {
            self.handle_key(key);
            self.hold_for_overlay();
        }
    }

    fn advance(&mut self, events: u64) {
        let known = self.timeline.record().len();
        match self.playback.goal {
            SeekGoal::Nothing if self.has_background() => {
                self.work_in_background(events);
                return;
            }
            SeekGoal::Nothing => return,
            SeekGoal::Formed => self.form(events),
            SeekGoal::At(t) if self.playback.awaited.is_some() => self.run_until_reply(t, events),
            SeekGoal::At(t) => self.run_towards(t, events),
            SeekGoal::Find { what: JumpTarget::Loss, .. }
                if !self.accounts.are_ready(&self.timeline) =>
            {
                self.accounts.go_on(&self.timeline, events);
                self.search_losses();
            }
            SeekGoal::Find { what, from, until, .. } => {
                // Search in small steps, so that the simulation doesn't run far past the event.
                let step = (self.timeline.known_to() + Dur::secs(1)).min(until);
                let arrived = self.timeline.seek_at_most(step, events) && step == until;
                self.read_trace();
                let is_found = self.search_record(what, from);
                let is_complete =
                    what != JumpTarget::Loss || self.accounts.are_ready(&self.timeline);
                if !is_found && arrived && is_complete {
                    self.give_up_search(what);
                }
            }
        }
        self.derived.invalidate();
        if self.timeline.record().len() > known || !self.derived.knows_roles() {
            self.read_trace();
        }
    }

    fn run_towards(&mut self, t: SimTime, events: u64) {
        let before = self.now();
        if self.timeline.seek_at_most(t, events) {
            self.playback.goal = SeekGoal::Nothing;
        }
        let is_automatic = self.playing && self.automatic_speed().is_some();
        if is_automatic && !self.cue.is_blind && rewind_to_vote(&mut self.timeline, before) {
            self.playback.goal = SeekGoal::Nothing;
        }
        if self.playback.goal == SeekGoal::Nothing && self.has_stage() {
            look_ahead(&mut self.timeline);
            self.pause_at_end();
        }
    }

    fn form(&mut self, events: u64) {
        let Some(formed) = self.timeline.form_at_most(events) else { return };
        self.playback.goal = SeekGoal::Nothing;
        self.rebuild_list();
        if !formed {
            self.notify(localized(
                "This deployment did not form a cluster within 10 minutes.",
                "这个部署在 10 分钟内没有组成集群。",
            ));
            return;
        }
        self.wait_for_processes();
        if self.has_stage() && self.lesson.is_none() {
            self.play();
        }
    }

    /// Runs until all processes that start with the deployment are accepting connections, for at
    /// most one second.
    fn wait_for_processes(&mut self) {
        const MAX_START: Dur = Dur::secs(1);
        let starts = |w: &World, host: HostId| {
            w.plan.nodes[host.index()].start.is_by_itself()
                && matches!(w.process(host), Process::Starting | Process::Stopped)
        };
        let formed = self.now();
        while self.now() < formed + MAX_START
            && self.timeline.world().node_hosts().any(|host| starts(self.timeline.world(), host))
        {
            self.timeline.seek(self.now() + Dur::ms(10));
        }
    }

    /// Starts seeking to `t`. Subsequent [`Msg::Work`](super::Msg::Work) messages do the actual
    /// simulation.
    pub fn seek(&mut self, t: SimTime) {
        self.playing = false;
        self.playback.is_suspended = false;
        self.playback.awaited = None;
        self.events.cursor = None;
        self.playback.goal = SeekGoal::At(t);
    }

    pub(super) fn skip(&mut self, ms: i64) {
        let t = self.now().0.saturating_add_signed(ms * 1000);
        self.seek(SimTime(t));
    }

    /// Seeks to event `i` and selects it.
    pub(super) fn go_to_event(&mut self, i: usize) {
        self.seek(self.record()[i].at);
        self.events.cursor = Some(i);
    }

    fn is_kind(&self, i: usize, what: JumpTarget) -> bool {
        let event = &self.record()[i];
        match what {
            JumpTarget::Listed => self.is_listed(event),
            JumpTarget::Landmark => is_landmark(&event.fact),
            JumpTarget::Failure => is_failure(&event.fact),
            JumpTarget::Election => is_election(&event.fact),
            JumpTarget::Disagreement => {
                self.lanes.disagreements.binary_search(&FactId::new(i)).is_ok()
            }
            JumpTarget::Loss => false,
        }
    }

    pub(super) fn jump_to_next(&mut self, what: JumpTarget) {
        let from = self.events.cursor.map_or(self.past().len(), |i| i + 1);
        let until = self.timeline.known_to().max(self.now()) + SEARCH_LIMIT;
        if what == JumpTarget::Loss && self.accounts.clients() == 0 {
            self.notify(localized(
                "No client writes here, so no write can be lost.",
                "这里没有客户端写入，所以不会丢失。",
            ));
            return;
        }
        let plays = std::mem::take(&mut self.playing);
        self.search_record(what, from);
        if self.playback.goal == SeekGoal::Nothing {
            let from = self.record().len().max(from);
            self.playback.goal = SeekGoal::Find { what, from, after: self.now(), until, plays };
        }
    }

    /// Jumps to the next event of kind `what` among those already simulated. Returns whether there
    /// is one.
    fn search_record(&mut self, what: JumpTarget, from: usize) -> bool {
        if what == JumpTarget::Loss {
            return self.search_losses();
        }
        if let Some(i) = (from..self.record().len()).find(|&i| self.is_kind(i, what)) {
            self.go_to_event(i);
            return true;
        }
        if let SeekGoal::Find { from: place, .. } = &mut self.playback.goal {
            *place = self.timeline.record().len().max(from);
        }
        false
    }

    /// Jumps to the next lost write among those already counted. Returns whether there is one.
    fn search_losses(&mut self) -> bool {
        let after = match self.playback.goal {
            SeekGoal::Find { after, .. } => after,
            _ => self.now(),
        };
        let Some(at) = self.accounts.next_loss(after) else { return false };
        self.seek(at);
        true
    }

    /// Ends an unsuccessful search, returns to where it started, and notifies the user.
    fn give_up_search(&mut self, what: JumpTarget) {
        if let SeekGoal::Find { after, plays, .. } = self.playback.goal {
            self.playback.goal = SeekGoal::At(after);
            self.playing = plays;
        }
        let target = what.name();
        self.notify(text!(
            "There is no {target} in the next 10 minutes.",
            "接下来 10 分钟没有{target}。"
        ));
    }

    pub(super) fn jump_to_previous(&mut self, what: JumpTarget) {
        if what == JumpTarget::Loss {
            let none = localized(
                "No lost write was found before this moment.",
                "在这之前没有发现丢失的写入。",
            );
            match self.accounts.last_loss(self.now()) {
                Some(t) => self.seek(t),
                None => self.notify(none),
            }
            return;
        }
        match (0..self.earlier_events()).rev().find(|&i| self.is_kind(i, what)) {
            Some(i) => self.go_to_event(i),
            None => self.notify(text!("There is no earlier {}.", "之前没有{}。", what.name())),
        }
    }

    /// Returns the number of events before the selected one, or else before the current time.
    pub(super) fn earlier_events(&self) -> usize {
        self.events
            .cursor
            .unwrap_or_else(|| self.record().partition_point(|event| event.at < self.now()))
    }

    pub(super) fn toggle_bookmark(&mut self) {
        let now = self.now();
        match self.bookmarks.binary_search(&now) {
            Ok(i) => {
                self.bookmarks.remove(i);
                self.notify(localized("Bookmark removed.", "书签已删除。"));
            }
            Err(i) => {
                self.bookmarks.insert(i, now);
                self.notify(localized(
                    "Bookmark set. Press ' or \" to go to the next or previous one.",
                    "已设书签。用 ' 和 \" 在书签间跳转。",
                ));
            }
        }
    }

    pub(super) fn go_to_bookmark(&mut self, towards: Towards) {
        let now = self.now();
        let mut all = self.bookmarks.iter();
        let none =
            localized("There is no bookmark. Press b to set one.", "那边没有书签。按 b 设一个。");
        let nearest = match towards {
            Towards::Next => all.find(|at| **at > now),
            Towards::Previous => all.rfind(|at| **at < now),
        };
        match nearest {
            Some(&t) => self.seek(t),
            None => self.notify(none),
        }
    }

    pub(super) fn go_to(&mut self, line: &str) -> Result<(), Error> {
        let Ok(us) = parse_time(line) else {
            self.playback.restart_note();
            return Err(Error::new(console::not_a_time(line.trim())));
        };
        let zero = self.timeline.formed_at().unwrap_or_default();
        self.seek(SimTime(zero.0.saturating_add_signed(us)));
        Ok(())
    }
}
