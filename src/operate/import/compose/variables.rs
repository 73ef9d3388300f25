//! Variables, as Compose, Dockerfiles and shells replace them.

use std::collections::BTreeMap;

use super::ExpansionBudget;
use super::placeholders::{UNKNOWN, is_empty, unset};
use super::reference::{Reference, ReferenceModifier, is_name};

/// The replacement for a variable reference.
pub(super) enum Replacement<'a> {
    Value(String),
    /// A default, which may have references of its own.
    Word(&'a str),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Variables {
    values: BTreeMap<String, String>,
}

impl From<BTreeMap<String, String>> for Variables {
    fn from(values: BTreeMap<String, String>) -> Variables {
        Variables { values }
    }
}

impl Variables {
    /// Returns the value of a variable, unless it is empty.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str).filter(|value| !is_empty(value))
    }

    /// Returns the total length of all names and values.
    pub fn bytes(&self) -> usize {
        self.values.iter().map(|(name, value)| name.len() + value.len()).sum()
    }

    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        self.values.insert(name.into(), value.into());
    }

    pub fn extend(&mut self, values: impl IntoIterator<Item = (String, String)>) {
        self.values.extend(values);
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
            let value = self.value_in_file(value.trim(), budget);
            self.set(name, value.clone());
            added.push((name.to_string(), value));
        }
        added
    }

    /// Evaluates the right side of a line in a `.env` file.
    fn value_in_file(&self, text: &str, budget: &ExpansionBudget) -> String {
        if let Some(literal) = between_quotes(text, '\'') {
            return literal.to_string();
        }
        if let Some(quoted) = between_quotes(text, '"') {
            return self.interpolate(quoted, budget);
        }
        let without_comment = text.split(" #").next().unwrap_or(text);
        self.interpolate(without_comment.trim_end(), budget)
    }

    pub fn replacement<'a>(&self, reference: &Reference<'a>) -> Replacement<'a> {
        let name = reference.name;
        let value = self.values.get(name);
        let is_set = if reference.treats_empty_as_unset {
            self.get(name).is_some()
        } else {
            value.is_some()
        };
        match reference.modifier {
            ReferenceModifier::Default(word) | ReferenceModifier::Assign(word) if !is_set => {
                Replacement::Word(word)
            }
            ReferenceModifier::None
            | ReferenceModifier::Default(_)
            | ReferenceModifier::Assign(_) => {
                Replacement::Value(value.cloned().unwrap_or_else(|| unset(name)))
            }
            ReferenceModifier::Alternative(word) if is_set => Replacement::Word(word),
            ReferenceModifier::Alternative(_) => Replacement::Value(String::new()),
            ReferenceModifier::Unsupported(_) => Replacement::Value(UNKNOWN.into()),
        }
    }

    /// Replaces all references in a text. `$$` is a dollar sign.
    pub fn interpolate(&self, text: &str, budget: &ExpansionBudget) -> String {
        let mut out = String::new();
        // A stack, so that nested defaults need no recursion.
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
            let mut cost = reference.len;
            match self.replacement(&reference) {
                Replacement::Value(value) => {
                    cost += value.len();
                    out += &value;
                }
                Replacement::Word(word) => pending.push(word),
            }
            if !budget.spend(cost) {
                break;
            }
        }
        out
    }
}

/// Returns the quoted part of a text that begins with this quote.
fn between_quotes(text: &str, quote: char) -> Option<&str> {
    let (inside, _) = text.strip_prefix(quote)?.split_once(quote)?;
    Some(inside)
}
