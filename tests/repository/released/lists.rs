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
use super::{copy_to_temp_dir, latest_version, slotscope, versions};
use crate::support::sweep;

/// Reads a list. Returns its first line without `# `, and the names.
fn read(path: &Path) -> (String, Vec<String>) {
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
    if names.is_empty() && std::env::var_os("SLOTSCOPE_BLESS").is_some_and(|v| v == "1") {
        let lines: Vec<&str> = now.iter().map(String::as_str).collect();
        fs::write(path, format!("# {first}\n{}\n", lines.join("\n"))).expect("can write the list");
        return Vec::new();
    }
    assert!(!names.is_empty(), "{} is empty: fill it with SLOTSCOPE_BLESS=1", path.display());
    let messages = names.iter().filter_map(|name| check(name));
    messages.map(|message| format!("{}: {message}", path.display())).collect()
}

/// Compares the lists of all versions with the current names.
fn assert_released(list: &str, now: &BTreeSet<String>) {
    let missing: Vec<String> = versions()
        .iter()
        .flat_map(|v| missing(&v.join(list), now, |name| now.contains(name)))
        .collect();
    assert!(missing.is_empty(), "Released names that no longer exist:\n  {}", missing.join("\n  "));
}

// ---- fields of outputs --------------------------------------------------------------------------

/// Formats a field for a list: `number|null failovers[].won`.
fn line(at: &str, kinds: &BTreeSet<&str>) -> String {
    format!("{} {at}", Vec::from_iter(kinds.iter().copied()).join("|"))
}

/// Whether the field exists with the released types. Null matches any type.
fn is_there(name: &str, now: &Fields) -> bool {
    let (kinds, at) = name.split_once(' ').unwrap_or(("", name));
    let has = |now: &BTreeSet<&str>, kind: &str| {
        now.contains(kind) || kind == "null" || now.contains("null")
    };
    now.get(at).is_some_and(|now| kinds.split('|').all(|kind| has(now, kind)))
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
    let words = slotscope::resp::split_args(command).expect("every quote is closed");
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

/// Returns whether a field belongs to the entries of a list that may be empty in this output.
fn is_optional(file: &str, field: &str) -> bool {
    // One node's view gets no plan, so its lists of plans and warnings are empty, as they always
    // could be. The other outages show what their entries have.
    if file.contains("one-view") {
        return field.contains(".advice.") && field.contains("[]");
    }
    // This run warned only in favour of a plan that went around the sentinels.
    file == "explain-sentinel.json" && field.ends_with(" advice.warnings[]")
}

#[test]
fn released_fields_and_columns_still_exist() {
    let mut mistakes = Vec::new();
    for version in sweep::choose(vec![latest_version()], versions()) {
        let names = version.join("names");
        for list in sweep::every(8, files(&names)) {
            let file = list.strip_prefix(&names).expect("a list of the version").with_extension("");
            let file = file.to_string_lossy();
            let command = read(&list).0;
            let command = command.strip_prefix("slotscope ").expect("a command");
            match fields_of(&version, command, &file) {
                Err(e) => mistakes.push(e),
                Ok(now) => {
                    let names = now.iter().map(|(at, kinds)| line(at, kinds)).collect();
                    let is_kept = |name: &str| is_there(name, &now) || is_optional(&file, name);
                    mistakes.extend(missing(&list, &names, is_kept));
                }
            }
        }
    }
    assert!(
        mistakes.is_empty(),
        "Released fields that are missing or have another type:\n  {}",
        mistakes.join("\n  ")
    );
}

#[test]
fn detects_missing_fields_and_changed_types() {
    let now = fields::of_output("x.json", r#"{"a":1,"b":null,"c":"text","new":1}"#).expect("JSON");
    for there in ["number a", "null|number a", "number b", "string c"] {
        assert!(is_there(there, &now), "{there}");
    }
    for missing in ["number d", "string a", "number c"] {
        assert!(!is_there(missing, &now), "{missing}");
    }
}

// ---- commands and their options -----------------------------------------------------------------

fn spellings(argument: &clap::Arg) -> Vec<String> {
    let mut long = argument.get_long_and_visible_aliases().unwrap_or_default();
    long.extend(argument.get_all_aliases().unwrap_or_default());
    let short = argument.get_short_and_visible_aliases().unwrap_or_default();

    let mut all: Vec<String> = long.iter().map(|name| format!("--{name}")).collect();
    all.extend(short.iter().map(|letter| format!("-{letter}")));
    all.extend(argument.get_index().map(|index| format!("argument {index}")));
    all
}

/// Collects everything that can be typed: `lab`, `lab --trials VALUE`, `lab --format json`,
/// `lab --resume`, `lab argument 1`.
fn options(command: &clap::Command, path: &str, found: &mut BTreeSet<String>) {
    for argument in command.get_arguments() {
        let takes_value = argument.get_num_args().is_some_and(|range| range.takes_values());
        for spelling in spellings(argument) {
            let name = format!("{path} {spelling}").trim().to_string();
            if takes_value {
                let values = argument.get_possible_values();
                found.extend(values.iter().map(|value| format!("{name} {}", value.get_name())));
                found.insert(format!("{name} VALUE"));
            } else {
                found.insert(name);
            }
        }
    }
    for below in command.get_subcommands() {
        let path = format!("{path} {}", below.get_name()).trim().to_string();
        options(below, &path, found);
        found.insert(path);
    }
}

#[test]
fn released_commands_and_options_still_exist() {
    let mut program = slotscope::cli::command().disable_help_subcommand(true);
    program.build();
    let mut now = BTreeSet::new();
    options(&program, "", &mut now);
    for some in [
        "lab merge",
        "lab --trials VALUE",
        "lab --format jsonl",
        "lab --resume",
        "run argument 1 VALUE",
    ] {
        assert!(now.contains(some), "{some} was not found");
    }
    assert_released("options.txt", &now);
}

// ---- words of scenario files --------------------------------------------------------------------

/// Headings that have changed since a release, with their old text.
const OLD_HEADINGS: [(&str, &str); 4] = [
    ("Causes of lost writes", "What kills an acknowledged write"),
    ("Events", "What can happen"),
    ("Invariants", "What is checked in every run"),
    ("Network presets", "Presets of the network"),
];

/// Returns the first cell of each table row, with the heading above the table.
fn words(page: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut title = "";
    for text in page.lines() {
        if let Some(heading) = text.strip_prefix("## ") {
            title = OLD_HEADINGS
                .iter()
                .find(|(new, _)| *new == heading)
                .map_or(heading, |(_, old)| old);
        } else if let Some((word, _)) =
            text.strip_prefix("| `").and_then(|rest| rest.split_once('`'))
        {
            found.insert(format!("{title}: {word}"));
        }
    }
    found
}

#[test]
fn released_scenario_keys_still_exist() {
    let mut now = words(&slotscope::scenario::reference_markdown());
    now.extend(words(&slotscope::scenario::lesson_reference_markdown()));
    now.extend(words(&slotscope::hunt::reference_markdown()));
    assert!(now.contains("`[cluster]`: masters") && now.contains("The file: step"), "{now:?}");
    assert_released("scenario-words.txt", &now);
}
