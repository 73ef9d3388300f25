//! Writes types as text, and reads them in a form that does not depend on their spelling.

use proc_macro2::{Delimiter, TokenStream, TokenTree};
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
