//! Replaces parts of a TOML file, and keeps the rest as the author wrote it.

use std::ops::Range;

use crate::scenario::read::Value;

/// Replaces a part of the file.
pub(super) struct TextEdit {
    pub place: Range<usize>,
    pub new: String,
}

impl TextEdit {
    /// Turns whole lines of `text` into a comment below a remark.
    pub fn comment_out(text: &str, place: Range<usize>, remark: &str) -> TextEdit {
        let mut new = format!("# {remark}\n");
        for line in text[place.clone()].lines() {
            let mark = if line.is_empty() { "#" } else { "# " };
            new += &format!("{mark}{line}\n");
        }
        TextEdit { place, new }
    }
}

/// Returns the text after all edits, which must not overlap.
pub(super) fn apply(text: &str, mut edits: Vec<TextEdit>) -> String {
    let mut out = text.to_string();
    edits.sort_by_key(|edit| edit.place.start);
    for TextEdit { place, new } in edits.into_iter().rev() {
        out.replace_range(place, &new);
    }
    out
}

/// Merges adjacent lines, so that they are commented out together under one remark.
pub(super) fn merged(mut places: Vec<Range<usize>>) -> Vec<Range<usize>> {
    places.sort_by_key(|place| place.start);
    let mut merged: Vec<Range<usize>> = Vec::new();
    for place in places {
        match merged.last_mut() {
            Some(last) if place.start <= last.end => last.end = last.end.max(place.end),
            _ => merged.push(place),
        }
    }
    merged
}

/// Returns the lines that a key and its value occupy. With dotted keys, a table's lines need not be
/// contiguous.
pub(super) fn lines_of_entry(
    text: &str,
    key: Range<usize>,
    value: &Value<'_>,
) -> Vec<Range<usize>> {
    match value.get_ref().as_table() {
        Some(table) if !text[value.span().start..].starts_with('{') => {
            table.iter().flat_map(|(key, value)| lines_of_entry(text, key.span(), value)).collect()
        }
        _ => vec![whole_lines(text, &(key.start..value.span().end))],
    }
}

pub(super) fn whole_lines(text: &str, place: &Range<usize>) -> Range<usize> {
    let begin = text[..place.start].rfind('\n').map_or(0, |i| i + 1);
    begin..text[place.end..].find('\n').map_or(text.len(), |i| place.end + i + 1)
}
