//! The fidelity ledger: a page of the book that lists where the code differs from the functions of
//! Redis that it follows. It is generated from doc comments.
//!
//! A doc comment names its source as `redis: cluster.c clusterGetSlaveRank @7.0.15`, and
//! differences as `deviates: ...` up to the end of the paragraph. The file name can be omitted if
//! the function name is unique. All names are checked against a list of the names in Redis 7.0.15.
//! Functions of later versions name the version: `redis: asmCron @8.4`,
//! `valkey: proceedWithSlotMigration @9.1`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::source::{Item, items};
use super::{files_ending, no_mistakes, page, read};

const INTRODUCTION: &str = "\
<!-- Generated from the doc comments in src/ by tests/repository/tidy/ledger.rs. Do not edit. -->
# Fidelity ledger

Where the simulator is known to differ from the source of Redis 7.0.15. This page is generated from
doc comments, which name the source of a function (`redis: cluster.c clusterGetSlaveRank @7.0.15`)
and how it differs (`deviates: ...`). A test checks every name against the source of Redis.
Functions of later versions are marked with the version.

## Differences

| Slotscope | Redis 7.0.15 | difference |
| --- | --- | --- |
";

/// The names that each file of a release defines.
struct Names {
    server: &'static str,
    version: &'static str,
    title: &'static str,
    files_of: BTreeMap<String, Vec<String>>,
}

/// The release that the simulator follows.
static BASE: LazyLock<Names> = LazyLock::new(|| Names::read("redis", "7.0.15", "Redis 7.0.15"));
/// The other releases that a remark can name.
static LATER: LazyLock<[Names; 2]> = LazyLock::new(|| {
    [Names::read("redis", "8.4", "Redis 8.4"), Names::read("valkey", "9.1", "Valkey 9.1")]
});

impl Names {
    fn read(server: &'static str, version: &'static str, title: &'static str) -> Names {
        let mut files_of: BTreeMap<String, Vec<String>> = BTreeMap::new();
        let text = read(&format!("tests/fixtures/{server}-{version}-names.txt"));
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let (file, names) = line.split_once(": ").expect("a file and its names");
            for name in names.split(' ') {
                files_of.entry(name.to_string()).or_default().push(file.to_string());
            }
        }
        Names { server, version, title, files_of }
    }

    /// Returns the files that define a name. `REPL_STATE_*` matches all names with that prefix.
    fn files(&self, name: &str) -> BTreeSet<String> {
        let Some((prefix, suffix)) = name.split_once('*') else {
            return self.files_of.get(name).into_iter().flatten().cloned().collect();
        };
        let mut found = BTreeSet::new();
        for (name, files) in &self.files_of {
            if name.starts_with(prefix) && name.ends_with(suffix) {
                found.extend(files.iter().cloned());
            }
        }
        found
    }

    /// Whether a longer name ends with this word, as in `AUTH_ACK`.
    fn is_suffix_of_a_name(&self, word: &str) -> bool {
        self.files_of.keys().any(|n| n.strip_suffix(word).is_some_and(|rest| rest.ends_with('_')))
    }
}

/// Returns the file that defines a word of a remark, or `None` if the word is prose. `named_file`
/// is the last file that the remark has named.
fn file_of(word: &str, named_file: Option<&str>, names: &Names) -> Result<Option<String>, String> {
    let files = names.files(word);
    if let Some(file) = named_file
        && files.contains(file)
    {
        return Ok(Some(file.to_string()));
    }
    if !is_code(word) {
        return Ok(None);
    }
    let Some(first) = files.first() else {
        if names.is_suffix_of_a_name(word) {
            return Ok(None);
        }
        return Err(format!("{} has no `{word}`", names.title));
    };
    if let Some(file) = named_file {
        return Err(format!("`{word}` is not in {file} but in {first}"));
    }
    if files.len() > 1 && !word.contains('*') {
        return Err(format!("`{word}` is in several files: name one of {files:?}"));
    }
    Ok(Some(first.clone()))
}

/// Whether a word looks like an identifier, and so must exist in Redis.
fn is_code(word: &str) -> bool {
    let hump =
        word.as_bytes().windows(2).any(|w| w[0].is_ascii_lowercase() && w[1].is_ascii_uppercase());
    word.contains('_') || hump || word.contains('*')
}

/// Checks the text between `redis:` and the version. Returns it with the names of its files.
fn source(text: &str, names: &Names) -> Result<String, String> {
    let mut named_file: Option<&str> = None;
    let mut last_file: Option<String> = None;
    let mut out = Vec::new();
    for raw in text.split_whitespace() {
        let word = raw.trim_matches([',', ';', '(', ')', '`', '+', '.', ':']);
        if word.ends_with(".c") || word.ends_with(".h") {
            named_file = Some(word);
        } else if let Some(file) = file_of(word, named_file, names)? {
            if named_file.is_none() && last_file.as_ref() != Some(&file) {
                out.push(file.clone());
            }
            last_file = Some(file);
        }
        out.push(raw.to_string());
    }
    if last_file.is_none() {
        return Err(format!("`{text}` names no function of {}", names.title));
    }
    Ok(out.join(" "))
}

/// Checks the remarks of a paragraph that name a later release.
fn later_sources(paragraph: &str) -> Vec<Result<String, String>> {
    let mut sources = Vec::new();
    for names in LATER.iter() {
        let Names { server, version, title, .. } = names;
        for remark in paragraph.split(&format!("{server}: ")).skip(1) {
            if let Some((words, _)) = remark.split_once(&format!(" @{version}"))
                && !words.contains('@')
            {
                sources.push(source(words, names).map(|found| format!("{found} ({title})")));
            }
        }
    }
    sources
}

/// Checks the other `redis:` remarks of a paragraph, which must name the base release.
fn base_sources(paragraph: &str) -> Vec<Result<String, String>> {
    let ending = format!("@{}", BASE.version);
    let mut sources = Vec::new();
    for remark in paragraph.split("redis: ").skip(1) {
        let mut versions = remark.split(' ').filter_map(|word| word.strip_prefix('@'));
        if versions.any(|version| LATER.iter().any(|later| later.version == version)) {
            continue;
        }
        sources.push(match remark.split_once(&ending) {
            Some((words, _)) => source(words, &BASE),
            None => Err(format!("`redis: {remark}` does not end in {ending}")),
        });
    }
    sources
}

/// The remarks on one item.
struct Entry {
    item: Item,
    sources: Vec<String>,
    deviations: Vec<String>,
}

/// Returns the remarks in a doc comment, or `None` if there are none.
fn entry(item: Item, mistakes: &mut Vec<String>) -> Option<Entry> {
    let at = format!("{}:{} {}", item.file, item.line, item.path);
    let mut sources = Vec::new();
    let mut deviations = Vec::new();
    for paragraph in item.doc.split("\n\n") {
        let text = paragraph.split_whitespace().collect::<Vec<_>>().join(" ");
        for source in later_sources(&text).into_iter().chain(base_sources(&text)) {
            match source {
                Ok(source) => sources.push(source),
                Err(why) => mistakes.push(format!("{at}: {why}")),
            }
        }
        for part in text.split("deviates: ").skip(1) {
            let part = part.split(" redis: ").next().unwrap_or(part).trim();
            deviations.push(part.to_string());
        }
    }
    if !deviations.is_empty() && sources.is_empty() {
        mistakes.push(format!("{at}: `deviates:` needs a `redis:` remark"));
    }
    (!sources.is_empty()).then_some(Entry { item, sources, deviations })
}

/// Finds remarks outside doc comments, which the ledger would miss.
fn stray_deviations(file: &str, text: &str) -> Vec<String> {
    let lines =
        text.lines().enumerate().filter(|(_, line)| line.trim_start().starts_with("// deviates:"));
    lines.map(|(i, _)| format!("{file}:{}: `deviates:` must be in a doc comment", i + 1)).collect()
}

/// Returns a path as shown in the book: `redis/bus/failover.rs`.
fn short(file: &str) -> &str {
    file.trim_start_matches("src/").trim_start_matches("engine/")
}

fn item_label(item: &Item) -> String {
    if item.path.is_empty() { "the file".into() } else { format!("`{}`", item.path) }
}

fn cell(text: &str) -> String {
    text.replace('|', "\\|")
}

fn ledger(entries: &[Entry]) -> String {
    let mut page = INTRODUCTION.to_string();
    for entry in entries.iter().filter(|entry| !entry.deviations.is_empty()) {
        let difference = cell(&entry.deviations.join(" "));
        let place = format!("`{}` {}", short(&entry.item.file), item_label(&entry.item));
        page += &format!("| {place} | {} | {difference} |\n", cell(&entry.sources.join("; ")));
    }
    page
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_fidelity_ledger_is_up_to_date() {
    let mut entries = Vec::new();
    let mut mistakes = Vec::new();
    for file in files_ending("src", ".rs") {
        let text = read(&file);
        mistakes.extend(stray_deviations(&file, &text));
        for item in items(&file, &text).into_iter().filter(|item| !item.is_test) {
            entries.extend(entry(item, &mut mistakes));
        }
    }
    no_mistakes("Wrong remarks about functions of Redis:", &mistakes);
    page("book/src/internals/fidelity.md", &ledger(&entries));
}

#[test]
fn checks_names_of_redis_functions() {
    let read = |text: &str| source(text, &BASE);
    let ok = |text: &str| read(text).expect("a known name");
    assert_eq!(ok("cluster.c clusterGetSlaveRank"), "cluster.c clusterGetSlaveRank");
    assert_eq!(
        ok("clusterGetSlaveRank, clusterCron"),
        "cluster.c clusterGetSlaveRank, clusterCron"
    );
    assert_eq!(
        ok("the AUTH_ACK branch of clusterProcessPacket"),
        "the AUTH_ACK branch of cluster.c clusterProcessPacket"
    );
    assert_eq!(ok("CLUSTER_TODO_*"), "cluster.h CLUSTER_TODO_*");
    assert_eq!(ok("server.c main"), "server.c main");
    assert_eq!(
        read("clusterGetSlaveRang").unwrap_err(),
        "Redis 7.0.15 has no `clusterGetSlaveRang`"
    );
    let moved = read("replication.c clusterCron").unwrap_err();
    assert_eq!(moved, "`clusterCron` is not in replication.c but in cluster.c");
    assert!(read("the main loop").is_err(), "no name at all");
}

#[test]
fn finds_remarks_in_doc_comments() {
    let text = "
        /// Does it. redis: cluster.c clusterCron @7.0.15: the third part.
        ///
        /// deviates: less
        /// of it.
        ///
        /// More.
        fn complete() {}
        /// deviates: alone
        fn without_source() {}
        /// redis: clusterCron
        fn without_version() {}";
    let mut mistakes = Vec::new();
    let entries: Vec<Entry> =
        items("src/x.rs", text).into_iter().filter_map(|item| entry(item, &mut mistakes)).collect();
    assert_eq!(entries.len(), 1);
    assert_eq!(entries[0].deviations, ["less of it."]);
    assert_eq!(mistakes.len(), 2, "{mistakes:?}");
    assert_eq!(stray_deviations("x", "fn f() {\n    // deviates: x\n}").len(), 1);
}
