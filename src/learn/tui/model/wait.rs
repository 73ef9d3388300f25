//! Waits for slow commands. If the run is paused, it plays until the command finishes and then
//! pauses again.

use super::{Model, REAL_TIME, SPEEDS, time::SeekGoal};
use crate::player::adviser;
use crate::player::pending::{MAX_WAIT, MAX_WAIT_IN_LESSON};
use crate::player::speed::Speed;
use crate::player::transcript::{CommandStatus, exchanges};
use engine::base::{Bilingual, Dur, Localized, SimTime, localized, text};

/// If a command finishes within this simulated time, its result is shown immediately. Otherwise,
/// the run plays until it has finished.
const QUICK_COMMAND: Dur = Dur::ms(100);
/// How often to check whether the command has finished.
const POLL_INTERVAL: Dur = Dur::ms(1);
/// How long (wall-clock) playback runs at normal speed. After that, the speed doubles every second,
/// up to `MAX_SPEED` times real time.
const NORMAL_SPEED_FOR: Dur = Dur::secs(2);
const MAX_SPEED: u64 = 64;

const ABANDONED: Localized = localized(
    "The command stays in the background. Type the next one, or press Ctrl-C again to quit.",
    "这条命令留在后台。可以输入下一条，再按一次 Ctrl-C 则退出。",
);

/// A command whose result the user is waiting for. Time keeps running until it finishes, even if
/// playback is paused.
#[derive(Clone, Debug)]
pub(super) struct AwaitedCommand {
    at: SimTime,
    /// Wall-clock time that the user has spent waiting for the command.
    waited: Dur,
}

/// Changes whenever something happens that may finish a command.
#[derive(PartialEq, Eq)]
struct RunProgress {
    events: usize,
    replies: usize,
}

/// The state of a command when the wait for it ends.
#[derive(Clone, Copy)]
enum WaitEnd {
    Done,
    NotDone,
}

impl WaitEnd {
    fn describe(self, waited: Dur) -> Bilingual {
        let time = waited.rounded();
        match self {
            WaitEnd::Done => text!("Time ran for {time}.", "时间走了 {time}。"),
            WaitEnd::NotDone => text!(
                "Not done after {time}. Press Space to continue.",
                "{time} 后仍未完成。按空格继续。"
            ),
        }
    }
}

impl Model {
    /// Advances time until the last command finishes, unless the run is already playing.
    pub(super) fn wait_for_reply(&mut self) {
        let Some(&(at, _)) = self.timeline().actions().last() else { return };
        // If the run was only paused by a menu, it resumes by itself.
        let runs = self.playing || self.playback.is_suspended && !self.is_held_by_overlay();
        if at == self.now() && !runs && self.needs_time() {
            self.playback.awaited = Some(AwaitedCommand { at, waited: Dur::ZERO });
            self.playback.goal = SeekGoal::At(at + QUICK_COMMAND);
        }
    }

    /// Runs the simulation until the awaited command finishes or `t` is reached, processing at most
    /// about `events` events.
    pub(super) fn run_until_reply(&mut self, t: SimTime, events: u64) {
        let begun = self.timeline().world().dispatched();
        let mut seen = self.progress();
        while self.timeline().world().dispatched() - begun < events {
            let next = (self.now() + POLL_INTERVAL).min(t);
            if !self.branch_mut().current_timeline_mut().seek_at_most(next, events) {
                return;
            }
            let is_quick =
                self.playback.awaited.as_ref().is_some_and(|a| next <= a.at + QUICK_COMMAND);
            // Only check if something has happened, because a check reads all events since the
            // command.
            let progress = self.progress();
            let has_news = progress != seen;
            seen = progress;
            if (is_quick || has_news || next == t) && !self.needs_time() {
                self.end_wait(WaitEnd::Done);
                return;
            }
            if next == t {
                self.playback.goal = SeekGoal::Nothing;
                self.show_waiting();
                return;
            }
        }
    }

    fn needs_time(&mut self) -> bool {
        adviser::needs_time(&mut self.advice.consultation, self.branches.current().watched_run())
    }

    fn progress(&self) -> RunProgress {
        let world = self.timeline().world();
        RunProgress { events: world.trace.events.len(), replies: world.replies.len() }
    }

    /// Starts playback once the command has taken longer than [`QUICK_COMMAND`].
    fn show_waiting(&mut self) {
        let Some(awaited) = &self.playback.awaited else { return };
        if self.now() >= awaited.at + self.max_wait() || self.hold == Some(self.now()) {
            self.end_wait(WaitEnd::NotDone);
            return;
        }
        if !self.playing {
            self.playing = true;
            let seconds = self.max_wait().as_ms() / 1000;
            self.notify(text!(
                "Time runs until the command is done, at most {seconds} s. Esc stops it.",
                "时间会一直走到命令完成，最多 {seconds} s。按 Esc 停下。"
            ));
        }
    }

    fn max_wait(&self) -> Dur {
        if self.lesson.is_some() { MAX_WAIT_IN_LESSON } else { MAX_WAIT }
    }

    fn end_wait(&mut self, end: WaitEnd) {
        let Some(awaited) = self.playback.awaited.take() else { return };
        self.playback.goal = SeekGoal::Nothing;
        // No message is needed if the command finished before playback started.
        if std::mem::take(&mut self.playing) {
            self.notify(end.describe(self.now().since(awaited.at)));
        }
    }

    /// Returns whether a command is within its first [`QUICK_COMMAND`], which no key may cut short.
    pub(super) fn is_finishing_command(&self) -> bool {
        self.playback.awaited.is_some() && !self.playing && self.is_waiting()
    }

    /// Stops waiting for a command to finish. Returns whether the user was waiting for one.
    pub(super) fn stop_waiting(&mut self) -> bool {
        let was_waiting = self.playback.awaited.is_some();
        self.end_wait(WaitEnd::NotDone);
        was_waiting
    }

    /// Stops waiting for a command or else empties the console's line, as Ctrl-C does in a shell.
    /// Returns false if there was neither.
    pub(crate) fn cancel_command(&mut self) -> bool {
        self.is_derived_current = false;
        if !std::mem::take(&mut self.prompt.waiting).is_empty() {
            return true;
        }
        let hanging = self.hanging_command();
        if self.playback.awaited.is_some() {
            self.playback.abandoned = hanging;
            self.end_wait(WaitEnd::NotDone);
            return true;
        }
        if !self.prompt.line.is_empty() {
            self.set_line(String::new());
            return true;
        }
        if hanging.is_none() || hanging == self.playback.abandoned {
            return false;
        }
        self.playback.abandoned = hanging;
        self.notify(ABANDONED);
        true
    }

    /// Returns when the user's latest command was sent, if it has no reply yet.
    fn hanging_command(&self) -> Option<SimTime> {
        let latest = exchanges(self.branch().watched_run()).into_iter().rfind(|it| it.by_user)?;
        (latest.status == CommandStatus::Pending).then_some(latest.at)
    }

    /// Adds wall-clock time to the time spent waiting.
    pub(super) fn count_waiting(&mut self, passed: Dur) {
        if let Some(awaited) = &mut self.playback.awaited {
            awaited.waited += passed;
        }
    }

    /// Returns the current speed. While the user is waiting for a command, it starts at real time
    /// or faster and ramps up, except in a lesson.
    pub(super) fn current_speed(&self) -> Speed {
        let Some(awaited) = &self.playback.awaited else {
            return self.automatic_speed().unwrap_or(Speed::from(SPEEDS[self.speed]));
        };
        if self.lesson.is_some() {
            return Speed::REAL_TIME;
        }
        let overtime = awaited.waited.saturating_sub(NORMAL_SPEED_FOR);
        let doublings = overtime.0.div_ceil(Dur::secs(1).0).min(MAX_SPEED.ilog2().into());
        let chosen = Speed::from(SPEEDS[self.speed.max(REAL_TIME)]);
        let limit = chosen.simulated.max(MAX_SPEED);
        Speed { simulated: (chosen.simulated << doublings).min(limit), ..chosen }
    }
}
