//! `slotscope slot --groups`: reports the groups of keys that cross slots while the file is read.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::Read;

use serde::ser::{Error as _, SerializeMap as _, SerializeSeq as _};
use serde::{Serialize, Serializer};

use super::lookup::{self, KeyRow};
use crate::cli::output;
use crate::slot::key_slot;
use engine::base::{Error, tr};
use keys::{Groups, KeyGroup, SlotOwners, TagProposal};
use support::{Report, Tone, counted, grouped};

/// The number of groups that the default report shows.
const MAX_SHOWN: usize = 3;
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
    fn new(group: &KeyGroup, layout: &SlotOwners) -> GroupRow {
        let keys: Vec<&[u8]> = group.keys.iter().map(Vec::as_slice).collect();
        let slots: BTreeSet<u16> = keys.iter().map(|key| key_slot(key)).collect();
        let owners = slots.iter().filter_map(|&slot| layout.owner(slot));
        GroupRow {
            keys: keys.iter().map(|key| KeyRow::new(key, layout)).collect(),
            line: group.line,
            masters: owners.map(|master| master.name.clone()).collect(),
            slots,
            with_braces: TagProposal::of(&keys)
                .map_or(Vec::new(), |proposal| proposal.escaped_keys()),
        }
    }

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
        report.table(lookup::table(&self.keys));
        if !self.with_braces.is_empty() {
            report.item(tr!("In one slot: {}", "改为同一个槽：{}", self.with_braces.join(" ")));
        }
    }
}

/// Prints the totals and the first groups whose keys are in several slots. `-v` prints all such
/// groups while they are read, so its totals come last.
pub fn show(groups: &mut Groups<impl Read>, layout: &SlotOwners, file: &str) -> Result<(), Error> {
    let mut report = output::report();
    let mut kept = Vec::new();
    while let Some(group) = groups.next_crossing()? {
        if report.is_verbose() || kept.len() < MAX_SHOWN {
            kept.push(GroupRow::new(&group, layout));
        }
        if kept.len() == BATCH {
            let mut batch = output::report();
            for row in kept.drain(..) {
                row.describe(file, &mut batch);
            }
            output::show(&batch)?;
        }
    }
    if !report.is_verbose() {
        answer(&mut report, groups);
    }
    for row in &kept {
        row.describe(file, &mut report);
    }
    report.blank();
    if report.is_verbose() {
        answer(&mut report, groups);
    } else if groups.crossing_count > kept.len() as u64 {
        report.aside(tr!("All groups that cross slots: -v", "所有跨槽的组：-v"));
    }
    output::show(&report)
}

fn answer(report: &mut Report, groups: &Groups<impl Read>) {
    let count = groups.crossing_count;
    let crossing = grouped(count);
    let groups = counted(groups.count, "group", "组键");
    let text = match count {
        0 => tr!("No group crosses slots ({groups} checked).", "{groups}都没有跨槽。"),
        1 => tr!("1 of {groups} crosses slots.", "{groups}中有 1 组跨槽。"),
        _ => tr!("{crossing} of {groups} cross slots.", "{groups}中有 {crossing} 组跨槽。"),
    };
    report.answer(if count == 0 { Tone::Good } else { Tone::Bad }, text);
}

pub fn print_json(groups: &mut Groups<impl Read>, layout: &SlotOwners) -> Result<(), Error> {
    output::json(&GroupsJson(Crossing { groups: RefCell::new(groups), layout }))
}

/// Serialises the groups that cross slots while it reads them. serde only passes `&self`.
struct Crossing<'a, R> {
    groups: RefCell<&'a mut Groups<R>>,
    layout: &'a SlotOwners,
}

impl<R: Read> Serialize for Crossing<'_, R> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut groups = self.groups.borrow_mut();
        let mut rows = serializer.serialize_seq(None)?;
        while let Some(group) = groups.next_crossing().map_err(S::Error::custom)? {
            rows.serialize_element(&GroupRow::new(&group, self.layout))?;
        }
        rows.end()
    }
}

/// The whole output. The number of groups comes last, because it is only known then.
struct GroupsJson<'a, R>(Crossing<'a, R>);

impl<R: Read> Serialize for GroupsJson<'_, R> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(2))?;
        map.serialize_entry("crossing", &self.0)?;
        map.serialize_entry("groups", &self.0.groups.borrow().count)?;
        map.end()
    }
}
