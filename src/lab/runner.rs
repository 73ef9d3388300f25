//! Runs the remaining trials of an experiment in parallel.

use crate::experiment::{Experiment, Shard};
use crate::remaining::{Remaining, missing};
use crate::report::{course, rows::TrialRow};
use analysis::describe_misses;
use engine::base::halt::unless_interrupted;
use engine::base::{Dur, Error, tr};
use engine::check::Onlooker;
use engine::world::World;
use std::collections::BTreeMap;
use std::sync::OnceLock;
use support::{Job, par_filter_map};

/// A large cluster takes long to form, so each copy serves this many trials of a variant in a row.
const TRIALS_PER_FORMATION: u64 = 10;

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
        NewTrial {
            point,
            number,
            seed: world.seed,
            row,
            length,
            mishap: world.first_mishap().or_else(|| describe_misses(world)),
        }
    }
}

pub struct TrialRunner<'a> {
    pub experiment: &'a Experiment,
    pub shard: Shard,
    pub job: &'a Job,
    /// Makes the onlooker of each trial.
    pub onlooker: &'a (dyn Fn() -> Onlooker + Sync),
    /// Stores each trial when it is finished. The first failure stops all threads.
    pub keep: &'a (dyn Fn(&TrialRow, &World) -> Result<(), Error> + Sync),
}

/// What the new trials show beyond their rows.
pub struct NewTrials {
    /// For each point, the lengths of the trials that can be drawn.
    pub lengths: Vec<Vec<Dur>>,
    /// The first thing that went against the plan.
    pub mishap: Option<String>,
    pub store_error: Option<Error>,
}

impl TrialRunner<'_> {
    /// Adds the remaining trials to `rows`, until the job is stopped or a result cannot be stored.
    pub fn run(&self, rows: &mut Vec<TrialRow>) -> Result<NewTrials, Error> {
        let TrialRunner { experiment, shard, job, .. } = *self;
        job.bar.set_length(missing(&experiment.grid, &[], shard).len() as u64);
        job.advance(rows.len() as u64);
        let points = experiment.grid.points.len();
        let mut lengths = vec![Vec::new(); points];
        let mut mishaps = BTreeMap::new();
        let store_error = OnceLock::new();
        let is_stopped = || job.is_stopped() || store_error.get().is_some();
        let seeds_in_a_row =
            experiment.formations().map_or(1, |count| count * TRIALS_PER_FORMATION);
        let mut remaining = Remaining::new(&experiment.grid, shard)?;
        while !is_stopped() {
            let mut todo = remaining.next(rows);
            // Seed by seed, so that a stopped experiment is a smaller, fair one.
            todo.sort_by_key(|&(_, number)| number / seeds_in_a_row);
            if todo.is_empty() {
                break;
            }
            let finished = par_filter_map(todo.len(), |i| {
                if is_stopped() {
                    return None;
                }
                let (point, number) = todo[i];
                unless_interrupted(|| self.run_one(point, number, &store_error)).flatten()
            });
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
        let mishap = mishaps.into_values().next();
        Ok(NewTrials { lengths, mishap, store_error: store_error.into_inner() })
    }

    fn run_one(
        &self,
        point: usize,
        number: u64,
        store_error: &OnceLock<Error>,
    ) -> Option<NewTrial> {
        let (row, outcome) = self.experiment.watched_trial(point, number, (self.onlooker)())?;
        if let Err(error) = (self.keep)(&row, &outcome.world) {
            store_error.get_or_init(|| error);
            return None;
        }
        self.job.advance(1);
        Some(NewTrial::of(point, number, row, &outcome.world))
    }
}

/// Returns the stored trials that now have another result.
pub fn changed_trials<'a>(
    experiment: &Experiment,
    stored: &'a [TrialRow],
    again: &[TrialRow],
) -> Vec<&'a TrialRow> {
    let again = BTreeMap::from_iter(again.iter().map(|row| ((&row.variant, row.trial), row)));
    let is_same = |row: &TrialRow| {
        again.get(&(&row.variant, row.trial)).is_some_and(|it| experiment.confirms(row, it))
    };
    stored.iter().filter(|row| !is_same(row)).collect()
}
