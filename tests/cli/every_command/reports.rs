//! What holds for the report of every command, in both languages: it fits the screen, its answer
//! comes first, its Chinese has no English in it, and its JSON and CSV ignore the language.

use std::path::Path;
use std::process::Command;

use learn::width;
use rayon::prelude::*;

use crate::support::english::english_in;
use crate::support::files::{scenario_files, symlink};
use crate::support::program::{Output, PROGRAM, optimised, output};

const COLUMNS: usize = 80;
/// The lines of a report without its commands to copy.
const MOST_LINES: usize = 30;
const LANGUAGES: [&str; 2] = ["en", "zh"];

/// A command line, and the folder in which it runs.
struct Case<'a> {
    program: &'a Path,
    folder: &'a Path,
    line: String,
}

impl Case<'_> {
    fn run(&self, lang: &str, more: &[&str]) -> Output {
        let mut command = Command::new(self.program);
        let words = shlex::split(&self.line).expect("closed quotes");
        command.args(words).args(["--lang", lang]).args(more);
        output(command.current_dir(self.folder).env_remove("COLUMNS"))
    }

    /// Returns the lines that are too wide or not translated.
    fn flaws_of_text(&self, lang: &str, text: &str) -> Vec<String> {
        let mut flaws = Vec::new();
        for line in text.lines().filter(|line| !is_command(line) && width(line) > COLUMNS) {
            flaws.push(format!("{} ({lang}): too wide: {line}", self.line));
        }
        if lang == "zh" {
            for line in english_in(text) {
                flaws.push(format!("{} (zh): English: {line}", self.line));
            }
        }
        flaws
    }

    /// `codes` are the exit codes that the command may have.
    fn flaws_of_report(&self, codes: &[i32]) -> Vec<String> {
        let mut flaws = Vec::new();
        for lang in LANGUAGES {
            let report = self.run(lang, &[]);
            flaws.extend(self.flaws_of_text(lang, &report.text()));
            let mut flag = |what: &str| {
                flaws.push(format!("{} ({lang}): {what}:\n{}", self.line, report.text()));
            };
            if !report.code.is_some_and(|code| codes.contains(&code)) {
                flag("it fails");
            }
            if report.out.lines().filter(|line| !is_command(line)).count() > MOST_LINES {
                flag("longer than a screen");
            }
            let quiet = self.run(lang, &["-q"]).out;
            let is_warning =
                |line: &&str| line.starts_with("warning: ") || line.starts_with("警告：");
            let answer: Vec<&str> = quiet.lines().take_while(|line| !is_warning(line)).collect();
            let top: Vec<&str> = report.out.lines().take(3).collect();
            if answer.is_empty() || !answer.iter().all(|line| top.contains(line)) {
                flag("the answer is not in the first three lines");
            }
        }
        flaws
    }

    fn flaws_of_data(&self, format: &str) -> Option<String> {
        let [en, zh] = LANGUAGES.map(|lang| self.run(lang, &["--format", format]));
        let is_same = !en.out.is_empty() && en.out == zh.out && en.code == zh.code;
        (!is_same)
            .then(|| format!("{}: its {format} depends on the language {}", self.line, en.err))
    }
}

fn is_command(line: &str) -> bool {
    let words = line.strip_prefix("  ").unwrap_or_default().trim_start();
    // The last five occur in the script of a plan, which must be complete and fit for pasting.
    let starts =
        ["slotscope ", "redis-cli ", "valkey-cli ", "env ", "# ", "wait_for", "until ", "sleep "];
    starts.iter().any(|start| words.starts_with(start))
}

#[track_caller]
fn assert_none(flaws: &[String]) {
    assert!(flaws.is_empty(), "{} flaws:\n{}", flaws.len(), flaws.join("\n"));
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_every_scenario_passes_with_readable_reports() {
    let program = optimised();
    let folder = tempfile::tempdir().expect("a folder");
    let mut cases = Vec::new();
    for path in scenario_files() {
        let name = path.trim_start_matches("scenarios/").trim_end_matches(".toml");
        // People read of these in the report of a comparison.
        if name.starts_with("aimed/") {
            continue;
        }
        for command in ["run", "explain"] {
            let line = format!("{command} {name}");
            cases.push(Case { program: &program, folder: folder.path(), line });
        }
    }
    assert!(cases.len() > 200, "only {} cases", cases.len());
    let check = |case: &Case<'_>| {
        let mut flaws = case.flaws_of_report(&[0]);
        flaws.extend(case.flaws_of_data("json"));
        flaws
    };
    assert_none(&cases.par_iter().flat_map(check).collect::<Vec<_>>());
}

/// A sample of every command that reports something, with its formats for programs.
const SAMPLES: &[(&str, &[&str])] = &[
    ("run small.toml", &["json"]),
    ("explain small.toml", &["json"]),
    ("export small.toml --svg screen.svg", &[]),
    ("export small.toml --sweep cluster-node-timeout=1s,2s --svg two.svg", &[]),
    ("lessons 6 --check", &[]),
    ("scenarios", &[]),
    ("lab small.toml --trials 4", &["json", "csv"]),
    ("lab small.toml --trials 4 --sweep cluster-node-timeout=1s,2s", &["json", "csv"]),
    ("lab small.toml sentinel.toml --trials 4", &["json"]),
    ("lab budget small.toml --trials 4", &["json"]),
    ("lab budget small.toml --trials 4 --max-outage 10s", &["json"]),
    ("lab versions small.toml --trials 4 --versions redis-7.0,valkey-9.1", &["json"]),
    ("lab no-return long-pause 'n_failovers > 0' --branches 4 --points 3", &["json"]),
    ("hunt small.toml --seeds 1..4", &[]),
    ("what-if inputs/what-if/hostnames.nodes", &["json"]),
    ("what-if inputs/what-if/one-master-down.nodes", &["json"]),
    (
        "what-if inputs/what-if/two-machines.txt --hosts inputs/what-if/two-machines.hosts",
        &["json"],
    ),
    ("ingest oracle/example_S1_nt2000", &["json"]),
    ("slot user:1:cart user:1:orders", &["json"]),
    ("slot --keys keys.txt", &["json"]),
    ("slot --groups groups.txt", &["json"]),
    ("verify S1 --simulated 5 --compare oracle/S1_nt2000.json", &["json"]),
];

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_every_command_has_a_readable_report() {
    let program = optimised();
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    for name in ["inputs", "oracle"] {
        symlink(fixtures.join(name), folder.join(name)).expect("a link");
    }
    let keys: String = (0..9000).map(|i| format!("key:{i}\n{{tenant{}}}:{i}\n", i % 7)).collect();
    std::fs::write(folder.join("keys.txt"), keys).expect("a file");
    std::fs::write(folder.join("groups.txt"), "a:1 b:1\n".repeat(9)).expect("a file");
    let case = |line: &str| Case { program: &program, folder, line: line.into() };

    let mut flaws = Vec::new();
    for line in [
        "new small.toml",
        "new sentinel.toml --sentinel",
        "new compose.toml --from inputs/new/sentinel.yaml",
        "new nodes.toml --from inputs/what-if/one-master-down.nodes",
    ] {
        for lang in LANGUAGES {
            let _ = std::fs::remove_file(folder.join(line.split(' ').nth(1).expect("a file")));
            flaws.extend(case(line).flaws_of_text(lang, &case(line).run(lang, &[]).text()));
        }
    }
    for (line, formats) in SAMPLES {
        flaws.extend(case(line).flaws_of_report(&[0, 1, 3]));
        flaws.extend(formats.iter().filter_map(|format| case(line).flaws_of_data(format)));
        for lang in LANGUAGES {
            flaws.extend(case(line).flaws_of_text(lang, &case(line).run(lang, &["-v"]).text()));
        }
    }
    // The figures of a benchmark differ from run to run.
    let bench = case("bench").run("zh", &[]).text();
    flaws.extend(case("bench").flaws_of_text("zh", &bench));
    assert!(bench.lines().count() <= 24, "{bench}");
    assert_none(&flaws);
}

/// Returns the words that name each command, such as `lab budget`.
fn command_names(command: &clap::Command) -> Vec<String> {
    let mut names = Vec::new();
    for below in command.get_subcommands() {
        let name = below.get_name();
        names.push(name.to_string());
        names.extend(command_names(below).iter().map(|inner| format!("{name} {inner}")));
    }
    names
}

#[test]
fn help_and_errors_of_the_command_line_fit_and_are_translated() {
    let names = command_names(&slotscope::internal::command());
    let mut cases: Vec<(String, i32)> = names.iter().map(|n| (format!("{n} --help"), 0)).collect();
    cases.push(("--help".into(), 0));
    let wrong = [
        "run",
        "rnu sandbox",
        "nonsense",
        "run sandbox --sed 1",
        "run sandbox --seed x",
        "run sandbox --seed 1 --seed 2",
        "run sandbox --format xml",
        "run sandbox -v -q",
        "run sandbox --set node-timeout=5s",
        "run sandbox --version redis-1",
        "play sandbox --sweep hz=9",
        "play sandbox --sweep hz=9,10,11",
        "play sandbox --sweep hz=9,10 --sweep masters=3,4",
        "play sandbox --sweep seed=1,2",
        "export sandbox --sweep hz=9,10 --html -",
        "export sandbox --sweep hz=9,10 --svg - --view events",
        "run sandbxo",
        "slot --masters 0 a",
        "what-if absent.txt",
    ];
    cases.extend(wrong.map(|line| (line.to_string(), 2)));
    let mut flaws = Vec::new();
    for (line, code) in cases {
        let case = Case { program: Path::new(PROGRAM), folder: Path::new("."), line };
        for (lang, label) in [("en", "error: "), ("zh", "错误：")] {
            let printed = case.run(lang, &[]);
            assert_eq!(printed.code, Some(code), "{}: {}", case.line, printed.text());
            assert_eq!(printed.err.starts_with(label), code == 2, "{}: {}", case.line, printed.err);
            flaws.extend(case.flaws_of_text(lang, &printed.text()));
        }
    }
    assert_none(&flaws);
}
