//! Extracts cluster node tables from arbitrary pasted output.

use std::collections::BTreeMap;

use super::kind::is_id;
use super::node_errors::error_messages;
use super::table::{IdAliases, Table, find_row, long_id, tables};
use super::{Kind, LeftOut, are_line_numbers, clean, kind};
use engine::base::lookalike;
use engine::base::{Error, tr};
use engine::redis_output::{
    NodesText, TextError, check_limits, is_check, parse_check, parse_nodes,
};
use engine::resp::split_words;

/// Parses the output of CLUSTER NODES or `redis-cli --cluster check`, or a nodes.conf. If there are
/// several tables, the last one wins. Also returns a note about removed lines, ignored tables and
/// shortened ids.
///
/// # Errors
/// Returns the first errors with their positions or, if the input is some other kind of text, a
/// single error saying so. Each error is prefixed with `name`.
pub fn nodes(name: &str, text: &str) -> Result<(NodesText, Option<String>), Vec<Error>> {
    let (mut views, note) = views(name, text).map_err(|errors| match kind(text) {
        // Its title and comments may have any punctuation.
        Some(Kind::Scenario) => errors,
        _ => lookalike::explain(errors, name, text),
    })?;
    let last = views.pop().unwrap_or_default();
    let mut notes = Vec::new();
    if !views.is_empty() {
        notes.push(tr!(
            "{} nodes replied, and only the last reply is used",
            "有 {} 个节点的回复，只采用最后一个",
            views.len() + 1
        ));
    }
    notes.extend(note);
    Ok((last, join_notes(&notes)))
}

fn join_notes(notes: &[String]) -> Option<String> {
    (!notes.is_empty()).then(|| notes.join(&tr!("; ", "；")))
}

/// Like [`nodes`], but returns one table for each node that was queried, in order.
fn views(name: &str, text: &str) -> Result<(Vec<NodesText>, Option<String>), Vec<Error>> {
    check_limits(text.as_bytes()).map_err(|error| vec![error.at(name)])?;
    let pasted = clean(text);
    let mut views = Views::default();
    views.add(name, &pasted.lines().collect::<Vec<_>>())?;
    let left_out = pasted.left_out_with(&views.left_out);
    Ok(views.latest(left_out.as_ref()))
}

/// Returns whether the lines have a table of nodes, even if it is damaged.
pub fn has_nodes(lines: &[(usize, &str)]) -> bool {
    let is_node = |line: &str| {
        let first = line.split_ascii_whitespace().next().unwrap_or_default();
        let is_listed = line.starts_with("M: ") || line.starts_with("S: ");
        is_listed || is_id(first) && line.contains(':') || find_row(line).is_some()
    };
    lines.iter().any(|(_, line)| {
        is_node(line) || split_host_prefix(line).is_some_and(|(_, rest)| is_node(rest))
    })
}

/// The cluster as one node sees it.
pub struct View {
    pub table: NodesText,
    /// Whether the table is from `redis-cli --cluster check`.
    pub is_check: bool,
}

/// The tables of nodes in a text.
#[derive(Default)]
pub struct Views {
    pub all: Vec<View>,
    /// Number of invalid tables that were ignored because a later one is valid.
    pub invalid: usize,
    /// Line numbers of the text outside all tables.
    pub left_out: Vec<usize>,
    /// The words that the text has in place of node ids.
    pub aliases: IdAliases,
}

impl Views {
    /// Adds the tables in some numbered lines of the file `name`.
    pub fn add(&mut self, name: &str, lines: &[(usize, &str)]) -> Result<(), Vec<Error>> {
        let mut text = join_lines(lines);
        let mut numbered: Vec<(usize, &str)> = Vec::new();
        if let Some(unquoted) = unquote_reply(&text) {
            text = unquoted;
            let first = lines.first().map_or(1, |&(number, _)| number);
            numbered.extend((first..).zip(text.lines()));
        } else {
            for &(number, line) in lines {
                // A removed line ends a table.
                if numbered.last().is_some_and(|(previous, _)| previous + 1 < number) {
                    numbered.push((number - 1, ""));
                }
                numbered.push((number, line));
            }
        }
        for lines in group_by_host(&numbered) {
            self.add_host(&lines).map_err(|errors| error_messages(name, &text, &errors))?;
        }
        Ok(())
    }

    fn add_host(&mut self, lines: &[(usize, &str)]) -> Result<(), Vec<TextError>> {
        let numbers = Vec::from_iter(lines.iter().map(|&(number, _)| number));
        let renumber = |errors| restore_line_numbers(errors, &numbers);
        if lines.iter().any(|(_, line)| is_check(line)) {
            let rows: Vec<String> = lines.iter().map(|(_, line)| self.with_long_id(line)).collect();
            let table = parse_check(rows.join("\n")).map_err(renumber)?;
            self.all.push(View { table, is_check: true });
            return Ok(());
        }
        let Some(found) = tables(lines) else {
            let table = parse_nodes(join_lines(lines)).map_err(renumber)?;
            self.all.push(View { table, is_check: false });
            return Ok(());
        };
        self.left_out.extend(found.left_out);
        self.aliases.extend(found.aliases);
        let last = found.tables.len() - 1;
        for (index, Table { rows, lines }) in found.tables.iter().enumerate() {
            match parse_nodes(rows.join("\n")) {
                Ok(table) => self.all.push(View { table, is_check: false }),
                Err(errors) if index == last => return Err(restore_line_numbers(errors, lines)),
                Err(_) => self.invalid += 1,
            }
        }
        Ok(())
    }

    /// Replaces a word that stands for a node id in a line of `redis-cli --cluster check`.
    fn with_long_id(&mut self, line: &str) -> String {
        match line.split_ascii_whitespace().collect::<Vec<_>>()[..] {
            [role @ ("M:" | "S:"), id, address] if !is_id(id) => {
                format!("{role} {} {address}", long_id(id, &mut self.aliases))
            }
            ["replicates", id] if !is_id(id) => {
                format!("   replicates {}", long_id(id, &mut self.aliases))
            }
            _ => line.into(),
        }
    }

    /// Returns the last table of each node, and a note about removed lines, replaced tables and
    /// shortened ids. A table with no `myself` row replaces all earlier tables, and is itself
    /// replaced by the next one.
    pub fn latest(&self, left_out: Option<&LeftOut>) -> (Vec<NodesText>, Option<String>) {
        let asked = |table: &NodesText| table.myself().map(|me| me.name);
        let mut latest: Vec<NodesText> = Vec::new();
        for View { table, .. } in &self.all {
            let own = asked(table);
            latest.retain(|other| own.is_some() && asked(other).is_some_and(|id| Some(id) != own));
            latest.push(table.clone());
        }
        let note = self.note(latest.len(), left_out);
        (latest, note)
    }

    fn note(&self, used_tables: usize, left_out: Option<&LeftOut>) -> Option<String> {
        let count = self.all.len() + self.invalid;
        let mut notes = Vec::new();
        if used_tables < count {
            notes.push(tr!(
                "there are {count} tables of nodes, and only the last one is used",
                "有 {count} 张节点表，只采用最后一张"
            ));
        }
        if !self.aliases.is_empty() {
            notes.push(tr!(
                "node ids are shortened: complete those that contain `xxx` before you use them",
                "节点 id 不完整：含有 `xxx` 的 id 要先补全再使用"
            ));
        }
        notes.extend(left_out.map(|lines| lines.to_string()));
        join_notes(&notes)
    }
}

/// Returns the text of numbered lines.
pub fn join_lines(lines: &[(usize, &str)]) -> String {
    lines.iter().map(|(_, line)| *line).collect::<Vec<_>>().join("\n")
}

/// Maps the errors' line numbers back to the original input. `lines` holds the original number of
/// each line.
fn restore_line_numbers(mut errors: Vec<TextError>, lines: &[usize]) -> Vec<TextError> {
    for error in &mut errors {
        error.line = lines.get(error.line - 1).copied().unwrap_or(error.line);
    }
    errors
}

/// If a tool such as pdsh prefixed every line with a host name, groups the lines by host and strips
/// the prefixes.
fn group_by_host<'a>(lines: &[(usize, &'a str)]) -> Vec<Vec<(usize, &'a str)>> {
    let mut hosts = Vec::new();
    let mut stripped = Vec::new();
    for &(number, line) in lines.iter().filter(|(_, line)| !line.trim().is_empty()) {
        let Some((host, rest)) = split_host_prefix(line) else { return vec![lines.to_vec()] };
        hosts.push(host);
        stripped.push((number, rest));
    }
    if are_line_numbers(hosts.iter().copied()) {
        return vec![stripped];
    }
    let mut by_host: BTreeMap<&str, Vec<(usize, &str)>> = BTreeMap::new();
    for (host, line) in hosts.iter().zip(stripped) {
        by_host.entry(host).or_default().push(line);
    }
    // The hosts come in the order in which they first appear.
    hosts.iter().filter_map(|host| by_host.remove(host)).collect()
}

/// Splits `db1: text` or `db1 | text` into host and text. `M: ` and `S: ` are excluded, because
/// they are role prefixes from `redis-cli --cluster check`.
fn split_host_prefix(line: &str) -> Option<(&str, &str)> {
    let (host, rest) = line.split_once(' ')?;
    if host.is_empty() || matches!(host, "M:" | "S:") {
        return None;
    }
    if host.ends_with(':') {
        return Some((host, rest));
    }
    let rest = rest.trim_start().strip_prefix('|')?;
    Some((host, rest.strip_prefix(' ').unwrap_or(rest)))
}

/// Unquotes a reply that redis-cli printed as a single quoted string, as it does with `--no-raw` or
/// `--json`.
fn unquote_reply(text: &str) -> Option<String> {
    let text = text.trim();
    if !text.starts_with('"') {
        return None;
    }
    let words = split_words(text.as_bytes()).ok()?;
    let [word] = &words[..] else { return None };
    Some(String::from_utf8_lossy(&word.bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "07c37dfeb235213a872192d90877d0cd55635b91";

    #[test]
    fn reads_nodes_from_every_output_that_lists_them() {
        let table = format!(
            "10.0.0.1:7000> cluster nodes\n{ID} 10.0.0.1:7000@17000 myself,master - 0 0 1 \
             connected 0-5460\n"
        );
        let check =
            format!("```\nM: {ID} 10.0.0.1:7000\n   slots:[0-5460] (5461 slots) master\n```\n");
        for text in [table, check] {
            let (read, note) = nodes("x", &text).unwrap();
            assert_eq!(
                (read.nodes.len(), &read.nodes[0].slots[..], note.is_some()),
                (1, &[(0, 5460)][..], true)
            );
        }
        let row = format!("{ID} 10.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-5460\n");
        let (read, note) =
            nodes("x", &format!("{row}$ redis-cli cluster info\ncluster_state:ok\n{row}")).unwrap();
        let note = note.unwrap_or_default();
        assert!(
            read.nodes.len() == 1
                && note.contains("2 tables of nodes, and only the last one is used; ignored 2"),
            "{note}"
        );
        let info = nodes("x", "# Server\nredis_version:7.0.15\n").unwrap_err();
        assert!(
            info[0]
                .to_string()
                .starts_with("x: this is the output of INFO; expected the output of CLUSTER NODES"),
            "{info:?}"
        );
        assert!(
            nodes("x", &format!("{ID} nowhere\n")).unwrap_err()[0]
                .to_string()
                .starts_with("x:1:1: ")
        );
    }
}
