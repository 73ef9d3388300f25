//! Extracts cluster node tables from arbitrary pasted output.

use std::{borrow::Cow, collections::BTreeMap};

use super::kind::is_id;
use super::table::{Table, tables};
use super::{Kind, LeftOut, Pasted, are_line_numbers, clean, kind, mistaken};
use crate::base::tr;
use crate::files::lookalike;
use crate::report::first_few;
use crate::report::with_help;
use crate::resp::split_words;
use crate::text::{
    MAX_TEXT_ERRORS, NodesText, TextError, check_limits, is_check, parse_check, parse_nodes,
};

/// Parses the output of CLUSTER NODES or `redis-cli --cluster check`, or a nodes.conf. If there are
/// several tables, the last one wins. Also returns a note about removed lines, ignored tables and
/// shortened ids.
///
/// # Errors
/// Returns the first errors with their positions or, if the input is some other kind of text, a
/// single error saying so. Each error is prefixed with `name`.
pub fn nodes(name: &str, text: &str) -> Result<(NodesText, Option<String>), Vec<String>> {
    let (mut views, note) = views(name, text).map_err(|errors| match kind(text) {
        // Its title and comments may have any punctuation.
        Some(Kind::Scenario) => errors,
        _ => lookalike::explain(errors, name, text),
    })?;
    let last = views.pop().unwrap_or_default();
    let more = (!views.is_empty()).then(|| {
        tr!(
            "{} nodes replied, and only the last reply is used",
            "有 {} 个节点的回复，只采用最后一个",
            views.len() + 1
        )
    });
    let notes: Vec<String> = more.into_iter().chain(note).collect();
    Ok((last, (!notes.is_empty()).then(|| notes.join(&tr!("; ", "；")))))
}

/// Like [`nodes`], but returns one table for each node that was queried, in order. If a node was
/// queried more than once, its last reply wins.
pub(crate) fn views(
    name: &str,
    text: &str,
) -> Result<(Vec<NodesText>, Option<String>), Vec<String>> {
    check_limits(text.as_bytes()).map_err(|why| vec![format!("{name}: {why}")])?;
    let pasted = clean(text);
    let text = in_quotes(&pasted.text).map_or(Cow::Borrowed(&*pasted.text), Cow::Owned);
    let mut read = Read::default();
    for lines in by_host(&text) {
        read.add(&lines).map_err(|errors| messages(name, &text, &errors))?;
    }
    let note = read.note(&pasted);
    Ok((read.views, note))
}

/// Words the errors of a text. If it is not a table of nodes at all, one error says so.
fn messages(name: &str, text: &str, errors: &[TextError]) -> Vec<String> {
    if let Some(says) = mistaken(text, &[Kind::ClusterNodes, Kind::ClusterCheck]) {
        return vec![format!("{name}: {says}")];
    }
    // Every line of a table has a link state, even if its id is damaged.
    let has_link_state =
        text.split_whitespace().any(|word| matches!(word, "connected" | "disconnected"));
    let starts_with_id = text.split_whitespace().next().is_some_and(is_id);
    if kind(text).is_none() && !has_link_state && !starts_with_id {
        let command = Kind::ClusterNodes.command().unwrap_or_default();
        let message = tr!(
            "{name}: this is not the output of CLUSTER NODES",
            "{name}: 这不是 CLUSTER NODES 的输出"
        );
        return vec![with_help(
            message,
            tr!("save the output of `{command}`", "请保存 `{command}` 的输出"),
        )];
    }
    first_few(errors.iter().map(|error| error.in_file(name)), MAX_TEXT_ERRORS)
}

#[derive(Default)]
struct Read {
    views: Vec<NodesText>,
    /// Number of tables ignored because they were invalid or superseded by a later one.
    replaced: usize,
    /// Line numbers of the text outside all tables.
    left_out: Vec<usize>,
    shortened: bool,
}

impl Read {
    fn add(&mut self, lines: &[(usize, &str)]) -> Result<(), Vec<TextError>> {
        let text = || lines.iter().map(|(_, line)| *line).collect::<Vec<_>>().join("\n");
        let numbers = || lines.iter().map(|(number, _)| *number).collect::<Vec<_>>();
        if lines.iter().any(|(_, line)| is_check(line)) {
            self.views = vec![parse_check(text()).map_err(|e| at_lines(e, &numbers()))?];
            return Ok(());
        }
        let Some(found) = tables(lines) else {
            self.views = vec![parse_nodes(text()).map_err(|e| at_lines(e, &numbers()))?];
            return Ok(());
        };
        self.left_out.extend(found.left_out);
        self.shortened |= found.shortened;
        let parse = |t: &Table| parse_nodes(t.rows.join("\n")).map_err(|e| at_lines(e, &t.lines));
        let last = found.tables.len() - 1;
        for (i, table) in found.tables.iter().enumerate() {
            match parse(table) {
                Ok(view) => self.view(view),
                Err(wrong) if i == last => return Err(wrong),
                Err(_) => self.replaced += 1,
            }
        }
        Ok(())
    }

    /// Adds one node's table, replacing any earlier ones from that node. A table with no `myself`
    /// row replaces all earlier tables, and is itself replaced by the next one.
    fn view(&mut self, view: NodesText) {
        let asked = |view: &NodesText| view.myself().map(|me| me.name);
        let before = self.views.len();
        self.views.retain(|other| {
            asked(other).is_some() && asked(&view).is_some() && asked(other) != asked(&view)
        });
        self.replaced += before - self.views.len();
        self.views.push(view);
    }

    /// Returns a note about removed lines, replaced tables and shortened ids.
    fn note(&self, pasted: &Pasted<'_>) -> Option<String> {
        let around = pasted.left_out.as_ref();
        let mut lines = self.left_out.clone();
        lines.extend(around.iter().flat_map(|l| &l.lines));
        lines.sort();
        let first = lines.first().map(|&line| match around {
            Some(around) if around.lines.first() == Some(&line) => around.first.clone(),
            _ => pasted.text.lines().nth(line - 1).unwrap_or_default().into(),
        });
        let replaced = (self.replaced > 0).then(|| {
            tr!(
                "there are {} tables of nodes, and only the last one is used",
                "有 {} 张节点表，只采用最后一张",
                self.replaced + self.views.len()
            )
        });
        let shortened = self.shortened.then(|| {
            tr!(
                "node ids are shortened: complete those that contain `xxx` before you use them",
                "节点 id 不完整：含有 `xxx` 的 id 要先补全再使用"
            )
        });
        let out = first.map(|first| LeftOut { lines, first }.to_string());
        let notes: Vec<String> = [replaced, shortened, out].into_iter().flatten().collect();
        (!notes.is_empty()).then(|| notes.join(&tr!("; ", "；")))
    }
}

/// Maps the errors' line numbers back to the original input. `lines` holds the original number of
/// each line.
fn at_lines(mut errors: Vec<TextError>, lines: &[usize]) -> Vec<TextError> {
    errors.iter_mut().for_each(|e| e.line = lines.get(e.line - 1).copied().unwrap_or(e.line));
    errors
}

/// Splits the text into numbered lines. If a tool such as pdsh prefixed every line with a host
/// name, groups the lines by host and strips the prefixes.
fn by_host(text: &str) -> Vec<Vec<(usize, &str)>> {
    let numbered = || (1..).zip(text.lines());
    let mut labelled = Vec::new();
    for (number, line) in numbered().filter(|(_, line)| !line.trim().is_empty()) {
        let Some((host, rest)) = host(line) else { return vec![numbered().collect()] };
        labelled.push((host, number, rest));
    }
    if are_line_numbers(labelled.iter().map(|(label, ..)| *label)) {
        return vec![labelled.into_iter().map(|(_, number, rest)| (number, rest)).collect()];
    }
    let mut known = BTreeMap::new();
    let mut hosts: Vec<Vec<(usize, &str)>> = Vec::new();
    for (host, number, rest) in labelled {
        let at = *known.entry(host).or_insert(hosts.len());
        if at == hosts.len() {
            hosts.push(Vec::new());
        }
        hosts[at].push((number, rest));
    }
    hosts
}

/// Splits `db1: text` or `db1 | text` into host and text. `M: ` and `S: ` are excluded, because
/// they are role prefixes from `redis-cli --cluster check`.
fn host(line: &str) -> Option<(&str, &str)> {
    let (host, rest) = line.split_once(' ')?;
    let rest = match host.strip_suffix(':') {
        Some(_) => Some(rest),
        None => {
            rest.trim_start().strip_prefix('|').map(|rest| rest.strip_prefix(' ').unwrap_or(rest))
        }
    };
    rest.filter(|_| !host.is_empty() && !matches!(host, "M:" | "S:")).map(|rest| (host, rest))
}

/// Unquotes a reply that redis-cli printed as a single quoted string, as it does with `--no-raw` or
/// `--json`.
fn in_quotes(text: &str) -> Option<String> {
    let text = text.trim();
    let words = split_words(text.as_bytes()).ok().filter(|_| text.starts_with('"'))?;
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
                .starts_with("x: this is the output of INFO; expected the output of CLUSTER NODES"),
            "{info:?}"
        );
        assert!(nodes("x", &format!("{ID} nowhere\n")).unwrap_err()[0].starts_with("x:1:1: "));
    }
}
