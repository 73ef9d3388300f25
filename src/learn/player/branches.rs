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

    /// Returns two different branches.
    pub fn pair_mut(&mut self, indices: [usize; 2]) -> [&mut Branch; 2] {
        self.all.get_disjoint_mut(indices).expect("two branches")
    }

    /// Makes a branch current, or the last one if there are fewer.
    pub fn switch_to(&mut self, index: usize) {
        let index = index.min(self.all.len() - 1);
        if index != self.current {
            self.previous = Some(self.current);
            self.current = index;
        }
    }

    /// Applies actions at time `t`, in a new branch if one is needed.
    pub fn act(&mut self, t: SimTime, actions: Vec<Action>) {
        if needs_new_branch(self.current().timeline(), t, &actions) {
            self.fork(t);
        }
        self.current_mut().act(t, actions);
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
        for branch in &mut self.all {
            branch.parent = branch.parent.filter(|&parent| parent != dropped).map(moved);
        }
        self.current = moved(self.current);
    }
}

/// Returns whether applying `actions` at `now` requires a new branch. This is the case if they are
/// the first to change the run, if the run has already been simulated past `now`, or if later
/// actions would be lost.
fn needs_new_branch(timeline: &Timeline, now: SimTime, actions: &[Action]) -> bool {
    let before = timeline.actions();
    let is_first = !before.iter().any(|(_, action)| steps::changes(action));
    let changes = actions.iter().any(steps::changes) && (is_first || timeline.known_to() > now);
    changes || before.last().is_some_and(|(at, _)| *at > now)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drops_the_oldest_branch_but_never_the_original_run_or_the_current_one() {
        let text = "title = 't'\n[replication]\nreplicas = 1";
        let plan = crate::scenario::parse("t", text, "".as_ref()).expect("a scenario").plan;
        let mut branches = Branches::new(Branch::new(&plan, 1));
        let fork = |branches: &mut Branches, at: u64| branches.fork(SimTime(at));
        let forked_at = |branches: &Branches, index: usize| branches.all()[index].forked_at;
        for at in 1..=MAX_BRANCHES as u64 {
            fork(&mut branches, at);
        }
        assert_eq!((forked_at(&branches, 0), forked_at(&branches, 1)), (None, Some(SimTime(2))));
        assert_eq!(branches.all()[1].parent, None);

        branches.switch_to(1);
        fork(&mut branches, 99);
        assert_eq!(forked_at(&branches, 1), Some(SimTime(2)));
        assert_eq!(forked_at(&branches, 2), Some(SimTime(4)));
        assert_eq!(branches.current().parent, Some(1));
        assert_eq!(branches.last_two(), Some([1, MAX_BRANCHES - 1]));
    }
}
