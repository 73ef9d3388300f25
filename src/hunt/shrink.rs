//! Shrinks a scenario to a minimal one that violates the same invariants in the same way. Removes
//! steps (delta debugging), clients and nodes, moves steps earlier, rounds their times, and
//! shortens the run. All candidates run with the same seed and in a fixed order, so the result is
//! reproducible.
//!
//! Zeller, Hildebrandt: Simplifying and isolating failure-inducing input, IEEE TSE 28 (2002),
//! section 3.

use std::{ops::Range, sync::Arc};

use crate::base::Dur;
use crate::check::Invariant;
use crate::redis::tools::clients::ClientSpec;
use crate::scenario::Scenario;
use crate::world::plan::{Action, Formation, Plan, Step};
use crate::world::trigger::Trigger;

use super::{catch_panic, run, signatures};

/// Maximum number of runs to spend on shrinking a scenario.
pub const MOST_RUNS: u64 = 3000;
/// The limit on runs for real programs, whose runs take a hundred times as long.
const MAX_REAL_RUNS: u64 = 60;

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
    let wanted = signatures(&run(&best).findings, targets);
    if wanted.len() < targets.len() {
        return (scenario.clone(), 0);
    }
    let is_kept = |candidate: &Scenario| {
        catch_panic(|| signatures(&run(candidate).findings, targets)).as_ref() == Some(&wanted)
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
    shrinker.try_change(|scenario| {
        let steps = scenario.plan.steps.len();
        *scenario = keep_repeatable_steps(scenario);
        scenario.plan.steps.len() < steps
    });
    shrinker.remove_captions();
    // Every later run is cheaper for it.
    shrinker.shorten_run();
    loop {
        let before = shrinker.size();
        shrinker.remove_steps();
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
    /// invariants.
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

    fn plan(scenario: &mut Scenario) -> &mut Plan {
        Arc::make_mut(&mut scenario.plan)
    }

    /// Drops steps that only show a caption.
    fn remove_captions(&mut self) {
        self.try_change(|scenario| {
            let steps = &mut Self::plan(scenario).steps;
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
                self.try_change(|scenario| {
                    drop_steps(&mut Self::plan(scenario).steps, from..from + size);
                    true
                })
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

    /// Removes clients that the violation does not need. Keeps the first one, whose lost writes
    /// show the impact.
    fn remove_clients(&mut self) {
        for k in (1..self.best.plan.clients.len()).rev() {
            self.try_change(|scenario| {
                let name = Self::plan(scenario).clients.remove(k).name;
                rename_nodes(Self::plan(scenario), &|n| (n != name).then(|| n.to_string()))
            });
        }
    }

    fn remove_nodes(&mut self) {
        while self.try_change(|scenario| drop_last(Self::plan(scenario), |n| n.sentinel.is_some()))
        {
        }
        while self
            .try_change(|scenario| drop_last(Self::plan(scenario), |n| !n.start.is_by_itself()))
        {
        }
        loop {
            let fewer_replicas =
                self.try_change(|scenario| reduce_topology(Self::plan(scenario), 0, 1));
            let fewer_masters =
                self.try_change(|scenario| reduce_topology(Self::plan(scenario), 1, 0));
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
        let after = [0, 1, 2, 5, 10, 15].map(|secs| round_up(before, 1_000_000) + Dur::secs(secs));
        let near = [100, 200, 500].map(|ms| round_up(before, 100_000) + Dur::ms(ms));
        for at in after.into_iter().chain(near) {
            // Shift the later steps by the same amount.
            if (before..now).contains(&at)
                && self.try_change(|scenario| shift_earlier(scenario, k, now.0 - at.0))
            {
                return true;
            }
        }
        false
    }

    fn round_time(&mut self, k: usize) {
        let now = self.best.plan.steps[k].at;
        let next = self.best.plan.steps.get(k + 1).map_or(Dur::MAX, |step| step.at);
        for at in [round_up(now, 1_000_000), round_up(now, 100_000)] {
            let set_time = |scenario: &mut Scenario| {
                Self::plan(scenario).steps[k].at = at;
                true
            };
            if at != now && at <= next && self.try_change(set_time) {
                return;
            }
        }
    }

    fn shorten_run(&mut self) {
        let last = self.best.plan.steps.iter().map(|step| step.at).max().unwrap_or_default();
        for tail in [5, 10, 20, 30, 45, 60] {
            let end = round_up(last, 1_000_000) + Dur::secs(tail);
            if end >= self.best.script.end {
                return;
            }
            let done = self.try_change(|scenario| {
                scenario.script.end = end;
                true
            });
            if done {
                return;
            }
        }
    }
}

fn round_up(time: Dur, unit_us: u64) -> Dur {
    Dur(time.0.div_ceil(unit_us) * unit_us)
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
    let undos: Vec<Option<usize>> = (0..steps.len()).map(|i| undoing_step(steps, i)).collect();
    let stays = |i: usize| !dropped.contains(&i) && undos[i].is_none_or(|j| !dropped.contains(&j));
    let has_work = |j: usize| {
        let mut faults = (0..j).filter(|&i| undos[i] == Some(j)).peekable();
        faults.peek().is_none() || faults.any(stays)
    };
    let kept: Vec<bool> = (0..steps.len()).map(|i| stays(i) && has_work(i)).collect();
    let mut kept = kept.into_iter();
    steps.retain(|_| kept.next().unwrap_or(true));
}

/// Returns the index of the first later step that undoes a step.
fn undoing_step(steps: &[Step], fault: usize) -> Option<usize> {
    (fault + 1..steps.len()).find(|&i| is_undone_by(&steps[fault].action, &steps[i].action))
}

/// Returns whether `undo` reverses `fault`.
fn is_undone_by(fault: &Action, undo: &Action) -> bool {
    let covers =
        |all: &[String], names: &[String]| all.is_empty() || names.iter().all(|n| all.contains(n));
    match (fault, undo) {
        (
            Action::Kill { node } | Action::Crash { node } | Action::Terminate { node },
            Action::Start { node: again, .. },
        )
        | (Action::Pause { node }, Action::Resume { node: again }) => node == again,
        (Action::Cut { from, to, .. }, Action::Heal { from: a, to: b }) => {
            covers(a, from) && covers(b, to)
        }
        (Action::Slow { from, to, extra }, Action::Slow { from: a, to: b, extra: Dur::ZERO }) => {
            *extra > Dur::ZERO && covers(a, from) && covers(b, to)
        }
        (Action::DiskFull { node, full: true }, Action::DiskFull { node: again, full: false })
        | (
            Action::SlowDisk { node, extra: Dur(1..) },
            Action::SlowDisk { node: again, extra: Dur::ZERO },
        )
        | (
            Action::Error { node, error: Some(_), .. },
            Action::Error { node: again, error: None, .. },
        ) => node == again,
        (Action::Command { node, words }, Action::Command { node: again, words: later }) => {
            let is = |words: &[String], what: &str| {
                words.get(1).is_some_and(|word| word.eq_ignore_ascii_case(what))
            };
            node == again && (is(words, "FORGET") || is(words, "RESET")) && is(later, "MEET")
        }
        _ => false,
    }
}

/// Moves step `k`, all later steps and the end of the run earlier by `by` microseconds.
fn shift_earlier(scenario: &mut Scenario, k: usize, by: u64) -> bool {
    for step in &mut Arc::make_mut(&mut scenario.plan).steps[k..] {
        step.at.0 -= by;
    }
    scenario.script.end.0 = scenario.script.end.0.saturating_sub(by);
    true
}

/// Drops the last node that satisfies the predicate `is`, along with its steps. Never drops the
/// only remaining sentinel.
fn drop_last(plan: &mut Plan, is: impl Fn(&crate::world::plan::NodeSpec) -> bool) -> bool {
    let Some(k) = plan.nodes.iter().rposition(is) else { return false };
    if plan.nodes[k].sentinel.is_some()
        && plan.nodes.iter().filter(|n| n.sentinel.is_some()).count() == 1
    {
        return false;
    }
    let gone = plan.nodes.remove(k).name;
    rename_nodes(plan, &|name| (name != gone).then(|| name.to_string()))
}

/// Removes `masters` masters, and `replicas` replicas per master. Renumbers the remaining nodes and
/// updates the steps, so that a step aimed at, say, the second master's first replica still targets
/// that replica.
fn reduce_topology(plan: &mut Plan, masters: usize, replicas: usize) -> bool {
    let deployed =
        plan.nodes.iter().filter(|n| n.sentinel.is_none() && n.start.is_by_itself()).count();
    let (old_masters, old_replicas) = match plan.formation {
        Formation::RedisCli { replicas } => (deployed / (replicas as usize + 1), replicas as usize),
        Formation::NodesConf { masters } => {
            (masters as usize, (deployed / (masters as usize).max(1)).max(1) - 1)
        }
        Formation::Replicas | Formation::Sentinel => (1, deployed - 1),
        Formation::None | Formation::Seats(_) => return false,
    };
    let least = if matches!(plan.formation, Formation::RedisCli { .. }) { 3 } else { 1 };
    if old_masters < masters + least || old_replicas < replicas {
        return false;
    }
    let new_masters = old_masters - masters;
    let new_replicas = old_replicas - replicas;
    let place = |k: usize| match k.checked_sub(old_masters) {
        None => (k < new_masters).then_some(k),
        Some(j) => (j % old_masters < new_masters && j / old_masters < new_replicas)
            .then(|| new_masters + j / old_masters * new_masters + j % old_masters),
    };
    let names: Vec<String> = plan.nodes[..deployed].iter().map(|n| n.name.clone()).collect();
    match &mut plan.formation {
        Formation::RedisCli { replicas } => *replicas = new_replicas as u32,
        Formation::NodesConf { masters } => *masters = new_masters as u32,
        _ => {}
    }
    plan.nodes.drain(new_masters * (new_replicas + 1)..deployed);
    rename_nodes(plan, &|name| match names.iter().position(|n| n == name) {
        Some(k) => place(k).map(|k| names[k].clone()),
        None => Some(name.to_string()),
    })
}

/// Renames the nodes in all steps, and drops steps and clients whose node no longer exists. Always
/// returns true, since renaming cannot fail.
fn rename_nodes(plan: &mut Plan, to: &dyn Fn(&str) -> Option<String>) -> bool {
    let steps = std::mem::take(&mut plan.steps);
    let renamed =
        |step: Step| Some(Step { at: step.at, action: rename_in_action(step.action, to)? });
    plan.steps = steps.into_iter().filter_map(renamed).collect();
    let there: Vec<_> = plan.nodes.iter().map(|n| n.addr()).collect();
    plan.clients.retain_mut(|c| match &mut c.spec {
        ClientSpec::Writer { node, .. } | ClientSpec::Prober { node, .. } => there.contains(node),
        ClientSpec::Sentinel(spec) => {
            spec.sentinels.retain(|at| there.contains(at));
            true
        }
        ClientSpec::App(_) | ClientSpec::Outside(_) => true,
    });
    true
}

fn rename_in_action(a: Action, to: &dyn Fn(&str) -> Option<String>) -> Option<Action> {
    let group = |names: Vec<String>| -> Option<Vec<String>> {
        let all: Vec<String> = names.iter().filter_map(|n| to(n)).collect();
        (names.is_empty() || !all.is_empty()).then_some(all)
    };
    if let Some(mut trigger) = Trigger::decode(&a) {
        for name in [&mut trigger.event.on, &mut trigger.event.about].into_iter().flatten() {
            *name = to(name)?;
        }
        return Some(trigger.encode());
    }
    Some(match a {
        Action::Kill { node } => Action::Kill { node: to(&node)? },
        Action::Start { node, wipe } => Action::Start { node: to(&node)?, wipe },
        Action::Terminate { node } => Action::Terminate { node: to(&node)? },
        Action::Crash { node } => Action::Crash { node: to(&node)? },
        Action::Pause { node } => Action::Pause { node: to(&node)? },
        Action::Resume { node } => Action::Resume { node: to(&node)? },
        Action::Cut { from, to: other, both } => {
            Action::Cut { from: group(from)?, to: group(other)?, both }
        }
        Action::Heal { from, to: other } => Action::Heal { from: group(from)?, to: group(other)? },
        Action::Slow { from, to: other, extra } => {
            Action::Slow { from: group(from)?, to: group(other)?, extra }
        }
        Action::ClockJump { node, by_us } => Action::ClockJump { node: to(&node)?, by_us },
        Action::Command { node, words } => {
            Action::Command { node: to(&node)?, words: rename_in_words(words, to)? }
        }
        Action::Busy { node, time } => Action::Busy { node: to(&node)?, time },
        Action::DiskFull { node, full } => Action::DiskFull { node: to(&node)?, full },
        Action::SlowDisk { node, extra } => Action::SlowDisk { node: to(&node)?, extra },
        Action::Error { node, command, error } => {
            Action::Error { node: to(&node)?, command, error }
        }
        Action::Restart { node, wipe } => Action::Restart { node: to(&node)?, wipe },
        Action::Move { node, ip, wipe } => Action::Move { node: to(&node)?, ip, wipe },
        Action::Upgrade { node, version, wipe } => {
            Action::Upgrade { node: to(&node)?, version, wipe }
        }
        Action::RedisCli { words, answers } => {
            Action::RedisCli { words: rename_in_words(words, to)?, answers }
        }
        Action::Copy { from, to } => Action::Copy { from, to },
        Action::Say { text } => Action::Say { text },
    })
}

/// Renames the nodes in placeholders such as `{n1.id}`. `None` if one of them has no new name.
fn rename_in_words(words: Vec<String>, to: &dyn Fn(&str) -> Option<String>) -> Option<Vec<String>> {
    let mut renamed = Vec::new();
    for word in words {
        renamed.push(match word.strip_prefix('{').and_then(|rest| rest.strip_suffix(".id}")) {
            Some(name) => format!("{{{}.id}}", to(name)?),
            None => word,
        });
    }
    Some(renamed)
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
                let mut steps = actions.map(|action| Step { at: Dur::ZERO, action }).to_vec();
                drop_steps(&mut steps, dropped);
                assert!(steps.len() == 1 && steps[0].action == command("PING"), "{steps:?}");
            }
        }
    }
}
