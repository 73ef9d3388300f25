//! The book's page on machine-readable output. `outputs.toml` lists the outputs, and the doc
//! comments of the printed structs describe their fields. Short runs check that every field is
//! described and that every described field exists.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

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
                    match reader.rows.iter_mut().find(|row| row.path == *path) {
                        Some(have) => *have = row,
                        None => reader.rows.push(row),
                    }
                }
                _ => reader.mistakes.push(format!("{}: what is the part {part:?}?", self.name)),
            }
        }
        std::mem::take(&mut reader.rows)
    }

    /// Returns the fields as a run prints them, including those of the outputs in `also`.
    fn possible_fields(&self, all: &Outputs, reader: &mut Reader<'_>) -> Vec<Field> {
        let mut rows = self.rows(reader);
        if self.columns {
            // A map becomes one column per name.
            for row in &mut rows {
                row.kind = "column".into();
                if row.path == "metrics" {
                    row.path = "<metric>".into();
                }
            }
        }
        for name in &self.also {
            let others = match all.output.iter().find(|other| other.name == *name) {
                Some(other) => other.rows(reader),
                None if name == "facts" => facts(reader),
                None => panic!("outputs.toml: there is no `{name}`"),
            };
            rows.extend(others.into_iter().map(|row| Field { rare: true, ..row }));
        }
        rows
    }

    /// Runs the commands in the folder of a release, and returns the fields that they print.
    fn printed_fields(&self, release: &Path) -> Fields {
        // The ending of the name selects the parser.
        let stdout = if self.columns {
            "x.csv"
        } else if self.name.contains("jsonl") {
            "x.jsonl"
        } else {
            "x.json"
        };
        let mut printed = Fields::new();
        for run in &self.runs {
            let run =
                run.replace("FIXTURES", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures"));
            let (command, file) = run.split_once(" -> ").unwrap_or((&run, stdout));
            let fields = fields_of(release, command, file).unwrap_or_else(|e| panic!("{run}: {e}"));
            for (path, kinds) in fields {
                printed.entry(path).or_default().extend(kinds);
            }
        }
        printed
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

/// Whether a field is nested in the object at this path.
fn is_inside(field: &Field, path: &str) -> bool {
    let parents = field.path.match_indices(['.', '[']).map(|(at, _)| &field.path[..at]);
    let elements = field.path.match_indices("[]").map(|(at, _)| &field.path[..at + "[]".len()]);
    parents.chain(elements).any(|outer| !outer.is_empty() && matches_pattern(outer, path))
}

/// Returns fields that are missing or wrong in the description, and described fields that no output
/// has.
fn differences(rows: &[Field], seen: &Fields) -> Vec<String> {
    let described: Vec<_> = rows.iter().flat_map(allowed).collect();
    let mut found = Vec::new();
    for (path, kinds) in seen {
        // An exact path takes precedence over a pattern.
        let is_named = described.iter().any(|(pattern, _)| pattern == path);
        let mut allowed = BTreeSet::new();
        for (pattern, kinds) in &described {
            if pattern == path || (!is_named && matches_pattern(pattern, path)) {
                allowed.extend(kinds.iter().copied());
            }
        }
        let has_described_fields =
            kinds.contains("object") && rows.iter().any(|row| is_inside(row, path));
        if kinds.is_subset(&allowed) || has_described_fields {
            continue;
        }
        found.push(if allowed.is_empty() {
            format!("`{path}` ({kinds:?}) is not described")
        } else {
            format!("`{path}` is {kinds:?}, not {allowed:?}")
        });
    }
    let missing = rows
        .iter()
        .filter(|row| !row.rare && !seen.keys().any(|path| matches_pattern(&row.path, path)));
    found
        .extend(missing.map(|row| format!("`{}` is described but appears in no output", row.path)));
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
    for output in all.output.iter().filter(|output| !output.runs.is_empty()) {
        let described = output.possible_fields(&all, &mut reader);
        let printed = output.printed_fields(&version);
        for difference in differences(&described, &printed) {
            mistakes.push(format!("{}: {difference}", output.name));
        }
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
        whole.replace(r#""a":1"#, r#""a":"1""#),
        whole.replace(r#""a":1"#, r#""a":1,"new":2"#),
        whole.replace(r#""c":null"#, r#""e":null"#),
        whole.replace(r#"["t"]"#, "[1]"),
        whole.replace(r#""a":1,"#, ""),
    ] {
        assert_eq!(of(&wrong).len(), 1, "{wrong}: {:?}", of(&wrong));
    }
}

#[test]
fn a_placeholder_matches_one_name() {
    assert!(matches_pattern("<point>.<metric>", "lab.phase: votes"));
    assert!(!matches_pattern("<a>", "b.c"));
    assert!(!matches_pattern("a", "ab"));
}

// ---- the page -----------------------------------------------------------------------------------

const INTRODUCTION: &str = "\
<!-- Generated from the printed structs and tests/repository/tidy/outputs.toml by \
tests/repository/tidy/outputs.rs. Do not edit. -->
# Output formats

The fields of JSON, JSON lines and CSV. `rows[].n` is the field `n` of each element of `rows`. \
Names in `<>` are
placeholders. New versions may add fields, but never remove them or change their type.
[Upgrade from an earlier release](upgrading.md) lists the fields whose meaning has changed.
";

const FACTS_INTRODUCTION: &str = "
## Fields of facts

The list of [facts](facts.md) shows which fact has which fields. Nodes are host names, or 40 hex \
digits if no host
has the id. Null means no node. Durations are in microseconds unless the name ends in another unit.

";

const METRICS_INTRODUCTION: &str = "
## Metrics

The metrics of a trial of `lab`, except for scenarios that repeat a recording. Times are in \
milliseconds. If the
deployment has not recovered, times that could still change have no value.

`first_failover`, `longest_gap`, `failed`, `no_recovery` and `data_wiped` are only names for \
`--metric`. JSON and CSV have `slots_served` or `new_master`,
the gap of each client, and `ok` instead. `--metric` also accepts `lost_writes` and `failovers`.

| metric | meaning |
| --- | --- |
";

fn table(rows: &[Field]) -> String {
    let mut out = String::from("| field | type | meaning |\n| --- | --- | --- |\n");
    for Field { path, kind, meaning, .. } in rows {
        out += &format!("| `{path}` | {kind} | {} |\n", meaning.replace('|', "\\|"));
    }
    out
}

/// Returns the types of each field of a fact, by field name.
fn facts(reader: &mut Reader<'_>) -> Vec<Field> {
    let Some((_, syn::Item::Enum(fact))) =
        reader.library.find_type("trace::fact", &["Fact".into()])
    else {
        panic!("trace::fact has no enum Fact")
    };
    let mut all: BTreeMap<String, Field> = BTreeMap::new();
    for field in fact.variants.iter().flat_map(|variant| &variant.fields) {
        let Some(name) = field.ident.as_ref().map(ToString::to_string) else { continue };
        let Some(meaning) = reader.glossary.get(&name).cloned() else {
            reader.mistakes.push(format!(
                "tests/repository/tidy/outputs.toml: [facts] does not describe `{name}`"
            ));
            continue;
        };
        reader.field("trace::fact", &field.ty, &name, &meaning);
        let mut rows = std::mem::take(&mut reader.rows).into_iter();
        let Some(row) = rows.next() else { continue };
        for below in rows {
            all.entry(below.path.clone()).or_insert(below);
        }
        let have = all.entry(name).or_insert_with(|| row.clone());
        for kind in row.kind.split(" or ") {
            if !have.kind.split(" or ").any(|known| known == kind) {
                have.kind = format!("{} or {kind}", have.kind);
            }
        }
        // The variants of an enum follow the description.
        if let Some(variants) = row.meaning.get(meaning.len()..)
            && !have.meaning.contains(variants)
        {
            have.meaning.push_str(variants);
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
    let mut text = String::from(METRICS_INTRODUCTION);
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
    let mut text = String::from(INTRODUCTION);
    for output in &all.output {
        let fields = table(&output.rows(&mut reader));
        text += &format!("\n## {}\n\n{}\n\n{fields}", output.name, output.about);
    }
    text.push_str(FACTS_INTRODUCTION);
    text.push_str(&table(&facts(&mut reader)));
    text.push_str(&metrics());
    no_mistakes("Machine-readable output:", &reader.mistakes);
    page("book/src/reference/outputs.md", &text);
}
