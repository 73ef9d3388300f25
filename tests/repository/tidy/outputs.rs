//! The book's page on machine-readable output. `outputs.toml` lists the outputs, and the doc
//! comments of the printed structs describe their fields. Short runs check that every field is
//! described and that every described field exists.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use syn::visit::{self, Visit};

use super::library::Library;
use super::shape::{Field, Reader};
use super::{no_mistakes, page, read};
use crate::repository::released::fields::{Fields, of_output};
use crate::repository::released::{lists::fields_of, versions_with};

#[derive(Deserialize)]
struct Outputs {
    output: Vec<Output>,
    facts: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct Output {
    name: String,
    about: String,
    runs: Vec<String>,
    parts: Vec<Vec<String>>,
    /// Other outputs whose fields may appear too. `facts` means the fields of facts.
    #[serde(default)]
    also: Vec<String>,
    /// A table, in which maps are columns.
    #[serde(default)]
    columns: bool,
}

fn outputs() -> Outputs {
    toml::from_str(&read("tests/repository/tidy/outputs.toml"))
        .unwrap_or_else(|e| panic!("outputs.toml: {e}"))
}

fn reader<'a>(library: &'a Library, all: &Outputs) -> Reader<'a> {
    Reader {
        library,
        glossary: all.facts.clone(),
        rows: Vec::new(),
        mistakes: Vec::new(),
        depth: 0,
    }
}

impl Output {
    /// Returns the fields. If a path is described twice, the later description wins.
    fn rows(&self, reader: &mut Reader<'_>) -> Vec<Field> {
        for part in &self.parts {
            match &part[..] {
                [path, name] => reader.named(name, path),
                [path, kind, meaning, rare @ ..] if rare.is_empty() || rare == ["rare"] => {
                    let rare = !rare.is_empty();
                    let row = Field {
                        path: path.clone(),
                        kind: kind.clone(),
                        meaning: meaning.clone(),
                        rare,
                    };
                    match reader.rows.iter_mut().find(|r| r.path == *path) {
                        Some(have) => *have = row,
                        None => reader.rows.push(row),
                    }
                }
                _ => reader.mistakes.push(format!("{}: what is the part {part:?}?", self.name)),
            }
        }
        std::mem::take(&mut reader.rows)
    }
}

// ---- what runs show -----------------------------------------------------------------------------

/// Whether a path matches a pattern, in which `<...>` is any name.
fn matches_pattern(pattern: &str, path: &str) -> bool {
    let Some((before, rest)) = pattern.split_once('<') else { return pattern == path };
    let (_, after) = rest.split_once('>').expect("a closed bracket");
    let Some(path) = path.strip_prefix(before) else { return false };
    let ends = path.char_indices().map(|(i, _)| i).chain([path.len()]).skip(1);
    ends.take_while(|&i| !path[..i].contains(['.', '[']))
        .any(|i| matches_pattern(after, &path[i..]))
}

/// Returns the types that a field and its elements may have. `array of string` has strings at `[]`.
fn allowed(row: &Field) -> Vec<(String, BTreeSet<&str>)> {
    let mut found = Vec::new();
    let mut path = row.path.clone();
    let mut kind = row.kind.as_str();
    loop {
        let (own, inner) =
            kind.split_once(" of ").map_or((kind, None), |(own, inner)| (own, Some(inner)));
        let kinds = own.split(" or ").map(|k| if k == "integer" { "number" } else { k });
        // In `array of string or null`, the array may be null.
        let null = kind.ends_with(" or null").then_some("null");
        found.push((path.clone(), kinds.chain(null).collect()));
        let Some(inner) = inner else { return found };
        path.push_str(if own == "array" { "[]" } else { ".<name>" });
        kind = inner;
    }
}

/// Returns fields that are missing or wrong in the description, and described fields that no output
/// has.
fn differences(rows: &[Field], seen: &Fields) -> Vec<String> {
    let described: Vec<_> = rows.iter().flat_map(allowed).collect();
    let holds_others = |path: &str| {
        rows.iter().any(|r| {
            let starts = r.path.match_indices(['.', '[']).map(|(i, _)| &r.path[..i]);
            let lists = r.path.match_indices("[]").map(|(i, _)| &r.path[..i + 2]);
            starts.chain(lists).any(|start| !start.is_empty() && matches_pattern(start, path))
        })
    };
    let mut found = Vec::new();
    for (path, kinds) in seen {
        // An exact path takes precedence over a pattern.
        let is_named = described.iter().any(|(pattern, _)| pattern == path);
        let rows = described
            .iter()
            .filter(|(p, _)| if is_named { p == path } else { matches_pattern(p, path) });
        let allowed: BTreeSet<&str> = rows.flat_map(|(_, kinds)| kinds).copied().collect();
        if kinds.is_subset(&allowed) || (kinds.contains("object") && holds_others(path)) {
            continue;
        }
        found.push(if allowed.is_empty() {
            format!("`{path}` ({kinds:?}) is not described")
        } else {
            format!("`{path}` is {kinds:?}, not {allowed:?}")
        });
    }
    let missing =
        rows.iter().filter(|r| !r.rare && !seen.keys().any(|path| matches_pattern(&r.path, path)));
    found.extend(missing.map(|r| format!("`{}` is described but appears in no output", r.path)));
    found
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn printed_fields_are_described() {
    let library = Library::read();
    let all = outputs();
    let mut reader = reader(&library, &all);
    // The latest release that has all inputs of the commands.
    let version = versions_with("recording.json").pop().expect("a version");
    let mut mistakes = Vec::new();
    for o in all.output.iter().filter(|o| !o.runs.is_empty()) {
        let mut rows = o.rows(&mut reader);
        if o.columns {
            // A map becomes one column per name.
            for row in &mut rows {
                row.kind = "column".into();
                if row.path == "metrics" {
                    row.path = "<metric>".into();
                }
            }
        }
        for name in &o.also {
            let others = match all.output.iter().find(|other| other.name == *name) {
                Some(other) => other.rows(&mut reader),
                None if name == "facts" => facts(&library, &mut reader),
                None => panic!("outputs.toml: there is no `{name}`"),
            };
            rows.extend(others.into_iter().map(|r| Field { rare: true, ..r }));
        }
        let mut seen = Fields::new();
        for run in &o.runs {
            let run =
                run.replace("FIXTURES", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures"));
            let (command, file) = run.split_once(" -> ").unwrap_or((&run, ""));
            let printed = if o.name.contains("jsonl") { "x.jsonl" } else { "x.json" };
            let name = if o.columns { "x.csv" } else { printed };
            match fields_of(&version, command, if file.is_empty() { name } else { file }) {
                Ok(fields) => {
                    for (at, kinds) in fields {
                        seen.entry(at).or_default().extend(kinds);
                    }
                }
                Err(e) => mistakes.push(format!("{run}: {e}")),
            }
        }
        mistakes.extend(differences(&rows, &seen).iter().map(|d| format!("{}: {d}", o.name)));
    }
    no_mistakes(
        "Describe these fields in the doc comments of the printed structs, or in \
         tests/repository/tidy/outputs.toml:",
        &mistakes,
    );
}

#[test]
fn finds_undescribed_fields() {
    let row =
        |path: &str, kind: &str| Field { path: path.into(), kind: kind.into(), ..Field::default() };
    let rows = [
        row("a", "integer"),
        row("b", "array"),
        row("b[].<name>.c", "string or null"),
        row("d", "array of string"),
    ];
    let of = |text: &str| differences(&rows, &of_output("x.json", text).expect("JSON"));
    let whole = r#"{"a":1,"b":[{"x":{"c":null}},{"y z":{"c":"t"}}],"d":["t"]}"#;
    assert_eq!(of(whole), Vec::<String>::new());
    for wrong in [
        whole.replace("\"a\":1", "\"a\":\"1\""),
        whole.replace("\"a\":1", "\"a\":1,\"new\":2"),
        whole.replace("\"c\":null", "\"e\":null"),
        whole.replace("[\"t\"]", "[1]"),
        whole.replace("\"a\":1,", ""),
    ] {
        assert_eq!(of(&wrong).len(), 1, "{wrong}: {:?}", of(&wrong));
    }
    assert!(
        matches_pattern("<point>.<metric>", "lab.phase: votes")
            && !matches_pattern("<a>", "b.c")
            && !matches_pattern("a", "ab")
    );
}

// ---- the page -----------------------------------------------------------------------------------

fn table(rows: &[Field]) -> String {
    let mut out = String::from("| field | type | meaning |\n| --- | --- | --- |\n");
    for r in rows {
        out.push_str(&format!(
            "| `{}` | {} | {} |\n",
            r.path,
            r.kind,
            r.meaning.replace('|', "\\|")
        ));
    }
    out
}

/// Returns the types of each field of a fact, by field name.
fn facts<'a>(library: &'a Library, reader: &mut Reader<'a>) -> Vec<Field> {
    let code = library.modules["trace::fact"].items.iter();
    let fact = code.filter_map(|i| if let syn::Item::Enum(e) = i { Some(e) } else { None });
    let mut all: BTreeMap<String, Field> = BTreeMap::new();
    for f in fact.filter(|e| e.ident == "Fact").flat_map(|e| &e.variants).flat_map(|v| &v.fields) {
        let Some(name) = f.ident.as_ref().map(ToString::to_string) else { continue };
        let Some(meaning) = reader.glossary.get(&name).cloned() else {
            reader.mistakes.push(format!(
                "tests/repository/tidy/outputs.toml: [facts] does not describe `{name}`"
            ));
            continue;
        };
        reader.field("trace::fact", &f.ty, &name, &meaning);
        let mut rows = std::mem::take(&mut reader.rows).into_iter();
        let Some(row) = rows.next() else { continue };
        for below in rows {
            all.entry(below.path.clone()).or_insert(below);
        }
        let have = all.entry(name).or_insert_with(|| row.clone());
        for kind in row.kind.split(" or ") {
            if !have.kind.split(" or ").any(|h| h == kind) {
                have.kind = format!("{} or {kind}", have.kind);
            }
        }
        if row.meaning.len() > meaning.len()
            && !have.meaning.contains(&row.meaning[meaning.len()..])
        {
            have.meaning.push_str(&row.meaning[meaning.len()..]);
        }
    }
    all.into_values().collect()
}

/// The string literals of each `Definition { .. }` in a file, except for those in macros.
#[derive(Default)]
struct Definitions {
    all: Vec<Vec<String>>,
    literals: Vec<String>,
}

impl Visit<'_> for Definitions {
    fn visit_expr_struct(&mut self, definition: &syn::ExprStruct) {
        self.literals.clear();
        visit::visit_expr_struct(self, definition);
        self.all.push(self.literals.clone());
    }

    fn visit_lit_str(&mut self, literal: &syn::LitStr) {
        self.literals.push(literal.value());
    }
}

fn metrics() -> String {
    let source = syn::parse_file(&read("src/lab/metric/definitions.rs")).expect("Rust");
    let mut definitions = Definitions::default();
    definitions.visit_file(&source);
    let mut text = String::from(
        "\n## Metrics\n\nThe metrics of a trial of `lab`, except for scenarios that repeat a \
         recording. Times are in milliseconds. If the\ndeployment has not recovered, times that \
         could still change have no value.\n\n`first_failover`, `longest_gap`, `failed`, \
         `no_recovery` and `data_wiped` are only names for `--metric`. JSON and CSV have `slots_served` or `new_master`,\nthe gap \
         of each client, and `ok` instead. `--metric` also accepts `lost_writes` and \
         `failovers`.\n\n| metric | meaning |\n| --- | --- |\n",
    );
    for definition in definitions.all {
        let [name, meaning, _] = &definition[..] else { panic!("{definition:?}") };
        text.push_str(&format!("| `{name}` | {meaning} |\n"));
    }
    text
}

#[test]
fn the_page_of_outputs_is_up_to_date() {
    let library = Library::read();
    let all = outputs();
    let mut reader = reader(&library, &all);
    let mut text = String::from(
        "<!-- Generated from the printed structs and tests/repository/tidy/outputs.toml by \
         tests/repository/tidy/outputs.rs. Do not edit. -->\n# Output formats\n\nThe fields of \
         JSON, JSON lines and CSV. `rows[].n` is the field `n` of each element of `rows`. Names \
         in `<>` are\nplaceholders. New versions may add fields, but never remove them or change \
         their type.\n[Upgrade from an earlier release](upgrading.md) lists the fields whose \
         meaning has changed.\n",
    );
    for o in &all.output {
        text.push_str(&format!(
            "\n## {}\n\n{}\n\n{}",
            o.name,
            o.about,
            table(&o.rows(&mut reader))
        ));
    }
    text.push_str(
        "\n## Fields of facts\n\nThe list of [facts](facts.md) shows which fact has which fields. \
         Nodes are host names, or 40 hex digits if no host\nhas the id. Null means no node. \
         Durations are in microseconds unless the name ends in another unit.\n\n",
    );
    text.push_str(&table(&facts(&library, &mut reader)));
    text.push_str(&metrics());
    no_mistakes("Machine-readable output:", &reader.mistakes);
    page("book/src/reference/outputs.md", &text);
}
