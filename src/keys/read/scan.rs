//! Tells the cursors of SCAN from keys that are numbers.
//!
//! On a terminal and in JSON, a list follows the cursor. In a pipe and in CSV it is only a number
//! among the keys, and is recognised by the order in which SCAN visits a database.

use std::io::{BufRead, BufReader, Read};

use super::source::{KeyList, SampleExtent};
use super::{
    BUFFER_BYTES, InputError, KeyCounts, MAX_KEY_BYTES, Reading, check_length, wrong_file,
};
use engine::base::tr;
use engine::redis_output::{Form, Token, Tokens};
use slot::{SLOTS, key_slot};

/// The number of keys that SCAN visits for a page by default.
const DEFAULT_COUNT: usize = 10;
/// With more keys that look like cursors, some of them probably also stand where a cursor could.
const MAX_RIVALS: u64 = 2;

/// Reads a number as Redis prints it.
pub fn number(text: &[u8]) -> Option<u64> {
    let (b"0" | [b'1'..=b'9', ..]) = text else { return None };
    str::from_utf8(text).ok()?.parse().ok()
}

pub fn lines(sample: &[u8]) -> Vec<&[u8]> {
    let lines = sample.strip_suffix(b"\n").unwrap_or(sample).split(|&byte| byte == b'\n');
    lines.map(|line| line.strip_suffix(b"\r").unwrap_or(line)).collect()
}

/// Follows the lines of SCAN's pages. Each page is a cursor and its keys, or an empty line.
#[derive(Clone, Default)]
pub struct Pages {
    /// Whether the keys come slot by slot, as in a cluster of Redis 8 or Valkey. A cursor then ends
    /// with the 14 bits of the next slot. Otherwise, cursors ascend if their bits are reversed.
    is_by_slot: bool,
    /// How many more scans may end, each with the cursor 0.
    scans_left: usize,
    count: usize,
    cursor: u64,
    largest_cursor: u64,
    /// The part of the database that the pages have covered.
    covered: f64,
    lines: usize,
    lines_in_page: usize,
    is_page_empty: bool,
    /// The lowest slot that the next key can have.
    slot: u16,
}

impl Pages {
    /// Takes the next line, and returns whether it is a cursor.
    fn take(&mut self, line: &[u8]) -> bool {
        let Some(cursor) = number(line).filter(|&number| self.is_cursor(number, line)) else {
            self.lines += 1;
            self.lines_in_page += 1;
            self.is_page_empty = line.is_empty();
            self.slot = if line.is_empty() { self.slot } else { key_slot(line) };
            return false;
        };
        self.scans_left = self.scans_left.saturating_sub(usize::from(cursor == 0));
        self.count += 1;
        self.covered += self.step_to(cursor);
        self.largest_cursor = self.largest_cursor.max(cursor);
        self.slot = slot_in(self.cursor);
        self.cursor = cursor;
        self.lines_in_page = 0;
        self.is_page_empty = false;
        true
    }

    fn is_cursor(&self, number: u64, line: &[u8]) -> bool {
        /// How many average pages one page may cover.
        const MAX_STEP: f64 = 6.0;
        if self.count == 0 || self.is_page_empty {
            return true;
        }
        if self.lines_in_page == 0 || (self.cursor == 0 && self.scans_left == 0) {
            return false;
        }
        if self.is_by_slot {
            let begins_scan =
                self.cursor == 0 && (self.slot..key_slot(line)).contains(&slot_in(number));
            return number == 0 || begins_scan || !self.has_slot_of(line);
        }
        let share =
            f64::max(1.0 / self.count as f64, self.lines_in_page as f64 / self.lines as f64);
        let step = self.step_to(number);
        step > 0.0 && step <= MAX_STEP * share * self.covered && self.fits_table(number)
    }

    fn step_to(&self, cursor: u64) -> f64 {
        let position = |cursor: u64| cursor.reverse_bits() as f64 / u64::MAX as f64;
        let end = if cursor == 0 { 1.0 } else { position(cursor) };
        end - position(self.cursor)
    }

    /// A cursor is the index of a bucket, and a hash table has only a few buckets for each key.
    fn fits_table(&self, number: u64) -> bool {
        const MAX_BUCKETS_PER_KEY: f64 = 16.0;
        let keys = self.lines.max(DEFAULT_COUNT) as f64 / self.covered;
        number as f64 <= MAX_BUCKETS_PER_KEY * keys.max(self.largest_cursor as f64)
    }

    fn has_slot_of(&self, key: &[u8]) -> bool {
        let last = if self.cursor == 0 { SLOTS - 1 } else { slot_in(self.cursor) };
        (self.slot..=last).contains(&key_slot(key))
    }

    /// Returns whether the lines are better explained as such pages than as keys.
    fn explain(mut self, lines: &[&[u8]], first: u64) -> bool {
        const CONVINCING_PAGES: usize = 8;
        const USUAL_BUCKETS_PER_KEY: usize = 4;
        let mut has_empty_page = false;
        let mut has_last_page = false;
        let mut numeric_keys = Vec::new();
        for line in lines {
            let is_out_of_order = self.is_by_slot && !line.is_empty() && !self.has_slot_of(line);
            if self.take(line) {
                continue;
            }
            if is_out_of_order {
                return false;
            }
            has_empty_page |= line.is_empty() && self.lines_in_page == 1;
            has_last_page |= self.cursor == 0;
            numeric_keys.extend(number(line));
        }
        // The more keys could be cursors too, the less the cursors prove.
        let rivals =
            numeric_keys.iter().filter(|&&n| !self.is_by_slot && self.fits_table(n)).count();
        if has_empty_page || (has_last_page && rivals <= (4 * self.count).min(self.lines / 2)) {
            return true;
        }
        // An unfinished scan shows only in cursors that match the length of their pages.
        let bucket = if self.is_by_slot { first / u64::from(SLOTS) } else { first };
        let visited = bucket.reverse_bits().unbounded_shr(bucket.leading_zeros());
        let is_plausible = self.count >= CONVINCING_PAGES
            || visited <= (USUAL_BUCKETS_PER_KEY * self.lines / self.count) as u64;
        // Nobody asks for short pages of a database that has only a few of them.
        let is_large = self.is_by_slot || self.covered < 0.25;
        let min_lines = if is_large { DEFAULT_COUNT / 2 } else { DEFAULT_COUNT };
        self.lines >= min_lines && is_plausible && 4 * rivals < self.count
    }
}

fn slot_in(cursor: u64) -> u16 {
    (cursor % u64::from(SLOTS)) as u16
}

/// Returns `None` unless the lines are pages of SCAN.
pub fn detect_pages(lines: &[&[u8]], extent: SampleExtent) -> Option<Pages> {
    let first = number(lines.first()?)?;
    if is_sorted(lines) {
        return None;
    }
    let all_but_last = &lines[..lines.len() - 1];
    let zeros = all_but_last.iter().filter(|line| **line == b"0").count();
    // The sample may end within a line, and any number of scans may follow.
    let (lines, scans_left) = match extent {
        SampleExtent::Whole => (lines, zeros),
        SampleExtent::Start => (all_but_last, usize::MAX),
    };
    let by_bits = Pages { scans_left, ..Pages::default() };
    if first == 0 {
        return Some(by_bits);
    }
    let by_slot = Pages { is_by_slot: true, ..by_bits.clone() };
    [by_slot, by_bits].into_iter().find(|pages| pages.clone().explain(lines, first))
}

/// A list that begins with 0 counts as sorted only if it is a sequence of numbers.
fn is_sorted(lines: &[&[u8]]) -> bool {
    let numbers = Vec::from_iter(lines.iter().filter(|it| !it.is_empty()).map(|it| number(it)));
    let is_sequence = numbers.len() > 2 && numbers.is_sorted_by(|a, b| a < b);
    is_sequence || (lines[0] != b"0" && lines.is_sorted())
}

/// Returns whether the sample is SCAN's output with `--csv`, in which each row is a page.
pub fn has_pages_in_rows(sample: &[u8], extent: SampleExtent) -> bool {
    let rows = lines(sample.trim_ascii());
    let mut cells = Vec::new();
    for row in &rows {
        let start = cells.len();
        for token in Tokens::new(row, Form::Cells) {
            match token {
                Token::Quoted(cell) => cells.push(cell),
                Token::Comma | Token::Unclosed(_) => {}
                _ => return false,
            }
        }
        let is_page = row.contains(&b',') && cells.get(start).is_some_and(|c| number(c).is_some());
        if !is_page && (start == 0 || extent == SampleExtent::Whole) {
            return false;
        }
        if cells.len() == start + 1 {
            cells.push(Vec::new().into());
        }
    }
    let ends_scan = rows.iter().any(|row| row.starts_with(b"\"0\","));
    let cells = Vec::from_iter(cells.iter().map(|cell| &**cell));
    (rows.len() > 1 && ends_scan) || detect_pages(&cells, extent).is_some()
}

/// Returns a note if a list that is not read as pages begins like one.
pub fn cursor_note(lines: &[&[u8]]) -> Option<String> {
    let [first, second, ..] = lines else { return None };
    let first = number(first)?;
    if is_sorted(lines) || (number(second).is_some() && !lines.contains(&&b"0"[..])) {
        return None;
    }
    Some(tr!(
        "`{first}` counts as a key, but may be a cursor of SCAN; `redis-cli --scan` prints none",
        "`{first}` 算作键，但它可能是 SCAN 的游标；`redis-cli --scan` 不会输出游标"
    ))
}

/// Counts the keys in piped replies to SCAN.
pub fn count_pages(
    list: KeyList<'_>,
    mut pages: Pages,
    reading: Reading<'_>,
) -> Result<KeyCounts, InputError> {
    let delimiter = list.delimiter();
    let mut input = BufReader::with_capacity(BUFFER_BYTES, list.into_reader());
    let mut counted = reading.empty_counts();
    let mut rivals = 0_u64;
    let mut at = 0;
    let mut line = Vec::new();
    while input.by_ref().take(MAX_KEY_BYTES as u64 + 2).read_until(b'\n', &mut line)? > 0 {
        let key = delimiter.strip_cr(line.strip_suffix(b"\n").unwrap_or(&line));
        check_length(key.len(), at)?;
        if !pages.take(key) && !key.is_empty() {
            rivals += u64::from(number(key).is_some_and(|n| pages.fits_table(n)));
            counted.add_key(key);
        }
        at += line.len() as u64;
        line.clear();
    }
    let is_in_doubt = pages.count > 1 && !pages.is_by_slot;
    if rivals > MAX_RIVALS && is_in_doubt {
        return Err(wrong_file::refusal(tr!(
            "these replies to SCAN have {rivals} keys that cannot be told from cursors: \
             `redis-cli --scan` lists the keys alone",
            "这些 SCAN 的响应中有 {rivals} 个键与游标无法区分：`redis-cli --scan` 只会列出键"
        )));
    }
    counted.notes.push(tr!(
        "read as replies to SCAN, without their cursors ({}); --raw treats each line as a key",
        "按 SCAN 的响应读取，不含游标（{} 个）；--raw 会把每一行当作一个键",
        pages.count
    ));
    if rivals > 0 && is_in_doubt {
        counted.notes.push(tr!(
            "small numbers ({rivals}) count as keys, but a pipe does not show which numbers are \
             cursors; `redis-cli --scan` prints none",
            "较小的数字（{rivals} 个）算作键，但管道输出无法表明哪些数字是游标；\
             `redis-cli --scan` 不会输出游标"
        ));
    }
    Ok(counted)
}

/// Holds back a number that begins a list, until it is known whether it is a cursor.
#[derive(Default)]
pub struct ListStart(Option<Vec<u8>>);

impl ListStart {
    pub fn add(&mut self, key: &[u8], is_first: bool, counted: &mut KeyCounts) {
        self.release(counted);
        if is_first && number(key).is_some() {
            self.0 = Some(key.into());
        } else {
            counted.add_key(key);
        }
    }

    pub fn drop_cursor(&mut self) {
        self.0 = None;
    }

    pub fn release(&mut self, counted: &mut KeyCounts) {
        if let Some(key) = self.0.take() {
            counted.add_key(&key);
        }
    }
}
