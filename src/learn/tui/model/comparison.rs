//! Shows the run on the screen beside another one, and opens either of them.
//!
//! The player's own run is the clock, and the other run follows it.

use ratatui::crossterm::event::{KeyCode, KeyEvent};

use super::Model;
use crate::player::coach::{ChangedRun, Coach};
use crate::player::comparison::{Comparison, ComparisonFrame, PairedPlayer, Pairing, Subject};
use crate::player::{branches::Branches, outline::Outline, stage::FigureRoom};
use crate::tui::keys::{self, Action};
use engine::base::{Dur, SimTime, localized};
use scenario::Setting;

#[derive(Clone, Copy, Default)]
pub(super) struct WayBack {
    /// Where the user's own run was when the comparison opened.
    time: SimTime,
    /// Whether the run on the screen was opened from a comparison.
    leads_to_comparison: bool,
}

impl PairedPlayer for Model {
    fn parts(&self) -> (&Pairing<Model>, &Branches, &Outline) {
        (&self.pairing, &self.branches, &self.outline)
    }

    fn parts_mut(&mut self) -> (&mut Pairing<Model>, &mut Branches, &mut Coach) {
        (&mut self.pairing, &mut self.branches, &mut self.coach)
    }

    fn hand_over_to(&mut self, next: &mut Model) {
        next.way_back = self.way_back;
        next.navigation = std::mem::take(&mut self.navigation);
        next.history = std::mem::take(&mut self.history);
        next.prompt = std::mem::take(&mut self.prompt);
        next.theme = self.theme;
        next.size = self.size;
        next.speed = self.speed;
        next.is_still = self.is_still;
        while let Some(key) = self.playback.next_key() {
            next.playback.queue_key(key);
        }
        next.is_derived_current = false;
    }
}

impl Model {
    /// Returns the player of a sweep, whose first run is this one.
    pub fn beside(mut self, second: Model, settings: [Setting; 2]) -> Model {
        self.pair_with(second, Subject::Sweep(settings));
        self.compare();
        self
    }

    pub fn is_comparing(&self) -> bool {
        self.pairing.comparison.is_some()
    }

    pub(crate) fn shown_comparison(&self) -> Option<&Comparison> {
        self.pairing.comparison.as_ref()
    }

    /// Whether leaving the comparison leads back to a run that the user came from.
    pub(crate) fn has_run_to_return_to(&self) -> bool {
        !matches!(self.pairing.subject(), Some(Subject::Sweep(_)))
    }

    pub(crate) fn esc_returns_to_comparison(&self) -> bool {
        let is_idle = self.overlay.is_none() && self.prompt.line.is_empty();
        self.way_back.leads_to_comparison && is_idle && !self.has_something_open()
    }

    pub(super) fn compare(&mut self) {
        if self.cue.is_blind {
            self.notify(localized("Here you have to ask the nodes.", "这里只能向节点查询。"));
        } else if self.open_comparison(None) {
            if !std::mem::take(&mut self.way_back.leads_to_comparison) {
                self.way_back.time = self.now();
            }
            self.playback.awaited = None;
            self.drop_advice();
            self.is_derived_current = false;
        } else {
            self.notify(localized(
                "There is nothing to compare yet. Change something first.",
                "还没有可以对比的。请先做点改变。",
            ));
        }
    }

    /// Plays the user's own run beside the same faults after a change.
    pub(super) fn begin_replay(&mut self, ChangedRun { scenario, outline, change }: ChangedRun) {
        let mut replay = Model::of(&scenario, self.seed, self.theme, self.size);
        replay.outline = outline;
        replay.source = Some(scenario.source);
        replay.secrets = self.secrets.clone();
        self.way_back.leads_to_comparison &= self.pairing.has_review();
        self.pair_with(replay, Subject::Review(change));
        self.compare();
        self.seek_relative(0);
        self.playing = true;
    }

    /// The user changes the run on the screen or reviews it again, which outdates a reviewed
    /// change.
    pub(super) fn forget_outdated_comparison(&mut self) {
        if !self.coach.is_replaying() {
            self.end_review();
        }
        self.way_back.leads_to_comparison &= self.pairing.subject().is_some();
    }

    /// Shows the run that the user came from or, in a sweep, the one that was opened last.
    pub(super) fn leave_comparison(&mut self) {
        self.pairing.comparison = None;
        if self.has_run_to_return_to() {
            self.end_review();
            self.seek(self.way_back.time);
        }
        self.way_back.leads_to_comparison = self.pairing.subject().is_some();
    }

    fn open_run(&mut self, place: usize) {
        let now = self.relative(self.now());
        let was_playing = self.playing;
        self.show_run(place);
        self.way_back.leads_to_comparison = true;
        self.seek_relative(now);
        self.playing = was_playing;
    }

    pub(super) fn comparison_key(&mut self, key: KeyEvent) {
        self.note = None;
        let Some(comparison) = self.shown_comparison() else { return };
        let now = self.relative(self.seek_goal());
        let start = comparison.start();
        let latest = comparison.stop().map_or(i64::MAX, |stop| stop.max(now));
        match keys::action(key) {
            Some(Action::Close | Action::Compare) => self.leave_comparison(),
            Some(action @ (Action::Help | Action::Quit | Action::Slower | Action::Faster)) => {
                self.run_shortcut(action);
            }
            None if keys::typed_char(key).is_some_and(|c| !matches!(c, '1' | '2')) => {
                self.leave_comparison();
                self.prompt_key(key);
            }
            _ if !comparison.is_ready() => {}
            Some(Action::PlayPause) if self.playing => self.playing = false,
            Some(Action::PlayPause) => {
                if now >= latest {
                    self.seek_relative(start);
                }
                self.play();
            }
            Some(Action::Proceed) => self.seek_relative(comparison.next_moment(now).unwrap_or(now)),
            Some(Action::PreviousMoment) => {
                self.seek_relative(comparison.previous_moment(now).unwrap_or(now));
            }
            Some(Action::Back) => self.seek_relative((now - comparison.step()).max(start.min(now))),
            Some(Action::Forward) => self.seek_relative((now + comparison.step()).min(latest)),
            Some(Action::Start) => self.seek_relative(start),
            Some(Action::End) => self.seek(self.end()),
            _ if key.code == KeyCode::Char('1') => self.open_run(0),
            _ if key.code == KeyCode::Char('2') => self.open_run(1),
            _ => self.notify(localized(
                "Press 1 or 2 to open a run first.",
                "请先按 1 或 2 打开其中一次运行。",
            )),
        }
    }

    fn seek_relative(&mut self, time: i64) {
        self.seek(self.branch().absolute(time));
    }

    /// Plays at one speed, without the pauses and the slow motion of a single run.
    pub(super) fn tick_comparison(&mut self, passed: Dur) {
        let Some(comparison) = self.shown_comparison().filter(|it| it.is_ready()) else {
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
        let Some((comparison, runs)) = self.compared_mut() else { return };
        if let Err(why) = comparison.work(runs, events) {
            self.leave_comparison();
            self.playing = false;
            self.show_error(&why);
        } else if comparison.is_ready() {
            let shown = comparison.open_at(now);
            let goes_on = comparison.stop().is_none_or(|stop| shown < stop);
            let was_playing = self.playing;
            self.seek_relative(shown);
            self.playing = was_playing && goes_on;
        }
    }

    /// Brings the other run to the time of the clock.
    pub(super) fn align_compared_runs(&mut self) {
        let now = self.relative(self.now());
        if let Some((comparison, runs)) = self.compared_mut() {
            comparison.seek(runs, now);
        }
    }

    pub(crate) fn comparison_frame(&self, room: FigureRoom) -> Option<ComparisonFrame> {
        let (comparison, runs) = self.compared()?;
        Some(comparison.frame(runs, self.relative(self.now()).max(0), room))
    }
}
