//! The page of questions in the book: runs every command and compares its output with the page.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;

use super::page;
use crate::support::program::PROGRAM;

const PAGE: &str = "book/src/questions.md";
/// Lines that appear for each pair of nodes or in every run.
const NOISE: [&str; 3] = ["are now dropped", "get through again", "the deployment is formed"];

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    question: Vec<Question>,
}

/// `book/questions.toml` explains the fields.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Question {
    ask: String,
    command: String,
    answer: String,
    #[serde(default)]
    show: Vec<String>,
    from: Option<String>,
    lines: Option<usize>,
    #[serde(default)]
    slow: bool,
}

impl Question {
    /// Returns the lines of the output that the page shows.
    fn shown(&self, output: &str) -> String {
        let lines: Vec<&str> = output.lines().map(str::trim_end).collect();
        let from = match &self.from {
            Some(text) => {
                lines.iter().position(|l| l.contains(text)).expect("a line to begin with")
            }
            None => 0,
        };
        let part = lines[from..].iter().take(self.lines.unwrap_or(usize::MAX));
        let wanted = |l: &str| {
            let asked = self.show.is_empty() || self.show.iter().any(|s| l.contains(s.as_str()));
            asked && !NOISE.iter().any(|n| l.contains(n))
        };
        let shown: Vec<&str> = part.copied().filter(|l| wanted(l)).collect();
        shown.join("\n").trim_matches('\n').to_string()
    }

    /// Runs the command and returns its output.
    fn run(&self, program: &Path) -> String {
        let words = slotscope::resp::split_args(&self.command).expect("a line with closed quotes");
        let words = words.iter().map(|w| String::from_utf8_lossy(w).into_owned());
        let out = Command::new(program)
            .args(words)
            .env("NO_COLOR", "1")
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .output()
            .expect("the program runs");
        let errors = String::from_utf8_lossy(&out.stderr);
        assert!(out.status.code().is_some_and(|c| c < 2), "slotscope {}: {errors}", self.command);
        String::from_utf8(out.stdout).expect("text")
    }
}

/// Returns the outputs on the current page.
fn old_blocks(page: &str) -> Vec<&str> {
    page.split("```console\n")
        .skip(1)
        .filter_map(|p| p.split_once("\n```").map(|(block, _)| block))
        .collect()
}

/// Slow commands run only if `SLOTSCOPE_BIN` names a release build. Otherwise their output is
/// copied from the current page.
#[test]
fn answers_in_the_book_match_the_program() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(root.join("book/questions.toml")).expect("the questions");
    let file: File = toml::from_str(&text).expect("questions");
    let old = std::fs::read_to_string(root.join(PAGE)).unwrap_or_default();
    let blocks = old_blocks(&old);
    let release = std::env::var_os("SLOTSCOPE_BIN").map(PathBuf::from);
    let program = release.clone().unwrap_or_else(|| PROGRAM.into());
    let mut made = String::from(
        "<!-- Generated from book/questions.toml by tests/tidy/questions.rs. Do not edit. -->\n# \
         Operators' FAQ\n\nQuestions of Redis operators, each with a command that answers it and \
         the relevant part of the output.\nEvery command prints the same on all machines.\n",
    );
    for (i, q) in file.question.iter().enumerate() {
        let line = format!("$ slotscope {}", q.command);
        let known = blocks.iter().find(|b| b.lines().next() == Some(&line));
        let block = match (q.slow && release.is_none(), known) {
            (true, Some(known)) => known.to_string(),
            (true, None) => {
                panic!(
                    "{PAGE} has no output for {line}: add it with SLOTSCOPE_BIN and \
                     SLOTSCOPE_BLESS=1"
                )
            }
            (false, _) => format!("{line}\n{}", q.shown(&q.run(&program))),
        };
        assert!(block.lines().count() > 1, "{line} shows nothing");
        let answer = q.answer.trim();
        let _ = write!(made, "\n## {}. {}\n\n{answer}\n\n```console\n{block}\n```\n", i + 1, q.ask);
    }
    page(PAGE, &made);
}
