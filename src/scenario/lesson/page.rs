//! Generates a lesson's page in the book, in one language.

use std::fmt::Write as _;

use super::{Answer, Lang, Lesson, Prediction, exam::Truth, glossary::Term};
use crate::base::{Dur, Localized, localized};

const GOAL: Localized = localized("**Goal.** {0}", "**目标**：{0}");
const PLAY: Localized = localized(
    "Play it: `slotscope play {0}`. Or read on, and guess before you open an answer.",
    "运行：`slotscope --lang zh play {0}`。也可以接着读下去：先猜一猜，再展开答案。",
);
const WORDS: Localized = localized("New words", "新术语");
const TERM: Localized = localized("- **{0}**: {1}", "- **{0}**：{1}");
const OLD_WORDS: Localized = localized("Words from earlier lessons", "前面课程里的术语");
const TOLD: Localized = localized("What happens", "过程");
const AT: Localized = localized("**{0} s** {1}", "**第 {0} 秒** {1}");
const PREDICT: Localized = localized("**Predict.** {0}", "**先猜一猜**：{0}");
const ANSWER: Localized = localized("Answer", "答案");
const EXERCISE: Localized = localized("Exercise", "练习");
const HOW: Localized = localized(
    "In the player, `L` begins it and `V` checks what you did.",
    "在播放器里按 `L` 开始，按 `V` 检查你的做法。",
);
const HINTS: Localized = localized("Hints", "提示");
const SOLUTION: Localized =
    localized("A solution, as lines for the console (`:`)", "一种解法：在控制台（`:`）里输入");
const RUN: Localized = localized("The lesson, to play", "播放这一课");
const ALONE: Localized = localized("In a window of its own", "在新窗口中打开");
const SUMMARY: Localized = localized("Summary", "小结");
const COMMANDS: Localized = localized("With a real cluster", "在真实集群上");
pub(crate) const NOTES: Localized = localized(
    "For readers of the textbook chapter “Redis集群与高可用” (Redis Cluster and high availability)",
    "给读过教材《Redis集群与高可用》一章的人",
);

/// Renders a lesson's page as Markdown. `truths` holds the answers from [`Lesson::truths`],
/// `images` is the path to the screenshot directory, and `solution` is the text of the exercise's
/// solution.
pub fn markdown(
    name: &str,
    l: &Lesson,
    truths: &[Option<Truth>],
    lang: Lang,
    images: &str,
    solution: &str,
) -> String {
    let mut out = format!("# {}. {}\n\n", l.order, l.title.get(lang));
    let _ = writeln!(out, "{}\n", GOAL.with(lang, &[&escape(l.goal.get(lang))]));
    let _ = writeln!(out, "{}\n", PLAY.with(lang, &[&l.order]));
    let (new, old) = l.terms();
    if !new.is_empty() {
        let _ = writeln!(out, "## {}\n\n{}", WORDS.get(lang), defined(&new, lang));
    }
    if !old.is_empty() {
        folded(&mut out, OLD_WORDS.get(lang), &defined(&old, lang));
    }
    let _ = writeln!(out, "## {}\n", TOLD.get(lang));
    out.push_str(&story(name, l, truths, lang, images));
    let root = images.split("images").next().unwrap_or_default();
    let address = format!("{root}web/index.html#run=lessons/{name}&lesson=1&lang={}", lang.name());
    let (title, alone) = (RUN.get(lang), ALONE.get(lang));
    let frame = format!(
        "<iframe class=\"run\" src=\"{address}\" title=\"{title}\" loading=\"lazy\"></iframe>"
    );
    let _ = writeln!(out, "## {title}\n\n{frame}\n\n[{alone}]({address})\n");
    let e = &l.exercise;
    let _ = writeln!(
        out,
        "## {}\n\n{}\n\n{}\n",
        EXERCISE.get(lang),
        escape(e.task.get(lang)),
        HOW.get(lang)
    );
    let hints: String =
        e.hints.iter().map(|hint| format!("1. {}\n", escape(hint.get(lang)))).collect();
    folded(&mut out, HINTS.get(lang), &hints);
    folded(&mut out, SOLUTION.get(lang), &format!("```text\n{}\n```\n", solution.trim_end()));
    let _ = writeln!(out, "## {}\n\n{}\n", SUMMARY.get(lang), escape(l.summary.get(lang)));
    if let Some(versions) = &l.versions {
        let _ = writeln!(out, "{}\n", escape(versions.get(lang)));
    }
    let _ = writeln!(out, "## {}\n\n```sh\n{}\n```", COMMANDS.get(lang), l.commands.join("\n"));
    if !l.notes.is_empty() {
        let _ = writeln!(out, "\n## {}\n", NOTES.get(lang));
    }
    for note in &l.notes {
        let _ = writeln!(out, "- {}", escape(note.text.get(lang)));
    }
    out
}

/// Formats terms with their definitions as a list.
fn defined(terms: &[&Term], lang: Lang) -> String {
    let row = |t: &&Term| {
        TERM.with(lang, &[&escape(t.word.get(lang)), &escape(t.meaning.get(lang))]) + "\n"
    };
    terms.iter().map(row).collect()
}

/// Formats the explanations, the screenshot and the questions in chronological order.
fn story(name: &str, l: &Lesson, truths: &[Option<Truth>], lang: Lang, images: &str) -> String {
    let says = l.says.iter().map(|s| (s.at, 0, told(s.at, &escape(s.text.get(lang)), lang)));
    let picture = l.picture.iter().map(|p| {
        let caption = escape(p.caption.get(lang));
        (p.at, 1, format!("![{caption}]({images}/{name}.svg)\n\n*{caption}*\n\n"))
    });
    let asked =
        l.predictions.iter().zip(truths).map(|(p, truth)| (p.at, 2, question(p, *truth, lang)));
    let mut parts: Vec<(Dur, u8, String)> = says.chain(picture).chain(asked).collect();
    parts.sort_by_key(|(at, kind, _)| (*at, *kind));
    parts.into_iter().map(|(_, _, text)| text).collect()
}

/// Formats an explanation with its timestamp, which is relative to when the deployment was formed.
fn told(at: Dur, text: &str, lang: Lang) -> String {
    let ms = at.0 / 1000;
    let seconds = format!("{}.{:03}", ms / 1000, ms % 1000);
    AT.with(lang, &[&seconds.trim_end_matches('0').trim_end_matches('.'), &text]) + "\n\n"
}

/// Formats a question with a collapsed answer.
fn question(p: &Prediction, truth: Option<Truth>, lang: Lang) -> String {
    let mut out = PREDICT.with(lang, &[&escape(p.question.get(lang))]) + "\n\n";
    if let Answer::Choice(choices) = &p.answer {
        choices.iter().for_each(|c| out += &format!("- {}\n", escape(c.text.get(lang))));
        out.push('\n');
    }
    let (answer, because) = (escape(&answer(p, truth, lang)), escape(p.because.get(lang)));
    folded(&mut out, ANSWER.get(lang), &format!("**{answer}**\n\n{because}\n"));
    let quoted =
        out.trim_end().lines().map(|line| format!("> {line}").trim_end().to_string() + "\n");
    quoted.collect::<String>() + "\n"
}

/// Adds a collapsed section that opens when its title is clicked.
fn folded(out: &mut String, title: &str, text: &str) {
    let _ = writeln!(out, "<details><summary>{title}</summary>\n\n{text}\n</details>\n");
}

/// Formats the correct answer to a prediction.
pub fn answer(p: &Prediction, truth: Option<Truth>, lang: Lang) -> String {
    match (&p.answer, truth) {
        (Answer::Choice(choices), Some(Truth::Choice(i))) if i < choices.len() => {
            choices[i].text.get(lang).to_string()
        }
        (Answer::Number { .. }, Some(Truth::Number(n))) => n.to_string(),
        _ => "?".into(),
    }
}

/// Escapes Markdown special characters.
fn escape(text: &str) -> String {
    let is_special = |c: char| matches!(c, '*' | '<' | '>' | '[' | ']' | '|' | '_' | '\\');
    text.chars().flat_map(|c| is_special(c).then_some('\\').into_iter().chain([c])).collect()
}
