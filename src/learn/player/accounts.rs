//! Keeps what the player has worked out about a run from one frame to the next.

use std::sync::Arc;

use super::failovers::FailoverCache;
use super::last_action::{LastAction, Snapshots};
use super::protection::Protection;
use super::service_cache::ServiceCache;
use super::stage::EventCache;
use super::totals::{Totals, TotalsCache};
use crate::analysis::account::failovers::{FailoverRecord, Method};
use crate::analysis::explain::obstacle::LostMaster;
use engine::service::{Availability, RunningAvailability, Service};
use engine::world::time_travel::Timeline;

/// Belongs to one run. It must be replaced when an action changes that run.
#[derive(Clone, Debug, Default)]
pub struct Accounts {
    totals: TotalsCache,
    service: ServiceCache,
    failovers: FailoverCache,
    /// What the death of each master would do.
    pub(super) protection: Protection,
    /// The world around the latest action.
    pub(super) around_action: Snapshots,
    pub(super) events: EventCache,
}

impl Accounts {
    /// Returns the totals at the current time of the timeline.
    pub fn totals(&self, timeline: &Timeline) -> Arc<Totals> {
        self.totals.present(timeline, &self.service, &self.failovers)
    }

    /// Returns the totals at the furthest time that any timeline of this run has reached, of those
    /// that this method has been given.
    pub fn known_totals(&self, timeline: &Timeline) -> Arc<Totals> {
        self.totals.known(timeline, &self.failovers)
    }

    /// Returns the failovers of a cluster or of sentinels, including those that lie ahead.
    pub(crate) fn failovers(&self, timeline: &Timeline) -> Vec<Arc<FailoverRecord>> {
        let mut records = self.failovers.read(timeline);
        records.retain(|record| record.method != Method::Command);
        records
    }

    /// Returns the state and the history of the service at the current time of the timeline.
    pub(crate) fn service(&self, timeline: &Timeline) -> (Service, Availability) {
        self.service.read(timeline.world())
    }

    /// Returns the account that has followed the run on the screen.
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
