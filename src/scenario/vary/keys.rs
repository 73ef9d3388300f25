//! Finds where the key of a setting belongs in a scenario file.

use toml::Table;

use crate::Directives;
use crate::faults::{FAULT, with_victim};
use crate::schema::{File, TABLES};
use engine::base::{Bilingual, Error, error, text, tr};
use engine::params::{DIRECTIVES, Directive, LATER, any_directive, did_you_mean, nearest};
use engine::redis::rules::{all, rule};

/// The name of the table with the keys that come first in a file.
pub(super) const TOP_LEVEL: &str = File::TABLE.name;
pub(super) const TABLE_LISTS: &[&str] = &["client", "node", "step"];

/// The time after which a silent master is suspected, in a cluster and under sentinels.
pub const SUSPECT_AFTER: &str = "suspect-after";
const NODE_TIMEOUT: &str = "cluster-node-timeout";
const DOWN_AFTER: &str = "down-after-milliseconds";

/// Settings of a cluster, and those that do the same without one.
const COUNTERPARTS: [(&str, &str); 8] = [
    (NODE_TIMEOUT, DOWN_AFTER),
    ("cluster-replica-no-failover", "replica-priority"),
    ("cluster-announce-ip", "replica-announce-ip"),
    ("cluster-announce-hostname", "replica-announce-ip"),
    ("cluster-announce-port", "replica-announce-port"),
    ("cluster-databases", "databases"),
    ("replicas-per-master", "replicas"),
    ("nodes", "replicas"),
];

/// What a deployment consists of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Cluster,
    Sentinels,
    /// Servers without cluster mode.
    Standalone,
}

impl Part {
    pub fn of(is_cluster: bool, has_sentinels: bool) -> Part {
        match (is_cluster, has_sentinels) {
            (true, _) => Part::Cluster,
            (false, true) => Part::Sentinels,
            (false, false) => Part::Standalone,
        }
    }

    /// Returns the key for which [`SUSPECT_AFTER`] stands.
    pub fn timeout(self) -> Option<&'static str> {
        match self {
            Part::Cluster => Some(NODE_TIMEOUT),
            Part::Sentinels => Some(DOWN_AFTER),
            Part::Standalone => None,
        }
    }
}

/// Returns the error for a setting that only the `needed` part reads. `name` is its key without
/// tables or aliases.
pub(super) fn lacks(needed: Part, key: &str, name: &str, present: Part) -> Error {
    let error = match needed {
        Part::Cluster => error!(
            "`{key}` has no effect, because the scenario has no cluster",
            "场景中没有集群，所以 `{key}` 不起作用"
        ),
        Part::Sentinels => error!(
            "`{key}` has no effect, because the scenario has no sentinels",
            "场景中没有哨兵，所以 `{key}` 不起作用"
        ),
        Part::Standalone => {
            error!("`{key}` has no effect in a cluster", "`{key}` 在集群中不起作用")
        }
    };
    let mut pairs = COUNTERPARTS.into_iter();
    let counterpart = match present {
        Part::Cluster => pairs.find(|pair| pair.1 == name).map(|pair| pair.0),
        _ => pairs.find(|pair| pair.0 == name).map(|pair| pair.1),
    };
    let needs_sentinels = matches!(counterpart, Some(DOWN_AFTER | "replica-priority"));
    error.with_help(match counterpart {
        Some(other) if Some(other) == present.timeout() => text!(
            "use `{other}`, or `{SUSPECT_AFTER}`, which suits both a cluster and sentinels",
            "请改用 `{other}`，或集群和哨兵都适用的 `{SUSPECT_AFTER}`"
        ),
        Some(other) if !needs_sentinels || present == Part::Sentinels => {
            text!("use `{other}`", "请改用 `{other}`")
        }
        _ if present == Part::Standalone && (needs_sentinels || needed == Part::Sentinels) => {
            text!(
                "nothing replaces this master. `--set sentinel.sentinels=3` adds sentinels",
                "这里没有自动故障转移。用 `--set sentinel.sentinels=3` 可以添加哨兵"
            )
        }
        _ => {
            let example = if needed == Part::Cluster { "failover" } else { "sentinel-failover" };
            text!(
                "leave it out, or use another scenario, such as `{example}`",
                "请去掉它，或换一个场景，例如 `{example}`"
            )
        }
    })
}

/// Returns the keys that are allowed in the table at this path.
pub(super) fn siblings(tables: &[&str]) -> Vec<&'static str> {
    let name = match *tables {
        [] => return keys_of(TOP_LEVEL).collect(),
        [list, item] if TABLE_LISTS.contains(&list) && keys_of(list).all(|key| key != item) => list,
        [.., name] => name,
    };
    let nested = TABLES.iter().find(|table| table.name.rsplit('.').next() == Some(name));
    keys_of(nested.map_or(name, |table| table.name)).collect()
}

/// Resolves `key` to its full path in the TOML file. The key does not have to be present yet.
pub(super) fn path_of<'a>(
    key: &'a str,
    file: &Table,
    directives: Directives,
) -> Result<Vec<&'a str>, Error> {
    let deployment = if file.contains_key("replication") { "replication" } else { "cluster" };
    // Rule names contain dots, so match them before splitting the key.
    if let Some(path) = path_of_rule(key, deployment) {
        return Ok(path);
    }
    let present = Part::of(deployment == "cluster", file.contains_key("sentinel"));
    if key == SUSPECT_AFTER {
        let timeout = present.timeout().ok_or_else(|| lacks(Part::Sentinels, key, key, present))?;
        return path_of(timeout, file, directives);
    }
    let mut tables = Vec::new();
    let found = if let Some((table, _)) = key.split_once('.') {
        tables.push(deployment);
        let is_table = keys_of(table).next().is_some() || file.contains_key(table);
        is_table.then(|| key.split('.').collect())
    } else {
        if file.contains_key("sentinel") {
            tables.push("sentinel");
        }
        tables.extend([deployment, "network"]);
        path_of_plain_key(key, deployment, &tables)
    };
    if let Some(path) = found {
        return Ok(path);
    }
    let parts = [
        ("cluster", Part::Cluster),
        ("sentinel", Part::Sentinels),
        ("replication", Part::Standalone),
    ];
    for (table, part) in parts {
        if keys_of(table).any(|known| known == key) {
            return Err(lacks(part, key, key, present));
        }
    }
    match directives {
        // It may be a directive of a real server or, with a dot, a setting of one of its modules.
        Directives::Any => Ok(vec![deployment, "config", key]),
        Directives::Known => Err(unknown_setting_error(key, &known_keys(&tables))),
    }
}

/// Resolves `RULE`, `TABLE.RULE` and `TABLE.rules.RULE`.
fn path_of_rule<'a>(key: &'a str, deployment: &'a str) -> Option<Vec<&'a str>> {
    if rule(key).is_some() {
        return Some(vec![deployment, "rules", key]);
    }
    all().find_map(|rule| {
        let table = key.strip_suffix(rule.key)?.strip_suffix('.')?;
        let table = table.strip_suffix(".rules").unwrap_or(table);
        Some(table.split('.').chain(["rules", rule.key]).collect())
    })
}

/// Resolves a key without dots. `tables` are searched last, in their order.
fn path_of_plain_key<'a>(
    key: &'a str,
    deployment: &'a str,
    tables: &[&'a str],
) -> Option<Vec<&'a str>> {
    let has_key = |table: &str| keys_of(table).any(|known| known == key);
    if has_key(TOP_LEVEL) {
        return Some(vec![key]);
    }
    if key == "version" {
        // The version of the deployment applies to the sentinels too.
        return Some(vec![deployment, key]);
    }
    // These are named like the options of `new`.
    match (key, deployment) {
        ("replicas", "cluster") => return Some(vec![deployment, "replicas-per-master"]),
        ("wait", _) => return Some(vec!["client", key]),
        _ => {}
    }
    if any_directive(key).is_some() {
        return Some(vec![deployment, "config", key]);
    }
    tables.iter().find(|table| has_key(table)).map(|&table| vec![table, key])
}

/// Returns the names of settings, the most common first.
pub(super) fn known_keys(tables: &[&str]) -> Vec<String> {
    let in_tables = tables.iter().flat_map(|table| keys_of(table));
    let mut known: Vec<String> = in_tables.chain(keys_of(TOP_LEVEL)).map(String::from).collect();
    known.extend(keys_of("client").map(|key| format!("client.{key}")));
    known.extend(keys_of("data").map(|key| format!("data.{key}")));
    known.extend([SUSPECT_AFTER, FAULT].map(String::from));
    known.extend(DIRECTIVES.iter().map(|directive| directive.name.to_string()));
    known.extend(LATER.iter().map(|directive| directive.name.to_string()));
    known.extend(all().map(|rule| rule.key.to_string()));
    known
}

/// Guesses which setting `key` means. People shorten long names more often than they mistype them.
fn meant_setting<'a>(key: &str, known: &'a [String]) -> Option<&'a str> {
    let names = known.iter().map(String::as_str);
    let is_start = |name: &&str| name.strip_prefix(key).is_some_and(|s| s.starts_with('-'));
    let is_end = |name: &&str| name.strip_suffix(key).is_some_and(|s| s.ends_with(['-', '.']));
    let shortened = names.clone().find(is_start).or(names.clone().find(is_end));
    shortened.or_else(|| nearest(key, names))
}

pub(super) fn unknown_setting_error(key: &str, known: &[String]) -> Error {
    let error = error!("unknown setting `{key}`", "未知的设置 `{key}`");
    if let Some([fault, victim]) = with_victim(key, "NODE") {
        return error.with_help(text!(
            "write `--set {fault}`. To choose the node, add `--set {victim}`",
            "请写成 `--set {fault}`。要指定节点，再加上 `--set {victim}`"
        ));
    }
    error.with_help(Bilingual::new(|| match meant_setting(key, known) {
        Some(name) => did_you_mean(name),
        None => tr!(
            "a setting is a directive of redis.conf, a key of the scenario such as `masters` or \
             `client.rate`, or a version rule. With --server, it can be any directive of that program",
            "设置可以是 redis.conf 的配置项、场景中的键（如 `masters`、`client.rate`）或版本规则。\
             使用 --server 时，还可以是该程序的任何配置项"
        ),
    }))
}

/// Returns the keys allowed in `table`.
pub(super) fn keys_of(table: &str) -> impl Iterator<Item = &'static str> {
    let of = TABLES.iter().find(|t| t.name.trim_matches(['[', ']']) == table);
    of.into_iter().flat_map(|t| t.keys.iter().map(|k| k.name.as_str()))
}

pub(super) fn directive_at(path: &[&str]) -> Option<&'static Directive> {
    if let [.., "config", name] = path { any_directive(name) } else { None }
}
