//! Detects the format of a key list from its first 64 KiB, and counts the keys.

use super::csv::{could_be_table, count_csv, detect_shape, has_header, is_table_of_slots};
use super::delimited::count_delimited;
use super::reply::is_resp;
use super::source::KeyList;
use super::terminal::TerminalStyle;
use super::{
    InputError, KeyCounts, Reading, array, bigkeys, decorated, rdb, resp, scan, session,
    slot_stats, terminal, wrong_file,
};
use engine::base::{listed, tr};

/// What the user says that a list is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ExpectedList {
    Any,
    /// A table, unless it is clearly an RDB file, RESP or output of redis-cli.
    Table,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ListFormat {
    Bigkeys,
    Resp,
    Array { has_cursors: bool },
    Terminal,
    Table,
    Lines,
}

impl ListFormat {
    fn detect(list: &KeyList<'_>, expected: ExpectedList) -> ListFormat {
        let sample = &list.start;
        if bigkeys::is_bigkeys_output(sample) {
            return ListFormat::Bigkeys;
        }
        if is_resp(sample) {
            return ListFormat::Resp;
        }
        let has_header = has_header(sample);
        let has_cursors = scan::has_pages_in_rows(sample, list.extent);
        if has_cursors || (!has_header && array::is_array(sample, list.extent)) {
            return ListFormat::Array { has_cursors };
        }
        match (terminal::detect_terminal_output(sample, list.extent), expected) {
            (Some(TerminalStyle::Numbered), _) => ListFormat::Terminal,
            (_, ExpectedList::Table) => ListFormat::Table,
            _ if has_header || list.is_named_like_table => ListFormat::Table,
            (Some(TerminalStyle::OnlyQuoted), ExpectedList::Any) => ListFormat::Terminal,
            (None, ExpectedList::Any) => ListFormat::Lines,
        }
    }

    /// `array_line` is the index of the first line that looks like an array.
    fn note(self, array_line: Option<usize>) -> Option<String> {
        Some(match self {
            ListFormat::Resp => tr!(
                "read as RESP replies; --raw treats each line as a key",
                "按 RESP 响应读取；--raw 会把每一行当作一个键"
            ),
            ListFormat::Array { .. } => tr!(
                "read as an array of keys, as redis-cli prints it; --raw treats each line as a key",
                "按 redis-cli 输出的键数组读取；--raw 会把每一行当作一个键"
            ),
            ListFormat::Lines => {
                let line = array_line? + 1;
                tr!(
                    "line {line} counts as one key; if it is an array of keys, remove the \
                     other lines",
                    "第 {line} 行算作一个键；如果它是键的数组，请删去其他行"
                )
            }
            ListFormat::Terminal => tr!(
                "read as terminal output of redis-cli, without quotes and numbers; --raw treats \
                 each line as a key",
                "按 redis-cli 的终端输出读取，去掉了引号和序号；--raw 会把每一行当作一个键"
            ),
            ListFormat::Bigkeys | ListFormat::Table => return None,
        })
    }
}

/// Counts the keys of a list in any format.
pub fn count(
    mut list: KeyList<'_>,
    expected: ExpectedList,
    reading: Reading<'_>,
) -> Result<KeyCounts, InputError> {
    if rdb::is_rdb_file(&list.start) {
        return rdb::count(list.into_reader(), reading);
    }
    if expected == ExpectedList::Any {
        list.normalize_line_endings();
    }
    if is_table_of_slots(&list.start) {
        return count_csv(list.into_text(), reading);
    }
    if slot_stats::is_reply(&list.start) {
        return slot_stats::read(list.into_reader(), reading);
    }
    let knows_commands = session::keep_only_keys(&mut list)?;
    let has_array = |line: &[u8]| line.starts_with(b"[\"") || line.trim_ascii_end() == b"[";
    let array_line = list.start.split(|&b| b == b'\n').position(has_array);
    let has_cells = array_line.is_some() || memchr::memmem::find(&list.start, b"\",\"").is_some();
    if has_cells && list.is_pasted() {
        list.strip_paste_noise();
    }
    let format = ListFormat::detect(&list, expected);
    let has_rows = list.start.trim_ascii().contains(&b'\n');
    let is_table = has_rows && format == ListFormat::Table;
    let mut mistake = wrong_file::known(&list.start);
    // Tables and --bigkeys have numbers and repeated words by their nature.
    if mistake.is_none() && !is_table && format != ListFormat::Bigkeys {
        mistake = wrong_file::other_reply(&list.start);
    }
    if mistake.is_none() && format == ListFormat::Lines {
        mistake = wrong_file::wide_table(&list.start);
    }
    if let Some(what) = mistake {
        return Err(wrong_file::refusal_of(&list.start, what));
    }
    if format == ListFormat::Lines || (format == ListFormat::Table && list.is_pasted()) {
        list.strip_paste_noise();
    }
    let mut notes = list.notes.clone();
    notes.extend(format.note(array_line));
    if format == ListFormat::Table {
        notes.extend(table_note(&list.start, expected));
    }
    let mut counted = match format {
        ListFormat::Bigkeys => bigkeys::count_bigkeys(list.into_reader(), reading)?,
        ListFormat::Resp => resp::count(list.into_reader(), reading)?,
        ListFormat::Array { has_cursors } => {
            array::count_array(list.into_reader(), has_cursors, reading)?
        }
        ListFormat::Terminal => terminal::count_terminal_output(list.into_reader(), reading)?,
        ListFormat::Table => count_csv(list.into_text(), reading)?,
        ListFormat::Lines if knows_commands => count_lines(list, &mut notes, reading)?,
        ListFormat::Lines => match scan::detect_pages(&scan::lines(&list.start), list.extent) {
            Some(pages) => scan::count_pages(list, pages, reading)?,
            None => {
                notes.extend(scan::cursor_note(&scan::lines(&list.start)));
                count_lines(list, &mut notes, reading)?
            }
        },
    };
    counted.notes.splice(..0, notes);
    Ok(counted)
}

/// Says how a table is read, unless the options say so already.
fn table_note(sample: &[u8], expected: ExpectedList) -> Option<String> {
    let shape = detect_shape(sample);
    let by = shape.separator.escape_ascii();
    let how = if shape.header.is_some() {
        tr!("read as a table with a header", "按带表头的表格读取")
    } else {
        tr!(
            "read as key, count and bytes, separated by '{by}'",
            "按键、数量和字节数三列读取，分隔符为 '{by}'"
        )
    };
    if expected == ExpectedList::Any {
        return Some(tr!(
            "{how}; --raw treats each line as a key",
            "{how}；--raw 会把每一行当作一个键"
        ));
    }
    (shape.header.is_none() && shape.separator != b',').then_some(how)
}

/// Counts the keys in a list with one key per line.
fn count_lines(
    list: KeyList<'_>,
    notes: &mut Vec<String>,
    reading: Reading<'_>,
) -> Result<KeyCounts, InputError> {
    let sample = &list.start;
    notes.extend(decorated::decoration_note(sample).or_else(|| decorated::indent_note(sample)));
    notes.extend(wrong_file::repetition_note(sample));
    if could_be_table(sample) {
        notes.push(tr!(
            "each whole line counts as a key; for a table of keys and numbers, add --csv",
            "每一整行都算作一个键；如果这是键和数字组成的表格，请加上 --csv"
        ));
    }
    let end = list.delimiter();
    let has_bom = list.has_bom;
    let counted = count_delimited(list.into_text(), end, reading)?;
    let mut left_out = Vec::new();
    if has_bom {
        left_out.push(tr!("the byte-order mark at the start", "开头的字节序标记"));
    }
    if counted.is_crlf {
        left_out.push(tr!("the CR at the end of each line", "每行末尾的回车符"));
    }
    if !left_out.is_empty() {
        let what = listed(&left_out);
        notes.push(tr!(
            "ignored {what}; --raw keeps all bytes",
            "已忽略{what}；--raw 会保留全部字节"
        ));
    }
    notes.extend(suffix_notes(&counted));
    Ok(counted)
}

/// Returns notes about keys that end with an invisible character.
fn suffix_notes(counted: &KeyCounts) -> Vec<String> {
    let mut notes = Vec::new();
    let all = counted.tally.total().keys;
    if counted.ending_in_cr > 0 && !counted.is_crlf {
        notes.push(suffix_note(counted.ending_in_cr, all, &tr!("a CR", "回车符"), "tr -d '\\r'"));
    }
    if counted.ending_in_blank > 0 {
        let blank = tr!("a blank", "空白");
        notes.push(suffix_note(counted.ending_in_blank, all, &blank, "sed 's/[[:blank:]]*$//'"));
    }
    notes
}

fn suffix_note(count: u64, all: u64, what: &str, command: &str) -> String {
    tr!(
        "{count} of {all} keys end with {what}, which counts as part of the key; remove \
         it with `{command}`",
        "{all} 个键中有 {count} 个以{what}结尾，它算作键的一部分；可以用 `{command}` 去掉"
    )
}
