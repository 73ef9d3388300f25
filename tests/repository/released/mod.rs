//! Files that earlier releases stored still open, and their names and answers still hold.
//!
//! `tests/fixtures/released` has a folder for each release; its README explains how to add
//! one. The `library.rs` of the last release is a separate test in `Cargo.toml`.

mod answers;
mod experiments;
pub mod fields;
mod inputs;
pub mod lists;
mod names;
mod removed;
mod runs;
mod search;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;

use serde_json::Value;

use crate::support::program::program;

/// Returns the folders of all releases.
pub fn versions() -> Vec<PathBuf> {
    let all = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/released");
    let entries = fs::read_dir(all).expect("the folder of released files");
    let mut found: Vec<PathBuf> =
        entries.map(|e| e.expect("an entry").path()).filter(|p| p.is_dir()).collect();
    found.sort();
    assert!(!found.is_empty());
    found
}

/// Returns the folder of the latest release.
fn latest_version() -> PathBuf {
    versions().pop().expect("a release")
}

/// Returns the folders of the releases that stored this file or folder.
pub fn versions_with(name: &str) -> Vec<PathBuf> {
    let mut found = versions();
    found.retain(|version| version.join(name).exists());
    assert!(!found.is_empty(), "no release has {name}");
    found
}

/// Copies the files of a version, because opening them may change them.
pub fn copy_to_temp_dir(version: &Path) -> tempfile::TempDir {
    fn copy(from: &Path, to: &Path) {
        fs::create_dir_all(to).expect("can make a folder");
        for entry in fs::read_dir(from).expect("a folder") {
            let (path, name) = entry.map(|e| (e.path(), e.file_name())).expect("an entry");
            if path.is_dir() {
                copy(&path, &to.join(name));
            } else {
                fs::write(to.join(name), fs::read(&path).expect("a file")).expect("can copy");
            }
        }
    }
    let dir = tempfile::tempdir().expect("a temporary folder");
    copy(version, dir.path());
    dir
}

/// Runs the program in a folder.
pub fn slotscope<'a>(dir: &Path, words: impl IntoIterator<Item = &'a str>) -> Output {
    program(words).current_dir(dir).output().expect("slotscope runs")
}

/// Returns the JSON that a command prints. Its exit code must be one of `codes`.
fn json(dir: &Path, words: &[&str], codes: &[i32]) -> Value {
    let out = slotscope(dir, words.iter().copied());
    let stderr = String::from_utf8_lossy(&out.stderr);
    assert!(
        out.status.code().is_some_and(|c| codes.contains(&c)),
        "{words:?}: {}: {stderr}",
        out.status
    );
    serde_json::from_slice(&out.stdout).unwrap_or_else(|e| panic!("{words:?}: {e}: {stderr}"))
}

/// Returns the complete lines of a trials file. A killed run may have left half a line at the end.
fn whole_lines(path: &Path) -> String {
    let text = fs::read_to_string(path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    text[..text.rfind('\n').map_or(0, |i| i + 1)].to_string()
}

/// Parses JSON lines.
fn rows(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}
