//! Generated reference pages of the book.

use engine::base::Lang;
use engine::base::Quantiles;
use engine::world::net::NetModel;
use engine::world::plan::Step;
use scenario::steps::line;
use scenario::{GLOSSARY, Term};

use super::source::doc;
use super::{page, read};
use crate::learn::lessons::{AnsweredLesson, answered_lessons, lessons};
use crate::repository::generators;
use crate::support::program::{output, program};

/// Returns the first line of a generated page.
fn generated_header(what: &str) -> String {
    format!("<!-- Generated from {what} by tests/repository/tidy/pages.rs. Do not edit. -->\n")
}

#[test]
fn the_page_of_directives_is_up_to_date() {
    let text = generated_header("src/engine/params/table.rs")
        + &generators::directives::reference_markdown();
    page("book/src/reference/directives.md", &text);
}

#[test]
fn the_page_of_versions_is_up_to_date() {
    let text =
        generated_header("src/engine/redis/rules/") + &generators::versions::reference_markdown();
    page("book/src/reference/versions.md", &text);
}

#[test]
fn the_page_of_scenario_files_is_up_to_date() {
    let text =
        generated_header("src/scenario/schema") + &generators::scenario::reference_markdown();
    page("book/src/reference/scenario.md", &text);
    let text = generated_header("src/scenario/schema")
        + &generators::scenario::lesson_reference_markdown();
    page("book/src/reference/lesson.md", &text);
}

#[test]
fn the_page_of_faults_and_checks_is_up_to_date() {
    let text = generated_header("src/verify/hunt/swarm.rs and src/engine/check/invariant")
        + &generators::checks::reference_markdown();
    page("book/src/reference/checks.md", &text);
}

#[test]
fn the_page_of_commands_is_up_to_date() {
    let mut text = generated_header("src/cli/")
        + "# Commands\n\nThe output of `--help` for each command. `-h` shows only the common options.\n";
    manual(&mut text, &slotscope::internal::command(), &[]);
    page("book/src/reference/commands.md", &text);
}

/// Adds the long help of a command and its subcommands. `words` name the command.
fn manual(out: &mut String, command: &clap::Command, words: &[&str]) {
    let name = [&["slotscope"], words].concat().join(" ");
    let help = output(program(words).arg("--help").env("COLUMNS", "100")).out;
    out.push_str(&format!("\n## `{name}`\n\n```text\n{help}```\n"));
    for below in command.get_subcommands() {
        manual(out, below, &[words, &[below.get_name()]].concat());
    }
}

#[test]
fn the_page_of_limits_is_up_to_date() {
    let text = generated_header("tests/repository/generators/limits.rs")
        + &generators::limits::reference_markdown();
    page("book/src/reference/limits.md", &text);
}

#[test]
fn the_page_of_keys_is_up_to_date() {
    page(
        "book/src/reference/keys.md",
        &(generated_header("src/learn/tui/keys.rs") + &generators::keys::reference_markdown()),
    );
}

const FACTS_INTRODUCTION: &str = "\
# Trace events

Everything that can happen in a run. Each event has a time, a host and the event that caused it. \
A trace keeps
events up to its level: headline, notice, debug or packet, and always those of the level account. \"Self\" is the host of the event. The \
fields are
explained with the [outputs](outputs.md#fields-of-facts).
";

/// Returns the section titles of the enum `Fact` with their lines.
fn sections(text: &str) -> Vec<(String, usize)> {
    let lines = text.lines().enumerate().filter_map(|(i, line)| {
        let title = line.trim().strip_prefix("// ---- ")?.trim_end_matches(['-', ' ']);
        Some((title.to_string(), i + 1))
    });
    lines.collect()
}

/// Returns the level of a variant, read from the match in `Fact::level`.
fn level(table: &str, fact: &str) -> String {
    let row = table.lines().find_map(|line| {
        let (pattern, row) = line.strip_prefix("    ")?.split_once(" => ")?;
        (pattern.split(' ').next() == Some(fact)).then_some(row)
    });
    row.and_then(|row| row.split(' ').next()).unwrap_or("Notice").to_lowercase()
}

fn facts() -> String {
    let text = read("src/engine/trace/fact.rs");
    let code = syn::parse_file(&text).expect("Rust");
    let fact = code.items.iter().find_map(|item| match item {
        syn::Item::Enum(e) if e.ident == "Fact" => Some(e),
        _ => None,
    });
    let table = read("src/engine/trace/table.rs");
    let mut sections = sections(&text).into_iter().peekable();
    let mut out = generated_header("src/engine/trace/fact.rs");
    out.push_str(FACTS_INTRODUCTION);
    for variant in &fact.expect("the enum Fact").variants {
        let line = variant.ident.span().start().line;
        while let Some((mut title, _)) = sections.next_if(|(_, start)| *start < line) {
            title[..1].make_ascii_uppercase();
            out += &format!("\n## {title}\n\n");
            out += "| event | fields | level | description |\n| --- | --- | --- | --- |\n";
        }
        let name = variant.ident.to_string();
        let fields = variant.fields.iter().filter_map(|f| f.ident.as_ref());
        let fields: Vec<String> = fields.map(|f| format!("`{f}`")).collect();
        let level = level(&table, &name);
        let what = doc(&variant.attrs).replace('\n', " ");
        out += &format!("| `{name}` | {} | {level} | {} |\n", fields.join(", "), what.trim());
    }
    out
}

#[test]
fn the_page_of_facts_is_up_to_date() {
    let text = facts();
    assert!(text.contains("| `Killed` |  | headline |"), "{text}");
    assert!(text.contains("| `Pinged` | `node` | debug |"), "{text}");
    page("book/src/reference/facts.md", &text);
}

/// Replaces the text between `<!-- NAME: ... -->` and `<!-- end of NAME -->` on a page.
fn check_generated_part(path: &str, name: &str, made: &str) {
    let text = read(path);
    let (head, rest) =
        text.split_once(&format!("<!-- {name}: ")).expect("the mark before the part");
    let (from, rest) = rest.split_once(" -->\n").expect("the end of the mark");
    let (_, tail) =
        rest.split_once(&format!("<!-- end of {name} -->")).expect("the mark after the part");
    page(path, &format!("{head}<!-- {name}: {from} -->\n{made}<!-- end of {name} -->{tail}"));
}

#[test]
fn the_book_has_the_examples_that_ci_runs() {
    for (page, file, language) in [
        ("serve.md", "failover.py", "python"),
        ("serve.md", "sentinel.py", "python"),
        ("reference/packages.md", "replicated_writes.py", "python"),
        ("reference/packages.md", "failover.js", "js"),
        ("reference/packages.md", "failover.rs", "rust"),
    ] {
        let text = read(&format!("tests/packages/examples/{file}"));
        check_generated_part(
            &format!("book/src/{page}"),
            file,
            &format!("```{language}\n{text}```\n"),
        );
    }
}

#[test]
fn the_network_page_has_all_presets() {
    let mut rows = String::from(
        "| preset | one-way latency in a zone, microseconds: min, median, p90, p99, max | between \
         zones | lost per million | bytes/s |\n| --- | --- | --- | --- | --- |\n",
    );
    for preset in NetModel::PRESETS {
        let times = |q: Quantiles| {
            [q.min(), q.p50(), q.p90(), q.p99(), q.max()].map(|d| d.0.to_string()).join(", ")
        };
        let speed = match preset.bandwidth {
            0 => "unlimited".to_string(),
            bytes => bytes.to_string(),
        };
        rows.push_str(&format!(
            "| `{}` | {} | {} | {} | {speed} |\n",
            preset.preset,
            times(preset.latency),
            times(preset.latency_zones),
            preset.loss_ppm
        ));
    }
    check_generated_part("book/src/internals/network-and-hosts.md", "presets", &rows);
}

/// Returns the output of the program.
fn printed(words: &[&str]) -> String {
    let output = output(&mut program(words));
    assert_eq!(output.code, Some(0), "{}", output.err);
    output.out
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_pictures_of_the_readme_are_up_to_date() {
    let kill = "export sandbox --animation - --at 4s --until 15s --size 100x30 --frames 5";
    let words: Vec<&str> = kill.split(' ').chain(["--do", "kill n1"]).collect();
    page("book/src/images/failover.svg", &printed(&words));
    for (name, run) in [
        ("replay", "frozen-master --at 17s"),
        ("two-runs", "failover --sweep cluster-node-timeout=2s,15s --at 14s"),
    ] {
        let line = format!("export {run} --size 100x30 --svg -");
        page(&format!("book/src/images/{name}.svg"), &printed(&Vec::from_iter(line.split(' '))));
    }
    let file = "scenarios/cluster/chapter-cluster.toml";
    let size = ["--size", "110x32", "--speed", "2", "--frames", "4"];
    let cast = printed(
        &[&["export", file, "--cast", "-", "--at", "4s", "--until", "26s"], &size[..]].concat(),
    );
    page("book/src/images/failover.cast", &cast);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_pages_of_lessons_are_up_to_date() {
    for AnsweredLesson { name, scenario, truths } in answered_lessons() {
        let lesson = scenario.lesson.as_ref().expect("a lesson");
        let file = format!("scenarios/lessons/{name}.toml");
        let step = |s: &Step| format!("{:<6} {}\n", s.at.to_string(), line(&s.action));
        let solution: String = lesson.exercise.solution.iter().map(step).collect();
        for lang in Lang::ALL {
            let made = lang.scope(|| {
                generators::lesson::markdown(
                    name,
                    scenario,
                    truths,
                    &format!("../../images/lessons/{}", lang.name()),
                    &solution,
                )
            });
            page(
                &format!("book/src/lessons/{}/{name}.md", lang.name()),
                &(generated_header(&file) + &made),
            );
        }
    }
}

#[test]
fn the_glossary_is_up_to_date() {
    let mut text = String::from("| term 术语 | meaning | 含义 |\n| --- | --- | --- |\n");
    for Term { word, meaning } in GLOSSARY {
        let both = if word.en == word.zh {
            word.en.to_string()
        } else {
            format!("{} {}", word.en, word.zh)
        };
        text += &format!("| {both} | {} | {} |\n", meaning.en, meaning.zh);
    }
    check_generated_part("book/src/reference/glossary.md", "terms", &text);
}

#[test]
fn the_summary_has_the_lessons() {
    let all = lessons();
    for lang in Lang::ALL {
        // The program's list has the sections and the core path.
        let list = printed(&["lessons", "--lang", lang.name()]);
        let lines = Vec::from_iter(list.lines());
        let mut rows = String::new();
        for (name, scenario) in &all {
            let lesson = scenario.lesson.as_ref().expect("a lesson");
            let number = lesson.order;
            let is_its_row = |line: &&str| {
                line.starts_with(' ') && line.trim_start().starts_with(&format!("{number} "))
            };
            let row = lines.iter().position(is_its_row).expect("a row for each lesson");
            if !lines[row - 1].starts_with(' ') {
                rows += &format!("    - [{}]()\n", lines[row - 1]);
            }
            let star = if lines[row].contains('★') { " ★" } else { "" };
            let title = lang.scope(|| lesson.title.get());
            let folder = lang.name();
            rows += &format!("        - [{number}. {title}{star}](lessons/{folder}/{name}.md)\n");
        }
        check_generated_part("book/src/SUMMARY.md", &format!("lessons in {}", lang.name()), &rows);
    }
}

#[test]
fn the_pictures_of_lessons_are_up_to_date() {
    for AnsweredLesson { name, scenario, .. } in answered_lessons() {
        if scenario.lesson.as_ref().expect("a lesson").picture.is_none() {
            continue;
        }
        for lang in Lang::ALL {
            let svg = printed(&["lessons", name, "--svg", "-", "--lang", lang.name()]);
            page(&format!("book/src/images/lessons/{}/{name}.svg", lang.name()), &svg);
        }
    }
}
