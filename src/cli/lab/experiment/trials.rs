//! Shows the progress of an experiment, and writes its trials and logs where the options say.

use std::path::{Path, PathBuf};

use crate::cli::destinations::{add_logs, log_name};
use crate::cli::progress::{new_job, onlooker};
use crate::cli::{output, servers};
use engine::base::{Dur, Error, tr};
use engine::world::World;
use lab::rows::TrialRow;
use lab::{Experiment, Grid, Shard, Store, TrialRunner};

/// Adds the remaining trials to `rows`. Returns, for each point, the lengths of the new trials that
/// can be drawn.
pub(super) fn run_trials(
    experiment: &Experiment,
    shard: Shard,
    rows: &mut Vec<TrialRow>,
    store: Option<&Store>,
    logs: Option<&Path>,
) -> Result<Vec<Vec<Dur>>, Error> {
    let keep = |row: &TrialRow, world: &World| {
        if let Some(dir) = logs {
            let folder = log_folder(&experiment.grid, &row.variant, row.seed);
            let mut logs = servers::logs(world);
            for log in &mut logs {
                log.name = folder.join(&log.name);
            }
            add_logs(dir, &logs)?;
        }
        store.map_or(Ok(()), |store| store.add(row))
    };
    let job = &new_job(0, &tr!("trials", "次试验"));
    let runner = TrialRunner { experiment, shard, job, onlooker: &|| onlooker(job), keep: &keep };
    let new = runner.run(rows)?;
    job.bar.finish_and_clear();
    if let Some(mishap) = new.mishap {
        output::note(mishap);
    }
    match new.store_error {
        Some(error) => Err(error.with_help(resume_help())),
        None => Ok(new.lengths),
    }
}

/// Returns the logs that the experiment would write into existing folders below `dir`.
pub(super) fn logs_in_existing_folders(experiment: &Experiment, dir: &Path) -> Vec<PathBuf> {
    let grid = &experiment.grid;
    let mut names = Vec::new();
    for (point, plan) in grid.points.iter().zip(experiment.plans()) {
        for trial in 0..grid.identity.trials {
            let folder = log_folder(grid, &point.label, experiment.seed_of(trial));
            if dir.join(&folder).exists() {
                names.extend(plan.nodes.iter().map(|node| folder.join(log_name(&node.name))));
            }
        }
    }
    names
}

/// Names the folder with a trial's logs: `seed-7`, inside one for its variant if there are several.
fn log_folder(grid: &Grid, variant: &str, seed: u64) -> PathBuf {
    let seed = format!("seed-{seed}");
    if grid.points.len() == 1 {
        return seed.into();
    }
    Path::new(&variant.replace(['/', '\\', ' '], "_")).join(seed)
}

pub(super) fn resume_help() -> String {
    tr!(
        "finished trials are kept; continue with --resume",
        "已完成的试验都已保存，可用 --resume 继续"
    )
}
