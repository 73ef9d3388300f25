//! Generates a JSON schema of scenario files, with which editors complete and check keys.

use serde_json::{Map, Value, json};

use super::lower::CLIENT_KINDS;
use super::schema::{File, TABLES};
use super::table::{Key, REQUIRED, Shape, Table};
use engine::check::{happening::HAPPENINGS, invariant::INVARIANTS};
use engine::params::{self, Directive, Kind};
use engine::redis::access::{RENAME_COMMAND, USER};
use engine::redis::rules::{self, Version};
use engine::redis::tools::clients::{LibraryRules, sentinel::Preset};
use engine::world::net::NetModel;

/// Returns the schema, in draft 7 of JSON Schema.
pub fn json_schema() -> Value {
    let mut definitions = Map::new();
    for table in TABLES.iter().filter(|table| table.name != File::TABLE.name) {
        definitions.insert(id(table.name), object(&[table]));
    }
    definitions.insert("config".into(), directives());
    definitions.insert("rules".into(), rules());
    let mut schema = object(&[&File::TABLE]);
    schema["$schema"] = json!("http://json-schema.org/draft-07/schema#");
    schema["title"] = json!("Slotscope scenario");
    schema["description"] = json!("A deployment, what happens to it, and what is expected.");
    schema["definitions"] = definitions.into();
    schema
}

/// Returns the name of a table's definition.
fn id(table: &str) -> String {
    table.trim_matches(['[', ']']).into()
}

/// Refers to a definition. Draft 7 would ignore a description directly beside `$ref`.
fn reference(id: &str) -> Value {
    json!({ "allOf": [{ "$ref": format!("#/definitions/{id}") }] })
}

fn closed_object(properties: Map<String, Value>) -> Value {
    json!({ "type": "object", "properties": properties, "additionalProperties": false })
}

/// Describes a table that has the keys of all of these.
fn object(tables: &[&Table]) -> Value {
    let mut properties = Map::new();
    let mut required = Vec::new();
    for table in tables {
        for key in table.keys {
            properties.insert(key.name.as_str().into(), property(table, key));
            if key.default == REQUIRED {
                required.push(key.name.as_str());
            }
        }
    }
    let mut object = closed_object(properties);
    if !required.is_empty() {
        object["required"] = json!(required);
    }
    if !tables[0].doc.is_empty() {
        object["description"] = json!(without_links(tables[0].doc));
    }
    if tables[0].takes_one_key {
        object["minProperties"] = json!(1);
        object["maxProperties"] = json!(1);
    }
    object
}

fn property(table: &Table, key: &Key) -> Value {
    let mut property = known_values(table, key).unwrap_or_else(|| of_shape(&key.shape));
    let mut description = format!("{}\n\nValue: {}.", without_links(key.doc), key.value_type);
    if !key.default.is_empty() && key.default != REQUIRED {
        description += &format!(" Default: {}.", key.default);
    }
    property["description"] = json!(description);
    property
}

fn of_shape(shape: &Shape) -> Value {
    let table = |name: &&str| TABLES.iter().find(|table| table.name == *name);
    match shape {
        Shape::Text => json!({ "type": "string" }),
        Shape::Integer => json!({ "type": "integer" }),
        Shape::Boolean => json!({ "type": "boolean" }),
        Shape::Words(words) => json!({ "enum": words }),
        Shape::List(item) => json!({ "type": "array", "items": of_shape(item) }),
        Shape::Named(value) => json!({ "type": "object", "additionalProperties": of_shape(value) }),
        Shape::Table(name) => reference(&id(name)),
        Shape::Joined(names) => object(&names.iter().filter_map(table).collect::<Vec<_>>()),
        Shape::Either(shapes) => {
            json!({ "anyOf": shapes.iter().map(of_shape).collect::<Vec<_>>() })
        }
    }
}

/// Describes the keys whose values are looked up in a table of the simulator.
fn known_values(table: &Table, key: &Key) -> Option<Value> {
    Some(match (table.name, key.name.as_str()) {
        (_, name @ ("config" | "rules")) => reference(name),
        (_, "what") => described_enum(HAPPENINGS.iter().map(|event| (event.name, event.doc))),
        // Patch releases are valid too.
        (_, "version") => suggested_enum(Version::ALL.map(Version::name), &key.shape),
        ("top", "breaks") => {
            let items = described_enum(INVARIANTS.iter().map(|rule| (rule.name, rule.doc)));
            json!({ "type": "array", "items": items })
        }
        ("[network]", "preset") => json!({ "enum": NetModel::PRESETS.map(|model| model.preset) }),
        ("[[client]]", "kind") => json!({ "enum": CLIENT_KINDS }),
        ("[[client]]", "library") => libraries(),
        _ => return None,
    })
}

fn libraries() -> Value {
    let mut all =
        Vec::from_iter(LibraryRules::by_name().into_iter().map(|(name, rules)| (name, rules.doc)));
    for (name, preset) in Preset::ASKING {
        if !all.iter().any(|(known, _)| *known == name) {
            let (_source, doc) = preset.doc();
            all.push((name, doc));
        }
    }
    described_enum(all.into_iter())
}

/// Allows these words. Taplo shows their descriptions.
fn described_enum<'a>(words: impl Iterator<Item = (&'a str, &'a str)>) -> Value {
    let (words, docs): (Vec<&str>, Vec<&str>) = words.unzip();
    json!({ "enum": words, "x-taplo": { "docs": { "enumValues": docs } } })
}

/// Offers these words, and allows any value of the shape.
fn suggested_enum(words: impl serde::Serialize, shape: &Shape) -> Value {
    json!({ "anyOf": [{ "enum": words }, of_shape(shape)] })
}

fn directives() -> Value {
    let mut properties = Map::new();
    for (name, directive) in params::all_names() {
        let mut property = match directive.kind {
            Kind::YesNo => suggested_enum(["yes", "no"], &Shape::SETTING),
            Kind::Choice { names, .. } => suggested_enum(names, &Shape::SETTING),
            _ => of_shape(&Shape::SETTING),
        };
        let Directive { doc, default, .. } = directive;
        let takes = directive.kind.describe();
        let mut description = format!("{doc}\n\nValue: {takes}. Default: \"{default}\".");
        if params::ignored_setting(name, default).is_some() {
            description += " It has no effect in the simulator.";
        }
        property["description"] = json!(description.trim_start());
        properties.insert(name.into(), property);
    }
    for name in [RENAME_COMMAND, USER] {
        let mut property = of_shape(&Shape::Text);
        property["description"] =
            json!(format!("The arguments of `{name}`, with one line of text for each use."));
        properties.insert(name.into(), property);
    }
    closed_object(properties)
}

fn rules() -> Value {
    let mut properties = Map::new();
    for rule in rules::all() {
        let mut property = of_shape(&Shape::SETTING);
        property["description"] =
            json!(format!("{}\n\nValue: {}.", rule.doc, rule.allowed_values()));
        properties.insert(rule.key.into(), property);
    }
    closed_object(properties)
}

/// Reduces the Markdown links in a text to their words, because they lead to pages of the book.
fn without_links(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("](") {
        let (head, words) = before.rsplit_once('[').unwrap_or((before, ""));
        out += head;
        out += words;
        rest = after.split_once(')').map_or("", |(_, rest)| rest);
    }
    out + rest
}
