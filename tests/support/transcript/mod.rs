//! Transcripts: Markdown pages that show files, commands and their output. The pages of the book
//! and the tests of the command line are both run from here. `book/src/internals/testing.md`
//! describes the format.

pub mod page;
mod quote;
mod session;

use std::fs;
use std::path::Path;

use similar::TextDiff;

use crate::support::files::{read, root};
use crate::support::no_mistakes;
use crate::support::program::PROGRAM;
use page::Page;
use session::Session;
pub use session::can_run;

/// Declares a test for each name, which runs the page `NAME.md` beside the calling file.
macro_rules! transcripts {
    ($($(#[$attribute:meta])* $name:ident),* $(,)?) => {$(
        #[test]
        #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
        $(#[$attribute])*
        fn $name() {
            $crate::support::transcript::check(file!(), stringify!($name));
        }
    )*};
}
pub(crate) use transcripts;

pub fn check(calling_file: &str, name: &str) {
    let path = Path::new(calling_file).with_file_name(format!("{name}.md"));
    let path = path.to_string_lossy();
    let mistakes = run(&read(&path), Path::new(PROGRAM)).mistakes(&path);
    no_mistakes("The transcript differs (SLOTSCOPE_BLESS=1 updates its output):", &mistakes);
}

pub fn is_blessing() -> bool {
    std::env::var_os("SLOTSCOPE_BLESS").is_some_and(|value| value == "1")
}

/// The exit code of a pipeline whose reader stops early, as `head` does.
const BROKEN_PIPE: i32 = 141;

/// The result of running a page. Problems have their line, counted from 0.
#[derive(Default)]
pub struct Outcome {
    pub failures: Vec<(usize, String)>,
    stale_quotes: Vec<(usize, String)>,
    /// The page with all quotes brought up to date.
    corrected: String,
    /// The pictures that the page both writes and shows, as file names and contents.
    pub pictures: Vec<(String, String)>,
}

impl Outcome {
    /// Returns what is wrong with the page at this path. When blessing, its quotes are corrected.
    pub fn mistakes(mut self, path: &str) -> Vec<String> {
        if !is_blessing() {
            self.failures.append(&mut self.stale_quotes);
        } else if !self.stale_quotes.is_empty() {
            fs::write(root().join(path), self.corrected).expect("the page is writable");
        }
        located(path, self.failures)
    }
}

pub fn run(markdown: &str, program: &Path) -> Outcome {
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
        for command in block.commands.iter().rev() {
            let expected = command.exit;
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

pub fn located(path: &str, mut problems: Vec<(usize, String)>) -> Vec<String> {
    problems.sort();
    problems.iter().map(|(line, problem)| format!("{path}:{}: {problem}", line + 1)).collect()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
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
    assert_eq!(problems("```console\n$ false\n[exit 1]\n$ true\n```\n"), (0, 0));
    assert_eq!(problems("```console\n$ true\n[exit 1]\n```\n"), (1, 0));
    assert_eq!(problems("```sh\ncargo --version\n```\n"), (1, 0));
    let clone = "<!-- needs: a clone -->\n```sh\nls scenarios\n```\n```sh\nls scenarios\n```\n";
    assert_eq!(problems(clone), (1, 0));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn blessing_changes_only_quoted_output() {
    let page = |quote: &str| format!("- Item\n\n  ```console\n  $ seq 3\n{quote}  $ true\n  ```\n");
    let outcome = run(&page("  0\n  ...\n"), Path::new(PROGRAM));
    assert_eq!(outcome.corrected, page("  1\n  ...\n"));
}
