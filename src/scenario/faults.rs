//! The setting `fault`, which turns a scenario into a drill with one of the standard faults.

use super::spread::NODE_TABLES;
use std::collections::BTreeMap;

use toml::{Table, Value};

use super::write::action_key;
use engine::base::{Error, error, localized, text, tr};
use engine::rerun::drills::{ALL, ALL_REPLICAS, CLIENT, NO_FAULT, REPLICA, StandardFault};
use engine::world::plan::{Action, Plan};

/// The key of the setting.
pub const FAULT: &str = "fault";

/// Lost writes and gaps are only measured for a client that writes.
const WRITER: &str = "kind = 'app'\nrate = 50";
/// Most libraries ask the sentinels only for a new connection, and so may stay on an old master.
const POOL: &str = "kind = 'app'\nrate = 5\nlibrary = 'redis-py-5'\ntimeout = '10s'";
pub const POOL_NAME: &str = "pool";
/// A server with declared data also has the files that its settings ask for.
const DATA_SIZE: &str = "1mb";

/// Replaces the steps of a scenario file with the fault. It then runs until it has recovered.
/// [`NO_FAULT`] only removes the steps. A restart policy stays if the fault sets it off.
///
/// # Errors
/// If no fault has this name. The message lists those that exist.
pub(super) fn apply(name: &str, file: &mut Table) -> Result<(), Error> {
    let fault = StandardFault::find(name).ok_or_else(|| {
        let names = Vec::from_iter(ALL.iter().map(|fault| fault.name)).join(", ");
        error!("there is no standard fault `{name}`", "没有名为 `{name}` 的标准故障")
            .with_help(text!("the faults are {names}", "可用的故障有 {names}"))
    })?;
    let policy = if kills_without_end(fault) { restart_policy(file) } else { Vec::new() };
    // These describe the steps.
    if file.remove("step").is_some() {
        file.remove("breaks");
        file.remove("lesson");
        file.insert("title".into(), title(fault));
    }
    if name == NO_FAULT {
        return Ok(());
    }
    add_clients(file);
    if let Value::Table(data) = file.entry("data").or_insert(Table::new().into()) {
        data.entry("size").or_insert(DATA_SIZE.into());
    }
    for key in ["end", "breaks", "lesson"] {
        file.remove(key);
    }
    file.entry("title").or_insert(title(fault));
    let steps = fault.during.into_iter().chain([fault]).filter_map(|it| step(it, file));
    file.insert("step".into(), Vec::from_iter(steps.chain(policy)).into());
    Ok(())
}

fn kills_without_end(fault: &StandardFault) -> bool {
    matches!((fault.action)(String::new()), Action::Kill { .. }) && fault.lasts.is_none()
}

/// Returns the steps that start nodes after any process has been killed. They describe the
/// deployment, and not one of its faults.
pub(super) fn restart_policy(file: &Table) -> Vec<Table> {
    let mut policy = Vec::new();
    for step in file.get("step").and_then(Value::as_array).into_iter().flatten() {
        let (Some(after), Some(action)) = (step.get("after"), step.get("do")) else { continue };
        let follows_any_kill =
            after.get("what") == Some(&"killed".into()) && after.get("on").is_none();
        if follows_any_kill && action.get("start").is_some() {
            let keys = [("after".into(), after.clone()), ("do".into(), action.clone())];
            policy.push(Table::from_iter(keys));
        }
    }
    policy
}

fn title(fault: &StandardFault) -> Value {
    let (first, rest) = fault.text.en.split_at(1);
    BTreeMap::from([("en", first.to_uppercase() + rest), ("zh", fault.text.zh.into())]).into()
}

/// Says that the failure of a zone or a rack hits all nodes, if the plan has no such places.
pub(super) fn note_about_places(name: &str, plan: &Plan) -> Option<String> {
    let mut places = plan.nodes.iter().map(|node| &node.place);
    let place = match name {
        "zone" if places.all(|place| place.zone.is_none()) => localized("zone", "可用区"),
        "rack" if places.all(|place| place.rack.is_none()) => localized("rack", "机架"),
        _ => return None,
    };
    Some(tr!(
        "all nodes are in the one {place} that fails; `--set {name}s=3` spreads them",
        "所有节点都在发生故障的那个{place}中；用 `--set {name}s=3` 可以把它们分散开"
    ))
}

/// Adds the clients that watch a drill.
pub fn add_clients(file: &mut Table) {
    let has_sentinels = file.contains_key("sentinel");
    let Value::Array(clients) = file.entry("client").or_insert(Value::Array(Vec::new())) else {
        return;
    };
    let has_name = |clients: &[Value], name: &str| {
        clients.iter().any(|client| client.get("name") == Some(&name.into()))
    };
    if !clients.iter().any(is_writer) {
        let name = if has_name(clients, "app") { "app-writer" } else { "app" };
        clients.push(client(name, WRITER).into());
    }
    if has_sentinels && !has_name(clients, POOL_NAME) {
        let mut pool = client(POOL_NAME, POOL);
        let wait = clients.iter().find_map(|client| client.get("wait"));
        pool.extend(wait.map(|wait| ("wait".into(), wait.clone())));
        clients.push(pool.into());
    }
}

fn client(name: &str, keys: &str) -> Table {
    format!("name = '{name}'\n{keys}").parse().expect("valid TOML")
}

/// Returns whether a client writes, and follows failovers.
fn is_writer(client: &Value) -> bool {
    let kind = client.get("kind").and_then(Value::as_str);
    matches!(kind, Some("app" | "cluster-writer" | "sentinel-writer"))
        && client.get("reads") != Some(&100.into())
}

/// Returns `None` if the deployment has none of the fault's victims.
fn step(fault: &StandardFault, file: &Table) -> Option<Table> {
    let victims = Vec::from_iter(fault.victims.iter().filter_map(|word| victim(word, file)));
    let victims = match &victims[..] {
        [] => return None,
        [only] => Value::from(only.as_str()),
        _ => Value::from(victims),
    };
    let key = key_of_victims(fault);
    let mut text = format!("at = '{}'\ndo.{key} = {victims}\n", fault.at);
    text.extend(fault.lasts.map(|time| format!("for = '{time}'")));
    Some(text.parse().expect("valid TOML"))
}

fn key_of_victims(fault: &StandardFault) -> &'static str {
    match (fault.action)(String::new()) {
        Action::Cut { .. } => "cut.from",
        Action::Restart { .. } => "restart.node",
        other => action_key(&other),
    }
}

/// Returns the two settings that aim a standard fault at a node. `None` unless the fault exists and
/// has one step.
pub fn with_victim(name: &str, node: &str) -> Option<[String; 2]> {
    let fault = StandardFault::find(name).filter(|it| it.during.is_none() && name != NO_FAULT)?;
    Some([format!("{FAULT}={name}"), format!("step.0.do.{}={node}", key_of_victims(fault))])
}

/// Returns what a victim means in this file, because a review also has the faults that suit only
/// its other files.
fn victim(word: &str, file: &Table) -> Option<String> {
    let names = |place: &str| has_setting(file, place) || has_setting(file, &format!("{place}s"));
    let is_alone = !has_replicas(file) && file.contains_key("replication");
    let selector = match word {
        CLIENT => return first_writer(file),
        "any sentinel" if !file.contains_key("sentinel") => return None,
        REPLICA | ALL_REPLICAS if !has_replicas(file) => return None,
        "any 2 nodes" if is_alone && !file.contains_key("sentinel") => "all nodes",
        "host by seed" if !names("host") => "node by seed",
        "rack by seed" if !names("rack") => "all nodes",
        "zone by seed" if !names("zone") => "all nodes",
        _ => word,
    };
    Some(selector.into())
}

/// Returns the values of a key in the tables that describe nodes.
fn settings<'a>(file: &'a Table, key: &str) -> impl Iterator<Item = &'a Value> {
    let tables = NODE_TABLES.into_iter().chain(["spread"]).filter_map(|it| file.get(it));
    let nodes = file.get("node").and_then(Value::as_array).into_iter().flatten();
    tables.chain(nodes).filter_map(move |table| table.get(key))
}

fn has_setting(file: &Table, key: &str) -> bool {
    settings(file, key).next().is_some()
}

fn has_replicas(file: &Table) -> bool {
    let mut counts = settings(file, "replicas").chain(settings(file, "replicas-per-master"));
    let is_zero = counts.any(|count| count.as_integer() == Some(0));
    has_setting(file, "replica-of") || !is_zero && !has_setting(file, "nodes")
}

fn first_writer(file: &Table) -> Option<String> {
    let clients = file.get("client")?.as_array()?;
    let index = clients.iter().position(is_writer)?;
    let name = clients[index].get("name").and_then(Value::as_str);
    let name = name.map_or(format!("client{}", index + 1), String::from);
    Some(if clients[index].get("count").is_some() { format!("{name}-1") } else { name })
}
