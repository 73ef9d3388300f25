//! Runs the trials of one timeout: the scenario for its outage, and pauses for needless failovers.

use std::sync::Arc;

use super::pauses::{LongPauses, Pauses};
use super::{Cost, MeasuredCost, Tick, Trials, initial_masters};
use crate::binomial::share_interval;
use crate::bounds::Sample;
use crate::formed::ClusterCache;
use crate::measure::{Metrics, measure};
use crate::metric::{self, Metric};
use analysis::{Failovers, TracedRun};
use engine::base::{Dur, Rng};
use engine::check::recovery::RunLength;
use engine::check::{Run, Script};
use engine::trace::Level;
use engine::world::plan::{Action, Step};
use scenario::Scenario;
use support::par_map_while;

/// The trials of one timeout. Both kinds use consecutive seeds.
#[derive(Clone, Debug)]
pub(super) struct TimeoutTrials {
    scenario: Scenario,
    formed: ClusterCache,
    timeout: u64,
    pauses: Pauses,
    first_seed: u64,
    /// The runs of the scenario.
    runs: Vec<Metrics>,
    /// Whether each simulated pause caused a failover.
    failed_over: Vec<bool>,
}

impl TimeoutTrials {
    /// Runs the first trials of both kinds. `None` if `tick` stops them before one is finished.
    pub fn start(
        scenario: Scenario,
        timeout: u64,
        pauses: Pauses,
        Trials { count, first_seed }: Trials,
        tick: Tick<'_>,
    ) -> Option<TimeoutTrials> {
        let mut trials = TimeoutTrials {
            scenario,
            formed: ClusterCache::default(),
            timeout,
            pauses,
            first_seed,
            runs: Vec::new(),
            failed_over: Vec::new(),
        };
        trials.add_runs_with_pauses(count as usize, tick);
        if trials.runs.is_empty() { None } else { Some(trials) }
    }

    /// Returns the pauses that are long enough to cause a failover.
    fn long_pauses(&self) -> LongPauses {
        self.pauses.at_least(Dur::ms(self.timeout / 2))
    }

    pub fn long_pauses_per_week(&self) -> f64 {
        let share = self.long_pauses().share();
        self.pauses.per_week * initial_masters(&self.scenario.plan).len() as f64 * share
    }

    fn run(&self, index: usize) -> Metrics {
        let seed = self.first_seed.wrapping_add(index as u64);
        measure(&self.formed.run(&self.scenario, seed, Level::Notice, RunLength::UntilRecovered))
    }

    /// Pauses a random master, and returns whether that causes a failover. `None` if no pause is
    /// long enough for that.
    fn pause(&self, index: usize) -> Option<bool> {
        let seed = self.first_seed.wrapping_add(index as u64);
        let mut rng = Rng::named(seed, "pause");
        let length = self.long_pauses().draw(&mut rng)?;
        let at = Dur::secs(2) + Dur::us(rng.below64(1_000_000));
        let mut plan = (*self.scenario.plan).clone();
        let all = initial_masters(&self.scenario.plan);
        let node = all[rng.below(all.len() as u32) as usize].to_string();
        plan.steps = vec![
            Step::new(at, Action::Pause { node: node.clone() }),
            Step::new(at + length, Action::Resume { node }),
        ];
        let script =
            Script { end: at + length + Dur::ms(self.timeout) + Dur::secs(5), ..Script::default() };
        let mut run = Run::new(&Arc::new(plan), seed, Level::Headline);
        run.advance_to_end(&script, RunLength::UntilRecovered);
        Some(Failovers::of(TracedRun::of(&run.world)).counts().won > 0)
    }

    fn add_runs_with_pauses(&mut self, count: usize, tick: Tick<'_>) {
        let both = |index| {
            let results = (self.run(index), self.pause(index));
            tick().then_some(results)
        };
        for (metrics, failed_over) in par_map_while(count, both) {
            self.runs.push(metrics);
            self.failed_over.extend(failed_over);
        }
    }

    pub fn add_runs(&mut self, count: usize, tick: Tick<'_>) {
        let done = self.runs.len();
        let runs = par_map_while(count, |index| tick().then(|| self.run(done + index)));
        self.runs.extend(runs);
    }

    pub fn add_pauses(&mut self, count: usize, tick: Tick<'_>) {
        let done = self.failed_over.len();
        let pauses =
            par_map_while(count, |index| if tick() { self.pause(done + index) } else { None });
        self.failed_over.extend(pauses);
    }

    fn sample(&self, metric: &Metric) -> Sample {
        self.runs.iter().filter_map(|run| metric.value(run)).collect()
    }

    /// Returns the lengths of each phase that some run has, by the phase's key.
    fn phases(&self) -> Vec<(&'static str, Sample)> {
        let mut phases = Vec::new();
        for key in metric::phase_keys() {
            let lengths = self.sample(&Metric::Phase(key.into()));
            if !lengths.is_blank() {
                phases.push((key, lengths));
            }
        }
        phases
    }

    fn runs_with_new_master(&self) -> usize {
        let has_sentinels = self.scenario.plan.has_sentinels();
        let takeover = if has_sentinels { Metric::NewMaster } else { Metric::SlotsServed };
        self.sample(&takeover).exact().len()
    }

    pub fn measure(self) -> MeasuredCost {
        let runs = &self.runs;
        let outage = self.sample(&Metric::Outage);
        let phases = self.phases();
        let paused = self.failed_over.len();
        let failovers = self.failed_over.iter().filter(|&&failed_over| failed_over).count();
        let long_pauses = self.long_pauses_per_week();
        let cost = Cost {
            timeout: self.timeout,
            unserved: runs.len() - outage.exact().len(),
            outage: outage.exact().to_vec(),
            paused,
            failovers,
            false_per_week: long_pauses * (failovers as f64 / paused.max(1) as f64),
        };
        MeasuredCost {
            cost,
            runs: runs.len(),
            not_recovered: runs.iter().filter(|run| !metric::has_recovered(run)).count(),
            with_failover: runs.iter().filter(|run| Metric::Failovers.is_positive(run)).count(),
            with_new_master: self.runs_with_new_master(),
            has_result: runs.iter().any(metric::has_failover_or_ended_outage),
            false_per_week_at_most: long_pauses * share_interval(failovers, paused).high,
            outage,
            phases,
            trials: self,
        }
    }
}
