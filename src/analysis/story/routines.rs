//! Rolling restarts and repeated steps, which a long story tells as one event at their start.

use std::collections::BTreeSet;

use super::operations::Operation;
use crate::explain::recap::KeyMoment;
use engine::base::{SimTime, tr};
use engine::trace::HostId;
use engine::world::World;
use engine::world::journal::Entry;
use engine::world::plan::Action;
use engine::world::routine::Routine;
use support::grouped;

/// Returns the index of the rolling restart or repeated step that an operation is part of.
pub(super) fn routine_of(w: &World, operation: &Operation) -> Option<usize> {
    let step_of = |node| origin(w, operation.at, node)?.step_index;
    let step = step_of(operation.nodes.first().copied())?;
    let is_long = match w.plan.steps[step].routine? {
        Routine::Rolling(_) => true,
        Routine::Fault(schedule) => schedule.times > 1,
    };
    let is_whole = operation.nodes.iter().all(|&node| step_of(Some(node)) == Some(step));
    (is_long && is_whole).then_some(step)
}

/// Returns the latest fault or command on a node. Without a node, it must begin or end at `at`.
pub(super) fn origin(w: &World, at: SimTime, node: Option<HostId>) -> Option<&Entry> {
    let entries = &w.journal.entries;
    let earlier = &entries[..entries.partition_point(|entry| entry.from <= at)];
    earlier
        .iter()
        .rfind(|it| it.node == node && (node.is_some() || it.from == at || it.until == at))
}

/// Describes the start of the routine that begins with the operation `first`.
pub(super) fn start_of_routine(w: &World, step: usize, first: &Operation) -> KeyMoment {
    let entries = w.journal.entries.iter().filter(|entry| entry.step_index == Some(step));
    let times = BTreeSet::from_iter(entries.map(|entry| entry.from));
    let step = &w.plan.steps[step];
    let text = match (step.routine, &step.action) {
        (Some(Routine::Rolling(_)), Action::Upgrade { .. }) => {
            tr!("a rolling upgrade begins", "滚动升级开始")
        }
        (Some(Routine::Rolling(_)), _) => tr!("a rolling restart begins", "滚动重启开始"),
        _ => {
            let count = grouped(times.len());
            let text =
                tr!("{} (repetition 1 of {count})", "{}（第 1 次，共 {count} 次）", first.text);
            return KeyMoment { at: first.at, text };
        }
    };
    KeyMoment { at: times.first().copied().unwrap_or(first.at), text }
}
