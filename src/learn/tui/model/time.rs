//! Navigation through a run: playback and seeking.

use super::{Model, narration::MIN_READING_TIME};
use engine::base::{Dur, SimTime, localized};
use engine::world::plan::Action;

/// ← and → move by one second, or in a long run by this fraction of it.
const SKIPS_PER_RUN: u64 = 60;

/// The seek that the simulation is currently working on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum SeekGoal {
    Nothing,
    #[default]
    Formed,
    At(SimTime),
    /// The next moment that matters, which may not have been simulated yet.
    NextMoment,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Towards {
    Next,
    Previous,
}

impl Model {
    /// Returns whether the user is waiting for the simulation, for example during a seek.
    pub fn is_waiting(&self) -> bool {
        self.playback.goal != SeekGoal::Nothing
    }

    /// Returns whether there is any pending work, in the foreground or the background.
    pub fn is_working(&self) -> bool {
        self.is_waiting() || self.is_line_due() || self.has_background()
    }

    pub fn is_forming(&self) -> bool {
        self.playback.goal == SeekGoal::Formed
    }

    /// Returns whether a seek is still in progress.
    pub(super) fn is_seeking(&self) -> bool {
        !self.playing
            && self.playback.awaited.is_none()
            && matches!(self.playback.goal, SeekGoal::At(_) | SeekGoal::NextMoment)
    }

    pub(super) fn tick(&mut self, passed: Dur) {
        self.expire_note(passed);
        self.playback.locked_for = self.playback.locked_for.saturating_sub(passed);
        if !self.playing || self.is_waiting() {
            return;
        }
        if self.is_comparing() {
            self.tick_comparison(passed);
            return;
        }
        self.count_waiting(passed);
        self.narration.shown_for += passed;
        if self.wants_foresight() {
            return;
        }
        let mut to = self.now() + self.playback.simulated(passed, self.current_speed());
        if let Some(pace) = self.pace() {
            to = to.min(pace.until);
        }
        let goal = match self.next_stop() {
            Some(stop) => to.min(stop.max(self.now())),
            None => to,
        };
        self.playback.goal = SeekGoal::At(goal);
    }

    /// Returns the time beyond which the run must not play.
    fn next_stop(&self) -> Option<SimTime> {
        if self.playback.awaited.is_some() {
            // A command that was typed where playback had stopped must still finish.
            return self.hold.filter(|hold| *hold > self.now());
        }
        self.hold.into_iter().chain(self.scenario_stop()).min()
    }

    /// Returns the time at which playback of a scenario must stop: just before the next narration
    /// if the current one is still unread, otherwise at the next question or at the end.
    fn scenario_stop(&self) -> Option<SimTime> {
        if !self.is_scripted() {
            return None;
        }
        if self.reading_time_left() > Dur::ZERO
            && let Some(at) = self.next_step(|action| matches!(action, Action::Say { .. }))
        {
            return Some(SimTime(at.0 - 1));
        }
        self.next_pause(self.now())
    }

    /// Returns the first question, answer or end after a time.
    fn next_pause(&self, after: SimTime) -> Option<SimTime> {
        let end = Some(self.end()).filter(|end| *end > after);
        self.outline.next_pause(self.timeline(), after).into_iter().chain(end).min()
    }

    /// Returns whether this run has no scripted steps, so that nothing happens unless the user
    /// acts.
    pub(crate) fn is_sandbox(&self) -> bool {
        self.outline.is_sandbox
    }

    /// Returns whether this is a scripted scenario, meant to be watched from start to finish.
    fn is_scripted(&self) -> bool {
        self.lesson.is_none() && !self.is_sandbox() && !self.is_comparing()
    }

    /// Hides the note after a few seconds of playback in a lesson, where it covers part of the
    /// stage. Above the prompt, it stays until the next command.
    fn expire_note(&mut self, passed: Dur) {
        let is_in_the_way = self.note.is_some() && self.prompt_line().is_none();
        if !is_in_the_way || !self.playing || self.playback.awaited.is_some() {
            self.playback.restart_note();
        } else if self.playback.show_note_for(passed) > MIN_READING_TIME {
            self.note = None;
        }
    }

    pub(super) fn work(&mut self, events: u64) {
        self.advance(events);
        self.run_waiting_line();
        while !self.is_seeking()
            && !self.is_finishing_command()
            && !self.is_forming()
            && let Some(key) = self.playback.next_key()
        {
            self.handle_key(key);
            self.hold_for_overlay();
        }
    }

    fn advance(&mut self, events: u64) {
        match self.playback.goal {
            SeekGoal::Nothing if self.has_background() => {
                self.work_in_background(events);
                return;
            }
            SeekGoal::Nothing => return,
            SeekGoal::Formed => self.form(events),
            SeekGoal::NextMoment => self.find_next_moment(events),
            SeekGoal::At(t) if self.playback.awaited.is_some() => self.run_until_reply(t, events),
            SeekGoal::At(t) => self.run_towards(t, events),
        }
        self.is_derived_current = false;
        self.branch_mut().read_trace();
        self.note_foresight();
    }

    fn run_towards(&mut self, t: SimTime, events: u64) {
        let before = self.now();
        if self.branch_mut().current_timeline_mut().seek_at_most(t, events) {
            self.playback.goal = SeekGoal::Nothing;
        }
        let is_automatic = self.playing && self.automatic_speed().is_some() && !self.is_comparing();
        if is_automatic && !self.cue.is_blind && self.branch_mut().rewind_to_command(before) {
            self.playback.goal = SeekGoal::Nothing;
        }
        if self.is_scripted() && self.next_pause(before) == Some(self.now()) {
            self.playing = false;
        }
    }

    fn form(&mut self, events: u64) {
        let has_failed = self.branch_mut().form(events).is_err();
        if !has_failed && !self.branch().is_formed() {
            return;
        }
        self.playback.goal = SeekGoal::Nothing;
        if has_failed {
            self.notify(localized(
                "This deployment did not form a cluster within 10 minutes.",
                "这个部署在 10 分钟内没有组成集群。",
            ));
            return;
        }
        if self.lesson.is_none() {
            self.play();
        }
    }

    /// Starts seeking to `t`. Subsequent [`Msg::Work`](super::Msg::Work) messages do the actual
    /// simulation.
    pub fn seek(&mut self, t: SimTime) {
        self.playing = false;
        self.playback.is_suspended = false;
        self.playback.awaited = None;
        self.selection.row = None;
        self.playback.goal = SeekGoal::At(t);
    }

    /// Returns the time at which the scenario ends.
    pub fn end(&self) -> SimTime {
        match self.shown_comparison() {
            Some(comparison) => self.branch().absolute(comparison.end()),
            None => self.branch().end(&self.outline),
        }
    }

    /// Returns the time from the formation of the deployment to the end.
    pub(super) fn length(&self) -> Dur {
        self.end().since(self.branch().formed_at())
    }

    /// Returns the goal of the seek that is under way, or else the present.
    pub(super) fn seek_goal(&self) -> SimTime {
        match self.playback.goal {
            SeekGoal::At(goal) => goal,
            _ => self.now(),
        }
    }

    /// Moves a little way along the run.
    pub(super) fn skip(&mut self, towards: Towards) {
        let from = self.seek_goal();
        let step = Dur::secs((self.length().as_ms() / 1000 / SKIPS_PER_RUN).max(1));
        let start = self.timeline().formed_at().unwrap_or_default();
        self.seek(match towards {
            Towards::Next if self.is_scripted() && from < self.end() => self.end().min(from + step),
            Towards::Next => from + step,
            Towards::Previous => SimTime(from.0.saturating_sub(step.0)).max(start.min(from)),
        });
    }
}
