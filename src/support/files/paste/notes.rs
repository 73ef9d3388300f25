//! Drops the notes that people write at the ends of pasted lines, such as `# fine` or `←这里`.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::kind::{INFO_SECTIONS, Kind, kind_of_line};
use super::shell::{is_number, is_shell_noise, strip_prompt};
use super::table::find_row;
use super::{Line, plain};
use engine::base::lookalike::ascii;
use engine::params::any_directive;
use slot::SLOTS;

/// What may stand between a value and a note in plain words.
pub const PUNCTUATION: [char; 5] = [',', ';', '.', '!', '?'];
/// Marks that no value contains. Symbols outside ASCII are such marks too.
const ARROWS: [&str; 3] = ["<-", "<=", "<<"];
/// Marks that may be part of a name, unless they follow a space.
const MARKS: [&str; 6] = ["#", "//", "/*", "(", "!!", "??"];
/// Marks that only count between a value and a space.
const SEPARATORS: [&str; 9] = ["-", "->", "=>", "==>", ";", "<", "!", "**", "***"];
/// Other letters outside ASCII begin no note, because they may be part of a name.
const CHINESE: RangeInclusive<char> = '\u{3400}'..='\u{9fff}';
/// The fields whose values are names that people choose.
const NAMES: [&str; 3] = ["name", "dir", "dbfilename"];
/// What redis-cli prints in parentheses at the start of an item.
const TYPES: [&str; 5] = ["(integer)", "(double)", "(error)", "(nil)", "(empty "];
/// Parts of lines in which Redis prints marks itself. A note can only begin after them.
const LANDMARKS: [&str; 5] = [" slots | ", " slots)", "(using node ", "replica(s)", ",status="];
/// The number of bytes on each side of a mark that decide whether it begins a note.
const CONTEXT: usize = 200;

pub(super) fn drop_notes(lines: &mut [Line<'_>]) {
    let rows = RowCounts::of(lines);
    let mut previous = String::new();
    for index in 0..lines.len() {
        let precedes_ip = lines.get(index + 1).is_some_and(|next| next.text.starts_with("ip "));
        if lines[index].is_removed {
            continue;
        }
        let text = lines[index].text.trim_end();
        let name = match text.split_once(' ') {
            _ if NAMES.contains(&previous.as_str()) => Some(text),
            // With `-3 --raw`, a name follows its field on the same line.
            Some(("name", name)) if precedes_ip => Some(name),
            Some(("dir", name)) if name.starts_with('/') => Some(name),
            Some(("dbfilename", name)) if name.contains(".rdb") => Some(name),
            _ => None,
        };
        let is_empty_value = previous == "runid" || any_directive(&previous).is_some();
        // `???` and `(hidden)` stand in for a value, which is not the same as an empty one.
        let is_stand_in =
            text.bytes().all(|b| b == b'?') || is_empty_value && text.starts_with('(');
        let start = match (find_row(text), name) {
            _ if is_stand_in => None,
            (Some(row), _) => {
                note_in_row(text, row).map(|at| rows.with_foreign_slot(text, row, at))
            }
            (None, Some(name)) => {
                marks(name, printed_part(name), true).next().map(|at| text.len() - name.len() + at)
            }
            _ if previous.ends_with('\\') || is_shell_noise(text) => note_in_command(text),
            _ => marks(text, printed_part(text), false).next(),
        };
        if let Some(start) = start {
            let kept = text[..start].trim_end();
            if kept.is_empty() && !is_empty_value {
                lines[index].leave_out();
                continue;
            }
            // A note in Chinese has kept the full-width characters of its word from being replaced.
            lines[index].text = Cow::Owned(plain(kept.into()).into_owned());
        }
        previous = lines[index].text.trim().into();
    }
}

pub(super) fn without_note(text: &str) -> &str {
    text[..marks(text, 0, false).next().unwrap_or(text.len())].trim_end()
}

/// Returns the length of the first part of a line, in which marks begin no note.
fn printed_part(line: &str) -> usize {
    let end_of = |part: &str| Some(line.find(part)? + part.len());
    if matches!(kind_of_line(line), Some(Kind::Log | Kind::Monitor)) {
        return [" # ", " * ", " - ", "] "].into_iter().filter_map(end_of).min().unwrap_or(0);
    }
    if let Some(text) = line.trim_start().strip_prefix("# ") {
        // The sections of INFO differ between versions and modules.
        let is_title = without_note(text).split(' ').all(|word| {
            let is_plain = word.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
            is_plain && (word.starts_with(char::is_uppercase) || word.contains('_'))
        });
        return if is_title { line.len() - text.len() } else { 0 };
    }
    LANDMARKS.into_iter().find_map(end_of).unwrap_or(0)
}

/// Finds the note after the row of CLUSTER NODES that begins at `row`.
fn note_in_row(line: &str, row: usize) -> Option<usize> {
    let Some(state) = line[row..].find("connected").map(|at| row + at) else {
        return marks(line, row, false).next();
    };
    // Rows that have lost their line breaks must be reported, not dropped.
    if find_row(&line[state..]).is_some() {
        return None;
    }
    let mark = marks(line, state, false).next();
    let words = &line[state..mark.unwrap_or(line.len())];
    let is_replica = line[row..].split_ascii_whitespace().nth(2)?.contains("slave");
    let is_aligned = line[row..state].contains("  ") || line[row..state].contains('\t');
    let end = state + end_of_slots(words, is_replica, is_aligned, mark.is_some());
    (end < line.len()).then_some(end)
}

/// Counts the rows of CLUSTER NODES in a paste, which may hold the tables of several nodes.
#[derive(Default)]
struct RowCounts {
    per_id: BTreeMap<String, usize>,
    per_slot: Vec<usize>,
}

impl RowCounts {
    fn of(lines: &[Line<'_>]) -> RowCounts {
        let mut counts = RowCounts { per_slot: vec![0; SLOTS.into()], ..RowCounts::default() };
        for line in lines {
            let Some(row) = find_row(&line.text) else { continue };
            *counts.per_id.entry(id_in(&line.text[row..]).into()).or_default() += 1;
            let (_, slots) = line.text.split_once("connected").unwrap_or_default();
            let mut lowest = 0;
            for word in slots.split_ascii_whitespace() {
                let number = word.split(|c: char| !c.is_ascii_digit() && c != '-').next();
                let range = slot_range(number.unwrap_or_default().trim_end_matches('-'));
                let Some((first, last)) = range else { break };
                for slot in first.max(lowest)..=last {
                    counts.per_slot[usize::from(slot)] += 1;
                    lowest = slot + 1;
                }
            }
        }
        counts
    }

    /// In `0-5460 8000 keys`, the number belongs to the note if another node has that slot. Takes
    /// the start of the note's words, and returns that of the whole note.
    fn with_foreign_slot(&self, line: &str, row: usize, start: usize) -> usize {
        let (before, last) = line[..start].rsplit_once(' ').unwrap_or_default();
        let precedes_word =
            line[start..].strip_prefix(' ').is_some_and(|it| it.starts_with(char::is_alphanumeric));
        let (Ok(slot), true) = (last.parse::<usize>(), precedes_word) else { return start };
        let tables = self.per_id.get(id_in(&line[row..]));
        if self.per_slot.get(slot) > tables { before.len() } else { start }
    }
}

fn id_in(row: &str) -> &str {
    row.split(' ').next().unwrap_or_default()
}

/// Returns the length of the link state and the slots with which `words` begin. Redis prints slots
/// after single spaces, in ascending ranges that do not touch, and none for a replica. A number
/// that breaks a rule is the start of a note, if there is one. Otherwise, the parser judges it.
fn end_of_slots(words: &str, is_replica: bool, is_aligned: bool, has_mark: bool) -> usize {
    let mut lowest = if is_replica { SLOTS } else { 0 };
    let mut end = 0;
    let mut before_odd_word = None;
    for word in words.split_ascii_whitespace() {
        let start = end + words[end..].find(word).unwrap_or(0);
        let word = word.strip_suffix(PUNCTUATION).unwrap_or(word);
        if end > 0 && !may_be_slots(word) {
            return before_odd_word.unwrap_or(end);
        }
        if end > 0 && !word.starts_with('[') {
            let gap = &words[end..start];
            let is_apart = gap.starts_with(PUNCTUATION) || !is_aligned && gap != " ";
            let range = slot_range(word).filter(|&(first, _)| first >= lowest);
            // A master's first word is meant as its slots, unless it is a number that stands apart.
            let is_first = lowest == 0 && (!is_apart || word.contains('-'));
            if !is_first && (is_apart || range.is_none()) {
                let before = *before_odd_word.get_or_insert(end);
                if has_mark || is_apart && range.is_none() {
                    return before;
                }
            }
            lowest = range.map_or(SLOTS, |(_, last)| last + 2);
        }
        end = start + word.len();
    }
    end
}

fn slot_range(word: &str) -> Option<(u16, u16)> {
    let (first, last) = word.split_once('-').unwrap_or((word, word));
    let (first, last) = (first.parse().ok()?, last.parse().ok()?);
    (first <= last && last < SLOTS).then_some((first, last))
}

/// Damaged slots must be reported too, so any word that has mostly digits counts.
fn may_be_slots(word: &str) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    word == "[" || word.starts_with('[') && digits > 0 || 2 * digits > word.len()
}

fn note_in_command(line: &str) -> Option<usize> {
    let command = strip_prompt(line.trim_start()).unwrap_or(line);
    let last_call = line.rfind("-cli").max(line.rfind('\\'));
    marks(line, line.len() - command.len(), false).find(|&at| {
        let (before, rest) = line.split_at(at);
        let mut words = before.rsplit(' ');
        let (word, previous) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
        // Passwords may have any characters.
        let is_value =
            previous.starts_with('-') && !rest.starts_with("# ") && !rest.starts_with('<')
                || word.contains(['=', '$']);
        let leads_to_call =
            (rest.starts_with("; ") || rest.starts_with("-- ")) && last_call > Some(at);
        !is_value && !leads_to_call
    })
}

/// Returns the offsets from `start` on, and outside quotes, at which a note may begin.
fn marks(line: &str, start: usize, is_name: bool) -> impl Iterator<Item = usize> {
    let folded = String::from_iter(line.chars().map(ascii));
    let mut found = Vec::new();
    let mut is_quoted = false;
    let mut is_escaped = false;
    for ((offset, _), (at, c)) in line.char_indices().zip(folded.char_indices()) {
        let before = &folded[folded.floor_char_boundary(at.saturating_sub(CONTEXT))..at];
        let rest = &folded[at..folded.floor_char_boundary(at + CONTEXT)];
        if is_quoted {
            is_quoted = is_escaped || c != '"';
            is_escaped = !is_escaped && c == '\\';
        } else if c == '"' {
            is_quoted = true;
        } else if c.is_ascii_alphanumeric() && !before.trim_end().ends_with('"') {
            continue;
        } else if offset >= start && is_mark(before, rest, is_name) && !is_printed(before, rest) {
            found.push(offset);
        }
    }
    found.into_iter()
}

fn is_mark(before: &str, rest: &str, is_name: bool) -> bool {
    let value = before.trim();
    let is_spaced = before.ends_with([' ', '\t']);
    let word = rest.split_once(' ').map_or("", |(word, _)| word);
    let starts_with = |marks: &[&str]| marks.iter().any(|mark| rest.starts_with(mark));
    let is_symbol = |c: char| !c.is_ascii() && !c.is_alphanumeric() && c != '…';
    let is_chinese = |c: char| CHINESE.contains(&c);
    if starts_with(&ARROWS) || rest.starts_with(is_symbol) {
        true
    } else if value.ends_with(':') || value == "replicates" {
        false
    } else if rest.strip_prefix([',', ';', '(']).unwrap_or(rest).starts_with(is_chinese) {
        let is_in_name =
            is_name && (value.is_empty() || !is_spaced && rest.starts_with(is_chinese));
        before.is_ascii() && before.ends_with(|c| !"/=<".contains(c)) && !is_in_name
    } else if is_name && !is_spaced {
        false
    } else if value.ends_with('"') && !value.starts_with(char::is_alphabetic) {
        // After a quoted item, only punctuation or the index of another item can follow.
        let is_index = word.strip_suffix(')').is_some_and(is_number);
        !is_index && !rest.starts_with([' ', '\t', ',', ':', ']', '}'])
    } else if let Some(text) = rest.strip_prefix("--") {
        !text.starts_with(|c: char| c.is_ascii_alphanumeric())
    } else {
        let is_separator = SEPARATORS.contains(&word) || rest.starts_with('[');
        starts_with(&MARKS) || is_spaced && !value.is_empty() && is_separator
    }
}

/// Returns whether the mark at the start of `rest` is one that Redis or redis-cli has printed.
fn is_printed(before: &str, rest: &str) -> bool {
    let value = before.trim_end();
    let (word, after) = rest.split_once(' ').unwrap_or((rest, ""));
    let (next, later) = after.split_once(' ').unwrap_or((after, ""));
    let follows_index = value.is_empty() || value.ends_with([')', '>']);
    match word {
        // The index of a map, or the title of a section in INFO that has lost its line breaks.
        "#" => {
            let is_index = before.ends_with(|c: char| c.is_ascii_digit()) && after.contains(" =>");
            let is_field = later.split(' ').next().is_some_and(|word| word.contains(':'));
            is_index || INFO_SECTIONS.contains(&next) && is_field
        }
        "=>" => after.starts_with(['"', '(']) || next.ends_with([')', '#']),
        // The master of a master, in a row that the terminal has wrapped.
        "-" => next.starts_with('0'),
        // An open slot, a message after the name of a host, or a list in JSON.
        _ if word.starts_with('[') => {
            let is_open_slot = word.contains("->") || word.contains("-<") || !rest.contains(']');
            is_open_slot
                || value.ends_with(['|', '='])
                || word[1..].starts_with(['"', '[', '{', ']'])
        }
        _ if word.starts_with("<-") => before.ends_with('-') || word.ends_with(']'),
        _ if word.starts_with('(') => {
            let after = rest.split_once(')').map_or("", |(_, after)| after);
            let goes_on =
                after.trim_start_matches(['.', ',', ' ']).starts_with(char::is_alphabetic);
            let is_in_sentence = goes_on && value.contains(' ') && !value.ends_with('"');
            is_in_sentence || follows_index && TYPES.iter().any(|own| rest.starts_with(own))
        }
        _ => false,
    }
}
