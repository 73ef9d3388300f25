//! Makes replies of two clusters comparable: node ids and ports become roles, times and offsets are
//! removed.

use engine::redis_output::{
    InfoSection, NodeFlags, NodeLine, NodesText, OpenSlot, parse_cluster_info, parse_info,
    parse_nodes, subfields,
};
use engine::resp::Value;

/// The nodes of one side, and how epochs are compared.
#[derive(Clone, Debug, Default)]
pub struct Names {
    pub nodes: Vec<Identity>,
    pub epochs: Epochs,
}

#[derive(Clone, Debug)]
pub struct Identity {
    /// The node's name on both sides, such as `m0`.
    pub role: String,
    pub id: String,
    pub port: u16,
}

/// How epochs are compared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Epochs {
    /// By number, as long as no epoch depends on chance.
    #[default]
    Exact,
    /// By structure: which are zero, that no two masters share one, that a replica has its
    /// master's, and that none exceeds currentEpoch.
    ByStructure,
}

impl Names {
    /// Replaces ids and ports by roles.
    pub fn plain(&self, text: &str) -> String {
        let mut text = text.to_string();
        for Identity { role, id, port } in &self.nodes {
            text = text.replace(id, &format!("<{role}>"));
            text = replace_number(&text, port + 10_000, &format!("<{role} bus>"));
            text = replace_number(&text, *port, &format!("<{role} port>"));
        }
        text
    }

    /// Replaces `{role}` by the node's id, `{role:port}` by its port and `{role:bus}` by its bus
    /// port.
    pub fn fill_in(&self, word: &str) -> String {
        let mut word = word.to_string();
        for Identity { role, id, port } in &self.nodes {
            word = word.replace(&format!("{{{role}}}"), id);
            word = word.replace(&format!("{{{role}:port}}"), &port.to_string());
            word = word.replace(&format!("{{{role}:bus}}"), &(port + 10_000).to_string());
        }
        word
    }

    /// Returns the id of a node.
    pub fn id(&self, role: &str) -> &str {
        &self.nodes.iter().find(|node| node.role == role).expect("a role").id
    }

    fn role(&self, id: &str) -> String {
        let found = self.nodes.iter().find(|node| node.id == id);
        found.map_or_else(|| format!("unknown {id}"), |node| node.role.clone())
    }

    fn port(&self, port: u16) -> String {
        let found = self.nodes.iter().find(|node| node.port == port);
        found.map_or_else(|| port.to_string(), |node| format!("<{} port>", node.role))
    }

    /// Formats a reply with roles for ids and ports. Everything else is kept byte for byte.
    pub fn value(&self, value: &Value) -> String {
        self.plain(&show(value))
    }
}

/// Replaces whole numbers only, because a port's digits can be part of a longer number.
fn replace_number(text: &str, number: u16, by: &str) -> String {
    let number = number.to_string();
    let mut out = String::new();
    let mut parts = text.split(&number).peekable();
    while let Some(part) = parts.next() {
        out += part;
        if let Some(next) = parts.peek() {
            let is_whole = !out.ends_with(|c: char| c.is_ascii_digit())
                && !next.starts_with(|c: char| c.is_ascii_digit());
            out += if is_whole { by } else { &number };
        }
    }
    out
}

/// Formats a reply with its types.
fn show(value: &Value) -> String {
    let list = |items: &[Value]| items.iter().map(show).collect::<Vec<_>>().join(", ");
    match value {
        Value::Bulk(bytes) => format!("{:?}", String::from_utf8_lossy(bytes)),
        Value::Verbatim { text, .. } => format!("text {:?}", String::from_utf8_lossy(text)),
        Value::Array(items) => format!("[{}]", list(items)),
        Value::Set(items) => format!("set [{}]", list(items)),
        Value::Map(pairs) => {
            let pairs: Vec<_> =
                pairs.iter().map(|(k, v)| format!("{}: {}", show(k), show(v))).collect();
            format!("{{{}}}", pairs.join(", "))
        }
        other => format!("{other:?}"),
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a text: {value:?}"))
}

/// Formats the configEpoch of a node.
fn epoch(names: &Names, nodes: &[NodeLine], row: &NodeLine) -> String {
    if names.epochs == Epochs::Exact {
        return row.epoch.to_string();
    }
    let owner = row.master.and_then(|m| nodes.iter().find(|n| n.name == m));
    let what = match owner {
        _ if row.epoch == 0 => "none",
        Some(master) if master.epoch == row.epoch => "its master's",
        Some(_) => "not its master's",
        None => {
            let others = nodes.iter().filter(|n| n.name != row.name && n.master.is_none());
            if others.map(|n| n.epoch).any(|e| e == row.epoch) { "shared" } else { "its own" }
        }
    };
    what.to_string()
}

/// Formats CLUSTER BUMPEPOCH: whether the epoch changed.
pub fn bump(names: &Names, value: &Value) -> String {
    match (text(value).split_once(' '), names.epochs) {
        (Some((what, epoch)), Epochs::ByStructure) => {
            format!(
                "{what} {}",
                if epoch.parse::<u64>().is_ok_and(|e| e > 0) { "N" } else { epoch }
            )
        }
        _ => text(value).to_string(),
    }
}

/// Formats CLUSTER NODES, or an array of its lines.
pub fn nodes(names: &Names, value: &Value) -> String {
    let read = match value.as_array() {
        None => parse_nodes(text(value)),
        Some(rows) => {
            parse_nodes(rows.iter().map(|row| text(row).to_string() + "\n").collect::<String>())
        }
    };
    let NodesText { nodes, vars } = read.unwrap_or_else(|e| panic!("{e:?}"));
    assert_eq!(vars, None);
    let mut lines: Vec<String> = nodes.iter().map(|row| node_line(names, &nodes, row)).collect();
    lines.sort();
    lines.join("\n")
}

fn node_line(names: &Names, nodes: &[NodeLine], row: &NodeLine) -> String {
    let NodeLine { ip, hostname, flags, slots, .. } = row;
    let role = names.role(row.name.as_str());
    let port = names.port(row.port);
    let bus = names.plain(&row.cport.to_string());
    let master = row.master.map_or("-".into(), |id| names.role(id.as_str()));
    let epoch = epoch(names, nodes, row);
    // A link to a dead node comes and goes.
    let connected = if flags.has(NodeFlags::FAIL) { None } else { Some(row.connected) };
    let mut open = Vec::new();
    for slot in &row.open {
        open.push(match slot {
            OpenSlot::Migrating(slot, to) => format!("{slot}>{}", names.role(to.as_str())),
            OpenSlot::Importing(slot, from) => format!("{slot}<{}", names.role(from.as_str())),
        });
    }
    format!(
        "{role} {ip}:{port}@{bus} '{hostname}' {flags} master {master} epoch {epoch} \
         connected {connected:?} slots {slots:?} open {open:?}"
    )
}

/// Formats CLUSTER INFO without the message counters.
pub fn cluster_info(names: &Names, value: &Value) -> String {
    let mut info = parse_cluster_info(text(value)).unwrap_or_else(|e| panic!("{e}"));
    info.sent.clear();
    info.received.clear();
    info.messages_sent = 0;
    info.messages_received = 0;
    if names.epochs == Epochs::ByStructure {
        // The numbers differ, but not which of them are zero.
        assert!(info.my_epoch <= info.current_epoch, "{info:?}");
        info.my_epoch = info.my_epoch.min(1);
        info.current_epoch = info.current_epoch.min(1);
    }
    format!("{info:?}")
}

/// Whether a reply to CLUSTER SLOTS has three ranges, each with a master and a replica.
pub fn has_three_pairs(slots: &Value) -> bool {
    let rows = slots.as_array().unwrap_or_default();
    rows.len() == 3 && rows.iter().all(|row| matches!(row.as_array(), Some([_, _, _, _])))
}

/// Formats CLUSTER SHARDS, sorted, without offsets.
pub fn shards(names: &Names, value: &Value) -> String {
    let mut rows = Vec::new();
    for shard in value.as_array().expect("a list of shards") {
        let mut row = names.value(shard.field("slots").expect("slots"));
        row.extend(shard.field("id").map(|id| names.value(id)));
        for node in shard.field("nodes").and_then(Value::as_array).expect("nodes") {
            for (name, value) in node.as_pairs().expect("a map") {
                let value = if text(name) == "replication-offset" { &Value::Nil } else { value };
                row += &format!(" {}={}", text(name), names.value(value));
            }
        }
        rows.push(row);
    }
    rows.sort();
    rows.join("\n")
}

/// Formats CLUSTER LINKS: direction, node and events.
pub fn links(names: &Names, value: &Value) -> String {
    let mut rows = Vec::new();
    for link in value.as_array().expect("a list of links") {
        for name in ["create-time", "send-buffer-allocated", "send-buffer-used"] {
            link.field(name).and_then(Value::as_int).expect(name);
        }
        let shown = |name| names.value(link.field(name).expect(name));
        rows.push(["direction", "node", "events"].map(shown).join(" "));
    }
    rows.sort();
    rows.join("\n")
}

/// Formats ROLE without offsets.
pub fn role(names: &Names, value: &Value) -> String {
    let mut value = value.clone();
    if let Value::Array(items) = &mut value {
        match &mut items[..] {
            [_, offset, Value::Array(replicas)] => {
                *offset = Value::Int(0);
                for replica in replicas {
                    if let Value::Array(fields) = replica {
                        fields.truncate(2);
                    }
                }
            }
            [.., offset] => *offset = Value::Int(0),
            [] => {}
        }
    }
    names.value(&value)
}

/// Fields of INFO that depend on the machine, the moment or the replication history.
pub const OWN: &[&str] = &[
    "redis_build_id",
    "os",
    "monotonic_clock",
    "gcc_version",
    "process_id",
    "run_id",
    "server_time_usec",
    "uptime_in_seconds",
    "lru_clock",
    "executable",
    "config_file",
    "maxclients",
    "client_recent_max_input_buffer",
    "client_recent_max_output_buffer",
    "rdb_last_save_time",
    "rdb_last_cow_size",
    "rdb_last_bgsave_time_sec",
    "latest_fork_usec",
    "total_connections_received",
    "total_commands_processed",
    "used_memory",
    "used_memory_human",
    "used_memory_overhead",
    "used_memory_dataset",
    "mem_replication_backlog",
    "master_last_io_seconds_ago",
    "slave_read_repl_offset",
    "slave_repl_offset",
    "master_replid",
    "master_repl_offset",
    "repl_backlog_histlen",
];

/// Fields that both sides must have, with any value.
const HISTORY: &[&str] = &["master_replid2", "second_repl_offset"];

/// Sections that the simulator writes partly.
const PARTIAL: &[&str] = &["Memory", "Stats"];
/// Sections that the simulator leaves out.
const LEFT_OUT: &[&str] = &["CPU", "Commandstats", "Latencystats"];

/// Formats INFO. In partial sections, only fields that the simulator has are kept, in Redis's
/// order.
pub fn info(names: &Names, value: &Value, ours: &Value) -> String {
    let read = |v: &Value| parse_info(text(v)).unwrap_or_else(|e| panic!("{e}"));
    let kept: Vec<InfoSection> = read(ours);
    let known = |title: &str, field: &str| {
        let section = kept.iter().find(|s| s.title == title);
        section.is_some_and(|s| s.get(field).is_some())
    };
    let mut out = String::new();
    for section in read(value).iter().filter(|s| !LEFT_OUT.contains(&s.title.as_str())) {
        out += &format!("# {}\n", section.title);
        for (name, value) in &section.fields {
            if PARTIAL.contains(&section.title.as_str()) && !known(&section.title, name) {
                continue;
            }
            let none = value.bytes().all(|b| b == b'0') || value == "-1";
            let value = if OWN.contains(&name.as_str()) {
                "*".to_string()
            } else if HISTORY.contains(&name.as_str()) {
                if none { "none".to_string() } else { "some".to_string() }
            } else if name.starts_with("slave") && value.starts_with("ip=") {
                let fields = subfields(value).into_iter().map(|(name, value)| match name {
                    "offset" | "lag" => format!("{name}=*"),
                    _ => format!("{name}={value}"),
                });
                names.plain(&fields.collect::<Vec<_>>().join(","))
            } else {
                names.plain(value)
            };
            out += &format!("{name}:{value}\n");
        }
    }
    out
}

/// Directives that depend on the process or the machine.
const OWN_CONFIG: &[&str] = &["dir", "logfile", "pidfile", "port", "maxclients", "daemonize"];

/// Formats CONFIG GET, sorted by name.
pub fn config(names: &Names, value: &Value) -> String {
    let mut pairs: Vec<(&str, &str)> =
        value.as_pairs().expect("pairs").iter().map(|(k, v)| (text(k), text(v))).collect();
    pairs.sort();
    let line = |(name, value): (&str, &str)| {
        if OWN_CONFIG.contains(&name) {
            format!("{name} *")
        } else {
            format!("{name} {}", names.plain(value))
        }
    };
    pairs.into_iter().map(line).collect::<Vec<_>>().join("\n")
}
