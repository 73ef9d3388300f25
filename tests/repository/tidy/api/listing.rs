//! Lists every public item, field, variant, method and trait implementation.
//!
//! Types are compared by what they are, not by how the source spells them: an alias, a re-export or
//! a renamed type with its old name as an alias is no change. Parameter names don't count. For
//! macros that declare no public type, only the names in their input are checked.

use std::collections::{BTreeMap, BTreeSet};

use super::macros::collect_declared_names;
use super::spelling::{Tokens, full_name, generics, one_line, resolved, signature, split, tokens};
use crate::repository::tidy::library::{
    ENGINE, Library, Meaning, crate_of, head, is_public, is_public_member, join, name_of, segments,
    split_path,
};

/// The module that may change, except for the types that other modules expose.
const INTERNAL: &str = "redis";
/// Types of that module that have other names in the signatures of release 2.
const RENAMED: [(&str, &str); 2] = [("Heard", "Received"), ("What", "ClientAction")];
/// Stands in for the module of a type that a signature exposes, but that no program can name.
pub const UNNAMED: &str = "_";

/// A struct, enum or trait that programs can use.
pub struct PublicType<'a> {
    pub item: &'a syn::Item,
    pub paths: BTreeSet<String>,
    /// Whether a new list contains it.
    is_promised: bool,
}

impl PublicType<'_> {
    /// Returns the shortest path, if possible outside `redis` and with the type's own name.
    fn main_path(&self) -> &str {
        let name = format!("::{}", name_of(self.item).expect("a name"));
        let rank =
            |path: &&String| (path.starts_with(INTERNAL), !path.ends_with(&name), path.len());
        self.paths.iter().min_by_key(rank).expect("a path")
    }
}

/// Returns the name of a field, or its position in a tuple.
pub fn field_name(position: usize, field: &syn::Field) -> String {
    field.ident.as_ref().map_or_else(|| position.to_string(), ToString::to_string)
}

/// The `impl` blocks of each type with the modules that they are in, by the type's module and name.
type Impls<'a> = BTreeMap<(String, String), Vec<(&'a str, &'a syn::ItemImpl)>>;

fn impls_by_type(library: &Library) -> Impls<'_> {
    let mut impls = Impls::new();
    for (path, module) in &library.modules {
        for item in &module.items {
            let syn::Item::Impl(block) = item else { continue };
            let syn::Type::Path(of) = &*block.self_ty else { continue };
            if let Some((home, item)) = library.find_type(path, &segments(&of.path)) {
                let name = name_of(item).unwrap_or_default();
                impls.entry((home.to_string(), name)).or_default().push((path.as_str(), block));
            }
        }
    }
    impls
}

fn meanings_of_names(library: &Library) -> BTreeMap<String, BTreeSet<Tokens>> {
    let mut names: BTreeMap<String, BTreeSet<Tokens>> = BTreeMap::new();
    for (path, module) in &library.modules {
        let own = module.items.iter().filter_map(name_of);
        let renamed = module.renamed().map(str::to_string);
        for name in own.chain(renamed) {
            let meaning = resolved(library, path, std::slice::from_ref(&name));
            names.entry(name).or_default().insert(meaning);
        }
    }
    for (old, new) in RENAMED {
        let meanings = names.get(new).cloned().unwrap_or_default();
        names.entry(old.to_string()).or_default().extend(meanings);
    }
    names
}

/// The public items of the library.
pub struct Listing<'a> {
    library: &'a Library,
    impls: Impls<'a>,
    /// Lines for a new list.
    pub lines: BTreeSet<String>,
    /// The names in those lines that the engine declares, such as `fn world::World::new`.
    pub engine_names: BTreeSet<String>,
    /// The public types, by the path of their definition.
    pub public_types: BTreeMap<String, PublicType<'a>>,
    /// Whether the items that are being added belong in a new list.
    is_promising: bool,
    /// The types of each declaration.
    types: BTreeMap<String, Vec<Tokens>>,
    /// What each bare name of a type means anywhere in the library.
    names: BTreeMap<String, BTreeSet<Tokens>>,
}

impl<'a> Listing<'a> {
    pub fn new(library: &'a Library) -> Listing<'a> {
        let mut listing = Listing {
            library,
            impls: impls_by_type(library),
            lines: BTreeSet::new(),
            engine_names: BTreeSet::new(),
            public_types: BTreeMap::new(),
            is_promising: true,
            types: BTreeMap::new(),
            names: meanings_of_names(library),
        };
        listing.add_module("", "");
        listing.add_exposed_types();
        listing
    }

    /// Adds the types that the listed signatures name, but that are not listed themselves.
    fn add_exposed_types(&mut self) {
        // A conversion from an internal type gives no program a value of that type.
        let signatures = self.types.iter().filter(|(name, _)| !name.starts_with("impl "));
        let words = signatures.flat_map(|(_, types)| types).flatten();
        let exposed: BTreeSet<String> = words.filter(|word| word.contains("::")).cloned().collect();
        if let Some(Meaning::Module(internal)) = self.library.find("", &split_path(INTERNAL)) {
            self.is_promising = false;
            self.add_module(internal, INTERNAL);
            self.is_promising = true;
        }
        for definition in exposed {
            let parts = split_path(&definition);
            let Some((home, item)) = self.library.find_type("", &parts) else { continue };
            let (_, visibility, name) = head(item).expect("a name");
            let path = match self.public_types.get(&join(home, &name)) {
                Some(known) if known.is_promised => continue,
                Some(known) => known.main_path().to_string(),
                None if is_public(visibility) => join(UNNAMED, &name),
                None => continue,
            };
            let (shown, name) = path.rsplit_once("::").expect("a module");
            self.add_item(home, item, shown, Some(name));
        }
    }

    /// Returns each type of a new list once, with its main path.
    pub fn promised_types(&self) -> impl Iterator<Item = (&str, &syn::Item)> {
        let promised = self.public_types.values().filter(|public| public.is_promised);
        promised.map(|public| (public.main_path(), public.item))
    }

    /// Adds a line whose types are written in `module`.
    fn add(&mut self, module: &str, line: String) {
        let (name, ty) = split(&line);
        let ty = tokens(ty, &mut |path| match path {
            [me] if me == "Self" => self.own_type(&name),
            _ => resolved(self.library, module, path),
        });
        let is_private_impl =
            name.starts_with("impl ") && ty.iter().any(|word| self.is_private(word));
        self.types.entry(name.clone()).or_default().push(ty);
        if self.is_promising && !is_private_impl {
            self.lines.insert(line);
            if crate_of(module) == ENGINE {
                self.engine_names.insert(name);
            }
        }
    }

    /// Whether the item with this full path is not `pub`.
    fn is_private(&self, definition: &str) -> bool {
        let parts = split_path(definition);
        let found = self.library.find_type("", &parts).and_then(|(_, item)| head(item));
        found.is_some_and(|(_, visibility, _)| !is_public(visibility))
    }

    /// Returns the type that `Self` refers to in `fn world::World::new`.
    fn own_type(&self, name: &str) -> Tokens {
        let path = name.rsplit(' ').next().and_then(|path| path.rsplit_once("::"));
        let path = split_path(path.map_or("", |(of, _)| of));
        self.library
            .find_type("", &path)
            .map_or_else(|| vec!["Self".into()], |(home, item)| full_name(home, item))
    }

    /// Adds all public items of a module under the path `shown`.
    fn add_module(&mut self, module: &str, shown: &str) {
        self.add_names(module, shown, &|_| true);
    }

    /// Adds some public items of a module under the path `shown`.
    fn add_names(&mut self, module: &str, shown: &str, is_wanted: &dyn Fn(&str) -> bool) {
        let library = self.library;
        for item in &library.modules[module].items {
            match item {
                syn::Item::Macro(m) if !m.mac.path.is_ident("macro_rules") => {
                    let mut names = Vec::new();
                    collect_declared_names(m.mac.tokens.clone(), &mut names);
                    for name in names.iter().filter(|name| is_wanted(name)) {
                        self.add(module, format!("made {}", join(shown, name)));
                    }
                }
                item if head(item)
                    .is_some_and(|(_, vis, name)| is_public(vis) && is_wanted(&name)) =>
                {
                    self.add_item(module, item, shown, None)
                }
                _ => {}
            }
        }
        for (name, path) in library.exports(module) {
            if name == "*"
                && let Some(Meaning::Module(from)) = library.find(module, path)
            {
                // The module's own names take precedence.
                let own = &library.modules[module];
                self.add_names(from, shown, &|name| is_wanted(name) && !own.declares(name));
            } else if is_wanted(name) {
                self.add_re_export(module, path, shown, name);
            }
        }
    }

    /// Adds what `pub use path as name` exports from `module`.
    fn add_re_export(&mut self, module: &str, path: &[String], shown: &str, name: &str) {
        match self.library.find(module, path) {
            // A function may have the name of its module, and either of them may be private.
            Some(Meaning::Module(_)) if path[0] == ENGINE && path[path.len() - 1] == name => {
                let parent = path[..path.len() - 1].join("::");
                self.add_names(&parent, shown, &|other| other == name);
            }
            Some(Meaning::Module(exported)) => {
                let path = join(shown, name);
                self.add(module, format!("mod {path}"));
                self.add_module(exported, &path);
            }
            Some(Meaning::Item(home, item)) => self.add_item(home, item, shown, Some(name)),
            None => self.add(module, format!("made {}", join(shown, name))),
        }
    }

    /// Adds an item of the module `home` that is public as `shown::name`.
    fn add_item(&mut self, home: &str, item: &'a syn::Item, shown: &str, name: Option<&str>) {
        let Some((attributes, _, own)) = head(item) else { return };
        let path = join(shown, name.unwrap_or(&own));
        if matches!(item, syn::Item::Struct(_) | syn::Item::Enum(_) | syn::Item::Trait(_)) {
            let new = PublicType { item, paths: BTreeSet::new(), is_promised: false };
            let public = self.public_types.entry(join(home, &own)).or_insert(new);
            public.paths.insert(path.clone());
            public.is_promised |= self.is_promising;
        }
        match item {
            syn::Item::Mod(_) if path == INTERNAL => {}
            syn::Item::Mod(_) => {
                self.add(home, format!("mod {path}"));
                self.add_module(&join(home, &own), &path);
            }
            syn::Item::Const(item) => {
                self.add(home, format!("const {path}: {}", one_line(&*item.ty)))
            }
            syn::Item::Static(item) => {
                self.add(home, format!("static {path}: {}", one_line(&*item.ty)))
            }
            syn::Item::Type(item) => {
                self.add(home, format!("type {path} = {}", one_line(&*item.ty)));
                if let Some((home, item)) = self.library.find_type(home, &[own]) {
                    let name = path.rsplit("::").next();
                    self.add_item(home, item, shown, name);
                }
            }
            syn::Item::Fn(item) => self.add(home, format!("fn {path}{}", signature(&item.sig))),
            syn::Item::Trait(item) => {
                self.add(home, format!("trait {path}"));
                for part in &item.items {
                    if let syn::TraitItem::Fn(method) = part {
                        self.add_method(home, &path, &method.sig);
                    }
                }
            }
            syn::Item::Struct(item) => {
                self.add(home, format!("struct {path}{}", generics(&item.generics)));
                for (position, field) in item.fields.iter().enumerate() {
                    if is_public_member(&field.vis, &field.attrs) {
                        self.add_field(home, &path, position, field);
                    }
                }
                self.add_impls(home, &own, &path, attributes);
            }
            syn::Item::Enum(item) => {
                self.add(home, format!("enum {path}{}", generics(&item.generics)));
                for variant in &item.variants {
                    let path = format!("{path}::{}", variant.ident);
                    self.add(home, format!("variant {path}"));
                    for (position, field) in variant.fields.iter().enumerate() {
                        self.add_field(home, &path, position, field);
                    }
                }
                self.add_impls(home, &own, &path, attributes);
            }
            _ => {}
        }
    }

    fn add_field(&mut self, home: &str, owner: &str, position: usize, field: &syn::Field) {
        let name = field_name(position, field);
        self.add(home, format!("field {owner}.{name}: {}", one_line(&field.ty)));
    }

    fn add_method(&mut self, home: &str, owner: &str, method: &syn::Signature) {
        self.add(home, format!("fn {owner}::{}{}", method.ident, signature(method)));
    }

    /// Adds the methods, constants and traits of a type.
    fn add_impls(&mut self, home: &str, own: &str, path: &str, attributes: &[syn::Attribute]) {
        for derive in attributes.iter().filter(|derive| derive.path().is_ident("derive")) {
            let _ = derive.parse_nested_meta(|derived| {
                let name =
                    derived.path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
                self.add(home, format!("impl {name} for {path}"));
                Ok(())
            });
        }
        let blocks =
            self.impls.get(&(home.to_string(), own.to_string())).cloned().unwrap_or_default();
        for (module, block) in blocks {
            if let Some((of, _)) = &block.trait_ {
                self.add(module, format!("impl {} for {path}", one_line(of)));
                continue;
            }
            for part in &block.items {
                match part {
                    syn::ImplItem::Fn(method) if is_public_member(&method.vis, &method.attrs) => {
                        self.add_method(module, path, &method.sig);
                    }
                    syn::ImplItem::Const(constant)
                        if is_public_member(&constant.vis, &constant.attrs) =>
                    {
                        self.add(
                            module,
                            format!("const {path}::{}: {}", constant.ident, one_line(&constant.ty)),
                        );
                    }
                    _ => {}
                }
            }
        }
    }

    /// Whether programs that use this line of an earlier release still compile.
    pub fn has(&self, line: &str) -> bool {
        // Callers cannot tell `mut self` from `self`.
        self.has_exactly(line) || self.has_exactly(&line.replace("(mut self", "(self"))
    }

    fn has_exactly(&self, line: &str) -> bool {
        let (name, ty) = split(line);
        let (kind, path) = name.split_once(' ').unwrap_or_default();
        let any = |kinds: &[&str]| {
            kinds.iter().any(|kind| self.types.contains_key(&format!("{kind} {path}")))
        };
        let old = tokens(ty, &mut |path| match path {
            [me] if me == "Self" => self.own_type(&name),
            _ => path.last().cloned().into_iter().collect(),
        });
        let same = |new: &Tokens| self.same(&old, new);
        match kind {
            "made" => any(&["made", "const", "static", "fn", "type", "struct", "enum", "mod"]),
            // A renamed variant stays as a constant, which patterns accept too.
            "variant" => any(&["variant", "const"]),
            "type" if any(&["struct", "enum"]) => {
                let path = split_path(path);
                same(&resolved(self.library, "", &path))
            }
            _ => self.types.get(&name).is_some_and(|all| all.iter().any(same)),
        }
    }

    /// Compares a released type, which has bare names, with a current one.
    fn same(&self, old: &[String], new: &[String]) -> bool {
        let (Some((word, old)), Some(first)) = (old.split_first(), new.first()) else {
            return old.is_empty() && new.is_empty();
        };
        if word == first && self.same(old, &new[1..]) {
            return true;
        }
        let known = self.names.get(word).into_iter().flatten();
        let mut known = known.filter(|means| !means.is_empty());
        known.any(|means| new.strip_prefix(&means[..]).is_some_and(|new| self.same(old, new)))
    }
}
