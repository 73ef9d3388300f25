//! Overrides scenario keys for `--set` and `--sweep`.
//!
//! A key is `seed`, `end` or `title`, a redis.conf directive (which goes into `config` in
//! `[cluster]` or `[replication]`), a key of `[sentinel]`, `[cluster]`, `[replication]` or
//! `[network]`, a version rule, or a dotted path such as `client.rate`. In a list of tables, the
//! next path segment selects one table by `name` or index; if it is omitted, all of them are
//! changed. A path such as `node.n4.version` works even if the scenario has no `[[node]]` table for
//! n4.

use std::{path::Path, str::FromStr};

use toml::{Table, Value};

use super::{Scenario, parse, schema::TABLES};
use crate::params::{DIRECTIVES, directive, later, nearest};
use crate::redis::rules::{Rule, all, rule};

/// A key with its new value, written as `KEY=VALUE` on the command line.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Setting {
    pub key: String,
    pub value: String,
}

impl FromStr for Setting {
    type Err = String;

    fn from_str(text: &str) -> Result<Setting, String> {
        match text.split_once('=') {
            Some((key, value)) if !key.trim().is_empty() => {
                Ok(Setting { key: key.trim().into(), value: value.trim().into() })
            }
            _ => Err(format!(
                "`{text}` is not KEY=VALUE; write for example cluster-node-timeout=5000"
            )),
        }
    }
}

impl std::fmt::Display for Setting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}

/// Parses a scenario with `settings` applied. `name` and `dir` are as in [`parse`].
///
/// # Errors
/// Returns a message if a setting or the resulting scenario is invalid.
pub fn vary(name: &str, text: &str, dir: &Path, settings: &[Setting]) -> Result<Scenario, String> {
    if settings.is_empty() {
        return parse(name, text, dir).map_err(|d| d.to_string());
    }
    let shown: Vec<String> = settings.iter().map(Setting::to_string).collect();
    let changed = varied_text(name, text, settings)?;
    parse(name, &changed, dir).map_err(|d| format!("with {}:\n{d}", shown.join(" ")))
}

/// Returns the text of a scenario with `settings` applied.
///
/// # Errors
/// Returns a message if a setting is invalid.
pub fn varied_text(name: &str, text: &str, settings: &[Setting]) -> Result<String, String> {
    let mut file: Table = text.parse().map_err(|e| match parse(name, text, Path::new("")) {
        Err(diagnostics) => diagnostics.to_string(),
        Ok(_) => format!("{name}: {e}"),
    })?;
    for s in settings {
        let mut path = path_of(&s.key, &file).map_err(|why| format!("--set {s}: {why}"))?;
        let last = path.pop().ok_or_else(|| format!("`{s}` has no key"))?;
        set(&mut file, &path, last, &value_of(&s.value))
            .map_err(|why| format!("--set {s}: {why}"))?;
    }
    toml::to_string(&file).map_err(|e| format!("{name}: {e}"))
}

/// Checks that a deployment has the key, without reading its scenario.
pub(super) fn check_key(key: &str, is_standalone: bool, has_sentinels: bool) -> Result<(), String> {
    let mut file = Table::new();
    if is_standalone {
        file.insert("replication".into(), Table::new().into());
    }
    if has_sentinels {
        file.insert("sentinel".into(), Table::new().into());
    }
    path_of(key, &file).map(drop)
}

// ---- helpers ----

const TOP: &[&str] = &["seed", "end", "title"];
const LISTS: &[&str] = &["client", "node", "step"];

/// Resolves `key` to its full path in the TOML file. The key does not have to be present yet.
fn path_of<'a>(key: &'a str, file: &Table) -> Result<Vec<&'a str>, String> {
    let deployment = if file.contains_key("replication") { "replication" } else { "cluster" };
    if rule(key).is_some() {
        return Ok(vec![deployment, "rules", key]);
    }
    // Rule names contain dots, so match them before splitting the key.
    let of_table = |rule: &Rule| Some((key.strip_suffix(rule.key)?.strip_suffix('.')?, rule.key));
    if let Some((table, rule)) = all().find_map(of_table) {
        let table = table.strip_suffix(".rules").unwrap_or(table);
        return Ok(table.split('.').chain(["rules", rule]).collect());
    }
    let parts: Vec<&str> = key.split('.').collect();
    let [one] = parts[..] else {
        let known = keys_of(parts[0]).next().is_some() || file.contains_key(parts[0]);
        return if known { Ok(parts) } else { Err(unknown_rule(key)) };
    };
    if TOP.contains(&one) {
        return Ok(parts);
    }
    if one == "version" {
        // Set `version` on the deployment, since it applies to the sentinels too.
        return Ok(vec![deployment, one]);
    }
    if directive(one).is_some() || later(one).is_some() {
        return Ok(vec![deployment, "config", one]);
    }
    let tables = ["sentinel", deployment, "network"].into_iter();
    let tables: Vec<&str> = tables.filter(|t| *t != "sentinel" || file.contains_key(*t)).collect();
    if let Some(table) = tables.iter().find(|t| keys_of(t).any(|k| k == one)) {
        return Ok(vec![*table, one]);
    }
    let known = tables.iter().flat_map(|t| keys_of(t)).chain(DIRECTIVES.iter().map(|d| d.name));
    let help = nearest(one, known).map_or_else(String::new, |n| format!("; did you mean `{n}`?"));
    Err(format!("`{one}` is neither a key of the scenario nor a directive of redis.conf{help}"))
}

/// Returns the error for a dotted key that does not start with a table name.
fn unknown_rule(key: &str) -> String {
    let near = nearest(key, all().map(|rule| rule.key));
    let help = near.map_or_else(String::new, |near| format!("; did you mean `{near}`?"));
    format!("`{key}` is neither a rule of versions nor in a table of the scenario{help}")
}

/// Returns the keys allowed in `table`.
fn keys_of(table: &str) -> impl Iterator<Item = &'static str> {
    let of = TABLES.iter().find(|t| t.name.trim_matches(['[', ']']) == table);
    of.into_iter().flat_map(|t| t.keys.iter().map(|k| k.name.as_str()))
}

/// Converts a string to an integer or boolean if possible.
fn value_of(text: &str) -> Value {
    match (text.parse::<i64>(), text) {
        (Ok(n), _) => Value::Integer(n),
        (_, "true") => Value::Boolean(true),
        (_, "false") => Value::Boolean(false),
        _ => Value::String(text.into()),
    }
}

fn set(table: &mut Table, path: &[&str], last: &str, value: &Value) -> Result<(), String> {
    let Some((first, rest)) = path.split_first() else {
        table.insert(last.into(), value.clone());
        return Ok(());
    };
    if let ("node", Some(name)) = (*first, rest.first()) {
        describe(table, name);
    }
    if LISTS.contains(first) && !table.contains_key(*first) {
        return Err(format!("the scenario has no [[{first}]]"));
    }
    match table.entry(*first).or_insert_with(|| Value::Table(Table::new())) {
        Value::Table(inner) => set(inner, rest, last, value),
        Value::Array(items) => set_in_list(items, first, rest, last, value),
        _ => Err(format!("`{first}` is a value, not a table")),
    }
}

/// Adds a `[[node]]` table if the file has none for this node.
fn describe(file: &mut Table, name: &str) {
    let nodes = file.entry("node").or_insert_with(|| Value::Array(Vec::new()));
    let Value::Array(nodes) = nodes else { return };
    let known = name.parse::<usize>().is_ok()
        || keys_of("node").any(|key| key == name)
        || nodes.iter().any(|node| node.get("name").and_then(Value::as_str) == Some(name));
    if !known {
        nodes.push(Value::Table(Table::from_iter([(
            "name".to_string(),
            Value::String(name.into()),
        )])));
    }
}

fn set_in_list(
    items: &mut [Value],
    list: &str,
    path: &[&str],
    last: &str,
    value: &Value,
) -> Result<(), String> {
    let named = |item: &Value, i: usize, word: &str| {
        item.get("name").and_then(Value::as_str) == Some(word) || word.parse() == Ok(i)
    };
    let one =
        path.first().filter(|word| items.iter().enumerate().any(|(i, item)| named(item, i, word)));
    let rest = if one.is_some() { &path[1..] } else { path };
    let mut done = false;
    for (i, item) in items.iter_mut().enumerate() {
        if one.is_some_and(|word| !named(item, i, word)) {
            continue;
        }
        let Value::Table(inner) = item else {
            return Err(format!("`{list}` is not a list of tables"));
        };
        set(inner, rest, last, value)?;
        done = true;
    }
    if done { Ok(()) } else { Err(format!("the scenario has no [[{list}]]")) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::rules::{Rules, Version};

    const TEXT: &str = r#"
title = "x"
[cluster]
masters = 3
[[client]]
kind = "cluster-writer"
name = "a"
rate = 10
[[client]]
kind = "cluster-writer"
name = "b"
rate = 10
"#;

    fn varied(settings: &[&str]) -> Result<Scenario, String> {
        let settings: Vec<Setting> = settings.iter().map(|s| s.parse().unwrap()).collect();
        vary("x.toml", TEXT, Path::new(""), &settings)
    }

    #[test]
    fn sets_directives_and_keys_in_tables_and_lists() {
        let s =
            varied(&["cluster-node-timeout=3000", "masters=4", "loss=1%", "replicas-per-master=2"])
                .unwrap();
        assert_eq!(s.plan.nodes.len(), 12);
        assert!(s.plan.nodes.iter().all(|n| n.conf.cluster_node_timeout == 3000));
        assert_eq!(s.plan.network.loss_ppm, 10_000);
        let clients = |setting| format!("{:?}", varied(&[setting]).unwrap().plan.clients);
        assert_eq!(clients("client.keys=777").matches("777").count(), 2);
        assert_eq!(clients("client.b.keys=777").matches("777").count(), 1);
        assert_eq!(clients("client.b.keys=777"), clients("client.1.keys=777"));
    }

    #[test]
    fn sets_versions_and_rules() {
        let rules = |settings: &[&str]| varied(settings).unwrap().plan.nodes[5].rules.clone();
        assert_eq!(*rules(&["version=valkey-9.1"]), Rules::of(Version::VALKEY_91));
        let one = rules(&["vote.once-per-2nt=no", "version=redis-7.4"]);
        assert_eq!(
            (one.version, one.cluster.vote_once_per_two_timeouts),
            (Version::REDIS_74, false)
        );
        assert!(varied(&["version=valkey-9"]).unwrap_err().contains("did you mean `valkey-9.0`?"));
        assert!(varied(&["election.delay=soon"]).unwrap_err().contains("takes `fixed`, `scaled`"));
    }

    #[test]
    fn sets_versions_and_rules_of_individual_nodes() {
        let nodes =
            varied(&["node.n4.version=valkey-9.1", "node.n5.vote.once-per-2nt=no"]).unwrap().plan;
        let seen = |i: usize| {
            (nodes.nodes[i].rules.version, nodes.nodes[i].rules.cluster.vote_once_per_two_timeouts)
        };
        assert_eq!(seen(3), (Version::VALKEY_91, false));
        assert_eq!([seen(4), seen(5)], [(Version::REDIS_70, false), (Version::REDIS_70, true)]);
        assert!(varied(&["node.n9.version=valkey-9.1"]).unwrap_err().contains("no node `n9`"));
    }

    #[test]
    fn finds_keys_of_sentinels_without_a_table_name() {
        let text = "title = \"x\"\nend = \"5s\"\n[replication]\nreplicas = 1\n[sentinel]\n";
        let set = |s: &str| vary("x.toml", text, Path::new(""), &[s.parse().unwrap()]).unwrap();
        let watched = |s: &Scenario| s.plan.nodes[2].sentinel.as_ref().unwrap().masters[0].clone();
        assert_eq!(watched(&set("down-after-milliseconds=777")).down_after_ms, 777);
        assert_eq!(watched(&set("quorum=3")).quorum, 3);
        assert_eq!(set("replicas=4").plan.nodes.len(), 8);
        assert_eq!(
            set("repl-diskless-sync-delay=1").plan.nodes[0].conf.repl_diskless_sync_delay,
            1
        );
    }

    #[test]
    fn explains_errors() {
        for (bad, says) in [
            ("masters=0", "masters=0"),
            ("cluster-node-timeout=never", "cluster-node-timeout"),
            ("masterz=3", "did you mean `masters`?"),
            ("cluster-node-timeuot=5", "did you mean `cluster-node-timeout`?"),
            ("election.dealy=scaled", "did you mean `election.delay`?"),
            ("versoin=valkey-9.1", "did you mean `version`?"),
            ("title.x=1", "not a table"),
            ("step.0.at=1s", "no [[step]]"),
        ] {
            let e = varied(&[bad]).unwrap_err();
            assert!(e.contains(says), "{bad}: {e}");
        }
        assert!("masters".parse::<Setting>().is_err());
        assert!("=3".parse::<Setting>().is_err());
    }
}
