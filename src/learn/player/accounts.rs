//! Keeps the readers of a run's account from one frame to the next. The player has each part by
//! itself, because the stage needs the failovers ahead of the playhead, and the rest up to it.

use std::sync::{Arc, Mutex, PoisonError};

use super::last_action::{LastAction, Snapshots};
use super::protection::Protection;
use super::service_cache::ServiceCache;
use super::stage::EventCache;
use super::totals::{Totals, TotalsCache};
use analysis::{
    FailoverReader, FailoverRecord, LostMaster, Method, Operations, OperationsReader, TracedRun,
};
use engine::service::{Availability, RunningAvailability, Service};
use engine::world::probe::conditions::Conditions;
use engine::world::time_travel::Timeline;

/// Belongs to one run. It must be replaced when an action changes that run.
#[derive(Clone, Debug, Default)]
pub struct Accounts {
    totals: TotalsCache,
    service: ServiceCache,
    failovers: ReaderCache<FailoverReader>,
    /// What the death of each master would do.
    pub(super) protection: Protection,
    /// The world around the latest action.
    pub(super) around_action: Snapshots,
    pub(super) events: EventCache,
    operations: ReaderCache<OperationsReader>,
    conditions: ReaderCache<Arc<Conditions>>,
}

/// A reader of the trace that catches up whenever it is asked.
#[derive(Debug, Default)]
struct ReaderCache<T>(Mutex<T>);

impl<T> ReaderCache<T> {
    fn with<R>(&self, ask: impl FnOnce(&mut T) -> R) -> R {
        ask(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl<T: Clone> Clone for ReaderCache<T> {
    fn clone(&self) -> ReaderCache<T> {
        ReaderCache(Mutex::new(self.with(|reader| reader.clone())))
    }
}

impl Accounts {
    /// Returns the operator's commands as they stand at the current time of the timeline.
    pub(crate) fn operations(&self, timeline: &Timeline) -> Operations {
        self.operations.with(|reader| {
            reader.read(&timeline.world().trace.events, &timeline.world().names);
            reader.at(timeline.now())
        })
    }

    /// Returns the conditions of the nodes, also beyond the current time as far as they are known.
    pub(crate) fn conditions(&self, timeline: &Timeline) -> Arc<Conditions> {
        self.conditions.with(|conditions| {
            if !conditions.has_read(timeline.record()) {
                Arc::make_mut(conditions).read(timeline.record());
            }
            Arc::clone(conditions)
        })
    }

    /// Returns the totals at the current time of the timeline.
    pub fn totals(&self, timeline: &Timeline) -> Arc<Totals> {
        self.totals.present(timeline, &self.service, &self.all_failovers(timeline))
    }

    /// Returns the totals at the furthest time that any timeline of this run has reached, of those
    /// that this method has been given.
    pub fn known_totals(&self, timeline: &Timeline) -> Arc<Totals> {
        self.totals.known(timeline, &self.all_failovers(timeline))
    }

    /// Returns the failovers of a cluster or of sentinels, including those that lie ahead.
    pub(crate) fn failovers(&self, timeline: &Timeline) -> Vec<Arc<FailoverRecord>> {
        let mut records = self.all_failovers(timeline);
        records.retain(|record| record.method != Method::Command);
        records
    }

    fn all_failovers(&self, timeline: &Timeline) -> Vec<Arc<FailoverRecord>> {
        if timeline.formed_at().is_none() {
            return Vec::new();
        }
        self.failovers.with(|reader| {
            reader.read(TracedRun::known_to(timeline));
            reader.records().to_vec()
        })
    }

    /// Returns the state and the history of the service at the current time of the timeline.
    pub(crate) fn service(&self, timeline: &Timeline) -> (Service, Availability) {
        self.service.read(timeline.world())
    }

    /// Returns the reader that has followed the run on the screen.
    pub(super) fn running_availability(&self) -> RunningAvailability {
        self.service.running_availability()
    }

    /// Returns whether the caption would have to replay the run up to the latest action.
    pub(crate) fn is_snapshot_due(&self, timeline: &Timeline) -> bool {
        let last = LastAction::of(timeline.world(), |_| true);
        last.is_some_and(|last| !self.around_action.has(&last))
    }

    /// Does that replay now, so that no frame has to.
    pub(crate) fn prepare_snapshot(&self, timeline: &Timeline) {
        if let Some(last) = LastAction::of(timeline.world(), |_| true) {
            self.around_action.of(timeline, &last);
        }
    }

    /// Returns whether every slot is served at the current time of the timeline.
    pub(super) fn is_served(&self, timeline: &Timeline) -> bool {
        self.service.is_up(timeline.world())
    }

    pub(crate) fn lost_master(&self, timeline: &Timeline, name: &str) -> Option<LostMaster> {
        self.service.lost_master(timeline.world(), name)
    }
}
