//! `slotscope lessons --check`: verifies the answers and the screens of lessons.

use std::process::ExitCode;

use super::{LessonsArgs, LoadedLesson, MIN_SIZE};
use crate::cli::exit::Exit;
use crate::cli::output;
use engine::base::{Error, Lang, tr};
use scenario::{CheckLine, Checks, verify, verify_completeness};
use support::{Column, Report, Table, Tone, counted, result_cell};

/// The sizes in which `--check` looks at every screen.
const CHECKED_SIZES: [(u16, u16); 2] = [MIN_SIZE, (120, 36)];

pub(super) fn run(args: &LessonsArgs, lessons: &[LoadedLesson]) -> Result<ExitCode, Error> {
    let mut results = Vec::new();
    for loaded in lessons {
        let mut checks = verify(&loaded.content, &loaded.lesson);
        if args.strict {
            verify_completeness(&mut checks, &loaded.lesson);
        }
        verify_screens(&mut checks, loaded);
        results.push(checks);
    }
    output::show(&check_report(lessons, &results))?;
    Ok(Exit::Failed.when(!results.iter().all(Checks::is_ok)))
}

fn verify_screens(checks: &mut Checks, loaded: &LoadedLesson) {
    // A lesson without pointers makes no promise about its screens, and long cards are paged.
    let has_pointers = loaded.lesson.says.iter().any(|say| say.has_points);
    let walk = loaded.tour(&Lang::ALL, &CHECKED_SIZES).walk();
    for (i, shot) in walk.shots.iter().enumerate() {
        for flaw in &shot.flaws {
            checks.add(
                !has_pointers,
                tr!("screen {}, {}: {flaw}", "画面 {}（{}）：{flaw}", i + 1, shot.name),
            );
        }
    }
    for obstacle in &walk.obstacles {
        checks.add(!has_pointers, tr!("walk: {obstacle}", "逐屏浏览：{obstacle}"));
    }
    if walk.obstacles.is_empty() {
        checks.add(
            true,
            tr!(
                "walk: Enter leads through {} screens",
                "逐屏浏览：按 Enter 可以走完 {} 个画面",
                walk.shots.len()
            ),
        );
    }
}

/// Describes the failed checks or, with `-v`, all of them.
fn check_report(lessons: &[LoadedLesson], checks: &[Checks]) -> Report {
    let mut report = output::report();
    let lines = || checks.iter().flat_map(|checks| &checks.lines);
    let all = counted(lines().count(), "check", "项检查");
    let of = counted(lessons.len(), "lesson", "节课");
    match lines().filter(|line| !line.ok).count() {
        0 => {
            report.answer(Tone::Good, tr!("ok: {of} passed {all}.", "通过：{of}的 {all}全部通过。"))
        }
        failed => report.answer(
            Tone::Bad,
            tr!("FAILED: {failed} of {all} of {of}.", "未通过：{of}的 {all}中有 {failed} 项失败。"),
        ),
    }
    for (loaded, checks) in lessons.iter().zip(checks) {
        if checks.is_ok() && !report.is_verbose() {
            continue;
        }
        let title = loaded.lesson.title.get();
        report.heading(tr!("{}: {title}", "{}：{title}", loaded.content.name));
        let mut table = Table::new([Column::left(""), Column::left("")]);
        for CheckLine { ok, text } in &checks.lines {
            if !ok || report.is_verbose() {
                table.row([result_cell(*ok), text.into()]);
            }
        }
        report.table(table);
    }
    if !report.is_verbose() {
        report.blank();
        report.aside(tr!("Each check: -v", "每项检查：-v"));
    }
    report
}
