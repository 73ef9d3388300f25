//! Parses the replies to CLUSTER SLOTS, SHARDS and LINKS.
//!
//! Missing items and wrong types are errors. Unknown fields are assumed to come from later versions
//! and are skipped. Each reader gets the path of its value, as in [`ReplyError::path`]. The path of
//! the whole reply is empty.

use super::nodes::NodeName;
use crate::resp::Value;
use crate::slot::SLOTS;

/// One slot range in a CLUSTER SLOTS reply. Its master is listed first, then its replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SlotsRow {
    pub first: u16,
    pub last: u16,
    pub nodes: Vec<Endpoint>,
}

/// A node in CLUSTER SLOTS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The preferred endpoint: ip, hostname or `?`. `None` if unknown.
    pub endpoint: Option<String>,
    pub port: u16,
    pub name: NodeName,
    /// Additional endpoints, as `(type, value)` pairs. The type is `ip` or `hostname`.
    pub others: Vec<(String, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shard {
    /// The shard id, reported by Valkey 9.1 and later.
    pub id: Option<String>,
    /// The shard's slots, as inclusive ranges.
    pub slots: Vec<(u16, u16)>,
    pub nodes: Vec<ShardNode>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShardNode {
    pub name: NodeName,
    pub port: Option<u16>,
    pub tls_port: Option<u16>,
    pub ip: String,
    /// The preferred endpoint, or `None` if unknown.
    pub endpoint: Option<String>,
    pub hostname: Option<String>,
    /// Reported only by Valkey.
    pub availability_zone: Option<String>,
    /// True if the role is `master`, false if it is `replica`.
    pub is_master: bool,
    pub replication_offset: i64,
    /// `online`, `fail` or `loading`.
    pub health: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkRow {
    /// Whether this node opened the link (direction `to`, not `from`).
    pub to: bool,
    pub node: NodeName,
    /// Unix time in milliseconds.
    pub create_time: i64,
    /// `r`, `w` or `rw`.
    pub events: String,
    pub send_buffer_allocated: u64,
    pub send_buffer_used: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {why}")]
pub struct ReplyError {
    /// The path to the item, with 1-based indices as in redis-cli: `2.nodes.1.port`.
    pub path: String,
    pub why: String,
}

type Read<T> = Result<T, ReplyError>;

/// redis: cluster.c clusterReplyMultiBulkSlots @7.0.15
pub fn parse_slots(reply: &Value) -> Read<Vec<SlotsRow>> {
    parse_each(reply, "", |row, path| {
        let items = array(row, path)?;
        let [first, last, nodes @ ..] = items else {
            return error_at(path, "fewer than two items");
        };
        let nodes = (3..).zip(nodes).map(|(number, node)| endpoint(node, &join(path, number)));
        Ok(SlotsRow {
            first: slot(first, &join(path, 1))?,
            last: slot(last, &join(path, 2))?,
            nodes: nodes.collect::<Read<_>>()?,
        })
    })
}

/// redis: cluster.c clusterReplyShards @7.0.15
pub fn parse_shards(reply: &Value) -> Read<Vec<Shard>> {
    parse_each(reply, "", |row, path| {
        let mut fields = Fields::new(row, path)?;
        let (slots, slots_path) = fields.require("slots")?;
        let bounds = parse_each(slots, &slots_path, slot)?;
        if bounds.len() % 2 == 1 {
            return error_at(&slots_path, "a range without its end");
        }
        let (nodes, nodes_path) = fields.require("nodes")?;
        let nodes = parse_each(nodes, &nodes_path, shard_node)?;
        let id = fields.read_optional("id", owned_text)?;
        Ok(Shard {
            id,
            slots: bounds.chunks_exact(2).map(|pair| (pair[0], pair[1])).collect(),
            nodes,
        })
    })
}

/// redis: cluster.c addReplyClusterLinkDescription @7.0.15
pub fn parse_links(reply: &Value) -> Read<Vec<LinkRow>> {
    parse_each(reply, "", |row, path| {
        let mut fields = Fields::new(row, path)?;
        Ok(LinkRow {
            to: fields.read("direction", |value, path| match text(value, path)? {
                "to" => Ok(true),
                "from" => Ok(false),
                other => error_at(path, format!("not a direction: '{other}'")),
            })?,
            node: fields.read("node", name)?,
            create_time: fields.read("create-time", int)?,
            events: fields.read("events", owned_text)?,
            send_buffer_allocated: fields.read("send-buffer-allocated", int)?,
            send_buffer_used: fields.read("send-buffer-used", int)?,
        })
    })
}

/// Parses a node entry in CLUSTER SLOTS. Redis 6.2 omits the map of additional endpoints.
fn endpoint(value: &Value, path: &str) -> Read<Endpoint> {
    let [endpoint, port, id, rest @ ..] = array(value, path)? else {
        return error_at(path, "fewer than three items");
    };
    let others_path = join(path, 4);
    let others = rest.first().map_or(Some(Vec::new()), Value::as_pairs);
    let Some(others) = others else { return error_at(&others_path, "not a map") };
    let others = others.into_iter().map(|(kind, other)| {
        Ok((owned_text(kind, &others_path)?, owned_text(other, &others_path)?))
    });
    Ok(Endpoint {
        endpoint: optional_text(endpoint, &join(path, 1))?,
        port: int(port, &join(path, 2))?,
        name: name(id, &join(path, 3))?,
        others: others.collect::<Read<_>>()?,
    })
}

fn shard_node(value: &Value, path: &str) -> Read<ShardNode> {
    let mut fields = Fields::new(value, path)?;
    Ok(ShardNode {
        name: fields.read("id", name)?,
        port: fields.read_optional("port", int)?,
        tls_port: fields.read_optional("tls-port", int)?,
        ip: fields.read("ip", owned_text)?,
        endpoint: fields.read("endpoint", optional_text)?,
        hostname: fields.read_optional("hostname", owned_text)?,
        availability_zone: fields.read_optional("availability-zone", owned_text)?,
        is_master: fields.read("role", |value, path| match text(value, path)? {
            "master" => Ok(true),
            "replica" => Ok(false),
            other => error_at(path, format!("not a role: '{other}'")),
        })?,
        replication_offset: fields.read("replication-offset", int)?,
        health: fields.read("health", |value, path| match text(value, path)? {
            health @ ("online" | "fail" | "loading") => Ok(health.to_string()),
            other => error_at(path, format!("not a health: '{other}'")),
        })?,
    })
}

/// The fields of a map reply that have not been consumed yet.
struct Fields<'a> {
    path: String,
    pairs: Vec<(&'a Value, &'a Value)>,
}

impl<'a> Fields<'a> {
    fn new(value: &'a Value, path: &str) -> Read<Self> {
        let Some(pairs) = value.as_pairs() else {
            return error_at(path, "neither a map nor a flat list of pairs");
        };
        Ok(Fields { path: path.into(), pairs })
    }

    fn take(&mut self, name: &str) -> Option<&'a Value> {
        let place = self.pairs.iter().position(|(key, _)| key.as_str() == Some(name))?;
        let (_, value) = self.pairs.remove(place);
        Some(value)
    }

    fn require(&mut self, name: &str) -> Read<(&'a Value, String)> {
        let Some(value) = self.take(name) else {
            return error_at(&self.path, format!("no field '{name}'"));
        };
        Ok((value, join(&self.path, name)))
    }

    fn read<T>(&mut self, name: &str, read: impl FnOnce(&'a Value, &str) -> Read<T>) -> Read<T> {
        let (value, path) = self.require(name)?;
        read(value, &path)
    }

    fn read_optional<T>(
        &mut self,
        name: &str,
        read: impl FnOnce(&'a Value, &str) -> Read<T>,
    ) -> Read<Option<T>> {
        let path = join(&self.path, name);
        self.take(name).map(|value| read(value, &path)).transpose()
    }
}

fn parse_each<'a, T>(
    value: &'a Value,
    path: &str,
    read: impl Fn(&'a Value, &str) -> Read<T>,
) -> Read<Vec<T>> {
    (1..).zip(array(value, path)?).map(|(number, item)| read(item, &join(path, number))).collect()
}

fn array<'a>(value: &'a Value, path: &str) -> Read<&'a [Value]> {
    value.as_array().map_or_else(|| error_at(path, "not an array"), Ok)
}

fn slot(value: &Value, path: &str) -> Read<u16> {
    let slot: u16 = int(value, path)?;
    if slot < SLOTS { Ok(slot) } else { error_at(path, format!("not a slot: {slot}")) }
}

fn int<T: TryFrom<i64>>(value: &Value, path: &str) -> Read<T> {
    let number = value.as_int().and_then(|number| T::try_from(number).ok());
    number.map_or_else(|| error_at(path, "not an integer in range"), Ok)
}

fn name(value: &Value, path: &str) -> Read<NodeName> {
    NodeName::new(text(value, path)?).map_or_else(|| error_at(path, "not a node name"), Ok)
}

fn text<'a>(value: &'a Value, path: &str) -> Read<&'a str> {
    match value {
        Value::Bulk(_) | Value::Status(_) => {
            value.as_str().map_or_else(|| error_at(path, "not UTF-8"), Ok)
        }
        _ => error_at(path, "not a string"),
    }
}

fn owned_text(value: &Value, path: &str) -> Read<String> {
    text(value, path).map(str::to_string)
}

fn optional_text(value: &Value, path: &str) -> Read<Option<String>> {
    if *value == Value::Nil { Ok(None) } else { owned_text(value, path).map(Some) }
}

fn join(path: &str, next: impl std::fmt::Display) -> String {
    if path.is_empty() { next.to_string() } else { format!("{path}.{next}") }
}

fn error_at<T>(path: &str, why: impl Into<String>) -> Read<T> {
    let path = if path.is_empty() { "reply" } else { path };
    Err(ReplyError { path: path.into(), why: why.into() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis_output::{parse_cli, parse_cluster_info, parse_info, parse_nodes};

    const A: &str = "f18cb48f07e47f7e84157e6cfb34f2f2d713c63f";

    #[test]
    fn mistakes_name_the_item() {
        let row = Value::Array(vec![Value::Int(0), Value::Int(16384)]);
        assert_eq!(
            parse_slots(&Value::Array(vec![row])).unwrap_err().to_string(),
            "1.2: not a slot: 16384"
        );
        let link = Value::Map(vec![(Value::bulk("direction"), Value::bulk("up"))]);
        assert_eq!(parse_links(&Value::Array(vec![link])).unwrap_err().path, "1.direction");
        assert!(parse_shards(&Value::Nil).is_err());
        let node =
            Value::Array(vec![Value::Nil, Value::Int(7000), Value::bulk(A), Value::Map(vec![])]);
        let rows = parse_slots(&Value::Array(vec![Value::Array(vec![
            Value::Int(0),
            Value::Int(9),
            node,
        ])]))
        .unwrap();
        assert_eq!((rows[0].last, &rows[0].nodes[0].endpoint), (9, &None));
    }

    #[test]
    fn reads_replies_of_other_versions() {
        // In Redis 6.2, a node entry in CLUSTER SLOTS has only three fields.
        let six = format!(
            "1) 1) (integer) 0\n   2) (integer) 9\n   3) 1) \"10.0.0.1\"\n      2) (integer) \
             7000\n      3) \"{A}\""
        );
        let rows = parse_slots(&parse_cli(six).unwrap()).unwrap();
        assert_eq!((rows[0].nodes[0].port, rows[0].nodes[0].others.len()), (7000, 0));
        // A Valkey 9.1 reply with an extra, unknown field.
        let text = |words: &[&str]| words.iter().copied().map(Value::bulk).collect::<Vec<_>>();
        let mut node = text(&["id", A, "ip", "10.0.0.1", "endpoint", "10.0.0.1", "role", "master"]);
        node.extend(text(&[
            "health",
            "online",
            "availability-zone",
            "az1",
            "colour",
            "blue",
            "port",
        ]));
        node.extend([Value::Int(7000), Value::bulk("replication-offset"), Value::Int(5)]);
        let slots = Value::Array(vec![Value::Int(0), Value::Int(9)]);
        let nodes = Value::Array(vec![Value::Array(node)]);
        let shard = [
            Value::bulk("slots"),
            slots,
            Value::bulk("nodes"),
            nodes,
            Value::bulk("id"),
            Value::bulk("s1"),
        ];
        let shards = parse_shards(&Value::Array(vec![Value::Array(shard.to_vec())])).unwrap();
        assert_eq!((shards[0].id.as_deref(), shards[0].slots[0]), (Some("s1"), (0, 9)));
        assert_eq!(shards[0].nodes[0].availability_zone.as_deref(), Some("az1"));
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
                        let rows = parse_slots(&cli()).unwrap();
                        assert_eq!(
                            rows.iter().map(|row| row.last - row.first + 1).sum::<u16>(),
                            SLOTS
                        );
                        3
                    }
                    "CLUSTER SHARDS" => {
                        let shards = parse_shards(&cli()).unwrap();
                        assert_eq!(shards.iter().map(|shard| shard.nodes.len()).sum::<usize>(), 6);
                        4
                    }
                    "CLUSTER LINKS" => {
                        assert!(!parse_links(&cli()).unwrap().is_empty());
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
