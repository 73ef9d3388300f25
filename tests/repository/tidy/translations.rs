//! Checks that every text on the screen has a Chinese translation.

use std::collections::BTreeSet;

use proc_macro2::{Delimiter, Literal, TokenStream, TokenTree};

use super::{files_ending, no_mistakes, read};

/// Returns the source files with texts for the screen.
fn sources() -> Vec<String> {
    let mut all: Vec<String> =
        ["src/tui/view", "src/tui/model", "src/tui/lesson", "src/player", "src/web"]
            .iter()
            .flat_map(|folder| files_ending(folder, ".rs"))
            .filter(|path| !path.starts_with("src/web/tests") && !path.ends_with("/tests.rs"))
            .filter(|path| path != "src/tui/lesson/walk.rs") // a report of the command line
            .collect();
    for name in [
        "home", "keys", "layout", "library", "palette", "panel", "picker", "session", "theme",
        "words",
    ] {
        all.push(format!("src/tui/{name}.rs"));
    }
    all
}

/// Macros and methods with texts for programmers or for the book.
const NOT_SHOWN: [&str; 10] = [
    "misuse",
    "expect",
    "panic",
    "assert",
    "assert_eq",
    "assert_ne",
    "unreachable",
    "debug_assert",
    "matches",
    "tests",
];
/// Macros that take an English and a Chinese text.
const BILINGUAL_MACROS: [&str; 3] = ["tr", "text", "error"];
/// A function that writes a page of the book.
const PAGE: &str = "reference_markdown";

/// Identifiers that are translated where they are shown, and texts that only the command line
/// prints.
const NAMES: [&str; 9] = [
    "cannot take over",
    "manual failover",
    "no new try",
    "first write",
    "failed attempt",
    "election delay",
    "clock is off by",
    "shift tab",
    "`{text}` is too far away",
];

/// Returns the value of a string literal.
fn text(literal: &Literal) -> Option<String> {
    syn::parse_str::<syn::LitStr>(&literal.to_string()).ok().map(|s| s.value())
}

/// Whether a text has two consecutive English words. Keys, names and Redis terms don't.
fn is_english(text: &str) -> bool {
    let is_word = |w: &str| {
        let bare = w.trim_matches(|c: char| ",.:;()?!'’".contains(c));
        bare.len() >= 2 && bare.chars().all(|c| c.is_ascii_lowercase())
    };
    let words: Vec<&str> = text.split_whitespace().collect();
    words.windows(2).any(|w| w.iter().all(|w| is_word(w)))
}

fn has_chinese(text: &str) -> bool {
    text.chars().any(|c| c > '\u{2e80}')
}

/// Returns the names in braces.
fn placeholders(text: &str) -> BTreeSet<&str> {
    let names = text.split('{').skip(1).filter_map(|rest| Some(rest.split_once(['}', ':'])?.0));
    names.filter(|name| !name.is_empty()).collect()
}

/// Returns what is wrong with a translation.
fn mistake(en: &str, zh: &str) -> Option<&'static str> {
    // A translation may consist of placeholders alone.
    let has_words = zh.chars().any(char::is_alphabetic);
    if en.trim().is_empty() || zh.trim().is_empty() {
        Some("one of the texts is empty")
    } else if has_words && !has_chinese(zh) {
        Some("the translation is not Chinese")
    } else if has_chinese(en) {
        Some("the original is not English")
    } else if placeholders(en) != placeholders(zh) {
        Some("the placeholders differ")
    } else {
        None
    }
}

fn pairs(path: &str, tokens: TokenStream, mistakes: &mut Vec<String>) -> usize {
    let texts: Vec<(usize, String)> = tokens
        .into_iter()
        .filter_map(|t| match &t {
            TokenTree::Literal(l) => Some((l.span().start().line, text(l)?)),
            _ => None,
        })
        .collect();
    let pairs = texts.chunks_exact(2);
    let count = pairs.len();
    for pair in pairs {
        if let Some(what) = mistake(&pair[0].1, &pair[1].1) {
            mistakes
                .push(format!("{path}:{}: {what}: “{}”, “{}”", pair[0].0, pair[0].1, pair[1].1));
        }
    }
    count
}

/// Checks the string literals in a token stream. Returns the number of translated texts.
fn walk(path: &str, tokens: TokenStream, mistakes: &mut Vec<String>) -> usize {
    let mut found = 0;
    let mut name = String::new();
    let mut in_page = false;
    for token in tokens {
        match token {
            TokenTree::Ident(i) => {
                name = i.to_string();
                in_page |= name == PAGE;
            }
            TokenTree::Group(g) if in_page && g.delimiter() == Delimiter::Brace => in_page = false,
            // Keeps the name of the macro. The mark tells `text!` from a method of that name.
            TokenTree::Punct(p) if p.as_char() == '!' => {
                if BILINGUAL_MACROS.contains(&name.as_str()) {
                    name.push('!');
                }
            }
            TokenTree::Punct(p) => {
                name = if p.as_char() == '#' { "#".into() } else { String::new() }
            }
            TokenTree::Group(g) if name == "#" && g.delimiter() == Delimiter::Bracket => {
                name.clear()
            }
            TokenTree::Group(g) if name == "localized" || name == "Localized" => {
                found += pairs(path, g.stream(), mistakes);
                name.clear();
            }
            // `worded` has a text for JSON before the English one.
            TokenTree::Group(g) if name.ends_with('!') || name == "worded" => {
                let mut texts = Vec::new();
                literals(g.stream(), &mut texts);
                if let Some(pair) = texts.windows(2).find(|pair| has_chinese(&pair[1])) {
                    found += 1;
                    if placeholders(&pair[0]) != placeholders(&pair[1]) {
                        mistakes.push(format!("{path}: the placeholders differ: {pair:?}"));
                    }
                } else if name != "worded" && texts.iter().any(|text| is_english(text)) {
                    mistakes.push(format!("{path}: the translation is not Chinese: {texts:?}"));
                }
                name.clear();
            }
            TokenTree::Group(g) if NOT_SHOWN.contains(&name.as_str()) => {
                if g.delimiter() == Delimiter::Brace {
                    name.clear();
                }
            }
            TokenTree::Group(g) => {
                found += walk(path, g.stream(), mistakes);
                name.clear();
            }
            TokenTree::Literal(l) => {
                if let Some(t) = text(&l).filter(|t| is_english(t) && !NAMES.contains(&t.as_str()))
                {
                    mistakes
                        .push(format!("{path}:{}: no translation: “{t}”", l.span().start().line));
                }
                name.clear();
            }
        }
    }
    found
}

fn tokens(path: &str, text: &str) -> TokenStream {
    text.parse().unwrap_or_else(|e| panic!("{path}: {e}"))
}

#[test]
fn texts_on_the_screen_are_translated() {
    let mut mistakes = Vec::new();
    let mut found = 0;
    for path in sources() {
        found += walk(&path, tokens(&path, &read(&path)), &mut mistakes);
    }
    no_mistakes("Texts on the screen without a valid translation:", &mistakes);
    assert!(found > 300, "found only {found} texts");
}

#[test]
fn finds_missing_translations() {
    let wrong = [
        "fn f() { put(\"there is no other\"); }",
        "fn f() { format!(\"{n} of {m}, not yet done\") }",
        "fn f() { localized(\"it is so\", \"it is so\"); }",
        "fn f() { tr!(\"{node} is so\", \"如此\"); }",
        "fn f() { tr!(\"it is so\", \"it is so\"); }",
        "fn f() { error!(\"it is so\", \"it is so\"); }",
        "fn f() { text!(\"it is so\", \"it is so\"); }",
        "fn f() { card.text(\"it is so\"); }",
        "localized! { A: \"it is so\", \"是\"; B: \"\", \"是\"; }",
    ];
    for text in wrong {
        let mut mistakes = Vec::new();
        walk("it", tokens("it", text), &mut mistakes);
        assert_eq!(mistakes.len(), 1, "{text}: {mistakes:?}");
    }
    let right = "#[doc = \"as it is\"] fn f() { x.expect(\"it is there\"); tr!(\"{n} is \
                 so\", \"{n} 如此\"); } mod tests { fn g() { h(\"not on a screen\"); } }";
    let mut mistakes = Vec::new();
    assert_eq!(walk("it", tokens("it", right), &mut mistakes), 1);
    assert!(mistakes.is_empty(), "{mistakes:?}");
}

/// Functions of other files that make texts for the screens.
const TEXT_FUNCTIONS: [(&str, &[&str]); 9] = [
    ("src/world/probe/view.rs", &["health", "view_of", "true_view", "view_of_stopped_node"]),
    ("src/world/probe/no_cluster.rs", &["non_cluster_health"]),
    ("src/world/probe/health.rs", &["described_in", "text"]),
    (
        "src/world/probe/inspect.rs",
        &["link_state", "inspect_node_in", "inspect_server", "inspect_bus"],
    ),
    ("src/trace/phase.rs", &["name"]),
    (
        "src/explain/steps.rs",
        &["recap", "describe_detection", "describe_election_delay", "describe_handover"],
    ),
    (
        "src/explain/sentinel/steps.rs",
        &["recap", "describe_detection", "describe_promotion", "selected_replica_name"],
    ),
    ("src/check/expect.rs", &["describe", "text", "describe_happened", "clause"]),
    (
        "src/check/judge.rs",
        &[
            "evaluate",
            "judge_no_failover",
            "judge_refusal",
            "judge_migration",
            "judge_link",
            "judge_key",
            "judge_reply",
            "judge_happened",
            "judge_writes",
            "judge_each_node",
            "says",
            "judge_redis_cli",
            "judge_slots",
            "judge_failover",
            "judge_order",
            "judge_agreement",
        ],
    ),
];

/// Checks the string literals in functions with these names. Returns the number of translated
/// texts.
fn walk_functions(
    path: &str,
    tokens: TokenStream,
    functions: &[&str],
    mistakes: &mut Vec<String>,
) -> usize {
    let mut found = 0;
    let mut inside = false;
    let mut words = [String::new(), String::new()];
    for token in tokens {
        match token {
            TokenTree::Ident(i) => {
                words.swap(0, 1);
                words[1] = i.to_string();
                inside |= words[0] == "fn" && functions.contains(&words[1].as_str());
            }
            TokenTree::Group(g) if inside && g.delimiter() == Delimiter::Brace => {
                inside = false;
                found += walk(path, g.stream(), mistakes);
            }
            TokenTree::Group(g) if !inside => {
                found += walk_functions(path, g.stream(), functions, mistakes)
            }
            _ => {}
        }
    }
    found
}

fn literals(tokens: TokenStream, found: &mut Vec<String>) {
    let mut name = String::new();
    for token in tokens {
        match token {
            TokenTree::Ident(i) => name = i.to_string(),
            TokenTree::Literal(l) => found.extend(text(&l)),
            TokenTree::Group(g) if !NOT_SHOWN.contains(&name.as_str()) => {
                literals(g.stream(), found)
            }
            _ => {}
        }
    }
}

#[test]
fn texts_about_a_run_are_translated() {
    let mut mistakes = Vec::new();
    let mut found = 0;
    for (path, functions) in TEXT_FUNCTIONS {
        let text = read(path);
        for function in functions {
            assert!(text.contains(&format!("fn {function}")), "{path} has no function {function}");
        }
        found += walk_functions(path, tokens(path, &text), functions, &mut mistakes);
    }
    no_mistakes("Texts about a run without a valid translation:", &mistakes);
    assert!(found > 150, "found only {found} texts");
}

/// Events have their translations next to each other in tables.
#[test]
fn events_are_translated() {
    let mut mistakes = Vec::new();
    let mut count = 0;
    for path in ["table", "text", "sentinel", "thought"].map(|name| format!("src/trace/{name}.rs"))
    {
        let mut all = Vec::new();
        literals(tokens(&path, &read(&path)), &mut all);
        for pair in all.windows(2).filter(|pair| has_chinese(&pair[1])) {
            count += 1;
            if let Some(what) = mistake(&pair[0], &pair[1]) {
                mistakes.push(format!("{path}: {what}: “{}”, “{}”", pair[0], pair[1]));
            }
        }
    }
    no_mistakes("Events without a valid translation:", &mistakes);
    assert!(count > 250, "found only {count} sentences");
}
