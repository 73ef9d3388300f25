//! Converts the `do` of a step with its keys `for`, `times` and `every`. An action that has one of
//! them, or a selector, becomes a routine, which is decided during the run.

use std::ops::Range;

use super::groups::Naming;
use super::selectors::has_selector;
use super::{Lower, MAX_STEPS, first_given, span};
use crate::schema::{self, Do};
use engine::base::{Dur, tr};
use engine::world::plan::Action;
use engine::world::plan::Step;
use engine::world::routine::{Extreme, Routine, SEPARATOR, Schedule};

impl Lower {
    /// Converts the `do` of a step, with the keys that belong to it.
    pub(super) fn actions_of_step(&mut self, table: &schema::Step, at: Dur) -> Vec<Step> {
        let timing = first_given([
            ("for", span(&table.r#for)),
            ("times", span(&table.times)),
            ("every", span(&table.every)),
        ]);
        let Some(action) = &table.r#do else {
            if let Some((_, place)) = timing {
                self.report_missing_key(place, "do.kill = \"any node\"");
            }
            return Vec::new();
        };
        if let Do::RollingRestart(options) = action.get_ref()
            && !self.is_lesson
        {
            let routine = self.rolling_restart(options, at, action.span());
            if let Some((key, place)) = timing {
                self.report_conflict(place, key, "rolling-restart");
            }
            return Vec::from_iter(routine);
        }
        let naming = if self.is_lesson { Naming::Fixed } else { Naming::WithSelectors };
        let actions = self.action(action.get_ref(), action.span(), naming).unwrap_or_default();
        if self.is_lesson
            && let Some((key, place)) = &timing
        {
            let is_rolling = matches!(action.get_ref(), Do::RollingRestart(_));
            let other = if is_rolling { "rolling-restart" } else { "[lesson]" };
            self.report_conflict(place.clone(), key, other);
        } else if timing.is_some() || actions.iter().any(has_selector) {
            return Vec::from_iter(self.fault(table, at, &actions, action.span()));
        }
        actions.into_iter().map(|action| Step::new(at, action)).collect()
    }

    /// Turns the same action on several nodes into a routine and its template.
    fn fault(
        &mut self,
        table: &schema::Step,
        at: Dur,
        actions: &[Action],
        place: Range<usize>,
    ) -> Option<Step> {
        let nodes = Vec::from_iter(actions.iter().filter_map(Action::node));
        let template = actions.first()?.at_node(nodes.join(SEPARATOR));
        if needs_fixed_names(&template, actions) {
            let message = tr!(
                "this action needs names, and cannot be repeated",
                "这个操作只能使用名字，也不能重复"
            );
            let help = tr!(
                "to undo a fault, give its step a `for`; for new addresses, use `do.rolling-restart`",
                "要撤销故障，请在故障的步骤中加上 `for`；要更换地址，请用 `do.rolling-restart`"
            );
            return self.reject(place, message, help);
        }
        if let Some(lasts) = &table.r#for
            && template.undoing().is_none()
        {
            let help = tr!(
                "`for` works with kill, stop, crash, pause, cut, slow, fill-disk, slow-disk and error",
                "`for` 适用于 kill、stop、crash、pause、cut、slow、fill-disk、slow-disk 和 error"
            );
            self.report(
                lasts.span(),
                tr!("this action cannot be undone", "这个操作无法撤销"),
                help,
            );
        }
        let schedule = self.schedule(table);
        self.check_repetitions(schedule.times as usize * nodes.len().max(1), place);
        Some(Step { routine: Some(Routine::Fault(schedule)), ..Step::new(at, template) })
    }

    fn schedule(&mut self, table: &schema::Step) -> Schedule {
        let times = self.number(&table.times, 1..=MAX_STEPS as i64, "times").unwrap_or(1);
        match (&table.times, &table.every) {
            (Some(times), None) => self.report_missing_key(times.span(), "every = \"30s..2m\""),
            (None, Some(every)) => self.report_missing_key(every.span(), "times = 10"),
            _ => {}
        }
        let every = table.every.as_ref().map_or(Default::default(), |every| every.get_ref().0);
        let lasts = table.r#for.as_ref().map(|lasts| lasts.get_ref().0);
        Schedule { times: times as u32, every, lasts }
    }

    fn check_repetitions(&mut self, more: usize, place: Range<usize>) {
        let before = self.timeline.repetitions;
        self.timeline.repetitions += more;
        if before <= MAX_STEPS && self.timeline.repetitions > MAX_STEPS {
            let message = tr!(
                "the steps would cause more than {MAX_STEPS} faults",
                "这些步骤造成的故障将超过 {MAX_STEPS} 次"
            );
            self.report(place, message, tr!("lower `times`", "请调低 `times`"));
        }
    }

    /// Returns when the steps are over if each routine has this length. `None` without steps.
    pub(super) fn end_of_steps(&self, extreme: Extreme) -> Option<Dur> {
        let mut last = None;
        for step in &self.timeline.steps {
            let length = step.routine.map_or(Dur::ZERO, |it| it.length(&step.action, extreme));
            last = last.max(Some(step.at + length));
        }
        last
    }
}

/// Returns whether the actions of a step cannot become a routine with this template.
fn needs_fixed_names(template: &Action, actions: &[Action]) -> bool {
    let is_repair =
        matches!(template, Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. });
    let is_move = matches!(template, Action::Move { .. });
    // A template stands for several actions only by listing their nodes.
    let has_several_without_node =
        actions.len() > 1 && actions.iter().all(|action| action.node().is_none());
    (is_repair && has_selector(template)) || is_move || has_several_without_node
}
