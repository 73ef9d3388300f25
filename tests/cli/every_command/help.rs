//! The help of the program and of its commands.

use std::path::Path;

use rayon::prelude::*;

use crate::support::no_mistakes;
use crate::support::program::{PROGRAM, output, program};
use crate::support::transcript::{self, can_run, page::Page};

/// The files that the examples name, each with the command that makes it.
const INPUTS: [(&str, &str); 5] = [
    ("keys.txt", "seq 1000 > keys.txt"),
    ("nodes.txt", "cp $FIXTURES/inputs/what-if/three-machines.txt nodes.txt"),
    ("logs/", "slotscope run failover --log logs"),
    ("part1", "slotscope lab failover --trials 2 --out part1 --shard 0/2"),
    ("part2", "slotscope lab failover --trials 2 --out part2 --shard 1/2"),
];

#[test]
fn help_lists_each_command_in_one_line() {
    let help = output(program(["--help"]).env_remove("COLUMNS")).out;
    let commands = help.split_once("Options:").expect("options").0;
    assert!(!commands.contains("\n   "), "a description is wrapped:\n{help}");
    assert!(help.contains("Learn:\n  learn "), "{help}");
    assert!(help.contains("Hash slots:\n  bench ") && !help.contains("  shot "), "{help}");
}

#[test]
fn a_help_has_no_empty_default_and_compares_servers_only_where_it_can() {
    for command in ["play", "export", "run", "explain", "serve", "lab budget", "lab", "hunt"] {
        let help = output(program(command.split(' ')).arg("--help"));
        help.lacks(&["[default: ]"]);
        let server = help.out.lines().find(|line| line.trim_start().starts_with("--server"));
        let compares = server.is_some_and(|line| line.contains("compared"));
        assert_eq!(compares, ["lab", "hunt"].contains(&command), "{command}: {server:?}");
    }
}

/// Checks both helps of a command, and those of its subcommands.
fn check_helps(command: &clap::Command, words: &[&str], lang: &str) {
    let [short, long] = ["-h", "--help"]
        .map(|help| output(program(words).args([help, "--lang", lang]).env("COLUMNS", "80")).out);
    assert!(short.lines().count() <= 30, "{short}");
    let pointer = [&["slotscope"], words, &["--help"]].concat().join(" ");
    assert!(short.trim_end().ends_with(&pointer), "{short}");
    for option in command.get_arguments().filter(|arg| !arg.is_hide_set()) {
        let Some(name) = option.get_long() else { continue };
        let label = format!("--{name}");
        let is_listed = |help: &str| {
            let mut rows = help.lines().filter(|line| line.starts_with("  -"));
            rows.any(|row| row.split_whitespace().take(2).any(|word| word == label))
        };
        assert!(is_listed(&long), "{label} is missing:\n{long}");
        assert_eq!(is_listed(&short), !option.is_hide_short_help_set(), "{label}:\n{short}");
    }
    for inner in command.get_subcommands() {
        check_helps(inner, &[words, &[inner.get_name()]].concat(), lang);
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_short_help_fits_one_screen_and_the_long_one_has_every_option() {
    for lang in ["en", "zh"] {
        check_helps(&slotscope::internal::command(), &[], lang);
    }
}

/// Returns the examples on the help page of a command, and on those of its subcommands.
fn examples(command: &clap::Command, words: &[&str]) -> Vec<Vec<String>> {
    let help = output(program(words).arg("--help")).out;
    let lines = help.lines().filter(|line| line.starts_with("  slotscope "));
    let mut pages = vec![Vec::from_iter(lines.map(|line| line.trim().to_string()))];
    for inner in command.get_subcommands() {
        pages.extend(examples(inner, &[words, &[inner.get_name()]].concat()));
    }
    pages
}

#[test]
fn each_help_page_has_two_or_three_examples() {
    for page in examples(&slotscope::internal::command(), &[]) {
        assert!((2..=3).contains(&page.len()), "{page:?}");
    }
}

/// Returns a section of a transcript that runs an example, with few trials, and on free ports.
fn section(example: &str) -> String {
    let words = Vec::from_iter(example.split(' '));
    let (needs, line) = match words[1..] {
        ["play" | "learn", ..] => ("<!-- needs: a terminal -->\n", example.into()),
        ["serve", ..] => ("", format!("{example} --port 0 --control 0")),
        ["verify", ..] => {
            ("<!-- needs: redis-server -->\n", format!("{example} --trials 3 --simulated 40"))
        }
        ["lab", "merge", ..] => ("", example.into()),
        ["lab", "no-return", ..] => ("", format!("{example} --branches 2 --points 3")),
        ["lab", ..] if !words.contains(&"--trials") => ("", format!("{example} --trials 2")),
        _ => ("", example.into()),
    };
    format!("{needs}```sh\n{line}\n```\n")
}

#[test]
#[ignore = "needs redis-server: .ci/run slow"]
fn the_examples_of_the_help_work() {
    let run = |page: &Vec<String>| {
        let markdown = String::from_iter(page.iter().map(|example| section(example)));
        assert!(Page::parse(&markdown).blocks.iter().all(can_run), "would skip: {markdown}");
        let needed = INPUTS.iter().filter(|(file, _)| markdown.contains(file));
        let inputs = String::from_iter(needed.map(|(_, line)| format!("```sh\n{line}\n```\n")));
        transcript::run(&(inputs + &markdown), Path::new(PROGRAM)).mistakes(&page[0])
    };
    let pages = examples(&slotscope::internal::command(), &[]);
    let mistakes: Vec<String> = pages.par_iter().flat_map(run).collect();
    no_mistakes("These examples fail:", &mistakes);
}
