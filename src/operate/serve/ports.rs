//! `--port`: finds free ports, and moves the nodes of a scenario to other ports.
//!
//! The scenario's text is changed, not its plan, so that a saved session has the same addresses.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr};

use toml::{Table, Value};

use engine::base::{Error, error, text, tr};
use engine::world::plan::NodeSpec;
use scenario::edit::{self, KeyEdit};
use scenario::{Document, Scenario, Source};
use support::{Ports, check_address};

/// The keys that name files with addresses in them.
const FILES_WITH_PORTS: [&str; 2] = ["conf-files", "session"];
/// The longest run of free ports that is searched for.
const MAX_PORTS: usize = 1000;

/// Returns the first of `count` consecutive ports that are free on 127.0.0.1 and on all `ips`.
pub fn find_free(count: usize, ips: &[IpAddr]) -> Result<u16, Error> {
    let ports = Ports::consecutive(count.clamp(1, MAX_PORTS), |port| !is_in_use(port, ips))?;
    Ok(ports.numbers[0])
}

fn is_in_use(port: u16, ips: &[IpAddr]) -> bool {
    let mut errors = ips.iter().filter_map(|&ip| check_address(SocketAddr::new(ip, port)).err());
    errors.any(|error| error.kind() == ErrorKind::AddrInUse)
}

/// Returns the scenario with its servers, and then its sentinels, on the ports from `first` on.
/// Zero finds free ports. Also returns notes about what may still have an old port.
pub fn move_to(scenario: Scenario, first: u16) -> Result<(Source, Vec<String>), Error> {
    let mut source = scenario.source;
    let nodes = &scenario.plan.nodes;
    let first = match first {
        // A spare server takes the port after the highest one, which may be a sentinel's.
        0 => find_free(nodes.len() + server_count(nodes), &distinct_ips(nodes))?,
        port => port,
    };
    let mut document = Document::parse(&source.text)?;
    let notes = set_ports(&mut document.file, nodes, first).map_err(|it| it.at(&source.shown))?;
    source.text = document.into_text();
    if library::has(&source.shown) {
        // The text is not the built-in one any more.
        source.shown.clone_from(&source.name);
    }
    Ok((source, notes))
}

fn server_count(nodes: &[NodeSpec]) -> usize {
    nodes.iter().filter(|node| node.sentinel.is_none()).count()
}

fn set_ports(file: &mut Table, nodes: &[NodeSpec], first: u16) -> Result<Vec<String>, Error> {
    let deployment = if file.contains_key("replication") { "replication" } else { "cluster" };
    file.entry(deployment).or_insert_with(|| Table::new().into());
    // The files of a cluster do not refer to each other, so each node can override its own port.
    let has_cluster_files = file.get("cluster").is_some_and(|it| it.get("conf-files").is_some());
    let is_moved_by_node = has_cluster_files && !announces_ports(nodes);
    let first_sentinel = i64::from(first) + server_count(nodes) as i64;
    let mut notes = Vec::new();
    for (name, table) in tables(file) {
        match name.as_str() {
            "cluster" if is_moved_by_node => {}
            "sentinel" => set_base_port(&name, table, first_sentinel)?,
            _ if name == deployment => set_base_port(&name, table, first.into())?,
            _ => refuse_files(&name, table)?,
        }
        if let Some(Value::Table(config)) = table.get_mut("config") {
            move_own_port(config, nodes, first);
            notes.extend(old_port_notes(&name, config, nodes));
        }
        if let Some(Value::Table(action)) = table.get("do") {
            notes.extend(old_port_notes(&name, action, nodes));
        }
    }
    if is_moved_by_node {
        for (node, port) in nodes.iter().zip(i64::from(first)..) {
            let edit = KeyEdit { key: "port", value: Some(&port.into()) };
            edit::set(file, &["node", &node.name, "config"], edit)?;
        }
    }
    Ok(notes)
}

fn set_base_port(name: &str, table: &mut Table, port: i64) -> Result<(), Error> {
    refuse_files(name, table)?;
    table.insert("base-port".into(), port.into());
    Ok(())
}

fn refuse_files(name: &str, table: &Table) -> Result<(), Error> {
    match FILES_WITH_PORTS.into_iter().find(|key| table.contains_key(*key)) {
        Some(key) => Err(cannot_move(&format!("{name}.{key}"))),
        None => Ok(()),
    }
}

fn cannot_move(key: &str) -> Error {
    error!(
        "--port cannot change the ports in the files of `{key}`",
        "--port 无法修改 `{key}` 所指文件中的端口"
    )
    .with_help(text!(
        "leave out --port to use the scenario's ports",
        "去掉 --port，使用场景中的端口"
    ))
}

fn announces_ports(nodes: &[NodeSpec]) -> bool {
    let mut ports = nodes.iter().filter_map(|node| node.conf.value("cluster-announce-port"));
    ports.any(|port| port != "0")
}

fn distinct_ips(nodes: &[NodeSpec]) -> Vec<IpAddr> {
    let mut ips: Vec<IpAddr> = nodes.iter().filter_map(|node| node.ip.ip()).collect();
    ips.sort_unstable();
    ips.dedup();
    ips
}

/// Returns each `[table]` and `[[table]]` of a file, with its name.
fn tables(file: &mut Table) -> Vec<(String, &mut Table)> {
    let mut tables = Vec::new();
    for (name, value) in file.iter_mut() {
        match value {
            Value::Table(table) => tables.push((name.clone(), table)),
            Value::Array(items) => {
                for table in items.iter_mut().filter_map(Value::as_table_mut) {
                    tables.push((name.clone(), table));
                }
            }
            _ => {}
        }
    }
    tables
}

/// Drops the directive `port`, unless it makes nodes share the port of the first one.
fn move_own_port(config: &mut Table, nodes: &[NodeSpec], first: u16) {
    let old_first = nodes.first().map_or(0, |node| node.conf.port);
    let Some(port) = config.remove("port") else { return };
    if port.to_string().trim_matches('"') == old_first.to_string() {
        config.insert("port".into(), i64::from(first).into());
    }
}

/// Warns of texts that seem to contain a node's old port. They are left as they are, because the
/// number may as well be a timeout.
fn old_port_notes(place: &str, table: &Table, nodes: &[NodeSpec]) -> Vec<String> {
    let mut notes = Vec::new();
    for (key, value) in table {
        if value.is_integer() {
            continue;
        }
        let text = value.to_string();
        let words: Vec<&str> = text.split(|c: char| !c.is_alphanumeric()).collect();
        let is_named = |node: &&NodeSpec| words.contains(&node.conf.port.to_string().as_str());
        if let Some(node) = nodes.iter().find(is_named) {
            let port = node.conf.port;
            let name = &node.name;
            notes.push(tr!(
                "{place}: `{key}` contains {port}, which is no longer the port of {name}",
                "{place}：`{key}` 中的 {port} 已不再是 {name} 的端口"
            ));
        }
    }
    notes
}
