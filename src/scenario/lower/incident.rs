//! Converts the faults that an exercise draws from, and the variants of a lesson.

use serde_spanned::Spanned;

use super::Lower;
use crate::lesson::Exercise;
use crate::lesson::incident::{Fault, Pool, groups};
use crate::schema::{self, PlacedFaults};
use engine::base::tr;

/// The maximum number of an incident's places, of its faults, and of a lesson's variants.
const MAX_PLACES: usize = 20;
const MAX_FAULTS: usize = 100;
const MAX_VARIANTS: usize = 10;

impl Lower {
    pub(super) fn pool(
        &mut self,
        incident: &Spanned<PlacedFaults>,
        exercise: Exercise,
    ) -> Option<Pool> {
        let tables = &incident.get_ref().0;
        self.check_count(incident.span(), "places", tables.len(), 1..=MAX_PLACES);
        self.check_count(incident.span(), "fault", tables.first()?.len(), 1..=MAX_FAULTS);
        let mut places: Vec<Vec<Fault>> = Vec::new();
        for faults in tables {
            places.push(faults.iter().map(|fault| self.drawn_fault(fault, &exercise)).collect());
            // Each further place would repeat the errors.
            if !self.problems.is_empty() {
                return None;
            }
        }
        let group_count = groups(&places[0]).len();
        if places.len() < group_count {
            let message = tr!(
                "{group_count} groups of faults need {group_count} places, not {}",
                "{group_count} 组故障需要 {group_count} 个位置，实际只有 {} 个",
                places.len()
            );
            return self.reject(incident.span(), message, None);
        }
        if places.iter().any(|faults| groups(faults) != groups(&places[0])) {
            let message =
                tr!("`group` must be the same at every place", "`group` 在每个位置上都必须相同");
            return self.reject(incident.span(), message, None);
        }
        Some(Pool { deployment: None, exercise, places })
    }

    fn drawn_fault(&mut self, spanned: &Spanned<schema::Fault>, exercise: &Exercise) -> Fault {
        let table = spanned.get_ref();
        let place = spanned.span();
        let group = self.require(&table.group, place.clone(), "group = \"alarm\"");
        let steps = self.separate_steps(&table.step);
        let solution = self.separate_steps(&table.solution);
        if table.step.is_empty() || table.check.is_empty() || table.solution.is_empty() {
            let message = tr!(
                "a fault needs `step`, `check` and `solution`",
                "每个故障都需要 `step`、`check` 和 `solution`"
            );
            self.report_missing(place.clone(), message, None);
        }
        if steps.iter().chain(&solution).any(|step| step.at > exercise.end) {
            let message = tr!(
                "the exercise ends before the last step of this fault",
                "练习在这个故障的最后一个步骤之前就结束了"
            );
            self.report(place.clone(), message, None);
        }
        self.reject_steps_before(exercise.pause, &table.solution);
        self.reject_goals_after(exercise.end, &table.check);
        Fault {
            id: place.start,
            group: group.cloned().unwrap_or_default(),
            cause: self.text(table.cause.as_ref(), &place, "cause"),
            report: self.optional_text(&table.report, "report"),
            hints: table.hints.iter().map(|hint| self.text(Some(hint), &place, "hints")).collect(),
            steps,
            goals: table.check.iter().map(|check| self.goal(check)).collect(),
            solution,
        }
    }

    /// Converts each variant as a lesson of its own, and keeps its deployment and its pool.
    pub(super) fn variants(&mut self, lesson: &Spanned<schema::Lesson>, pools: &mut Vec<Pool>) {
        let table = lesson.get_ref();
        self.check_count(lesson.span(), "variant", table.variant.len(), 0..=MAX_VARIANTS);
        for variant in &table.variant {
            if !self.problems.is_empty() {
                return;
            }
            let mut lower = Lower {
                input: self.input.clone(),
                sources: std::mem::take(&mut self.sources),
                ..Lower::default()
            };
            let scenario = lower.file("", &file_of(variant, table));
            self.sources = lower.sources;
            self.problems = lower.problems;
            let Some(scenario) = scenario else { return };
            match scenario.lesson.and_then(|lesson| lesson.pools.first().cloned()) {
                Some(pool) if !pools.is_empty() => {
                    pools.push(Pool { deployment: Some(scenario.plan), ..pool });
                }
                _ => self.report(
                    variant.span(),
                    tr!(
                        "with a variant, every exercise of the lesson needs an `incident`",
                        "有了变体，课程的每个练习都需要 `incident`"
                    ),
                    tr!("add [lesson.exercise.incident]", "请添加 [lesson.exercise.incident]"),
                ),
            }
        }
    }
}

fn file_of(variant: &Spanned<schema::Variant>, lesson: &schema::Lesson) -> schema::File {
    let schema::Variant { cluster, replication, sentinel, client, exercise } =
        variant.get_ref().clone();
    let lesson = schema::Lesson {
        order: lesson.order.clone(),
        title: lesson.title.clone(),
        goal: lesson.goal.clone(),
        summary: lesson.summary.clone(),
        exercise,
        ..schema::Lesson::default()
    };
    let lesson = Some(Spanned::new(variant.span(), lesson));
    schema::File { cluster, replication, sentinel, client, lesson, ..schema::File::default() }
}
