//! Which module of a crate may import which. The order is that of the table in the map of the code.

use std::collections::BTreeSet;

use proc_macro2::{TokenStream, TokenTree};

use super::{files_ending, no_mistakes, read, root};
use crate::support::files;

const MAP: &str = "book/src/internals/map.md";
/// Rust exports a macro at the root of its crate, and some roots import the crate of hash slots.
const AT_THE_ROOT: [&str; 2] = ["id_type", "slot"];
/// The roots of the crates, their build scripts, and the crates without an order.
const OTHERS: [&str; 7] = [
    "/build.rs",
    "/lib.rs",
    "src/engine/real_server/library/",
    "src/internal.rs",
    "src/main.rs",
    "src/packages/",
    "src/slot/",
];

/// The names that lead from `src` to a module or an item.
type Names = Vec<String>;

/// Returns the first column of the map's table of modules, such as `learn/tui`.
fn table() -> Vec<String> {
    let map = read(MAP);
    let (_, table) = map.split_once("\n## Modules\n").expect("the map has a table of modules");
    let rows = table.lines().filter_map(|line| line.strip_prefix("| `")?.split_once('`'));
    rows.map(|(module, _)| module.to_string()).collect()
}

/// Returns the module of a file or folder.
fn module_of(path: &str) -> Names {
    let path = path.trim_start_matches("src/");
    let path = path.trim_end_matches(".rs").trim_end_matches("/mod");
    path.split('/').map(String::from).collect()
}

/// A path in the code, and its line.
type Mention = (usize, Names);

/// Collects every path that starts with `crate` or `super`, in the code of `module`.
fn collect_mentions(code: TokenStream, module: &[String], found: &mut Vec<Mention>) {
    let tokens: Vec<TokenTree> = code.into_iter().collect();
    for (i, token) in tokens.iter().enumerate() {
        let before = &tokens[..i];
        match token {
            TokenTree::Ident(word) if word == "crate" || word == "super" => {
                let continues_path = matches!(before, [.., a, b] if are_colons(a, b));
                let is_visibility = tokens.len() == 1;
                if !continues_path && !is_visibility {
                    collect_paths(&tokens[i..], module.to_vec(), found);
                }
            }
            TokenTree::Group(group) => {
                let mut inside = module.to_vec();
                if let [.., TokenTree::Ident(keyword), name] = before
                    && keyword == "mod"
                {
                    inside.push(name.to_string());
                }
                collect_mentions(group.stream(), &inside, found);
            }
            _ => {}
        }
    }
}

fn are_colons(a: &TokenTree, b: &TokenTree) -> bool {
    [a, b].iter().all(|token| matches!(token, TokenTree::Punct(p) if p.as_char() == ':'))
}

/// Follows the path at the start of `tokens` from `names`, and each of its branches in braces.
fn collect_paths(tokens: &[TokenTree], mut names: Names, found: &mut Vec<Mention>) {
    let Some((first, rest)) = tokens.split_first() else { return };
    match first {
        TokenTree::Group(group) => {
            let all: Vec<TokenTree> = group.stream().into_iter().collect();
            for path in all.split(|t| matches!(t, TokenTree::Punct(p) if p.as_char() == ',')) {
                collect_paths(path, names.clone(), found);
            }
            return;
        }
        TokenTree::Ident(word) if word == "crate" => {
            // The crate of `cli` begins at `src`, and each other one at its folder.
            names.truncate(if names[0] == "cli" { 0 } else { 1 });
        }
        TokenTree::Ident(word) if word == "super" => drop(names.pop()),
        TokenTree::Ident(word) if word != "self" => names.push(word.to_string()),
        _ => {}
    }
    match rest {
        [a, b, rest @ ..] if are_colons(a, b) => collect_paths(rest, names, found),
        _ => found.push((first.span().start().line, names)),
    }
}

fn mentions(path: &str, code: &str) -> Vec<Mention> {
    let mut found = Vec::new();
    let tokens = code.parse().unwrap_or_else(|e| panic!("{path}: {e}"));
    collect_mentions(tokens, &module_of(path), &mut found);
    found
}

/// Returns the row that a path leads to.
fn row_of(names: &[String], rows: &[Names]) -> Option<usize> {
    rows.iter().rposition(|row| names.starts_with(row))
}

/// Returns the rule that forbids the module in row `from` to use a path.
fn broken_rule(from: usize, path: &[String], rows: &[Names]) -> Option<&'static str> {
    if path.iter().take(2).any(|name| AT_THE_ROOT.contains(&name.as_str())) {
        return None;
    }
    match row_of(path, rows) {
        None => Some("use a path that begins with a module"),
        Some(to) if to > from => Some("it comes later in the table"),
        Some(_) => None,
    }
}

fn forbidden_imports(path: &str, code: &str, table: &[String]) -> Vec<String> {
    if OTHERS.iter().any(|other| path.contains(other)) {
        return Vec::new();
    }
    let rows = Vec::from_iter(table.iter().map(|row| module_of(row)));
    let Some(from) = row_of(&module_of(path), &rows) else {
        return vec![format!("{path}: its module is not in the table")];
    };
    let mut mistakes = Vec::new();
    for (line, names) in mentions(path, code) {
        if let Some(rule) = broken_rule(from, &names, &rows) {
            mistakes.push(format!("{path}:{line}: imports {}: {rule}", names.join("::")));
        }
    }
    mistakes
}

#[test]
fn modules_import_only_what_the_map_allows() {
    let table = table();
    let mut mistakes = Vec::new();
    for path in files_ending("src", ".rs") {
        mistakes.extend(forbidden_imports(&path, &read(&path), &table));
    }
    no_mistakes(&format!("These imports break the rules in {MAP}:"), &mistakes);
}

#[test]
fn subcommands_do_not_import_from_each_other() {
    let program = slotscope::internal::command();
    let names = program.get_subcommands().map(|command| command.get_name().replace('-', "_"));
    let subcommands = BTreeSet::from_iter(names);
    let subcommand_of = |names: &[String]| match names {
        [cli, name, ..] if cli == "cli" => subcommands.get(name),
        _ => None,
    };
    let mut mistakes = Vec::new();
    for path in files_ending("src/cli", ".rs") {
        let Some(own) = subcommand_of(&module_of(&path)) else { continue };
        for (line, names) in mentions(&path, &read(&path)) {
            if let Some(other) = subcommand_of(&names).filter(|&other| other != own) {
                mistakes.push(format!("{path}:{line}: {own} imports {other}"));
            }
        }
    }
    no_mistakes("Put what subcommands share into a file beside src/cli/output.rs:", &mistakes);
}

#[test]
fn finds_every_kind_of_import() {
    let table = table();
    for (path, code) in [
        ("src/learn/player/mod.rs", "use crate::tui::Model;"),
        ("src/learn/player/mod.rs", "use crate::Model;"),
        ("src/learn/player/mod.rs", "use crate::{player, tui::{Model}};"),
        ("src/learn/player/mod.rs", "use crate::tui::{self as other};"),
        ("src/learn/player/mod.rs", "use super::tui::*;"),
        ("src/learn/player/mod.rs", "use super::*;"),
        ("src/learn/player/mod.rs", "use crate as root;"),
        ("src/learn/player/mod.rs", "mod tests { use super::super::tui; }"),
        ("src/learn/player/ink.rs", "use super::super::tui;"),
        ("src/learn/player/ink.rs", "fn f() { assert!(crate::tui::ok::<u8>()); }"),
        ("src/learn/player/ink.rs", "struct S { model: crate::tui::Model }"),
        ("src/engine/resp/mod.rs", "use super::world::World;"),
        ("src/attic/mod.rs", ""),
        ("src/learn/attic.rs", ""),
    ] {
        assert_eq!(forbidden_imports(path, code, &table).len(), 1, "{path}: {code}");
    }
    for (path, code) in [
        ("src/learn/player/mod.rs", "mod tests { use super::tui; }"),
        ("src/learn/player/ink.rs", "pub(super) use super::tui::Rate;"),
        ("src/learn/player/ink.rs", "// use crate::tui;\nfn f() -> &str { \"crate::tui\" }"),
        ("src/learn/tui/mod.rs", "use super::player::stage;"),
        ("src/lab/grid.rs", "use crate::{Lab, stats};"),
        ("src/cli/mod.rs", "use crate::cli::output;"),
        ("src/packages/share/main.rs", "use crate::cli;"),
    ] {
        assert_eq!(forbidden_imports(path, code, &table), [""; 0], "{path}: {code}");
    }
}

#[test]
fn the_paths_in_the_map_and_the_guide_to_changes_exist() {
    let mut paths = table();
    for page in [MAP, "book/src/internals/changing.md"] {
        let text = read(page).replace("```", "");
        let quoted = text.split('`').skip(1).step_by(2);
        let is_path = |word: &&str| word.contains('/') && !word.contains(' ');
        paths.extend(quoted.filter(is_path).map(String::from));
    }
    for start in ["", "src", "src/engine"] {
        let start = root().join(start);
        paths.retain(|path| !start.join(path).exists());
        paths.retain(|module| !start.join(format!("{module}.rs")).exists());
    }
    no_mistakes("The book names these files and modules, which don't exist:", &paths);
}

#[test]
fn the_crates_have_about_the_sizes_in_the_map() {
    let mut mistakes = Vec::new();
    for row in files::table(MAP, "crate") {
        let name = row[0].trim_matches(['*', '`']);
        let stated: usize = row[1].replace(',', "").parse().expect("a number of lines");
        let paths = files_ending(&format!("src/{name}"), ".rs");
        let lines: usize = paths.iter().map(|path| read(path).lines().count()).sum();
        if lines.abs_diff(stated) > stated / 5 {
            mistakes.push(format!("{name} has {lines} lines, not {stated}"));
        }
    }
    no_mistakes(&format!("Update the table of crates in {MAP}:"), &mistakes);
}

#[test]
fn the_engine_and_the_analysis_enable_the_determinism_lint() {
    const LINT: &str = "[deny(clippy::disallowed_types, clippy::disallowed_methods)]";
    for name in ["slot", "engine", "support", "analysis"] {
        let root = format!("src/{name}/lib.rs");
        assert!(read(&root).contains(&format!("#!{LINT}")), "{root} needs #!{LINT}");
    }
}
