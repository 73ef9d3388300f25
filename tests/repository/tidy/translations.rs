//! Checks that every text on the screen has a Chinese translation.

use std::collections::BTreeSet;

use proc_macro2::{TokenStream, TokenTree};

use super::source::items;
use super::{files_ending, no_mistakes, read};

/// The folders that draw the screens.
const SCREENS: &[&str] = &["src/learn/player", "src/learn/tui", "src/learn/web"];
/// The files whose descriptions of a run appear on the screens.
const DESCRIPTIONS: &[&str] = &[
    "src/engine/check/expect.rs",
    "src/engine/check/observation.rs",
    "src/analysis/explain/sentinel/steps.rs",
    "src/analysis/explain/steps.rs",
    "src/engine/trace/phase.rs",
    "src/engine/world/probe/health.rs",
    "src/engine/world/probe/no_cluster.rs",
    "src/engine/world/probe/view.rs",
];

/// Files whose texts only the command line prints.
const EXEMPT_PATHS: &[&str] =
    &["src/learn/tui/lesson/walk.rs", "src/learn/tui/picture/animation.rs"];
/// Tests, and items with texts for JSON or for the book.
const EXEMPT_ITEMS: &[&str] =
    &["Phase::key", "WRITE_COUNTS", "WritesWanted::stored_text", "reference_markdown", "tests"];
/// Macros and methods with texts for programmers.
const EXEMPT_CALLS: &[&str] = &[
    "assert!",
    "assert_eq!",
    "assert_ne!",
    "debug_assert!",
    "expect",
    "matches",
    "matches!",
    "misuse",
    "misuse!",
    "panic!",
    "unreachable!",
];
/// Identifiers that are translated where they are shown, and texts that only the command line
/// or the real redis-cli prints.
const EXEMPT_TEXTS: &[&str] = &[
    "cannot take over",
    "manual failover",
    "no new try",
    "first write",
    "failed attempt",
    "election delay",
    "clock is off by",
    "shift tab",
    "Error: Server closed the connection",
    "`{text}` is too far away",
];

/// A string literal in the source, with its translation if it has one.
#[derive(Clone)]
struct Text {
    line: usize,
    value: String,
    translation: Option<String>,
}

impl Text {
    fn translated_as(&self, translation: &Text) -> Text {
        Text { translation: Some(translation.value.clone()), ..self.clone() }
    }

    fn mistake(&self) -> Option<&'static str> {
        match &self.translation {
            Some(translation) => translation_mistake(&self.value, translation),
            None if EXEMPT_TEXTS.contains(&self.value.as_str()) => None,
            None => is_english(&self.value).then_some("no translation"),
        }
    }
}

/// Whether a text has two consecutive English words. Keys, names and Redis terms don't.
fn is_english(text: &str) -> bool {
    let is_word = |word: &str| {
        let bare = word.trim_matches(|c: char| ",.:;()?!'’".contains(c));
        bare.len() >= 2 && bare.chars().all(|c| c.is_ascii_lowercase())
    };
    let words: Vec<&str> = text.split_whitespace().collect();
    words.windows(2).any(|pair| pair.iter().all(|word| is_word(word)))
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
fn translation_mistake(en: &str, zh: &str) -> Option<&'static str> {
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

/// Returns the texts of a file, except for those in exempt items.
fn texts_in_file(path: &str, code: &str) -> Vec<Text> {
    let mut texts = texts_in(code.parse().unwrap_or_else(|e| panic!("{path}: {e}")));
    for item in items(path, code) {
        if EXEMPT_ITEMS.contains(&item.path.as_str()) {
            texts.retain(|text| !(item.line..=item.last_line).contains(&text.line));
        }
    }
    texts
}

/// Reads tokens, because most texts are in the arguments of macros, which syn does not parse.
fn texts_in(code: TokenStream) -> Vec<Text> {
    let tokens = Vec::from_iter(code);
    let mut texts = Vec::new();
    for (position, token) in tokens.iter().enumerate() {
        let before = &tokens[..position];
        match token {
            TokenTree::Literal(literal) => {
                if let Ok(string) = syn::parse_str::<syn::LitStr>(&literal.to_string()) {
                    let line = literal.span().start().line;
                    texts.push(Text { line, value: string.value(), translation: None });
                }
            }
            TokenTree::Group(group) if !opens_attribute(before) => {
                let inside = texts_in(group.stream());
                texts.extend(match callee(before) {
                    Some(callee) => texts_of_call(&callee, inside),
                    None => inside,
                });
            }
            _ => {}
        }
    }
    texts
}

/// Whether the tokens end with `#` or `#!`.
fn opens_attribute(tokens: &[TokenTree]) -> bool {
    let last = tokens.iter().rfind(|token| !is_punct(token, '!'));
    last.is_some_and(|token| is_punct(token, '#'))
}

/// Returns the function or macro that the tokens end with, such as `expect` or `tr!`.
fn callee(tokens: &[TokenTree]) -> Option<String> {
    match tokens {
        // A return type, which the body of its function follows.
        [.., dash, arrow, _] if is_punct(dash, '-') && is_punct(arrow, '>') => None,
        [.., TokenTree::Ident(name)] => Some(name.to_string()),
        [.., TokenTree::Ident(name), last] if is_punct(last, '!') => Some(format!("{name}!")),
        _ => None,
    }
}

fn is_punct(token: &TokenTree, wanted: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == wanted)
}

/// Returns the arguments of a call that can be shown, joined with their translations.
fn texts_of_call(callee: &str, arguments: Vec<Text>) -> Vec<Text> {
    let has_translation = arguments.iter().any(|text| has_chinese(&text.value));
    match callee {
        "localized" | "localized!" | "Localized" | "word" => {
            let (mut texts, single): (Vec<_>, Vec<_>) =
                arguments.into_iter().partition(|text| text.translation.is_some());
            let (pairs, _) = single.as_chunks();
            texts.extend(pairs.iter().map(|[en, zh]| en.translated_as(zh)));
            texts
        }
        "tr!" | "text!" | "error!" if has_translation => translated(&arguments),
        // Only the last two texts are a pair. The first is for JSON, or the singular.
        "worded!" | "noun" | "counted" => translated(&arguments),
        _ if EXEMPT_CALLS.contains(&callee) => Vec::new(),
        _ => arguments,
    }
}

/// Returns the texts that have a translation, or that a Chinese text follows.
fn translated(texts: &[Text]) -> Vec<Text> {
    let mut found = texts.to_vec();
    found.retain(|text| text.translation.is_some());
    for [text, next] in texts.array_windows() {
        if has_chinese(&next.value) {
            found.push(text.translated_as(next));
        }
    }
    found
}

/// The mistakes in several files. The count shows that the search has found their texts.
#[derive(Default)]
struct Report {
    mistakes: Vec<String>,
    translations: usize,
}

impl Report {
    fn of_sources(sources: &[&str]) -> Report {
        let mut report = Report::default();
        for source in sources {
            let paths = files_ending(source, ".rs");
            assert!(!paths.is_empty(), "{source} does not exist");
            for path in paths {
                let is_exempt = EXEMPT_PATHS.iter().any(|exempt| path.starts_with(exempt));
                if !is_exempt && !path.contains("/test") {
                    report.add(&path, &texts_in_file(&path, &read(&path)));
                }
            }
        }
        report
    }

    fn add(&mut self, path: &str, texts: &[Text]) {
        for text in texts {
            self.translations += usize::from(text.translation.is_some());
            if let Some(mistake) = text.mistake() {
                self.mistakes.push(format!("{path}:{}: {mistake}: “{}”", text.line, text.value));
            }
        }
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn texts_on_the_screen_are_translated() {
    let report = Report::of_sources(SCREENS);
    no_mistakes("Texts on the screen without a valid translation:", &report.mistakes);
    assert!(report.translations > 300, "found only {} texts", report.translations);
}

#[test]
fn texts_about_a_run_are_translated() {
    let report = Report::of_sources(DESCRIPTIONS);
    no_mistakes("Texts about a run without a valid translation:", &report.mistakes);
    assert!(report.translations > 150, "found only {} texts", report.translations);
}

/// Events have their translations next to each other in tables.
#[test]
fn events_are_translated() {
    let mut report = Report::default();
    for name in ["table", "text", "sentinel", "thought"] {
        let path = format!("src/engine/trace/{name}.rs");
        report.add(&path, &translated(&texts_in_file(&path, &read(&path))));
    }
    no_mistakes("Events without a valid translation:", &report.mistakes);
    assert!(report.translations > 250, "found only {} sentences", report.translations);
}

#[test]
fn finds_missing_translations() {
    for (code, expected) in [
        (r#"put("there is no other")"#, "no translation"),
        (r#"format!("{n} of {m}, not yet done")"#, "no translation"),
        (r#"localized("it is so", "it is so")"#, "the translation is not Chinese"),
        (r#"tr!("{node} is so", "如此")"#, "the placeholders differ"),
        (r#"tr!("it is so", "it is so")"#, "no translation"),
        (r#"error!("it is so", "it is so")"#, "no translation"),
        (r#"text!("it is so", "it is so")"#, "no translation"),
        (r#"card.text("it is so")"#, "no translation"),
        (r#"localized! { A: "it is so", "是"; B: "", "是"; }"#, "one of the texts is empty"),
    ] {
        let texts = texts_in(code.parse().expect("Rust"));
        assert_eq!(texts.iter().find_map(Text::mistake), Some(expected), "{code}");
    }
}

#[test]
fn ignores_texts_for_programmers() {
    let code = r#"
        #[doc = "as it is"]
        fn show() {
            node.expect("it is there");
            tr!("{node} is so", "{node} 如此");
        }
        mod tests {
            fn check() { put("not on a screen"); }
        }"#;
    let mut report = Report::default();
    report.add("example.rs", &texts_in_file("example.rs", code));
    no_mistakes("False alarms:", &report.mistakes);
    assert_eq!(report.translations, 1);
}
