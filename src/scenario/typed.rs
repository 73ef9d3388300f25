//! Reads command lines as a person types them: with a comment at the end, and with node names in
//! place of addresses and ids. Scenario steps and the console share these rules.

use crate::base::Address;
use crate::redis::tools::cli::{DEFAULT_PORT, has_subcommand};
use crate::world::plan::NodeSpec;

/// Splits a line at the first `mark` that stands alone and outside quotes. The second part starts
/// with the mark, or is empty.
fn split_at_mark(line: &str, mark: char) -> (&str, &str) {
    let mut quote = None;
    let mut previous = ' ';
    let mut chars = line.char_indices().peekable();
    while let Some((i, c)) = chars.next() {
        let ends_word = chars.peek().is_none_or(|(_, next)| next.is_whitespace());
        match quote {
            Some('"') if c == '\\' => {
                chars.next();
            }
            Some(open) if c == open => quote = None,
            None if c == '"' || c == '\'' => quote = Some(c),
            None if c == mark && previous.is_whitespace() && ends_word => return line.split_at(i),
            _ => {}
        }
        previous = c;
    }
    (line, "")
}

pub(crate) fn without_comment(line: &str) -> &str {
    split_at_mark(line, '#').0.trim_end()
}

/// Returns the part of a line that pipes its output into another program.
pub(crate) fn pipe(line: &str) -> Option<&str> {
    let (_, pipe) = split_at_mark(line, '|');
    (!pipe.is_empty()).then_some(pipe)
}

fn find<'a>(nodes: &'a [NodeSpec], name: &str) -> Option<&'a NodeSpec> {
    nodes.iter().find(|node| !name.is_empty() && node.name == name)
}

/// Replaces a node's name with the placeholder for its id. Returns other words unchanged.
fn id_placeholder(nodes: &[NodeSpec], word: &str) -> String {
    find(nodes, word).map_or(word.to_string(), |node| format!("{{{}.id}}", node.name))
}

/// Replaces node names in a Redis command where it takes an id, or an IP address and a port.
pub(crate) fn command_with_nodes(words: &[String], nodes: &[NodeSpec]) -> Vec<String> {
    let Some((last, before)) = words.split_last() else { return Vec::new() };
    let Some(node) = find(nodes, last) else { return words.to_vec() };
    let lower: Vec<String> = before.iter().map(|word| word.to_lowercase()).collect();
    let lower: Vec<&str> = lower.iter().map(String::as_str).collect();
    let mut out = before.to_vec();
    match lower[..] {
        ["cluster", "replicate" | "forget" | "replicas" | "slaves" | "count-failure-reports"]
        | ["cluster", "setslot", _, _] => out.push(id_placeholder(nodes, last)),
        ["cluster", "meet"] | ["replicaof" | "slaveof"] => {
            out.extend([node.address().to_string(), node.conf.port.to_string()]);
        }
        _ => out.push(last.clone()),
    }
    out
}

/// Replaces node names in the arguments of redis-cli with what it expects in their place.
pub(crate) fn redis_cli_with_nodes(words: &[String], nodes: &[NodeSpec]) -> Vec<String> {
    if has_subcommand(words) {
        return subcommand_with_nodes(words, nodes);
    }
    let (options, command) = words.split_at(count_options(words));
    [options_with_nodes(options, nodes), command_with_nodes(command, nodes)].concat()
}

/// Returns how many arguments of a redis-cli without `--cluster` come before the Redis command.
pub(crate) fn count_options(words: &[String]) -> usize {
    let mut count = 0;
    while let Some(option) = words.get(count).filter(|word| word.starts_with('-')) {
        count += if matches!(option.as_str(), "-h" | "-p" | "-n") { 2 } else { 1 };
    }
    count.min(words.len())
}

/// Lets `-h` and `-p` name a node, and adds whichever of the two is needed to reach it. A port
/// without a host means the first node with that port, as if redis-cli ran on its machine.
fn options_with_nodes(options: &[String], nodes: &[NodeSpec]) -> Vec<String> {
    let value_of = |option: &str| {
        let at = options.iter().rposition(|word| word == option)? + 1;
        (at < options.len()).then_some(at)
    };
    let host = value_of("-h");
    let port = value_of("-p");
    let node = match (host, port) {
        (Some(host), _) if find(nodes, &options[host]).is_some() => find(nodes, &options[host]),
        (Some(_), Some(port)) => find(nodes, &options[port]),
        (Some(_), None) => None,
        (None, Some(port)) => nodes.iter().find(|node| node.is_called_by(&options[port])),
        (None, None) => nodes.iter().find(|node| node.conf.port == DEFAULT_PORT),
    };
    let mut out = options.to_vec();
    let Some(node) = node else { return out };
    match port {
        Some(port) if out[port] == node.name => out[port] = node.conf.port.to_string(),
        None if node.conf.port != DEFAULT_PORT => {
            out.extend(["-p".into(), node.conf.port.to_string()]);
        }
        _ => {}
    }
    match host {
        Some(host) if out[host] == node.name => out[host] = node.address().to_string(),
        None if node.ip != nodes[0].ip || node.address().is_loopback() && !is_localhost(node) => {
            out = [vec!["-h".into(), node.address().to_string()], out].concat();
        }
        _ => {}
    }
    out
}

fn is_localhost(node: &NodeSpec) -> bool {
    node.address() == Address::LOCALHOST
}

fn subcommand_with_nodes(words: &[String], nodes: &[NodeSpec]) -> Vec<String> {
    let mut out = Vec::new();
    let mut subcommand = "";
    let mut has_address = false;
    let mut previous = "";
    for word in words {
        if previous == "--cluster" {
            subcommand = word;
        }
        let node = find(nodes, word);
        if matches!(previous, "--cluster-from" | "--cluster-to" | "--cluster-master-id") {
            let ids: Vec<String> =
                word.split(',').map(|name| id_placeholder(nodes, name)).collect();
            out.push(ids.join(","));
        } else if has_address && matches!(subcommand, "call" | "backup") {
            out.push(word.clone());
        } else if has_address && subcommand == "del-node" {
            out.push(id_placeholder(nodes, word));
        } else if let Some((name, weight)) = word.split_once('=') {
            out.push(format!("{}={weight}", id_placeholder(nodes, name)));
        } else {
            has_address |= node.is_some() || word.contains(':');
            out.push(node.map_or(word.clone(), |node| node.addr().to_string()));
        }
        previous = word;
    }
    out
}
