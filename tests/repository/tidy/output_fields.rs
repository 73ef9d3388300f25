//! Short runs check that every printed field is described and that every described field exists.

use std::collections::BTreeSet;
use std::path::Path;

use super::library::Library;
use super::no_mistakes;
use super::output_list::{Output, outputs, reader};
use super::shape::Field;
use crate::repository::released::fields::{Fields, of_output};
use crate::repository::released::{lists::fields_of, versions_with};

/// Runs the commands in the folder of a release, and returns the fields that they print.
fn printed_fields(output: &Output, release: &Path) -> Fields {
    // The ending of the name selects the parser.
    let stdout = if output.columns {
        "x.csv"
    } else if output.name.contains("jsonl") {
        "x.jsonl"
    } else {
        "x.json"
    };
    let mut printed = Fields::new();
    for run in &output.runs {
        let run = run.replace("FIXTURES", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures"));
        let (command, file) = run.split_once(" -> ").unwrap_or((&run, stdout));
        let fields = fields_of(release, command, file).unwrap_or_else(|e| panic!("{run}: {e}"));
        for (path, kinds) in fields {
            printed.entry(path).or_default().extend(kinds);
        }
    }
    printed
}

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
        let printed = printed_fields(output, &version);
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
