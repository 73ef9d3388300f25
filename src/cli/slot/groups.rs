//! `slotscope slot --groups`: finds groups of keys that cannot be used in a single command. Only
//! one group is in memory at a time.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read};

use serde::ser::{Error as _, SerializeMap as _, SerializeSeq as _};
use serde::{Serialize, Serializer};

use super::keys::{self, KeyRow};
use super::{braces::Proposal, layout::Layout, odd::OddKeys, source::is_fence};
use crate::base::tr;
use crate::cli::output;
use crate::files::decode_lossy;
use crate::files::lookalike::{Lookalike, ascii};
use crate::report::{Report, Tone, counted, grouped};
use crate::slot::key_slot;

/// Maximum length of a group of keys, in bytes.
pub const MAX_GROUP_BYTES: usize = 4 << 20;

/// The number of groups that the default report shows.
const MOST_SHOWN: usize = 3;
/// The number of groups that `-v` prints at a time.
const BATCH: usize = 100;

/// Keys of one command that are in different slots. The fields are in the order of the JSON output.
#[derive(Serialize)]
struct GroupRow {
    /// The keys in the group.
    keys: Vec<KeyRow>,
    /// The line number in the file, starting at 1.
    line: u64,
    /// The masters that own the slots.
    masters: BTreeSet<String>,
    /// The slots of the keys.
    slots: BTreeSet<u16>,
    /// The same keys with braces around a common part, so that they share a slot. Empty if they
    /// have no common part.
    with_braces: Vec<String>,
}

impl GroupRow {
    fn describe(&self, file: &str, report: &mut Report) {
        let line = self.line;
        let slots = self.slots.len();
        report.heading(if self.masters.len() == 1 {
            tr!(
                "{file}:{line}: CROSSSLOT: {slots} slots, rejected although one master has them all",
                "{file}:{line}: CROSSSLOT：涉及 {slots} 个槽，即使同属一个主节点也会被拒绝"
            )
        } else {
            tr!("{file}:{line}: CROSSSLOT: {slots} slots", "{file}:{line}: CROSSSLOT：涉及 {slots} 个槽")
        });
        report.table(keys::table(&self.keys));
        if !self.with_braces.is_empty() {
            report.item(tr!("In one slot: {}", "改为同一个槽：{}", self.with_braces.join(" ")));
        }
    }
}

/// Groups of keys in a file, one space-separated group per line. The file is streamed as the report
/// is written.
pub struct Groups<'a, R> {
    input: RefCell<BufReader<R>>,
    layout: &'a Layout,
    /// Number of groups read so far.
    seen: Cell<u64>,
    /// Number of groups whose keys are in more than one slot.
    crossing: Cell<u64>,
    failed: RefCell<Option<String>>,
    doubts: RefCell<Doubts>,
}

/// Signs that the lines were not split into the keys that their author meant.
#[derive(Default)]
struct Doubts {
    odd: OddKeys,
    has_two_keys: bool,
    /// The first line that seems to have another separator, and that character.
    separator: Option<(u64, char)>,
    /// The first line that is the fence of a code block.
    fence: Option<u64>,
}

impl Doubts {
    fn add<'a>(&mut self, line: u64, keys: impl Iterator<Item = &'a [u8]> + Clone) {
        let is_alone = keys.clone().nth(1).is_none();
        self.has_two_keys |= !is_alone;
        for key in keys {
            self.odd.add(key);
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
    let key = decode_lossy(key);
    if is_alone {
        key.chars().find(is_separator)
    } else {
        key.chars().next_back().filter(is_separator)
    }
}

impl<'a, R: Read> Groups<'a, R> {
    pub fn new(input: R, layout: &'a Layout) -> Groups<'a, R> {
        Groups {
            input: RefCell::new(BufReader::new(input)),
            layout,
            seen: Cell::new(0),
            crossing: Cell::new(0),
            failed: RefCell::default(),
            doubts: RefCell::default(),
        }
    }

    /// Returns notes about the groups that have been read.
    pub fn notes(&self) -> Vec<String> {
        let doubts = self.doubts.borrow();
        let mut notes = Vec::new();
        if let Some(line) = doubts.fence {
            notes.push(tr!(
                "ignored the fences of code blocks, the first in line {line}",
                "已忽略代码块的围栏，第一处在第 {line} 行"
            ));
        }
        if !doubts.has_two_keys && self.seen.get() > 0 {
            notes.push(tr!(
                "no group has two keys, so none can cross slots",
                "没有哪一组有两个键，所以不可能跨槽"
            ));
        }
        if let Some((line, found)) = doubts.separator {
            let name = Lookalike::of(found).map_or(format!("`{found}`"), |l| l.to_string());
            notes.push(tr!(
                "line {line}: {name} counts as part of a key; only spaces and tabs separate keys",
                "第 {line} 行：{name} 算作键的一部分；只有空格和制表符才分隔键"
            ));
        }
        notes.extend(doubts.odd.lookalike_note());
        notes.extend(doubts.odd.nul_note());
        notes
    }

    /// Returns the number of groups whose keys are in more than one slot, or the read error that
    /// ended the report.
    pub fn crossing(self) -> Result<u64, String> {
        self.failed.into_inner().map_or(Ok(self.crossing.get()), Err)
    }

    /// Calls `report` for each group whose keys are in different slots. Stops at the first error.
    fn each_crossing<E>(
        &self,
        stopped: impl Fn(String) -> E,
        mut report: impl FnMut(GroupRow) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut line = Vec::new();
        for number in 1.. {
            match self.next(number, &mut line) {
                Ok(true) => {}
                Ok(false) => break,
                Err(what) => {
                    *self.failed.borrow_mut() = Some(what.clone());
                    return Err(stopped(what));
                }
            }
            let keys = || line.split(u8::is_ascii_whitespace).filter(|k| !k.is_empty());
            let Some(first) = keys().next().map(key_slot) else { continue };
            if keys().nth(1).is_none() && is_fence(&decode_lossy(line.trim_ascii())) {
                self.doubts.borrow_mut().fence.get_or_insert(number);
                continue;
            }
            self.seen.set(self.seen.get() + 1);
            self.doubts.borrow_mut().add(number, keys());
            if keys().all(|key| key_slot(key) == first) {
                continue;
            }
            self.crossing.set(self.crossing.get() + 1);
            report(GroupRow {
                keys: keys().map(|key| KeyRow::new(key, self.layout)).collect(),
                line: number,
                masters: keys()
                    .filter_map(|k| Some(self.layout.owner(key_slot(k))?.name.clone()))
                    .collect(),
                slots: keys().map(key_slot).collect(),
                with_braces: Proposal::of(&keys().collect::<Vec<_>>())
                    .map_or(Vec::new(), |p| p.shown()),
            })?;
        }
        Ok(())
    }

    /// Reads a line. Returns false at the end of the file.
    fn next(&self, number: u64, line: &mut Vec<u8>) -> Result<bool, String> {
        line.clear();
        let mut input = self.input.borrow_mut();
        let mut input = Read::by_ref(&mut *input).take(MAX_GROUP_BYTES as u64 + 1);
        let n = input.read_until(b'\n', line).map_err(|e| e.to_string())?;
        if n <= MAX_GROUP_BYTES {
            return Ok(n > 0);
        }
        let limit = MAX_GROUP_BYTES >> 20;
        Err(tr!(
            "line {number} is longer than {limit} MiB; each line must have the keys of one command",
            "第 {number} 行超过了 {limit} MiB；每一行应当只有一条命令的键"
        ))
    }

    /// Prints the totals and the first groups whose keys are in several slots. `-v` prints all such
    /// groups while they are read, so its totals come last.
    pub fn show(&self, file: &str) -> Result<(), String> {
        let mut report = output::report();
        let mut kept = Vec::new();
        self.each_crossing(String::from, |group| {
            if report.is_verbose() || kept.len() < MOST_SHOWN {
                kept.push(group);
            }
            if kept.len() < BATCH {
                return Ok(());
            }
            let mut batch = output::report();
            for group in kept.drain(..) {
                group.describe(file, &mut batch);
            }
            output::show(&batch)
        })?;
        if !report.is_verbose() {
            self.answer(&mut report);
        }
        for group in &kept {
            group.describe(file, &mut report);
        }
        report.blank();
        if report.is_verbose() {
            self.answer(&mut report);
        } else if self.crossing.get() > kept.len() as u64 {
            report.aside(tr!("All groups that cross slots: -v", "所有跨槽的组：-v"));
        }
        output::show(&report)
    }

    fn answer(&self, report: &mut Report) {
        let groups = counted(self.seen.get(), "group", "组键");
        let crossing = grouped(self.crossing.get());
        match self.crossing.get() {
            0 => report.answer(
                Tone::Good,
                tr!("No group crosses slots ({groups} checked).", "{groups}都没有跨槽。"),
            ),
            1 => report
                .answer(Tone::Bad, tr!("1 of {groups} crosses slots.", "{groups}中有 1 组跨槽。")),
            _ => report.answer(
                Tone::Bad,
                tr!("{crossing} of {groups} cross slots.", "{groups}中有 {crossing} 组跨槽。"),
            ),
        }
    }
}

impl<R: Read> Serialize for Groups<'_, R> {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        struct Crossing<'a, 'b, R>(&'a Groups<'b, R>);
        impl<R: Read> Serialize for Crossing<'_, '_, R> {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                let mut all = to.serialize_seq(None)?;
                self.0.each_crossing(S::Error::custom, |group| all.serialize_element(&group))?;
                all.end()
            }
        }
        let mut map = to.serialize_map(Some(2))?;
        map.serialize_entry("crossing", &Crossing(self))?;
        map.serialize_entry("groups", &self.seen.get())?;
        map.end()
    }
}
