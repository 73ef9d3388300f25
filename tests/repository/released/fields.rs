//! The fields of JSON and CSV output, by path, with their types.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

/// Maps a path such as `failovers[].metrics.won` to the types seen there.
pub type Fields = BTreeMap<String, BTreeSet<&'static str>>;

/// Returns the JSON type of a value.
fn kind(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}

/// Collects the fields of an output. The file extension gives its format: `.json`, `.jsonl` or
/// `.csv`.
pub fn of_output(name: &str, text: &str) -> Result<Fields, String> {
    let mut found = Fields::new();
    let read = |text: &str| serde_json::from_str::<Value>(text).map_err(|e| format!("{name}: {e}"));
    match name.rsplit_once('.') {
        Some((_, "json")) => collect_fields(&read(text)?, &mut found),
        Some((_, "jsonl")) => {
            for line in text.lines() {
                collect_fields(&read(line)?, &mut found);
            }
        }
        Some((_, "csv")) => {
            let mut table = csv::Reader::from_reader(text.as_bytes());
            for column in table.headers().map_err(|e| format!("{name}: {e}"))? {
                found.insert(column.into(), BTreeSet::from(["column"]));
            }
        }
        _ => return Err(format!("{name}: is neither .json nor .jsonl nor .csv")),
    }
    if found.is_empty() { Err(format!("{name}: is empty")) } else { Ok(found) }
}

fn collect_fields(value: &Value, found: &mut Fields) {
    visit(value, "", &mut |path, value| {
        found.entry(path.into()).or_default().insert(kind(value));
    });
}

/// Shows each value inside the one `at` a path to `see`, with its own path.
pub fn visit(value: &Value, at: &str, see: &mut impl FnMut(&str, &Value)) {
    if !at.is_empty() {
        see(at, value);
    }
    match value {
        Value::Object(map) => {
            let dot = if at.is_empty() { "" } else { "." };
            for (key, value) in map {
                visit(value, &format!("{at}{dot}{key}"), see);
            }
        }
        Value::Array(list) => {
            for value in list {
                visit(value, &format!("{at}[]"), see);
            }
        }
        _ => {}
    }
}

#[test]
fn fields_have_paths_and_types() {
    let text = "{\"a\":[{\"b\":1},{\"b\":null}],\"c.d\":{\"e\":\"x\"}}\n{\"f\":true}\n";
    let found = of_output("x.jsonl", text).expect("two lines of JSON");
    let seen: Vec<String> = found
        .iter()
        .map(|(at, k)| format!("{at} {}", Vec::from_iter(k.iter().copied()).join("|")))
        .collect();
    let expected =
        ["a array", "a[] object", "a[].b null|number", "c.d object", "c.d.e string", "f boolean"];
    assert_eq!(seen, expected);
    let columns = of_output("x.csv", "trial,\"phase, first\"\n1,2\n").expect("a table");
    assert!(columns.keys().eq(["phase, first", "trial"]));
    assert!(of_output("x.json", "{").is_err() && of_output("x.jsonl", "").is_err());
}
