//! Finds and lists the lessons that the arguments of `learn` or `lessons` ask for.

use std::path::{Path, PathBuf};

use super::output;
use engine::base::{Error, error, tr};
use engine::params::{did_you_mean, mistyped};
use learn::{Keywords, search};
use scenario::{CORE_SIGN, Scenario, with_section};
use support::lookalike::plain;
use support::{Cell, Column, Table, Tone, counted};

/// Whether there are arguments, and each is a file or a built-in lesson and not part of a topic.
pub(super) fn are_names(words: &[PathBuf]) -> bool {
    let is_name = |word: &PathBuf| {
        let text = word.to_string_lossy();
        let is_path = text == "-" || text.ends_with(".toml") || text.contains('/');
        let is_lesson = library::find(&text).is_some_and(|path| path.starts_with("@/lessons/"));
        is_path || is_lesson || word.exists() && !word.is_dir()
    };
    !words.is_empty() && words.iter().all(is_name)
}

/// Joins the arguments, so that a topic needs no quotes.
pub(super) fn query(words: &[PathBuf]) -> String {
    let words = Vec::from_iter(words.iter().map(|word| word.to_string_lossy()));
    plain(&words.join(" ")).trim().into()
}

/// Returns the files of the lessons in the order of the course. No arguments ask for all.
pub(super) fn find(words: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    if are_names(words) {
        return Ok(words.to_vec());
    }
    let query = query(words);
    let lessons = scenario::built_in_lessons();
    let all = Vec::from_iter(lessons.iter().map(|(name, lesson)| Keywords::of(name, lesson)));
    let mut found = search(&query, &all);
    let Some(&best) = found.first() else { return Err(no_match(&query, &all)) };
    if all[best].is_named(&query) {
        found.truncate(1);
    }
    found.sort_unstable();
    Ok(found.into_iter().map(|at| format!("@/lessons/{}.toml", lessons[at].0).into()).collect())
}

fn no_match(query: &str, all: &[Keywords]) -> Error {
    let count = all.len();
    let help = if query.starts_with(|c: char| c.is_ascii_digit()) {
        tr!(
            "the lessons are numbered 1 to {count}, and the sections 5.1 to 5.6",
            "课程编号是 1 到 {count}，小节号是 5.1 到 5.6"
        )
    } else if library::find(query).is_some() {
        tr!(
            "a scenario has this name: `slotscope play {query}`",
            "有一个场景叫这个名字：`slotscope play {query}`"
        )
    } else if let Some(near) = mistyped(query, all.iter().flat_map(Keywords::english)) {
        did_you_mean(near)
    } else {
        tr!(
            "try one word, such as `failover`, `sentinel` or `backup`. `slotscope lessons` lists \
             all {count}",
            "可以只写一个词，例如“故障转移”“哨兵”或“备份”。`slotscope lessons` 会列出全部 {count} 课"
        )
    };
    error!("no lesson matches `{query}`", "没有与 `{query}` 匹配的课程").with_help(help)
}

/// Prints the titles of lessons under the headings of their sections.
pub(super) fn list(files: &[impl AsRef<Path>]) -> Result<(), Error> {
    let mut lessons = Vec::new();
    for file in files {
        let scenario = Scenario::load(file.as_ref())?;
        lessons.extend(scenario.lesson.map(|lesson| (scenario.name, lesson)));
    }
    let mut report = output::report();
    let heading = |order| scenario::section_of(order).get();
    for section in lessons.chunk_by(|(_, a), (_, b)| heading(a.order) == heading(b.order)) {
        report.heading(heading(section[0].1.order));
        let mut table = Table::new([Column::right(""), Column::left(""), Column::left("")]);
        for (name, lesson) in section {
            let name = if report.is_verbose() { name.as_str() } else { "" };
            let star = if scenario::is_core(lesson.order) { CORE_SIGN } else { '·' };
            let number = format!("{:>2} {star}", lesson.order);
            let title = with_section(lesson.title.get(), &lesson.chapter);
            table.row([number.into(), title.into(), Cell::new(Tone::Dim, name)]);
        }
        report.table(table);
    }
    report.blank();
    report.text(scenario::core_legend());
    let count = counted(lessons.len(), "lesson", "节课");
    let first = lessons.first().map_or(1, |(_, lesson)| lesson.order);
    let start = tr!(
        "{count}. Start one with: slotscope learn {first}",
        "共 {count}。开始学习：slotscope learn {first}"
    );
    report.answer(Tone::Plain, start);
    output::show(&report)
}
