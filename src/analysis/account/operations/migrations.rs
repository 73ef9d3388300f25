//! Which operation has asked for the atomic migration of which slots.

use slot::SlotSet;

/// The slots that operations have asked for, and that have not moved yet, oldest first.
///
/// They outlast a failed operation, because a target can take the slots after its source has died.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Migrations(Vec<Migration>);

#[derive(Clone, Debug, PartialEq, Eq)]
struct Migration {
    operation: usize,
    pending: SlotSet,
}

impl Migrations {
    pub fn add(&mut self, operation: usize, slots: SlotSet) {
        self.0.push(Migration { operation, pending: slots });
    }

    /// Forgets a request that the server has refused.
    pub fn remove(&mut self, operation: usize) {
        self.0.retain(|migration| migration.operation != operation);
    }

    pub fn is_pending(&self, operation: usize) -> bool {
        self.0.iter().any(|migration| migration.operation == operation)
    }

    /// Returns the operations that wait for any of these slots, oldest first.
    pub fn waiting_for(&self, slots: &SlotSet) -> Vec<usize> {
        let overlaps = |it: &&Migration| it.pending.without(slots) != it.pending;
        self.0.iter().filter(overlaps).map(|migration| migration.operation).collect()
    }

    /// Records that these slots have moved.
    pub fn complete(&mut self, slots: &SlotSet) {
        for migration in &mut self.0 {
            migration.pending.remove_all(slots);
        }
        self.0.retain(|migration| !migration.pending.is_empty());
    }
}
