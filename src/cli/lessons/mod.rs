//! `slotscope lessons`: lists, prints and verifies the lessons.

mod check;
mod replay;

use std::io::{self, Write};
use std::sync::Arc;
use std::{path::PathBuf, process::ExitCode};

use clap::Args;

use super::course;
use super::destinations::{Destinations, FileKind};
use super::exit::finish;
use super::output;
use super::receipt::{Receipt, write_output};
use super::screenshot::parse_size;
use engine::base::{Error, Lang, error, text, tr};
use learn::walk::{self, Tour};
use learn::{Depth, Palette, Theme, svg};
use scenario::{Answer, Lesson, NOTES, Prediction, Scenario, with_section};
use support::{Cell, Column, Order as _, Report, Table, Tone};

const MIN_SIZE: (u16, u16) = (80, 24);

#[derive(Args, Debug)]
#[command(about = tr!(
    "List the lessons on Redis Cluster and Sentinel, or print one",
    "列出关于 Redis Cluster 和哨兵的课程，或输出某一课"
))]
pub struct LessonsArgs {
    #[arg(help = tr!(
        "Lessons to print, by number, section, topic or file",
        "要输出的课程：编号、小节号、主题或文件"
    ))]
    names: Vec<PathBuf>,
    #[arg(long, group = "mode", help = tr!(
        "Verify the lessons: their answers, dials, bugs and exercises, and that each screen \
         shows what its text points at",
        "检查课程：答案、旋钮、缺陷和练习是否成立，每个画面是否显示了文字所指的内容"
    ))]
    check: bool,
    #[arg(long, requires = "check", help = tr!(
        "With --check, also require what the built-in lessons have, such as pointers and \
         mistakes",
        "与 --check 连用，还要求具备内置课程都有的内容，例如指向和常见错误"
    ))]
    strict: bool,
    #[arg(long, group = "mode", requires = "names", help = tr!(
        "Print every screen of a lesson as text",
        "以文本形式输出一课的每个画面"
    ))]
    screens: bool,
    #[arg(long, value_name = "OUT.svg", group = "mode", requires = "names", help = tr!(
        "Write a lesson's key moment as an SVG picture (`-` for standard output)",
        "把一课的关键时刻保存为 SVG 图片（`-` 表示标准输出）"
    ))]
    svg: Option<PathBuf>,
    #[arg(long, value_name = "N", requires = "svg", help = tr!(
        "With --svg, write this screen instead, as --screens numbers it",
        "与 --svg 连用，改为保存这个画面，编号同 --screens"
    ))]
    screen: Option<usize>,
    #[arg(long, value_name = "COLUMNSxROWS", default_value = "80x24", help = tr!(
        "Size of the terminal for --screens and --svg",
        "--screens 和 --svg 使用的终端大小"
    ))]
    size: String,
    #[arg(long, group = "mode", help = tr!(
        "Print each version of the lessons' scripts as JSON, with the replies that it gets",
        "以 JSON 输出课程脚本的每个版本及其收到的回复"
    ))]
    scripts: bool,
    #[arg(long, value_name = "RESULT.json", group = "mode", help = tr!(
        "Run the commands in a saved result of the exam again, and check them",
        "重新运行已保存的考试结果中的命令，并检查是否解决"
    ))]
    replay: Option<PathBuf>,
    #[arg(from_global)]
    lang: Option<Lang>,
    #[arg(from_global)]
    palette: Option<Palette>,
}

pub fn run(args: &LessonsArgs) -> ExitCode {
    finish(try_run(args))
}

/// A lesson and its file.
struct LoadedLesson {
    file: PathBuf,
    content: Scenario,
    lesson: Arc<Lesson>,
}

impl LoadedLesson {
    fn load(file: PathBuf) -> Result<LoadedLesson, Error> {
        let content = Scenario::load(&file)?;
        let Some(lesson) = content.lesson.clone() else {
            let file = file.display();
            return Err(error!("{file} is not a lesson", "{file} 不是课程").with_help(text!(
                "`slotscope lessons` lists them",
                "`slotscope lessons` 可以列出全部课程"
            )));
        };
        Ok(LoadedLesson { file, content, lesson })
    }

    fn tour<'a>(&'a self, langs: &'a [Lang], sizes: &'a [(u16, u16)]) -> Tour<'a> {
        let theme = Theme::new(Depth::True);
        Tour { scenario: &self.content, langs, theme, sizes }
    }
}

fn try_run(args: &LessonsArgs) -> Result<ExitCode, Error> {
    let size = parse_size(&args.size)?;
    check_options(args, size)?;
    if let Some(file) = &args.replay {
        return replay::run(file, args.names.first());
    }
    let files = course::find(&args.names)?;
    let is_search = !course::are_names(&args.names);
    if is_search && files.len() > 1 && !(args.check || args.scripts || args.screens) {
        return course::list(&files).map(|()| ExitCode::SUCCESS);
    }
    let lessons = files.into_iter().map(LoadedLesson::load).collect::<Result<Vec<_>, _>>()?;
    if args.check {
        return check::run(args, &lessons);
    }
    print_lessons(args, &lessons, size)?;
    Ok(ExitCode::SUCCESS)
}

fn check_options(args: &LessonsArgs, (width, height): (u16, u16)) -> Result<(), Error> {
    let (min_width, min_height) = MIN_SIZE;
    if width < min_width || height < min_height {
        return Err(error!(
            "--size `{}`: lessons need at least 80x24",
            "--size `{}`：课程至少需要 80x24", args.size
        ));
    }
    if args.svg.is_some() && args.names.len() > 1 {
        return Err(error!("--svg takes one lesson", "--svg 一次只能处理一课"));
    }
    if args.replay.is_some() && args.names.len() > 1 {
        return Err(error!("--replay takes one lesson", "--replay 一次只能处理一课"));
    }
    Ok(())
}

/// Prints the screens, the picture, the scripts or the text of each lesson.
fn print_lessons(
    args: &LessonsArgs,
    lessons: &[LoadedLesson],
    size: (u16, u16),
) -> Result<(), Error> {
    let mut report = output::report();
    for loaded in lessons {
        if args.screens {
            output::print(|out| print_screens(out, loaded.tour(&[Lang::current()], &[size])))?;
        } else if let Some(out) = &args.svg {
            Destinations::default().file_or_stdout("--svg", FileKind::Svg, Some(out)).check()?;
            let theme = Theme::new(Depth::True).with(args.palette.unwrap_or_default());
            let svg =
                picture(Tour { theme, ..loaded.tour(&[Lang::current()], &[size]) }, args.screen)?;
            write_output(out, &svg)?;
            let mut receipt = Receipt::new();
            receipt.add_file(
                out,
                &tr!("It shows a screen of the lesson.", "内容是这一课的一个画面。"),
            );
            receipt.show()?;
        } else if args.scripts {
            for script in Lang::En.scope(|| scenario::with_replies(&loaded.content)) {
                output::print(|out| writeln!(out, "{script}"))?;
            }
        } else {
            describe(&mut report, loaded);
        }
    }
    output::show(&report)
}

fn title(lesson: &Lesson) -> String {
    with_section(lesson.title.get(), &lesson.chapter)
}

/// Adds the text of a lesson, without its answers.
fn describe(report: &mut Report, loaded: &LoadedLesson) {
    let lesson = &loaded.lesson;
    report.blank();
    report.answer(Tone::Strong, format!("{} {}", lesson.order, title(lesson)));
    report.text(lesson.goal.get());
    report.blank();
    report.table(story_table(lesson, loaded.content.seed));
    report.heading(tr!("Exercise", "练习"));
    report.text(lesson.exercise.task.get());
    report.heading(tr!("Summary", "小结"));
    report.text(lesson.summary.get());
    report.blank();
    for command in &lesson.commands {
        report.command(&command.en);
    }
    if !lesson.notes.is_empty() {
        report.heading(NOTES.get());
    }
    for note in &lesson.notes {
        report.item(note.text.get());
    }
    report.blank();
    report.aside(tr!("Play this lesson:", "开始这一课："));
    report.command(format!("slotscope learn {}", scenario::path_in_command(&loaded.file)));
}

/// Returns the narration and the questions by time. A question comes before its answer.
fn story_table(lesson: &Lesson, seed: u64) -> Table {
    let mut rows = Vec::new();
    for say in &lesson.says {
        rows.push((say.at, vec![Cell::from(say.text.get())]));
    }
    for prediction in &lesson.predictions {
        rows.push((prediction.at, question_cells(prediction, seed)));
    }
    rows.order_by_key(|(at, _)| *at);
    let mut story = Table::new([Column::right(""), Column::left("")]);
    for (at, cells) in rows {
        for (i, cell) in cells.into_iter().enumerate() {
            let time = if i == 0 { at.rounded() } else { String::new() };
            story.row([Cell::new(Tone::Dim, time), cell]);
        }
    }
    story
}

/// Returns the lines of a question and of its choices.
fn question_cells(prediction: &Prediction, seed: u64) -> Vec<Cell> {
    let mut lines = vec![Cell::new(Tone::Strong, prediction.question.get())];
    match &prediction.answer {
        Answer::Choice(choices) => {
            for (i, choice) in prediction.order(seed).into_iter().enumerate() {
                lines.push(format!("  {}) {}", i + 1, choices[choice].text.get()).into());
            }
        }
        Answer::Number { near: 0, .. } => {}
        Answer::Number { near, .. } => {
            lines.push(tr!("  (off by {near} still counts)", "  （误差 {near} 以内算对）").into());
        }
    }
    lines
}

fn print_screens(out: &mut impl Write, tour: Tour<'_>) -> io::Result<()> {
    let walk = tour.walk();
    for (i, shot) in walk.shots.iter().enumerate() {
        writeln!(out, "==== {}", tr!("screen {}: {}", "画面 {}：{}", i + 1, shot.name))?;
        writeln!(out, "{}", walk::lines(&shot.buffer).join("\n"))?;
        for flaw in &shot.flaws {
            writeln!(out, "FAIL {flaw}")?;
        }
        for remark in &shot.clutter {
            writeln!(out, "NOTE {remark}")?;
        }
    }
    for obstacle in &walk.obstacles {
        writeln!(out, "FAIL {obstacle}")?;
    }
    Ok(())
}

/// Returns a screen of the walk as SVG, or the key moment.
fn picture(tour: Tour<'_>, screen: Option<usize>) -> Result<String, Error> {
    let Some(number) = screen else {
        let none = tr!(
            "the lesson has no [lesson.picture]; choose a screen with --screen",
            "这一课没有 [lesson.picture]；请用 --screen 选择画面"
        );
        return Ok(svg(&tour.key_moment().ok_or(none)?.buffer));
    };
    let shots = tour.walk().shots;
    match number.checked_sub(1).and_then(|i| shots.get(i)) {
        Some(shot) => Ok(svg(&shot.buffer)),
        None => Err(error!(
            "--screen {number}: the lesson has screens 1 to {}",
            "--screen {number}：这一课的画面编号是 1 到 {}",
            shots.len()
        )),
    }
}
