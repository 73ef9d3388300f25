//! Strings that exist in every supported language.

use engine::base::{Dur, Lang};

/// A string in every supported language.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Text {
    pub en: String,
    pub zh: String,
}

impl Text {
    /// Returns a text that needs no translation.
    pub(crate) fn same(text: &str) -> Text {
        Text { en: text.into(), zh: text.into() }
    }

    /// Returns the text that `make` gives for each language.
    pub(crate) fn of(make: impl Fn() -> String) -> Text {
        Text { en: Lang::En.scope(&make), zh: Lang::Zh.scope(&make) }
    }

    pub fn get(&self) -> &str {
        match Lang::current() {
            Lang::En => &self.en,
            Lang::Zh => &self.zh,
        }
    }
}

/// Unwraps each paragraph onto one line. Lines are joined with a space, except next to a Chinese
/// character.
pub(crate) fn unfold(text: &str) -> String {
    let mut out = String::new();
    let mut starts_paragraph = false;
    for line in text.trim().lines().map(str::trim) {
        if line.is_empty() {
            starts_paragraph = true;
            continue;
        }
        if starts_paragraph {
            out.push_str("\n\n");
        } else if let (Some(last), Some(next)) = (out.chars().last(), line.chars().next())
            && !(is_wide(last) || is_wide(next))
        {
            out.push(' ');
        }
        starts_paragraph = false;
        out.push_str(line);
    }
    out
}

/// A part of a text that is either prose or was between backquotes.
pub struct TextPart<'a> {
    pub text: &'a str,
    pub is_code: bool,
}

/// Splits a text at its backquotes. A backquote without a partner stays in the text.
pub fn code_parts(mut text: &str) -> Vec<TextPart<'_>> {
    let mut parts = Vec::new();
    while let Some((before, rest)) = text.split_once('`')
        && let Some((code, after)) = rest.split_once('`')
    {
        parts.push(TextPart { text: before, is_code: false });
        parts.push(TextPart { text: code, is_code: true });
        text = after;
    }
    parts.push(TextPart { text, is_code: false });
    parts.retain(|part| !part.text.is_empty());
    parts
}

/// Estimates how long it takes to read `text`, at 200 words or 400 Chinese characters per minute.
pub fn reading_time(text: &str) -> Dur {
    const MINUTE: u64 = 60_000;
    let wide = text.chars().filter(|&c| is_wide(c)).count() as u64;
    let words = text.split(|c: char| c.is_whitespace() || is_wide(c));
    let words = words.filter(|word| !word.is_empty()).count() as u64;
    Dur::ms(wide * MINUTE / 400 + words * MINUTE / 200)
}

/// Returns whether a character is two columns wide, like Chinese characters and punctuation.
pub fn is_wide(c: char) -> bool {
    support::is_wide(c)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joins_lines_with_or_without_a_space() {
        assert_eq!(unfold("one\n  two\n\nthree"), "one two\n\nthree");
        assert_eq!(unfold("主节点\n被杀死。\nn1 停了"), "主节点被杀死。n1 停了");
    }

    #[test]
    fn estimates_reading_times_in_both_languages() {
        assert_eq!(reading_time(&"word ".repeat(200)), Dur::secs(60));
        assert_eq!(reading_time(&"字".repeat(400)), Dur::secs(60));
        assert_eq!(reading_time("给 n1 发 PING"), Dur::ms(900));
    }
}
