//! Sets or removes a key in the tables of a scenario file.

use toml::{Table, Value};

use super::keys::{TABLE_LISTS, keys_of};
use engine::base::{Dur, Error, error};

/// A change to one key.
#[derive(Clone, Copy)]
pub struct KeyEdit<'a> {
    pub key: &'a str,
    /// `None` removes the key.
    pub value: Option<&'a Value>,
}

/// Applies an edit to the table at `path`. Returns whether the key was there before.
pub fn set(table: &mut Table, path: &[&str], edit: KeyEdit<'_>) -> Result<bool, Error> {
    let Some((first, rest)) = path.split_first() else {
        let before = match edit.value {
            Some(value) => table.insert(edit.key.into(), value.clone()),
            None => table.remove(edit.key),
        };
        return Ok(before.is_some());
    };
    if let ("node", Some(name)) = (*first, rest.first()) {
        ensure_node_table(table, name);
    }
    if TABLE_LISTS.contains(first) && !table.contains_key(*first) {
        return Err(missing_list_error(first));
    }
    if edit.value.is_none() && !table.contains_key(*first) {
        return Ok(false);
    }
    match table.entry(*first).or_insert_with(|| Value::Table(Table::new())) {
        Value::Table(inner) => set(inner, rest, edit),
        Value::Array(items) => set_in_list(items, first, rest, edit),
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
    let is_index_or_key = name.parse::<usize>().is_ok() || keys_of("node").any(|key| key == name);
    if !is_index_or_key && !nodes.iter().any(|node| has_name(node, name)) {
        let mut node = Table::new();
        node.insert("name".into(), name.into());
        nodes.push(node.into());
    }
}

/// Applies an edit to the item that `path` begins with or, if it names none, to all items.
fn set_in_list(
    items: &mut Vec<Value>,
    list: &str,
    path: &[&str],
    edit: KeyEdit<'_>,
) -> Result<bool, Error> {
    let removes_item = path.is_empty() && edit.value.is_none();
    if removes_item && let Some(index) = find_item(items, edit.key) {
        items.remove(index);
        return Ok(true);
    }
    let is_next_index = path.is_empty() && edit.key.parse() == Ok(items.len());
    if is_next_index && let Some(item @ Value::Table(_)) = edit.value {
        // Steps have to be in the order of their times.
        let at = |item: &Value| Dur::parse(item.get("at")?.as_str()?).ok();
        let later = items.iter().position(|other| at(item).is_some() && at(other) > at(item));
        items.insert(later.unwrap_or(items.len()), item.clone());
        return Ok(false);
    }
    let (chosen, rest) = match path.split_first() {
        Some((word, rest)) if let Some(index) = find_item(items, word) => (index..index + 1, rest),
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
        was_there |= set(inner, rest, edit)?;
    }
    Ok(was_there)
}

/// Finds an item by its `name`, or else by its index.
fn find_item(items: &[Value], word: &str) -> Option<usize> {
    let named = items.iter().position(|item| has_name(item, word));
    named.or(word.parse().ok().filter(|&index| index < items.len()))
}

fn has_name(item: &Value, name: &str) -> bool {
    item.get("name").and_then(Value::as_str) == Some(name)
}
