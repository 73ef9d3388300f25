//! Writes types as text, and reads them in a form that does not depend on their spelling.

use proc_macro2::{Delimiter, Group, TokenStream, TokenTree};
use syn::spanned::Spanned;

use crate::repository::tidy::library::{Library, Meaning, join, name_of, segments};

/// Returns the source text in one line, independent of its formatting.
pub fn one_line(code: &impl Spanned) -> String {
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
pub fn signature(function: &syn::Signature) -> String {
    let inputs = function.inputs.iter().map(|input| match input {
        syn::FnArg::Receiver(me) => one_line(me),
        syn::FnArg::Typed(typed) => one_line(&*typed.ty),
    });
    let generics = if function.generics.params.is_empty() {
        String::new()
    } else {
        one_line(&function.generics)
    };
    let output = match &function.output {
        syn::ReturnType::Default => String::new(),
        syn::ReturnType::Type(_, ty) => format!(" -> {}", one_line(&**ty)),
    };
    let limits = function
        .generics
        .where_clause
        .as_ref()
        .map_or_else(String::new, |w| format!(" {}", one_line(w)));
    let constant = if function.constness.is_some() { "const " } else { "" };
    format!("{constant}{generics}({}){output}{limits}", inputs.collect::<Vec<_>>().join(", "))
}

/// A type as a list of tokens, with full paths for the types of this crate: `Vec`, `<`,
/// `base::time::Dur`, `>`.
pub type Tokens = Vec<String>;

/// Splits a line of a list into the declared name and its type: `fn slot::key_slot` and
/// `(&[u8]) -> u16`.
pub fn split(line: &str) -> (String, &str) {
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
pub fn tokens(ty: &str, word: &mut impl FnMut(&[String]) -> Tokens) -> Tokens {
    let stream: TokenStream = ty.parse().unwrap_or_else(|e| panic!("{ty}: {e}"));
    let mut out = Tokens::new();
    add_tokens(&Vec::from_iter(stream), word, &mut out);
    out
}

fn add_tokens(
    mut rest: &[TokenTree],
    word: &mut impl FnMut(&[String]) -> Tokens,
    out: &mut Tokens,
) {
    while let Some(token) = rest.split_off_first() {
        let follows_bracket = out.last().is_some_and(|last| last == "<");
        match token {
            TokenTree::Ident(name) => {
                let mut path = vec![name.to_string()];
                while let Some(segment) = take_segment(&mut rest) {
                    path.push(segment);
                }
                out.extend(word(&path));
            }
            TokenTree::Group(group) => add_group(group, word, out),
            _ if is_punct(token, '\'') => {
                let lifetime = rest.split_off_first();
                if matches!(lifetime, Some(TokenTree::Ident(name)) if name == "static") {
                    out.push("'static".into());
                }
            }
            // A dropped lifetime leaves `<,` or `<>` behind.
            _ if follows_bracket && is_punct(token, ',') => {}
            _ if follows_bracket && is_punct(token, '>') => {
                out.pop();
            }
            _ => out.push(token.to_string()),
        }
    }
}

/// Adds a tuple, a slice or an array. An array may get longer, so its length is left out.
fn add_group(group: &Group, word: &mut impl FnMut(&[String]) -> Tokens, out: &mut Tokens) {
    let (open, close) = match group.delimiter() {
        Delimiter::Bracket => ("[", "]"),
        _ => ("(", ")"),
    };
    let inner: Vec<_> = group.stream().into_iter().take_while(|t| !is_punct(t, ';')).collect();
    out.push(open.into());
    add_tokens(&inner, word, out);
    out.push(close.into());
}

/// Removes a leading `::name`, and returns the name.
fn take_segment(rest: &mut &[TokenTree]) -> Option<String> {
    match *rest {
        [a, b, TokenTree::Ident(name), after @ ..] if is_punct(a, ':') && is_punct(b, ':') => {
            *rest = after;
            Some(name.to_string())
        }
        _ => None,
    }
}

fn is_punct(token: &TokenTree, c: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == c)
}

/// Returns the type that a path means in a module. Aliases are resolved.
pub fn resolved(library: &Library, module: &str, path: &[String]) -> Tokens {
    let Some(Meaning::Item(home, item)) = library.find(module, path) else {
        // From another crate.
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

pub fn full_name(home: &str, item: &syn::Item) -> Tokens {
    vec![join(home, &name_of(item).expect("a name"))]
}

/// Parameters with defaults can be left out, so they don't count.
pub fn generics(generics: &syn::Generics) -> String {
    let has_default = |p: &syn::GenericParam| match p {
        syn::GenericParam::Type(t) => t.default.is_some(),
        syn::GenericParam::Const(c) => c.default.is_some(),
        syn::GenericParam::Lifetime(_) => false,
    };
    if generics.params.iter().all(has_default) { String::new() } else { one_line(generics) }
}
