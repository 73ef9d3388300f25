//! Errors in scenarios have one form, and are translated.

use std::fs;
use std::path::Path;

use slotscope::scenario;
use unicode_width::UnicodeWidthStr as _;

use crate::support::english::english_in;
use crate::support::no_mistakes;
use crate::support::program::{Output, output, program};

/// Scenarios with one mistake each, and files that are not scenarios. Empty lines separate them.
const BROKEN: &str = include_str!("errors.txt");

/// The names and texts of the files that those scenarios refer to.
const CONF_FILES: [(&str, &str); 6] = [
    ("value.conf", "appendonly maybe\n"),
    ("name.conf", "apendonly yes\n"),
    ("quote.conf", "logfile \"x\n"),
    ("include.conf", "include gone.conf\n"),
    ("cluster.conf", "cluster-enabled yes\n"),
    ("sentinel.conf", "sentinel monitor m 127.0.0.1 7000 0\n"),
];

/// Separates the cases in the snapshot.
const RULE: &str = "----------------------------------------\n";

/// Runs a command on `s.toml` in this folder.
fn slotscope(dir: &Path, args: &[&str], columns: usize) -> Output {
    output(program(args).arg("s.toml").current_dir(dir).env("COLUMNS", columns.to_string()))
}

/// Whether an error is Chinese, apart from the lines that it quotes from the file.
fn is_chinese(error: &str) -> bool {
    let prose: Vec<&str> = error.lines().filter(|line| !line.starts_with("  | ")).collect();
    error.starts_with("错误：") && english_in(&prose.join("\n")).is_empty()
}

#[test]
#[ignore = "slow: .ci/run long"]
fn each_mistake_gets_one_error_in_either_language() {
    let dir = tempfile::tempdir().expect("a folder");
    for (name, text) in CONF_FILES {
        fs::write(dir.path().join(name), text).expect("a file");
    }
    let mut shown = Vec::new();
    let mut badly_translated = Vec::new();
    for text in BROKEN.trim_end().split("\n\n") {
        fs::write(dir.path().join("s.toml"), format!("{text}\n")).expect("a file");
        let english = slotscope(dir.path(), &["run"], 1000);
        assert_eq!(english.code, Some(2), "{text}\n{}", english.err);
        assert_eq!(english.err.matches("error: ").count(), 1, "{text}\n{}", english.err);
        shown.push(format!("{text}\n\n{}", english.err));

        let chinese = slotscope(dir.path(), &["run", "--lang", "zh"], 80).err;
        let fits = chinese.lines().all(|line| line.width() <= 80);
        // The punctuation of a Chinese message must not be taken for the user's mistake.
        let blames_the_same = chinese.matches("U+").count() == english.err.matches("U+").count();
        if !is_chinese(&chinese) || !fits || !blames_the_same {
            badly_translated.push(format!("{text}\n{chinese}"));
        }
    }
    insta::assert_snapshot!("english", shown.join(RULE));
    no_mistakes(
        "A Chinese error has no English, fits 80 columns and blames the same characters:",
        &badly_translated,
    );
}

#[test]
fn all_commands_show_an_error_alike() {
    let dir = tempfile::tempdir().expect("a folder");
    let text = "\
title = 't'
cluster = { hosts = ['主机'], master = 3 }
";
    fs::write(dir.path().join("s.toml"), text).expect("a file");
    let expected = [
        "error: s.toml:2:29: unknown key `master`",
        "  | cluster = { hosts = ['主机'], master = 3 }",
        "  |                               ^^^^^^",
        "  help: did you mean `masters`?",
    ];
    for command in [&["run"][..], &["explain"], &["lab"], &["hunt"], &["run", "--set", "seed=2"]] {
        let output = slotscope(dir.path(), command, 80);
        assert_eq!(output.err.lines().collect::<Vec<_>>(), expected, "{command:?}");
    }
    let errors = scenario::parse("s.toml", text, Path::new("")).expect_err("an unknown key");
    assert_eq!(errors.fancy(false, 80), expected.join("\n"));
    assert!(errors.fancy(true, 80).contains("\x1b[31m"));
}
