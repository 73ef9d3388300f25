//! Says what is wrong with a text that should have a table of nodes.

use super::kind::is_id;
use super::table::is_link_state;
use super::{Kind, kind, wrong_kind};
use engine::base::wording::first_few;
use engine::base::{Error, error, text};
use engine::redis_output::{MAX_TEXT_ERRORS, TextError, parse_nodes};

/// Returns the errors for a cleaned text in which no table of nodes was found.
pub fn errors_without_nodes(name: &str, text: &str) -> Vec<Error> {
    let errors = error_messages(name, text, &parse_nodes(text).err().unwrap_or_default());
    if errors.is_empty() || text.trim().is_empty() {
        return vec![
            error!(
                "no node; expected the output of CLUSTER NODES, or a nodes.conf",
                "没有节点；这里应是 CLUSTER NODES 的输出或 nodes.conf"
            )
            .at(name),
        ];
    }
    errors
}

/// Words the errors of a text. If it is not a table of nodes at all, one error says so.
pub(super) fn error_messages(name: &str, text: &str, errors: &[TextError]) -> Vec<Error> {
    match not_a_table(text) {
        Some(error) => vec![error.at(name)],
        None => first_few(errors.iter().map(|error| error.in_file(name).into()), MAX_TEXT_ERRORS),
    }
}

/// Returns the error for a text that is not a table of nodes, not even a damaged one.
fn not_a_table(text: &str) -> Option<Error> {
    let command = Kind::ClusterNodes.command().unwrap_or_default();
    if let Some(format) = foreign_format(text) {
        let error = error!(
            "this is {format}, not the reply of a running node or sentinel",
            "这是 {format} 文件，不是运行中的节点或哨兵的回复"
        )
        .with_help(text!(
            "pass the output of `{command}`, or run `slotscope what-if redis://HOST:PORT` with \
             the address of a node or a sentinel",
            "请提供 `{command}` 的输出，或用某个节点或哨兵的地址运行 \
             `slotscope what-if redis://HOST:PORT`"
        ))
        .with_optional_help((format == "YAML").then(|| {
            text!(
                "for a compose file, run `slotscope new my.toml --from FILE`, then \
                 `slotscope what-if my.toml`",
                "如果是 compose 文件，请先运行 `slotscope new my.toml --from FILE`，再运行 \
                 `slotscope what-if my.toml`"
            )
        }));
        return Some(error);
    }
    if let Some(mistake) = wrong_kind(text, &[Kind::ClusterNodes, Kind::ClusterCheck]) {
        return Some(Error::new(mistake));
    }
    // Every line of a table has a link state, even if its id is damaged.
    let has_link_state = text.split_whitespace().any(is_link_state);
    let starts_with_id = text.split_whitespace().next().is_some_and(is_id);
    if kind(text).is_some() || has_link_state || starts_with_id {
        return None;
    }
    let error = error!("this is not the output of CLUSTER NODES", "这不是 CLUSTER NODES 的输出");
    Some(error.with_help(text!("save the output of `{command}`", "请保存 `{command}` 的输出")))
}

/// Returns the name of the text's format, if it is one that no Redis command prints.
fn foreign_format(text: &str) -> Option<&'static str> {
    let is_content = |line: &&str| !line.is_empty() && !line.starts_with('#') && *line != "---";
    let lines: Vec<&str> = text.lines().map(str::trim).filter(is_content).collect();
    let first = lines.first()?;
    let has_block = lines.iter().any(|line| starts_with_yaml_key(line) && !line.contains(' '));
    // A heading such as `Master:` looks like a key.
    let is_reply = matches!(kind(text), Some(Kind::Info | Kind::ClusterInfo));
    if starts_with_yaml_key(first) && has_block && !is_reply {
        Some("YAML")
    } else if first.starts_with("<?xml") || first.to_lowercase().starts_with("<!doctype") {
        Some("XML/HTML")
    } else if first.starts_with('{') && serde_json::from_str::<serde_json::Value>(text).is_ok() {
        Some("JSON")
    } else {
        None
    }
}

fn starts_with_yaml_key(line: &str) -> bool {
    let word = line.split(' ').next().unwrap_or_default();
    word.len() > 2 && word.ends_with(':')
}
