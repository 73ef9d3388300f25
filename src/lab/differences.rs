//! Describes how the provenance of saved results differs from another one. Experiments and searches
//! both refuse a folder that has any differences.

use std::{collections::BTreeSet, fmt::Display, path::Path};

use super::provenance::{Files, HIDDEN};
use engine::base::{Error, localized, text, tr};
use support::shorten;

const MAX_LINE_COLUMNS: usize = 100;

/// The differences between two provenances.
pub struct Differences<'a> {
    /// Where the first value of each pair comes from, such as "then".
    here: &'a str,
    /// Where the second value comes from.
    there: &'a str,
    /// One sentence per difference, safe to print on a terminal.
    pub sentences: Vec<String>,
}

impl<'a> Differences<'a> {
    pub fn new(here: &'a str, there: &'a str) -> Differences<'a> {
        Differences { here, there, sentences: Vec::new() }
    }

    /// Compares a saved provenance with the present one.
    pub fn then_and_now() -> Differences<'static> {
        Differences::new(localized("then", "原先").get(), localized("now", "现在").get())
    }

    fn add(&mut self, sentence: &str) {
        self.sentences.push(support::printable(sentence).into_owned());
    }

    fn add_both(&mut self, what: &str, first: impl Display, second: impl Display) {
        let Differences { here, there, .. } = *self;
        self.add(&tr!(
            "{what}: {first} {here}, {second} {there}",
            "{what}：{here}为 {first}，{there}为 {second}"
        ));
    }

    pub fn values<T: PartialEq + Display>(&mut self, what: &str, first: T, second: T) {
        if first != second {
            self.add_both(what, first, second);
        }
    }

    pub fn words(&mut self, what: &str, first: &[String], second: &[String]) {
        self.values(what, or_none(first), or_none(second));
    }

    /// Compares two lists of lines, and names some that only one of them has.
    pub fn lines(&mut self, what: &str, first: &[String], second: &[String]) {
        if first == second {
            return;
        }
        match (lines_missing_from(first, second), lines_missing_from(second, first)) {
            (None, None) => self.add(&tr!(
                "{what}: the same lines in a different order",
                "{what}：各行相同，但顺序不同"
            )),
            (Some(lines), None) => self.add_only(what, &lines, self.here),
            (None, Some(lines)) => self.add_only(what, &lines, self.there),
            (Some(first), Some(second)) => self.add_both(what, first, second),
        }
    }

    fn add_only(&mut self, what: &str, lines: &str, side: &str) {
        self.add(&tr!("{what}: {lines} only {side}", "{what}：只有{side}才有 {lines}"));
    }

    pub fn model(&mut self, first: u32, second: u32) {
        self.values(&tr!("the version of the model", "模型的版本"), first, second);
    }

    /// Compares the texts of two scenarios. Titles, comment lines and blank lines are ignored,
    /// because they don't affect the results.
    pub fn scenario(&mut self, first: &str, second: &str) {
        self.lines(&tr!("the scenario", "场景"), &effective_lines(first), &effective_lines(second));
    }

    pub fn files(&mut self, first: &Files, second: &Files) {
        let names: BTreeSet<&String> = first.keys().chain(second.keys()).collect();
        for name in names {
            match (first.get(name), second.get(name)) {
                (Some(first), Some(second)) => {
                    self.lines(name, &comparable(first, second), &comparable(second, first));
                }
                (Some(_), None) => {
                    self.add(&tr!("{name}: only {}", "{name}：只有{}才有", self.here))
                }
                _ => self.add(&tr!("{name}: only {}", "{name}：只有{}才有", self.there)),
            }
        }
    }
}

/// Refuses to add results to a folder whose provenance differs. `job` says what the folder is for,
/// such as "experiment", in the current language.
///
/// # Errors
/// If there are any differences. The message lists them.
pub fn refuse_if_different(dir: &Path, job: &str, differences: &[String]) -> Result<(), Error> {
    if differences.is_empty() {
        return Ok(());
    }
    let dir = dir.display();
    let message = text!("{dir} belongs to another {job}", "{dir} 属于另一个{job}");
    Err(Error::new(format!("{message}\n{}", differences.join("\n"))).with_help(use_a_new_folder()))
}

pub(crate) fn use_a_new_folder() -> String {
    tr!("use a new folder for --out", "请给 --out 换一个新目录")
}

pub(super) fn or_none(words: &[String]) -> String {
    if words.is_empty() { tr!("none", "未设置") } else { words.join(" ") }
}

/// Leaves out the directives of which either side has only a hash.
fn comparable(lines: &[String], other: &[String]) -> Vec<String> {
    let mut kept = lines.to_vec();
    for (name, _) in lines.iter().chain(other).filter_map(|line| line.split_once(HIDDEN)) {
        kept.retain(|line| !line.starts_with(&format!("{name} ")));
    }
    kept
}

fn effective_lines(scenario: &str) -> Vec<String> {
    let mut lines = Vec::new();
    for line in scenario.lines().map(str::trim_end) {
        let is_comment = line.trim_start().starts_with('#');
        if !line.is_empty() && !is_comment && !line.starts_with("title") {
            lines.push(line.to_string());
        }
    }
    lines
}

/// Lists the first of the `lines` that `other` lacks, if there are any.
fn lines_missing_from(lines: &[String], other: &[String]) -> Option<String> {
    const MAX_SHOWN: usize = 3;
    let other: BTreeSet<&str> = other.iter().map(|line| line.trim()).collect();
    let mut missing = lines.iter().map(|line| line.trim()).filter(|line| !other.contains(line));
    let some = missing.by_ref().take(MAX_SHOWN);
    let mut shown =
        Vec::from_iter(some.map(|line| format!("`{}`", shorten(line, MAX_LINE_COLUMNS))));
    let rest = missing.count();
    if rest > 0 {
        shown.push(tr!("{rest} more", "另外 {rest} 行"));
    }
    if shown.is_empty() { None } else { Some(shown.join(", ")) }
}
