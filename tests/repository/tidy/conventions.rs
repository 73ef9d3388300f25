//! Rules for all files: module docs, width of comments, `unsafe`, scenarios, packages.

use std::process::Command;

use serde_json::Value;

use super::{files_ending, no_mistakes, read, root, rust_files};
use crate::support::files::scenario_files;
use crate::support::program::output;

#[test]
fn every_module_file_has_a_header() {
    let mut mistakes = Vec::new();
    for path in files_ending("src", ".rs").into_iter().chain(files_ending("tests", ".rs")) {
        let opens =
            path.ends_with("/mod.rs") || path.ends_with("/lib.rs") || path == "tests/main.rs";
        if opens && !read(&path).starts_with("//! ") {
            mistakes.push(path);
        }
    }
    no_mistakes("Module files without a `//! ` header:", &mistakes);
}

/// rustfmt leaves comments alone, so nothing else holds them to its width.
#[test]
fn comments_are_no_wider_than_code() {
    let rustfmt: toml::Table = read("rustfmt.toml").parse().expect("valid TOML");
    let max_width = rustfmt["max_width"].as_integer().expect("a number") as usize;
    let mut mistakes = Vec::new();
    for path in rust_files() {
        for (i, line) in read(&path).lines().enumerate() {
            if line.trim_start().starts_with("//") && line.chars().count() > max_width {
                mistakes.push(format!("{path}:{}", i + 1));
            }
        }
    }
    no_mistakes(&format!("Comments wider than {max_width} columns:"), &mistakes);
}

/// Files that may use `unsafe`: the slot-hashing kernels, their test at memory boundaries, the
/// library that is preloaded into real servers, and the exports for the browser.
const UNSAFE_ALLOWED: &[&str] = &[
    "src/engine/real_server/library/",
    "src/slot/arm/",
    "src/slot/lookup.rs",
    "src/slot/tests/edges.rs",
    "src/slot/x86/",
    "src/learn/web/wasm.rs",
];

#[test]
#[ignore = "slow: .ci/run long"]
fn unsafe_is_used_only_in_allowed_files() {
    let mut mistakes = Vec::new();
    for path in files_ending("src", ".rs").into_iter().chain(files_ending("tests", ".rs")) {
        let code: proc_macro2::TokenStream =
            read(&path).parse().unwrap_or_else(|e| panic!("{path}: {e}"));
        if !UNSAFE_ALLOWED.iter().any(|allowed| path.starts_with(allowed)) {
            mistakes.extend(unsafe_lines(code).iter().map(|line| format!("{path}:{line}")));
        }
    }
    no_mistakes("`unsafe` outside the files that may use it:", &mistakes);
    assert!(!unsafe_lines("fn f() { g(|| unsafe { h() }) }".parse().expect("code")).is_empty());
}

fn unsafe_lines(code: proc_macro2::TokenStream) -> Vec<usize> {
    let mut lines = Vec::new();
    for token in code {
        match token {
            proc_macro2::TokenTree::Ident(word) if word == "unsafe" => {
                lines.push(word.span().start().line)
            }
            proc_macro2::TokenTree::Group(group) => lines.extend(unsafe_lines(group.stream())),
            _ => {}
        }
    }
    lines
}

/// Returns what is missing in a scenario. Files that are not TOML, such as redis.conf, are not
/// scenarios.
fn scenario_mistakes(path: &str, text: &str) -> Vec<String> {
    let mut table: toml::Table = match text.parse() {
        Ok(table) => table,
        Err(e) => return vec![format!("{path}: {e}")],
    };
    let mut mistakes = Vec::new();
    // Lessons have a title in each language, and the expectations of their questions don't judge
    // the run.
    let lesson = table.remove("lesson");
    if lesson.is_none()
        && table
            .get("title")
            .is_none_or(|title| title.as_str().is_some_and(|title| title.trim().is_empty()))
    {
        mistakes.push(format!("{path}: no title"));
    }
    // A scenario with `[oracle]` is judged by comparison with a recording. One with `breaks`
    // expects a broken check.
    let judged = table.contains_key("oracle") || table.contains_key("breaks");
    if !judged && !expects(&toml::Value::Table(table)) {
        mistakes.push(format!("{path}: has no expectations, so it cannot fail"));
    }
    mistakes
}

/// Whether a table or a nested one has the key `expect`.
fn expects(value: &toml::Value) -> bool {
    match value {
        toml::Value::Table(table) => table.iter().any(|(key, v)| key == "expect" || expects(v)),
        toml::Value::Array(list) => list.iter().any(expects),
        _ => false,
    }
}

#[test]
fn scenarios_have_titles_and_expectations() {
    let mut mistakes = Vec::new();
    for path in scenario_files() {
        mistakes.extend(scenario_mistakes(&path, &read(&path)));
    }
    no_mistakes("Scenarios:", &mistakes);
    assert_eq!(scenario_mistakes("x", "[[step]]\nat = \"1s\"").len(), 2);
    assert_eq!(
        scenario_mistakes("x", "title = 'T'\n[[step]]\nexpect.cluster-state = 'ok'").len(),
        0
    );
}

/// Otherwise, `cargo install --git URL` needs the name of a package.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn only_one_package_has_a_program() {
    let words = ["metadata", "--no-deps", "--offline", "--format-version", "1"];
    let printed = output(Command::new(env!("CARGO")).args(words).current_dir(root()));
    let metadata: Value = serde_json::from_str(&printed.out).expect(&printed.err);
    let mut packages = metadata["packages"].as_array().expect("packages").clone();
    packages.retain(|package| {
        let targets = package["targets"].as_array().expect("targets");
        targets.iter().any(|target| target["kind"][0] == "bin")
    });
    assert_eq!(Vec::from_iter(packages.iter().map(|package| &package["name"])), ["slotscope"]);
}

/// `.ci/run` selects ignored tests by their reason, so one with another reason would never run.
#[test]
fn every_ignored_test_names_the_step_that_runs_it() {
    let script = read(".ci/steps.sh");
    let mut mistakes = Vec::new();
    let mut paths = rust_files();
    // It stands in for tests that do run on Linux.
    paths.retain(|path| path != "tests/support/needs_linux.rs");
    for path in paths {
        for line in read(&path).lines().map(str::trim).filter(|line| line.starts_with("#[ignore")) {
            let step = line.trim_end_matches("\"]").split_once(": .ci/run ");
            let is_run = step.is_some_and(|(_, step)| script.contains(&format!("tests_of {step}")));
            if !is_run && !line.contains("no check: ") {
                mistakes.push(format!("{path}: {line}"));
            }
        }
    }
    no_mistakes("Give these a reason such as `slow: .ci/run long`:", &mistakes);
}

#[test]
fn every_transcript_is_declared_as_a_test() {
    let mut unused = files_ending("tests", ".md");
    unused.retain(|path| !path.starts_with("tests/fixtures/") && !path.ends_with("README.md"));
    for path in files_ending("tests", ".rs") {
        let (folder, _) = path.rsplit_once('/').expect("a file in a folder");
        for declaration in read(&path).split("\ntranscripts![").skip(1) {
            let (names, _) = declaration.split_once("];").expect("the end of the list");
            for name in names.split([',', ' ', '\n']) {
                unused.retain(|transcript| *transcript != format!("{folder}/{name}.md"));
            }
        }
    }
    no_mistakes("Add these to `transcripts![]` in a file beside them:", &unused);
}
