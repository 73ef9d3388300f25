//! Caches formed clusters for trials. Forming a large cluster takes longer than the trial itself,
//! so several trials start from copies of the same cluster.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use engine::check::recovery::RunLength;
use engine::check::{Onlooker, Outcome, Run};
use engine::trace::Level;
use engine::world::plan::Plan;
use scenario::Scenario;

/// A formed cluster, along with the plan and seed used to form it.
#[derive(Debug)]
struct FormedCluster {
    plan: Arc<Plan>,
    seed: u64,
    run: Arc<OnceLock<Run>>,
}

/// A cache of the most recently formed clusters, so that several trials can start from the same
/// one.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClusterCache(Arc<Mutex<VecDeque<FormedCluster>>>);

impl ClusterCache {
    /// Runs a trial. With [`RunLength::Fixed`], the outcome is that of [`Scenario::run`]. Trials
    /// that start from the same formed cluster use copies of it, so it is not formed again for
    /// each.
    pub(crate) fn run(
        &self,
        scenario: &Scenario,
        seed: u64,
        level: Level,
        length: RunLength,
    ) -> Outcome {
        let outcome = self.run_watched(scenario, seed, level, length, Onlooker::default());
        outcome.expect("nobody stops the run")
    }

    /// Like [`ClusterCache::run`]. Returns `None` if the onlooker stops the trial.
    pub(crate) fn run_watched(
        &self,
        scenario: &Scenario,
        seed: u64,
        level: Level,
        length: RunLength,
        onlooker: Onlooker,
    ) -> Option<Outcome> {
        let mut run = match seed.checked_rem(scenario.plan.formations) {
            None => Run::watched(&scenario.plan, seed, level, onlooker),
            Some(which) => {
                let cluster = self.find(&scenario.plan, which);
                let mut run = cluster
                    .get_or_init(|| Run::new_shared(&scenario.plan, which, level, onlooker))
                    .clone();
                run.continue_as(seed);
                run
            }
        };
        run.advance_to_end(&scenario.script, length);
        (!run.is_stopped()).then(|| run.finish(&scenario.script))
    }

    fn find(&self, plan: &Arc<Plan>, seed: u64) -> Arc<OnceLock<Run>> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = all.iter().find(|it| Arc::ptr_eq(&it.plan, plan) && it.seed == seed) {
            return known.run.clone();
        }
        if all.len() as u64 >= plan.formations {
            all.pop_front();
        }
        let run = Arc::default();
        all.push_back(FormedCluster { plan: plan.clone(), seed, run: Arc::clone(&run) });
        run
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::world::time_travel::Timeline;

    #[test]
    fn trials_are_the_same_as_single_runs() {
        let text = r#"
            title = "t"
            end = "3s"
            [cluster]
            masters = 3
            replicas-per-master = 1
            form = "nodes.conf"
            formations = 2
            config = { cluster-node-timeout = 500 }
            [[step]]
            at = "1s"
            do.kill = "n1"
        "#;
        let s = scenario::parse("t", text, "".as_ref()).expect("a scenario");
        assert!(scenario::write(&s).expect("can be written").contains("\nformations = 2\n"));
        let formed = ClusterCache::default();
        let digest = |outcome: Outcome| outcome.world.trace.digest;
        let all: Vec<_> = (0..6)
            .map(|seed| digest(formed.run(&s, seed, Level::Headline, RunLength::Fixed)))
            .collect();
        for (seed, one) in (0..6).zip(&all) {
            assert_eq!(*one, digest(s.run(seed, Level::Headline)), "seed {seed}");
            let mut played = Timeline::new(s.plan.clone(), seed, Level::Headline);
            assert!(played.run_until_formed());
            played.seek(played.now() + s.script.over());
            assert_eq!(*one, played.world().trace.digest, "seed {seed}");
        }
        assert!(all[0] != all[2] && all[1] != all[3]);
        let times = |seed| {
            let world = formed.run(&s, seed, Level::Headline, RunLength::Fixed).world;
            (world.agreed_at, world.formed_at)
        };
        let (agreed, begun) = times(0);
        let (same, other) = times(2);
        assert!(
            agreed.is_some() && agreed == same && begun != other,
            "copies diverge before the steps begin"
        );
        assert_eq!(formed.0.lock().unwrap().len(), 2);
    }
}
