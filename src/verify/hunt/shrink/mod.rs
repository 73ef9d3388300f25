//! Shrinks a scenario to a minimal one that violates the same invariants in the same way. Removes
//! steps (delta debugging), clients and nodes, moves steps earlier, rounds their times, and
//! shortens the run. All candidates run with the same seed and in a fixed order, so the result is
//! reproducible.
//!
//! Zeller, Hildebrandt: Simplifying and isolating failure-inducing input, IEEE TSE 28 (2002),
//! section 3.

mod topology;

use std::{ops::Range, sync::Arc};

use super::{catch_panic, run, signature::signatures_of};
use engine::base::Dur;
use engine::check::Invariant;
use engine::world::plan::{Action, Plan, Step};
use scenario::Scenario;
use topology::{Reduction, drop_last, drop_mentions, reduce_topology};

/// Maximum number of runs to spend on shrinking a scenario.
pub const MOST_RUNS: u64 = 3000;
/// The limit on runs for real programs, whose runs take a hundred times as long.
const MAX_REAL_RUNS: u64 = 60;

/// The units to which times are rounded.
const SECOND: Dur = Dur::secs(1);
const TENTH: Dur = Dur::ms(100);
/// The gaps that are tried between two steps: first whole seconds, then fractions.
const GAPS_SECS: [u64; 6] = [0, 1, 2, 5, 10, 15];
const GAPS_MS: [u64; 3] = [100, 200, 500];
/// The times that are tried between the last step and the end of the run.
const TAILS_SECS: [u64; 6] = [5, 10, 20, 30, 45, 60];

struct Shrinker<'a> {
    /// Returns whether a candidate still shows what has to be preserved.
    is_kept: &'a dyn Fn(&Scenario) -> bool,
    best: Scenario,
    runs: u64,
    /// Called after each run. The search stops if it returns false.
    on_progress: &'a dyn Fn(&Scenario, u64) -> bool,
    stopped: bool,
}

/// Returns the smallest scenario found that violates all `targets`, and the number of runs. `go_on`
/// is called after each run with the best scenario so far and the number of runs. The search stops
/// if it returns false.
pub fn shrink(
    scenario: &Scenario,
    targets: &[&'static Invariant],
    go_on: &dyn Fn(&Scenario, u64) -> bool,
) -> (Scenario, u64) {
    let mut best = scenario.clone();
    best.script.breaks = targets.to_vec();
    let wanted = signatures_of(&run(&best).invariants, targets);
    if wanted.len() < targets.len() {
        return (scenario.clone(), 0);
    }
    let is_kept = |candidate: &Scenario| {
        catch_panic(|| signatures_of(&run(candidate).invariants, targets)).as_ref() == Some(&wanted)
    };
    shrink_while(&best, &is_kept, go_on)
}

/// Like [`shrink`], for any property of a scenario.
pub(super) fn shrink_while(
    scenario: &Scenario,
    is_kept: &dyn Fn(&Scenario) -> bool,
    go_on: &dyn Fn(&Scenario, u64) -> bool,
) -> (Scenario, u64) {
    let best = scenario.clone();
    let mut shrinker = Shrinker { is_kept, best, runs: 0, on_progress: go_on, stopped: false };
    shrinker.remove_unrepeatable_steps();
    shrinker.remove_captions();
    // Every later run is cheaper for it.
    shrinker.shorten_run();
    loop {
        let before = shrinker.size();
        shrinker.remove_steps();
        shrinker.remove_triggers();
        shrinker.remove_clients();
        shrinker.remove_nodes();
        shrinker.compress_times();
        shrinker.shorten_run();
        if shrinker.stopped || shrinker.size() >= before {
            return (shrinker.best, shrinker.runs);
        }
    }
}

/// Returns the scenario without injected errors and without network, clock and disk faults, because
/// these are hard to reproduce on real servers.
pub(crate) fn keep_repeatable_steps(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    Arc::make_mut(&mut scenario.plan).steps.retain(|step| {
        !matches!(
            step.action,
            Action::Cut { .. }
                | Action::Heal { .. }
                | Action::Slow { .. }
                | Action::ClockJump { .. }
                | Action::DiskFull { .. }
                | Action::SlowDisk { .. }
                | Action::Error { .. }
        )
    });
    scenario
}

impl Shrinker<'_> {
    fn size(&self) -> ScenarioSize {
        let plan = &self.best.plan;
        ScenarioSize {
            steps: plan.steps.len(),
            nodes: plan.nodes.len(),
            clients: plan.clients.len(),
            end: self.best.script.end,
        }
    }

    /// Applies `change` to a copy of the best scenario, and keeps the copy if it still violates the
    /// invariants. `change` returns false if there is nothing to try.
    fn try_change(&mut self, change: impl FnOnce(&mut Scenario) -> bool) -> bool {
        let most = if self.best.plan.real_program().is_some() { MAX_REAL_RUNS } else { MOST_RUNS };
        if self.stopped || self.runs >= most {
            self.stopped = true;
            return false;
        }
        let mut scenario = self.best.clone();
        if !change(&mut scenario) {
            return false;
        }
        self.runs += 1;
        let breaks = (self.is_kept)(&scenario);
        if breaks {
            self.best = scenario;
        }
        self.stopped |= !(self.on_progress)(&self.best, self.runs);
        breaks
    }

    /// Like [`Shrinker::try_change`], for a change that is always possible.
    fn try_edit(&mut self, edit: impl FnOnce(&mut Scenario)) -> bool {
        self.try_change(|scenario| {
            edit(scenario);
            true
        })
    }

    fn try_plan_edit(&mut self, edit: impl FnOnce(&mut Plan)) -> bool {
        self.try_edit(|scenario| edit(Arc::make_mut(&mut scenario.plan)))
    }

    fn try_on_plan(&mut self, change: impl FnOnce(&mut Plan) -> bool) -> bool {
        self.try_change(|scenario| change(Arc::make_mut(&mut scenario.plan)))
    }

    fn remove_unrepeatable_steps(&mut self) {
        self.try_change(|scenario| {
            let steps = scenario.plan.steps.len();
            *scenario = keep_repeatable_steps(scenario);
            scenario.plan.steps.len() < steps
        });
    }

    /// Drops steps that only show a caption.
    fn remove_captions(&mut self) {
        self.try_on_plan(|plan| {
            let steps = &mut plan.steps;
            let before = steps.len();
            steps.retain(|step| !matches!(step.action, Action::Say { .. }));
            steps.len() < before
        });
    }

    /// Removes steps that the violation does not need, in smaller and smaller groups (the ddmin
    /// algorithm).
    fn remove_steps(&mut self) {
        let mut parts = 2;
        while !self.stopped {
            let n = self.best.plan.steps.len();
            if n == 0 {
                return;
            }
            parts = parts.min(n);
            let size = n.div_ceil(parts);
            let has_dropped = (0..n).step_by(size).any(|from| {
                self.try_plan_edit(|plan| drop_steps(&mut plan.steps, from..from + size))
            });
            if has_dropped {
                parts = (parts - 1).max(2);
            } else if size == 1 {
                return;
            } else {
                parts *= 2;
            }
        }
    }

    /// Removes triggers that the violation does not need.
    fn remove_triggers(&mut self) {
        for k in 0..self.best.plan.steps.len() {
            self.try_on_plan(|plan| plan.steps[k].trigger.take().is_some());
        }
    }

    /// Removes clients that the violation does not need. Keeps the first one, whose lost writes
    /// show the impact.
    fn remove_clients(&mut self) {
        for k in (1..self.best.plan.clients.len()).rev() {
            self.try_plan_edit(|plan| {
                let name = plan.clients.remove(k).name;
                drop_mentions(plan, &name);
            });
        }
    }

    fn remove_nodes(&mut self) {
        while self.try_on_plan(|plan| drop_last(plan, |n| n.sentinel.is_some())) {}
        while self.try_on_plan(|plan| drop_last(plan, |n| !n.start.is_by_itself())) {}
        loop {
            let fewer_replicas =
                self.try_on_plan(|plan| reduce_topology(plan, Reduction::OneReplicaPerShard));
            let fewer_masters = self.try_on_plan(|plan| reduce_topology(plan, Reduction::OneShard));
            if !fewer_replicas && !fewer_masters {
                return;
            }
        }
    }

    /// Moves each step, along with all later ones, closer to the previous step. If the violation no
    /// longer reproduces, just rounds the step's time.
    fn compress_times(&mut self) {
        for k in 0..self.best.plan.steps.len() {
            if !self.move_earlier(k) {
                self.round_time(k);
            }
        }
    }

    fn move_earlier(&mut self, k: usize) -> bool {
        let now = self.best.plan.steps[k].at;
        let before = k.checked_sub(1).map_or(Dur::ZERO, |j| self.best.plan.steps[j].at);
        let after = GAPS_SECS.map(|secs| round_up(before, SECOND) + Dur::secs(secs));
        let near = GAPS_MS.map(|ms| round_up(before, TENTH) + Dur::ms(ms));
        for at in after.into_iter().chain(near) {
            // Shift the later steps by the same amount.
            if (before..now).contains(&at)
                && self.try_edit(|scenario| shift_earlier(scenario, k, now.0 - at.0))
            {
                return true;
            }
        }
        false
    }

    fn round_time(&mut self, k: usize) {
        let now = self.best.plan.steps[k].at;
        let next = self.best.plan.steps.get(k + 1).map_or(Dur::MAX, |step| step.at);
        for at in [round_up(now, SECOND), round_up(now, TENTH)] {
            if at != now && at <= next && self.try_plan_edit(|plan| plan.steps[k].at = at) {
                return;
            }
        }
    }

    fn shorten_run(&mut self) {
        let last = self.best.plan.steps.iter().map(|step| step.at).max().unwrap_or_default();
        for tail in TAILS_SECS {
            let end = round_up(last, SECOND) + Dur::secs(tail);
            if end >= self.best.script.end || self.try_edit(|scenario| scenario.script.end = end) {
                return;
            }
        }
    }
}

fn round_up(time: Dur, unit: Dur) -> Dur {
    Dur(time.0.div_ceil(unit.0) * unit.0)
}

/// The quantities to minimise, most important first.
#[derive(PartialEq, PartialOrd)]
struct ScenarioSize {
    steps: usize,
    nodes: usize,
    clients: usize,
    end: Dur,
}

/// Drops a range of steps, along with any faults that they undo and any steps that only undo
/// dropped faults.
fn drop_steps(steps: &mut Vec<Step>, dropped: Range<usize>) {
    let undone_by: Vec<Option<usize>> = (0..steps.len()).map(|i| undoing_step(steps, i)).collect();
    let is_dropped =
        |i: usize| dropped.contains(&i) || undone_by[i].is_some_and(|undo| dropped.contains(&undo));
    let is_kept = |index: usize| {
        let faults = Vec::from_iter((0..index).filter(|&fault| undone_by[fault] == Some(index)));
        let is_orphaned = !faults.is_empty() && faults.into_iter().all(is_dropped);
        !is_dropped(index) && !is_orphaned
    };
    *steps =
        steps.drain(..).enumerate().filter(|(i, _)| is_kept(*i)).map(|(_, step)| step).collect();
}

/// Returns the index of the first later step that undoes a step.
fn undoing_step(steps: &[Step], fault: usize) -> Option<usize> {
    (fault + 1..steps.len()).find(|&i| is_undone_by(&steps[fault].action, &steps[i].action))
}

/// Returns whether `undo` reverses `fault`.
fn is_undone_by(fault: &Action, undo: &Action) -> bool {
    match (fault, undo) {
        (Action::Cut { from, to, .. }, Action::Heal { from: healed_from, to: healed_to }) => {
            covers(healed_from, from) && covers(healed_to, to)
        }
        (
            Action::Slow { from, to, extra },
            Action::Slow { from: ended_from, to: ended_to, extra: Dur::ZERO },
        ) => *extra > Dur::ZERO && covers(ended_from, from) && covers(ended_to, to),
        (Action::Kill { node } | Action::Crash { node } | Action::Terminate { node }, _) => {
            matches!(undo, Action::Start { node: other, .. } if other == node)
        }
        (Action::Pause { node }, Action::Resume { node: other }) => node == other,
        (Action::DiskFull { node, full: true }, Action::DiskFull { node: other, full: false }) => {
            node == other
        }
        (Action::SlowDisk { node, extra }, Action::SlowDisk { node: other, extra: Dur::ZERO }) => {
            *extra > Dur::ZERO && node == other
        }
        (Action::Error { node, error, .. }, Action::Error { node: other, error: None, .. }) => {
            error.is_some() && node == other
        }
        (Action::Command { node, words }, Action::Command { node: other, words: later }) => {
            let forgets = has_subcommand(words, "FORGET") || has_subcommand(words, "RESET");
            node == other && forgets && has_subcommand(later, "MEET")
        }
        _ => false,
    }
}

/// Returns whether a step for a `group` of hosts applies to all of these. An empty group means all.
fn covers(group: &[String], hosts: &[String]) -> bool {
    group.is_empty() || hosts.iter().all(|host| group.contains(host))
}

fn has_subcommand(words: &[String], name: &str) -> bool {
    words.get(1).is_some_and(|word| word.eq_ignore_ascii_case(name))
}

/// Moves step `k`, all later steps and the end of the run earlier by `by` microseconds.
fn shift_earlier(scenario: &mut Scenario, k: usize, by: u64) {
    for step in &mut Arc::make_mut(&mut scenario.plan).steps[k..] {
        step.at.0 -= by;
    }
    scenario.script.end.0 = scenario.script.end.0.saturating_sub(by);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_is_dropped_together_with_its_undo() {
        let command = |line: &str| Action::Command {
            node: "n1".into(),
            words: line.split(' ').map(Into::into).collect(),
        };
        let disk = |full| Action::DiskFull { node: "n1".into(), full };
        for (fault, undo) in [
            (command("CLUSTER FORGET {n4.id}"), command("CLUSTER MEET 127.0.0.1 7003")),
            (command("CLUSTER RESET HARD"), command("CLUSTER MEET 127.0.0.1 7003")),
            (disk(true), disk(false)),
        ] {
            for dropped in [0..1, 2..3] {
                let actions = [fault.clone(), command("PING"), undo.clone()];
                let mut steps = actions.map(|action| Step::new(Dur::ZERO, action)).to_vec();
                drop_steps(&mut steps, dropped);
                assert!(steps.len() == 1 && steps[0].action == command("PING"), "{steps:?}");
            }
        }
    }

    #[test]
    fn a_routine_is_dropped_together_with_its_template() {
        let text = "title = 't'\ncluster = {}\nstep = [\
            { at = '1s', do.slow = { from = 'replica of n1', extra = '1s' }, for = '3s' },\
            { at = '2s', do.kill = 'n2' }]";
        let scenario = scenario::parse("t", text, "".as_ref()).expect("a scenario");
        let mut steps = scenario.plan.steps.clone();
        drop_steps(&mut steps, 1..2);
        assert_eq!(steps.len(), 1, "{steps:?}");
        assert_eq!(keep_repeatable_steps(&scenario).plan.steps.len(), 1);
    }
}
