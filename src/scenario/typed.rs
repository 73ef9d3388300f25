//! Reads command lines as a person types them: with a comment at the end, and with node names in
//! place of addresses and ids. Scenario steps and the console share these rules.

use engine::base::Address;
use engine::redis::tools::cli::{DEFAULT_PORT, has_subcommand};
use engine::world::plan::NodeSpec;

/// Returns the positions of the characters outside quotes, and of the opening quotes.
pub(crate) fn unquoted(line: &str) -> Vec<usize> {
    let mut positions = Vec::new();
    let mut quote = None;
    let mut chars = line.char_indices();
    while let Some((at, c)) = chars.next() {
        match quote {
            Some(open) if c == '\\' && (open == '"' || line[at..].starts_with("\\'")) => {
                chars.next();
            }
            Some(open) if c == open => quote = None,
            Some(_) => {}
            None => {
                positions.push(at);
                if c == '"' || c == '\'' {
                    quote = Some(c);
                }
            }
        }
    }
    positions
}

/// Returns the position of the first `mark` that stands alone and outside quotes.
fn find_mark(line: &str, mark: char) -> Option<usize> {
    let is_gap = |c: Option<char>| c.is_none_or(char::is_whitespace);
    unquoted(line).into_iter().find(|&at| {
        let after = line[at..].strip_prefix(mark);
        is_gap(line[..at].chars().next_back()) && after.is_some_and(|it| is_gap(it.chars().next()))
    })
}

pub(crate) fn without_comment(line: &str) -> &str {
    line[..find_mark(line, '#').unwrap_or(line.len())].trim_end()
}

/// Returns the part of a line that pipes its output into another program.
pub(crate) fn pipe(line: &str) -> Option<&str> {
    find_mark(line, '|').map(|at| &line[at..])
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
            out.extend([node.ip.to_string(), node.conf.port.to_string()]);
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

/// Returns the index of the value of an option. If the option is repeated, the last one counts.
fn value_index(options: &[String], option: &str) -> Option<usize> {
    let at = options.iter().rposition(|word| word == option)? + 1;
    (at < options.len()).then_some(at)
}

/// Returns the node that the values of `-h` and `-p` mean. A port without a host means the first
/// node with that port, as if redis-cli ran on its machine.
fn target<'a>(
    nodes: &'a [NodeSpec],
    host: Option<&str>,
    port: Option<&str>,
) -> Option<&'a NodeSpec> {
    match (host, port) {
        (Some(host), _) => find(nodes, host).or_else(|| find(nodes, port?)),
        (None, Some(port)) => nodes.iter().find(|node| node.is_called_by(port)),
        (None, None) => nodes.iter().find(|node| node.conf.port == DEFAULT_PORT),
    }
}

/// Returns whether redis-cli reaches a node without `-h`: the node shares the first node's address,
/// and that is no other loopback address than 127.0.0.1.
fn is_on_default_host(node: &NodeSpec, nodes: &[NodeSpec]) -> bool {
    let address = node.ip;
    node.ip == nodes[0].ip && (address == Address::LOCALHOST || !address.is_loopback())
}

/// Lets `-h` and `-p` name a node, and adds whichever of the two is needed to reach it.
fn options_with_nodes(options: &[String], nodes: &[NodeSpec]) -> Vec<String> {
    let host_at = value_index(options, "-h");
    let port_at = value_index(options, "-p");
    let value = |at: usize| options[at].as_str();
    let mut out = options.to_vec();
    let Some(node) = target(nodes, host_at.map(value), port_at.map(value)) else { return out };
    let port = node.conf.port.to_string();
    match port_at {
        Some(at) if options[at] == node.name => out[at] = port,
        None if node.conf.port != DEFAULT_PORT => out.extend(["-p".into(), port]),
        _ => {}
    }
    let host = node.ip.to_string();
    match host_at {
        Some(at) if options[at] == node.name => out[at] = host,
        None if !is_on_default_host(node, nodes) => out = [vec!["-h".into(), host], out].concat(),
        _ => {}
    }
    out
}

/// What a name stands for in an argument of `redis-cli --cluster`.
enum Argument<'a> {
    /// Ids, separated by commas.
    Ids,
    Id,
    Weight {
        node: &'a str,
        weight: &'a str,
    },
    Address,
    /// Any other word. Names stay as they are.
    Literal,
}

fn subcommand_with_nodes(words: &[String], nodes: &[NodeSpec]) -> Vec<String> {
    let mut out = Vec::new();
    let mut subcommand = None;
    let mut previous = None;
    // The operands of a subcommand follow the address of the node that it contacts.
    let mut has_address = false;
    for (at, word) in words.iter().enumerate() {
        if subcommand == Some("call") && has_address && !word.starts_with("--cluster") {
            let length = words[at..].iter().take_while(|it| !it.starts_with("--cluster")).count();
            let (command, options) = words[at..].split_at(length);
            return [out, command_with_nodes(command, nodes), options.to_vec()].concat();
        }
        if previous == Some("--cluster") {
            subcommand = Some(word.as_str());
        }
        let argument = match (previous, subcommand) {
            (Some("--cluster-from" | "--cluster-to" | "--cluster-master-id"), _) => Argument::Ids,
            (_, Some("call" | "backup")) if has_address => Argument::Literal,
            (_, Some("del-node")) if has_address => Argument::Id,
            _ if let Some((node, weight)) = word.split_once('=') => {
                Argument::Weight { node, weight }
            }
            _ if find(nodes, word).is_some() || word.contains(':') => Argument::Address,
            _ => Argument::Literal,
        };
        has_address |= matches!(argument, Argument::Address);
        out.push(argument_with_nodes(word, &argument, nodes));
        previous = Some(word.as_str());
    }
    out
}

fn argument_with_nodes(word: &str, argument: &Argument<'_>, nodes: &[NodeSpec]) -> String {
    let id = |name: &str| id_placeholder(nodes, name);
    match argument {
        Argument::Ids => Vec::from_iter(word.split(',').map(id)).join(","),
        Argument::Id => id(word),
        Argument::Weight { node, weight } => format!("{}={weight}", id(node)),
        Argument::Address => find(nodes, word).map_or(word.into(), |node| node.addr().to_string()),
        Argument::Literal => word.into(),
    }
}
