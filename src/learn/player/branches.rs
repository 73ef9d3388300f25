//! The branches of a run. When the user changes a run, it continues as a new branch, and the
//! unmodified run is kept.

use super::branch::Branch;
use crate::scenario::console::steps;
use engine::base::SimTime;
use engine::world::{plan::Action, time_travel::Timeline};

/// Maximum number of branches, including the original run.
const MAX_BRANCHES: usize = 9;

pub(crate) struct Branches {
    /// The original run comes first.
    all: Vec<Branch>,
    current: usize,
    /// The branch that was shown before the current one.
    previous: Option<usize>,
}

impl Branches {
    pub fn new(original: Branch) -> Branches {
        Branches { all: vec![original], current: 0, previous: None }
    }

    pub fn all(&self) -> &[Branch] {
        &self.all
    }

    pub fn all_mut(&mut self) -> &mut [Branch] {
        &mut self.all
    }

    /// Returns the index of the current branch.
    pub fn index(&self) -> usize {
        self.current
    }

    pub fn current(&self) -> &Branch {
        &self.all[self.current]
    }

    pub fn current_mut(&mut self) -> &mut Branch {
        &mut self.all[self.current]
    }

    /// Returns the indices of the current branch and of the one shown before, the older first.
    pub fn last_two(&self) -> Option<[usize; 2]> {
        let previous = self.previous?;
        Some([previous.min(self.current), previous.max(self.current)])
    }

    /// Makes a branch current, or the last one if there are fewer.
    pub fn switch_to(&mut self, index: usize) {
        let index = index.min(self.all.len() - 1);
        if index != self.current {
            self.previous = Some(self.current);
            self.current = index;
        }
    }

    /// Applies actions at time `t`, in a new branch if one is needed. Returns whether it was.
    pub fn act(&mut self, t: SimTime, actions: Vec<Action>) -> bool {
        let forks = needs_new_branch(self.current().timeline(), t, &actions);
        if forks {
            self.fork(t);
        }
        self.current_mut().act(t, actions);
        forks
    }

    fn fork(&mut self, t: SimTime) {
        if self.all.len() >= MAX_BRANCHES {
            self.drop_oldest();
        }
        let mut branch = self.current().fork(t);
        branch.parent = Some(self.current);
        self.all.push(branch);
        self.switch_to(self.all.len() - 1);
    }

    /// Drops the oldest branch other than the original run and the current one.
    fn drop_oldest(&mut self) {
        let dropped = if self.current == 1 { 2 } else { 1 };
        self.all.remove(dropped);
        let moved = |index: usize| if index > dropped { index - 1 } else { index };
        self.current = moved(self.current);
        for branch in &mut self.all {
            branch.parent = branch.parent.filter(|&parent| parent != dropped).map(moved);
        }
    }
}

/// Returns whether applying `actions` at `now` requires a new branch. This is the case if they are
/// the first to change the run, if the run has already been simulated past `now`, or if later
/// actions would be lost.
pub(crate) fn needs_new_branch(timeline: &Timeline, now: SimTime, actions: &[Action]) -> bool {
    let before = timeline.actions();
    let is_first = !before.iter().any(|(_, action)| steps::changes(action));
    let changes = actions.iter().any(steps::changes) && (is_first || timeline.known_to() > now);
    changes || before.last().is_some_and(|(at, _)| *at > now)
}

/// Adds a branch and makes it current. At the branch limit, evicts the oldest branch other than the
/// original run and the current branch, and returns the evicted branch's index.
pub(crate) fn add<B>(all: &mut Vec<B>, current: &mut usize, branch: B) -> Option<usize> {
    let mut dropped = None;
    if all.len() >= MAX_BRANCHES {
        let oldest = (1..all.len()).find(|i| i != current).unwrap_or(1);
        all.remove(oldest);
        dropped = Some(oldest);
    }
    all.push(branch);
    *current = all.len() - 1;
    dropped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drops_the_oldest_branch_but_never_the_original_run() {
        let mut all = vec![0];
        let mut current = 0;
        for i in 1..MAX_BRANCHES {
            assert_eq!(add(&mut all, &mut current, i), None);
        }
        assert_eq!(add(&mut all, &mut current, 99), Some(1));
        current = 1;
        assert_eq!(add(&mut all, &mut current, 100), Some(2), "the current branch stays");
        assert_eq!((all[0], all[1], current), (0, 2, MAX_BRANCHES - 1));
    }
}
