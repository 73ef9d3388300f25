//! Shows the run on the screen beside another one, and opens either of them.
//!
//! The player's own run is the clock, and the other run follows it. Two branches share a player,
//! while each run of a sweep or a review has its own.

use ratatui::crossterm::event::{KeyCode, KeyEvent};

use super::Model;
use crate::learn::player::branch::Branch;
use crate::learn::player::coach::ChangedRun;
use crate::learn::player::comparison::{Comparison, ComparisonFrame, Subject};
use crate::learn::player::stage::FigureRoom;
use crate::learn::tui::keys::{self, Action};
use crate::learn::tui::words::localized;
use crate::scenario::vary::Setting;
use engine::base::{Dur, SimTime};

#[derive(Default)]
pub(super) struct ComparisonState {
    /// The comparison on the screen, if any.
    shown: Option<Comparison>,
    /// The other run of a sweep, and then that of a review. The last one is compared.
    counterparts: Vec<Counterpart>,
    /// Where the user's own run was when the comparison opened.
    return_time: SimTime,
    /// Whether the run on the screen was opened from a comparison.
    is_opened_run: bool,
}

struct Counterpart {
    player: Box<Model>,
    subject: Subject,
    /// Whether it is the upper one of the two runs.
    is_first: bool,
}

impl Counterpart {
    fn is_review(&self) -> bool {
        matches!(self.subject, Subject::Review(_))
    }

    fn in_order<T>(is_first: bool, its: T, shown: T) -> [T; 2] {
        if is_first { [its, shown] } else { [shown, its] }
    }
}

impl Model {
    /// Returns the player of a sweep, whose first run is this one.
    pub fn beside(mut self, second: Model, settings: [Setting; 2]) -> Model {
        let subject = Subject::Sweep(settings);
        let counterpart = Counterpart { player: Box::new(second), subject, is_first: false };
        self.comparison.counterparts.push(counterpart);
        self.compare();
        self
    }

    pub fn is_comparing(&self) -> bool {
        self.comparison.shown.is_some()
    }

    pub(crate) fn shown_comparison(&self) -> Option<&Comparison> {
        self.comparison.shown.as_ref()
    }

    /// Whether leaving the comparison leads back to a run that the user came from.
    pub(crate) fn has_run_to_return_to(&self) -> bool {
        self.comparison.counterparts.last().is_none_or(Counterpart::is_review)
    }

    pub(crate) fn esc_returns_to_comparison(&self) -> bool {
        let is_idle = self.overlay.is_none() && self.prompt.line.is_empty();
        self.comparison.is_opened_run && is_idle && !self.has_something_open()
    }

    pub(super) fn compare(&mut self) {
        let comparison = match (self.comparison.counterparts.last(), self.branches.last_two()) {
            _ if self.cue.is_blind => {
                return self
                    .notify(localized("Here you have to ask the nodes.", "这里只能向节点查询。"));
            }
            (Some(other), _) => {
                let outlines =
                    Counterpart::in_order(other.is_first, &other.player.outline, &self.outline);
                Comparison::new(other.subject.clone(), outlines)
            }
            (None, Some(_)) => Comparison::new(Subject::Branches, [&self.outline, &self.outline]),
            (None, None) => {
                return self.notify(localized(
                    "There is nothing to compare yet. Change something first.",
                    "还没有可以对比的。请先做点改变。",
                ));
            }
        };
        if !self.comparison.is_opened_run {
            self.comparison.return_time = self.now();
        }
        self.comparison.is_opened_run = false;
        self.comparison.shown = Some(comparison);
        self.playback.awaited = None;
        self.drop_advice();
        self.derived.invalidate();
    }

    /// Compares the user's own run with the same faults after a change.
    pub(super) fn begin_replay(&mut self, ChangedRun { scenario, outline, change }: ChangedRun) {
        self.end_replay();
        self.comparison.return_time = self.now();
        let mut replay = Model::of(&scenario, self.seed, self.theme, self.size);
        replay.outline = outline;
        replay.source = Some(scenario.source);
        replay.secrets = self.secrets.clone();
        let player = Box::new(self.hand_over_to(replay));
        let subject = Subject::Review(change);
        self.comparison.counterparts.push(Counterpart { player, subject, is_first: true });
        self.comparison.is_opened_run = true;
        self.compare();
    }

    /// Drops the changed run of a review, and returns to the user's own run if that is not shown.
    pub(super) fn end_replay(&mut self) {
        let Some(other) = self.comparison.counterparts.pop_if(|it| it.is_review()) else { return };
        self.comparison.shown = None;
        self.comparison.is_opened_run = false;
        if other.is_first {
            self.hand_over_to(*other.player);
            self.seek(self.comparison.return_time);
        }
    }

    /// The user has changed the run on the screen, so an earlier review of it no longer holds.
    pub(super) fn forget_outdated_comparison(&mut self) {
        if !self.coach.is_replaying() {
            self.end_replay();
        }
        self.comparison.is_opened_run &= !self.comparison.counterparts.is_empty();
    }

    fn leave_comparison(&mut self) {
        if !self.has_run_to_return_to() {
            self.comparison.shown = None;
            self.comparison.is_opened_run = true;
            return;
        }
        self.coach.leave_replay();
        self.end_replay();
        self.comparison.shown = None;
        self.seek(self.comparison.return_time);
    }

    /// Shows the upper run, with index 0, or the lower one in the full player.
    fn open_run(&mut self, index: usize) {
        let now = self.relative(self.now());
        let was_playing = self.playing;
        self.comparison.shown = None;
        self.comparison.is_opened_run = true;
        if let Some(mut other) = self.comparison.counterparts.pop() {
            if other.is_first == (index == 0) {
                *other.player = self.hand_over_to(*other.player);
                other.is_first = !other.is_first;
            }
            match (other.is_review(), index) {
                (true, 0) => self.coach.leave_replay(),
                (true, _) => self.coach.resume_replay(),
                (false, _) => {}
            }
            self.comparison.counterparts.push(other);
        } else if let Some(pair) = self.branches.last_two() {
            self.branches.switch_to(pair[index]);
        }
        self.seek(self.branch().absolute(now));
        self.playing = was_playing;
    }

    /// Puts another run on the screen, and returns the one that was there.
    fn hand_over_to(&mut self, mut next: Model) -> Model {
        next.comparison = std::mem::take(&mut self.comparison);
        // Each run of a sweep has its own coach, whereas a replay continues the user's review.
        let is_sweep = next.coach.is_free_play() && self.coach.is_free_play();
        if !is_sweep {
            next.coach = std::mem::take(&mut self.coach);
        }
        next.navigation = std::mem::take(&mut self.navigation);
        next.history = std::mem::take(&mut self.history);
        next.prompt = std::mem::take(&mut self.prompt);
        next.lang = self.lang;
        next.theme = self.theme;
        next.size = self.size;
        next.speed = self.speed;
        next.is_still = self.is_still;
        while let Some(key) = self.playback.next_key() {
            next.playback.queue_key(key);
        }
        next.derived.invalidate();
        std::mem::replace(self, next)
    }

    pub(super) fn comparison_key(&mut self, key: KeyEvent) {
        let Some(comparison) = &self.comparison.shown else { return };
        self.note = None;
        let now = self.relative(self.seek_goal());
        let (start, end) = (comparison.start(), comparison.end());
        let latest = comparison.stop().map_or(i64::MAX, |stop| stop.max(now));
        match keys::action(key) {
            Some(Action::Close | Action::Compare) => self.leave_comparison(),
            Some(action @ (Action::Help | Action::Quit | Action::Slower | Action::Faster)) => {
                self.run_shortcut(action);
            }
            _ if !comparison.is_ready() => {}
            Some(Action::PlayPause) if self.playing => self.playing = false,
            Some(Action::PlayPause) => {
                if now >= latest {
                    self.seek_both(start);
                }
                self.play();
            }
            Some(Action::Proceed) => self.seek_both(comparison.next_moment(now).unwrap_or(now)),
            Some(Action::PreviousMoment) => {
                self.seek_both(comparison.previous_moment(now).unwrap_or(now));
            }
            Some(Action::Back) => self.seek_both((now - comparison.step()).max(start.min(now))),
            Some(Action::Forward) => self.seek_both((now + comparison.step()).min(latest)),
            Some(Action::Start) => self.seek_both(start),
            Some(Action::End) => self.seek_both(end),
            _ if key.code == KeyCode::Char('1') => self.open_run(0),
            _ if key.code == KeyCode::Char('2') => self.open_run(1),
            _ => self.notify(localized(
                "Press 1 or 2 to open a run. There you can type commands.",
                "按 1 或 2 打开其中一次运行，才能输入命令。",
            )),
        }
    }

    fn seek_both(&mut self, time: i64) {
        self.seek(self.branch().absolute(time));
    }

    /// Plays at one speed, without the pauses and the slow motion of a single run.
    pub(super) fn tick_comparison(&mut self, passed: Dur) {
        let Some(comparison) = self.comparison.shown.as_ref().filter(|it| it.is_ready()) else {
            return;
        };
        let stop = comparison.stop().map(|stop| self.branch().absolute(stop));
        let stop = stop.into_iter().chain(self.hold).filter(|stop| *stop > self.now()).min();
        let to = self.now() + self.playback.simulated(passed, self.current_speed());
        self.seek(stop.map_or(to, |stop| stop.min(to)));
        self.playing = stop.is_none_or(|stop| to < stop);
    }

    pub(super) fn work_on_comparison(&mut self, events: u64) {
        let now = self.relative(self.now());
        let Some((comparison, runs)) = self.comparison_and_runs() else { return };
        if let Err(why) = comparison.work(runs, events) {
            self.leave_comparison();
            self.playing = false;
            self.show_error(&why);
        } else if comparison.is_ready() {
            let shown = comparison.open_at(now);
            let goes_on = comparison.stop().is_none_or(|stop| shown < stop);
            let was_playing = self.playing;
            self.seek_both(shown);
            self.playing = was_playing && goes_on;
        }
    }

    /// Brings the other run to the time of the clock.
    pub(super) fn align_compared_runs(&mut self) {
        let now = self.relative(self.now());
        if let Some((comparison, runs)) = self.comparison_and_runs() {
            comparison.seek(runs, now);
        }
    }

    fn comparison_and_runs(&mut self) -> Option<(&mut Comparison, [&mut Branch; 2])> {
        let comparison = self.comparison.shown.as_mut()?;
        let runs = match self.comparison.counterparts.last_mut() {
            Some(Counterpart { player, is_first, .. }) => {
                Counterpart::in_order(*is_first, player.branch_mut(), self.branches.current_mut())
            }
            None => {
                let pair = self.branches.last_two()?;
                self.branches.pair_mut(pair)
            }
        };
        Some((comparison, runs))
    }

    pub(crate) fn comparison_frame(&self, room: FigureRoom) -> Option<ComparisonFrame> {
        let comparison = self.comparison.shown.as_ref()?;
        let runs = match self.comparison.counterparts.last() {
            Some(other) => {
                Counterpart::in_order(other.is_first, other.player.branch(), self.branch())
            }
            None => self.branches.last_two()?.map(|index| &self.branches.all()[index]),
        };
        Some(comparison.frame(runs, self.relative(self.now()).max(0), room, self.lang))
    }
}
