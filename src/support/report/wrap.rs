//! Widths of text, and line breaking for English and Chinese.

use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm, core::Word};
use unicode_truncate::UnicodeTruncateStr as _;
use unicode_width::{UnicodeWidthChar as _, UnicodeWidthStr as _};

/// Returns the width of `text` in columns.
pub fn width(text: &str) -> usize {
    text.width()
}

/// Truncates text to at most `columns`, ending it with an ellipsis if anything was cut.
pub fn shorten(text: &str, columns: usize) -> String {
    if width(text) <= columns {
        return text.into();
    }
    format!("{}…", text.unicode_truncate(columns.saturating_sub(1)).0)
}

/// Returns whether a character takes two columns, as Chinese ones do.
pub fn is_wide(c: char) -> bool {
    c.width() == Some(2)
}

/// Pads text to `columns`.
pub fn padded(text: &str, columns: usize) -> String {
    format!("{text}{}", " ".repeat(columns.saturating_sub(width(text))))
}

/// Wraps text to at most `room` columns. A word that is longer than a line is broken.
pub fn wrap(text: &str, room: usize) -> Vec<String> {
    lines(text, options(room).break_words(true))
}

/// Wraps text, with `first` before its first line and `others` before the rest. Commands in
/// backticks and long words, such as paths, stay whole, because the reader may copy them.
pub(crate) fn wrap_hanging(text: &str, room: usize, first: &str, others: &str) -> Vec<String> {
    let options = options(room).initial_indent(first).subsequent_indent(others);
    let separator = WordSeparator::Custom(words_and_commands);
    lines(text, options.break_words(false).word_separator(separator))
}

/// Wraps the text of a table's cell. Its indentation applies to all of its lines.
pub(super) fn wrap_cell(text: &str, room: usize) -> Vec<String> {
    if width(text) <= room {
        return vec![text.into()];
    }
    let (indent, text) = text.split_at(text.len() - text.trim_start().len());
    lines(text, options(room).initial_indent(indent).subsequent_indent(indent))
}

/// Returns the width of the widest part of `text` that is not broken.
pub(super) fn widest_word(text: &str) -> usize {
    words(text).map(|word| width(&word)).max().unwrap_or(0)
}

fn options<'a>(room: usize) -> Options<'a> {
    Options::new(room.max(1))
        .word_separator(WordSeparator::Custom(words))
        .word_splitter(WordSplitter::NoHyphenation)
        .wrap_algorithm(WrapAlgorithm::FirstFit)
}

fn lines(text: &str, options: Options<'_>) -> Vec<String> {
    textwrap::wrap(text, options).into_iter().map(|line| line.trim_end().to_string()).collect()
}

fn words(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    split(line, may_break)
}

fn words_and_commands(line: &str) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    split(line, |before, after| may_break(before, after) && !is_in_command(before, after))
}

fn is_in_command(before: &str, after: &str) -> bool {
    const STARTS: [&str; 6] =
        ["slotscope ", "redis-cli ", "valkey-cli ", "sentinel ", "docker ", "zcat "];
    let Some((_, quoted)) = before.rsplit_once('`') else { return false };
    STARTS.iter().any(|start| quoted.starts_with(start)) && after.contains('`')
}

/// Splits a line where both Unicode and `is_allowed` allow a break.
fn split(
    line: &str,
    is_allowed: fn(&str, &str) -> bool,
) -> Box<dyn Iterator<Item = Word<'_>> + '_> {
    let mut words = Vec::new();
    let mut start = 0;
    for (end, _) in unicode_linebreak::linebreaks(line) {
        if end == line.len() || is_allowed(&line[..end], &line[end..]) {
            words.push(Word::from(&line[start..end]));
            start = end;
        }
    }
    Box::new(words.into_iter())
}

/// Keeps paths and addresses whole, a number with its unit, a label such as `[默认：` with its
/// bracket, and a last Chinese character with the one before it.
fn may_break(before: &str, after: &str) -> bool {
    let is_between_words =
        before.ends_with(' ') || before.ends_with(is_wide) || after.starts_with(is_wide);
    let splits_a_name = before.ends_with('-');
    is_between_words
        && !splits_a_name
        && !splits_a_quantity(before, after)
        && !splits_a_label(before)
        && !is_last_character(after)
}

fn splits_a_quantity(before: &str, after: &str) -> bool {
    const UNITS: [&str; 7] = ["s", "ms", "µs", "min", "B", "kB", "MB"];
    let mut after_units = UNITS.iter().filter_map(|unit| after.strip_prefix(unit));
    before.trim_end().ends_with(|c: char| c.is_ascii_digit())
        && after_units.any(|rest| !rest.starts_with(|c: char| c.is_ascii_alphabetic()))
}

fn splits_a_label(before: &str) -> bool {
    before.trim_end_matches(is_wide).ends_with('[') && !before.ends_with('：')
}

fn is_last_character(after: &str) -> bool {
    after.starts_with(is_wide) && !after.chars().skip(1).any(char::is_alphanumeric)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shortens_text_to_its_columns() {
        assert_eq!(shorten("abcdef", 4), "abc…");
        assert_eq!(shorten("abcd", 4), "abcd");
        assert_eq!(shorten("主节点死了", 8), "主节点…");
    }

    #[test]
    fn breaks_lines_by_the_rules_of_each_language() {
        assert_eq!(wrap("one two  three", 7), ["one two", "three"]);
        assert_eq!(wrap("主节点死了，没有人知道。", 10), ["主节点死", "了，没有人", "知道。"]);
        assert_eq!(wrap("给 n1 发 PING", 8), ["给 n1 发", "PING"]);
        assert_eq!(wrap("写入被拒绝。", 8), ["写入被", "拒绝。"]);
        assert_eq!(wrap("a\n\nb", 8), ["a", "", "b"]);
        assert_eq!(wrap("an unbreakable word", 8), ["an", "unbreaka", "ble word"]);
        for line in
            wrap("集群由六个节点组成：n1、n2、n3 是主节点（各有三分之一的槽），其余是从节点。", 20)
        {
            assert!(width(&line) <= 20 && !line.starts_with(['，', '。', '）', '：']), "{line}");
        }
    }

    #[test]
    fn keeps_paths_and_quantities_whole() {
        assert_eq!(
            wrap_hanging("see logs/node-1/redis.log", 12, "", ""),
            ["see", "logs/node-1/redis.log"]
        );
        assert_eq!(wrap("after 19.4 s", 10), ["after", "19.4 s"]);
    }
}
