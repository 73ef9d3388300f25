//! A live view of a run in another process, such as a server. It polls the run and shows its latest
//! state. Polling is suspended while the user is viewing an earlier time, a modified run or a
//! popup.

use ratatui::Frame;

use super::model::{Model, Msg, update};
use super::{session::Screen, theme::Theme, view::view};
use engine::base::Error;
use engine::base::{Dur, tr};

/// Minimum time between two fetches.
const MIN_INTERVAL: Dur = Dur::secs(1);
/// Minimum time between fetches, as a multiple of the time it took to simulate the last fetched
/// run.
const INTERVAL_PER_SIMULATION_TIME: u64 = 10;

/// Fetches the current state of the run. The error is a message for the user.
pub type Fetch = Box<dyn FnMut() -> Result<Model, Error>>;

/// A screen that follows a run in another process.
pub struct Live {
    shown: Model,
    /// A newly fetched run, which replaces `shown` once its simulation has caught up.
    fetched: Option<Box<Model>>,
    fetch: Fetch,
    /// How long `shown` has been on the screen.
    shown_for: Dur,
    simulation_time: Dur,
    has_ended: bool,
}

impl Live {
    /// # Errors
    /// Fails if the first fetch fails.
    pub fn new(mut fetch: Fetch) -> Result<Live, Error> {
        let mut shown = fetch()?;
        shown.go_to_end();
        Ok(Live {
            shown,
            fetched: None,
            fetch,
            shown_for: Dur::ZERO,
            simulation_time: Dur::ZERO,
            has_ended: false,
        })
    }

    fn fetch_if_due(&mut self, passed: Dur) {
        self.shown_for += passed;
        let due = MIN_INTERVAL.max(self.simulation_time * INTERVAL_PER_SIMULATION_TIME);
        if self.has_ended
            || self.fetched.is_some()
            || self.shown_for < due
            || !self.shown.is_at_end()
        {
            return;
        }
        match (self.fetch)() {
            Ok(mut next) => {
                next.go_to_end();
                self.simulation_time = Dur::ZERO;
                self.fetched = Some(Box::new(next));
            }
            Err(why) => {
                self.has_ended = true;
                self.shown.note = Some(tr!("No more updates: {why}", "不再更新：{why}"));
            }
        }
    }

    /// Swaps in the fetched run once it is ready, keeping the view settings. Discards it instead if
    /// the user has since gone back in time or changed the run.
    fn show_fetched(&mut self) {
        let is_ready = |next: &mut Box<Model>| !next.is_waiting();
        if let Some(mut next) = self.fetched.take_if(is_ready)
            && self.shown.is_at_end()
        {
            next.copy_view_from(&self.shown);
            self.shown = *next;
            self.shown_for = Dur::ZERO;
        }
    }
}

impl Screen for Live {
    fn update(&mut self, msg: Msg) {
        match &msg {
            Msg::Tick(passed) => {
                if self.fetched.is_some() {
                    self.simulation_time += *passed;
                }
                self.fetch_if_due(*passed);
            }
            Msg::Work(events) if !self.shown.is_waiting() => {
                if let Some(next) = &mut self.fetched {
                    update(next, Msg::Work(*events));
                    self.show_fetched();
                    return;
                }
            }
            _ => {}
        }
        update(&mut self.shown, msg);
    }

    fn view(&self, frame: &mut Frame<'_>) {
        view(&self.shown, frame);
    }

    fn is_moving(&self) -> bool {
        !self.has_ended
    }

    fn is_working(&self) -> bool {
        self.shown.is_working() || self.fetched.is_some()
    }

    fn has_quit(&self) -> bool {
        self.shown.quit
    }

    fn player(&mut self) -> Option<&mut Model> {
        Some(&mut self.shown)
    }

    fn theme(&self) -> Theme {
        self.shown.theme
    }
}
