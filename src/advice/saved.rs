//! A rehearsal as a scenario, for `--save`.

use std::sync::Arc;

use super::directory::Directory;
use super::rehearsal::Rehearsal;
use super::{Case, RepairPlan};
use crate::base::{Dur, Lang};
use crate::scenario::Scenario;
use crate::world::plan::{Action, Step};

/// Returns `history`, which leads to the case, continued with the steps of the plan.
pub(crate) fn scenario(history: &Scenario, case: &Case, plan: &RepairPlan) -> Scenario {
    let mut rehearsal = Rehearsal::new(case, 0);
    rehearsal.follow(&plan.remedy);
    let formed = case.world.formed_at.unwrap_or_default();
    let now = case.world.now().since(formed);
    // The scenario has its own names for the nodes, and only the remedy is told in them.
    let told = RepairPlan { finding: None, ..plan.clone() };
    let directory = Directory::of_run(&case.world);
    let caption = Lang::ALL.map(|lang| lang.scope(|| told.headline(&directory)));

    let mut scenario = history.clone();
    let steps = Arc::make_mut(&mut scenario.plan);
    steps.steps.retain(|step| step.at <= now);
    steps.steps.push(Step { at: now, action: Action::Say { text: caption[0].clone() } });
    steps.translations.push(caption);
    for (at, action) in rehearsal.actions {
        steps.steps.push(Step { at: at.since(formed), action });
    }
    scenario.seed = case.world.seed;
    scenario.script.end =
        Dur::secs(rehearsal.branch.world.now().since(formed).as_ms().div_ceil(1000));
    scenario
}
