//! Notes and damaged values in the pastes of `tests/fixtures`.

use std::path::{Path, PathBuf};

use super::{Assumptions, Present};
use crate::what_if::Layout;
use crate::what_if::evidence::Reading;
use crate::what_if::sentinels::{Watch, is_sentinel};
use engine::base::Rng;
use engine::redis::rules::Version;
use testkit::sweep;

/// The text before and after a remark.
type Style = (&'static str, &'static str);

const CLEAR_STYLES: &[Style] = &[
    (" <-- ", ""),
    ("<- ", ""),
    ("\t<=== ", ""),
    (" <<< ", ""),
    ("   # ", ""),
    (" // ", ""),
    (" /* ", " */"),
    (" -- ", ""),
    (" !!! ", ""),
    (" ?? ", ""),
    (" (", ")"),
    (" ← ", ""),
    ("⬅️", ""),
    (" 👈 ", ""),
    ("　＃ ", ""),
];
/// These could be a part of a name, or begin a message if they are alone in their line.
const OTHER_STYLES: &[Style] = &[
    ("#", ""),
    ("(", ")"),
    ("（", "）"),
    (" [", "]"),
    (" 【", "】"),
    (" - ", ""),
    (" — ", ""),
    (" -> ", ""),
    (" => ", ""),
    (" ; ", ""),
    (" *** ", " ***"),
    (" 注意 ", ""),
    ("，注意", ""),
];
/// What may separate plain words from a value, or from a row of CLUSTER NODES.
const PLAIN_SEPARATORS: &[&str] = &["  ", "\t", ", ", "; ", ". ", "! ", "? "];
const PLAIN_REMARKS: &[&str] =
    &["ok", "down before", "16 GB RAM", "2 days old", "128GB disk", "6000 keys", "10:15 restarted"];
const REMARKS: &[&str] = &[
    "here",
    "why?",
    "this one",
    "ok",
    "down",
    "failed with an error",
    "was master before",
    "role:slave since 10:15",
    "10.0.0.1:6379 is gone",
    "5461-10922",
    "don't do \"that\"",
    "see the log | grep x > out",
    "这里有问题",
    "主节点，已经挂了！",
];

fn fixtures() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fixtures")
}

/// Returns the names and the texts of all pastes.
fn pastes() -> Vec<(String, String)> {
    let mut pastes = Vec::new();
    for folder in ["incidents/cluster", "incidents/sentinel", "inputs/what-if", "real"] {
        for entry in std::fs::read_dir(fixtures().join(folder)).expect("a folder") {
            let name = format!("{folder}/{}", entry.expect("a file").file_name().display());
            let endings = [".txt", ".nodes", ".raw", ".csv", ".resp3", "masters.json"];
            if endings.iter().any(|ending| name.ends_with(ending)) {
                let text = std::fs::read_to_string(fixtures().join(&name)).expect("a text");
                pastes.push((name, text));
            }
        }
    }
    pastes.sort();
    pastes
}

fn present(reading: &Reading<'_>) -> Present {
    let assumed = Assumptions {
        version: Version::default(),
        overrides_versions: false,
        node_timeout_ms: 15_000,
        overrides_timeouts: false,
    };
    Present::of(&reading.evidence, &assumed)
}

/// Returns the present state with its facts, and the layout whose failures are surveyed.
fn verdict(text: &str) -> String {
    let Ok(reading) = Reading::of("t", text) else { return "refused".into() };
    let state = match present(&reading) {
        Present::Calm(_) => "calm".into(),
        Present::Troubled(it) => format!("{} {} {:?}", it.verdict(), it.is_urgent(), it.facts()),
    };
    let layout = if is_sentinel(text) {
        let watch = Watch::of(&reading).ok();
        format!("{:?}", watch.map(|watch| Watch { notes: Vec::new(), ..watch }))
    } else {
        format!("{:?}", Layout::of(&reading).ok().map(|layout| layout.members))
    };
    format!("{state}\n{layout}")
}

fn pick<T: Copy>(items: &[T], rng: &mut Rng) -> T {
    items[rng.below(items.len() as u32) as usize]
}

/// Returns whether a line is a row of CLUSTER NODES, a field of INFO or a sentinel's raw value.
fn takes_plain_words(previous: &str, line: &str) -> bool {
    let is_field = line.split_once(':').is_some_and(|(name, value)| {
        let is_name = name.bytes().all(|b| b.is_ascii_lowercase() || b == b'_');
        is_name && !value.is_empty() && !value.contains(' ')
    });
    let is_value = ["ip", "port", "flags", "quorum", "slave-priority"].contains(&previous);
    is_field || is_value || line.contains('@') && line.contains("connected")
}

/// Returns a note for two of three lines, and an empty text for the others.
fn random_notes(text: &str, rng: &mut Rng) -> Vec<String> {
    let all_styles = [CLEAR_STYLES, OTHER_STYLES].concat();
    let mut notes = Vec::new();
    let mut previous = "";
    for line in text.lines() {
        let is_name =
            ["name", "dir", "dbfilename"].contains(&previous) || line.starts_with("name ");
        let (start, end) =
            pick(if is_name || line.is_empty() { CLEAR_STYLES } else { &all_styles }, rng);
        notes.push(match rng.below(3) {
            0 => String::new(),
            1 if takes_plain_words(previous, line) => {
                format!("{}{}", pick(PLAIN_SEPARATORS, rng), pick(PLAIN_REMARKS, rng))
            }
            _ => format!("{start}{}{end}", pick(REMARKS, rng)),
        });
        previous = line;
    }
    notes
}

/// Adds notes to the first lines of a text.
fn with_notes(text: &str, notes: &[String]) -> String {
    let mut noted = String::new();
    for (i, line) in text.split_inclusive('\n').enumerate() {
        let content = line.trim_end_matches(['\r', '\n']);
        let note = notes.get(i).map_or("", String::as_str);
        noted += &format!("{content}{note}{}", &line[content.len()..]);
    }
    noted
}

#[test]
fn notes_at_the_ends_of_lines_never_change_the_verdict() {
    let pastes = pastes();
    assert!(pastes.len() > 80, "only {} pastes", pastes.len());
    let mut mistakes = Vec::new();
    for (name, text) in &pastes {
        let expected = verdict(text);
        for seed in 0..sweep::choose(1, 20) {
            let notes = random_notes(text, &mut Rng::named(seed, name));
            let is_same = |end: usize| verdict(&with_notes(text, &notes[..end])) == expected;
            if !is_same(notes.len()) {
                let i = Vec::from_iter(1..=notes.len()).partition_point(|&end| is_same(end));
                let line = text.lines().nth(i).unwrap_or_default();
                mistakes.push(format!("{name}:{}, seed {seed}: {line}{}", i + 1, notes[i]));
            }
        }
    }
    assert!(mistakes.is_empty(), "{} verdicts changed:\n{}", mistakes.len(), mistakes.join("\n"));
}

#[test]
fn a_number_before_a_note_is_a_slot_unless_another_node_has_it() {
    let table = |ends: [&str; 4]| {
        let rows = ends.iter().enumerate().map(|(i, end)| {
            let flags = if i == 0 { "myself,master" } else { "master" };
            format!("{i:040} 10.0.0.{i}:7000@17000 {flags} - 0 0 {i} connected{end}\n")
        });
        verdict(&String::from_iter(rows))
    };
    assert_eq!(
        table([" 0-5460 8000 keys", " 5461-10922 12000 keys", " 10923-16383 9 GB", " 0 keys"]),
        table([" 0-5460", " 5461-10922", " 10923-16383", ""])
    );
    assert_eq!(
        table([" 0-5460 8000 moved here", " 5461-7999 8001-10922", " 10923-16382", " 16383 hot"]),
        table([" 0-5460 8000", " 5461-7999 8001-10922", " 10923-16382", " 16383"])
    );
}

#[test]
fn an_unreadable_value_is_named_and_is_neither_good_nor_bad() {
    let table = std::fs::read_to_string(fixtures().join("inputs/what-if/nodes-with-prompt.txt"));
    let table = table.expect("a text");
    for (name, value) in [
        ("cluster_state", "okay"),
        ("aof_last_write_status", "error"),
        ("loading", "yes"),
        ("master_host", "???"),
        ("role", "主"),
        ("master_link_status", ""),
        ("maxmemory", "1 000"),
        ("maxmemory_policy", "lru"),
        ("db0", "keys=many,expires=0"),
    ] {
        let text = format!("{table}10.0.0.1:7000> info\n{name}:{value}\n");
        let reading = Reading::of("t", &text).expect("replies");
        assert!(matches!(present(&reading), Present::Calm(_)), "{name} is taken for trouble");
        let fact = format!("the value of `{name}` from 10.0.0.1:7000 cannot be read");
        assert_eq!(reading.evidence.gap.map(|gap| gap.describe()), Some(fact));
    }
}

#[test]
fn a_group_may_have_a_chinese_name_in_both_raw_formats() {
    for text in [
        "name\n商店 # ours\nip\n10.0.0.1\nflags\nmaster\n",
        "name 商店 # ours\nip 10.0.0.1\nflags master\n",
    ] {
        let text = format!("10.0.0.1:26379> sentinel masters\n{text}");
        let evidence = Reading::of("t", &text).expect("replies").evidence;
        let master = evidence.witnesses[0].records.iter().next().expect("a record");
        assert_eq!(master.text("name"), Some("商店"));
    }
}
