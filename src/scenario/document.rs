//! Edits a scenario file. The caller changes plain tables, and the text follows them with its
//! comments and its layout.

use toml::{Table, Value};
use toml_edit::{DocumentMut, InlineTable, Item, TableLike};

use engine::base::{Dur, Error};
use support::Order as _;

/// The position of a table that follows all others.
const END_OF_FILE: isize = isize::MAX;
/// The keys that a new table begins with. The others follow in alphabetical order.
const FIRST_KEYS: [&str; 9] = ["at", "kind", "name", "late", "node", "from", "of", "what", "run"];
/// The tables of a step that are written with dotted keys.
const DOTTED_TABLES: [&str; 2] = ["do", "expect"];

pub struct Document {
    /// The values that [`Document::into_text`] writes.
    pub file: Table,
    original: Table,
    layout: DocumentMut,
}

impl Document {
    /// The error does not quote the text, which may contain a password.
    pub fn parse(text: &str) -> Result<Document, Error> {
        let file = text.parse::<Table>().map_err(|why| Error::new(why.message()))?;
        let layout = text.parse::<DocumentMut>().map_err(|why| Error::new(why.message()))?;
        Ok(Document { original: file.clone(), file, layout })
    }

    /// Sets a top-level key.
    pub fn set(&mut self, key: &str, value: impl Into<Value>) {
        self.file.insert(key.into(), value.into());
    }

    /// Returns the tables of a list such as `[[step]]`.
    pub fn tables(&mut self, list: &str) -> impl Iterator<Item = &mut Table> {
        let items = self.file.get_mut(list).and_then(Value::as_array_mut);
        items.into_iter().flatten().filter_map(Value::as_table_mut)
    }

    /// Adds a table to a list, before the first one with a later `at`, or else at the end.
    pub fn add(&mut self, list: &str, table: Table) {
        let Value::Array(items) = self.file.entry(list).or_insert(Value::Array(Vec::new())) else {
            return;
        };
        let at = time_of(&table);
        let is_later = |item: &Value| at.is_some() && item.as_table().and_then(time_of) > at;
        let index = items.iter().position(is_later).unwrap_or(items.len());
        items.insert(index, table.into());
    }

    pub fn into_text(mut self) -> String {
        for (key, value) in &self.file {
            if !self.original.contains_key(key) {
                self.layout.insert(key, with_headers(inline(value)));
            }
        }
        update_table(self.layout.as_table_mut(), &self.original, &self.file);
        self.layout.to_string()
    }
}

pub(super) fn time_of(step: &Table) -> Option<Dur> {
    Dur::parse(step.get("at")?.as_str()?).ok()
}

/// Changes an item that says `old` so that it says `new`.
fn update(item: &mut Item, old: &Value, new: &Value) {
    if old == new {
        return;
    }
    // A table without a header would vanish with its last key, and a list with its last table.
    match (old, new, item.as_table_like_mut()) {
        (Value::Table(old), Value::Table(new), Some(table)) if !new.is_empty() => {
            update_table(table, old, new);
        }
        (Value::Array(old), Value::Array(new), _) if is_list_of_tables(new) => {
            update_list(item, old, new);
        }
        _ => {
            let mut value = inline(new);
            if let Some(old) = item.as_value() {
                *value.decor_mut() = old.decor().clone();
            }
            *item = if item.is_value() { value.into() } else { with_headers(value) };
        }
    }
}

fn update_table(table: &mut dyn TableLike, old: &Table, new: &Table) {
    for (key, old_value) in old {
        match (table.get_mut(key), new.get(key)) {
            (Some(item), Some(value)) => update(item, old_value, value),
            _ => drop(table.remove(key)),
        }
    }
    for (key, value) in new {
        if !table.contains_key(key) {
            table.insert(key, inline(value).into());
        }
    }
}

fn is_list_of_tables(values: &[Value]) -> bool {
    !values.is_empty() && values.iter().all(Value::is_table)
}

fn update_list(list: &mut Item, old: &[Value], new: &[Value]) {
    if let Some(tables) = list.as_array_of_tables_mut() {
        let written = Vec::from_iter(tables.iter().cloned().map(Item::Table));
        let items = updated_items(written, old, new).into_iter();
        let mut updated = Vec::from_iter(items.filter_map(|item| item.into_table().ok()));
        // A new table goes directly before the next one, so that no table is torn apart.
        let mut position = END_OF_FILE;
        for table in updated.iter_mut().rev() {
            position = table.position().unwrap_or(position);
            table.set_position(Some(position));
        }
        *tables = updated.into_iter().collect();
    } else if let Some(values) = list.as_array_mut() {
        let written = Vec::from_iter(values.iter().cloned().map(Item::Value));
        values.clear();
        for item in updated_items(written, old, new) {
            let Item::Value(mut value) = item else { continue };
            if value.decor().prefix().is_none() {
                value.decor_mut().set_prefix("\n    ");
            }
            values.push_formatted(value);
        }
    }
}

/// Returns an item for each of the `new` tables. `written` are the items of the `old` ones.
fn updated_items(mut written: Vec<Item>, old: &[Value], new: &[Value]) -> Vec<Item> {
    let mut items = Vec::new();
    let mut next = 0;
    for table in new {
        let is_earlier_version = |other: &Value| {
            ["at", "name"].iter().all(|key| other.get(key) == table.get(key))
                && !new.contains(other)
        };
        let unchanged = old[next..].iter().position(|other| other == table);
        match unchanged.or_else(|| old[next..].iter().position(is_earlier_version)) {
            Some(offset) => {
                let index = next + offset;
                update(&mut written[index], &old[index], table);
                items.push(std::mem::take(&mut written[index]));
                next = index + 1;
            }
            None => items.push(inline(table).into()),
        }
    }
    items
}

fn inline(value: &Value) -> toml_edit::Value {
    match value {
        Value::Table(table) => {
            let mut entries = Vec::from_iter(table);
            entries.order_by_key(|(key, _)| FIRST_KEYS.iter().take_while(|it| *it != key).count());
            let mut written = InlineTable::new();
            for (key, value) in entries {
                let mut value = inline(value);
                if let Some(inner) = value.as_inline_table_mut() {
                    inner.set_dotted(DOTTED_TABLES.contains(&key.as_str()) && !inner.is_empty());
                }
                written.insert(key, value);
            }
            written.into()
        }
        Value::Array(values) => values.iter().map(inline).collect(),
        other => other.to_string().parse().expect("a value is displayed as TOML"),
    }
}

/// Writes a table as `[table]`, and a list of them as `[[table]]`.
fn with_headers(value: toml_edit::Value) -> Item {
    match Item::Value(value).into_table() {
        Ok(table) => table.into(),
        Err(item) => item.into_array_of_tables().map_or_else(|item| item, Item::from),
    }
}
