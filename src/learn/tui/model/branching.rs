//! Starts branches of the run, and switches between them.

use super::{Accounts, Model};
use crate::learn::player::branches;
use crate::learn::tui::words::{self, localized};
use engine::world::time_travel::Timeline;

/// A branch of the run.
#[derive(Default)]
pub struct Future {
    /// The branch name, which is empty for the original run.
    pub name: String,
    /// The branch's timeline. `None` for the current branch, whose timeline is held by the model.
    pub timeline: Option<Timeline>,
    /// The branch's write counts, outages and takeovers. `None` for the current branch, whose
    /// figures are held by the model.
    pub(super) accounts: Option<Accounts>,
}

impl Model {
    /// Returns the display name of branch `i`.
    pub fn future_name(&self, i: usize) -> &str {
        match self.futures[i].name.as_str() {
            "" => self.say(words::AS_WRITTEN),
            name => name,
        }
    }

    /// Starts a new branch at the current time, leaving the existing one unchanged.
    pub(super) fn fork(&mut self, name: String) {
        let accounts = std::mem::replace(&mut self.accounts, Accounts::default());
        let parent = self.future;
        let former = &mut self.futures[parent];
        former.timeline = Some(self.timeline.clone());
        former.accounts = Some(accounts);
        let branch = Future { name, timeline: None, accounts: None };
        let dropped = branches::add(&mut self.futures, &mut self.future, branch);
        let has_parent_moved = dropped.is_some_and(|dropped| dropped < parent);
        self.other = Some(if has_parent_moved { parent - 1 } else { parent });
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
        let former = &mut self.futures[self.future];
        former.timeline = Some(std::mem::replace(&mut self.timeline, timeline));
        former.accounts = Some(std::mem::replace(&mut self.accounts, accounts));
        self.other = Some(self.future);
        self.future = i;
        self.drop_advice();
        self.reset_derived();
        self.seek(now);
    }

    pub(super) fn next_future(&mut self) {
        self.switch_to((self.future + 1) % self.futures.len());
    }
}
