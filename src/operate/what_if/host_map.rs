//! Splits a host map into lines and names. It may be typed by hand or saved by a spreadsheet.

use std::collections::{BTreeMap, BTreeSet};

use engine::base::{Bilingual, Error, error, listed, text};
use engine::redis_output::{NodeName, check_limits};
use support::lookalike;
use support::lookalike::{ascii, is_wide_separator};
use support::table::{Header, Row, Shape, normalized_name, whole_number};

/// The columns that are read, in the order of [`COLUMNS`].
#[derive(Clone, Copy)]
enum Column {
    Node,
    Host,
    Rack,
    Zone,
    Port,
}

impl Column {
    fn accepts(self, name: &str) -> bool {
        COLUMNS[self as usize].contains(&name)
    }

    /// Returns the column's position in a table, if the table has it.
    fn position(self, header: &Header) -> Option<usize> {
        header.columns[self as usize]
    }
}

/// The accepted header names of each [`Column`].
#[rustfmt::skip]
const COLUMNS: [&[&str]; 5] = [
    &[
        "node", "address", "addr", "ip", "ip:port", "ip address", "id", "node id", "节点", "地址",
        "ip地址", "ip 地址", "节点地址", "节点ip", "节点 ip",
    ],
    &[
        "host", "hostname", "host name", "machine", "server", "主机", "主机名", "主机名称", "服务器",
        "宿主机", "物理机",
    ],
    &["rack", "rack name", "rack id", "机架", "机柜", "机架号", "机柜号"],
    &[
        "zone", "az", "availability zone", "zone name", "zone id", "datacenter", "data center",
        "datacentre", "data centre", "dc", "idc", "site", "region", "location", "可用区", "区域",
        "机房", "机房名称", "数据中心", "站点", "地域",
    ],
    &["port", "端口", "端口号"],
];

/// Names of columns that do not say where a node runs.
#[rustfmt::skip]
const REMARKS: &[&str] = &[
    "note", "notes", "comment", "comments", "remark", "remarks", "description", "role", "slots",
    "status", "version", "memory", "maxmemory", "ram", "cpu", "cpus", "cores", "os", "owner", "team",
    "user", "password", "备注", "说明", "描述", "角色", "状态", "版本", "序号", "内存", "负责人", "密码",
];

pub(super) struct HostMapLine {
    pub number: u64,
    /// The node, host, rack and zone, if the line is valid. The last two may be missing or empty.
    pub fields: Vec<String>,
}

/// Returns advice for a header with unknown names.
pub(super) fn known_columns() -> Bilingual {
    let names: Vec<&str> = COLUMNS.iter().map(|names| names[0]).collect();
    text!(
        "write the header as a table with the names {}",
        "请把它写成表格的表头，可用的列名有 {}",
        names.join(", ")
    )
}

#[derive(Default)]
pub(super) struct HostMap {
    /// The lines, without comments and empty lines.
    pub lines: Vec<HostMapLine>,
    /// Notes about text that was ignored.
    pub notes: Vec<Bilingual>,
}

pub(super) fn read(text: &str) -> Result<HostMap, Error> {
    check_limits(text.as_bytes())?;
    let text: String = text.split_inclusive(['\n', '\r']).map(with_plain_separators).collect();
    let shape = Shape::of(text.as_bytes(), &COLUMNS, is_row);
    if shape.header.is_none() && !shape.fits {
        return read_typed_lines(&text);
    }
    read_table(&text, &shape)
}

fn read_table(text: &str, shape: &Shape) -> Result<HostMap, Error> {
    if shape.header.as_ref().is_some_and(|header| Column::Host.position(header).is_none()) {
        let header = text.lines().nth(shape.above as usize - 1).unwrap_or_default();
        let advice = known_columns();
        let error = error!(
            "no column of `{header}` is the host: {advice}",
            "`{header}` 中没有主机列：{advice}"
        );
        return Err(in_table_line(error, shape.above));
    }
    let mut rows = shape.rows(text.as_bytes());
    let mut map = HostMap::default();
    let mut shared = SharedValues::default();
    while let Some(row) = rows.next_row().map_err(|e| e.to_string())? {
        if is_comment(&row.text(0)) {
            continue;
        }
        let fields = row_fields(&row, shape.header.as_ref())
            .map_err(|error| in_table_line(error, row.line))?;
        map.lines.push(HostMapLine { number: row.line, fields });
        shared.add(&row);
    }
    if let Some(header) = &shape.header {
        check_other_columns(&shared.columns, header)?;
    }
    Ok(map)
}

/// Finds the columns in which two rows have the same value. No other can be a common place.
#[derive(Default)]
struct SharedValues {
    seen: BTreeMap<usize, BTreeSet<String>>,
    columns: BTreeSet<usize>,
}

impl SharedValues {
    fn add(&mut self, row: &Row<'_>) {
        for (column, cell) in row.texts().enumerate() {
            let value = lookalike::normalized(cell.trim()).to_lowercase();
            let is_filled = !value.is_empty() && !is_comment(&value);
            if is_filled && !self.seen.entry(column).or_default().insert(value) {
                self.columns.insert(column);
            }
        }
    }
}

/// Adds a line number to an error, in the style of the table reader's own errors.
fn in_table_line(error: Error, number: u64) -> Error {
    error.within(|why| text!("line {number}: {why}", "第 {number} 行：{why}"))
}

/// Returns the [`HostMapLine::fields`] of a row.
fn row_fields(row: &Row<'_>, header: Option<&Header>) -> Result<Vec<String>, Error> {
    let is_delimited = row.quoted || header.is_some_and(|header| row.width() >= header.width);
    let cell = |position: usize| parse_name(&row.text(position), is_delimited);
    let Some(header) = header else { return (0..row.len()).map(cell).collect() };
    let field = |column: Column| column.position(header).map_or(Ok(String::new()), cell);
    let node = field(Column::Node)?;
    let host = field(Column::Host)?;
    let rack = field(Column::Rack)?;
    let zone = field(Column::Zone)?;
    Ok(vec![with_port(node, field(Column::Port)?), host, rack, zone])
}

/// Refuses the columns that are not read, and whose name does not rule out a place.
fn check_other_columns(columns: &BTreeSet<usize>, header: &Header) -> Result<(), Error> {
    let mut shown = Vec::new();
    for &column in columns.iter().filter(|&&column| !header.columns.contains(&Some(column))) {
        let name = header.names.get(column).map_or("", String::as_str);
        let plain = normalized_name(name);
        if name.is_empty() {
            shown.push((column + 1).to_string());
        } else if !REMARKS.contains(&plain.as_str()) && !Column::Node.accepts(&plain) {
            shown.push(format!("`{name}`"));
        }
    }
    let error = match &shown[..] {
        [] => return Ok(()),
        [one] => error!(
            "column {one} is not read, but may be a place whose loss is fatal",
            "{one} 列不会被读取，但它可能表示位置，而这个位置的故障可能是致命的"
        ),
        several => error!(
            "columns {} are not read, but may be places whose loss is fatal",
            "{} 列不会被读取，但它们可能表示位置，而这些位置的故障可能是致命的",
            listed(several)
        ),
    };
    Err(error.with_help(text!(
        "one column each is read as `host`, `rack` and `zone`. Use these names for the columns to \
         check, and `note` for the others",
        "`host`、`rack` 和 `zone` 各读取一列。请用这些名字命名要检查的列，其余的命名为 `note`"
    )))
}

/// Appends the port to a node's address, unless it has one already.
fn with_port(node: String, port: String) -> String {
    if port.is_empty() || NodeName::new(&node).is_some() {
        return node;
    }
    let suffix = format!(":{}", whole_number(&port).map_or(port, |n| n.to_string()));
    if node.ends_with(&suffix) { node } else { node + &suffix }
}

/// Makes the blanks of a line plain. Full-width commas and semicolons are separators if one follows
/// the node and the line has no others. Elsewhere, they may belong to a Chinese name.
fn with_plain_separators(line: &str) -> String {
    let line = lookalike::plain_blanks(line);
    let is_wide = !line.contains([',', ';', '\t'])
        && line.split_once(is_wide_separator).is_some_and(|(node, _)| !node.trim().contains(' '));
    line.chars().map(|c| if is_wide && is_wide_separator(c) { ascii(c) } else { c }).collect()
}

/// Returns the name in a cell or word. `is_delimited` means that quotes or the header show where it
/// ends, so that a full-width comma inside it is no separator.
fn parse_name(typed: &str, is_delimited: bool) -> Result<String, Error> {
    let is_quote = |c: char| ascii(c) == '"';
    let typed = typed.trim();
    let unquoted = typed.strip_prefix(is_quote).and_then(|rest| rest.strip_suffix(is_quote));
    let name = unquoted.unwrap_or(typed).trim();
    let is_at_an_end = name.starts_with(is_wide_separator) || name.ends_with(is_wide_separator);
    if is_at_an_end || !is_delimited && unquoted.is_none() && name.contains(is_wide_separator) {
        return Err(error!(
            "`{name}` may be one name or several: put it in quotes, or use one kind of separator",
            "`{name}` 可能是一个名字，也可能是几个：请加上引号，或只用一种分隔符"
        ));
    }
    Ok(lookalike::plain(name).into_owned())
}

/// Returns whether a line is a comment, or the fence of a code block.
fn is_comment(line: &str) -> bool {
    let line = line.trim_start();
    line.starts_with(|c| ascii(c) == '#') || line.starts_with("```")
}

/// Returns whether a row looks like part of an exported, headerless table rather than a hand-typed
/// line. Typed lines may have a space after the node, a comment, or consecutive tabs, but no
/// semicolons.
fn is_row(row: &Row<'_>) -> bool {
    let node = row.text(0);
    let is_typed = |cell: &str| {
        let has_comment = cell.contains(|c| ascii(c) == '#');
        has_comment || cell.is_empty() && row.separator == b'\t'
    };
    let has_cells = row.separator == b';'
        || !node.trim().contains(' ') && !row.texts().any(|cell| is_typed(&cell));
    is_comment(&node) || row.width() > 1 && has_cells
}

fn read_typed_lines(text: &str) -> Result<HostMap, Error> {
    let end = if text.contains('\n') { '\n' } else { '\r' };
    let mut map = HostMap::default();
    for (number, line) in (1..).zip(text.split(end)) {
        if is_comment(line) {
            continue;
        }
        let (content, comment) = line.trim_end().split_at(comment_start(line.trim_end()));
        let is_attached = !comment.is_empty() && !content.ends_with([' ', '\t', ',']);
        if is_attached && map.notes.is_empty() {
            map.notes.push(text!(
                "`{comment}` in line {number} of the host map is read as a comment; if a name \
                 contains `#`, put it in quotes",
                "主机表第 {number} 行的 `{comment}` 被当作注释；如果名字中含有 `#`，请加上引号"
            ));
        }
        let fields = split(content).map_err(|error| error.at(number))?;
        if !fields.is_empty() {
            map.lines.push(HostMapLine { number, fields });
        }
    }
    Ok(map)
}

/// Returns the offset of the comment in a line, or its length if there is none.
fn comment_start(line: &str) -> usize {
    let mut is_in_quotes = false;
    for (at, c) in line.char_indices() {
        is_in_quotes ^= ascii(c) == '"';
        if ascii(c) == '#' && !is_in_quotes {
            let before = line[..at].rsplit([' ', '\t', ',']).next().unwrap_or_default();
            let after = line[at + c.len_utf8()..].split([' ', '\t', ',']).next();
            if !is_number_sign(before, after.unwrap_or_default()) {
                return at;
            }
        }
    }
    line.len()
}

/// Returns whether a `#` between these parts of a word joins a name and its number, as in `rack#1`
/// and `1#主机`.
fn is_number_sign(before: &str, after: &str) -> bool {
    let is_number = |part: &str| !part.is_empty() && part.chars().all(char::is_numeric);
    is_number(before) && !after.is_empty()
        || is_number(after) && before.ends_with(|c: char| !c.is_numeric())
}

/// Splits a line at spaces and commas outside quotes.
fn split(line: &str) -> Result<Vec<String>, Error> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut is_in_quotes = false;
    let mut has_quotes = false;
    for c in line.chars() {
        match ascii(c) {
            '"' => {
                is_in_quotes = !is_in_quotes;
                has_quotes = true;
            }
            ' ' | '\t' | ',' if !is_in_quotes && c.is_ascii() => {
                words.push(parse_name(&word, has_quotes)?);
                word.clear();
                has_quotes = false;
            }
            _ => word.push(c),
        }
    }
    if is_in_quotes {
        return Err(error!("a quote is never closed", "引号没有闭合"));
    }
    words.push(parse_name(&word, has_quotes)?);
    words.retain(|word| !word.is_empty());
    Ok(words)
}
