//! Placeholders for values that cannot be known.
//!
//! Such a value must not vanish, because the words after it would change their meaning. Its
//! placeholder is part of the text, so that it passes through YAML, scripts and files.

/// A character for private use, which encloses a placeholder.
const MARK: char = '\u{e000}';
/// The placeholder for the output of a program.
pub(super) const UNKNOWN: &str = "\u{e000}\u{e000}";

enum ValuePart<'a> {
    Literal(&'a str),
    UnsetVariable(&'a str),
    ProgramOutput,
}

/// Returns the placeholder for a variable that is not set.
pub(super) fn unset(name: &str) -> String {
    format!("{MARK}{name}{MARK}")
}

/// Returns whether any part of the text is a placeholder.
pub(super) fn is_unknown(text: &str) -> bool {
    text.contains(MARK)
}

/// Returns whether the text is empty, apart from variables that are not set.
pub(super) fn is_empty(text: &str) -> bool {
    without_unset(text).is_empty()
}

/// Removes the placeholders of variables that are not set.
pub(super) fn without_unset(text: &str) -> String {
    let mut out = String::new();
    for part in parts(text) {
        match part {
            ValuePart::Literal(literal) => out += literal,
            ValuePart::UnsetVariable(_) => {}
            ValuePart::ProgramOutput => out += UNKNOWN,
        }
    }
    out
}

/// Returns the names of the variables in a text that are not set.
pub(super) fn unset_names(text: &str) -> impl Iterator<Item = &str> {
    parts(text).filter_map(|part| match part {
        ValuePart::UnsetVariable(name) => Some(name),
        ValuePart::Literal(_) | ValuePart::ProgramOutput => None,
    })
}

/// Returns whether any part of the text is the output of a program.
pub(super) fn has_program_output(text: &str) -> bool {
    is_unknown(&without_unset(text))
}

/// Writes placeholders as `${NAME}` and `$(...)`.
pub(super) fn shown(text: &str) -> String {
    let mut out = String::new();
    for part in parts(text) {
        match part {
            ValuePart::Literal(literal) => out += literal,
            ValuePart::UnsetVariable(name) => out += &format!("${{{name}}}"),
            ValuePart::ProgramOutput => out += "$(...)",
        }
    }
    out
}

/// Splits a text at its marks. Literal parts and placeholders alternate.
fn parts(text: &str) -> impl Iterator<Item = ValuePart<'_>> {
    text.split(MARK).enumerate().map(|(i, part)| {
        if i % 2 == 0 {
            ValuePart::Literal(part)
        } else if part.is_empty() {
            ValuePart::ProgramOutput
        } else {
            ValuePart::UnsetVariable(part)
        }
    })
}
