//! The branches of the run, and the way from one to the next.

use super::Model;
use crate::player::branch::Branch;
use engine::base::{localized, tr};
use engine::world::time_travel::Timeline;

impl Model {
    pub fn branch(&self) -> &Branch {
        self.branches.current()
    }

    pub(super) fn branch_mut(&mut self) -> &mut Branch {
        self.branches.current_mut()
    }

    /// Returns the timeline of each branch. That of the original run comes first.
    pub fn timelines(&self) -> Vec<&Timeline> {
        self.branches.all().iter().map(Branch::current_timeline).collect()
    }

    /// See [`Timeline::limit_checkpoints`].
    pub fn limit_checkpoints(&mut self, bytes: u64) {
        self.branch_mut().current_timeline_mut().limit_checkpoints(bytes);
    }

    /// Returns the name of the current branch, unless it is the latest one.
    pub(crate) fn earlier_branch_name(&self) -> Option<String> {
        if self.branches.index() + 1 == self.branches.all().len() {
            return None;
        }
        let name = self.branch().name();
        Some(if name.is_empty() { tr!("the original run", "原来的运行") } else { name })
    }

    /// Switches to another branch, keeping the current time.
    pub(super) fn switch_to(&mut self, index: usize) {
        let now = self.now();
        self.branches.switch_to(index);
        self.drop_advice();
        self.is_derived_current = false;
        self.seek(now);
    }

    pub(super) fn next_branch(&mut self) {
        match self.branches.all().len() {
            1 => self.notify(localized(
                "There is no other branch yet. Change something first.",
                "还没有别的分支。请先做点改变。",
            )),
            count => self.switch_to((self.branches.index() + 1) % count),
        }
    }
}
