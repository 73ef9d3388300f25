//! Invisible and full-width characters in a scenario. They are errors in its syntax, get a note in
//! data such as Redis keys, and are welcome in prose. A name that the author chose may have them if
//! it is always written the same way.

mod syntax;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use toml::de::DeValue;

use super::diagnostics::{Problem, line_of};
use super::read::Value;
use engine::base::tr;
use engine::params::takes_free_text;
use support::lookalike;
use support::lookalike::Lookalike;

pub(super) use syntax::{blame_syntax, without_pasted_blanks};

/// Keys whose values are prose or paths.
const PROSE_KEYS: &[&str] = &[
    "title",
    "teaches",
    "say",
    "question",
    "answer",
    "choices",
    "en",
    "zh",
    "chapter",
    "section",
    "commands",
    "conf-files",
    "session",
];

/// Keys whose values are data that a server stores or sends.
const DATA_KEYS: &[&str] = &["key", "tag", "value", "is", "starts", "contains", "prints", "with"];

/// Keys whose values are names that the author chooses.
const NAME_KEYS: &[&str] = &["host", "hosts", "rack", "racks", "zone", "zones", "master"];

/// Words of an administrative command or of redis-cli that are followed by keys or free text.
const BEFORE_DATA: &[&str] = &[
    "keyslot",
    "setname",
    "setinfo",
    "object",
    "digest-value",
    "populate",
    "call",
    "-a",
    "--pass",
];

/// Commands whose arguments are names, addresses and settings instead of keys and values.
const ADMIN_COMMANDS: &[&str] = &[
    "cluster",
    "sentinel",
    "config",
    "replicaof",
    "slaveof",
    "failover",
    "client",
    "debug",
    "info",
    "shutdown",
    "wait",
    "waitaof",
];

fn is_in(list: &[&str], word: &str) -> bool {
    list.iter().any(|known| known.eq_ignore_ascii_case(word))
}

/// Returns whether the value of a scenario key or directive is used exactly as it is written.
pub fn is_verbatim(key: &str) -> bool {
    is_in(PROSE_KEYS, key) || is_in(DATA_KEYS, key) || takes_free_text(key)
}

/// Adds help to an error that quotes a word with a lookalike, such as the name of a missing file.
/// `text` is the file with the error. The message is searched only for values, so its wording and
/// its language do not matter: for the words of the file, and for the lookalike itself.
pub(super) fn add_help(problem: &mut Problem, text: &str) {
    let marked = text.get(problem.span.clone()).unwrap_or_default();
    let words = marked.split(|c: char| c.is_ascii_whitespace() || "\"':".contains(c));
    let mut quoted = words.filter(|word| problem.message.contains(word));
    let Some(found) = quoted.find_map(lookalike::first) else { return };
    if problem.message.contains(&found.to_string()) {
        return;
    }
    problem.help = Some(match problem.help.take() {
        Some(help) => tr!("{help}; or {}", "{help}；或者{}", found.fix()),
        None => found.fix(),
    });
}

fn unexpected(span: Range<usize>, found: Lookalike) -> Problem {
    let message = tr!("unexpected character {found}", "这里不应出现字符 {found}");
    Problem { source: 0, span, message, help: Some(found.fix()) }
}

/// The lookalikes in the keys and strings of a scenario.
#[derive(Default)]
pub(super) struct Lookalikes<'a> {
    text: &'a str,
    pub problems: Vec<Problem>,
    /// The offset of the first lookalike that is kept, and the note about it.
    kept: Option<(usize, String)>,
    /// The spellings of each chosen name, by its normalised form.
    spellings: BTreeMap<String, BTreeSet<String>>,
    unusual: Vec<UnusualName>,
}

/// A chosen name that contains a lookalike.
struct UnusualName {
    normalized: String,
    span: Range<usize>,
    lookalike: Lookalike,
}

impl<'a> Lookalikes<'a> {
    pub fn of(text: &'a str, tree: &Value<'_>) -> Lookalikes<'a> {
        let mut found = Lookalikes { text, ..Lookalikes::default() };
        found.visit(&mut Vec::new(), tree);
        for UnusualName { normalized, span, lookalike } in std::mem::take(&mut found.unusual) {
            if found.spellings[&normalized].len() > 1 {
                found.problems.push(unexpected(span, lookalike));
            } else {
                found.keep(span.start, || {
                    tr!(
                        "{lookalike} is kept as part of the name",
                        "{lookalike}会作为名字的一部分保留"
                    )
                });
            }
        }
        found
    }

    /// Returns the note about the first lookalike that is kept. It begins with the line number.
    pub fn note(&self) -> Option<String> {
        let (at, note) = self.kept.as_ref()?;
        Some(format!("{}: {note}", line_of(self.text, *at)))
    }

    /// Checks a value. `path` has the keys that lead to it.
    ///
    /// Don't pass the last two keys as parameters instead: with optimisations, Rust 1.95 then
    /// compiles the recursion as if the first of them were always empty.
    fn visit<'v>(&mut self, path: &mut Vec<&'v str>, value: &'v Value<'_>) {
        match value.get_ref() {
            DeValue::Table(entries) => {
                for (name, inner) in entries {
                    self.check_name(name.get_ref(), name.span());
                    path.push(name.get_ref());
                    self.visit(path, inner);
                    path.pop();
                }
            }
            DeValue::Array(items) => {
                for item in items {
                    self.visit(path, item);
                }
            }
            DeValue::String(text) => match path[..] {
                [.., "command", "run"] => self.check_command(text, value.span()),
                [.., "redis-cli", "run"] => self.check_arguments(text, value.span()),
                [.., "key", "name"] => self.check_data(text, value.span()),
                [.., "picture", "keys"] => {}
                [.., key] if is_in(PROSE_KEYS, key) => {}
                [.., key] if is_in(NAME_KEYS, key) => self.check_chosen_name(text, value.span()),
                [.., key] if is_verbatim(key) => self.check_data(text, value.span()),
                _ => self.check_name(text, value.span()),
            },
            _ => {}
        }
    }

    /// Checks a name with a fixed spelling, or a reference to a place, such as `host:db1`.
    fn check_name(&mut self, name: &str, span: Range<usize>) {
        if let Some(("host" | "rack" | "zone", place)) = name.split_once(':') {
            self.check_chosen_name(place, span);
        } else if let Some(found) = self.find_stray(name, &span) {
            self.problems.push(unexpected(span, found));
        }
    }

    fn check_chosen_name(&mut self, name: &str, span: Range<usize>) {
        let normalized = lookalike::normalized(name);
        self.spellings.entry(normalized.clone()).or_default().insert(name.into());
        if let Some(lookalike) = self.find_stray(name, &span) {
            self.unusual.push(UnusualName { normalized, span, lookalike });
        }
    }

    fn find_stray(&self, name: &str, span: &Range<usize>) -> Option<Lookalike> {
        // A character that is written as an escape, such as `\u00a0`, is meant.
        let is_typed = |l: &Lookalike| self.text[span.clone()].contains(l.found);
        lookalike::strays_in_name(name).map(|(_, found)| found).find(is_typed)
    }

    fn check_data(&mut self, text: &str, span: Range<usize>) {
        if let Some(found) = lookalike::first(text) {
            self.keep(span.start, || kept_note(found));
        }
    }

    fn keep(&mut self, at: usize, note: impl FnOnce() -> String) {
        if self.kept.as_ref().is_none_or(|(first, _)| at < *first) {
            self.kept = Some((at, note()));
        }
    }

    fn check_command(&mut self, line: &str, span: Range<usize>) {
        let command = line.split_ascii_whitespace().next().unwrap_or_default();
        if is_in(ADMIN_COMMANDS, command) {
            self.check_arguments(line, span);
        } else {
            self.check_name(command, span.clone());
            self.check_data(line, span);
        }
    }

    /// Checks the words of an administrative command or of redis-cli.
    fn check_arguments(&mut self, line: &str, span: Range<usize>) {
        let words: Vec<&str> = line.split_ascii_whitespace().collect();
        let mut is_data = false;
        for (position, word) in words.iter().enumerate() {
            let is_master = position == 2 && words[0].eq_ignore_ascii_case("sentinel");
            if is_data {
                self.check_data(word, span.clone());
            } else if is_master {
                self.check_chosen_name(word, span.clone());
            } else {
                self.check_name(word, span.clone());
            }
            is_data |= takes_free_text(word) || is_in(BEFORE_DATA, word);
        }
        self.problems.dedup();
    }
}

/// Returns the note about a lookalike in a key, value or path.
pub(super) fn kept_note(found: Lookalike) -> String {
    tr!(
        "{found} is kept, because Redis takes this text byte for byte",
        "{found}会原样保留，因为 Redis 逐字节使用这段文本"
    )
}
