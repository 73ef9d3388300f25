//! Lists and reads the files of the repository.

use std::path::{Path, PathBuf};
use std::{fs, io};

/// Returns the folder of the package.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Reads a file, given by its path from the package root.
pub fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).unwrap_or_else(|e| panic!("{path}: {e}"))
}

/// Returns the rows of the Markdown table whose header begins with this cell, without the header.
pub fn table(path: &str, first_cell: &str) -> Vec<Vec<String>> {
    let page = read(path);
    let header = format!("| {first_cell} |");
    let lines = page.lines().skip_while(|line| !line.starts_with(&header)).skip(2);
    let mut rows = Vec::new();
    for line in lines.take_while(|line| line.starts_with('|')) {
        let cells = line.trim_matches('|').split('|');
        rows.push(cells.map(|cell| cell.trim().to_string()).collect());
    }
    assert!(!rows.is_empty(), "{path} has no table that begins with `{header}`");
    rows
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

/// Returns the paths of the built-in scenarios.
pub fn scenario_files() -> Vec<String> {
    let mut paths = files_ending("scenarios", ".toml");
    paths.retain(|path| path != "scenarios/Cargo.toml");
    paths
}

/// Makes a symbolic link. Windows lets few users do that.
pub fn symlink(target: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
    #[cfg(unix)]
    return std::os::unix::fs::symlink(target, link);
    #[cfg(not(unix))]
    return Err(io::ErrorKind::Unsupported.into());
}
