//! `slotscope lessons --replay`: checks the result of an exam that a learner has handed in.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::LoadedLesson;
use crate::cli::exit::Exit;
use crate::cli::output;
use engine::base::{Dur, Error, error, text, tr};
use engine::trace::MODEL;
use engine::world::plan::{Plan, Step};
use learn::{ExamReport, goal_line};
use scenario::{Assignment, GoalResult, Request, Secrets, all_met, repaired_faults, steps};
use support::{Cell, Column, Order as _, Report, Table, Tone, load_text, result_cell};

const MAX_BYTES: u64 = 1 << 20;
/// The latest time of a command or of the check.
const MAX_TIME: Dur = Dur::secs(3600);

/// `lesson` is needed only for a lesson that is not built in.
pub(super) fn run(file: &Path, lesson: Option<&PathBuf>) -> Result<ExitCode, Error> {
    let in_file = |error: Error| error.at(file.display().to_string());
    let handed_in = read(file).map_err(in_file)?;
    let lesson = match lesson {
        Some(lesson) => lesson.clone(),
        None => built_in(&handed_in.lesson).map_err(in_file)?,
    };
    let LoadedLesson { content, lesson, .. } = LoadedLesson::load(lesson)?;
    let assignment = Assignment::new(&lesson, &content.plan, handed_in.seed);
    let answer =
        answer(&handed_in.commands, &assignment.plan, &content.source.secrets).map_err(in_file)?;
    let results = assignment.check(&answer, time(&handed_in.checked_at).map_err(in_file)?);
    output::show(&describe(&handed_in, &assignment, &answer, &results))?;
    Ok(Exit::Failed.when(!all_met(&results)))
}

fn read(file: &Path) -> Result<ExamReport, Error> {
    let report: ExamReport =
        serde_json::from_str(&load_text(file, MAX_BYTES)?.text).map_err(|why| {
            error!("this is not the result of an exam: {why}", "这不是考试结果：{why}").with_help(
                text!(
                    "the last stops of `slotscope play 23` save one",
                    "`slotscope play 23` 在结束时可以保存结果"
                ),
            )
        })?;
    if report.format > ExamReport::FORMAT {
        return Err(error!(
            "a newer version of Slotscope has saved this result",
            "这份结果是更新版本的 Slotscope 保存的"
        ));
    }
    Ok(report)
}

fn built_in(name: &str) -> Result<PathBuf, Error> {
    library::find(name).map(PathBuf::from).ok_or_else(|| {
        error!("`{name}` is not a built-in lesson", "`{name}` 不是内置课程").with_help(text!(
            "name its file: slotscope lessons LESSON.toml --replay RESULT.json",
            "请给出它的文件：slotscope lessons LESSON.toml --replay RESULT.json"
        ))
    })
}

fn time(text: &str) -> Result<Dur, Error> {
    match u64::try_from(scenario::parse_console_time(text)?) {
        Ok(us) if Dur(us) <= MAX_TIME => Ok(Dur(us)),
        _ => Err(error!(
            "the time `{text}` must be between 0 and {MAX_TIME}",
            "时间 `{text}` 必须在 0 到 {MAX_TIME} 之间"
        )),
    }
}

fn answer(commands: &[String], plan: &Plan, secrets: &Secrets) -> Result<Vec<Step>, Error> {
    let mut steps = Vec::new();
    for command in commands {
        let (at, line) = command.split_once(' ').unwrap_or((command, ""));
        let at = time(at)?;
        let line = &*secrets.in_line(line);
        let Request::Do(actions) = scenario::parse_line(line, plan, 0)? else {
            return Err(error!("`{line}` does not act on a node", "`{line}` 不是对节点的操作"));
        };
        steps.extend(actions.into_iter().map(|action| Step::new(at, action)));
    }
    steps.order_by_key(|step| step.at);
    Ok(steps)
}

fn describe(
    handed_in: &ExamReport,
    assignment: &Assignment,
    answer: &[Step],
    results: &[GoalResult],
) -> Report {
    let is_solved = all_met(results);
    let mut report = output::report();
    let tone = if is_solved { Tone::Good } else { Tone::Bad };
    report.answer(tone, handed_in.headline(is_solved));
    if handed_in.solved != is_solved {
        report.text(tr!("The file says the opposite.", "文件里写的结论与此相反。"));
    }
    if handed_in.model != MODEL {
        report.text(tr!(
            "It was saved with model {}, and this is model {MODEL}, so the run may differ.",
            "它是用模型 {} 保存的，而当前是模型 {MODEL}，运行过程可能不同。",
            handed_in.model
        ));
    }

    report.heading(tr!("Faults and goals", "故障与目标"));
    let mut checks = Table::new([Column::left(""), Column::left("")]);
    let repaired = repaired_faults(results);
    for (i, fault) in assignment.faults.iter().enumerate() {
        checks.row([result_cell(repaired.contains(&i)), fault.cause.get().into()]);
    }
    for met in results {
        checks.row([result_cell(met.ok), goal_line(met, None).into()]);
    }
    report.table(checks);

    if !answer.is_empty() {
        report.heading(tr!("Commands", "命令"));
        let mut commands = Table::new([Column::right(""), Column::left("")]);
        for Step { at, action, .. } in answer {
            let line = steps::with_names(&steps::echo(action));
            commands.row([Cell::new(Tone::Dim, at.rounded()), line.into()]);
        }
        report.table(commands);
    }
    report.heading(tr!("Stated in the file, and not checked", "文件自述，未经核对"));
    report.text(handed_in.circumstances());
    report
}
