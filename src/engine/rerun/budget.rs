//! Limits the work of reruns.

use super::{Workers, map_with};

/// A rerun may use at least this multiple of the events that it is expected to need.
const HEADROOM: u64 = 2;
/// The number of reruns of unknown size that share the rest of the budget.
const BATCH: usize = 8;

/// The events that reruns may still dispatch.
pub struct Budget<'a> {
    workers: &'a dyn Workers,
    left: u64,
    spent: u64,
}

/// The result of one rerun.
pub(super) struct Spent<T> {
    /// `None` if it was not finished within its share of the budget.
    pub answer: Option<T>,
    pub events: u64,
}

impl<'a> Budget<'a> {
    pub fn new(events: u64, workers: &'a dyn Workers) -> Budget<'a> {
        Budget { workers, left: events, spent: 0 }
    }

    pub fn left(&self) -> u64 {
        self.left
    }

    pub fn spent(&self) -> u64 {
        self.spent
    }

    /// Returns the number of reruns of this size that can still be afforded.
    pub fn affordable(&self, events: u64) -> usize {
        usize::try_from(self.left / (HEADROOM * events.max(1))).unwrap_or(usize::MAX)
    }

    /// Like [`Budget::spend`], if only the `fewest_events` of a rerun are known. The items take
    /// their turns, so that a small budget finishes the first ones instead of cutting off all.
    pub(super) fn spend_in_turn<I: Sync, T: Send + Sync>(
        &mut self,
        items: &[I],
        fewest_events: u64,
        rerun: impl Fn(&I, u64) -> Spent<T> + Sync,
    ) -> Vec<Option<T>> {
        items.chunks(BATCH).flat_map(|batch| self.spend(batch, fewest_events, &rerun)).collect()
    }

    /// Calls `rerun` for as many of the items as the budget allows, in their order. Each call gets
    /// the same limit, which is fixed beforehand, so the order of the threads does not matter.
    pub(super) fn spend<I: Sync, T: Send + Sync>(
        &mut self,
        items: &[I],
        expected_events: u64,
        rerun: impl Fn(&I, u64) -> Spent<T> + Sync,
    ) -> Vec<Option<T>> {
        let count = items.len().min(self.affordable(expected_events));
        let limit = self.left / count.max(1) as u64;
        let mut answers = Vec::new();
        match map_with(self.workers, &items[..count], |item| rerun(item, limit)) {
            Some(results) => {
                for Spent { answer, events } in results {
                    self.left = self.left.saturating_sub(events);
                    self.spent += events;
                    answers.push(answer);
                }
            }
            None => self.left = 0,
        }
        answers.resize_with(items.len(), || None);
        answers
    }
}
