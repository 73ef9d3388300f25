//! Formats actions as console commands and as scenario steps.

use super::text::seconds;
use crate::base::{Address, Dur, Lang, tr};
use crate::redis::request::request;
use crate::redis::server::command::{self, CommandFlags};
use crate::scenario;
use crate::world::plan::{Action, Plan};

/// The number of characters that [`short`] keeps.
const MAX_SHORT_LINE: usize = 28;

/// Formats an action as a console command.
pub fn line(action: &Action) -> String {
    match action {
        Action::Kill { node } => format!("kill {node}"),
        Action::Start { node, wipe: false } => format!("start {node}"),
        Action::Start { node, wipe: true } => format!("start-empty {node}"),
        Action::Restart { node, .. } => format!("restart {node}"),
        Action::Move { node, ip, .. } => {
            format!("restart {node} at {}", Address::from(*ip))
        }
        Action::Upgrade { node, version, .. } => format!("restart {node} as {version}"),
        Action::Terminate { node } => format!("stop {node}"),
        Action::Crash { node } => format!("power-loss {node}"),
        Action::Pause { node } => format!("pause {node}"),
        Action::Resume { node } => format!("resume {node}"),
        Action::Cut { from, to, .. } => format!("cut {} from {}", from.join(" "), to.join(" ")),
        Action::Heal { from, .. } if from.is_empty() => "heal".into(),
        Action::Heal { from, .. } => format!("heal {}", from.join(" ")),
        Action::Slow { from, extra, .. } => format!("slow {} {}", from.join(" "), extra),
        Action::ClockJump { node, by_us } => format!("clock {node} {}", scenario::signed(*by_us)),
        Action::Busy { node, time } => format!("busy {node} {time}"),
        Action::DiskFull { node, full: true } => format!("fill-disk {node}"),
        Action::DiskFull { node, full: false } => format!("free-disk {node}"),
        Action::SlowDisk { node, extra } => format!("slow-disk {node} {}", extra),
        Action::Error { node, command, error } => {
            format!("error {node} {command} {}", error.as_deref().unwrap_or_default())
                .trim_end()
                .into()
        }
        Action::Command { node, words } => format!("{node}> {}", scenario::command_line(words)),
        Action::RedisCli { words, .. } => format!("redis-cli {}", scenario::command_line(words)),
        Action::Copy { from, to } if to.is_empty() => {
            format!("rm {}", scenario::command_line(std::slice::from_ref(from)))
        }
        Action::Copy { from, to } => {
            format!("cp {}", scenario::command_line(&[from.clone(), to.clone()]))
        }
        Action::Say { text } => format!("say {text}"),
    }
}

/// Like [`line()`], but with the letters of all scripts as they were typed instead of escaped.
pub(crate) fn echo(action: &Action) -> String {
    let mut text = line(action);
    let (Action::Command { words, .. } | Action::RedisCli { words, .. }) = action else {
        return text;
    };
    let is_plain = |c: char| c.is_alphanumeric() || c.is_ascii_graphic() && !"\"'\\".contains(c);
    for word in words.iter().filter(|word| !word.is_ascii()) {
        let escaped = scenario::command_line(std::slice::from_ref(word));
        if word.chars().all(is_plain) {
            text = text.replace(&escaped, word);
        } else if word.chars().all(|c| is_plain(c) || c == ' ') {
            text = text.replace(&escaped, &format!("\"{word}\""));
        }
    }
    text
}

/// Replaces placeholders such as `{n1.id}` with the node's name, where the console accepts it.
pub(crate) fn with_names(line: &str) -> String {
    let mut line = line.to_string();
    let is_about_nodes = line.contains("--cluster ") || line.to_lowercase().contains("> cluster ");
    while is_about_nodes
        && let Some(end) = line.find(".id}")
        && let Some(start) = line[..end].rfind('{')
    {
        line.replace_range(end..end + ".id}".len(), "");
        line.remove(start);
    }
    line
}

/// Like [`line()`], but short enough for the name of a branch.
pub fn short(action: &Action) -> String {
    match action {
        Action::Cut { from, .. } => format!("cut {}", from.join(" ")),
        other => {
            let whole = line(other);
            let short: String = whole.chars().take(MAX_SHORT_LINE).collect();
            if short.len() < whole.len() { short + "…" } else { whole }
        }
    }
}

/// Like [`short`], but faults are translated. Commands stay as they were typed.
pub(crate) fn short_in(action: &Action, lang: Lang) -> String {
    if lang == Lang::En {
        return short(action);
    }
    match action {
        Action::Kill { node } => format!("杀死 {node}"),
        Action::Start { node, wipe: false } => format!("启动 {node}"),
        Action::Start { node, wipe: true } => format!("用空磁盘启动 {node}"),
        Action::Restart { node, .. } | Action::Move { node, .. } | Action::Upgrade { node, .. } => {
            format!("重启 {node}")
        }
        Action::Terminate { node } => format!("停止 {node}"),
        Action::Crash { node } => format!("{node} 断电"),
        Action::Pause { node } => format!("暂停 {node}"),
        Action::Resume { node } => format!("让 {node} 继续"),
        Action::Cut { from, .. } => format!("{} 断网", from.join("、")),
        Action::Heal { .. } => "恢复网络".into(),
        Action::Slow { from, extra, .. } => format!("{} 延迟 {extra}", from.join("、")),
        Action::ClockJump { node, by_us } => format!("{node} 时钟 {}", scenario::signed(*by_us)),
        Action::Busy { node, time } => format!("{node} 阻塞 {time}"),
        Action::DiskFull { node, full: true } => format!("{node} 磁盘写满"),
        Action::DiskFull { node, full: false } => format!("{node} 磁盘恢复"),
        Action::SlowDisk { node, .. } => format!("{node} 磁盘变慢"),
        Action::Error { node, command, error: Some(_) } => format!("{node} 对 {command} 报错"),
        Action::Error { node, command, error: None } => format!("{node} 恢复 {command}"),
        Action::Command { .. }
        | Action::RedisCli { .. }
        | Action::Copy { .. }
        | Action::Say { .. } => short(action),
    }
}

/// Names a branch after its first action, which happens `at` microseconds after the deployment was
/// formed.
pub fn branch_name(first: &Action, at: i64, lang: Lang) -> String {
    let action = short_in(first, lang);
    let time = seconds(at, 3);
    tr!(lang, "{action} at {time} s", "{action}（{time} s）")
}

/// Returns whether an action can change the run. Read-only commands cannot.
pub fn changes(action: &Action) -> bool {
    let Action::Command { words, .. } = action else { return true };
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    command::find(&request(&words))
        .is_none_or(|c| c.spec.has_any(CommandFlags::WRITE | CommandFlags::ADMIN))
}

/// Returns the times of the plan's steps that can change the run.
pub(super) fn change_times(plan: &Plan) -> impl Iterator<Item = Dur> {
    let is_change = |action| changes(action) && !matches!(action, &Action::Say { .. });
    plan.steps.iter().filter(move |step| is_change(&step.action)).map(|step| step.at)
}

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
            Some(place) => out.insert_str(place, &format!("{}\n", step.trim_start())),
            None => out.push_str(&step),
        }
    }
    out
}

/// Returns the byte offset in `text` of the first step scheduled after `at`.
fn first_step_after(text: &str, at: Dur) -> Option<usize> {
    let mut header = None;
    let mut place = 0;
    for line in text.split_inclusive('\n') {
        let bare = line.trim();
        if bare.starts_with('[') && !bare.starts_with("[step.") {
            header = (bare == "[[step]]").then_some(place);
        } else if let Some(begin) = header
            && step_time(bare).is_some_and(|time| time > at)
        {
            return Some(begin);
        }
        place += line.len();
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
    let mut place = 0;
    for old in text.split_inclusive('\n') {
        if old.trim_start().starts_with('[') {
            break;
        }
        if value_of(old, key).is_some() {
            return format!("{}{line}{}", &text[..place], &text[place + old.len()..]);
        }
        place += old.len();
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
