//! Runs the commands in the README and the hand-written pages of the book, and compares the output
//! that they quote. `book/src/internals/testing.md` describes the marks and the variables.

mod figures;
mod rules;

use std::env::var_os;
use std::fs;

use rayon::prelude::*;

use crate::repository::tidy::book_pages;
use crate::support::files::{read, root};
use crate::support::no_mistakes;
use crate::support::program::optimised;
use crate::support::transcript::{is_blessing, located, page::Page, run};
use testkit::sweep;

/// The pages whose experiments take more than 20 s without optimisation.
const SLOW_PAGES: [&str; 4] =
    ["src/questions.md", "src/review.md", "src/timeout.md", "src/versions.md"];

fn is_generated(markdown: &str) -> bool {
    markdown.starts_with("<!-- Generated")
}

/// Returns the pages whose path contains one of the comma-separated `SLOTSCOPE_PAGES`, or all.
fn selected_pages() -> Vec<String> {
    let names = var_os("SLOTSCOPE_PAGES").unwrap_or_default().to_string_lossy().into_owned();
    let mut pages = book_pages();
    pages.retain(|path| names.split(',').any(|name| path.contains(name)));
    assert!(!pages.is_empty(), "SLOTSCOPE_PAGES matches no page");
    pages
}

#[test]
#[ignore = "slow: .ci/run long"]
fn pages_follow_the_rules() {
    let mut mistakes = Vec::new();
    for path in selected_pages() {
        let markdown = read(&path);
        let check = if is_generated(&markdown) { rules::invalid_commands } else { rules::mistakes };
        mistakes.extend(located(&path, check(&Page::parse(&markdown))));
    }
    no_mistakes("See book/src/internals/testing.md:", &mistakes);
}

#[test]
#[ignore = "slow: .ci/run commands"]
fn commands_print_what_the_pages_quote() {
    let program = optimised();
    let check = |path: &String| {
        let markdown = read(path);
        if is_generated(&markdown) {
            return Vec::new();
        }
        let mut outcome = run(&markdown, &program);
        for (name, picture) in &outcome.pictures {
            let file = root().join("book/src/images").join(name);
            if is_blessing() {
                fs::write(file, picture).expect("the picture is writable");
            } else if fs::read_to_string(file).ok().as_ref() != Some(picture) {
                outcome.failures.push((0, format!("images/{name} is out of date")));
            }
        }
        outcome.mistakes(path)
    };
    let mut pages = selected_pages();
    if var_os("SLOTSCOPE_PAGES").is_none() && !sweep::choose(false, true) {
        pages.retain(|path| !SLOW_PAGES.iter().any(|slow| path.ends_with(slow)));
    }
    let mistakes: Vec<String> = pages.par_iter().flat_map(check).collect();
    no_mistakes("Commands of the book (SLOTSCOPE_BLESS=1 updates quoted output):", &mistakes);
}
