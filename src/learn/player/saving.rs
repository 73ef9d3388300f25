//! The run on the screen as a scenario.

use engine::base::{Dur, Error, SimTime, error};
use engine::world::plan::Action;
use engine::world::time_travel::Timeline;
use scenario::{Directives, Run, Source};

/// Returns the run of a timeline that began with the scenario in `source`, and lasts until `end`.
pub(crate) fn played_run(source: &Source, timeline: &Timeline, end: Dur) -> Run {
    let seed = timeline.world().seed;
    let actions = actions(timeline);
    Run { source: source.clone(), directives: Directives::Known, seed, actions, end }
}

/// Like [`played_run`], for any run of a lesson too, unless its faults are hidden from the learner.
pub(crate) fn run_to_save(
    source: &Source,
    timeline: &Timeline,
    end: Dur,
    is_blind: bool,
) -> Result<Run, Error> {
    if is_blind {
        return Err(error!(
            "The file would give away the faults. Solve the exercise first.",
            "保存的文件会泄露故障，请先完成练习。"
        ));
    }
    played_run(source, timeline, end).without_lesson(&timeline.world_at(SimTime::ZERO).plan)
}

/// Formats the user's actions as the steps of a scenario.
pub(crate) fn steps_text(timeline: &Timeline) -> String {
    let plan = &timeline.world().plan;
    let actions = actions(timeline);
    actions.iter().map(|(at, action)| scenario::action_step_text(plan, *at, action)).collect()
}

fn actions(timeline: &Timeline) -> Vec<(Dur, Action)> {
    let formed = timeline.formed_at().unwrap_or_default();
    timeline.actions().iter().map(|(at, action)| (at.since(formed), action.clone())).collect()
}
