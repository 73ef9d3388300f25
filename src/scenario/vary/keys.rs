//! Finds where the key of a setting belongs in a scenario file.

use toml::Table;

use crate::base::{Error, error, tr};
use crate::params::{DIRECTIVES, Directive, LATER, did_you_mean, directive, later, nearest};
use crate::redis::rules::{Rule, all, rule};
use crate::scenario::Directives;
use crate::scenario::schema::{File, TABLES};

/// The name of the table with the keys that come first in a file.
pub(super) const TOP_LEVEL: &str = File::TABLE.name;
pub(super) const TABLE_LISTS: &[&str] = &["client", "node", "step"];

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
        return if known {
            Ok(parts)
        } else if directives == Directives::Any {
            // The settings of modules have a dot.
            Ok(vec![deployment, "config", key])
        } else {
            Err(unknown_setting_error(key, &known_keys(&[deployment])))
        };
    };
    if keys_of(TOP_LEVEL).any(|key| key == one) {
        return Ok(parts);
    }
    if one == "version" {
        // Set `version` on the deployment, since it applies to the sentinels too.
        return Ok(vec![deployment, one]);
    }
    if find_directive(one).is_some() {
        return Ok(vec![deployment, "config", one]);
    }
    let tables = ["sentinel", deployment, "network"].into_iter();
    let tables: Vec<&str> = tables.filter(|t| *t != "sentinel" || file.contains_key(*t)).collect();
    if let Some(table) = tables.iter().find(|t| keys_of(t).any(|k| k == one)) {
        return Ok(vec![*table, one]);
    }
    if directives == Directives::Any {
        return Ok(vec![deployment, "config", one]);
    }
    Err(unknown_setting_error(key, &known_keys(&tables)))
}

/// Returns the names of settings, the most common first.
fn known_keys(tables: &[&str]) -> Vec<String> {
    let in_tables = tables.iter().flat_map(|table| keys_of(table));
    let mut known: Vec<String> = in_tables.chain(keys_of(TOP_LEVEL)).map(String::from).collect();
    known.extend(keys_of("client").map(|key| format!("client.{key}")));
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
    let help = match meant_setting(key, known) {
        Some(name) => did_you_mean(name),
        None => tr!(
            "a setting is a directive of redis.conf, a key of the scenario such as `masters` or \
             `client.rate`, or a version rule. With --server, it can be any directive of that program",
            "设置可以是 redis.conf 的配置项、场景中的键（如 `masters`、`client.rate`）或版本规则。\
             使用 --server 时，还可以是该程序的任何配置项"
        ),
    };
    error!("unknown setting `{key}`", "未知的设置 `{key}`").with_help(help)
}

/// Returns the keys allowed in `table`.
pub(super) fn keys_of(table: &str) -> impl Iterator<Item = &'static str> {
    let of = TABLES.iter().find(|t| t.name.trim_matches(['[', ']']) == table);
    of.into_iter().flat_map(|t| t.keys.iter().map(|k| k.name.as_str()))
}

pub(super) fn find_directive(name: &str) -> Option<&'static Directive> {
    directive(name).or_else(|| later(name).map(|later| &**later))
}

pub(super) fn directive_at(path: &[&str]) -> Option<&'static Directive> {
    if let [.., "config", name] = path { find_directive(name) } else { None }
}
