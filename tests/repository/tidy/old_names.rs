//! Old names, which are in the modules called `deprecated`, are only re-exported.

use std::collections::BTreeSet;

use syn::visit::{self, Visit};

use super::library::{Library, is_public, segments};
use super::no_mistakes;

const DEPRECATED: &str = "deprecated";

fn has_old_names(module: &str) -> bool {
    module.split("::").any(|name| name == DEPRECATED)
}

/// The paths that the code of a module mentions, with all their prefixes.
#[derive(Default)]
struct Paths(BTreeSet<Vec<String>>);

impl Paths {
    fn add(&mut self, path: &[String]) {
        for length in 1..=path.len() {
            self.0.insert(path[..length].to_vec());
        }
    }
}

impl Visit<'_> for Paths {
    fn visit_path(&mut self, path: &syn::Path) {
        let names = segments(path);
        let may_be_a_variable = names.len() == 1 && names[0].starts_with(char::is_lowercase);
        if !may_be_a_variable {
            self.add(&names);
        }
        visit::visit_path(self, path);
    }
}

/// Returns the uses of old names: the paths that mean nothing without the `deprecated` modules.
fn uses_of_old_names(mut library: Library) -> Vec<String> {
    let mut resolved = Vec::new();
    for (name, module) in library.modules.iter().filter(|(name, _)| !has_old_names(name)) {
        let mut paths = Paths::default();
        for import in &module.imports {
            let names_old_module = import.path.iter().any(|name| name == DEPRECATED);
            let is_re_export =
                import.public && (names_old_module || name.starts_with("released::engine::"));
            if !is_re_export {
                paths.add(&import.path);
            }
        }
        for item in &module.items {
            paths.visit_item(item);
        }
        for path in paths.0 {
            if library.find(name, &path).is_some() {
                resolved.push((name.clone(), path));
            }
        }
    }
    library.modules.retain(|name, _| !has_old_names(name));
    resolved.retain(|(module, path)| library.find(module, path).is_none());
    resolved.iter().map(|(module, path)| format!("{module} uses {}", path.join("::"))).collect()
}

/// Returns the old methods without `#[deprecated]`. Only the compiler can find their callers.
fn unmarked_methods(library: &Library) -> Vec<String> {
    let mut found = Vec::new();
    for (name, module) in library.modules.iter().filter(|(name, _)| has_old_names(name)) {
        for item in &module.items {
            let syn::Item::Impl(block) = item else { continue };
            for member in &block.items {
                if let syn::ImplItem::Fn(method) = member
                    && is_public(&method.vis)
                    && !method.attrs.iter().any(|attribute| attribute.path().is_ident(DEPRECATED))
                {
                    found.push(format!("{name}: {}", method.sig.ident));
                }
            }
        }
    }
    found
}

#[test]
#[ignore = "slow: .ci/run long"]
fn old_names_are_only_re_exported() {
    let library = Library::read();
    no_mistakes("These old methods need #[deprecated]:", &unmarked_methods(&library));
    no_mistakes("Use the current names:", &uses_of_old_names(library));
}

#[test]
fn finds_uses_of_old_names() {
    let with = |code: &str| {
        Library::parse(&format!(
            "pub mod world {{
                 pub use deprecated::*;
                 pub struct Host;
                 mod deprecated {{
                     pub type Node = crate::world::Host;
                     impl Node {{ #[deprecated] pub fn marked() {{}} pub fn unmarked() {{}} }}
                 }}
             }}
             mod cli {{ {code} }}"
        ))
    };
    assert!(uses_of_old_names(with("use crate::world::Host;")).is_empty());
    for code in ["use crate::world::Node;", "fn f() { crate::world::Node::new(); }"] {
        assert_eq!(uses_of_old_names(with(code)), ["cli uses crate::world::Node"], "{code}");
    }
    assert!(!uses_of_old_names(with("use crate::world::deprecated::Node;")).is_empty());
    assert_eq!(unmarked_methods(&with("")), ["world::deprecated: unmarked"]);
}
