//! Generates a lesson's page in the book, in one language.

use std::fmt::Write as _;

use engine::base::{Dur, Lang, Localized, localized, tr};
use scenario::{
    Answer, BUG, Bug, CORE_SIGN, DIAL, Dial, Exercise, Lesson, NOTES, Prediction, Scenario, Term,
    Text, Truth, all_met, is_core, next_core, section_of, with_section,
};

use super::markdown::{add_collapsed, block_quote, code_block, escape, table_row};

const WORDS: Localized = localized("New words", "新术语");
const OLD_WORDS: Localized = localized("Words from earlier lessons", "前面课程里的术语");
const NARRATION: Localized = localized("What happens", "过程");
const ANSWER: Localized = localized("Answer", "答案");
const EXERCISE: Localized = localized("Exercise", "练习");
const EXERCISE_HELP: Localized = localized(
    "In the player, `L` jumps to it. Type commands, and press Enter on an empty line to check.",
    "在播放器里按 `L` 可以直接跳到练习。输入命令，再在空行上按 Enter 检查。",
);
const DRAWN: Localized = localized(
    "A seed draws the deployment and its faults, so the hints and the solution are only in the \
     player. [The exam](../about.md#the-exam) says how to repeat an incident, and how to hand in \
     the result.",
    "部署和故障都由种子抽取，所以提示和参考答案只在播放器里。怎样重做同一次事故、怎样提交结果，\
     见[期末考试](../about-zh.md#期末考试)。",
);
const HINTS: Localized = localized("Hints", "提示");
const SOLUTION: Localized = localized("A solution", "参考答案");
const PRINTS: Localized = localized("It prints:", "脚本输出：");
const PICK: Localized = localized("What should replace this code?", "下面这段代码应该换成哪一个？");
const RUN: Localized = localized("The lesson, to play", "播放这一课");
const OWN_WINDOW: Localized = localized("In a window of its own", "在新窗口中打开");
const SUMMARY: Localized = localized("Summary", "小结");
const COMMANDS: Localized = localized("With a real cluster", "在真实集群上");

/// Renders a lesson's page as Markdown. `truths` holds the answers from [`Lesson::truths`],
/// `images` is the path to the screenshot directory, and `solution` is the text of the exercise's
/// solution.
pub fn markdown(
    name: &str,
    scenario: &Scenario,
    truths: &[Option<Truth>],
    images: &str,
    solution: &str,
) -> String {
    let lesson = scenario.lesson.as_ref().expect("a lesson");
    let title = with_section(lesson.title.get(), &lesson.chapter);
    let mut out = format!("# {}. {title}\n\n", lesson.order);
    let _ = writeln!(out, "{}\n", place_in_course(lesson.order));
    add_invitation(&mut out, name, lesson, images);
    add_terms(&mut out, lesson);
    let _ = writeln!(out, "## {}\n", NARRATION.get());
    out.push_str(&story(&format!("{images}/{name}.svg"), lesson, truths, scenario.seed));
    if let Some(dial) = &lesson.dial {
        out.push_str(&dial_section(scenario, dial));
    }
    for bug in &lesson.bugs {
        out.push_str(&bug_section(scenario, bug));
    }
    let exercise = &lesson.exercise;
    let _ = writeln!(
        out,
        "## {}\n\n{}\n\n{}\n",
        EXERCISE.get(),
        escape(exercise.task.get()),
        EXERCISE_HELP.get()
    );
    if lesson.draws_incident() {
        let _ = writeln!(out, "{}\n", DRAWN.get());
    } else {
        add_help(&mut out, exercise, solution);
    }
    add_conclusion(&mut out, lesson);
    out
}

/// Adds the embedded player, the goal, and the command that plays the lesson.
fn add_invitation(out: &mut String, name: &str, lesson: &Lesson, images: &str) {
    let root = images.split("images").next().unwrap_or_default();
    let address =
        format!("{root}web/index.html#run=lessons/{name}&lesson=1&lang={}", Lang::current().name());
    let _ = writeln!(
        out,
        "<iframe class=\"run\" src=\"{address}\" title=\"{}\"></iframe>\n\n[{}]({address})\n",
        RUN.get(),
        OWN_WINDOW.get()
    );
    let goal = escape(lesson.goal.get());
    *out += &tr!("**Goal.** {goal}\n\n", "**目标**：{goal}\n\n");
    let number = lesson.order;
    *out += &tr!(
        "In a terminal: `slotscope learn {number}`. Or read on, and guess before you open an \
         answer.\n\n",
        "在终端里：`slotscope learn {number} --lang zh`。也可以接着读下去：\
         先猜一猜，再展开答案。\n\n"
    );
}

fn add_terms(out: &mut String, lesson: &Lesson) {
    let (new, old) = lesson.terms();
    if !new.is_empty() {
        let _ = writeln!(out, "## {}\n\n{}", WORDS.get(), definitions(&new));
    }
    if !old.is_empty() {
        add_collapsed(out, OLD_WORDS.get(), &definitions(&old));
    }
}

fn add_help(out: &mut String, exercise: &Exercise, solution: &str) {
    let item = |hint: &Text| format!("1. {}\n", escape(hint.get()));
    add_collapsed(out, HINTS.get(), &String::from_iter(exercise.hints.iter().map(item)));
    let solution = format!("```text\n{}\n```\n", solution.trim_end());
    add_collapsed(out, SOLUTION.get(), &solution);
}

fn add_conclusion(out: &mut String, lesson: &Lesson) {
    let commands = Vec::from_iter(lesson.commands.iter().map(|command| command.get()));
    let _ = writeln!(out, "## {}\n\n{}\n", SUMMARY.get(), escape(lesson.summary.get()));
    if let Some(versions) = &lesson.versions {
        let _ = writeln!(out, "{}\n", escape(versions.get()));
    }
    let _ = writeln!(out, "## {}\n\n```sh\n{}\n```", COMMANDS.get(), commands.join("\n"));
    if !lesson.notes.is_empty() {
        let _ = writeln!(out, "\n## {}\n", NOTES.get());
    }
    for note in &lesson.notes {
        let _ = writeln!(out, "- §{} {}", note.section, escape(note.text.get()));
    }
}

/// Names the section of a built-in lesson and, on the core path, links to the next lesson of that.
fn place_in_course(lesson: u32) -> String {
    let section = section_of(lesson).get();
    if !is_core(lesson) {
        return section.into();
    }
    let next = next_core(lesson).and_then(|n| Some((n, library::find(&n.to_string())?)));
    let Some((next, path)) = next else {
        return tr!(
            "{section} · {CORE_SIGN} The core path ends with this lesson.",
            "{section} · {CORE_SIGN} 这是核心路线的最后一课。"
        );
    };
    let file = library::inside(&path).trim_start_matches("lessons/");
    tr!(
        "{section} · {CORE_SIGN} On the core path, which goes on with [lesson {next}]({file}.md).",
        "{section} · {CORE_SIGN} 核心路线上的一课，下一站是[第 {next} 课]({file}.md)。"
    )
}

/// Formats a dial as a table with the measures of each value.
fn dial_section(scenario: &Scenario, dial: &Dial) -> String {
    let source = &scenario.source;
    let mut out = format!("## {}\n\n{}\n\n", DIAL.get(), escape(dial.text.get()));
    let mut header = vec![escape(dial.label.get())];
    header.extend(dial.readings.iter().map(|reading| escape(reading.label.get())));
    out += &table_row(&header);
    out += &table_row(&vec!["---".into(); header.len()]);
    for (i, notch) in dial.notches.iter().enumerate() {
        let Ok(turned) = dial.run(i, source, &scenario.plan, scenario.seed) else { continue };
        let mut cells = vec![escape(notch.label.get())];
        for (reading, number) in dial.readings.iter().zip(turned.numbers) {
            cells.push(escape(&reading.text(number)));
        }
        out += &table_row(&cells);
    }
    out + "\n"
}

/// Formats a script with what it does, its fixes, and a collapsed answer.
fn bug_section(scenario: &Scenario, bug: &Bug) -> String {
    let title = with_section(BUG.get(), &bug.section);
    let mut out = format!("## {title}\n\n{}\n\n", escape(bug.text.get()));
    let script = &bug.variants[Bug::ORIGINAL];
    out += &code_block("python", &Vec::from_iter(bug.code(script).cloned()).join("\n"));
    if !script.prints.is_empty() {
        out += &format!("{}\n\n", PRINTS.get());
        out += &code_block("text", &script.prints.join("\n"));
    }
    for goal in bug.run(Bug::ORIGINAL, &scenario.plan, scenario.seed) {
        out += &format!("- {} {}\n", sign(goal.ok), escape(goal.text.get()));
    }
    out += &format!("\n{}\n\n", PICK.get());
    out += &code_block("python", &script.snippet());
    add_fixes(&mut out, scenario, bug);
    out
}

/// Adds the fixes of a script, and a collapsed answer that says which of them passes.
fn add_fixes(out: &mut String, scenario: &Scenario, bug: &Bug) {
    let mut answers = String::new();
    for (position, version) in bug.order(scenario.seed).into_iter().enumerate() {
        let fix = &bug.variants[version];
        let name = tr!("Fix {}", "改法 {}", position + 1);
        *out += &format!("**{name}**\n\n{}", code_block("python", &fix.snippet()));
        let passes = all_met(&bug.run(version, &scenario.plan, scenario.seed));
        let why = if passes { Some(&bug.because) } else { fix.why.as_ref() };
        let why = why.map_or(String::new(), |why| escape(why.get()));
        answers += format!("- {} **{name}** {why}", sign(passes)).trim_end();
        answers.push('\n');
    }
    add_collapsed(out, ANSWER.get(), &answers);
}

fn sign(is_ok: bool) -> char {
    if is_ok { '✓' } else { '✗' }
}

/// Formats terms with their definitions as a list.
fn definitions(terms: &[&Term]) -> String {
    let row = |t: &&Term| {
        let word = escape(t.word.get());
        let meaning = escape(t.meaning.get());
        tr!("- **{word}**: {meaning}\n", "- **{word}**：{meaning}\n")
    };
    terms.iter().map(row).collect()
}

/// Formats the explanations, the screenshot and the questions in chronological order.
fn story(image: &str, lesson: &Lesson, truths: &[Option<Truth>], seed: u64) -> String {
    let mut parts = Vec::new();
    for say in &lesson.says {
        parts.push((say.at, timed_text(say.at, &escape(say.text.get()))));
    }
    if let Some(picture) = &lesson.picture {
        let caption = escape(picture.caption.get());
        parts.push((picture.at, format!("![{caption}]({image})\n\n*{caption}*\n\n")));
    }
    for (prediction, truth) in lesson.predictions.iter().zip(truths) {
        parts.push((prediction.at, question(prediction, *truth, seed)));
    }
    // The sort is stable, so the parts of one moment keep the order above.
    parts.sort_by_key(|(at, _)| *at);
    parts.into_iter().map(|(_, text)| text).collect()
}

/// Formats an explanation with its timestamp, which is relative to when the deployment was formed.
fn timed_text(at: Dur, text: &str) -> String {
    let ms = at.as_ms();
    let seconds = format!("{}.{:03}", ms / 1000, ms % 1000);
    let seconds = seconds.trim_end_matches('0').trim_end_matches('.');
    tr!("**{seconds} s** {text}\n\n", "**第 {seconds} 秒** {text}\n\n")
}

/// Formats a question with a collapsed answer.
fn question(prediction: &Prediction, truth: Option<Truth>, seed: u64) -> String {
    let question = escape(prediction.question.get());
    let mut out = tr!("**Predict.** {question}\n\n", "**先猜一猜**：{question}\n\n");
    if let Answer::Choice(choices) = &prediction.answer {
        for i in prediction.order(seed) {
            out += &format!("- {}\n", escape(choices[i].text.get()));
        }
        out.push('\n');
    }
    let answer = escape(&prediction.answer_text(truth));
    let because = escape(prediction.because.get());
    add_collapsed(&mut out, ANSWER.get(), &format!("**{answer}**\n\n{because}\n"));
    block_quote(&out)
}
