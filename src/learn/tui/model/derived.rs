//! Keeps the data that is computed from the run up to date. Slow computations run in the
//! background.

use super::Model;
use crate::analysis::explain::RunningPromotions;
use crate::learn::player;
use engine::world::probe::{lanes::Lanes, view::Role};

/// Records which of the derived data is up to date.
#[derive(Default)]
pub(super) struct Derived {
    promotions: RunningPromotions,
    /// Whether the lanes have been given the nodes' initial roles.
    roles_known: bool,
    /// Each node's role when the deployment was formed. This is the same in all branches.
    formed_roles: Vec<Role>,
    /// Whether nothing has changed since the last frame.
    is_current: bool,
}

impl Derived {
    /// Requests an update before the next frame.
    pub(super) fn invalidate(&mut self) {
        self.is_current = false;
    }

    pub(super) fn knows_roles(&self) -> bool {
        self.roles_known
    }

    /// Makes room for nodes that did not run when the deployment was formed.
    pub(super) fn add_nodes(&mut self, count: usize) {
        self.formed_roles.extend(vec![Role::Unknown; count]);
    }

    /// Discards everything that differs between branches.
    fn reset(&mut self) {
        let formed_roles = std::mem::take(&mut self.formed_roles);
        *self = Derived { formed_roles, ..Derived::default() };
    }
}

impl Model {
    /// Whether there is work that the user isn't waiting for.
    pub(super) fn has_background(&self) -> bool {
        if self.is_forming() {
            return false;
        }
        let has_reruns = self.is_rehearsing() || self.coach.is_working();
        let lacks_caption =
            self.wants_snapshot() || self.wants_protection() || self.wants_foresight();
        lacks_caption || has_reruns
    }

    fn wants_snapshot(&self) -> bool {
        self.lesson.is_none() && self.accounts.is_snapshot_due(&self.timeline)
    }

    /// In a lesson, the marks would give away the answers to its questions.
    fn wants_protection(&self) -> bool {
        self.lesson.is_none() && self.accounts.is_protection_due(&self.timeline)
    }

    pub(super) fn work_in_background(&mut self, events: u64) {
        if self.wants_foresight() {
            self.look_ahead(events);
        } else if self.wants_snapshot() {
            self.accounts.prepare_snapshot(&self.timeline);
        } else if self.wants_protection() {
            self.accounts.judge_protection(&self.timeline, events);
        } else if self.coach.is_working() {
            self.coach.work(events);
        } else {
            self.collect_advice();
        }
        self.derived.invalidate();
    }

    /// Feeds new trace events into the lanes.
    pub(super) fn read_trace(&mut self) {
        if self.timeline.record().len() < self.lanes.done() {
            self.reset_derived();
        }
        if let Some(formed) = self.timeline.formed_at()
            && !self.derived.roles_known
            && self.now() >= formed
        {
            if self.derived.formed_roles.is_empty() {
                let world = self.timeline.world();
                self.derived.formed_roles =
                    world.node_hosts().map(|h| world.view_role(h)).collect();
            }
            self.lanes.begin(&self.timeline, formed, &self.derived.formed_roles);
            self.derived.roles_known = true;
        }
        if self.derived.roles_known {
            player::failovers::update_lanes(
                &mut self.lanes,
                &mut self.derived.promotions,
                &self.timeline,
            );
        }
    }

    /// Discards everything that was computed from the previous trace.
    pub(super) fn reset_derived(&mut self) {
        self.lanes = Lanes::new(&self.timeline.world().plan);
        self.derived.reset();
    }

    pub(super) fn refresh_derived(&mut self) {
        if self.derived.is_current {
            return;
        }
        self.follow_redirection();
        self.derived.is_current = true;
        self.read_trace();
        self.update_narration();
        self.update_picture();
        self.update_advice();
        self.let_coach_watch();
        self.scroll_to_reply();
    }
}
