//! Sentinel events, compared with recorded trials of real sentinels.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;

use slotscope::scenario;
use verify::{Recorder, Setup};

use testkit::sweep;

/// The seeds to try for each recorded trial. Some orders of events are rare, but the rarest appears
/// early in this range.
const SEEDS: RangeInclusive<u64> = 111..=350;

/// Maps `scenario/variant`, or `scenario/variant/remark` for a rare case, to the lines of one
/// recorded trial as `[node, text]`.
fn recorded() -> BTreeMap<String, Vec<(String, String)>> {
    let path =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/oracle/sentinel/events.json");
    let text = std::fs::read_to_string(path).expect("the fixture is there");
    serde_json::from_str(&text).expect("the fixture is JSON")
}

/// Replaces a name or an address by its role. `L` leads the failover, `F` does not. `M` is the old
/// master, `P` is promoted, `R` is another replica, and `S` is a sentinel.
fn role_of<'a>(word: &'a str, leader: Option<&str>, promoted: Option<&str>) -> &'a str {
    let host = word.split(':').next().unwrap_or(word);
    match host {
        "127.0.2.1" => "M",
        _ if Some(host) == promoted => "P",
        "127.0.2.2" | "127.0.2.3" => "R",
        _ if host.starts_with("127.0.2.1") => "S",
        _ if word.len() == 5 && word.starts_with("24") => "port",
        _ if Some(word) == leader => "L",
        _ if matches!(word.as_bytes(), [b's', b'0'..=b'9']) => "F",
        _ => word,
    }
}

/// Returns the lines of each sentinel with names and addresses replaced by roles.
fn by_role(lines: &[(String, String)], is_rare: bool) -> Vec<Vec<String>> {
    let find = |tag: &str| lines.iter().find(|(_, text)| text.starts_with(tag));
    let promoted = find("+selected-slave").and_then(|(_, text)| text.split([' ', ':']).nth(2));
    let leader = find("+elected-leader").map(|(node, _)| node.as_str());
    let mut logs: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (node, text) in lines {
        let log = logs.entry(node).or_default();
        if let Some((start, _)) = text.split_once("I will not start a failover before") {
            log.push(start.to_string());
        } else {
            let words = text.split(' ').map(|word| role_of(word, leader, promoted));
            log.push(Vec::from_iter(words).join(" "));
        }
    }
    let mut logs = Vec::from_iter(logs.into_values());
    if is_rare {
        logs = logs.into_iter().map(without_chance).collect();
    }
    logs.sort();
    logs
}

/// Returns the recorded logs that no trial has. They may come from different trials, because each
/// of five sentinels counts the votes at a different moment.
fn unmatched_logs(
    setup: &Setup,
    variant: &str,
    is_rare: bool,
    mut wanted: Vec<Vec<String>>,
) -> Vec<Vec<String>> {
    for seed in SEEDS {
        let mut recorder = Recorder::new(setup, variant, seed);
        if recorder.run().is_none() {
            continue;
        }
        let events = recorder.events().into_iter().filter(|event| event.by_sentinel());
        let lines = Vec::from_iter(events.map(|event| (event.node, event.text)));
        let simulated = by_role(&lines, is_rare);
        wanted.retain(|log| !simulated.contains(log));
        if wanted.is_empty() {
            break;
        }
    }
    wanted
}

/// Removes details that depend on which reply arrives first: the number of sentinels that agree,
/// and who saw the new role or the end of the old master's failure before the new configuration.
/// Used for rare cases, such as two candidates in one epoch, which appeared in 4 of 60 recorded
/// trials.
fn without_chance(lines: Vec<String>) -> Vec<String> {
    let kept =
        lines.into_iter().filter(|l| !l.starts_with("-role-change") && !l.starts_with("-odown"));
    kept.map(|l| l.split(" #quorum").next().unwrap_or("").to_string()).collect()
}

#[test]
fn sentinels_log_the_same_events_as_real_ones() {
    let base =
        scenario::load(Path::new("scenarios/oracle/T1.toml")).expect("the scenario is right");
    for (name, lines) in sweep::every(4, recorded()) {
        let (file, variant) = name.split_once('/').expect("scenario/variant");
        let (variant, remark) = variant.split_once('/').unwrap_or((variant, ""));
        let is_rare = !remark.is_empty();
        let (scenario, down_after) = file.split_once('_').unwrap_or((file, "2000"));
        let mut setup = Setup::new(scenario, Arc::clone(&base.plan));
        setup.knobs.down_after = down_after.parse().expect("a number");
        let wanted = by_role(&lines, is_rare);
        assert!(!wanted.is_empty(), "{name}: the recording has lines");
        let unmatched = unmatched_logs(&setup, variant, is_rare, wanted);
        assert!(unmatched.is_empty(), "{name}: {unmatched:#?}");
    }
}
