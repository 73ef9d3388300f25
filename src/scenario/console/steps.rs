//! Formats actions as console commands.

use super::time::seconds;
use engine::base::{Dur, Lang, SimTime, tr};
use engine::redis::request::request;
use engine::redis::server::command::{self, CommandFlags};
use engine::world::plan::{Action, Plan};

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
            format!("restart {node} at {}", (*ip))
        }
        Action::Upgrade { node, version, .. } => format!("restart {node} as {version}"),
        Action::Terminate { node } => format!("stop {node}"),
        Action::Crash { node } => format!("power-loss {node}"),
        Action::Pause { node } => format!("pause {node}"),
        Action::Resume { node } => format!("resume {node}"),
        Action::Cut { from, to, both } => {
            let word = if *both { "from" } else { "to" };
            format!("cut {} {word} {}", from.join(" "), to.join(" "))
        }
        Action::Heal { from, .. } if from.is_empty() => "heal".into(),
        Action::Heal { from, .. } => format!("heal {}", from.join(" ")),
        Action::Slow { from, extra, .. } => format!("slow {} {extra}", from.join(" ")),
        Action::ClockJump { node, by_us } => format!("clock {node} {}", crate::signed(*by_us)),
        Action::Busy { node, time } => format!("busy {node} {time}"),
        Action::DiskFull { node, full: true } => format!("fill-disk {node}"),
        Action::DiskFull { node, full: false } => format!("free-disk {node}"),
        Action::SlowDisk { node, extra } => format!("slow-disk {node} {extra}"),
        Action::Error { node, command, error } => {
            let error = error.as_deref().unwrap_or_default();
            format!("error {node} {command} {error}").trim_end().into()
        }
        Action::Command { node, words } => format!("{node}> {}", crate::command_line(words)),
        Action::RedisCli { words, .. } => format!("redis-cli {}", crate::command_line(words)),
        Action::Remove { file } => {
            format!("rm {}", crate::command_line(std::slice::from_ref(file)))
        }
        Action::Copy { from, to } => {
            format!("cp {}", crate::command_line(&[from.clone(), to.clone()]))
        }
        Action::Say { text } => format!("say {text}"),
    }
}

/// Like [`line()`], but with the letters of all scripts as they were typed instead of escaped.
pub fn echo(action: &Action) -> String {
    let mut text = line(action);
    let (Action::Command { words, .. } | Action::RedisCli { words, .. }) = action else {
        return text;
    };
    let is_plain = |c: char| c.is_alphanumeric() || c.is_ascii_graphic() && !"\"'\\".contains(c);
    for word in words.iter().filter(|word| !word.is_ascii()) {
        let escaped = crate::command_line(std::slice::from_ref(word));
        if word.chars().all(is_plain) {
            text = text.replace(&escaped, word);
        } else if word.chars().all(|c| is_plain(c) || c == ' ') {
            text = text.replace(&escaped, &format!("\"{word}\""));
        }
    }
    text
}

/// Replaces placeholders such as `{n1.id}` with the node's name, where the console accepts it.
pub fn with_names(line: &str) -> String {
    let mut line = line.to_string();
    let is_about_nodes = line.contains("--cluster ") || line.to_lowercase().contains("> cluster ");
    if !is_about_nodes {
        return line;
    }
    while let Some(end) = line.find(".id}")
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
pub fn localized_short(action: &Action) -> String {
    match Lang::current() {
        Lang::En => short(action),
        Lang::Zh => short_in_chinese(action),
    }
}

/// Names the actions of one moment, such as `kill n1 n2`. Of many, it names the first.
pub fn short_together(actions: &[&Action]) -> String {
    const MAX_NAMED: usize = 3;
    let first = actions[0];
    let is_alike =
        |it: &&Action| first.node().is_some_and(|node| it.at_node(node.into()) == *first);
    if actions.len() > MAX_NAMED {
        format!("{} +{}", localized_short(first), actions.len() - 1)
    } else if actions.iter().all(is_alike) {
        let nodes = Vec::from_iter(actions.iter().filter_map(|action| action.node()));
        localized_short(&first.at_node(nodes.join(" ")))
    } else {
        Vec::from_iter(actions.iter().map(|action| localized_short(action))).join(", ")
    }
}

/// Returns whether two actions belong to one moment. Those of one line are microseconds apart.
pub fn are_together(earlier: SimTime, later: SimTime) -> bool {
    later.since(earlier) < Dur::ms(1)
}

fn short_in_chinese(action: &Action) -> String {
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
        Action::ClockJump { node, by_us } => format!("{node} 时钟 {}", crate::signed(*by_us)),
        Action::Busy { node, time } => format!("{node} 阻塞 {time}"),
        Action::DiskFull { node, full: true } => format!("{node} 磁盘写满"),
        Action::DiskFull { node, full: false } => format!("{node} 磁盘恢复"),
        Action::SlowDisk { node, .. } => format!("{node} 磁盘变慢"),
        Action::Error { node, command, error: Some(_) } => format!("{node} 对 {command} 报错"),
        Action::Error { node, command, error: None } => format!("{node} 恢复 {command}"),
        Action::Command { .. }
        | Action::RedisCli { .. }
        | Action::Copy { .. }
        | Action::Remove { .. }
        | Action::Say { .. } => short(action),
    }
}

/// Names a branch after its first actions, which happen `at` microseconds after the deployment was
/// formed.
pub fn branch_name(first: &[&Action], at: i64) -> String {
    let action = short_together(first);
    let time = seconds(at, 3);
    tr!("{action} at {time} s", "{action}（{time} s）")
}

/// Returns whether an action can change the run. Read-only commands cannot.
pub fn changes(action: &Action) -> bool {
    let Action::Command { words, .. } = action else { return true };
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    command::find(&request(&words))
        .is_none_or(|c| c.spec.has_any(CommandFlags::WRITE | CommandFlags::ADMIN))
}

/// Returns the times of the plan's steps that can change the run.
pub fn change_times(plan: &Plan) -> impl Iterator<Item = Dur> {
    let is_change = |action| changes(action) && !matches!(action, &Action::Say { .. });
    plan.steps.iter().filter(move |step| is_change(&step.action)).map(|step| step.at)
}
