//! Searches the model or one real program, and reduces the first run that violates an invariant.

use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use indicatif::ProgressBar;

use super::HuntArgs;
use super::reduced::Reduced;
use super::summary::SearchSummary;
use crate::cli::exit::Exit;
use crate::cli::interrupt::stop_on_ctrl_c;
use crate::cli::output;
use crate::cli::progress::progress_bar;
use crate::cli::servers::witnesses;

use engine::base::halt::unless_interrupted;
use engine::base::{Error, Lang, error, text, tr};
use engine::check::Invariant;
use scenario::{Scenario, Source};
use support::{counted, replace_file};
use verify::defect_folder::{self, Witnesses};
use verify::{Driver, HuntTarget, Search, SearchOptions, Written, prepare_for_saving, shrink};

pub(super) fn run(
    args: &HuntArgs,
    options: SearchOptions,
    target: &HuntTarget,
) -> Result<ExitCode, Error> {
    let file = args.file.as_deref().ok_or_else(missing_scenario_error)?;
    let mut base = args.load(file, target)?;
    let source = base.source.clone();
    if let HuntTarget::Program(side) = target {
        base = side.apply(&base)?;
    }
    args.servers.note_unused_settings(&base);
    if args.fail_on_regression {
        return Err(no_comparison_error());
    }
    let mut search = Search::new(&base, options)?;
    let seeds = args.seeds();
    if args.save.is_some() || args.report.is_some() {
        search.check_savable(seeds.last)?;
    }
    let witnesses = witnesses(&base, &args.verify, args.trials)?;
    if let Some(dir) = &args.report {
        open_store(args, &mut search, dir, source, &witnesses)?;
    }

    let stop = stop_on_ctrl_c();
    if let Some(model) = search.outdated_model {
        let _ = conclude(args, &base, &search, &stop)?;
        return Err(outdated_error(model));
    }
    // If the simulator panics, the search continues without that seed.
    std::panic::set_hook(Box::new(|panic| output::error(panic.to_string())));
    let driver = SearchProgress {
        bar: progress_bar(seeds.count(), &tr!("seeds", "个种子"))
            .with_position(search.finished_seeds()),
        end: args.end(),
        witnesses,
        stop: &stop,
        lang: Lang::current(),
    };
    let searched = search.run(seeds.count(), &driver, &stop);
    driver.bar.finish_and_clear();
    searched?;
    conclude(args, &base, &search, &stop)
}

fn outdated_error(model: u32) -> Error {
    error!(
        "these are the stored results of model {model}, and its seeds now give other runs",
        "以上是模型 {model} 保存的结果，这些种子现在会得到不同的运行"
    )
    .with_help(text!("to search on, use a new folder", "要继续搜索，请换一个新目录"))
}

fn missing_scenario_error() -> Error {
    let help = text!(
        "name a file, or try `slotscope hunt hunt/cluster`",
        "请指定一个文件，或试试 `slotscope hunt hunt/cluster`"
    );
    error!("hunt needs a scenario to inject faults into", "hunt 需要一个用来注入故障的场景")
        .with_help(help)
}

fn no_comparison_error() -> Error {
    let help = text!(
        "add --versions OLD,NEW or --server OLD --server NEW",
        "请加上 --versions OLD,NEW 或 --server OLD --server NEW"
    );
    error!("--fail-on-regression needs a comparison", "--fail-on-regression 只能用于比较")
        .with_help(help)
}

/// Makes the search keep its runs in the folder of `--report`, and continue those that are there.
fn open_store(
    args: &HuntArgs,
    search: &mut Search,
    dir: &Path,
    source: Source,
    witnesses: &Witnesses,
) -> Result<(), Error> {
    let source = args.overrides.apply(source, args.servers.directives())?;
    let trials = args.trials;
    let servers = witnesses.by_script.iter().map(|server| format!("{server} (--trials {trials})"));
    for note in search.open_store(dir, &source, servers.collect())? {
        output::note(note);
    }
    Ok(())
}

/// Prints the results, and returns the exit code.
fn conclude(
    args: &HuntArgs,
    base: &Scenario,
    search: &Search,
    stop: &AtomicBool,
) -> Result<ExitCode, Error> {
    let (results, unreported) = search.summary();
    let mut reduced = None;
    if let Some((seed, broken)) = unreported.clone()
        && args.report.is_none()
        && let Some(original) = unless_interrupted(|| search.scenario_of(seed))
    {
        reduced = Some(reduce(original, broken, stop));
    }
    // The finding is printed even if it cannot be saved, and saved even if it cannot be printed.
    let saved = match (&args.save, &reduced) {
        (Some(path), Some(reduced)) => Some(save(path, reduced)),
        _ => None,
    };
    let is_saved = matches!(saved, Some(Ok(())));
    let is_stopped = stop.load(Ordering::Relaxed);
    let summary =
        SearchSummary { args, base, search, results, unreported, reduced, is_saved, is_stopped };
    let mut report = output::report();
    summary.add_to(&mut report);
    let shown = output::show(&report);
    if is_stopped {
        let seeds = args.progress_text(summary.results.seeds());
        output::warn(tr!("stopped after {seeds}", "已中止，运行了 {seeds}"));
    }
    saved.transpose()?;
    shown?;
    if is_stopped {
        return Ok(Exit::Interrupted.into());
    }
    Ok(Exit::Found.when(summary.has_found()))
}

/// Keeps the original run if the reduction is halted.
fn reduce(original: Scenario, broken: Vec<&'static Invariant>, stop: &AtomicBool) -> Reduced {
    let shrunk = unless_interrupted(|| shrink_with_progress(&original, &broken, stop));
    let (reduced_scenario, runs) = shrunk.unwrap_or_else(|| (original.clone(), 0));
    let findings =
        unless_interrupted(|| verify::run_hunt(&reduced_scenario).invariants).unwrap_or_default();
    Reduced { original, reduced_scenario, broken, runs, findings }
}

fn save(path: &Path, reduced: &Reduced) -> Result<(), Error> {
    let scenario = prepare_for_saving(reduced.reduced_scenario.clone(), &reduced.broken);
    replace_file(path, scenario::write(&scenario.on_the_model())?.as_bytes())
}

/// Shows the progress of a search, ends it on time, and verifies its reports on real servers.
struct SearchProgress<'a> {
    bar: ProgressBar,
    end: Option<Instant>,
    witnesses: Witnesses,
    stop: &'a AtomicBool,
    /// The user's language. The search itself runs in English.
    lang: Lang,
}

impl Driver for SearchProgress<'_> {
    fn has_time(&self) -> bool {
        self.end.is_none_or(|end| Instant::now() < end)
    }

    fn seed_finished(&self) {
        self.bar.inc(1);
    }

    fn shrink(&self, scenario: &Scenario, broken: &[&'static Invariant]) -> Scenario {
        let shrink = || shrink_with_progress(scenario, broken, self.stop);
        let (reduced, _) = self.bar.suspend(|| self.lang.scope(shrink));
        reduced
    }

    fn write_report(
        &self,
        dir: &Path,
        scenario: &Scenario,
        broken: &[&'static Invariant],
    ) -> Result<Written, Error> {
        defect_folder::write(dir, scenario, broken, &self.witnesses, self.stop)
    }
}

/// Shrinks the run, showing progress on a terminal. Returns the reduced scenario and the number of
/// runs needed.
fn shrink_with_progress(
    found: &Scenario,
    broken: &[&'static Invariant],
    stop: &AtomicBool,
) -> (Scenario, u64) {
    // It draws nothing unless stderr is a terminal.
    let spinner = ProgressBar::new_spinner();
    let result = shrink(found, broken, &|best, _| {
        let steps = counted(best.plan.steps.len(), "step", "个步骤");
        let nodes = counted(best.plan.nodes.len(), "node", "个节点");
        spinner
            .set_message(tr!("Reducing the run: {steps}, {nodes}", "正在精简：{steps}，{nodes}"));
        spinner.tick();
        !stop.load(Ordering::Relaxed)
    });
    spinner.finish_and_clear();
    result
}
