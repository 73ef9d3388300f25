//! The slots of keys that are given as arguments.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::cli::options::Format;
use crate::cli::output;
use crate::slot::{SLOTS, TagRule, hash_tag, key_slot, key_slots};
use engine::base::{Error, Localized, localized, tr};
use keys::{
    OddKeys, SlotOwners, TagProposal, Workload, differ_only_in_braces, display_key, escape,
};
use lab::rows::without_formula;
use support::table::write_row;
use support::{Column, Report, Table, Tone};

/// The output of `--format json`.
#[derive(Serialize)]
struct LookupJson<'a> {
    keys: &'a [KeyRow],
    same_slot: bool,
    with_braces: Vec<String>,
}

/// A key with its slot. The fields are in the order of the JSON output.
#[derive(Serialize)]
pub struct KeyRow {
    /// The part of the key that is hashed.
    hashed: String,
    /// The full key.
    key: String,
    /// The master that owns the slot, if any.
    owner: Option<String>,
    /// Whether the whole key is hashed or only its hash tag, with the reason.
    rule: &'static str,
    /// The hash slot.
    slot: u16,
    #[serde(skip)]
    tag_rule: TagRule,
}

impl KeyRow {
    pub fn new(key: &[u8], layout: &SlotOwners) -> KeyRow {
        let slot = key_slot(key);
        let tag_rule = TagRule::of(key);
        KeyRow {
            key: display_key(key),
            slot,
            hashed: display_key(hash_tag(key)),
            rule: rule_text(tag_rule).en,
            owner: layout.owner(slot).map(|master| master.name.clone()),
            tag_rule,
        }
    }

    fn owner(&self) -> String {
        self.owner.clone().unwrap_or_else(|| tr!("no master", "无主节点"))
    }

    fn hashed(&self) -> String {
        let rule = rule_text(self.tag_rule);
        match self.tag_rule {
            TagRule::Tag { .. } => format!("{rule} '{}'", self.hashed),
            _ => rule.to_string(),
        }
    }
}

fn rule_text(rule: TagRule) -> Localized {
    match rule {
        TagRule::NoOpen => localized("whole key", "整个键"),
        TagRule::NoClose => {
            localized("whole key: no } after the first {", "整个键：第一个 { 之后没有 }")
        }
        TagRule::Empty => localized(
            "whole key: nothing between the first { and the } after it",
            "整个键：第一个 { 与其后的 } 之间是空的",
        ),
        TagRule::Tag { .. } => localized("hash tag", "哈希标签"),
    }
}

pub fn table(rows: &[KeyRow]) -> Table {
    let mut table = Table::new([
        Column::left(tr!("key", "键")),
        Column::right(tr!("slot", "槽")),
        Column::fixed(tr!("owner", "归属")),
        Column::left(tr!("hashed", "参与哈希的部分")),
    ]);
    for row in rows {
        table.row([format!("'{}'", row.key), row.slot.to_string(), row.owner(), row.hashed()]);
    }
    table
}

pub fn show(keys: &[&[u8]], layout: &SlotOwners, format: Format) -> Result<(), Error> {
    let mut odd = OddKeys::default();
    for key in keys {
        odd.add(key);
    }
    if let Some(note) = odd.lookalike_note() {
        output::note(note);
    }
    let rows: Vec<KeyRow> = keys.iter().map(|key| KeyRow::new(key, layout)).collect();
    let slots: BTreeSet<u16> = rows.iter().map(|row| row.slot).collect();
    if format == Format::Json {
        let with_braces = TagProposal::of(keys).map_or(Vec::new(), |p| p.escaped_keys());
        return output::json(&LookupJson { keys: &rows, same_slot: slots.len() == 1, with_braces });
    }
    let mut report = output::report();
    answer(&mut report, &rows, slots.len());
    report.blank();
    report.table(table(&rows));
    if slots.len() > 1 {
        report.blank();
        add_tag_advice(&mut report, keys);
    }
    output::show(&report)
}

pub fn print_csv(
    batches: impl IntoIterator<Item = Workload>,
    layout: &SlotOwners,
) -> Result<(), Error> {
    let owner = |slot| without_formula(layout.owner(slot).map_or("", |master| &master.name));
    let owners = Vec::from_iter((0..SLOTS).map(owner));
    output::print(|out| {
        let mut table = csv::Writer::from_writer(out);
        write_row(&mut table, ["key", "slot", "owner"])?;
        let mut digits = itoa::Buffer::new();
        for batch in batches {
            let keys = batch.keys();
            let mut slots = vec![0; keys.len()];
            key_slots(&keys, &mut slots);
            for (key, slot) in keys.iter().zip(slots) {
                let owner = &owners[usize::from(slot)];
                write_row(
                    &mut table,
                    [&escape(key), digits.format(slot).as_bytes(), owner.as_bytes()],
                )?;
            }
        }
        table.flush()
    })
}

fn answer(report: &mut Report, rows: &[KeyRow], slots: usize) {
    let slot = rows[0].slot;
    if slots > 1 {
        let text = tr!(
            "The keys are in {slots} slots. A command with all of them fails with CROSSSLOT.",
            "这些键分布在 {slots} 个槽中，同时使用它们的命令会返回 CROSSSLOT。"
        );
        report.answer(Tone::Warning, text);
    } else if rows.len() > 1 {
        let text = tr!(
            "All keys are in slot {slot}, so one command can use them all.",
            "所有键都在槽 {slot} 中，可以在同一条命令中使用。"
        );
        report.answer(Tone::Good, text);
    } else {
        report.answer(Tone::Strong, tr!("The key is in slot {slot}.", "这个键在槽 {slot} 中。"));
    }
}

/// Adds advice on how to handle keys that are in different slots.
fn add_tag_advice(report: &mut Report, keys: &[&[u8]]) {
    if differ_only_in_braces(keys) {
        return report.text(tr!(
            "Some names differ only in their braces, so a common hash tag would make them one key. \
             If they are meant to be one, spell them alike. Otherwise, rename one first.",
            "有些键名只有花括号不同，加上相同的哈希标签后就成了同一个键。如果本来就是同一个键，\
             请统一写法；否则请先给其中一个改名。"
        ));
    }
    let Some(proposal) = TagProposal::of(keys) else {
        report.text(tr!(
            "Their names have nothing in common. Use a separate command for each, or rename them \
             with a common hash tag, such as {{cart7}}:items and {{cart7}}:total.",
            "这些键名没有共同的部分。请分别使用单独的命令，或者给它们加上相同的哈希标签，\
             例如 {{cart7}}:items 和 {{cart7}}:total。"
        ));
        return;
    };
    report.text(tr!(
        "Braces around their common part put them into one slot:",
        "给共同的部分加上花括号，它们就会落在同一个槽："
    ));
    for key in proposal.escaped_keys() {
        report.item(format!("'{key}'"));
    }
    if !proposal.is_specific {
        let tag = display_key(&proposal.tag);
        report.text(tr!(
            "But then all keys with {{{tag}}} are in that slot, however many there are. If they \
             are unrelated, use a separate command for each.",
            "但这样一来，所有带 {{{tag}}} 的键不论多少都会挤在这个槽里。如果它们互不相关，\
             请分别使用单独的命令。"
        ));
    }
}
