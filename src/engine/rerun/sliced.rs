//! A run without expectations that can proceed a few events at a time, between frames.

use std::sync::Arc;

use crate::base::Dur;
use crate::check::recovery::{POLL, RunLength, is_at_end, time_limit};
use crate::check::{Onlooker, Outcome, Run, Script};
use crate::trace::Level;
use crate::world::plan::Plan;

/// A slice ends after a whole number of these steps.
const STEP: Dur = Dur::ms(100);

pub struct SlicedRun {
    run: Run,
    /// Has only the end.
    script: Script,
    length: RunLength,
    /// For how long it waits for recovery after that end.
    patience: Dur,
    /// How far it has got, since the deployment was formed.
    reached: Dur,
    /// When it next decides whether to go on.
    next_look: Dur,
}

impl SlicedRun {
    /// Forms the deployment. The run may dispatch `limit` events in all.
    pub fn new(
        plan: &Arc<Plan>,
        seed: u64,
        end: Dur,
        length: RunLength,
        patience: Dur,
        limit: u64,
    ) -> SlicedRun {
        SlicedRun {
            run: Run::watched(plan, seed, Level::Notice, Onlooker::with_limit(limit)),
            script: Script { end, ..Script::default() },
            length,
            patience: patience.min(time_limit(plan)),
            reached: Dur::ZERO,
            next_look: end,
        }
    }

    pub fn dispatched(&self) -> u64 {
        self.run.world.dispatched()
    }

    /// Dispatches about this many events. Returns whether the run has ended.
    pub fn advance(&mut self, events: u64) -> bool {
        let last_event = self.dispatched().saturating_add(events);
        while self.dispatched() < last_event {
            self.reached = self.next_look.min(self.reached + STEP);
            self.run.advance(&self.script, self.reached);
            let is_looking = self.reached == self.next_look;
            if self.has_failed() || is_looking && !self.waits_for_recovery() {
                // A routine, such as a rolling restart, may still be under way.
                self.advance_to_end();
                return true;
            }
            if is_looking {
                self.next_look = (self.reached + POLL).min(self.script.end + self.patience);
            }
        }
        false
    }

    pub fn advance_to_end(&mut self) {
        self.run.advance_within(&self.script, self.length, self.patience);
    }

    /// `None` if the run has hit its limit, or the deployment was never formed.
    pub fn finish(self) -> Option<Outcome> {
        (!self.has_failed()).then(|| self.run.finish(&self.script))
    }

    fn has_failed(&self) -> bool {
        self.run.is_stopped() || self.run.world.formed_at.is_none()
    }

    fn waits_for_recovery(&self) -> bool {
        self.length == RunLength::UntilRecovered
            && self.reached < self.script.end + self.patience
            && !is_at_end(&self.run.world)
    }
}
