//! The syntax of references to variables.

/// `$NAME`, `${NAME}` or `${NAME:-word}`.
pub(super) struct Reference<'a> {
    pub name: &'a str,
    /// Whether a colon follows the name.
    pub treats_empty_as_unset: bool,
    pub modifier: ReferenceModifier<'a>,
    /// The number of bytes after the `$`.
    pub len: usize,
}

#[derive(Clone, Copy)]
pub(super) enum ReferenceModifier<'a> {
    /// Also `${NAME?error}`, whose check is ignored.
    None,
    /// `${NAME-word}`
    Default(&'a str),
    /// `${NAME=word}`
    Assign(&'a str),
    /// `${NAME+word}`
    Alternative(&'a str),
    Unsupported(&'a str),
}

impl<'a> Reference<'a> {
    /// Reads the text after a `$`.
    pub fn read(text: &'a str) -> Option<Reference<'a>> {
        if !text.starts_with('{') {
            let (name, _) = split_name(text);
            if name.is_empty() {
                return None;
            }
            return Some(Reference {
                name,
                treats_empty_as_unset: false,
                modifier: ReferenceModifier::None,
                len: name.len(),
            });
        }
        let len = enclosed_len(text, '{', '}');
        let (name, rest) = split_name(text[1..len].strip_suffix('}')?);
        let modifier = ReferenceModifier::read(rest.strip_prefix(':').unwrap_or(rest));
        Some(Reference { name, treats_empty_as_unset: rest.starts_with(':'), modifier, len })
    }

    /// Returns whether a shell would keep the default in the variable.
    pub fn assigns(&self) -> bool {
        match self.modifier {
            ReferenceModifier::Assign(_) => true,
            // zsh has `${NAME::=word}`.
            ReferenceModifier::Unsupported(text) => text.trim_start_matches(':').starts_with('='),
            ReferenceModifier::None
            | ReferenceModifier::Default(_)
            | ReferenceModifier::Alternative(_) => false,
        }
    }
}

impl<'a> ReferenceModifier<'a> {
    fn read(text: &'a str) -> ReferenceModifier<'a> {
        let mut rest = text.chars();
        match rest.next() {
            None | Some('?') => ReferenceModifier::None,
            Some('-') => ReferenceModifier::Default(rest.as_str()),
            Some('=') => ReferenceModifier::Assign(rest.as_str()),
            Some('+') => ReferenceModifier::Alternative(rest.as_str()),
            Some(_) => ReferenceModifier::Unsupported(text),
        }
    }
}

/// Returns the length of the text up to and including the `close` that matches its first character.
pub(super) fn enclosed_len(text: &str, open: char, close: char) -> usize {
    let mut depth = 0;
    for (at, c) in text.char_indices() {
        if c == close && depth == 1 {
            return at + 1;
        }
        if c == open {
            depth += 1;
        } else if c == close {
            depth -= 1;
        }
    }
    text.len()
}

pub(super) fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(is_name_character)
}

/// Splits a text after the name with which it begins.
fn split_name(text: &str) -> (&str, &str) {
    text.split_at(text.find(|c| !is_name_character(c)).unwrap_or(text.len()))
}

fn is_name_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_'
}
