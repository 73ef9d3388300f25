//! Goes to the moments that matter in a run.

use super::{Model, time::SeekGoal};
use crate::player::{
    outline::Outline,
    run_bar::RunBar,
    stage::{RunMoment, look_ahead},
};

impl Model {
    pub(super) fn go_to_next_moment(&mut self) {
        self.seek(self.now());
        self.playback.goal = SeekGoal::NextMoment;
    }

    pub(super) fn find_next_moment(&mut self, events: u64) {
        let end = self.end();
        match self.run_moment().next_moment(&self.outline, end) {
            Some(moment) => self.playback.goal = SeekGoal::At(moment),
            None => look_ahead(self.branch_mut().current_timeline_mut(), end, events),
        }
    }

    /// Whether a scenario has been played to its end, and has nothing more to ask.
    pub(crate) fn has_ended(&self) -> bool {
        self.now() >= self.end() && self.outline.next_pause(self.timeline(), self.now()).is_none()
    }

    pub(super) fn go_to_previous_moment(&mut self) {
        let previous = self.run_moment().previous_moment(&self.outline);
        self.seek(previous);
    }

    pub(crate) fn run_bar(&self) -> RunBar {
        self.run_moment().run_bar(&self.outline, self.end())
    }

    pub(crate) fn outline(&self) -> &Outline {
        &self.outline
    }

    pub(crate) fn run_moment(&self) -> RunMoment<'_> {
        self.branch().moment()
    }
}
