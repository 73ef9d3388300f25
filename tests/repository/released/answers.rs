//! A right answer stays. Each release has a list of what it answered for its stored inputs: the
//! exit code, the booleans, and which lists had entries. Figures are left out, because they change
//! with the model.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use rayon::prelude::*;
use serde_json::Value;

use super::{fields, lists, versions};
use crate::support::no_mistakes;
use crate::support::transcript::is_blessing;

const PROMPT: &str = "$ slotscope ";
/// Begins an answer that only some entries of a list gave.
const SOME: &str = "some ";

/// An answer of a release that was wrong.
struct Correction {
    releases: &'static [&'static str],
    /// The beginning of the command.
    command: &'static str,
    /// The field, with everything inside it, or `exit`.
    field: &'static str,
    /// What shows that it was wrong.
    evidence: &'static str,
}

const CORRECTIONS: &[Correction] = &[
    Correction {
        releases: &["4"],
        command: "what-if replies/cluster-one-view.txt",
        field: "trouble.advice",
        evidence: "One node cannot tell whether two silent masters still run. If they do, the plan's \
                   TAKEOVER discards their writes. Such plans destroyed data on real servers \
                   (5211e674). The warnings compared other steps with that plan.",
    },
    Correction {
        releases: &["4"],
        command: "explain sentinel.toml",
        field: "advice.warnings",
        evidence: "The field lists steps that lose more than the plan. It warned against starting \
                   n1, in favour of a plan that went around the sentinels (5c1eb511). Starting n1 \
                   is now the plan, which states the loss.",
    },
    Correction {
        releases: &["1", "2", "3", "4", "5"],
        command: "slot --format json --keys keys.txt",
        field: "balance.redis_cli.moves",
        evidence: "The plan moved 4,572 slots without a single key, which helped no master.",
    },
    Correction {
        releases: &["1", "2", "3", "4", "5"],
        command: "slot --format json --keys keys.txt",
        field: "balance.commands",
        evidence: "The command carried out that plan.",
    },
];

/// A command of a release, and what it answered then.
struct Question {
    version: PathBuf,
    command: String,
    answers: Vec<String>,
}

/// Returns lines such as `exit 0`, `true verdict.writable` and `some filled losses[].faults`.
fn answers_of(code: Option<i32>, output: &Value) -> BTreeSet<String> {
    let mut by_path: BTreeMap<String, BTreeSet<Option<&str>>> = BTreeMap::new();
    fields::visit(output, "", &mut |path, value| {
        let answer = match value {
            Value::Bool(true) => Some("true"),
            Value::Bool(false) => Some("false"),
            Value::Array(list) if !list.is_empty() => Some("filled"),
            _ => None,
        };
        by_path.entry(path.into()).or_default().insert(answer);
    });
    let mut answers = BTreeSet::from_iter(code.map(|code| format!("exit {code}")));
    for (path, seen) in by_path {
        let some = if seen.len() > 1 { SOME } else { "" };
        answers.extend(seen.iter().flatten().map(|answer| format!("{some}{answer} {path}")));
    }
    answers
}

fn is_kept(answer: &str, now: &BTreeSet<String>) -> bool {
    now.contains(answer) || answer.strip_prefix(SOME).is_some_and(|all| now.contains(all))
}

fn ask(version: &Path, command: &str) -> BTreeSet<String> {
    let finished = lists::run(version, command);
    answers_of(finished.code, &serde_json::from_str(&finished.stdout).unwrap_or_default())
}

/// Reads the `answers.txt` of a release. Blessing fills in the commands that have no answer yet.
fn questions(version: &Path) -> Vec<Question> {
    let file = version.join("answers.txt");
    let (title, lines) = lists::read(&file);
    let mut questions: Vec<Question> = Vec::new();
    for line in lines {
        match line.strip_prefix(PROMPT) {
            Some(command) => questions.push(Question {
                version: version.into(),
                command: command.into(),
                answers: Vec::new(),
            }),
            None => questions.last_mut().expect("a command").answers.push(line),
        }
    }
    if is_blessing() && questions.iter().any(|question| question.answers.is_empty()) {
        let mut text = format!("# {title}\n");
        for Question { command, answers, .. } in &mut questions {
            if answers.is_empty() {
                answers.extend(ask(version, command));
            }
            text += &format!("{PROMPT}{command}\n{}\n", answers.join("\n"));
        }
        fs::write(file, text).expect("can write the list");
    }
    questions
}

fn all_questions() -> Vec<Question> {
    versions().iter().flat_map(|version| questions(version)).collect()
}

impl Correction {
    /// `line` is an answer, or a field with its types.
    fn covers(&self, version: &Path, command: &str, line: &str) -> bool {
        let (kind, path) = line.rsplit_once(' ').unwrap_or_default();
        let inside = if kind == "exit" { kind } else { path }.strip_prefix(self.field);
        self.releases.iter().any(|release| version.ends_with(release))
            && command.starts_with(self.command)
            && inside.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    }
}

pub(super) fn is_corrected(version: &Path, command: &str, line: &str) -> bool {
    CORRECTIONS.iter().any(|correction| correction.covers(version, command, line))
}

#[test]
#[ignore = "slow: .ci/run long"]
fn released_answers_stay() {
    let all = all_questions();
    let now: Vec<_> = all.par_iter().map(|it| ask(&it.version, &it.command)).collect();
    let mut mistakes = Vec::new();
    let mut unused = Vec::from_iter(CORRECTIONS);
    for (Question { version, command, answers }, now) in all.iter().zip(&now) {
        let place =
            format!("release {}, `{command}`", version.file_name().expect("a number").display());
        assert!(answers.len() > 1, "{place}: fill it with SLOTSCOPE_BLESS=1");
        for answer in answers.iter().filter(|answer| !is_kept(answer, now)) {
            unused.retain(|correction| !correction.covers(version, command, answer));
            if !is_corrected(version, command, answer) {
                mistakes.push(format!("{place}: {answer}"));
            }
        }
    }
    mistakes.extend(unused.iter().map(|it| format!("a correction is not needed: {}", it.evidence)));
    no_mistakes("These answers are gone. Restore them, or add evidence to CORRECTIONS:", &mistakes);
}

#[test]
fn every_command_with_json_has_stored_answers() {
    let all = all_questions();
    let options = lists::released_names(&super::latest_version().join("options.txt"));
    let commands =
        Vec::from_iter(options.iter().filter_map(|it| it.strip_suffix(" --format json")));
    assert!(commands.contains(&"ingest"), "{commands:?}");
    // These are old names of subcommands of `lab`.
    let is_alias = |command: &str| commands.contains(&format!("lab {command}").as_str());
    for command in commands.iter().filter(|command| !is_alias(command)) {
        let is_asked = all.iter().any(|it| it.command.starts_with(&format!("{command} ")));
        assert!(is_asked, "no release has answers of `{command}`");
    }
}

#[test]
fn a_withdrawn_answer_is_noticed_and_a_new_one_is_not() {
    let answers = |code, text: &str| answers_of(Some(code), &text.parse().expect("JSON"));
    let then = answers(0, r#"{"ok": true, "lost": [{"by": [1]}, {"by": [2]}], "sure": null}"#);
    let gone = |code, text: &str| {
        let now = answers(code, text);
        Vec::from_iter(then.iter().filter(|answer| !is_kept(answer, &now)).cloned())
    };
    assert_eq!(gone(0, r#"{"ok": true, "lost": [{"by": [3, 4]}], "sure": true}"#), [""; 0]);
    assert_eq!(gone(1, r#"{"ok": true, "lost": [{"by": [1]}]}"#), ["exit 0"]);
    assert_eq!(gone(0, r#"{"ok": null, "lost": [{"by": [1]}]}"#), ["true ok"]);
    assert_eq!(gone(0, r#"{"ok": true, "lost": [{"by": [1]}, {"by": []}]}"#), ["filled lost[].by"]);
}
