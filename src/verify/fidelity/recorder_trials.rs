//! Runs the trials of a recording in the simulator, in the same arrangement as its recorder.

use crate::fidelity::cluster::{SCENARIOS, Setup, Trial};
use crate::fidelity::recording::Recording;
use crate::fidelity::{replication, sentinel};
use engine::base::{Error, error};
use lab::rows::TrialRow;
use scenario::Scenario;
use support::{Job, par_filter_map, par_map};

/// Number of trials per cluster. Each node's cron phase is fixed when its cluster forms, so using
/// only a few clusters would cover only a few phases. Recordings have more trials per cluster,
/// because real clusters are slow to form.
const TRIALS_PER_CLUSTER: u64 = 5;

/// The script that has made a recording.
enum RecorderScript {
    Cluster,
    Sentinel,
    Replication,
}

impl RecorderScript {
    fn with_scenario(name: &str) -> Result<RecorderScript, Error> {
        if sentinel::variants(name).is_some() {
            Ok(RecorderScript::Sentinel)
        } else if replication::variants(name).is_some() {
            Ok(RecorderScript::Replication)
        } else if SCENARIOS.contains(&name) {
            Ok(RecorderScript::Cluster)
        } else {
            Err(error!(
                "cannot repeat `{name}`; known are {}",
                "无法重现 `{name}`；已知的有 {}",
                SCENARIOS.join(", ")
            ))
        }
    }
}

/// The number of trials to run, and the seed of the first.
pub struct RecorderTrials {
    pub count: u64,
    pub seed: u64,
}

impl RecorderTrials {
    /// Runs the trials of the recorder's scenario `name`.
    pub fn run(
        &self,
        scenario: &Scenario,
        name: &str,
        recording: Option<&Recording>,
        job: &Job,
    ) -> Result<Vec<TrialRow>, Error> {
        let script = RecorderScript::with_scenario(name)?;
        if let Some(recording) = recording.filter(|recording| recording.scenario != name) {
            return Err(error!(
                "the recording is of {}, but the scenario repeats {name}",
                "录制的是 {}，但场景重现的是 {name}", recording.scenario
            ));
        }
        let plan = scenario.plan.clone();
        let trials = match script {
            RecorderScript::Cluster => {
                self.run_cluster_trials(Setup::new(name, plan), recording, job)?
            }
            RecorderScript::Sentinel => {
                let mut setup = sentinel::Setup::new(name, plan);
                if let Some(recording) = recording {
                    setup.adopt(recording);
                }
                self.run_separate_trials(job, |number, seed| setup.trial(number, seed))?
            }
            RecorderScript::Replication => {
                let mut setup = replication::Setup::new(name, plan);
                if let Some(recording) = recording {
                    setup.adopt(recording);
                }
                self.run_separate_trials(job, |number, seed| setup.trial(number, seed))?
            }
        };
        Ok(trials.into_iter().map(trial_row).collect())
    }

    /// Several trials share a cluster, as they do in a recorder job.
    fn run_cluster_trials(
        &self,
        mut setup: Setup,
        recording: Option<&Recording>,
        job: &Job,
    ) -> Result<Vec<Trial>, Error> {
        let mut jobs = 1;
        if let Some(recording) = recording {
            setup.adopt(&recording.params);
            setup.adopt_reader(recording);
            setup.adopt_machine(&recording.samples());
            jobs = recording.params.jobs.unwrap_or(1).max(1);
            setup.numbers = (recording.trials.len() as u64).next_multiple_of(jobs).max(1);
        }
        let mut trials: Vec<Trial> = Vec::new();
        let mut clusters = 0;
        // Like the recorder, replace clusters that do not become stable. Give up if a whole batch
        // of clusters fails.
        while (trials.len() as u64) < self.count && !job.is_stopped() {
            let missing = (self.count - trials.len() as u64).div_ceil(TRIALS_PER_CLUSTER);
            let batch = par_map(missing as usize, |i| {
                self.run_series(&setup, clusters + i as u64, jobs, job)
            });
            clusters += missing;
            let more: Vec<Trial> = batch.into_iter().flatten().collect();
            if more.is_empty() && !job.is_stopped() {
                return Err(error!(
                    "no cluster became stable under these parameters",
                    "在这些参数下没有集群达到稳定"
                ));
            }
            trials.extend(more);
        }
        trials.truncate(self.count as usize);
        Ok(trials)
    }

    /// Runs the trials of one cluster. The recorder's `jobs` each take one cluster per round, and
    /// the trials get the same numbers as there.
    fn run_series(&self, setup: &Setup, cluster: u64, jobs: u64, job: &Job) -> Vec<Trial> {
        if job.is_stopped() {
            return Vec::new();
        }
        let round = cluster / jobs;
        let first = round * jobs * TRIALS_PER_CLUSTER + cluster % jobs;
        let done = setup.series(first, jobs, TRIALS_PER_CLUSTER, self.seed.wrapping_add(cluster));
        job.bar.inc(done.len() as u64);
        done
    }

    /// Runs each trial on its own deployment. `trial` receives the index and the seed of a trial,
    /// and returns `None` if the deployment did not start.
    fn run_separate_trials(
        &self,
        job: &Job,
        trial: impl Fn(u64, u64) -> Option<Trial> + Sync,
    ) -> Result<Vec<Trial>, Error> {
        let trials: Vec<Trial> = par_filter_map(self.count as usize, |k| {
            if job.is_stopped() {
                return None;
            }
            let done = trial(k as u64, self.seed.wrapping_add(k as u64));
            job.bar.inc(1);
            done
        });
        if trials.is_empty() && !job.is_stopped() {
            return Err(error!(
                "no deployment came up under these parameters",
                "在这些参数下没有部署启动成功"
            ));
        }
        Ok(trials)
    }
}

fn trial_row(trial: Trial) -> TrialRow {
    TrialRow {
        trial: trial.number,
        seed: trial.seed,
        variant: trial.variant,
        ok: true,
        digest: trial.digest,
        metrics: trial.metrics,
    }
}
