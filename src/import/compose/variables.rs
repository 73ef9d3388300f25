//! Variables, as Compose, Dockerfiles and shells replace them.
//!
//! A value that cannot be known does not vanish, because the words after it would change their
//! meaning. It becomes a placeholder, which has the name of the variable if that is not set.

use std::collections::BTreeMap;

use super::ExpansionBudget;

/// A character for private use, which encloses a placeholder.
const MARK: char = '\u{e000}';
/// The placeholder for the output of a program.
pub(super) const UNKNOWN: &str = "\u{e000}\u{e000}";

/// Returns whether any part of the text is a placeholder.
pub(super) fn is_unknown(text: &str) -> bool {
    text.contains(MARK)
}

/// Returns whether the text is empty, or would be if variables that are not set were.
pub(super) fn is_empty(text: &str) -> bool {
    without_unset(text).is_empty()
}

/// Removes the placeholders of variables that are not set.
pub(super) fn without_unset(text: &str) -> String {
    replace_placeholders(text, |name| if name.is_empty() { UNKNOWN.into() } else { String::new() })
}

/// Writes placeholders as `${NAME}` and `$(...)`.
pub(super) fn shown(text: &str) -> String {
    replace_placeholders(text, |name| match name {
        "" => "$(...)".into(),
        name => format!("${{{name}}}"),
    })
}

fn replace_placeholders(text: &str, replace: impl Fn(&str) -> String) -> String {
    let parts = text.split(MARK).enumerate();
    parts.map(|(i, part)| if i % 2 == 0 { part.into() } else { replace(part) }).collect()
}

/// Returns the length of the text up to and including the `close` that matches its first character.
pub(super) fn enclosed_len(text: &str, open: char, close: char) -> usize {
    let mut depth = 0;
    for (at, c) in text.char_indices() {
        if c == close && depth == 1 {
            return at + 1;
        }
        depth += i32::from(c == open) - i32::from(c == close && open != close);
    }
    text.len()
}

pub(super) fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(is_name_character)
}

fn is_name_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}

/// `$NAME`, `${NAME}` or `${NAME:-word}`.
pub(super) struct Reference<'a> {
    pub name: &'a str,
    /// Everything between the name and the closing brace.
    modifier: &'a str,
    /// The number of bytes after the `$`.
    pub len: usize,
}

/// The replacement for a variable reference.
pub(super) enum Replacement<'a> {
    Value(String),
    /// A default, which may have references of its own.
    Word(&'a str),
}

impl<'a> Reference<'a> {
    /// Reads the text after a `$`.
    pub fn read(text: &'a str) -> Option<Reference<'a>> {
        let name_len = |text: &str| text.find(|c| !is_name_character(c)).unwrap_or(text.len());
        if !text.starts_with('{') {
            let len = name_len(text);
            return (len > 0).then(|| Reference { name: &text[..len], modifier: "", len });
        }
        let len = enclosed_len(text, '{', '}');
        let inner = text[1..len].strip_suffix('}')?;
        let (name, modifier) = inner.split_at(name_len(inner));
        Some(Reference { name, modifier, len })
    }

    /// Returns whether a shell would keep the default in the variable.
    pub fn assigns(&self) -> bool {
        self.modifier.trim_start_matches(':').starts_with('=')
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Variables(BTreeMap<String, String>);

impl From<BTreeMap<String, String>> for Variables {
    fn from(values: BTreeMap<String, String>) -> Variables {
        Variables(values)
    }
}

impl Variables {
    /// Returns the value of a variable, unless it is empty.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str).filter(|value| !is_empty(value))
    }

    /// Returns what a copy of them costs.
    pub fn bytes(&self) -> usize {
        self.0.iter().map(|(name, value)| name.len() + value.len()).sum()
    }

    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        self.0.insert(name.into(), value.into());
    }

    pub fn extend(&mut self, values: impl IntoIterator<Item = (String, String)>) {
        self.0.extend(values);
    }

    /// Sets the variables of a `.env` file, and returns them.
    pub fn add_file(&mut self, text: &str, budget: &ExpansionBudget) -> Vec<(String, String)> {
        let mut added = Vec::new();
        for line in text.split(['\n', '\r']) {
            let line = line.trim().trim_start_matches("export ");
            let Some((name, value)) = line.split_once(['=', ':']) else { continue };
            let name = name.trim();
            if !is_name(name) {
                continue;
            }
            let value = value.trim();
            let quoted = |quote: char| Some(value.strip_prefix(quote)?.split_once(quote)?.0);
            let bare = value.split(" #").next().unwrap_or(value).trim_end();
            let value = match quoted('\'') {
                Some(literal) => literal.to_string(),
                None => self.interpolate(quoted('"').unwrap_or(bare), budget),
            };
            self.set(name, value.clone());
            added.push((name.to_string(), value));
        }
        added
    }

    pub fn replacement<'a>(&self, reference: &Reference<'a>) -> Replacement<'a> {
        let name = reference.name;
        let (is_set, modifier) = match reference.modifier.strip_prefix(':') {
            Some(modifier) => (self.get(name).is_some(), modifier),
            None => (self.0.contains_key(name), reference.modifier),
        };
        let value = || self.0.get(name).cloned().unwrap_or_else(|| format!("{MARK}{name}{MARK}"));
        match modifier.chars().next() {
            Some('-' | '=') if !is_set => Replacement::Word(&modifier[1..]),
            Some('+') if is_set => Replacement::Word(&modifier[1..]),
            Some('+') => Replacement::Value(String::new()),
            None | Some('-' | '=' | '?') => Replacement::Value(value()),
            Some(_) => Replacement::Value(UNKNOWN.into()),
        }
    }

    /// Replaces all references in a text. `$$` is a dollar sign.
    pub fn interpolate(&self, text: &str, budget: &ExpansionBudget) -> String {
        let mut out = String::new();
        let mut pending = vec![text];
        while let Some(text) = pending.pop() {
            let Some((before, after)) = text.split_once('$') else {
                out += text;
                continue;
            };
            out += before;
            let Some(reference) = Reference::read(after) else {
                out.push('$');
                pending.push(after.strip_prefix('$').unwrap_or(after));
                // An unclosed brace was searched to the end of the text.
                if after.starts_with('{') && !budget.spend(after.len()) {
                    break;
                }
                continue;
            };
            pending.push(&after[reference.len..]);
            let length = out.len();
            match self.replacement(&reference) {
                Replacement::Value(value) => out += &value,
                Replacement::Word(word) => pending.push(word),
            }
            if !budget.spend(reference.len + out.len() - length) {
                break;
            }
        }
        out
    }
}
