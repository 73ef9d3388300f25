//! The branches of a run. When the user changes a run, it continues as a new branch, and the
//! unmodified run is kept.

use super::branch::Branch;
use engine::base::SimTime;
use engine::world::{plan::Action, time_travel::Timeline};
use scenario::steps;

/// From this number of branches on, a new one replaces one that has no actions of its own.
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
        if self.all.len() >= MAX_BRANCHES
            && let Some(index) = (1..self.all.len()).find(|&index| self.is_redundant(index))
        {
            self.remove(index);
        }
        let mut branch = self.current().fork(t);
        branch.parent = Some(self.current);
        self.all.push(branch);
        self.switch_to(self.all.len() - 1);
    }

    /// Returns whether a branch is neither current nor named, and a later one has all its actions.
    fn is_redundant(&self, index: usize) -> bool {
        let branch = &self.all[index];
        let mut later = self.all[index + 1..].iter();
        index != self.current
            && branch.name.is_none()
            && later.any(|other| other.actions().starts_with(branch.actions()))
    }

    fn remove(&mut self, dropped: usize) {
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

    /// Pauses n1 at each of these times, and returns the times of each branch's actions.
    fn pause_at(seconds: impl Iterator<Item = u64>) -> Vec<Vec<u64>> {
        let text = "title = 't'\n[replication]\nreplicas = 1";
        let plan = scenario::parse("t", text, "".as_ref()).expect("a scenario").plan;
        let mut branches = Branches::new(Branch::new(&plan, 1));
        for second in seconds {
            let t = SimTime(second * 1_000_000);
            branches.current_mut().seek(SimTime(t.0 + 1000));
            branches.act(t, vec![Action::Pause { node: "n1".into() }]);
        }
        let times = |it: &Branch| it.actions().iter().map(|(at, _)| at.0 / 1_000_000).collect();
        branches.all().iter().map(times).collect()
    }

    #[test]
    fn drops_only_branches_whose_actions_another_one_has() {
        let forwards = pause_at(11..=22);
        assert_eq!(forwards.len(), MAX_BRANCHES);
        assert!(forwards[0].is_empty() && forwards[1] == [11, 12, 13, 14, 15], "{forwards:?}");
        assert_eq!(pause_at((11..=22).rev()).concat(), Vec::from_iter((11..=22).rev()));
    }
}
