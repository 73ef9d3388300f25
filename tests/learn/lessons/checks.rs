//! `slotscope lessons --check`: the built-in lessons pass it, and flawed lessons do not.

use std::io::Write;
use std::process::{Command, Stdio};

use rayon::prelude::*;

use crate::support::program::{Output, output, program};
use testkit::lesson::{SMALL, changed};
use testkit::sweep;

fn lessons(args: &[&str]) -> Output {
    output(program(["--lang", "en", "lessons"]).args(args))
}

/// Runs `lessons` on a file with this text.
fn on_text(text: &str, args: &[&str]) -> Output {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("small.toml");
    std::fs::write(&file, text).expect("written");
    lessons(&[&[file.to_str().expect("a path")], args].concat())
}

/// The check walks each lesson with Enter to the next one, and looks at each screen in both
/// languages at 80x24 and 120x36. It also runs each dial, each fix and each mistake.
#[test]
#[ignore = "slow: .ci/run long"]
fn every_lesson_is_complete_and_shows_what_it_points_at() {
    let check = |number: usize| {
        let checked = lessons(&[&number.to_string(), "--check", "--strict", "-v"]);
        let is_good = checked.code == Some(0) && checked.out.contains("Enter leads through");
        let text = checked.text();
        let lines: Vec<&str> = text.lines().filter(|line| !line.starts_with("  ok")).collect();
        (!is_good).then(|| lines.join("\n"))
    };
    let numbers = sweep::choose(vec![6], (1..=library::count()).collect());
    let failures: Vec<String> = numbers.into_par_iter().filter_map(check).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// The subject is drawn whole, with at most one other figure. Each node shows its role, and moves
/// only if the members of a shard or the sides of a partition change.
#[test]
#[ignore = "slow: .ci/run long"]
fn every_stop_has_one_subject_and_nodes_in_fixed_places() {
    let walk = |(number, lang): (usize, &str)| {
        let walked =
            lessons(&[&number.to_string(), "--screens", "--size", "80x24", "--lang", lang]);
        let screens = Vec::from_iter(walked.out.split("==== "));
        assert!(screens.len() > 10, "{}", walked.text());
        String::from_iter(
            screens.into_iter().filter(|it| it.contains("\nFAIL ") || it.contains("\nNOTE ")),
        )
    };
    let all =
        Vec::from_iter((1..=library::count()).flat_map(|number| [(number, "en"), (number, "zh")]));
    let flawed: String = sweep::every(7, all).into_par_iter().map(walk).collect();
    assert!(flawed.is_empty(), "{flawed}");
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_walk_notes_a_stop_that_points_at_too_much() {
    let crowded = changed(&[(
        "points = \"slots\"",
        r#"points = ["timers n1", "disk n1", "keys", "view n1"]"#,
    )]);
    on_text(&crowded, &["--screens"])
        .has(&["NOTE there are more than 2", "NOTE the nodes have moved"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_check_passes_a_lesson_without_flaws() {
    let good = on_text(SMALL, &["--check", "--strict", "-v"]);
    assert_eq!(good.code, Some(0), "{}", good.text());
    good.has(&["60000 -> none"]);
}

/// Checks [`SMALL`] with these replacements, which must make it fail.
#[track_caller]
fn check_flawed(changes: &[(&str, &str)]) -> Output {
    let checked = on_text(&changed(changes), &["--check", "--strict"]);
    assert_eq!(checked.code, Some(1), "{}", checked.text());
    checked
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_check_finds_what_does_not_fit_on_the_screen() {
    let long = format!("{} Second.", "Many words. ".repeat(150));
    let checked = check_flawed(&[
        ("points = \"slots\"", "points = \"wall\""),
        ("CLUSTER KEYSLOT cart", "INFO"),
        ("The goal.", &long),
        ("points = \"n1\"", "points = \"wall\""),
    ]);
    checked.has(&[
        "FAILED  screen 3, text 1 at 0 s: 80x24 en: missing or cut off: wall",
        "FAILED  screen 3, text 1 at 0 s: 120x36 zh: missing or cut off: wall",
        "FAILED  screen 4, text 2 at 1 s: 80x24 en: missing or cut off: reply",
        "FAILED  screen 1, the goal: 80x24 en: the card is too long",
        "the key moment: 80x24 zh: missing or cut off: wall",
    ]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_check_finds_choices_that_make_no_difference() {
    let checked = check_flawed(&[
        ("by = \"n5\"", "by = \"n4\""),
        ("60000]", "1001]"),
        ("\"n4> CLUSTER INFO\"", "\"n4> CLUSTER FAILOVER TAKEOVER\""),
        ("MSET b x f y", "MSET {f}1 x {f}2 y"),
    ]);
    checked.has(&[
        "FAILED  Who takes over? -> ?",
        "FAILED  dial does not change outage",
        "FAILED  bug 1: exactly one fix must pass, and these do: [1, 2]",
        "FAILED  exercise mistake 1: 0 of 2 goals not met",
    ]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_check_finds_wrong_goals_and_incomplete_lessons() {
    let checked = check_flawed(&[
        ("start = 1000", "start = 60000"),
        ("role.n4 = \"master\"", "role.n4 = \"replica\""),
        ("{b}:2", "{b}:1"),
        ("points = \"reply\"", ""),
        ("at = \"5s\"\nuntil", "at = \"2s\"\nuntil"),
    ]);
    checked.has(&[
        "FAILED  dial: the lesson does not run with its start",
        "FAILED  bug 1: 0 of 1 goal not met",
        "FAILED  exercise solved",
        "FAILED  walk: the solution fails when it is typed",
        "FAILED  incomplete: every text needs `points`",
        "FAILED  incomplete: each question must be answered before the next",
    ]);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn lessons_of_earlier_releases_play_to_their_end() {
    for release in 1..=sweep::choose(1, 4) {
        let root = env!("CARGO_MANIFEST_DIR");
        let file = format!("{root}/tests/fixtures/released/{release}/lesson.toml");
        let checked = lessons(&[&file, "--check", "-v"]);
        checked.has(&["Enter leads through"]);
        assert_eq!(checked.code, Some(0), "{}", checked.text());
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_exam_of_an_earlier_release_passes_its_check() {
    let root = env!("CARGO_MANIFEST_DIR");
    let file = format!("{root}/tests/fixtures/released/4/other-lessons/23-exam.toml");
    let checked = lessons(&[&file, "--check"]);
    assert_eq!(checked.code, Some(0), "{}", checked.text());
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn prints_screens_and_pictures() {
    let screens = on_text(SMALL, &["--screens"]);
    screens.has(&["==== screen 2: text 1 at 0 s", "First, code.", "the result of mistake 1"]);
    let key_moment = on_text(SMALL, &["--svg", "-"]);
    key_moment.has(&["<svg", "n1"]);
    key_moment.lacks(&["Second."]);
    on_text(SMALL, &["--svg", "-", "--screen", "3"]).has(&["<svg", "Second."]);
    on_text(SMALL, &["--svg", "-", "--screen", "0"]).has(&["the lesson has screens 1 to"]);
    on_text(SMALL, &["--screens", "--size", "70x20"]).has(&["at least 80x24"]);
}

/// Runs the scripts in Python. Returns `None` without Python.
fn in_python(scripts: &Output) -> Option<(bool, String)> {
    assert_eq!(scripts.code, Some(0), "{}", scripts.err);
    let mut python = Command::new("python3");
    python.arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/learn/lessons/scripts.py"));
    let mut child = python.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().ok()?;
    child.stdin.take()?.write_all(scripts.out.as_bytes()).expect("Python reads the scripts");
    let result = child.wait_with_output().expect("Python ends");
    Some((result.status.success(), String::from_utf8_lossy(&result.stdout).into()))
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn scripts_do_in_python_what_their_lessons_list() {
    let (ok, report) = in_python(&lessons(&["--scripts"])).expect("python3 is installed");
    assert!(ok && report.contains("ok   06-hash-slots, bug 1, fix 3"), "{report}");
    let run = |text: &str| in_python(&on_text(text, &["--scripts"])).expect("Python");
    let (ok, report) = run(SMALL);
    assert!(ok, "{report}");
    let (ok, report) = run(&changed(&[
        ("print n4 says OK", "print n4 says no"),
        ("CLUSTER FAILOVER TAKEOVER\")", "CLUSTER FAILOVER FORCE\")"),
        ("+ 1)", "+ 2)"),
    ]));
    assert!(!ok && report.matches("FAIL small").count() == 3, "{report}");
}
