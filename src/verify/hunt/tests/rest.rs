//! A search ends a run early, when the deployment has come to rest.

use std::path::Path;
use std::sync::Arc;

use crate::hunt::{Hunt, run_for_search};
use engine::base::Dur;
use engine::check::Outcome;
use engine::world::plan::{Action, Step};

fn violations(run: &Outcome) -> Vec<String> {
    let violated = run.invariants.iter().filter(|result| result.is_violated());
    violated.map(ToString::to_string).collect()
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_run_that_ends_at_rest_has_the_violations_of_the_whole_run() {
    let mut shortened = 0;
    for name in ["hunt/cluster", "hunt/sentinel"] {
        let base = scenario::load(Path::new(name)).expect("a scenario");
        let hunt = Hunt::new(&base, &[]).expect("a hunt");
        for seed in 1..=50 {
            let mut scenario = hunt.scenario(seed);
            let (short, _) = run_for_search(&scenario);
            // A step that is still to come keeps the run going.
            let at = scenario.script.over() + Dur::secs(1);
            let action = Action::Say { text: String::new() };
            Arc::make_mut(&mut scenario.plan).steps.push(Step::new(at, action));
            let (whole, _) = run_for_search(&scenario);
            assert_eq!(violations(&short), violations(&whole), "{name}, seed {seed}");
            shortened += u32::from(short.world.now() < whole.world.now());
        }
    }
    assert!(shortened > 50, "{shortened}");
}
