//! The output fields, options and scenario keys of each release still exist.

use std::collections::BTreeSet;

use super::answers::is_corrected;
use super::fields::{self, Fields};
use super::lists::{fields_of, files, missing, read};
use super::{latest_version, removed, versions};
use crate::repository::generators;
use testkit::sweep;

/// Compares the lists of all versions with the current names.
fn assert_released(list: &str, now: &BTreeSet<String>) {
    let missing: Vec<String> = versions()
        .iter()
        .flat_map(|v| missing(&v.join(list), now, |name| now.contains(name)))
        .collect();
    assert!(missing.is_empty(), "Released names that no longer exist:\n  {}", missing.join("\n  "));
}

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

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn released_fields_and_columns_still_exist() {
    let mut mistakes = Vec::new();
    for version in sweep::choose(vec![latest_version()], versions()) {
        let names = version.join("names");
        for list in sweep::every(8, files(&names)) {
            let file = list.strip_prefix(&names).expect("a list of the version").with_extension("");
            let file = file.to_string_lossy();
            let (command, _) = read(&list);
            let command = command.strip_prefix("slotscope ").expect("a command");
            match fields_of(&version, command, &file) {
                Err(e) => mistakes.push(e),
                Ok(now) => {
                    let names = now.iter().map(|(at, kinds)| line(at, kinds)).collect();
                    // A list that was corrected may have no entries.
                    let is_kept = |name: &str| {
                        is_there(name, &now)
                            || name.contains("[]") && is_corrected(&version, command, name)
                    };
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
    let mut program = slotscope::internal::command().disable_help_subcommand(true);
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
    now.extend(removed::names());
    assert_released("options.txt", &now);
}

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
    let mut now = words(&generators::scenario::reference_markdown());
    now.extend(words(&generators::scenario::lesson_reference_markdown()));
    now.extend(words(&generators::checks::reference_markdown()));
    assert!(now.contains("`[cluster]`: masters") && now.contains("The file: step"), "{now:?}");
    assert_released("scenario-words.txt", &now);
}
