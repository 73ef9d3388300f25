//! Finds groups of keys that cannot be used in a single command. Only one group is in memory at a
//! time.

use std::io::{BufRead, BufReader, Read};

use super::{odd::OddKeys, read::source::is_fence};
use crate::slot::key_slot;
use crate::support::files::lookalike::{Lookalike, ascii};
use engine::base::{Error, error, tr};

/// Maximum length of a group of keys, in bytes.
pub const MAX_GROUP_BYTES: usize = 4 << 20;

/// The keys of one command.
pub struct KeyGroup {
    /// The line number in the file, starting at 1.
    pub line: u64,
    pub keys: Vec<Vec<u8>>,
}

/// Reads a file with one space-separated group of keys per line.
pub struct Groups<R> {
    input: BufReader<R>,
    line_number: u64,
    /// Number of groups read so far.
    pub count: u64,
    /// Number of these groups whose keys are in more than one slot.
    pub crossing_count: u64,
    /// The error that ended the reading.
    pub error: Option<Error>,
    warnings: SplitWarnings,
}

/// Signs that the lines were not split into the keys that their author meant.
#[derive(Default)]
struct SplitWarnings {
    odd_keys: OddKeys,
    has_two_keys: bool,
    /// The first line that seems to have another separator, and that character.
    separator: Option<(u64, char)>,
    /// The first line that is the fence of a code block.
    fence: Option<u64>,
}

impl SplitWarnings {
    fn add<'a>(&mut self, line: u64, keys: impl Iterator<Item = &'a [u8]> + Clone) {
        let is_alone = keys.clone().nth(1).is_none();
        self.has_two_keys |= !is_alone;
        for key in keys {
            self.odd_keys.add(key);
            if self.separator.is_none() {
                self.separator = separator_in(key, is_alone).map(|found| (line, found));
            }
        }
    }
}

/// Returns the comma, quote or other separator that ends a key. If the key is alone on its line,
/// the separator may be anywhere.
fn separator_in(key: &[u8], is_alone: bool) -> Option<char> {
    let is_separator = |c: &char| matches!(ascii(*c), ',' | ';' | '|' | ' ' | '"' | '\'');
    let key = String::from_utf8_lossy(key);
    if is_alone {
        key.chars().find(is_separator)
    } else {
        key.chars().next_back().filter(is_separator)
    }
}

impl<R: Read> Groups<R> {
    pub fn new(input: R) -> Groups<R> {
        Groups {
            input: BufReader::new(input),
            line_number: 0,
            count: 0,
            crossing_count: 0,
            error: None,
            warnings: SplitWarnings::default(),
        }
    }

    /// Returns notes about the groups that have been read.
    pub fn notes(&self) -> Vec<String> {
        let warnings = &self.warnings;
        let mut notes = Vec::new();
        if let Some(line) = warnings.fence {
            notes.push(tr!(
                "ignored the fences of code blocks, the first in line {line}",
                "已忽略代码块的围栏，第一处在第 {line} 行"
            ));
        }
        if !warnings.has_two_keys && self.count > 0 {
            notes.push(tr!(
                "no group has two keys, so none can cross slots",
                "没有哪一组有两个键，所以不可能跨槽"
            ));
        }
        if let Some((line, found)) = warnings.separator {
            let name = Lookalike::of(found).map_or(format!("`{found}`"), |l| l.to_string());
            notes.push(tr!(
                "line {line}: {name} counts as part of a key; only spaces and tabs separate keys",
                "第 {line} 行：{name} 算作键的一部分；只有空格和制表符才分隔键"
            ));
        }
        notes.extend(warnings.odd_keys.lookalike_note());
        notes
    }

    /// Returns the next group whose keys are in different slots, or `None` at the end of the file.
    pub fn next_crossing(&mut self) -> Result<Option<KeyGroup>, Error> {
        let mut line = Vec::new();
        loop {
            if let Err(error) = self.read_line(&mut line) {
                self.error = Some(error.clone());
                return Err(error);
            }
            if line.is_empty() {
                return Ok(None);
            }
            let keys = || line.split(u8::is_ascii_whitespace).filter(|key| !key.is_empty());
            let Some(first_slot) = keys().next().map(key_slot) else { continue };
            if keys().nth(1).is_none() && is_fence(&String::from_utf8_lossy(line.trim_ascii())) {
                self.warnings.fence.get_or_insert(self.line_number);
                continue;
            }
            self.count += 1;
            self.warnings.add(self.line_number, keys());
            if keys().any(|key| key_slot(key) != first_slot) {
                self.crossing_count += 1;
                let keys = keys().map(<[u8]>::to_vec).collect();
                return Ok(Some(KeyGroup { line: self.line_number, keys }));
            }
        }
    }

    /// Replaces `line` with the next line. At the end of the file, it is left empty.
    fn read_line(&mut self, line: &mut Vec<u8>) -> Result<(), Error> {
        line.clear();
        self.line_number += 1;
        let mut input = self.input.by_ref().take(MAX_GROUP_BYTES as u64 + 1);
        if input.read_until(b'\n', line).map_err(|e| e.to_string())? <= MAX_GROUP_BYTES {
            return Ok(());
        }
        let number = self.line_number;
        let limit = MAX_GROUP_BYTES >> 20;
        Err(error!(
            "line {number} is longer than {limit} MiB; each line must have the keys of one command",
            "第 {number} 行超过了 {limit} MiB；每一行应当只有一条命令的键"
        ))
    }
}
