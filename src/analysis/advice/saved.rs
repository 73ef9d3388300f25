//! A rehearsal as a scenario, for `--save`.

use std::sync::Arc;

use super::directory::Directory;
use super::rehearsal::Rehearsal;
use super::{Case, RepairPlan};
use engine::base::{Dur, Lang};
use engine::world::plan::{Action, Step};
use scenario::Scenario;

/// Returns `history`, which leads to the case, continued with the steps of the plan.
pub fn scenario(history: &Scenario, case: &Case, plan: &RepairPlan) -> Scenario {
    let mut rehearsal = Rehearsal::new(case, 0);
    rehearsal.follow(&plan.remedy);
    let formed = case.world.formed_at.unwrap_or_default();
    let now = case.world.now().since(formed);
    // The caption names the nodes as the scenario does. The finding has the operator's names.
    let unconditional = RepairPlan { finding: None, ..plan.clone() };
    let directory = Directory::of_run(&case.world);
    let caption = |lang: Lang| lang.scope(|| unconditional.headline(&directory));

    let mut scenario = history.clone();
    let timeline = Arc::make_mut(&mut scenario.plan);
    timeline.steps.retain(|step| step.at <= now);
    timeline.steps.push(Step::new(now, Action::Say { text: caption(Lang::En) }));
    timeline.translations.push(Lang::ALL.map(caption));
    for (at, action) in rehearsal.actions {
        timeline.steps.push(Step::new(at.since(formed), action));
    }
    scenario.seed = case.world.seed;
    let duration = rehearsal.branch.world.now().since(formed);
    scenario.script.end = Dur::secs(duration.as_ms().div_ceil(1000));
    scenario
}
