//! Finds groups of keys that cannot be used in a single command. Only one group is in memory at a
//! time.

use std::io::{BufRead, BufReader, Read};

use super::command::{KeyedCommand, is_command_name, with_raw_hint};
use super::{odd::OddKeys, read::source::is_fence};
use engine::base::{Bytes, Error, error, text, tr};
use engine::resp::split_args;
use slot::key_slot;
use support::lookalike::{Lookalike, ascii};
use support::paste::{Kind, is_shell_noise, kind_of_line};

/// Maximum length of a group of keys, in bytes.
pub const MAX_GROUP_BYTES: usize = 4 << 20;

/// The keys of one command or transaction.
pub struct KeyGroup {
    /// The line number in the file, starting at 1.
    pub line: u64,
    pub keys: Vec<Vec<u8>>,
}

impl KeyGroup {
    fn crosses_slots(&self) -> bool {
        self.keys.array_windows().any(|[key, next]| key_slot(key) != key_slot(next))
    }
}

/// Reads a file that has a command, or keys between spaces, on each line.
pub struct Groups<R> {
    input: BufReader<R>,
    /// Whether each word is a key, even the name of a command.
    is_raw: bool,
    /// The keys since MULTI, which have to share one slot.
    transaction: Option<KeyGroup>,
    /// The length of the lines since MULTI.
    transaction_bytes: usize,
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
    /// The first line that is read as a command.
    command: Option<u64>,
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
    pub fn new(input: R, is_raw: bool) -> Groups<R> {
        Groups {
            input: BufReader::new(input),
            is_raw,
            transaction: None,
            transaction_bytes: 0,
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
        if let Some(line) = warnings.command {
            notes.push(tr!(
                "checked only the keys of commands, the first in line {line}; --raw treats each \
                 word as a key",
                "对于命令只检查了其中的键，第一条命令在第 {line} 行；--raw 会把每个词都当作键"
            ));
        } else if !warnings.has_two_keys && self.count > 0 {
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
        loop {
            let next = self.next_group().inspect_err(|error| self.error = Some(error.clone()));
            let Some(group) = next? else { return Ok(None) };
            self.count += u64::from(!group.keys.is_empty());
            if group.crosses_slots() {
                self.crossing_count += 1;
                return Ok(Some(group));
            }
        }
    }

    fn next_group(&mut self) -> Result<Option<KeyGroup>, Error> {
        let mut line = Vec::new();
        loop {
            self.read_line(&mut line)?;
            if line.is_empty() {
                return Ok(self.transaction.take());
            }
            let number = self.line_number;
            let group = self.parse_line(line.trim_ascii()).map_err(|error| {
                error.within(|why| text!("line {number}: {why}", "第 {number} 行：{why}"))
            })?;
            if group.is_some() {
                return Ok(group);
            }
        }
    }

    /// Returns the group that this line completes.
    fn parse_line(&mut self, line: &[u8]) -> Result<Option<KeyGroup>, Error> {
        let words = || line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
        let Some(first) = words().next() else { return Ok(None) };
        if first == line && is_fence(&String::from_utf8_lossy(line)) {
            self.warnings.fence.get_or_insert(self.line_number);
            return Ok(None);
        }
        if !self.is_raw
            && let Some(command) = parse_command(first, line)?
        {
            self.warnings.command.get_or_insert(self.line_number);
            return self.add_command(command, line.len());
        }
        self.warnings.add(self.line_number, words());
        Ok(Some(KeyGroup { line: self.line_number, keys: words().map(Vec::from).collect() }))
    }

    fn add_command(
        &mut self,
        command: KeyedCommand,
        bytes: usize,
    ) -> Result<Option<KeyGroup>, Error> {
        for key in &command.keys {
            self.warnings.odd_keys.add(key);
        }
        let group = KeyGroup { line: self.line_number, keys: command.keys };
        match (command.name.as_str(), &mut self.transaction) {
            ("MULTI", _) => {
                self.transaction_bytes = 0;
                Ok(self.transaction.replace(group))
            }
            ("EXEC" | "DISCARD", _) => Ok(self.transaction.take()),
            (_, None) => Ok(Some(group)),
            (_, Some(transaction)) => {
                transaction.keys.extend(group.keys);
                self.transaction_bytes += bytes;
                if self.transaction_bytes <= MAX_GROUP_BYTES {
                    return Ok(None);
                }
                let limit = MAX_GROUP_BYTES >> 20;
                Err(error!(
                    "the transaction is longer than {limit} MiB; is EXEC missing?",
                    "事务超过了 {limit} MiB；是不是缺少 EXEC？"
                ))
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

/// Returns the command on a line that begins with the word `first`, or `None` if it has only keys.
fn parse_command(first: &[u8], line: &[u8]) -> Result<Option<KeyedCommand>, Error> {
    let name = first.strip_prefix(b"\"").and_then(|it| it.strip_suffix(b"\"")).unwrap_or(first);
    if is_command_name(name) {
        let Ok(words) = split_args(line) else {
            return Err(with_raw_hint(error!("unbalanced quotes", "引号不成对")));
        };
        return KeyedCommand::parse(&Vec::from_iter(words.into_iter().map(Bytes::from)));
    }
    let text = String::from_utf8_lossy(line);
    if is_shell_noise(&text) || text.contains("] \"") && kind_of_line(&text) == Some(Kind::Monitor)
    {
        return Err(with_raw_hint(error!(
            "remove the prompt, `redis-cli` or the time before the command",
            "请去掉命令前面的提示符、`redis-cli` 或时间"
        )));
    }
    Ok(None)
}
