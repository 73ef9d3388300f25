//! The metrics of the operator's commands.

use super::{Metrics, add_count, add_time};
use crate::metric::Metric;
use analysis::{Operation, Operations};
use engine::base::Bytes;
use engine::check::Outcome;
use engine::world::probe::command_writes::keys_of;

pub(super) fn add_operation_metrics(
    metrics: &mut Metrics,
    outcome: &Outcome,
    operations: &Operations,
) {
    if let Some(longest) = operations.longest_slot_move() {
        add_time(metrics, Metric::ReshardTime, longest.span.length(), longest.span.is_over);
    }
    let moved = operations.slot_moves().filter_map(|operation| operation.slots_moved);
    if let Some(slots) = moved.map(u64::from).reduce(|sum, slots| sum + slots) {
        add_count(metrics, Metric::SlotsMoved, slots);
    }
    if operations.unforeseen_failures(outcome).into_iter().any(spoils_trial) {
        add_count(metrics, Metric::CommandFailed, 1);
    }
}

/// Returns false for a read or a write that fails, which only shows an outage once more.
fn spoils_trial(operation: &Operation) -> bool {
    let command = operation.requests.last().map_or(&operation.line, |request| &request.text);
    let words = command.split(' ').map(|word| Bytes::from(word.as_bytes()));
    keys_of(&Vec::from_iter(words)).is_empty()
}
