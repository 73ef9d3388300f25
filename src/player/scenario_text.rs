//! Edits the text of a scenario, and keeps its comments and its layout.

use crate::base::Dur;
use crate::scenario;
use crate::world::plan::{Action, Plan};

/// Formats an action as a TOML scenario step, preceded by a blank line.
pub fn toml(plan: &Plan, at: Dur, action: &Action) -> String {
    let key = if matches!(action, Action::Say { .. }) { "" } else { "do." };
    format!("\n[[step]]\nat = \"{at}\"\n{key}{}\n", scenario::action_text(plan, action))
}

/// Inserts actions into a scenario's text as steps, in chronological order.
pub fn with_steps(scenario: &str, plan: &Plan, actions: &[(Dur, Action)]) -> String {
    let mut out = scenario.trim_end().to_string() + "\n";
    for (at, action) in actions {
        let step = toml(plan, *at, action);
        match first_step_after(&out, *at) {
            Some(offset) => out.insert_str(offset, &format!("{}\n", step.trim_start())),
            None => out.push_str(&step),
        }
    }
    out
}

/// Returns the byte offset in `text` of the first step scheduled after `at`.
fn first_step_after(text: &str, at: Dur) -> Option<usize> {
    let mut header = None;
    let mut offset = 0;
    for line in text.split_inclusive('\n') {
        let bare = line.trim();
        if bare.starts_with('[') && !bare.starts_with("[step.") {
            header = (bare == "[[step]]").then_some(offset);
        } else if let Some(begin) = header
            && step_time(bare).is_some_and(|time| time > at)
        {
            return Some(begin);
        }
        offset += line.len();
    }
    None
}

/// Reads a line such as `at = "2s" # comment`.
fn step_time(line: &str) -> Option<Dur> {
    let value = value_of(line, "at")?.split('#').next()?;
    Dur::parse(value.trim().trim_matches(['"', '\''])).ok()
}

/// Returns what follows the `=`, if the line sets this key.
fn value_of<'a>(line: &'a str, key: &str) -> Option<&'a str> {
    line.trim_start().strip_prefix(key)?.trim_start().strip_prefix('=')
}

/// Sets a top-level key in the text of a scenario.
pub fn with_key(text: &str, key: &str, value: &str) -> String {
    let line = format!("{key} = {value}\n");
    let mut offset = 0;
    for old in text.split_inclusive('\n') {
        if old.trim_start().starts_with('[') {
            break;
        }
        if value_of(old, key).is_some() {
            return format!("{}{line}{}", &text[..offset], &text[offset + old.len()..]);
        }
        offset += old.len();
    }
    format!("{line}{text}")
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::redis::rules::Version;

    #[test]
    fn replaces_or_adds_a_key() {
        let text = r#"
title = "a"
seed = 3
[cluster]
end = 4
"#;
        assert_eq!(with_key(text, "seed", "7"), text.replace("seed = 3", "seed = 7"));
        assert_eq!(with_key(text, "end", "9"), format!("end = 9\n{text}"));
    }

    #[test]
    fn every_action_survives_saving_and_parsing() {
        let s = |t: &str| t.to_string();
        let all = [
            Action::Kill { node: s("n1") },
            Action::Start { node: s("n1"), wipe: false },
            Action::Start { node: s("n2"), wipe: true },
            Action::Restart { node: s("n1"), wipe: true },
            Action::Upgrade { node: s("n1"), version: Version::VALKEY_91, wipe: false },
            Action::Terminate { node: s("n1") },
            Action::Crash { node: s("n1") },
            Action::Pause { node: s("n1") },
            Action::Resume { node: s("n1") },
            Action::Cut { from: vec![s("n1"), s("n4")], to: vec![s("n2")], both: true },
            Action::Cut { from: vec![s("n1")], to: vec![s("n2")], both: false },
            Action::Heal { from: vec![], to: vec![] },
            Action::Slow { from: vec![s("n1")], to: vec![s("n2"), s("app")], extra: Dur::ms(50) },
            Action::ClockJump { node: s("n1"), by_us: -5_000_001 },
            Action::Busy { node: s("n1"), time: Dur::ms(2500) },
            Action::DiskFull { node: s("n1"), full: true },
            Action::DiskFull { node: s("n1"), full: false },
            Action::SlowDisk { node: s("n1"), extra: Dur::secs(3) },
            Action::Error { node: s("n1"), command: s("GET"), error: Some(s("LOADING \"now\"")) },
            Action::Error { node: s("n1"), command: s("GET"), error: None },
            Action::Command {
                node: s("n1"),
                words: vec![s("SET"), s("a key"), s("\"quoted\" \\ text")],
            },
            Action::RedisCli {
                words: vec![s("--cluster"), s("check"), s("127.0.0.1:7000")],
                answers: vec![s("yes")],
            },
            Action::RedisCli {
                words: ["-c", "-p", "7000", "MSET", "a{n1}", "#", "{1}b", "|"].map(s).to_vec(),
                answers: vec![],
            },
            Action::Copy { from: s("n1:dump.rdb"), to: s("/backup/n1.rdb") },
            Action::Copy { from: s("n1:appendonlydir"), to: s("") },
            Action::Say { text: s("a word, \"quoted\"") },
        ];
        let file = Path::new("@/cluster/chapter-cluster.toml");
        let source = crate::scenario::source(file).expect("a scenario of the program");
        let actions: Vec<(Dur, Action)> =
            all.into_iter().enumerate().map(|(i, a)| (Dur(11_000_001 + i as u64), a)).collect();
        let before =
            crate::scenario::parse("as it was", &source.text, &source.dir).expect("a scenario");
        let written = with_steps(&source.text, &before.plan, &actions);
        let read = crate::scenario::parse("saved", &written, &source.dir).expect("a scenario");
        let steps: Vec<(Dur, Action)> =
            read.plan.steps.iter().map(|s| (s.at, s.action.clone())).collect();
        for action in &actions {
            assert!(steps.contains(action), "{action:?}");
        }
        assert_eq!(steps.len(), before.plan.steps.len() + actions.len());
    }
}
