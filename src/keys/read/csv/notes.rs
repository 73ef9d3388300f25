//! The notes on rows and columns of a table that may not have been read as their author meant.

use super::KeyColumns;
use engine::base::{listed, tr};
use support::lookalike::normalized;

/// The rows that may not have been read as their author meant.
#[derive(Default)]
pub(super) struct OddRows {
    /// The numbers of the lines that sum up those above them.
    pub totals: Vec<u64>,
    /// The number of rows without a key.
    pub short: u64,
    /// Rows of one cell that seems to have columns.
    pub unsplit: NotedLines,
    /// Rows whose cells do not match the header.
    pub uneven: NotedLines,
    /// Rows whose key is empty.
    pub unnamed: NotedLines,
    /// Rows whose key begins or ends with a blank.
    pub padded: NotedLines,
    /// Rows whose key is not in the slot that stands beside it.
    pub changed: NotedLines,
}

impl OddRows {
    pub fn notes(&self) -> Vec<String> {
        let OddRows { totals, short, unsplit, uneven, unnamed, padded, changed } = self;
        let mut notes = Vec::new();
        for line in totals {
            notes.push(tr!(
                "line {} is the total of the lines above it, and is not counted",
                "第 {} 行是上面各行的合计，不计入",
                line
            ));
        }
        if *short > 0 {
            notes.push(tr!(
                "ignored {short} rows that are too short to have a key",
                "已忽略 {short} 行：它们太短，没有键"
            ));
        }
        notes.extend(unsplit.note(&tr!(
            "the whole line counts as one key; only commas, semicolons and tabs separate cells",
            "整行算作一个键；只有逗号、分号和制表符才分隔单元格"
        )));
        notes.extend(uneven.note(&tr!("the cells do not match the header", "单元格与表头不对应")));
        notes.extend(unnamed.note(&tr!("the key is empty", "键为空")));
        notes.extend(padded.note(&tr!(
            "a blank at the start or end counts as part of the key",
            "首尾的空白算作键的一部分"
        )));
        notes.extend(changed.note(&tr!(
            "the key is not in the slot beside it; a spreadsheet may have changed it, as from 007 to 7",
            "键与旁边的槽对不上；可能被电子表格改动过，例如 007 变成了 7"
        )));
        notes
    }
}

/// The rows that a note is about.
#[derive(Default)]
pub(super) struct NotedLines {
    first: Option<u64>,
    more: u64,
}

impl NotedLines {
    pub fn add(&mut self, line: u64) {
        match self.first {
            None => self.first = Some(line),
            Some(_) => self.more += 1,
        }
    }

    fn note(&self, what: &str) -> Option<String> {
        let first = self.first?;
        Some(match self.more {
            0 => tr!("line {first}: {what}", "第 {first} 行：{what}"),
            more => {
                tr!("line {first} and {more} more: {what}", "第 {first} 行及另外 {more} 行：{what}")
            }
        })
    }
}

/// Returns notes about the columns that are not read as their names suggest.
pub(super) fn header_notes(names: &[String], columns: &KeyColumns) -> Vec<String> {
    let mut notes = Vec::new();
    for (column, what) in [
        (columns.count, tr!("a number of keys", "键的数量")),
        (columns.bytes, tr!("bytes", "字节数")),
    ] {
        if let Some(name) = column.and_then(|column| names.get(column))
            && has_unit(name)
        {
            notes.push(tr!(
                "column `{name}` is read as {what}, without applying a unit",
                "`{name}` 列按{what}读取，没有换算单位"
            ));
        }
    }
    notes.extend(ignored_columns_note(names, columns));
    notes
}

/// Names the unknown columns, if one of them may have been meant as the count or the size.
fn ignored_columns_note(names: &[String], columns: &KeyColumns) -> Option<String> {
    let mut ignored = Vec::new();
    for (column, name) in names.iter().enumerate() {
        if !name.is_empty() && !columns.positions().any(|known| known == column) {
            ignored.push(format!("`{name}`"));
        }
    }
    if ignored.is_empty() {
        return None;
    }
    let missing = if columns.bytes.is_none() {
        tr!(
            "a column `bytes`, the size of a key is the length of its name",
            " `bytes` 列时，键的大小按键名的长度计算"
        )
    } else if columns.count.is_none() && columns.value_type.is_none() {
        // RDB tools print a type, and one row for each key.
        tr!("a column `count`, each row is one key", " `count` 列时，每行算作一个键")
    } else {
        return None;
    };
    Some(tr!(
        "ignored {} in the header; without {missing}",
        "已忽略表头中的 {}；没有{missing}",
        listed(&ignored)
    ))
}

/// Returns whether a column's name has something other than bytes in brackets.
fn has_unit(name: &str) -> bool {
    let name = normalized(name).to_lowercase();
    let unit = name.split(['(', ')', '[', ']']).nth(1).unwrap_or_default();
    !["", "b", "byte", "bytes", "in bytes", "字节", "个"].contains(&unit.trim())
}
