//! Rules for the repository: which layer may import which, that released names still exist, that
//! generated pages are up to date, and that texts are translated.
//!
//! `SLOTSCOPE_BLESS=1 cargo test --test main tidy -- --include-ignored` updates generated pages.

mod api;
mod conventions;
mod layers;
mod ledger;
mod libraries;
mod library;
mod links;
mod outputs;
mod pages;
mod shape;
mod source;
mod translations;

use std::fs;
use std::path::{Path, PathBuf};

/// Returns the folder of the package.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Reads a file, given by its path from the package root.
pub fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|e| panic!("{path}: {e}"))
}

/// Returns all files below a folder, or the file itself, as sorted paths from the package root. A
/// missing folder has no files. Links to folders are skipped, so that no file is listed twice.
fn files(below: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut open: Vec<PathBuf> = vec![root().join(below)];
    while let Some(path) = open.pop() {
        if path.is_dir() && !path.is_symlink() {
            let entries = fs::read_dir(&path).expect("a folder of the package");
            open.extend(entries.map(|e| e.expect("an entry of a folder").path()));
        } else if path.is_file() {
            let inside = path.strip_prefix(root()).expect("below the root");
            let parts: Vec<_> = inside.iter().map(|p| p.to_string_lossy()).collect();
            found.push(parts.join("/"));
        }
    }
    found.sort();
    found
}

/// Returns the files with this ending.
pub fn files_ending(below: &str, ending: &str) -> Vec<String> {
    files(below).into_iter().filter(|f| f.ends_with(ending)).collect()
}

/// Returns all Rust files except the fixtures.
fn rust_files() -> Vec<String> {
    let mut paths = Vec::new();
    for folder in ["benches", "src", "tests"] {
        paths.extend(files_ending(folder, ".rs"));
    }
    paths.retain(|path| !path.starts_with("tests/fixtures/"));
    paths
}

/// Returns the README and all pages of the book.
pub fn book_pages() -> Vec<String> {
    let mut pages = files_ending("book/src", ".md");
    pages.push("README.md".to_string());
    pages
}

/// Compares a generated page with its current text, or writes it if `SLOTSCOPE_BLESS=1`.
fn page(path: &str, text: &str) {
    let full = root().join(path);
    if std::env::var_os("SLOTSCOPE_BLESS").is_some_and(|v| v == "1") {
        fs::create_dir_all(full.parent().expect("a file has a folder"))
            .expect("can make the folder");
        fs::write(full, text).expect("can write the page");
        return;
    }
    let have = fs::read_to_string(full).unwrap_or_default();
    if have != text {
        let line = have.lines().zip(text.lines()).position(|(a, b)| a != b);
        let line = line.unwrap_or(have.lines().count().min(text.lines().count()));
        panic!(
            "{path} is out of date at line {}:\n  is:        {}\n  should be: {}\nUpdate it with: \
             SLOTSCOPE_BLESS=1 cargo test --test main tidy -- --include-ignored",
            line + 1,
            have.lines().nth(line).unwrap_or("(end of file)"),
            text.lines().nth(line).unwrap_or("(end of file)"),
        );
    }
}

/// Panics with the rule and all violations.
pub fn no_mistakes(rule: &str, mistakes: &[String]) {
    assert!(mistakes.is_empty(), "{rule}\n  {}", mistakes.join("\n  "));
}
