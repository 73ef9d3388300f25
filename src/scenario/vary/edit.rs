//! Sets or removes a key in the tables of a scenario file.

use toml::{Table, Value};

use super::keys::{TABLE_LISTS, keys_of};
use crate::base::{Error, error};

/// Sets the key `last` in the table at `path`, or removes it if there is no value. Returns whether
/// it was there before.
pub(super) fn set(
    table: &mut Table,
    path: &[&str],
    last: &str,
    value: Option<&Value>,
) -> Result<bool, Error> {
    let Some((first, rest)) = path.split_first() else {
        let before = match value {
            Some(value) => table.insert(last.into(), value.clone()),
            None => table.remove(last),
        };
        return Ok(before.is_some());
    };
    if let ("node", Some(name)) = (*first, rest.first()) {
        ensure_node_table(table, name);
    }
    if TABLE_LISTS.contains(first) && !table.contains_key(*first) {
        return Err(missing_list_error(first));
    }
    if value.is_none() && !table.contains_key(*first) {
        return Ok(false);
    }
    match table.entry(*first).or_insert_with(|| Value::Table(Table::new())) {
        Value::Table(inner) => set(inner, rest, last, value),
        Value::Array(items) => set_in_list(items, first, rest, last, value),
        _ => Err(error!("`{first}` is a value, not a table", "`{first}` 是一个值，不是表")),
    }
}

fn missing_list_error(list: &str) -> Error {
    error!("the scenario has no [[{list}]]", "场景中没有 [[{list}]]")
}

/// Adds a `[[node]]` table if the file has none for this node.
fn ensure_node_table(file: &mut Table, name: &str) {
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
    items: &mut Vec<Value>,
    list: &str,
    path: &[&str],
    last: &str,
    value: Option<&Value>,
) -> Result<bool, Error> {
    let find = |word: &str| {
        let named = items.iter().position(|item| item.get("name") == Some(&word.into()));
        named.or(word.parse().ok().filter(|&index| index < items.len()))
    };
    if let ([], None, Some(index)) = (path, value, find(last)) {
        items.remove(index);
        return Ok(true);
    }
    let (chosen, rest) = match path.split_first() {
        Some((word, rest)) if let Some(index) = find(word) => (index..index + 1, rest),
        Some((word, _)) if TABLE_LISTS.contains(&list) && keys_of(list).all(|key| key != *word) => {
            return Err(error!(
                "the scenario has no {list} `{word}`",
                "场景中没有 {list} `{word}`"
            ));
        }
        _ => (0..items.len(), path),
    };
    if chosen.is_empty() {
        return Err(missing_list_error(list));
    }
    let mut was_there = false;
    for item in &mut items[chosen] {
        let Value::Table(inner) = item else {
            return Err(error!("`{list}` is not a list of tables", "`{list}` 不是由表组成的列表"));
        };
        was_there |= set(inner, rest, last, value)?;
    }
    Ok(was_there)
}
