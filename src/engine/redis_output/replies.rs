//! Reads who serves which slots from the replies to CLUSTER SLOTS and SHARDS.

use crate::resp::Value;

/// A range of slots, with its master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServedRange {
    pub first: u16,
    pub last: u16,
    /// `host:port`
    pub master: String,
    /// Only CLUSTER SHARDS shows this.
    pub has_failed: bool,
}

/// Returns `None` for any other reply, or if the endpoint of a master is unknown.
///
/// redis: cluster.c clusterReplyMultiBulkSlots @7.0.15
pub fn parse_slots(reply: &Value) -> Option<Vec<ServedRange>> {
    let mut ranges = Vec::new();
    for row in reply.as_array()? {
        let [first, last, master, ..] = row.as_array()? else { return None };
        let [host, port, ..] = master.as_array()? else { return None };
        let master = address(host, port)?;
        let (first, last) = (slot(first)?, slot(last)?);
        ranges.push(ServedRange { first, last, master, has_failed: false });
    }
    Some(ranges)
}

/// Returns `None` for any other reply, or if a shard has no master.
///
/// redis: cluster.c clusterReplyShards @7.0.15
pub fn parse_shards(reply: &Value) -> Option<Vec<ServedRange>> {
    let has = |node: &Value, name, text| node.field(name).and_then(Value::as_str) == Some(text);
    let mut ranges = Vec::new();
    for shard in reply.as_array()? {
        let nodes = shard.field("nodes")?.as_array()?;
        let masters = nodes.iter().filter(|node| has(node, "role", "master"));
        let node = masters.min_by_key(|node| has(node, "health", "fail"))?;
        for [first, last] in shard.field("slots")?.as_array()?.as_chunks().0 {
            ranges.push(ServedRange {
                first: slot(first)?,
                last: slot(last)?,
                master: address(node.field("ip")?, node.field("port")?)?,
                has_failed: has(node, "health", "fail"),
            });
        }
    }
    Some(ranges)
}

fn slot(value: &Value) -> Option<u16> {
    value.as_int()?.try_into().ok()
}

fn address(host: &Value, port: &Value) -> Option<String> {
    Some(format!("{}:{}", host.as_str()?, port.as_int()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis_output::{parse_cli, parse_cluster_info, parse_info, parse_nodes};
    use crate::slot::SLOTS;

    /// Counts the ranges and their slots.
    fn served(ranges: Option<Vec<ServedRange>>) -> (usize, u16) {
        let ranges = ranges.unwrap();
        (ranges.len(), ranges.iter().map(|range| range.last - range.first + 1).sum())
    }

    #[test]
    fn reads_all_output_of_a_real_cluster() {
        let mut seen = [0; 6];
        for file in ["six_nodes_before.txt", "six_nodes_after_failover.txt"] {
            let path = format!("{}/../../tests/fixtures/real/{file}", env!("CARGO_MANIFEST_DIR"));
            let text = std::fs::read_to_string(path).unwrap();
            for section in text.split("##### ").skip(1) {
                let (title, body) = section.split_once('\n').unwrap();
                let body = body.trim_end_matches('\n');
                let cli = || {
                    let value = parse_cli(body).expect(title);
                    assert_eq!(value.to_string(), body, "{title}");
                    value
                };
                let command = title.split_once("> ").map_or("", |(_, command)| command);
                let place = match command {
                    "CLUSTER NODES" => {
                        let nodes = parse_nodes(body).unwrap();
                        assert_eq!(nodes.to_string().trim_end(), body);
                        assert_eq!((nodes.nodes.len(), nodes.check_loadable()), (6, Ok(())));
                        0
                    }
                    "CLUSTER INFO" => {
                        let info = parse_cluster_info(body).unwrap();
                        assert_eq!((info.known_nodes, info.slots_assigned), (6, SLOTS.into()));
                        1
                    }
                    "INFO replication" => {
                        let sections = parse_info(body).unwrap();
                        assert_eq!(
                            (sections.len(), sections[0].title.as_str()),
                            (1, "Replication")
                        );
                        assert_eq!(sections[0].fields.len(), body.lines().count() - 1);
                        2
                    }
                    "CLUSTER SLOTS" => {
                        assert_eq!(served(parse_slots(&cli())), (3, SLOTS));
                        3
                    }
                    "CLUSTER SHARDS" => {
                        assert_eq!(served(parse_shards(&cli())), (3, SLOTS));
                        4
                    }
                    "CLUSTER LINKS" => {
                        assert_eq!((parse_slots(&cli()), parse_shards(&cli())), (None, None));
                        5
                    }
                    other => panic!("unknown section '{other}' of '{title}'"),
                };
                seen[place] += 1;
            }
        }
        assert!(seen.iter().all(|&count| count >= 4), "{seen:?}");
    }
}
