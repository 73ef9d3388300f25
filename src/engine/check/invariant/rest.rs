//! Decides when a search may end a run, because the deployment has come to rest.

use super::end::SETTLING_MARGIN;
use super::{Kind, Monitor};
use crate::base::Dur;
use crate::check::violation::SkipReason;
use crate::world::World;

impl Monitor {
    /// Returns whether all steps are over, the deployment has had time to settle, and nothing has
    /// happened for a while.
    pub(in crate::check) fn is_at_rest(&mut self, w: &World) -> bool {
        let now = w.now();
        let quiet_time = Dur(2 * w.plan.detection_time().0) + SETTLING_MARGIN;
        let steps_are_over = !w.plan.has_routines()
            && w.waiting.iter().all(|waiting| waiting.due.is_some())
            && w.step_times().all(|(at, _)| at + quiet_time <= now)
            && w.tools().all(|tool| tool.is_done());
        let faults_are_over = self.faults.busy_until + quiet_time <= now
            && self.faults.clocks_caught_up_at <= now
            && self.require_settled(w).is_ok()
            && self.require_settled_sentinels(w) != Err(SkipReason::TooSoon);
        let is_quiet = w.trace.events.last().is_none_or(|e| e.at + SETTLING_MARGIN <= now);
        steps_are_over
            && faults_are_over
            && is_quiet
            && self.service.as_mut().is_some_and(|service| service.is_at_rest(w))
    }

    /// Takes a deployment at rest as the end of the run, unless it violates an invariant that it
    /// might still come to meet. Returns whether it has done so.
    pub(in crate::check) fn accept_as_end(&mut self, w: &World) -> bool {
        let results = self.clone().conclude(w);
        let mut lasting = results.iter().filter(|result| result.invariant.kind == Kind::Eventually);
        self.has_come_to_rest = !lasting.any(|result| result.is_violated());
        self.has_come_to_rest
    }
}
