//! `slotscope lessons`: lists, prints and verifies the lessons.

use std::io::{self, Write};
use std::{path::PathBuf, process::ExitCode};

use clap::Args;

use super::{finish, output};
use crate::base::localized;
use crate::scenario::lesson::{
    Answer, Lang, Lesson,
    page::{NOTES, answer},
};
use crate::scenario::{self, Scenario, library};

/// List the lessons on Redis Cluster and Sentinel, or print one
#[derive(Args, Debug)]
pub struct LessonsArgs {
    /// Lessons to print, by number, name or file
    names: Vec<PathBuf>,
    /// Verify the lessons: each question must have an answer, and each exercise must fail unsolved
    /// and pass solved
    #[arg(long)]
    check: bool,
    #[arg(from_global)]
    lang: Option<Lang>,
}

/// Parses the value of `--lang`.
pub(super) fn lang(text: &str) -> Result<Lang, String> {
    Lang::of(text).ok_or_else(|| format!("unknown language `{text}`; the languages are en and zh"))
}

/// Returns the language given by `--lang`, falling back to the locale environment variables.
pub(super) fn language(lang: Option<Lang>) -> Lang {
    lang.unwrap_or_else(|| {
        Lang::detect(["LC_ALL", "LC_MESSAGES", "LANG"].map(|name| std::env::var(name).ok()))
    })
}

pub fn run(args: &LessonsArgs) -> ExitCode {
    finish("lessons", try_run(args))
}

fn try_run(args: &LessonsArgs) -> Result<ExitCode, String> {
    let lang = language(args.lang);
    let mut scenarios = Vec::new();
    for name in &args.names {
        let s = scenario::load(name).map_err(|e| e.to_string())?;
        if s.lesson.is_none() {
            return Err(format!(
                "{} is not a lesson; `slotscope lessons` lists them",
                name.display()
            ));
        }
        scenarios.push((s.name.clone(), s));
    }
    let list = scenarios.is_empty();
    if list {
        scenarios = library::lessons();
    }
    let mut ok = true;
    for (name, s) in &scenarios {
        let Some(lesson) = &s.lesson else { continue };
        // The exit code covers all checks, even if the output pipe is closed early.
        output::print(|out| match (args.check, list) {
            (true, _) => {
                let (good, text) = check(name, s, lesson, lang);
                ok &= good;
                write!(out, "{text}")
            }
            (false, true) => {
                writeln!(out, "{:>3}  {name:<26} {}", lesson.order, lesson.title.get(lang))
            }
            (false, false) => print(out, lesson, lang),
        })?;
    }
    Ok(ExitCode::from(if ok { 0 } else { 1 }))
}

/// Prints the lesson without its answers.
fn print(out: &mut impl Write, l: &Lesson, lang: Lang) -> io::Result<()> {
    writeln!(out, "{} {}\n\n{}\n", l.order, l.title.get(lang), l.goal.get(lang))?;
    for say in &l.says {
        writeln!(out, "{:>8}  {}", say.at.to_string(), say.text.get(lang))?;
    }
    for p in &l.predictions {
        writeln!(out, "\n{:>8}  {}", p.at.to_string(), p.question.get(lang))?;
        match &p.answer {
            Answer::Choice(choices) => {
                for (i, c) in choices.iter().enumerate() {
                    writeln!(out, "          {}) {}", i + 1, c.text.get(lang))?;
                }
            }
            Answer::Number { near: 0, .. } => {}
            Answer::Number { near, .. } => {
                let counts = localized("(off by {0} still counts)", "（误差 {0} 以内算对）");
                writeln!(out, "          {}", counts.with(lang, &[near]))?;
            }
        }
    }
    writeln!(out, "\n{}\n\n{}\n", l.exercise.task.get(lang), l.summary.get(lang))?;
    l.commands.iter().try_for_each(|command| writeln!(out, "  {command}"))?;
    if !l.notes.is_empty() {
        writeln!(out, "\n{}\n", NOTES.get(lang))?;
    }
    l.notes.iter().try_for_each(|note| writeln!(out, "  {}", note.text.get(lang)))?;
    writeln!(out)
}

/// Runs a lesson and its exercise. Returns whether all checks passed, and a report.
fn check(name: &str, s: &Scenario, l: &Lesson, lang: Lang) -> (bool, String) {
    let mut ok = true;
    let mut report = format!("{name}: {}\n", l.title.get(lang));
    let mut line = |good: bool, text: String| {
        ok &= good;
        report += &format!("{} {text}\n", if good { "ok  " } else { "FAIL" });
    };
    let outcome = s.run(s.seed, crate::trace::Level::Headline);
    for v in outcome.verdicts.iter().filter(|v| !v.ok) {
        line(false, v.to_string());
    }
    line(outcome.ok(), format!("run: {} expectations", outcome.verdicts.len()));
    for (p, truth) in l.predictions.iter().zip(l.truths(&s.plan, s.seed)) {
        line(truth.is_some(), format!("{} -> {}", p.question.get(lang), answer(p, truth, lang)));
    }
    let plan = l.exercise.plan(&s.plan);
    let unsolved = l.exercise.judge(&plan, s.seed, &[], crate::base::Dur::ZERO);
    let open = unsolved.iter().filter(|v| !v.ok).count();
    line(open > 0, format!("exercise unsolved: {open} of {} fail", unsolved.len()));
    for v in l.exercise.solved(&plan, s.seed) {
        line(v.ok, format!("exercise solved: {v}"));
    }
    (ok, report)
}
