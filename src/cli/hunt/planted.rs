//! `slotscope hunt --plant`: measures which changes of the model's rules the checks notice.

use std::process::ExitCode;

use super::{HuntArgs, duel};
use crate::cli::exit::Exit;
use crate::cli::output;
use crate::cli::progress::{format_progress, new_job};
use engine::base::{Error, error, tr};
use engine::params::{did_you_mean, nearest};
use engine::redis::rules::{Rule, all, rule};
use scenario::Scenario;
use support::{Cell, Column, Report, Table, Tone, counted};
use verify::{Difference, HuntResult, PlantedTrial, Planting, Which, short_name};

pub(super) fn run(
    args: &HuntArgs,
    names: &[String],
    bases: &[Scenario],
) -> Result<ExitCode, Error> {
    duel::refuse_search_options(args)?;
    let rules = rules_named(names)?;
    let aimed = duel::aimed(args)?;
    let job = new_job(rules.len() as u64, &tr!("rules", "条规则"));
    let program = args.verify.first().map(|path| verify::find_executable(path)).transpose()?;
    let planting = Planting {
        bases,
        aimed: &aimed,
        faults: &args.faults,
        seeds: duel::seed_plan(args),
        time: args.time,
        program: program.as_ref(),
        dir: args.report.as_deref(),
    };
    let trials = planting.run(&rules, &job)?;
    job.bar.finish_and_clear();
    let mut report = output::report();
    let program = program.map(|program| program.title());
    add_answer(&mut report, &trials, program.as_deref());
    add_table(&mut report, &trials, program.as_deref());
    output::show(&report)?;
    if job.is_stopped() {
        let done = format_progress(trials.len() as u64, rules.len() as u64);
        output::warn(tr!("stopped after {done} rules", "已中止，试了 {done} 条规则"));
        return Ok(Exit::Interrupted.into());
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the rules with these names, or all if there are none.
fn rules_named(names: &[String]) -> Result<Vec<&'static Rule>, Error> {
    if names.is_empty() {
        return Ok(Vec::from_iter(all()));
    }
    let find = |name: &String| {
        rule(name).ok_or_else(|| {
            let unknown = error!("there is no rule `{name}`", "没有名为 `{name}` 的规则");
            match nearest(name, all().map(|rule| rule.key)) {
                Some(similar) => unknown.with_help(did_you_mean(similar)),
                None => unknown,
            }
        })
    };
    names.iter().map(find).collect()
}

/// `program` is the one that `verify` has compared the model with, if any.
fn add_answer(report: &mut Report, trials: &[PlantedTrial], program: Option<&str>) {
    let harmful = Vec::from_iter(trials.iter().filter(|t| t.mistake.can_cost_time_or_writes()));
    let all = harmful.len();
    let mut by_hunt = 0_usize;
    let mut unfinished = 0_usize;
    for trial in &harmful {
        match trial.by_hunt {
            HuntResult::Noticed(_) => by_hunt += 1,
            HuntResult::OutOfTime { .. } => unfinished += 1,
            HuntResult::NotNoticed => {}
        }
    }
    let answer = if unfinished == 0 {
        tr!(
            "hunt notices {by_hunt} of {all} changed rules that can cost time or writes.",
            "{all} 条可能损失时间或写入的规则改动中，hunt 发现了 {by_hunt} 条。"
        )
    } else {
        tr!(
            "Unfinished: the time ran out for {unfinished} of {all} changed rules that can cost \
             time or writes. hunt has noticed {by_hunt}.",
            "未完成：{all} 条可能损失时间或写入的规则改动中，有 {unfinished} 条没查完就到了时限。hunt 已发现 {by_hunt} 条。"
        )
    };
    report.answer(if by_hunt == all { Tone::Good } else { Tone::Warning }, answer);
    if let Some(program) = program {
        let by_verify = harmful.iter().filter(|trial| trial.by_verify.is_some()).count();
        report.text(tr!(
            "verify notices {by_verify} of them beside {program}.",
            "与 {program} 对照，verify 发现了其中的 {by_verify} 条。"
        ));
    }
}

fn add_table(report: &mut Report, trials: &[PlantedTrial], program: Option<&str>) {
    let mut columns = vec![Column::fixed(tr!("change", "改动")), Column::left("hunt")];
    columns.extend(program.map(|_| Column::left("verify")));
    let mut table = Table::new(columns);
    for PlantedTrial { mistake, by_hunt, by_verify } in trials {
        let mark = if mistake.can_cost_time_or_writes() { "" } else { " *" };
        let mut row = vec![Cell::from(format!("{mistake}{mark}"))];
        row.push(match by_hunt {
            HuntResult::Noticed(difference) => noticed(Some(effect(difference))),
            HuntResult::NotNoticed => noticed(None),
            HuntResult::OutOfTime { pairs } => {
                let runs = counted(2 * pairs, "run", "次运行");
                Cell::new(Tone::Warning, tr!("time ran out after {runs}", "{runs}后时间用完"))
            }
        });
        if program.is_some() {
            row.push(noticed(by_verify.clone()));
        }
        table.row(row);
    }
    report.blank();
    report.table(table);
    if trials.iter().any(|trial| !trial.mistake.can_cost_time_or_writes()) {
        report.aside(tr!(
            "* Costs neither time nor writes, and is not counted.",
            "* 既不损失时间也不损失写入，未计入。"
        ));
    }
}

fn noticed(finding: Option<String>) -> Cell {
    finding.map_or_else(|| Cell::new(Tone::Warning, tr!("not noticed", "未发现")), Cell::from)
}

fn effect(difference: &Difference) -> String {
    let harm = difference.evidence[0].harm.name();
    let origin = short_name(&difference.case.origin);
    match difference.worse {
        Which::New => tr!("worse: {harm} in {origin}", "更差：{harm}（{origin}）"),
        Which::Old => tr!("better: {harm} in {origin}", "更好：{harm}（{origin}）"),
    }
}
