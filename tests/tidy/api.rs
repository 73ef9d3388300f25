//! Checks that programs written for earlier releases still find every public item, field, variant,
//! method and trait implementation outside `redis`. The lists are
//! `tests/fixtures/released/*/public-api.txt`; `withdrawn.txt` beside a list names the exceptions
//! and the reason.
//!
//! Types are compared by what they are, not by how the source spells them: an alias, a re-export or
//! a renamed type with its old name as an alias is no change. Parameter names don't count. For
//! items that a macro makes, only the name is checked.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use syn::spanned::Spanned;

use super::library::{Library, Meaning, head, is_public, join, segments};
use crate::released::{lists::missing, versions};

/// The module that may change freely.
const INTERNAL: &str = "redis";

/// Returns the source text in one line, independent of its formatting.
fn one_line(code: &impl Spanned) -> String {
    let text = code.span().source_text().unwrap_or_default();
    let mut out = String::new();
    for word in text.split_whitespace() {
        let tight =
            out.is_empty() || out.ends_with(['(', '[', '<']) || word.starts_with([')', ']', '>']);
        if word.starts_with([')', ']', '>']) && out.ends_with(',') {
            out.pop();
        }
        out.push_str(if tight { "" } else { " " });
        out.push_str(word);
    }
    out.replace(",)", ")").replace(",>", ">")
}

/// Returns the types of a function: `(&self, u64) -> Dur`.
fn signature(s: &syn::Signature) -> String {
    let inputs = s.inputs.iter().map(|input| match input {
        syn::FnArg::Receiver(me) => one_line(me),
        syn::FnArg::Typed(typed) => one_line(&*typed.ty),
    });
    let generics = if s.generics.params.is_empty() { String::new() } else { one_line(&s.generics) };
    let output = match &s.output {
        syn::ReturnType::Default => String::new(),
        syn::ReturnType::Type(_, ty) => format!(" -> {}", one_line(&**ty)),
    };
    let limits =
        s.generics.where_clause.as_ref().map_or_else(String::new, |w| format!(" {}", one_line(w)));
    let constant = if s.constness.is_some() { "const " } else { "" };
    format!("{constant}{generics}({}){output}{limits}", inputs.collect::<Vec<_>>().join(", "))
}

/// Collects the names that a macro invocation declares: `NAME: ...`, `NAME = ...`, `NAME { ... }`,
/// or the first one.
fn collect_declared_names(tokens: TokenStream, found: &mut Vec<String>) {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let opens = |before: Option<&TokenTree>| match before {
        None | Some(TokenTree::Group(_)) => true,
        Some(TokenTree::Punct(p)) => [',', ';', '>'].contains(&p.as_char()),
        _ => false,
    };
    for (i, token) in tokens.iter().enumerate() {
        let before = i.checked_sub(1).and_then(|i| tokens.get(i));
        match (token, tokens.get(i + 1)) {
            (TokenTree::Ident(name), Some(TokenTree::Punct(p))) if opens(before) => {
                let first = p.as_char() == ',' && !matches!(before, Some(TokenTree::Punct(_)));
                if first || [':', '='].contains(&p.as_char()) {
                    found.push(name.to_string());
                }
            }
            (TokenTree::Ident(name), Some(TokenTree::Group(_))) if opens(before) => {
                found.push(name.to_string())
            }
            (TokenTree::Group(g), _) if g.delimiter() == Delimiter::Brace => {
                collect_declared_names(g.stream(), found)
            }
            _ => {}
        }
    }
}

/// A type as a list of tokens, with full paths for the types of this crate: `Vec`, `<`,
/// `base::time::Dur`, `>`.
type Tokens = Vec<String>;

/// Splits a line of a list into the declared name and its type: `fn slot::key_slot` and
/// `(&[u8]) -> u16`.
fn split(line: &str) -> (String, &str) {
    let kind = line.split(' ').next().unwrap_or_default();
    let at = match kind {
        "fn" | "struct" | "enum" => line.find(['(', '<']),
        "field" | "const" | "static" => line.find(": "),
        "type" => line.find(" = "),
        "impl" => {
            let (of, path) = line["impl ".len()..].rsplit_once(" for ").expect("a type");
            return (format!("impl for {path}"), of);
        }
        _ => None,
    };
    let (name, ty) = line.split_at(at.unwrap_or(line.len()));
    // `fn base::Dur::msconst (u64) -> Dur`
    let name = if kind == "fn" { name.strip_suffix("const ").unwrap_or(name) } else { name };
    (name.to_string(), ty.trim_start_matches([':', '=', ' ']))
}

/// Splits a type into tokens. `word` translates each path. Lifetimes other than `'static` are
/// dropped.
fn tokens(ty: &str, word: &mut impl FnMut(&[String]) -> Tokens) -> Tokens {
    let stream: TokenStream = ty.parse().unwrap_or_else(|e| panic!("{ty}: {e}"));
    let mut out = Tokens::new();
    add_tokens(stream, word, &mut out);
    out
}

fn add_tokens(stream: TokenStream, word: &mut impl FnMut(&[String]) -> Tokens, out: &mut Tokens) {
    let all: Vec<TokenTree> = stream.into_iter().collect();
    let is =
        |i: usize, c: char| matches!(all.get(i), Some(TokenTree::Punct(p)) if p.as_char() == c);
    let mut i = 0;
    while let Some(token) = all.get(i) {
        i += 1;
        match token {
            TokenTree::Ident(name) => {
                let mut path = vec![name.to_string()];
                while is(i, ':') && is(i + 1, ':') {
                    let Some(TokenTree::Ident(name)) = all.get(i + 2) else { break };
                    path.push(name.to_string());
                    i += 3;
                }
                out.extend(word(&path));
            }
            TokenTree::Group(group) => {
                let (open, close) = match group.delimiter() {
                    Delimiter::Bracket => ("[", "]"),
                    _ => ("(", ")"),
                };
                out.push(open.into());
                // An array may get longer.
                let length = |t: &TokenTree| matches!(t, TokenTree::Punct(p) if p.as_char() == ';');
                add_tokens(
                    group.stream().into_iter().take_while(|t| !length(t)).collect(),
                    word,
                    out,
                );
                out.push(close.into());
            }
            TokenTree::Punct(p) if p.as_char() == '\'' => {
                if all.get(i).is_some_and(|name| name.to_string() == "static") {
                    out.push("'static".into());
                }
                i += 1;
            }
            // Left over from a dropped lifetime.
            TokenTree::Punct(p)
                if p.as_char() == ',' && out.last().is_some_and(|last| last == "<") => {}
            TokenTree::Punct(p)
                if p.as_char() == '>' && out.last().is_some_and(|last| last == "<") =>
            {
                out.pop();
            }
            other => out.push(other.to_string()),
        }
    }
}

/// Returns the type that a path means in a module. Aliases are resolved.
fn resolved(library: &Library, module: &str, path: &[String]) -> Tokens {
    let Some(Meaning::Item(home, item)) = library.find(module, path) else {
        // From another crate, or made by a macro.
        return path.last().cloned().into_iter().collect();
    };
    let syn::Item::Type(alias) = item else { return full_name(home, item) };
    let ty = one_line(&*alias.ty);
    match &*alias.ty {
        _ if alias.generics.params.is_empty() => {
            tokens(&ty, &mut |path| resolved(library, home, path))
        }
        // Another name for a type with the same parameters.
        syn::Type::Path(of) if ty.ends_with(&one_line(&alias.generics)) => {
            resolved(library, home, &segments(&of.path))
        }
        _ => full_name(home, item),
    }
}

fn full_name(home: &str, item: &syn::Item) -> Tokens {
    vec![join(home, &head(item).expect("a name").2)]
}

/// The public items of the library.
struct Listing<'a> {
    library: &'a Library,
    /// The `impl` blocks of each type with the modules that they are in, by the type's module and
    /// name.
    impls: BTreeMap<(String, String), Vec<(&'a str, &'a syn::ItemImpl)>>,
    /// Lines for a new list.
    lines: BTreeSet<String>,
    /// The types of each declaration.
    types: BTreeMap<String, Vec<Tokens>>,
    /// What each bare name of a type means anywhere in the library.
    names: BTreeMap<String, BTreeSet<Tokens>>,
}

impl<'a> Listing<'a> {
    fn new(library: &'a Library) -> Listing<'a> {
        let mut impls: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut names: BTreeMap<String, BTreeSet<Tokens>> = BTreeMap::new();
        for (path, module) in &library.modules {
            let own = module.items.iter().filter_map(|item| Some(head(item)?.2));
            let renamed = module.renamed().map(str::to_string);
            for name in own.chain(renamed) {
                let means = resolved(library, path, std::slice::from_ref(&name));
                names.entry(name).or_default().insert(means);
            }
            for item in &module.items {
                let syn::Item::Impl(block) = item else { continue };
                let syn::Type::Path(of) = &*block.self_ty else { continue };
                if let Some((home, item)) = library.find_type(path, &segments(&of.path)) {
                    let name = head(item).map(|(.., name)| name).unwrap_or_default();
                    impls.entry((home.to_string(), name)).or_default().push((path.as_str(), block));
                }
            }
        }
        let mut listing =
            Listing { library, impls, lines: BTreeSet::new(), types: BTreeMap::new(), names };
        listing.module("", "", None);
        listing
    }

    /// Adds a line whose types are written in `module`.
    fn add(&mut self, module: &str, line: String) {
        let (name, ty) = split(&line);
        let ty = tokens(ty, &mut |path| match path {
            [me] if me == "Self" => self.own_type(&name),
            _ => resolved(self.library, module, path),
        });
        self.types.entry(name).or_default().push(ty);
        self.lines.insert(line);
    }

    /// Returns the type that `Self` refers to in `fn world::World::new`.
    fn own_type(&self, name: &str) -> Tokens {
        let path = name.rsplit(' ').next().and_then(|path| path.rsplit_once("::"));
        let path: Vec<String> =
            path.map_or("", |(of, _)| of).split("::").map(str::to_string).collect();
        self.library
            .find_type("", &path)
            .map_or_else(|| vec!["Self".into()], |(home, item)| full_name(home, item))
    }

    /// Adds all public items of a module under the path `shown`. `by` is the module that re-exports
    /// them with a glob; its own names take precedence.
    fn module(&mut self, module: &str, shown: &str, by: Option<&str>) {
        let library = self.library;
        let hidden = |name: &str| by.is_some_and(|by| library.modules[by].declares(name));
        for item in &library.modules[module].items {
            match item {
                syn::Item::Macro(m) if !m.mac.path.is_ident("macro_rules") => {
                    let mut names = Vec::new();
                    collect_declared_names(m.mac.tokens.clone(), &mut names);
                    for name in &names {
                        self.add(module, format!("made {}", join(shown, name)));
                    }
                }
                item if head(item)
                    .is_some_and(|(_, vis, name)| is_public(vis) && !hidden(&name)) =>
                {
                    self.item(module, item, shown, None)
                }
                _ => {}
            }
        }
        for (name, path) in library.exports(module).filter(|(name, _)| !hidden(name)) {
            match library.find(module, path) {
                Some(Meaning::Module(m)) if name == "*" => self.module(m, shown, Some(module)),
                Some(Meaning::Module(m)) => {
                    let path = join(shown, name);
                    self.add(module, format!("mod {path}"));
                    self.module(m, &path, None);
                }
                Some(Meaning::Item(home, item)) => self.item(home, item, shown, Some(name)),
                None => self.add(module, format!("made {}", join(shown, name))),
            }
        }
    }

    /// Adds an item of the module `home` that is public as `shown::name`.
    fn item(&mut self, home: &str, item: &syn::Item, shown: &str, name: Option<&str>) {
        let Some((attributes, _, own)) = head(item) else { return };
        let path = join(shown, name.unwrap_or(&own));
        match item {
            syn::Item::Mod(_) if path == INTERNAL => {}
            syn::Item::Mod(_) => {
                self.add(home, format!("mod {path}"));
                self.module(&join(home, &own), &path, None);
            }
            syn::Item::Const(i) => self.add(home, format!("const {path}: {}", one_line(&*i.ty))),
            syn::Item::Static(i) => self.add(home, format!("static {path}: {}", one_line(&*i.ty))),
            syn::Item::Type(i) => {
                self.add(home, format!("type {path} = {}", one_line(&*i.ty)));
                if let Some((home, item)) = self.library.find_type(home, &[own]) {
                    let name = path.rsplit("::").next();
                    self.item(home, item, shown, name);
                }
            }
            syn::Item::Fn(i) => self.add(home, format!("fn {path}{}", signature(&i.sig))),
            syn::Item::Trait(i) => {
                self.add(home, format!("trait {path}"));
                for part in &i.items {
                    if let syn::TraitItem::Fn(f) = part {
                        self.add(home, format!("fn {path}::{}{}", f.sig.ident, signature(&f.sig)));
                    }
                }
            }
            syn::Item::Struct(i) => {
                self.add(home, format!("struct {path}{}", generics(&i.generics)));
                self.fields(home, &i.fields, &path, false);
                self.of_type(home, &own, &path, attributes);
            }
            syn::Item::Enum(i) => {
                self.add(home, format!("enum {path}{}", generics(&i.generics)));
                for v in &i.variants {
                    self.add(home, format!("variant {path}::{}", v.ident));
                    self.fields(home, &v.fields, &format!("{path}::{}", v.ident), true);
                }
                self.of_type(home, &own, &path, attributes);
            }
            _ => {}
        }
    }

    /// Adds the fields that other crates can name: the public ones, and all fields of a variant.
    fn fields(&mut self, home: &str, fields: &syn::Fields, path: &str, all: bool) {
        for (i, f) in fields.iter().enumerate().filter(|(_, f)| all || is_public(&f.vis)) {
            let name = f.ident.as_ref().map_or_else(|| i.to_string(), ToString::to_string);
            self.add(home, format!("field {path}.{name}: {}", one_line(&f.ty)));
        }
    }

    /// Adds the methods, constants and traits of a type.
    fn of_type(&mut self, home: &str, own: &str, path: &str, attributes: &[syn::Attribute]) {
        for a in attributes.iter().filter(|a| a.path().is_ident("derive")) {
            let _ = a.parse_nested_meta(|m| {
                let name = m.path.segments.last().map(|s| s.ident.to_string()).unwrap_or_default();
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
                    syn::ImplItem::Fn(f) if is_public(&f.vis) => {
                        self.add(
                            module,
                            format!("fn {path}::{}{}", f.sig.ident, signature(&f.sig)),
                        );
                    }
                    syn::ImplItem::Const(c) if is_public(&c.vis) => {
                        self.add(module, format!("const {path}::{}: {}", c.ident, one_line(&c.ty)));
                    }
                    _ => {}
                }
            }
        }
    }

    /// Whether programs that use this line of an earlier release still compile.
    fn has(&self, line: &str) -> bool {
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
            "made" => any(&["made", "const", "fn", "type", "struct", "enum", "mod"]),
            // A renamed variant stays as a constant, which patterns accept too.
            "variant" => any(&["variant", "const"]),
            "type" if any(&["struct", "enum"]) => {
                let path: Vec<String> = path.split("::").map(str::to_string).collect();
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
        let mut known = known.filter(|means| !means.is_empty()).peekable();
        // Types of the internal module have no lasting names.
        let internal = |name: &str| name.starts_with("redis::");
        if internal(first) && known.peek().is_none() {
            return self.same(old, &new[1..]);
        }
        known.any(|means| new.strip_prefix(&means[..]).is_some_and(|new| self.same(old, new)))
    }
}

/// Parameters with defaults can be left out, so they don't count.
fn generics(g: &syn::Generics) -> String {
    let has_default = |p: &syn::GenericParam| match p {
        syn::GenericParam::Type(t) => t.default.is_some(),
        syn::GenericParam::Const(c) => c.default.is_some(),
        syn::GenericParam::Lifetime(_) => false,
    };
    if g.params.iter().all(has_default) { String::new() } else { one_line(g) }
}

#[test]
fn released_items_still_exist() {
    let library = Library::read();
    let now = Listing::new(&library);
    let missing = |version: &PathBuf| {
        let withdrawn = std::fs::read_to_string(version.join("withdrawn.txt")).unwrap_or_default();
        let there = |line: &str| now.has(line) != withdrawn.lines().any(|w| w == line);
        missing(&version.join("public-api.txt"), &now.lines, there)
    };
    let missing: Vec<String> = versions().iter().flat_map(missing).collect();
    super::no_mistakes(
        "Programs that use these items no longer compile. Keep the old name in the module's \
         deprecated.rs, as book/src/internals/map.md describes:",
        &missing,
    );
}

#[test]
fn accepts_changes_that_break_no_program() {
    let library = Library::parse(
        "pub mod world {
             pub use crate::old::world::*;
             pub struct Host { pub at: Time, pub hosts: Vec<Host> }
             impl Host { pub fn new(at: Time, name: &str) -> Self {} }
             pub use crate::clock::Time;
             pub mod plan {}
         }
         pub mod clock { pub struct Time(pub u64); pub type Times = Vec<Time>; pub fn all() -> \
         Times {} }
         mod old {
             pub mod world {
                 pub type Node = crate::world::Host;
                 pub use crate::clock::all as times;
                 impl Node { pub fn made(at: crate::clock::Time) -> Node {} }
                 pub mod plan { pub struct Unreachable; }
             }
         }",
    );
    let now = Listing::new(&library);
    for line in [
        "struct world::Node",
        "field world::Node.at: Time",
        "field world::Host.hosts: Vec<Node>",
        "fn world::Node::new(Time, &str) -> Node",
        "fn world::Host::new(clock::Time, &'a str) -> Host",
        "fn world::Host::made(Time) -> Self",
        "fn world::times() -> Vec<Time>",
        "type clock::Times = Vec<Time>",
    ] {
        assert!(now.has(line), "{line}");
    }
    for line in [
        "field world::Host.at: u64",
        "field world::Host.hosts: Vec<Time>",
        "fn world::Host::new(Time) -> Self",
        "fn world::Host::new(Time, &'static str) -> Host",
        "fn world::times() -> Vec<u64>",
        "struct world::plan::Unreachable",
        "struct old::world::Node",
    ] {
        assert!(!now.has(line), "{line}");
    }
}
