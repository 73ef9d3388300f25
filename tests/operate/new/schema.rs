//! The JSON schema of scenario files.

use std::path::Path;

use serde_json::Value;

use super::run_with;
use super::scenarios::{all_files, text_of};

/// Validates against the part of JSON Schema that the program uses. Other keywords are a panic.
struct Validator(Value);

impl Validator {
    fn new() -> Validator {
        Validator(serde_json::from_str(&run_with(&[], "scenarios --schema").out).expect("JSON"))
    }

    fn accepts(&self, scenario: &str) -> bool {
        let value: toml::Table = scenario.parse().expect("TOML");
        self.is_valid(&self.0, &serde_json::to_value(value).expect("JSON"))
    }

    fn is_valid(&self, schema: &Value, value: &Value) -> bool {
        let keywords = schema.as_object().expect("a schema");
        keywords.iter().all(|(keyword, rule)| self.holds(schema, keyword, rule, value))
    }

    fn holds(&self, schema: &Value, keyword: &str, rule: &Value, value: &Value) -> bool {
        let mut listed = rule.as_array().into_iter().flatten();
        let mut entries = value.as_object().into_iter().flatten();
        match keyword {
            "$schema" | "title" | "description" | "definitions" | "x-taplo" => true,
            "$ref" => {
                let target = rule.as_str().and_then(|path| self.0.pointer(&path[1..]));
                self.is_valid(target.expect("a definition"), value)
            }
            "type" => match rule.as_str().expect("a name") {
                "object" => value.is_object(),
                "array" => value.is_array(),
                "string" => value.is_string(),
                "integer" => value.is_i64(),
                "boolean" => value.is_boolean(),
                other => panic!("the type {other}"),
            },
            "enum" => listed.any(|word| word == value),
            "anyOf" => listed.any(|schema| self.is_valid(schema, value)),
            "allOf" => listed.all(|schema| self.is_valid(schema, value)),
            "items" => value.as_array().into_iter().flatten().all(|item| self.is_valid(rule, item)),
            "required" => listed.all(|key| value.get(key.as_str().expect("a key")).is_some()),
            "properties" => entries
                .all(|(key, value)| rule.get(key).is_none_or(|own| self.is_valid(own, value))),
            "additionalProperties" => entries.all(|(key, value)| {
                schema["properties"].get(key).is_some()
                    || *rule != false && self.is_valid(rule, value)
            }),
            "minProperties" => Some(entries.count() as u64) >= rule.as_u64(),
            "maxProperties" => Some(entries.count() as u64) <= rule.as_u64(),
            other => panic!("the keyword {other}"),
        }
    }
}

#[test]
fn accepts_every_built_in_scenario() {
    let validator = Validator::new();
    let mut rejected = all_files();
    assert!(rejected.len() > 100);
    rejected.retain(|path| !validator.accepts(&text_of(path)));
    assert!(rejected.is_empty(), "{rejected:?}");
}

#[test]
fn rejects_the_mistakes_that_the_parser_rejects() {
    let right = r#"
title = "t"
breaks = ["views-converge"]
[cluster]
masters = 3
form = "nodes.conf"
version = "redis-7.2.3"
config = { cluster-node-timeout = "5s", appendonly = true, slave-priority = 1 }
rules = { "election.delay" = "scaled" }
[network]
preset = "multi-az"
[[client]]
kind = "app"
library = "jedis"
wait = { replicas = 1 }
[[step]]
after = { what = "promoted", delay = "1s" }
do = { kill = ["n2"] }
"#;
    let validator = Validator::new();
    let verdicts = |text: &str| {
        [validator.accepts(text), slotscope::scenario::parse("t", text, Path::new("")).is_ok()]
    };
    assert_eq!(verdicts(right), [true, true]);
    for (old, new) in [
        ("masters", "mastres"),
        ("= 3", "= \"3\""),
        ("nodes.conf", "nodes"),
        ("node-timeout", "timeout"),
        ("election.delay", "election.dealy"),
        ("multi-az", "multi"),
        ("views-converge", "views"),
        ("\"app\"", "\"ap\""),
        ("jedis", "jedi"),
        ("promoted", "promotd"),
        ("{ replicas = 1 }", "{}"),
        ("kill", "kil"),
        ("kill", "stop = \"n1\", kill"),
    ] {
        assert_eq!(verdicts(&right.replace(old, new)), [false, false], "{new}");
    }
}

#[test]
fn describes_keys_without_links_to_the_book() {
    let Validator(schema) = Validator::new();
    let key = &schema["definitions"]["cluster"]["properties"]["config"]["description"];
    assert!(key.as_str().is_some_and(|text| text.contains("see the directives.")), "{key}");
    assert!(!schema.to_string().contains(".md)"));
}
