//! Keeps the data that is computed from the run up to date. Slow computations run in the
//! background.

use super::Model;
use crate::player::MAX_RERUN_NODES;
use engine::base::Dur;

/// The most events of a replay that are simulated long before they are shown.
const MAX_EVENTS_AHEAD: u64 = 2_000_000;
/// This long before its end, any replay has to find out whether it goes on.
const NEAR_END: Dur = Dur::secs(2);

impl Model {
    /// Whether there is work that the user isn't waiting for.
    pub(super) fn has_background(&self) -> bool {
        if self.is_forming() {
            return false;
        }
        if let Some(comparison) = self.shown_comparison() {
            return !comparison.is_ready();
        }
        let has_reruns = self.is_rehearsing() || self.coach.is_working();
        let lacks_caption =
            self.wants_snapshot() || self.wants_protection() || self.wants_foresight();
        lacks_caption || has_reruns || self.wants_end()
    }

    /// Whether the replay has yet to be simulated to its end, for the run bar and for Enter.
    fn wants_end(&self) -> bool {
        let branch = self.branch();
        if self.outline.is_sandbox || self.lesson.is_some() || self.playback.awaited.is_some() {
            return false;
        }
        let is_cheap = self.nodes() <= MAX_RERUN_NODES
            && branch.timeline().world().dispatched() < MAX_EVENTS_AHEAD;
        let is_due = is_cheap || self.end() < self.now() + NEAR_END;
        is_due && branch.is_formed() && branch.totals_at_end().is_none()
    }

    fn wants_snapshot(&self) -> bool {
        self.lesson.is_none() && self.branch().accounts().is_snapshot_due(self.timeline())
    }

    /// In a lesson, the marks would give away the answers to its questions.
    fn wants_protection(&self) -> bool {
        self.lesson.is_none() && self.branch().accounts().is_protection_due(self.timeline())
    }

    pub(super) fn work_in_background(&mut self, events: u64) {
        if self.is_comparing() {
            self.work_on_comparison(events);
        } else if self.wants_foresight() {
            self.look_ahead(events);
        } else if self.wants_snapshot() {
            self.branch().accounts().prepare_snapshot(self.timeline());
        } else if self.wants_protection() {
            self.branch_mut().judge_protection(events);
        } else if self.coach.is_working() {
            self.coach.work(events);
        } else if self.wants_end() {
            self.branches.current_mut().find_end(&self.outline, events);
        } else {
            self.collect_advice();
        }
        self.is_derived_current = false;
    }

    pub(super) fn refresh_derived(&mut self) {
        if self.is_derived_current {
            return;
        }
        self.follow_redirection();
        self.is_derived_current = true;
        if self.is_comparing() {
            self.align_compared_runs();
            return;
        }
        self.branch_mut().read_trace();
        self.update_narration();
        self.update_picture();
        self.update_advice();
        self.let_coach_watch();
        self.scroll_to_reply();
    }
}
