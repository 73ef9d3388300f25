//! Runs all trials of a comparison in real time.

use crate::fidelity::request::Request;
use crate::fidelity::wall_clock::{Subject, trial};
use engine::base::{Error, Lang, error};
use lab::Store;
use lab::rows::TrialRow;
use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use support::{Job, Order as _, try_par_map};

/// With fewer failed trials than this, the others are always tried.
const MIN_FAILURES: usize = 3;

pub fn run_simulated_trials(
    request: &Request<'_>,
    subject: &Subject,
    stop: &AtomicBool,
) -> Result<Vec<TrialRow>, Error> {
    let rows = try_par_map(request.simulated as usize, |i| {
        if stop.load(Ordering::Relaxed) {
            return Ok(None);
        }
        trial::simulated(subject, i as u64, request.seed.wrapping_add(i as u64)).map(Some)
    })?;
    Ok(rows.into_iter().flatten().collect())
}

/// The work and the results that the workers share.
#[derive(Default)]
struct RealTrials {
    todo: VecDeque<u64>,
    finished: Vec<TrialRow>,
    errors: Vec<Error>,
    has_given_up: bool,
}

impl RealTrials {
    fn take_next(&mut self) -> Option<u64> {
        if self.has_given_up { None } else { self.todo.pop_front() }
    }

    /// Gives up once failures outnumber successes.
    fn record(&mut self, number: u64, result: Result<TrialRow, Error>) {
        match result {
            Ok(row) => self.finished.push(row),
            Err(e) => self.errors.push(error!("trial {number}: {e}", "第 {number} 次试验：{e}")),
        }
        let failures = self.errors.len();
        self.has_given_up |= failures >= MIN_FAILURES && failures > self.finished.len();
    }
}

/// Runs the remaining trials on real servers, `jobs` at a time, until the job is stopped. Returns
/// all trials, and the errors of those that failed.
pub fn run_real_trials(
    request: &Request<'_>,
    subject: &Subject,
    mut rows: Vec<TrialRow>,
    store: Option<&Store>,
    jobs: u64,
    job: &Job,
) -> Result<(Vec<TrialRow>, Vec<Error>), Error> {
    let Job { bar, stop, .. } = job;
    let todo = (0..request.trials).filter(|i| rows.iter().all(|r| r.trial != *i)).collect();
    bar.inc(rows.len() as u64);
    let trials = Mutex::new(RealTrials { todo, ..RealTrials::default() });
    let lock = || trials.lock().unwrap_or_else(PoisonError::into_inner);
    let worker = || {
        while !stop.load(Ordering::Relaxed) {
            let Some(number) = lock().take_next() else { return };
            let result = run_real_trial(request, subject, number, store, stop);
            if result.is_err() && stop.load(Ordering::Relaxed) {
                return;
            }
            lock().record(number, result);
            bar.inc(1);
        }
    };
    let lang = Lang::current();
    std::thread::scope(|scope| {
        for _ in 0..jobs {
            scope.spawn(|| lang.scope(worker));
        }
    });
    let RealTrials { finished, errors, has_given_up, .. } =
        trials.into_inner().unwrap_or_else(PoisonError::into_inner);
    rows.extend(finished);
    rows.order_by_key(|r| r.trial);
    let all_failed = rows.is_empty() && !errors.is_empty() && !stop.load(Ordering::Relaxed);
    if has_given_up || all_failed {
        Error::check_all(errors.clone())?;
    }
    Ok((rows, errors))
}

fn run_real_trial(
    request: &Request<'_>,
    subject: &Subject,
    number: u64,
    store: Option<&Store>,
    stop: &AtomicBool,
) -> Result<TrialRow, Error> {
    let row = trial::real(subject, number, request.seed.wrapping_add(number), stop)?;
    if let Some(store) = store {
        store.add(&row)?;
    }
    Ok(row)
}
