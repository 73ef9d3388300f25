//! The slots of keys that are given as arguments.

use std::collections::BTreeSet;

use serde::Serialize;

use super::{braces, layout::Layout, odd::OddKeys, shown};
use crate::base::{Localized, localized, tr};
use crate::cli::{Format, output};
use crate::report::{Column, Report, Table, Tone};
use crate::slot::{TagRule, hash_tag, key_slot};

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
    pub fn new(key: &[u8], layout: &Layout) -> KeyRow {
        let slot = key_slot(key);
        let tag_rule = TagRule::of(key);
        KeyRow {
            key: shown(key),
            slot,
            hashed: shown(hash_tag(key)),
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

pub fn show(keys: &[&[u8]], layout: &Layout, format: Format) -> Result<(), String> {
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
        let braces = braces::Proposal::of(keys).map_or(Vec::new(), |p| p.shown());
        let same = slots.len() == 1;
        return output::json(
            &serde_json::json!({ "keys": rows, "same_slot": same, "with_braces": braces }),
        );
    }
    let mut report = output::report();
    answer(&mut report, &rows, slots.len());
    report.blank();
    report.table(table(&rows));
    if slots.len() > 1 {
        report.blank();
        braces::advise(&mut report, keys);
    }
    output::show(&report)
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
