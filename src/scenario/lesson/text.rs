//! Strings that exist in every supported language.

use crate::base::Dur;
pub use crate::base::Lang;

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
    pub(crate) fn of(make: impl Fn(Lang) -> String) -> Text {
        Text { en: make(Lang::En), zh: make(Lang::Zh) }
    }

    pub fn get(&self, lang: Lang) -> &str {
        match lang {
            Lang::En => &self.en,
            Lang::Zh => &self.zh,
        }
    }
}

/// Unwraps each paragraph onto one line. Lines are joined with a space, except next to a Chinese
/// character.
pub(crate) fn unfold(text: &str) -> String {
    let mut out = String::new();
    let mut gap = false;
    for line in text.trim().lines().map(str::trim) {
        if line.is_empty() {
            gap = true;
            continue;
        }
        if gap {
            out.push_str("\n\n");
        } else if let (Some(a), Some(b)) = (out.chars().last(), line.chars().next())
            && !(is_wide(a) || is_wide(b))
        {
            out.push(' ');
        }
        gap = false;
        out.push_str(line);
    }
    out
}

/// Splits a text at its backquotes, and says for each part whether it is code. A backquote without
/// a partner stays in the text.
pub(crate) fn code_parts(mut text: &str) -> Vec<(&str, bool)> {
    let mut parts = Vec::new();
    while let Some((before, rest)) = text.split_once('`')
        && let Some((code, after)) = rest.split_once('`')
    {
        parts.extend([(before, false), (code, true)]);
        text = after;
    }
    parts.push((text, false));
    parts.retain(|(part, _)| !part.is_empty());
    parts
}

/// Estimates how long it takes to read `text`, at 200 words or 400 Chinese characters per minute.
pub fn reading_time(text: &str) -> Dur {
    const MINUTE: u64 = 60_000;
    let wide = text.chars().filter(|&c| is_wide(c)).count() as u64;
    let words =
        text.split(|c: char| c.is_whitespace() || is_wide(c)).filter(|w| !w.is_empty()).count()
            as u64;
    Dur::ms(wide * MINUTE / 400 + words * MINUTE / 200)
}

/// Returns whether a character is two columns wide, like Chinese characters and punctuation.
pub fn is_wide(c: char) -> bool {
    crate::report::wrap::is_wide(c)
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
