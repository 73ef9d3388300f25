//! `slotscope slot --groups`: finds groups of keys that cannot be used in a single command. Only
//! one group is in memory at a time.

use std::cell::{Cell, RefCell};
use std::io::{self, BufRead, BufReader, Read, Write};

use serde::ser::{Error as _, SerializeMap as _, SerializeSeq as _};
use serde::{Serialize, Serializer};

use super::{GroupRow, braces::Proposal, key_row, layout::Layout, odd::OddKeys, source::is_fence};
use crate::files::decode_lossy;
use crate::files::lookalike::{Lookalike, ascii};
use crate::slot::key_slot;

/// Maximum length of a group of keys, in bytes.
pub const MAX_GROUP_BYTES: usize = 4 << 20;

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
            notes.push(format!("ignored the fences of code blocks, the first in line {line}"));
        }
        if !doubts.has_two_keys && self.seen.get() > 0 {
            notes.push("no group has two keys, so none can cross slots".into());
        }
        if let Some((line, found)) = doubts.separator {
            let name = Lookalike::of(found).map_or(format!("`{found}`"), |l| l.to_string());
            notes.push(format!(
                "line {line}: {name} counts as part of a key; only spaces and tabs separate keys"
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
                keys: keys().map(|key| key_row(key, self.layout)).collect(),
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
        Err(format!(
            "line {number} is longer than {limit} MiB; each line must have the keys of one command"
        ))
    }

    /// Prints each group whose keys are in several slots, then the totals. `name` is the name of
    /// the file.
    pub fn text(&self, name: &str, out: &mut impl Write) -> io::Result<()> {
        self.each_crossing(io::Error::other, |group| {
            let one = group.masters.len() == 1;
            let on = if one { "on one master, but still rejected" } else { "on several masters" };
            writeln!(out, "{name}:{}: CROSSSLOT: {} slots, {on}", group.line, group.slots.len())?;
            group.keys.iter().try_for_each(|k| {
                writeln!(out, "    {:>5}  '{}' hashes '{}' ({})", k.slot, k.key, k.hashed, k.rule)
            })?;
            match &group.with_braces[..] {
                [] => Ok(()),
                keys => writeln!(out, "    in one slot: {}", keys.join(" ")),
            }
        })?;
        writeln!(out, "{} groups, {} of them cross slots", self.seen.get(), self.crossing.get())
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
