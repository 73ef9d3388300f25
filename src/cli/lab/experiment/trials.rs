//! Runs the trials of an experiment in parallel, and stores each one when it is finished.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use crate::base::halt::unless_interrupted;
use crate::base::{Dur, Error, tr};
use crate::cli::output;
use crate::cli::progress::Job;
use crate::cli::servers::write_logs;
use crate::lab::experiment::{Experiment, Grid, Shard};
use crate::lab::parallel::par_filter_map;
use crate::lab::remaining::{Remaining, missing};
use crate::lab::report::{course, rows::TrialRow};
use crate::lab::store::Store;
use crate::world::World;

/// What is needed of a trial once its world is dropped.
struct NewTrial {
    point: usize,
    number: u64,
    seed: u64,
    row: TrialRow,
    /// `None` if the deployment did not form.
    length: Option<Dur>,
    mishap: Option<String>,
}

impl NewTrial {
    fn of(point: usize, number: u64, row: TrialRow, world: &World) -> NewTrial {
        let length = world.formed_at.map(|formed| world.now().since(formed));
        NewTrial { point, number, seed: world.seed, row, length, mishap: world.first_mishap() }
    }
}

/// Adds the remaining trials to `rows`. Stops early after Ctrl-C, or if a result cannot be stored.
/// Returns, for each point, the lengths of the new trials that can be drawn.
pub(super) fn run_trials(
    experiment: &Experiment,
    shard: Shard,
    rows: &mut Vec<TrialRow>,
    store: Option<&Store>,
    logs: Option<&Path>,
) -> Result<Vec<Vec<Dur>>, Error> {
    let job =
        Job::new(missing(&experiment.grid, &[], shard).len() as u64, &tr!("trials", "次试验"));
    job.advance(rows.len() as u64);
    let points = experiment.grid.points.len();
    let mut lengths = vec![Vec::new(); points];
    let store_error = OnceLock::new();
    let mut mishaps = BTreeMap::new();
    let should_stop = || job.is_stopped() || store_error.get().is_some();
    let run = |(point, trial): (usize, u64)| {
        if should_stop() {
            return None;
        }
        let (row, outcome) = experiment.watched_trial(point, trial, job.onlooker())?;
        if let Err(error) = keep_trial(&experiment.grid, &row, &outcome.world, store, logs) {
            store_error.get_or_init(|| error);
            return None;
        }
        job.advance(1);
        Some(NewTrial::of(point, trial, row, &outcome.world))
    };
    let mut remaining = Remaining::new(&experiment.grid, shard)?;
    while !should_stop() {
        let todo = remaining.next(rows);
        if todo.is_empty() {
            break;
        }
        let finished = par_filter_map(todo.len(), |i| unless_interrupted(|| run(todo[i]))?);
        for NewTrial { point, number, seed, row, length, mishap } in finished {
            rows.push(row);
            if points <= course::MAX_VARIANTS && number < course::MAX_TRIALS {
                lengths[point].extend(length);
            }
            if let Some(text) = mishap {
                let note = tr!("with seed {seed}, {text}", "种子为 {seed} 时，{text}");
                mishaps.insert((point, number), note);
            }
        }
    }
    job.bar.finish_and_clear();
    if let Some(first) = mishaps.into_values().next() {
        output::note(first);
    }
    match store_error.into_inner() {
        Some(error) => Err(error.with_help(resume_help())),
        None => Ok(lengths),
    }
}

/// Stores a trial and the logs of its servers, as far as the user has asked for that.
fn keep_trial(
    grid: &Grid,
    row: &TrialRow,
    world: &World,
    store: Option<&Store>,
    logs: Option<&Path>,
) -> Result<(), Error> {
    if let Some(dir) = logs {
        write_logs(&dir.join(log_folder(grid, row)), world)?;
    }
    store.map_or(Ok(()), |store| store.try_add(row))
}

/// Names the folder with a trial's logs: `seed-7`, inside one for its variant if there are several.
fn log_folder(grid: &Grid, row: &TrialRow) -> PathBuf {
    let seed = format!("seed-{}", row.seed);
    if grid.points.len() == 1 {
        return seed.into();
    }
    Path::new(&row.variant.replace(['/', '\\', ' '], "_")).join(seed)
}

pub(super) fn resume_help() -> String {
    tr!(
        "finished trials are kept; continue with --resume",
        "已完成的试验都已保存，可用 --resume 继续"
    )
}
