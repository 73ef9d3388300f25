//! Keeps the placement of nodes right when settings change it, or change their number.

use toml::{Table, Value};

use crate::spread::{NODE_TABLES, PLACE_KEYS, Spread, numbered};
use crate::vary::Setting;
use engine::base::{Error, error, text};
use engine::world::net::NetModel;
use engine::world::plan::{Formation, NodeSpec, Place, Plan};

/// Prepares a file for a change of `spread.KEY`. The rule replaces the lists of the same places,
/// and zones bring the network that `new` gives them.
pub(super) fn make_way_for_rule(file: &mut Table, key: &str, is_removed: bool) {
    let mut had_places = file.get("spread").is_some_and(|spread| spread.get(key).is_some());
    for name in NODE_TABLES {
        if let Some(Value::Table(table)) = file.get_mut(name) {
            had_places |= table.remove(key).is_some();
        }
    }
    if key != "zones" {
        return;
    }
    let Value::Table(network) = file.entry("network").or_insert(Table::new().into()) else {
        return;
    };
    let preset = Value::from(NetModel::MULTI_AZ.preset);
    if is_removed && network.get("preset") == Some(&preset) {
        network.remove("preset");
    } else if !is_removed && !had_places {
        network.entry("preset").or_insert(preset);
    }
}

/// Checks that no list with an entry for each node now serves another number of nodes.
pub(super) fn check_lists(before: &Table, after: &Table) -> Result<(), Error> {
    for name in NODE_TABLES {
        let (Some(old), Some(new)) = (before.get(name), after.get(name)) else { continue };
        let (Some(had), Some(has)) = (shape(name, old), shape(name, new)) else { continue };
        for key in PLACE_KEYS {
            let Some(list) = old.get(key).and_then(Value::as_array) else { continue };
            let [nodes, now] = [had, has].map(|(shards, members)| shards * members);
            let is_one_place = list.iter().all(|place| *place == list[0]);
            if had != has
                && list.len() as i64 == nodes
                && !is_one_place
                && new.get(key) == old.get(key)
            {
                let places = distinct(list.iter().filter_map(Value::as_str)).len();
                return Err(error!(
                    "`{key}` in [{name}] has an entry for each of {nodes} nodes, and does not say \
                     where these {now} go",
                    "[{name}] 中的 `{key}` 是为原来的 {nodes} 个节点逐个写的，无法确定现在这 {now} 个节点的位置"
                )
                .with_help(text!(
                    "spread each shard by a rule: add `--set {key}={places}`, or replace the list \
                     with `{key} = {places}` in [spread]",
                    "请按规则分散每个分片：加上 `--set {key}={places}`，或删除列表，在 [spread] 中写 `{key} = {places}`"
                )));
            }
        }
    }
    Ok(())
}

/// Returns the number of shards that a table creates, and the number of nodes in each.
fn shape(name: &str, table: &Value) -> Option<(i64, i64)> {
    let number = |key: &str, default: i64| table.get(key).map_or(Some(default), Value::as_integer);
    Some(match name {
        "sentinel" => (1, number("sentinels", 3)?),
        "replication" => (1, number("replicas", 1)?.checked_add(1)?),
        _ if table.get("nodes").is_some() => (number("nodes", 0)?, 1),
        _ => (number("masters", 3)?, number("replicas-per-master", 1)?.checked_add(1)?),
    })
    .filter(|(shards, members)| shards.checked_mul(*members).is_some())
}

fn distinct<'a>(names: impl Iterator<Item = &'a str>) -> Vec<String> {
    let mut found = Vec::new();
    for name in names {
        if !found.iter().any(|known| known == name) {
            found.push(name.to_string());
        }
    }
    found
}

/// Returns the settings that replace the lists of a file by the rule, if that places its nodes in
/// the same way. Otherwise, there are none.
pub fn same_places_by_rule(file: &Table, plan: &Plan) -> Vec<Setting> {
    let masters = match plan.formation {
        Formation::NodesConf { masters } => masters as usize,
        Formation::Replicas | Formation::Sentinel => 1,
        _ => return Vec::new(),
    };
    let parts: [fn(&Place) -> Option<&str>; 3] =
        [|it| it.zone.as_deref(), |it| it.rack.as_deref(), |it| it.host.as_deref()];
    let spread =
        Spread(parts.map(|part| distinct(plan.nodes.iter().filter_map(|node| part(&node.place)))));
    let is_server = |node: &&NodeSpec| node.sentinel.is_none();
    let servers = plan.nodes.iter().filter(is_server).count();
    let mut places = spread.places(&Vec::from_iter((0..servers).map(|node| node % masters)));
    places.extend(spread.places(&vec![0; plan.nodes.len() - servers]));
    if !plan.nodes.iter().map(|node| &node.place).eq(&places) {
        return Vec::new();
    }
    let mut settings = Vec::new();
    for (key, names) in PLACE_KEYS.into_iter().zip(spread.0) {
        if NODE_TABLES.iter().any(|name| file.get(*name).is_some_and(|it| it.get(key).is_some())) {
            settings.push(if names == numbered(key, names.len()) {
                Setting { key: key.into(), value: names.len().to_string() }
            } else {
                Setting { key: format!("spread.{key}"), value: Value::from(names).to_string() }
            });
        }
    }
    settings
}
