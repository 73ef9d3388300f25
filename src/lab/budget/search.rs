//! Chooses the timeouts to try, and runs their trials.

use std::sync::Arc;

use serde::Serialize;

use super::{Goal, MeasuredCost, Pauses, Trials, best_candidate, measure_timeouts, next_timeout};
use engine::base::{Dur, Error};
use engine::real_server::Executable;
use scenario::Source;
use support::{Job, Order as _};

const DEFAULT_TIMEOUTS: [u64; 6] = [1000, 2000, 5000, 10_000, 15_000, 30_000];

/// The trials of an interrupted command.
#[derive(Clone, Copy, Serialize)]
pub struct Interruption {
    #[serde(rename = "trials")]
    pub planned: u64,
    #[serde(rename = "trials_run")]
    pub done: u64,
}

/// A search for the timeout that meets a goal.
pub struct TimeoutSearch<'a> {
    pub source: &'a Source,
    pub program: Option<&'a Arc<Executable>>,
    /// Empty for the usual ones.
    pub timeouts: &'a [u64],
    pub pauses: Pauses,
    pub trials: Trials,
    pub goal: Goal,
}

impl TimeoutSearch<'_> {
    /// Measures the listed timeouts and those that a limit on the outage needs, and gives the
    /// best one more trials until it is confirmed or ruled out.
    pub fn run(&self, job: &Job) -> Result<(Vec<MeasuredCost>, Option<Interruption>), Error> {
        let TimeoutSearch { source, program, pauses, trials, goal, .. } = *self;
        let max_outage = match goal {
            Goal::Outage(limit) => Some(limit),
            Goal::Failovers(_) => None,
        };
        let mut timeouts = self.timeouts.to_vec();
        if timeouts.is_empty() {
            timeouts.extend(DEFAULT_TIMEOUTS);
            timeouts.retain(|&ms| max_outage.is_none_or(|limit| Dur::ms(ms) < limit));
        }
        let mut planned = trials.count * timeouts.len() as u64;
        job.bar.set_length(planned);
        let run = |all: &[u64]| {
            measure_timeouts(source, program, all, pauses, trials, &|| job.advance(1))
        };
        let mut measured = run(&timeouts)?;
        while !job.is_stopped() {
            if let Some(timeout) = max_outage.and_then(|limit| next_timeout(&measured, limit)) {
                planned += trials.count;
                job.bar.set_length(planned);
                measured.extend(run(&[timeout])?);
            } else if let Some(best) = best_candidate(&measured, goal)
                && let Some(count) = measured[best].missing_trials(goal)
            {
                planned += count as u64;
                job.bar.set_length(planned);
                measured[best].add_trials(goal, count, &|| job.advance(1));
            } else {
                break;
            }
        }
        if max_outage.is_some() {
            measured.order_by_key(|m| m.cost.timeout);
        }
        let done = job.bar.position().min(planned);
        Ok((measured, job.is_stopped().then_some(Interruption { done, planned })))
    }
}
