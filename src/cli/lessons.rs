//! `slotscope lessons`: lists, prints and verifies the lessons.

use std::io::{self, Write};
use std::{path::PathBuf, process::ExitCode};

use clap::Args;

use super::export::{check_out, write_out};
use super::play::parse_size;
use super::{finish, output};
use crate::base::localized;
use crate::scenario::lesson::check::{Report, verify, verify_completeness};
use crate::scenario::lesson::staging::Staging;
use crate::scenario::lesson::with_section;
use crate::scenario::lesson::{Answer, Lang, Lesson, page::NOTES, scripts};
use crate::scenario::{self, Scenario, library};
use crate::tui::lesson::walk::{self, Tour};
use crate::tui::picture::svg;
use crate::tui::theme::{Depth, Theme};

/// The sizes in which `--check` looks at every screen.
const SIZES: [(u16, u16); 2] = [(80, 24), (120, 36)];

/// List the lessons on Redis Cluster and Sentinel, or print one
#[derive(Args, Debug)]
pub struct LessonsArgs {
    /// Lessons to print, by number, name or file
    names: Vec<PathBuf>,
    /// Verify the lessons: their answers, dials, bugs and exercises, and that each screen shows
    /// what its text points at
    #[arg(long, group = "mode")]
    check: bool,
    /// With --check, also require what the built-in lessons have, such as pointers and mistakes
    #[arg(long, requires = "check")]
    strict: bool,
    /// Print every screen of a lesson as text
    #[arg(long, group = "mode", requires = "names")]
    screens: bool,
    /// Write a lesson's key moment as an SVG picture (`-` for standard output)
    #[arg(long, value_name = "OUT.svg", group = "mode", requires = "names")]
    svg: Option<PathBuf>,
    /// With --svg, write this screen instead, as --screens numbers it
    #[arg(long, value_name = "N", requires = "svg")]
    screen: Option<usize>,
    /// Size of the terminal for --screens and --svg
    #[arg(long, value_name = "COLUMNSxROWS", default_value = "80x24")]
    size: String,
    /// Print each version of the lessons' scripts as JSON, with the replies that it gets
    #[arg(long, group = "mode", hide_short_help = true)]
    scripts: bool,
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
    finish(try_run(args))
}

/// A lesson and its file.
struct Loaded {
    file: PathBuf,
    scenario: Scenario,
    lesson: std::sync::Arc<Lesson>,
}

impl Loaded {
    fn from(file: PathBuf) -> Result<Loaded, String> {
        let scenario = scenario::load(&file).map_err(|e| e.to_string())?;
        let Some(lesson) = scenario.lesson.clone() else {
            let file = file.display();
            return Err(format!("{file} is not a lesson; `slotscope lessons` lists them"));
        };
        Ok(Loaded { file, scenario, lesson })
    }

    fn staging(&self) -> Staging {
        Staging::of(&self.scenario, scenario::source(&self.file).ok().as_ref()).unwrap_or_default()
    }

    fn tour<'a>(&'a self, langs: &'a [Lang], sizes: &'a [(u16, u16)]) -> Tour<'a> {
        let theme = Theme::new(Depth::True);
        Tour { scenario: &self.scenario, file: &self.file, langs, theme, sizes }
    }
}

fn try_run(args: &LessonsArgs) -> Result<ExitCode, String> {
    let lang = language(args.lang);
    let size = [parse_size(&args.size)?];
    if size[0].0 < SIZES[0].0 || size[0].1 < SIZES[0].1 {
        return Err(format!("--size `{}`: lessons need at least 80x24", args.size));
    }
    if args.svg.is_some() && args.names.len() > 1 {
        return Err("--svg takes one lesson".into());
    }
    let mut files = args.names.clone();
    if files.is_empty() {
        files.extend(library::paths().filter(|p| p.starts_with("@/lessons/")).map(PathBuf::from));
    }
    let lessons = files.into_iter().map(Loaded::from).collect::<Result<Vec<_>, _>>()?;
    let mut ok = true;
    for loaded in &lessons {
        let Loaded { scenario: s, lesson: l, .. } = loaded;
        if args.check {
            let report = check(loaded, args.strict, lang);
            // The exit code covers all checks, even if the output pipe is closed early.
            ok &= report.is_ok();
            output::print(|out| print_report(out, loaded, &report, lang))?;
        } else if args.screens {
            output::print(|out| print_screens(out, loaded.tour(&[lang], &size)))?;
        } else if let Some(out) = &args.svg {
            check_out(out)?;
            write_out(out, &picture(loaded.tour(&[lang], &size), args.screen)?)?;
        } else if args.scripts {
            for script in scripts::with_replies(s, &loaded.staging()) {
                output::print(|out| writeln!(out, "{script}"))?;
            }
        } else if args.names.is_empty() {
            let title = with_section(l.title.get(lang), &l.chapter, lang);
            output::print(|out| writeln!(out, "{:>3}  {:<26} {title}", l.order, s.name))?;
        } else {
            output::print(|out| print(out, l, s.seed, lang))?;
        }
    }
    Ok(ExitCode::from(if ok { 0 } else { 1 }))
}

/// Prints the lesson without its answers.
fn print(out: &mut impl Write, l: &Lesson, seed: u64, lang: Lang) -> io::Result<()> {
    let title = with_section(l.title.get(lang), &l.chapter, lang);
    writeln!(out, "{} {title}\n\n{}\n", l.order, l.goal.get(lang))?;
    for say in &l.says {
        writeln!(out, "{:>8}  {}", say.at.to_string(), say.text.get(lang))?;
    }
    for p in &l.predictions {
        writeln!(out, "\n{:>8}  {}", p.at.to_string(), p.question.get(lang))?;
        match &p.answer {
            Answer::Choice(choices) => {
                for (i, choice) in p.order(seed).into_iter().enumerate() {
                    writeln!(out, "          {}) {}", i + 1, choices[choice].text.get(lang))?;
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

fn check(loaded: &Loaded, is_strict: bool, lang: Lang) -> Report {
    let staging = loaded.staging();
    let mut report = verify(&loaded.scenario, &loaded.lesson, &staging, lang);
    if is_strict {
        verify_completeness(&mut report, &loaded.lesson, &staging);
    }
    // A lesson without pointers makes no promise about its screens, and long cards are paged.
    let has_pointers = staging.pointing_says > 0;
    let walk = loaded.tour(&Lang::ALL, &SIZES).walk();
    for (i, shot) in walk.shots.iter().enumerate() {
        for flaw in &shot.flaws {
            report.add(!has_pointers, format!("screen {}, {}: {flaw}", i + 1, shot.name));
        }
    }
    for obstacle in &walk.obstacles {
        report.add(!has_pointers, format!("walk: {obstacle}"));
    }
    if walk.obstacles.is_empty() {
        report.add(true, format!("walk: Enter leads through {} screens", walk.shots.len()));
    }
    report
}

fn print_report(
    out: &mut impl Write,
    loaded: &Loaded,
    report: &Report,
    lang: Lang,
) -> io::Result<()> {
    writeln!(out, "{}: {}", loaded.scenario.name, loaded.lesson.title.get(lang))?;
    for (ok, text) in &report.lines {
        writeln!(out, "{} {text}", if *ok { "ok  " } else { "FAIL" })?;
    }
    Ok(())
}

fn print_screens(out: &mut impl Write, tour: Tour<'_>) -> io::Result<()> {
    let walk = tour.walk();
    for (i, shot) in walk.shots.iter().enumerate() {
        writeln!(out, "==== screen {}: {}", i + 1, shot.name)?;
        writeln!(out, "{}", walk::lines(&shot.buffer).join("\n"))?;
        for flaw in &shot.flaws {
            writeln!(out, "FAIL {flaw}")?;
        }
    }
    for obstacle in &walk.obstacles {
        writeln!(out, "FAIL {obstacle}")?;
    }
    Ok(())
}

/// Returns a screen of the walk as SVG, or the key moment.
fn picture(tour: Tour<'_>, screen: Option<usize>) -> Result<String, String> {
    let Some(number) = screen else {
        let none = "the lesson has no [lesson.picture]; choose a screen with --screen";
        return Ok(svg(&tour.key_moment().ok_or(none)?.buffer));
    };
    let shots = tour.walk().shots;
    match number.checked_sub(1).and_then(|i| shots.get(i)) {
        Some(shot) => Ok(svg(&shot.buffer)),
        None => Err(format!("--screen {number}: the lesson has screens 1 to {}", shots.len())),
    }
}
