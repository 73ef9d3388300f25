//! Resolves names in the library's source: which items are public, and which type a path refers to.

use std::collections::BTreeMap;

use super::{read, root};

/// Ends the search for a name among glob imports that form a cycle.
const MAX_STEPS: u8 = 32;

/// The crates below `cli`, by the names of their folders in `src`.
const CRATES: [&str; 10] = [
    "analysis", "engine", "keys", "lab", "learn", "operate", "scenario", "slot", "support",
    "verify",
];

/// The items of a module, without tests.
pub struct Module {
    pub file: String,
    pub items: Vec<syn::Item>,
    /// Positions in `items`, by name.
    names: BTreeMap<String, usize>,
    pub imports: Vec<Import>,
}

/// An import: `use a::b as c` has the name `c` and the path `a::b`. Globs are named `*`.
pub struct Import {
    name: String,
    pub path: Vec<String>,
}

/// All modules by path. The root of `slotscope` has an empty path, and that of another crate its
/// name.
pub struct Library {
    pub modules: BTreeMap<String, Module>,
}

/// What a path refers to.
#[derive(Clone, Copy)]
pub enum Meaning<'a> {
    Module(&'a str),
    /// An item and the path of its module.
    Item(&'a str, &'a syn::Item),
}

/// Returns `a::b`, or `b` at the root.
pub fn join(module: &str, name: &str) -> String {
    if module.is_empty() { name.to_string() } else { format!("{module}::{name}") }
}

/// Whether an item exists only in tests.
fn is_test_only(attributes: &[syn::Attribute]) -> bool {
    has_attribute(attributes, "cfg", "test")
}

fn has_attribute(attributes: &[syn::Attribute], name: &str, argument: &str) -> bool {
    let mut named = attributes.iter().filter(|a| a.path().is_ident(name));
    named.any(|a| a.parse_args::<syn::Path>().is_ok_and(|path| path.is_ident(argument)))
}

/// Returns the attributes, visibility and name of a named item.
pub fn head(item: &syn::Item) -> Option<(&[syn::Attribute], &syn::Visibility, String)> {
    Some(match item {
        syn::Item::Const(i) => (&i.attrs, &i.vis, i.ident.to_string()),
        syn::Item::Enum(i) => (&i.attrs, &i.vis, i.ident.to_string()),
        syn::Item::Fn(i) => (&i.attrs, &i.vis, i.sig.ident.to_string()),
        syn::Item::Mod(i) => (&i.attrs, &i.vis, i.ident.to_string()),
        syn::Item::Static(i) => (&i.attrs, &i.vis, i.ident.to_string()),
        syn::Item::Struct(i) => (&i.attrs, &i.vis, i.ident.to_string()),
        syn::Item::Trait(i) => (&i.attrs, &i.vis, i.ident.to_string()),
        syn::Item::Type(i) => (&i.attrs, &i.vis, i.ident.to_string()),
        _ => return None,
    })
}

pub fn name_of(item: &syn::Item) -> Option<String> {
    head(item).map(|(.., name)| name)
}

/// Returns the path of the crate that a module is in.
fn crate_of(module: &str) -> &'static str {
    CRATES.into_iter().find(|name| module.split("::").next() == Some(name)).unwrap_or("")
}

fn imports(tree: &syn::UseTree, path: &[String], found: &mut Vec<Import>) {
    let with = |name: &syn::Ident| [path, &[name.to_string()]].concat();
    let (name, path) = match tree {
        syn::UseTree::Path(prefix) => {
            imports(&prefix.tree, &with(&prefix.ident), found);
            return;
        }
        syn::UseTree::Group(group) => {
            for tree in &group.items {
                imports(tree, path, found);
            }
            return;
        }
        syn::UseTree::Glob(_) => ("*".to_string(), path.to_vec()),
        syn::UseTree::Rename(renamed) => (renamed.rename.to_string(), with(&renamed.ident)),
        syn::UseTree::Name(leaf) if leaf.ident == "self" => {
            (path.last().cloned().unwrap_or_default(), path.to_vec())
        }
        syn::UseTree::Name(leaf) => (leaf.ident.to_string(), with(&leaf.ident)),
    };
    found.push(Import { name, path });
}

/// Returns the names in a path.
pub fn segments(path: &syn::Path) -> Vec<String> {
    path.segments.iter().map(|s| s.ident.to_string()).collect()
}

/// Returns the names in a path such as `base::Dur`.
pub fn split_path(path: &str) -> Vec<String> {
    path.split("::").map(str::to_string).collect()
}

impl Module {
    /// Adds items. If several have the same name, paths lead to the first one.
    pub fn extend(&mut self, items: Vec<syn::Item>) {
        for item in items {
            if let Some((.., name)) = head(&item) {
                self.names.entry(name).or_insert(self.items.len());
            }
            self.items.push(item);
        }
    }
}

impl Library {
    pub fn read() -> Library {
        let mut library = Library { modules: BTreeMap::new() };
        for name in CRATES {
            let file = format!("src/{name}/lib.rs");
            let code = syn::parse_file(&read(&file)).expect("Rust");
            library.add(name, &file, &format!("src/{name}"), code.items);
        }
        library.add("", "src/lib.rs", "src", syn::parse_file("mod cli;").expect("Rust").items);
        library
    }

    /// Parses a library that is a single file.
    pub fn parse(code: &str) -> Library {
        let mut library = Library { modules: BTreeMap::new() };
        library.add("", "", "", syn::parse_file(code).expect("Rust").items);
        library
    }

    /// Adds the module in `FOLDER.rs` or `FOLDER/mod.rs`.
    fn add_file(&mut self, path: &str, folder: &str) {
        let flat = format!("{folder}.rs");
        let file = if root().join(&flat).is_file() { flat } else { format!("{folder}/mod.rs") };
        let code = syn::parse_file(&read(&file)).unwrap_or_else(|e| panic!("{file}: {e}"));
        self.add(path, &file, folder, code.items);
    }

    /// Adds a module and its submodules, whose files are in `folder`.
    fn add(&mut self, path: &str, file: &str, folder: &str, items: Vec<syn::Item>) {
        let mut own = Vec::new();
        let mut used = Vec::new();
        for item in items {
            match item {
                syn::Item::Use(u) => imports(&u.tree, &[], &mut used),
                item if head(&item).is_some_and(|(attributes, ..)| is_test_only(attributes)) => {}
                syn::Item::Mod(mut submodule) => {
                    let name = submodule.ident.to_string();
                    let below = format!("{folder}/{name}");
                    match submodule.content.take() {
                        Some((_, items)) => self.add(&join(path, &name), file, &below, items),
                        None => self.add_file(&join(path, &name), &below),
                    }
                    own.push(syn::Item::Mod(submodule));
                }
                item => own.push(item),
            }
        }
        let file = file.to_string();
        let mut module = Module { file, items: Vec::new(), names: BTreeMap::new(), imports: used };
        module.extend(own);
        self.modules.insert(path.to_string(), module);
    }

    /// Resolves a path in a module. `None` for items of other crates and macros.
    pub fn find(&self, module: &str, path: &[String]) -> Option<Meaning<'_>> {
        self.find_within(module, path, MAX_STEPS)
    }

    /// Returns the struct, enum or trait that a path refers to, through any aliases.
    pub fn find_type(&self, module: &str, path: &[String]) -> Option<(&str, &syn::Item)> {
        match self.find(module, path)? {
            Meaning::Item(home, syn::Item::Type(alias)) => match &*alias.ty {
                syn::Type::Path(of) => self.find_type(home, &segments(&of.path)),
                _ => None,
            },
            Meaning::Item(home, item) => Some((home, item)),
            Meaning::Module(_) => None,
        }
    }

    fn has_submodule(&self, module: &str, name: &str) -> bool {
        !module.is_empty() && self.modules.contains_key(&join(module, name))
    }

    fn find_within(&self, module: &str, path: &[String], depth: u8) -> Option<Meaning<'_>> {
        let (key, _) = self.modules.get_key_value(module)?;
        let Some((first, rest)) = path.split_first() else { return Some(Meaning::Module(key)) };
        let depth = depth.checked_sub(1)?;
        match first.as_str() {
            "crate" => return self.find_within(crate_of(module), rest, depth),
            name if CRATES.contains(&name) && !self.has_submodule(module, name) => {
                return self.find_within(name, rest, depth);
            }
            "self" => return self.find_within(module, rest, depth),
            "super" => {
                let above = module.rsplit_once("::").map_or("", |(above, _)| above);
                return self.find_within(above, rest, depth);
            }
            _ => {}
        }
        let found = &self.modules[module];
        match found.names.get(first).map(|&i| &found.items[i]) {
            Some(syn::Item::Mod(_)) => return self.find_within(&join(module, first), rest, depth),
            Some(item) if rest.is_empty() => return Some(Meaning::Item(key, item)),
            Some(_) => return None,
            None => {}
        }
        // Named imports take precedence over globs.
        let (globs, named): (Vec<_>, Vec<_>) = found.imports.iter().partition(|i| i.name == "*");
        named.into_iter().chain(globs).find_map(|import| {
            let path = match import.name.as_str() {
                "*" => [&import.path[..], path].concat(),
                name if name == first => [&import.path[..], rest].concat(),
                _ => return None,
            };
            // A path that starts with its own name belongs to another crate.
            if import.path == [first.as_str()] {
                return None;
            }
            self.find_within(module, &path, depth)
        })
    }
}

#[test]
fn finds_names_through_imports() {
    let library = Library::parse(
        "pub mod base { pub use time::Dur; mod time { pub struct Dur; } }
         mod trace {
             use std::sync::Arc;
             pub mod text {}
             mod fact { use crate::base::*; use super::*; struct Row; }
         }",
    );
    let of = |module: &str, path: &str| {
        let path = split_path(path);
        match library.find(module, &path) {
            Some(Meaning::Module(m)) => format!("mod {m}"),
            Some(Meaning::Item(m, item)) => join(m, &name_of(item).expect("a name")),
            None => "unknown".into(),
        }
    };
    assert_eq!(of("", "base::Dur"), "base::time::Dur");
    assert_eq!(of("trace::fact", "Dur"), "base::time::Dur");
    assert_eq!(of("trace::fact", "super::text"), "mod trace::text");
    assert_eq!(of("trace::fact", "text"), "mod trace::text");
    assert_eq!(of("trace::fact", "Row"), "trace::fact::Row");
    assert_eq!(of("trace", "Arc"), "unknown");
    assert_eq!(of("", "no::such"), "unknown");
}
