//! The layer rule: a module imports only from modules above it in the table in `src/lib.rs`.

use std::collections::BTreeSet;

use proc_macro2::{TokenStream, TokenTree};

use super::{files_ending, no_mistakes, read};

/// One row of the layer table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Layer {
    pub layer: String,
    pub module: String,
    pub what: String,
}

/// Reads the table from the doc comment of `src/lib.rs`.
pub fn table() -> Vec<Layer> {
    let rows = read("src/lib.rs");
    let rows = rows.lines().filter_map(|line| {
        let cells: Vec<&str> = line.strip_prefix("//! | L")?.split('|').map(str::trim).collect();
        let module = cells[1].trim_matches(['[', ']', '`']).to_string();
        Some(Layer { layer: format!("L{}", cells[0]), module, what: cells[2].to_string() })
    });
    rows.collect()
}

/// Returns the path of a file below the root of the engine, or else below `src`.
fn inside_crate(path: &str) -> &str {
    path.trim_start_matches("src/").trim_start_matches("engine/")
}

/// Returns the top-level module of a file. `None` for `lib.rs`, `main.rs`, lists of names and the
/// crates that belong to no layer.
fn module_of(path: &str) -> Option<&str> {
    let inside = inside_crate(path);
    if ["build.rs", "deprecated.rs", "exports/", "packages/", "real_server/library/"]
        .iter()
        .any(|other| inside.starts_with(other))
    {
        return None;
    }

    match inside.split_once('/') {
        Some((folder, _)) => Some(folder),
        None => inside.strip_suffix(".rs").filter(|name| *name != "lib" && *name != "main"),
    }
}

/// Returns the module depth of a file: 1 for `src/a.rs` and `src/a/mod.rs`, 2 for `src/a/b.rs`.
fn depth_of(path: &str) -> usize {
    let parts = inside_crate(path).split('/').count();
    if path.ends_with("/mod.rs") { parts - 1 } else { parts }
}

/// A reference to another top-level module: line and name.
type Mention = (usize, String);

/// Collects every `crate::name`, `crate::{a, b::c}`, and every `super` that reaches the crate root.
/// `depth` is the module depth of the code.
fn collect_mentions(code: TokenStream, depth: usize, found: &mut Vec<Mention>) {
    let tokens: Vec<TokenTree> = code.into_iter().collect();
    let word = |i: usize| match tokens.get(i) {
        Some(TokenTree::Ident(word)) => Some(word.to_string()),
        _ => None,
    };
    let colons = |i: usize| {
        let is = |i| matches!(tokens.get(i), Some(TokenTree::Punct(p)) if p.as_char() == ':');
        is(i) && is(i + 1)
    };
    let mut i = 0;
    while i < tokens.len() {
        let mut inside = depth;
        match word(i).as_deref() {
            Some("crate") if colons(i + 1) => {
                collect_first_names(&tokens[i + 3..], found);
                i += 2;
            }
            Some("super") if i < 2 || !colons(i - 2) => {
                let mut chain = 1;
                while colons(i + 1) && word(i + 3).as_deref() == Some("super") {
                    chain += 1;
                    i += 3;
                }
                if chain >= depth && colons(i + 1) {
                    collect_first_names(&tokens[i + 3..], found);
                }
            }
            Some("mod") if matches!(tokens.get(i + 2), Some(TokenTree::Group(_))) => {
                i += 2;
                inside += 1;
            }
            _ => {}
        }
        if let Some(TokenTree::Group(group)) = tokens.get(i) {
            collect_mentions(group.stream(), inside, found);
        }
        i += 1;
    }
}

/// Collects the first name of a path, or of each path in a group.
fn collect_first_names(tokens: &[TokenTree], found: &mut Vec<Mention>) {
    match tokens.first() {
        Some(TokenTree::Ident(name)) => {
            found.push((name.span().start().line, name.to_string()));
        }
        Some(TokenTree::Group(group)) => {
            let all: Vec<TokenTree> = group.stream().into_iter().collect();
            let paths = all.split(|t| matches!(t, TokenTree::Punct(p) if p.as_char() == ','));
            for path in paths {
                collect_first_names(path, found);
            }
        }
        _ => {}
    }
}

/// Returns the imports of a file that point to a lower layer.
fn forbidden_imports(path: &str, code: &str, table: &[Layer]) -> Vec<String> {
    let Some(from) = module_of(path) else { return Vec::new() };
    let Some(at) = table.iter().position(|row| row.module == from) else {
        return vec![format!("{path}: module `{from}` is not in the table of src/lib.rs")];
    };
    let mut found = Vec::new();
    collect_mentions(
        code.parse().unwrap_or_else(|e| panic!("{path}: {e}")),
        depth_of(path),
        &mut found,
    );
    // An old path may lead to a later module of the same layer, to which its item has moved.
    let has_old_paths = path.ends_with("/deprecated.rs");
    let mut mistakes = Vec::new();
    for (line, name) in found {
        let Some(to) = table[at + 1..].iter().find(|row| row.module == name) else { continue };
        if has_old_paths && to.layer == table[at].layer {
            continue;
        }
        mistakes.push(format!(
            "{path}:{line}: {from} ({}) imports {name} ({}), below it",
            table[at].layer, to.layer
        ));
    }
    mistakes
}

#[test]
#[ignore = "slow: .ci/run long"]
fn modules_import_only_from_modules_above_them() {
    let table = table();
    let mut mistakes = Vec::new();
    for path in files_ending("src", ".rs") {
        mistakes.extend(forbidden_imports(&path, &read(&path), &table));
    }
    no_mistakes("Imports must point up in the table of src/lib.rs.", &mistakes);
}

#[test]
fn subcommands_do_not_import_from_each_other() {
    let program = slotscope::cli::command();
    let subcommands = BTreeSet::from_iter(program.get_subcommands().map(module_name));
    let mut mistakes = Vec::new();
    for path in files_ending("src/cli", ".rs") {
        // Treats `cli` as the root of a crate, so that its modules are the top-level ones.
        let inside = path.replace("src/cli/", "src/");
        let Some(own) = module_of(&inside).filter(|own| subcommands.contains(*own)) else {
            continue;
        };
        let code = read(&path).replace("crate::", "library::").replace("library::cli::", "crate::");
        let mut mentions = Vec::new();
        collect_mentions(code.parse().expect("Rust"), depth_of(&inside), &mut mentions);
        for (line, other) in mentions {
            if other != own && subcommands.contains(&other) {
                mistakes.push(format!("{path}:{line}: {own} imports {other}"));
            }
        }
    }
    no_mistakes("Put what subcommands share into a file beside src/cli/output.rs:", &mistakes);
}

fn module_name(subcommand: &clap::Command) -> String {
    subcommand.get_name().replace('-', "_")
}

#[test]
fn finds_every_kind_of_import() {
    let row = |layer: &str, module: &str| Layer {
        layer: layer.into(),
        module: module.into(),
        what: String::new(),
    };
    let table = [row("L0", "base"), row("L1", "slot"), row("L1", "resp"), row("L3", "world")];
    let down = |path: &str, code: &str| forbidden_imports(path, code, &table).len();
    assert_eq!(down("src/slot/mod.rs", "use crate::base::Dur;"), 0);
    assert_eq!(down("src/slot/mod.rs", "use crate::world::World;"), 1);
    assert_eq!(down("src/slot/mod.rs", "use crate::{base::Dur, world::{World, host}};"), 1);
    assert_eq!(down("src/slot/tag.rs", "fn f() { let x = crate::world::new(); }"), 1);
    assert_eq!(down("src/slot/tag.rs", "fn f() { assert!(crate::world::ok()); }"), 1);
    assert_eq!(down("src/slot/mod.rs", "use super::world::World;"), 1);
    assert_eq!(down("src/slot/tag.rs", "use super::world::World;"), 0, "a module of its own");
    assert_eq!(down("src/slot/tag.rs", "use super::super::world::World;"), 1);
    assert_eq!(
        down("src/slot/mod.rs", "mod tests { use super::world; }"),
        0,
        "a module of its own"
    );
    assert_eq!(down("src/slot/mod.rs", "mod tests { use super::super::world::World; }"), 1);
    assert_eq!(
        down(
            "src/slot/tag.rs",
            "// use crate::world::World;\nfn f() -> &str { \"crate::world::x\" }"
        ),
        0
    );
    assert_eq!(down("src/world/mod.rs", "use crate::{base, slot};"), 0);
    assert_eq!(down("src/engine/resp/mod.rs", "use super::world::World;"), 1);
    assert_eq!(down("src/attic/mod.rs", ""), 1, "not in the table");
    assert_eq!(down("src/lib.rs", "pub mod anything;"), 0);
    assert_eq!(down("src/packages/share/main.rs", ""), 0, "a package of its own");
    assert_eq!(down("src/slot/mod.rs", "use crate::resp::Value;"), 1);
    assert_eq!(down("src/slot/deprecated.rs", "pub use crate::resp::Value;"), 0, "its own layer");
    assert_eq!(down("src/slot/deprecated.rs", "pub use crate::world::World;"), 1);
}

fn declared_module(line: &str) -> Option<&str> {
    line.trim_start_matches("pub ").strip_prefix("mod ")?.strip_suffix(';')
}

#[test]
fn the_layer_table_has_every_module_in_order() {
    let table = table();
    let roots = read("src/lib.rs") + &read("src/engine/lib.rs");
    let mut declared: Vec<&str> = roots.lines().filter_map(declared_module).collect();
    declared.retain(|module| !["deprecated", "exports"].contains(module));
    declared.push("slot");
    let mut listed: Vec<&str> = table.iter().map(|row| row.module.as_str()).collect();
    assert!(table.is_sorted_by_key(|row| &row.layer), "the table goes from L0 to L6");
    listed.sort_unstable();
    let mut sorted = declared.clone();
    sorted.sort_unstable();
    assert_eq!(listed, sorted, "the table of src/lib.rs and its modules");
}

#[test]
fn layers_up_to_l4_enable_the_determinism_lint() {
    const LINT: &str = "[deny(clippy::disallowed_types, clippy::disallowed_methods)]";
    for root in ["src/slot/lib.rs", "src/engine/lib.rs"] {
        assert!(read(root).contains(&format!("#!{LINT}")), "{root} needs #!{LINT}");
    }
    let mut layers = table();
    layers.retain(|row| row.layer.as_str() <= "L4");
    let lib = read("src/lib.rs");
    let mut mistakes = Vec::new();
    for (above, line) in lib.lines().zip(lib.lines().skip(1)) {
        let needs_lint = layers.iter().any(|row| declared_module(line) == Some(&row.module));
        if needs_lint && above != format!("#{LINT}") {
            mistakes.push(line.to_string());
        }
    }
    no_mistakes(&format!("These modules of src/lib.rs need #{LINT}:"), &mistakes);
}
