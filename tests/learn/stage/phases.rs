//! The stage, `explain` and `lab` show the same phases.

#![allow(clippy::disallowed_types)] // metrics are floats

use std::path::Path;

use engine::base::Dur;
use lab::measure;
use slotscope::scenario;

use super::{player, screen_at};
use crate::support::program::slotscope;
use testkit::sweep;

/// The names of one phase.
struct Names {
    explain: &'static str,
    lab: &'static str,
    picture: &'static str,
}

const CLUSTER: &[Names] = &[
    Names { explain: "silence", lab: "silence", picture: "silence" },
    Names { explain: "agreement", lab: "agreement", picture: "agreement" },
    Names { explain: "failed attempt", lab: "failed attempt", picture: "failed attempt" },
    Names { explain: "election delay", lab: "election delay", picture: "election delay" },
    Names { explain: "request", lab: "request", picture: "hand-over" },
    Names { explain: "offset", lab: "offset", picture: "hand-over" },
    Names { explain: "catch-up", lab: "catch-up", picture: "hand-over" },
    Names { explain: "start", lab: "start", picture: "hand-over" },
    Names { explain: "votes", lab: "votes", picture: "votes" },
];

const SENTINEL: &[Names] = &[
    Names { explain: "silence", lab: "silence", picture: "silence" },
    Names { explain: "agreement", lab: "agreement", picture: "agreement" },
    Names { explain: "election delay", lab: "epoch", picture: "election delay" },
    Names { explain: "start", lab: "command", picture: "start" },
    Names { explain: "votes", lab: "election", picture: "votes" },
    Names { explain: "selection", lab: "selection", picture: "promotion" },
    Names { explain: "instruction", lab: "order", picture: "promotion" },
    Names { explain: "promotion", lab: "promotion", picture: "promotion" },
];

/// Checks a scenario with one failover.
fn assert_same_numbers(name: &str, names: &[Names]) {
    let scenario = scenario::load(Path::new(name)).unwrap_or_else(|e| panic!("{e}"));
    let metrics = measure(&scenario.run(scenario.seed, scenario.explained_at()));
    let time = |metric: &str| Some(Dur((metrics.get(metric).copied()?? * 1000.0).round() as u64));

    let (_, explained) = slotscope(["explain", name]);
    let mut drawn: Vec<(&str, Dur)> = Vec::new();
    for Names { explain: phase, lab: key, picture: label } in names {
        let length = time(&format!("phase: {key}")).unwrap_or(Dur::ZERO);
        if length == Dur::ZERO {
            continue;
        }
        let row = explained.lines().find_map(|line| line.strip_prefix(&format!("  {phase}  ")));
        let is_same = row.is_some_and(|row| row.trim_start().starts_with(&length.rounded()));
        assert!(is_same, "{name}: {phase} {length}\n{explained}");
        match drawn.last_mut() {
            Some((last, sum)) if last == label => *sum += length,
            _ => drawn.push((label, length)),
        }
    }
    let mut texts = Vec::new();
    for (label, length) in &drawn {
        texts.push(format!("{label} {}", length.rounded()));
    }
    assert!(texts.len() > 1, "{name}\n{explained}");

    // A narrow figure has shorter names and fewer digits.
    let stage = screen_at(&mut player(name, (420, 60)), scenario.script.end.0 / 1000);
    for text in texts {
        assert!(stage.contains(&text), "{name}: {text}\n{stage}");
    }
}

#[test]
fn a_failover_in_a_cluster_has_the_same_numbers_everywhere() {
    for name in sweep::every(3, ["two-replicas", "chapter-cluster", "frozen-master"]) {
        assert_same_numbers(name, CLUSTER);
    }
}

#[test]
fn a_failover_by_sentinels_has_the_same_numbers_everywhere() {
    assert_same_numbers("sentinel/split-vote", SENTINEL);
    assert_same_numbers("13-sentinel", SENTINEL);
}
