//! Waits for slow commands. If the run is paused, it plays until the command finishes and then
//! pauses again.

use ratatui::crossterm::event::{KeyCode, KeyEvent};

use super::{Model, REAL_TIME, SPEEDS, time::Goal};
use crate::base::{Dur, Id, SimTime};
use crate::trace::{Event, Fact, HostId, sentinel::Kind};
use crate::tui::text::about;
use crate::tui::words::{Localized, localized};
use crate::world::{plan::Action, probe::view::Process};

/// If a command finishes within this simulated time, its result is shown immediately. Otherwise,
/// the run plays until it has finished.
const MOMENT: Dur = Dur::ms(100);
/// Maximum simulated time to wait for a command.
const MAX_WAIT: Dur = Dur::secs(120);
/// How often to check whether the command has finished.
const STEP: Dur = Dur::ms(1);
/// How long (wall-clock) playback runs at normal speed. After that, the speed doubles every second,
/// up to `FASTEST` times real time.
const NORMAL_SPEED_FOR: Dur = Dur::secs(2);
const FASTEST: u64 = 64;

const WAITS: Localized = localized(
    "Time runs until the command is done, at most {0} s. Any key stops it.",
    "时间会一直走到命令完成，最多 {0} s。按任意键停下。",
);
const STANDS: Localized = localized(
    "The clock is paused, and this command needs time to run. Press Esc, then Space.",
    "时钟已暂停，而这条命令需要时间才能完成。请按 Esc，再按空格。",
);
const DONE: Localized = localized("Done after {0}.", "{0} 后完成。");
const NOT_DONE: Localized =
    localized("Not done after {0}. Press Space to continue.", "{0} 后仍未完成。按空格继续。");

/// A command whose result the user is waiting for. Time keeps running until it finishes, even if
/// playback is paused.
#[derive(Clone, Debug)]
pub(super) struct Awaited {
    at: SimTime,
    action: Action,
    /// Wall-clock time that the user has spent waiting for the command.
    watched: Dur,
    /// Number of events and replies at the last check.
    seen: (usize, usize),
}

impl Model {
    /// Advances time until the last command finishes, unless the run is already playing. A paused
    /// lesson stays paused, because the learner may need to take another action at the same
    /// simulation time.
    pub(super) fn wait_for_answer(&mut self) {
        let Some((at, action)) = self.timeline.actions().last().cloned() else { return };
        if self.lesson.is_some() && !self.playback.held {
            if at == self.now() && !self.playing && self.is_pending(at, &action) {
                self.notify(STANDS, &[]);
            }
            return;
        }
        // If the run was only paused by a menu, it resumes by itself.
        let runs = self.playing || self.playback.held && !self.overlay.pauses_run();
        if at == self.now() && !runs && self.is_pending(at, &action) {
            self.awaited = Some(Awaited { at, action, watched: Dur::ZERO, seen: (0, 0) });
            self.goal = Goal::At(at + MOMENT);
        }
    }

    /// Runs the simulation until the awaited command finishes or `t` is reached, processing at most
    /// about `events` events.
    pub(super) fn go_to_answer(&mut self, t: SimTime, events: u64) {
        let begun = self.timeline.world().dispatched();
        while self.timeline.world().dispatched() - begun < events {
            let next = (self.now() + STEP).min(t);
            if !self.timeline.approach(next, events) {
                return;
            }
            if !self.is_unanswered() {
                return self.end_wait(DONE);
            }
            if next == t {
                self.goal = Goal::Nothing;
                return self.show_waiting();
            }
        }
    }

    /// Starts playback once the command has taken longer than [`MOMENT`].
    fn show_waiting(&mut self) {
        let Some(awaited) = &self.awaited else { return };
        if self.now() >= awaited.at + MAX_WAIT {
            return self.end_wait(NOT_DONE);
        }
        if !self.playing {
            self.playing = true;
            self.notify(WAITS, &[&(MAX_WAIT.0 / 1_000_000)]);
        }
    }

    fn end_wait(&mut self, said: Localized) {
        let Some(awaited) = self.awaited.take() else { return };
        self.goal = Goal::Nothing;
        // No message is needed if the command finished before playback started.
        if std::mem::take(&mut self.playing) {
            self.notify(said, &[&about(self.now().since(awaited.at))]);
        }
    }

    /// Stops waiting for a command to finish. Returns true if the key was consumed.
    pub(super) fn interrupt_wait(&mut self, key: KeyEvent) -> bool {
        let waits = self.awaited.is_some();
        self.end_wait(NOT_DONE);
        waits && matches!(key.code, KeyCode::Esc | KeyCode::Char(' ') | KeyCode::Enter)
    }

    /// Adds wall-clock time to the time spent waiting.
    pub(super) fn count_waiting(&mut self, passed: Dur) {
        if let Some(awaited) = &mut self.awaited {
            awaited.watched += passed;
        }
    }

    /// Returns whether the speed is chosen automatically, which is the case if the player has a
    /// cluster picture and the user has not selected another speed.
    pub(super) fn has_automatic_speed(&self) -> bool {
        self.picture.is_some() && self.speed == REAL_TIME
    }

    /// Returns the speed relative to real time, as (numerator, denominator). While the user is
    /// waiting for a command, it starts at real time or faster and ramps up.
    pub(super) fn pace(&self) -> (u64, u64) {
        let Some(awaited) = &self.awaited else {
            return if self.has_automatic_speed() { self.automatic } else { SPEEDS[self.speed] };
        };
        let doublings =
            awaited.watched.0.saturating_sub(NORMAL_SPEED_FOR.0).div_ceil(1_000_000).min(6);
        let (mul, div) = SPEEDS[self.speed.max(REAL_TIME)];
        ((mul << doublings).min(mul.max(FASTEST)), div)
    }

    /// Returns whether the command is still running. Only rechecks if there are new events or
    /// replies.
    fn is_unanswered(&mut self) -> bool {
        let Some(awaited) = &mut self.awaited else { return false };
        let seen = (self.timeline.record().len(), self.timeline.world().replies.len());
        if std::mem::replace(&mut awaited.seen, seen) == seen {
            return true;
        }
        let (at, action) = (awaited.at, awaited.action.clone());
        self.is_pending(at, &action)
    }

    /// Returns whether a command may still get a reply, or has started a failover that is still in
    /// progress.
    fn is_pending(&self, at: SimTime, action: &Action) -> bool {
        let record = self.record();
        let since = &record[record.partition_point(|e| e.at < at)..];
        match action {
            Action::RedisCli { .. } => {
                let tool =
                    since.iter().find(|e| e.at == at && matches!(e.fact, Fact::ToolStarted { .. }));
                let ended = |host| {
                    since.iter().any(|e| e.host == host && matches!(e.fact, Fact::ToolEnded { .. }))
                };
                tool.is_some_and(|e| !ended(e.host))
            }
            Action::Command { node, .. } => {
                let nodes = &self.timeline.world().plan.nodes;
                let host = nodes.iter().position(|n| n.name == *node).map(HostId::new);
                host.is_some_and(|host| {
                    self.is_working_on_command(host, since.iter().filter(|e| e.host == host))
                })
            }
            _ => false,
        }
    }

    /// Returns whether a node is still working on a command. `events` holds the node's events since
    /// the command was sent.
    fn is_working_on_command<'a>(
        &self,
        host: HostId,
        events: impl Iterator<Item = &'a Event>,
    ) -> bool {
        // Paused and stopped nodes don't reply.
        if !matches!(self.timeline.world().process(host), Process::Up | Process::Busy) {
            return false;
        }
        let mut is_open = false;
        for (i, e) in events.enumerate() {
            match &e.fact {
                Fact::Command { reply, .. } if i == 0 => is_open = reply.is_empty(),
                Fact::Killed | Fact::Crashed | Fact::Exited { .. } => return false,
                Fact::ManualAccepted { .. } | Fact::FailoverRequested { .. } => is_open = true,
                Fact::Promoted { .. }
                | Fact::ManualTimedOut
                | Fact::FailoverAborted { .. }
                | Fact::PartialResync { .. }
                | Fact::FullResync { .. } => is_open = false,
                Fact::Sentinel(e) => match e.event {
                    Kind::TryFailover => is_open = true,
                    Kind::Switch
                    | Kind::ConfigUpdate
                    | Kind::AbortNotElected
                    | Kind::AbortNoGoodSlave
                    | Kind::AbortSlaveTimeout
                    | Kind::AbortMasterTimeout => is_open = false,
                    _ => {}
                },
                _ => {}
            }
        }
        is_open
    }
}
