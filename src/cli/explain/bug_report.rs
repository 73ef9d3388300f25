//! `slotscope explain --report`.

use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::Ordering;

use super::ExplainArgs;
use crate::cli::exit::Exit;
use crate::cli::interrupt::stop_on_ctrl_c;
use crate::cli::{output, servers};
use engine::base::{Error, Lang, error, text, tr};
use scenario::Scenario;
use support::Tone;
use verify::{ClientImpact, defect_folder};

/// Writes a bug report folder for the defect that the scenario exposes.
pub(super) fn write(
    args: &ExplainArgs,
    scenario: &Scenario,
    dir: &Path,
) -> Result<ExitCode, Error> {
    let witnesses = servers::witnesses(scenario, &args.verify, args.trials)?;
    let outcome = verify::run_hunt(scenario);
    let broken: Vec<_> =
        outcome.invariants.iter().filter(|f| f.is_violated()).map(|f| f.invariant).collect();
    if broken.is_empty() && !(outcome.ok() && ClientImpact::minimum(scenario, &outcome).lost > 0) {
        let file = args.file.display();
        return Err(error!(
            "{file} shows no defect with seed {}",
            "{file} 在种子 {} 下没有表现出缺陷", scenario.seed
        )
        .with_help(text!(
            "the run must violate an invariant, or lose writes as `expect.writes` says",
            "这次运行必须违反某个不变量，或者如 `expect.writes` 所预期的那样丢失写入"
        )));
    }
    let stop = stop_on_ctrl_c();
    Lang::En.scope(|| defect_folder::write(dir, scenario, &broken, &witnesses, &stop))?;
    let mut report = output::report();
    report.answer(Tone::Plain, tr!("Wrote {}.", "已写入 {}。", dir.join("report.md").display()));
    output::show(&report)?;
    Ok(Exit::Interrupted.when(stop.load(Ordering::Relaxed)))
}
