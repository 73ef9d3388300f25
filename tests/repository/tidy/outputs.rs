//! Generates the book's page on machine-readable output.

use syn::visit::{self, Visit};

use super::library::Library;
use super::output_list::{facts, outputs, reader};
use super::shape::Field;
use super::{no_mistakes, page, read};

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
