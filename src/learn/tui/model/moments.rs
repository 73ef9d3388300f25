//! Goes to the moments that matter in a run.

use super::Model;
use crate::learn::player::{outline::Outline, run_bar::RunBar, stage::RunMoment};

impl Model {
    pub(super) fn go_to_next_moment(&mut self) {
        let next = self.run_moment().next_moment(&self.outline, self.end());
        self.seek(next.unwrap_or(self.end()));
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
        self.branch().moment(self.lang)
    }
}
