//! Lists of released names. None of them may disappear; new names are fine.
//!
//! A list is a text file with one name per line. Create a new one with only its first line, which
//! starts with `#`, and fill it with `SLOTSCOPE_BLESS=1 cargo test --test main released`. Existing
//! lists are never rewritten.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use super::fields::{self, Fields};
use super::{copy_to_temp_dir, removed, slotscope};

/// Reads a list. Returns its first line without `# `, and the names.
pub fn read(path: &Path) -> (String, Vec<String>) {
    let text = fs::read_to_string(path).unwrap_or_else(|e| panic!("{}: {e}", path.display()));
    let (first, rest) = text.split_once('\n').unwrap_or((&text, ""));
    let first =
        first.strip_prefix("# ").unwrap_or_else(|| panic!("{}: no `# ` line", path.display()));
    (first.to_string(), rest.lines().map(str::to_string).collect())
}

/// Returns the names in a list.
pub fn released_names(path: &Path) -> Vec<String> {
    read(path).1
}

/// Returns the names in the list that `is_there` rejects, like [`breaks`].
pub fn missing(
    path: &Path,
    now: &BTreeSet<String>,
    is_there: impl Fn(&str) -> bool,
) -> Vec<String> {
    breaks(path, now, |name| if is_there(name) { None } else { Some(name.to_string()) })
}

/// Returns the messages that `check` has for the lines of a list. An empty list is filled with
/// `now` when blessing.
pub fn breaks(
    path: &Path,
    now: &BTreeSet<String>,
    check: impl Fn(&str) -> Option<String>,
) -> Vec<String> {
    let (first, names) = read(path);
    if names.is_empty() && std::env::var_os("SLOTSCOPE_BLESS").is_some_and(|value| value == "1") {
        let lines: Vec<&str> = now.iter().map(String::as_str).collect();
        fs::write(path, format!("# {first}\n{}\n", lines.join("\n"))).expect("can write the list");
        return Vec::new();
    }
    assert!(!names.is_empty(), "{} is empty: fill it with SLOTSCOPE_BLESS=1", path.display());
    let messages = names.iter().filter_map(|name| check(name));
    messages.map(|message| format!("{}: {message}", path.display())).collect()
}

/// The result of a command.
pub struct Finished {
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
    files: BTreeMap<PathBuf, String>,
}

/// Runs a command among the files of a version. The result is shared by all tests.
pub fn run(version: &Path, command: &str) -> Arc<Finished> {
    type Run = Arc<OnceLock<Arc<Finished>>>;
    static RUNS: Mutex<BTreeMap<(PathBuf, String), Run>> = Mutex::new(BTreeMap::new());
    let run = {
        let mut runs = RUNS.lock().unwrap_or_else(PoisonError::into_inner);
        Arc::clone(runs.entry((version.to_path_buf(), command.to_string())).or_default())
    };
    Arc::clone(run.get_or_init(|| Arc::new(run_in_copy(version, command))))
}

fn run_in_copy(version: &Path, command: &str) -> Finished {
    let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
    let command = &removed::upgraded(command);
    let words = engine::resp::split_args(command).expect("every quote is closed");
    let words: Vec<String> = words.into_iter().map(text).collect();
    let dir = copy_to_temp_dir(version);
    for replies in words.iter().filter(|word| word.starts_with("replies/")) {
        add_paths_of_dumps(&dir.path().join(replies));
    }
    let out = slotscope(dir.path(), words.iter().map(String::as_str));
    let mut new_files = BTreeMap::new();
    for path in files(dir.path()) {
        let relative = path.strip_prefix(dir.path()).expect("below the folder");
        if !version.join(relative).exists() {
            new_files.insert(relative.to_path_buf(), text(fs::read(&path).expect("a file")));
        }
    }
    Finished {
        code: out.status.code(),
        stdout: text(out.stdout),
        stderr: text(out.stderr),
        files: new_files,
    }
}

/// Adds the replies which show that each server has files of its own. The stored replies come from
/// one host and predate these questions, so their plans would be withheld, and with them the fields
/// of a plan.
fn add_paths_of_dumps(replies: &Path) {
    let mut text = fs::read_to_string(replies).expect("replies");
    let servers = text.lines().filter_map(|line| line.strip_suffix("> config get min-replicas-*"));
    for server in Vec::from_iter(servers.map(String::from)) {
        let (_, port) = server.rsplit_once(':').expect("an address");
        text += &format!("{server}> config get dir\ndir\n/data/{port}\n");
        text += &format!("{server}> config get dbfilename\ndbfilename\ndump.rdb\n");
    }
    fs::write(replies, text).expect("can write");
}

/// Returns the fields of a command's output: of the file it wrote under this name, or else of
/// stdout.
pub fn fields_of(version: &Path, command: &str, file: &str) -> Result<Fields, String> {
    let made = run(version, command);
    let text = made.files.get(Path::new(file)).unwrap_or(&made.stdout);
    fields::of_output(file, text).map_err(|e| format!("{command}: {e}\n{}", made.stderr))
}

/// Returns all files below a folder.
pub fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut open = vec![folder.to_path_buf()];
    while let Some(path) = open.pop() {
        if path.is_dir() {
            open.extend(fs::read_dir(path).expect("a folder").map(|e| e.expect("an entry").path()));
        } else {
            found.push(path);
        }
    }
    found.sort();
    found
}
