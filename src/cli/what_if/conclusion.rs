//! The end of `slotscope what-if`: its gates, its files and its exit code.

use std::path::Path;
use std::process::ExitCode;

use super::WhatIfArgs;
use super::gate;
use super::present::CurrentState;
use super::report::SurveySummary;
use crate::cli::exit::Exit;
use crate::cli::output;
use engine::base::{Error, tr};
use operate::RehearsedProcedure;
use operate::trouble::Trouble;
use support::{Job, replace_file, shell_quote};

/// What the survey contributes to the files and to the exit code.
#[derive(Default)]
pub(super) struct SurveyResult<'a> {
    gate_failures: Vec<String>,
    plan: Option<&'a RehearsedProcedure>,
    is_stopped: bool,
}

impl<'a> SurveyResult<'a> {
    pub fn of(args: &WhatIfArgs, summary: &SurveySummary<'a>) -> Self {
        let wiped = summary.present.wiped_masters();
        let unasked = summary.present.unknown_timers();
        let blind_spot = summary.present.blind_spot();
        let failures = args.gate.iter().filter_map(|gate| {
            gate::failure(gate, &summary.singles, &wiped)
                .or_else(|| gate::doubt(gate, unasked.as_deref()?))
                .or_else(|| Some(gate.failure_message(blind_spot.as_deref()?)))
        });
        SurveyResult {
            gate_failures: failures.collect(),
            plan: summary.repair.plan,
            is_stopped: summary.stopped.is_some(),
        }
    }

    pub fn skipped(job: &Job) -> Self {
        SurveyResult { is_stopped: job.is_stopped(), ..SurveyResult::default() }
    }
}

/// Writes the files, prints the gates that have failed, and returns the exit code.
pub(super) fn conclude(
    present: &CurrentState,
    args: &WhatIfArgs,
    survey: SurveyResult<'_>,
) -> Result<ExitCode, Error> {
    let SurveyResult { gate_failures: mut failures, plan, is_stopped } = survey;
    // Such a replica may survive any failure now, but is lost at its next full sync.
    let has_unreadable_dumps =
        present.trouble.as_deref().is_some_and(Trouble::has_unreadable_dumps);
    if present.is_urgent() || has_unreadable_dumps && failures.is_empty() {
        failures = args.gate.iter().map(gate::failure_in_trouble).collect();
    }
    if let Some(server) = &present.denial {
        output::warn(server.warning());
    }
    for failure in &failures {
        output::error(failure);
    }
    if let Some(path) = &args.save {
        save(present, path, plan)?;
    }
    if let Some(path) = &args.script {
        write_script(present, path, plan)?;
    }
    if is_stopped {
        return Ok(Exit::Interrupted.into());
    }
    Ok(Exit::Failed.when(!failures.is_empty()))
}

fn write_script(
    present: &CurrentState,
    path: &Path,
    plan: Option<&RehearsedProcedure>,
) -> Result<(), Error> {
    let name = path.to_string_lossy();
    let repair = present.trouble.as_deref().map(Trouble::script);
    let lines = repair.or_else(|| plan.map(RehearsedProcedure::script)).unwrap_or_default();
    if lines.is_empty() {
        output::warn(tr!(
            "there is no plan, so {name} was not written",
            "没有方案，所以没有写入 {name}"
        ));
        return Ok(());
    }
    replace_file(path, (lines.join("\n") + "\n").as_bytes())?;
    let file = shell_quote(&name);
    output::note(if present.has_trouble() {
        tr!("the script is saved. To run it: `sh {file}`", "脚本已保存。运行：`sh {file}`")
    } else {
        tr!(
            "the saved script is no repair, it changes the layout: `sh {file}`",
            "保存的脚本不是用来修复的，而是调整布局：`sh {file}`"
        )
    });
    Ok(())
}

fn save(
    present: &CurrentState,
    path: &Path,
    plan: Option<&RehearsedProcedure>,
) -> Result<(), Error> {
    let name = path.to_string_lossy();
    let repair = present.trouble.as_deref().and_then(Trouble::scenario);
    let Some(scenario) = repair.or_else(|| Some(plan?.scenario.clone())) else {
        output::warn(tr!(
            "there is no plan to simulate, so {name} was not written",
            "没有可以演练的内容，所以没有写入 {name}"
        ));
        return Ok(());
    };
    let mut text = String::new();
    for (node, real) in present.trouble.iter().flat_map(|trouble| trouble.names()) {
        text += &format!("# {node}: {}\n", real.escape_debug());
    }
    text += &scenario::write(&scenario)?;
    replace_file(path, text.as_bytes())?;
    let file = shell_quote(&name);
    output::note(tr!(
        "the plan is saved. To watch it: `slotscope play {file}`",
        "演练已保存。观看：`slotscope play {file}`"
    ));
    Ok(())
}
