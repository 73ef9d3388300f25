//! `slotscope lab DIR`: runs a stored experiment again, and compares the trials.

use std::path::Path;
use std::process::ExitCode;

use super::trials::run_trials;
use crate::cli::exit::Exit;
use crate::cli::lab::outputs::Finished;
use crate::cli::lab::{LabArgs, no_trials_error};
use crate::cli::output;
use engine::base::{Bilingual, Error, error, text, tr};
use lab::rows::TrialRow;
use lab::verdict::trials;
use lab::{
    Experiment, Grid, MODEL, Progress, Provenance, Shard, changed_figures, changed_trials,
    release_with,
};
use support::{grouped, path_error};

pub(in crate::cli::lab) fn run(args: &LabArgs, dir: &Path) -> Result<ExitCode, Error> {
    check_options(args)?;
    let outputs = &args.experiment.outputs;
    let stored = lab::merge(&[dir.into()])?;
    if stored.rows.is_empty() {
        return Err(no_trials_error());
    }
    let mut experiment = rebuild(args, &stored.provenance)?;
    if let Some(note) = experiment.adopt_rules_of(dir) {
        output::note(note);
    }
    outputs.destinations(None).check()?;
    outputs.check(&experiment.grid)?;
    let metrics = outputs.metric.iter().map(|name| experiment.metric(name));
    let metrics = metrics.collect::<Result<_, _>>()?;

    let mut rows = Vec::new();
    run_trials(&experiment, Shard::WHOLE, &mut rows, None, None)?;
    if let Some(progress) = Progress::of(&experiment.grid, &rows, Shard::WHOLE) {
        output::warn(tr!("stopped after {progress}", "已中止，完成了 {progress}"));
        return Ok(Exit::Interrupted.into());
    }
    let changed = changed_trials(&experiment, &stored.rows, &rows);
    let figures = changed_figures(&experiment.grid, &stored.provenance, [&stored.rows, &rows]);
    let finished = Finished {
        grid: &experiment.grid,
        provenance: &stored.provenance.clone().simulated(),
        rows,
        courses: Vec::new(),
        caveat: experiment.caveat(),
        metrics,
        mixed_warning: None,
    };
    let code = outputs.write(finished, None)?;

    let all = trials(stored.rows.len());
    let Some(TrialRow { seed, variant, .. }) = changed.first() else {
        output::note(tr!(
            "identical to the {all} in {}",
            "与 {} 中的 {all}完全相同",
            dir.display()
        ));
        return Ok(code);
    };
    let some = grouped(changed.len());
    let mut message = tr!(
        "not identical: {some} of {all} changed, first seed {seed} of `{variant}`",
        "结果不同：{all}中有 {some} 次变了，首先是 `{variant}` 的种子 {seed}"
    );
    for line in figures {
        message += &format!("\n{line}");
    }
    output::warn(Error::new(message).with_optional_help(other_model_help(&stored.provenance)));
    Ok(Exit::Found.into())
}

/// Names the release that wrote the trials, if it had another model.
fn other_model_help(provenance: &Provenance) -> Option<Bilingual> {
    let model = provenance.model.filter(|&model| model != MODEL)?;
    Some(match release_with(model) {
        Some((release, commit)) => text!(
            "they ran on model {model}, and this is model {MODEL}. Slotscope {release} (commit \
             {commit}) repeats them exactly",
            "它们使用的是模型 {model}，现在是模型 {MODEL}。用 Slotscope {release}（提交 {commit}）可以原样重做"
        ),
        None => {
            let release = provenance.release.as_deref().unwrap_or("?");
            text!(
                "Slotscope {release} ran them on model {model}, and this is model {MODEL}",
                "它们是 Slotscope {release} 用模型 {model} 运行的，现在是模型 {MODEL}"
            )
        }
    })
}

fn check_options(args: &LabArgs) -> Result<(), Error> {
    if args.only_repeats() {
        return Ok(());
    }
    Err(error!("a stored experiment is repeated as it is", "已保存的实验只能原样重做").with_help(
        text!(
            "name only its folder, and options of the report such as --format",
            "请只给出它的目录，以及 --format 这类报告选项"
        ),
    ))
}

fn rebuild(args: &LabArgs, provenance: &Provenance) -> Result<Experiment, Error> {
    // The paths in a folder are never started, because anybody may have written it.
    let is_upgrade = provenance.programs.values().any(|paths| paths.len() > 1);
    let programs = args.experiment.servers.programs_for(is_upgrade)?;
    let is_given = |name: &&String| programs.iter().any(|program| program.to_string() == **name);
    if let Some(name) = provenance.programs.keys().find(|name| !is_given(name)) {
        return Err(error!("the trials ran on {name}", "这些试验是在 {name} 上运行的")
            .with_help(text!("name that program with --server", "请用 --server 指定这个程序")));
    }
    let scratch = tempfile::tempdir().map_err(|e| path_error(&std::env::temp_dir(), &e))?;
    let grid = Grid::new(provenance.identity.clone())?;
    let sources = lab::restored_sources(provenance, &grid, scratch.path())?;
    Experiment::of(sources, grid.identity, &programs)
}
