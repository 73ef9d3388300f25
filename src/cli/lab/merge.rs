//! `slotscope lab merge`: reports on the stored trials of one or more folders.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::ExitCode;

use super::outputs::{Finished, MixedWarning, Outputs};
use crate::cli::output;
use engine::base::{Error, Lang, error, text, tr};
use lab::rows::TrialRow;
use lab::{Grid, Metric, Progress, Shard};

#[derive(clap::Args, Debug)]
#[command(about = tr!(
    "Merge the parts of an experiment, or report on a stored one",
    "合并实验的各个部分，或为已保存的实验生成报告"
))]
pub struct MergeArgs {
    #[arg(value_name = "DIR", required = true, help = tr!(
        "Folders written by `slotscope lab --out`, one for each --shard",
        "`slotscope lab --out` 写入的目录，每个 --shard 一个"
    ))]
    dirs: Vec<PathBuf>,
    #[command(flatten)]
    outputs: Outputs,
}

pub(super) fn run(args: &MergeArgs) -> Result<ExitCode, Error> {
    let merged = lab::merge(&args.dirs)?;
    args.outputs.destinations(None).check()?;
    for note in &merged.notes {
        output::note(note);
    }
    let grid = Grid::new(merged.identity)?;
    args.outputs.check(&grid)?;
    let rows = merged.rows;
    let points = grid.numbers();
    if let Some(row) = rows.iter().find(|row| !points.contains_key(row.variant.as_str())) {
        return Err(error!("the experiment has no variant `{}`", "实验中没有 `{}`", row.variant));
    }
    if rows.is_empty() {
        return Err(super::no_trials_error());
    }
    let progress = Progress::of(&grid, &rows, Shard::WHOLE);
    let metrics = stored_metrics(&args.outputs.metric, &rows)?;
    let mixed_warning = merged.mixed_dir.map(|dir| {
        let note = || lab::mixed_note(&dir);
        MixedWarning { in_english: Lang::En.scope(note), localized: note() }
    });
    let finished = Finished {
        grid: &grid,
        provenance: &merged.provenance,
        rows,
        courses: Vec::new(),
        caveat: None,
        metrics,
        mixed_warning,
    };
    let code = args.outputs.write(finished, None)?;
    let Some(progress) = progress else { return Ok(code) };
    let message = text!("the report has only {progress}", "报告只包含 {progress}");
    // A script that joins shards relies on the exit code to notice a lost one.
    if merged.is_sharded {
        let help = text!(
            "run the other shards, or --resume those that stopped",
            "请运行其余的部分，或用 --resume 继续中断的部分"
        );
        return Err(Error::new(message).with_help(help));
    }
    output::warn(message);
    Ok(code)
}

/// Returns the metrics that these names mean, if the trials have them.
fn stored_metrics(names: &[String], rows: &[TrialRow]) -> Result<Vec<Metric>, Error> {
    let stored: BTreeSet<&String> = rows.iter().flat_map(|row| row.metrics.keys()).collect();
    let mut known = Vec::from_iter(stored.into_iter().map(|name| Metric::parse(name)));
    let has_sentinels = known.contains(&Metric::NewMaster);
    if known.iter().any(|metric| matches!(metric, Metric::GapOf(_))) {
        known.push(Metric::Gap);
    }
    known.extend([Metric::Outage, Metric::FirstFailover]);
    let mut metrics = Vec::new();
    for name in names {
        let metric = Metric::from_option(name, has_sentinels);
        if !known.contains(&metric) && !metric.is_derived() {
            return Err(lab::unknown_metric_error(&metric, known));
        }
        metrics.push(metric);
    }
    Ok(metrics)
}
