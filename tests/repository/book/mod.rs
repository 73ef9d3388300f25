//! Runs the commands in the README and the hand-written pages of the book, and compares the output
//! that they quote. `book/src/internals/testing.md` describes the marks and the variables.

mod figures;
mod page;
mod quote;
mod rules;
mod session;

use std::env::var_os;
use std::fs;
use std::path::Path;

use rayon::prelude::*;
use similar::TextDiff;

use crate::repository::tidy::{book_pages, no_mistakes, read, root};
use crate::support::program::{PROGRAM, optimised};
use page::Page;
use session::{Session, can_run};

/// The exit code of a pipeline whose reader stops early, as `head` does.
const BROKEN_PIPE: i32 = 141;

/// The result of running a page. Problems have their line, counted from 0.
#[derive(Default)]
struct Outcome {
    failures: Vec<(usize, String)>,
    stale_quotes: Vec<(usize, String)>,
    /// The page with all quotes brought up to date.
    corrected: String,
    /// The pictures that the page both writes and shows, as file names and contents.
    pictures: Vec<(String, String)>,
}

fn run(markdown: &str, program: &Path) -> Outcome {
    let page = Page::parse(markdown);
    let mut outcome = Outcome::default();
    let mut lines: Vec<String> = markdown.split_inclusive('\n').map(String::from).collect();
    let session = match Session::run(&page, program) {
        Ok(session) => session,
        Err(why) => {
            return Outcome { failures: vec![(0, why)], corrected: markdown.into(), ..outcome };
        }
    };
    // Backwards, so that a correction does not move the lines of the remaining ones.
    for block in page.blocks.iter().rev().filter(|block| can_run(block)) {
        for (i, command) in block.commands.iter().rev().enumerate() {
            let expected = if i == 0 { block.exit } else { 0 };
            let (code, output) = session.result(command);
            let code = if code == Some(BROKEN_PIPE) { Some(0) } else { code };
            if code != Some(expected) {
                let code = code.map_or("none".to_string(), |code| code.to_string());
                let why = format!("{}\nexit code {code}, not {expected}\n{output}", command.text);
                outcome.failures.push((command.line, why));
                continue;
            }
            let Some(quote) = &command.quote else { continue };
            let Some(new) = quote::corrected(&quote.text, &output) else { continue };
            let diff = TextDiff::from_lines(&quote.text, &new).unified_diff().to_string();
            outcome.stale_quotes.push((command.line, format!("{}\n{diff}", command.text)));
            let indent = " ".repeat(lines[block.line].find('`').unwrap_or(0));
            let indented = |line| format!("{}\n", format!("{indent}{line}").trim_end());
            lines.splice(quote.lines.clone(), new.lines().map(indented));
        }
    }
    outcome.corrected = lines.concat();
    outcome.pictures = session.pictures();
    outcome.pictures.retain(|(name, _)| markdown.contains(&format!("images/{name})")));
    outcome
}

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

fn located(path: &str, mut problems: Vec<(usize, String)>) -> Vec<String> {
    problems.sort();
    problems.iter().map(|(line, problem)| format!("{path}:{}: {problem}", line + 1)).collect()
}

#[test]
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
    let bless = var_os("SLOTSCOPE_BLESS").is_some_and(|value| value == "1");
    let check = |path: &String| {
        let markdown = read(path);
        if is_generated(&markdown) {
            return Vec::new();
        }
        let mut outcome = run(&markdown, &program);
        for (name, picture) in &outcome.pictures {
            let file = root().join("book/src/images").join(name);
            if bless {
                fs::write(file, picture).expect("the picture is writable");
            } else if fs::read_to_string(file).ok().as_ref() != Some(picture) {
                outcome.failures.push((0, format!("images/{name} is out of date")));
            }
        }
        if !bless {
            outcome.failures.append(&mut outcome.stale_quotes);
        } else if outcome.corrected != markdown {
            fs::write(root().join(path), outcome.corrected).expect("the page is writable");
        }
        located(path, outcome.failures)
    };
    let mistakes: Vec<String> = selected_pages().par_iter().flat_map(check).collect();
    no_mistakes("Commands of the book (SLOTSCOPE_BLESS=1 updates quoted output):", &mistakes);
}

#[test]
fn a_page_fails_unless_it_tells_the_truth() {
    let problems = |markdown: &str| {
        let outcome = run(markdown, Path::new(PROGRAM));
        (outcome.failures.len(), outcome.stale_quotes.len())
    };
    let good = "<!-- file: a/keys.txt -->\n```text\nb\na\n```\n\
                ```sh\ncd a  # stays there\nfor i in 1 2; do\n  echo $i >>keys.txt\ndone\n```\n\
                <!-- exit: 2 -->\n```console\n$ sort keys.txt | \\\n    head -3\n1\n...\na\n\
                $ slotscope run nothing.toml\n...\n```\n";
    assert_eq!(problems(good), (0, 0));
    assert_eq!(problems("```console\n$ echo 1\n2\n```\n"), (0, 1));
    assert_eq!(problems("```console\n$ echo 1 >&2\n```\n"), (0, 1));
    assert_eq!(problems("```sh\nfalse | cat\ntrue\n```\n"), (1, 0));
    assert_eq!(problems("<!-- exit: 1 -->\n```sh\ntrue\n```\n"), (1, 0));
    assert_eq!(problems("```sh\ncargo --version\n```\n"), (1, 0));
    let clone = "<!-- needs: a clone -->\n```sh\nls scenarios\n```\n```sh\nls scenarios\n```\n";
    assert_eq!(problems(clone), (1, 0));
}

#[test]
fn blessing_changes_only_quoted_output() {
    let page = |quote: &str| format!("- Item\n\n  ```console\n  $ seq 3\n{quote}  $ true\n  ```\n");
    let outcome = run(&page("  0\n  ...\n"), Path::new(PROGRAM));
    assert_eq!(outcome.corrected, page("  1\n  ...\n"));
}
