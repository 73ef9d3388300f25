//! Converts the output of `redis-cli --cluster check` to a CLUSTER NODES table.

use super::nodes::{
    BUS_PORT_OFFSET, NodeFlags, NodeLine, NodesText, PORT, parse_flags, parse_name, parse_number,
    parse_slot_range,
};
use super::{Line, MAX_TEXT_ERRORS, TextError, split_lines};
use crate::base::tr;

/// The number of lines below a node that may describe it.
const MAX_DETAIL_LINES: usize = 3;

/// Returns whether the text looks like the output of `redis-cli --cluster check` or a similar
/// subcommand, which has lines that begin with `M: ` or `S: `.
pub fn is_check(text: &str) -> bool {
    text.lines().any(|line| split_role(line).is_some())
}

/// Parses the node list in the output of `redis-cli --cluster check`. Epochs and times are set to
/// 0, because the output omits them. If there are several lists, such as before and after a repair,
/// the last one is used.
///
/// redis: redis-cli.c clusterManagerNodeInfo @7.0.15
///
/// # Errors
/// Returns up to [`MAX_TEXT_ERRORS`] errors with their positions.
pub fn parse_check(text: impl AsRef<[u8]>) -> Result<NodesText, Vec<TextError>> {
    let lines = split_lines(text.as_ref()).map_err(|error| vec![error])?;
    let mut found = NodesText::default();
    let mut errors = Vec::new();
    let mut last_detail_line = 0;
    for line in &lines {
        if line.text.starts_with(">>> Performing Cluster Check") {
            found.nodes.clear();
        }
        if let Some((role, rest)) = split_role(line.text) {
            last_detail_line = line.number + MAX_DETAIL_LINES;
            match parse_node(line, role, rest) {
                Ok(node) => found.nodes.push(node),
                Err(error) => errors.push(error),
            }
        } else if line.number <= last_detail_line
            && let Some(node) = found.nodes.last_mut()
            && let Err(error) = parse_detail(line, node)
        {
            errors.push(error);
        }
        if errors.len() == MAX_TEXT_ERRORS {
            break;
        }
    }
    if errors.is_empty() { Ok(found) } else { Err(errors) }
}

/// Splits `M: ` or `S: ` off the line of a node.
fn split_role(line: &str) -> Option<(NodeFlags, &str)> {
    match line.split_once(": ")? {
        ("M", rest) => Some((NodeFlags::MASTER, rest)),
        ("S", rest) => Some((NodeFlags::SLAVE, rest)),
        _ => None,
    }
}

fn parse_node(line: &Line<'_>, role: NodeFlags, rest: &str) -> Result<NodeLine, TextError> {
    let words: Vec<&str> = rest.split_ascii_whitespace().collect();
    let [id, addr] = words[..] else {
        return Err(line.error_at(
            rest,
            tr!("expected a node as `M: ID IP:PORT`", "节点应写成 `M: ID IP:PORT`"),
        ));
    };
    let Some((ip, port)) = addr.rsplit_once(':') else {
        return Err(
            line.error_at(addr, tr!("not an address: ip:port", "不是有效的地址，应写成 ip:port"))
        );
    };
    let port: u16 = parse_number(line, port, PORT)?;

    Ok(NodeLine {
        name: parse_name(line, id)?,
        ip: ip.into(),
        port,
        cport: port.saturating_add(BUS_PORT_OFFSET),
        hostname: String::new(),
        aux: Vec::new(),
        flags: role,
        master: None,
        ping_sent: 0,
        pong_received: 0,
        epoch: 0,
        connected: true,
        slots: Vec::new(),
        open: Vec::new(),
    })
}

/// Parses `   slots:[0-5460],[7000] (5462 slots) master` and `   replicates ID`.
fn parse_detail(line: &Line<'_>, node: &mut NodeLine) -> Result<(), TextError> {
    let text = line.text.trim_start();
    if let Some(id) = text.strip_prefix("replicates ") {
        node.master = Some(parse_name(line, id.trim_end())?);
    } else if let Some(rest) = text.strip_prefix("slots:") {
        let (list, rest) = rest.split_once(" (").unwrap_or((rest, ""));
        let ranges = list.split(',').map(|range| range.trim_matches(['[', ']', ' ']));
        for range in ranges.filter(|range| !range.is_empty()) {
            node.slots.push(parse_slot_range(line, range)?);
        }
        if let Some((_, words)) = rest.split_once("slots)") {
            for word in words.split_ascii_whitespace() {
                node.flags = node.flags.with(parse_flags(line, word)?);
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "127.0.0.1:7000 (aaaaaaaa...) -> 0 keys | 8192 slots | 1 slaves.\n[OK] 0 keys in 2 \
         masters.\n0.00 keys per slot on average.\n>>> Performing Cluster Check (using node \
         127.0.0.1:7000)\nM: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 127.0.0.1:7000\n   \
         slots:[0-8190],[8191] (8192 slots) master\n   1 additional replica(s)\nM: \
         bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb 127.0.0.1:7001\n   slots:[8192-16383] \
         (8192 slots) master\nS: cccccccccccccccccccccccccccccccccccccccc 127.0.0.1:7002\n   \
         slots: (0 slots) slave,fail?\n   replicates \
         aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\n[OK] All nodes agree about slots \
         configuration.\n";

    #[test]
    fn converts_the_output_of_check() {
        assert!(is_check(TEXT) && !is_check("hello"));
        let read = parse_check(TEXT).unwrap();
        assert_eq!(read.nodes.len(), 3);
        assert_eq!(read.nodes[0].slots, [(0, 8190), (8191, 8191)]);
        assert_eq!((read.nodes[1].port, read.nodes[1].slots.len()), (7001, 1));
        let replica = &read.nodes[2];
        assert!(replica.flags.has(NodeFlags::SLAVE.with(NodeFlags::PFAIL)));
        assert_eq!(replica.master, Some(read.nodes[0].name));
        // If the output contains the node list twice, the result is the same.
        let again = parse_check([TEXT, TEXT].concat()).unwrap();
        assert_eq!(again, read);
    }

    #[test]
    fn mistakes_have_places() {
        for (from, to, says) in [
            ("slots:[8192-16383]", "slots:[8192-16384]", "line 9, column 16: not a slot"),
            ("127.0.0.1:7002", "nowhere", "line 10"),
            ("slave,fail?", "slave,bogus", "line 11"),
            ("S: cccc", "S: ccc", "line 10"),
        ] {
            let errors = parse_check(TEXT.replace(from, to)).unwrap_err();
            assert!(errors[0].to_string().starts_with(says), "{}", errors[0]);
        }
    }
}
