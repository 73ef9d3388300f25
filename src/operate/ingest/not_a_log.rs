//! Says what is wrong with a text in which no log line was found.

use super::scan::{SkippedLine, is_start_up};
use super::source::{Source, read_beginning};
use engine::base::{Bilingual, Error, error, listed, localized, text, tr};
use engine::trace::{NodeId, read};
use support::paste::KubernetesFile;

/// Returns the error for a text without any line of a server.
pub(super) fn not_a_log(log: &impl Source, first: Option<&SkippedLine>) -> Error {
    if let Some(file) = KubernetesFile::of(&beginning_of(log)) {
        let help = text!(
            "save the log of each server and sentinel: `kubectl logs POD -c CONTAINER > \
             NAME.log`. After a restart, add that of `--previous`",
            "请保存每台服务器和每个哨兵的日志：`kubectl logs POD -c CONTAINER > NAME.log`。\
             如果发生过重启，请一并提供 `--previous` 的输出"
        );
        return file.refusal().at(log.name()).with_help(help);
    }
    let number = first.map_or(1, |line| line.number);
    let error = first
        .and_then(|line| incomplete_log_line(&line.text))
        .unwrap_or_else(|| error!("this is not a Redis log", "这不是 Redis 的日志"));
    let example = "1234:M 23 Nov 2026 09:48:33.119 * Ready";
    let help = text!("a log line looks like `{example}`", "日志行应该形如 `{example}`");
    error.at(format!("{}:{number}", log.name())).with_help(help)
}

/// Returns the error for a line that cannot be parsed, if it resembles the line of a server.
fn incomplete_log_line(line: &str) -> Option<Error> {
    let message = line.trim_start_matches(['#', '*', ' ']);
    if message.starts_with(['+', '-']) && read::fact(message, &mut |_| None).is_some() {
        return Some(error!(
            "these are Sentinel events without times: pass the lines as the sentinel logged them",
            "这些是缺少时间的哨兵事件：请提供哨兵写下的原始日志行"
        ));
    }
    if read::fact(message, &mut |_| Some(NodeId::NONE)).is_some() || is_start_up(message) {
        return Some(error!(
            "these are messages of a server without times: pass the lines as it logged them",
            "这些是缺少时间的服务器消息：请提供服务器写下的原始日志行"
        ));
    }
    let words: Vec<&str> = line.split_ascii_whitespace().collect();
    let parts = LineParts::of(&words);
    // The marks of the other levels are common in any text.
    let has_rare_mark = words.iter().any(|word| matches!(*word, "*" | "#"));
    if parts.has_process || parts.has_time && has_rare_mark {
        let missing = Bilingual::new(|| parts.describe_missing());
        return Some(error!(
            "this is a line of a Redis log without {missing}",
            "这一行像是 Redis 的日志，但缺少{missing}"
        ));
    }
    None
}

/// Returns enough of a text to tell what kind of file it is.
fn beginning_of(log: &impl Source) -> String {
    const MAX_BYTES: usize = 1 << 20;
    let mut text = String::new();
    read_beginning(log, |line| {
        text.push_str(line.trim_end());
        text.push('\n');
        text.len() < MAX_BYTES
    });
    text
}

/// The parts that a line has before its message.
struct LineParts {
    has_process: bool,
    has_date: bool,
    has_time: bool,
    has_level: bool,
}

impl LineParts {
    fn of(words: &[&str]) -> LineParts {
        /// A date of two words is only looked for among this many.
        const LEADING_WORDS: usize = 8;
        let leading = &words[..words.len().min(LEADING_WORDS)];
        LineParts {
            has_process: words.iter().any(|word| is_pid_and_role(word)),
            has_date: words.iter().any(|word| is_date(word))
                || leading.windows(2).any(|pair| is_date(&pair.join(" "))),
            has_time: words.iter().any(|word| is_time(word)),
            has_level: words.iter().any(|word| matches!(*word, "." | "-" | "*" | "#")),
        }
    }

    fn describe_missing(&self) -> String {
        let parts = [
            (localized("the process and its role", "进程号及角色"), self.has_process),
            (localized("the date", "日期"), self.has_date),
            (localized("the time", "时间"), self.has_time),
            (localized("the mark of the log level", "日志级别标记"), self.has_level),
        ];
        let missing = parts.iter().filter(|(_, is_there)| !is_there);
        let names: Vec<String> = missing.map(|(name, _)| name.to_string()).collect();
        if names.is_empty() { tr!("a part", "某一部分") } else { listed(&names) }
    }
}

fn is_time(text: &str) -> bool {
    read::clock(&format!("2000-01-01 {text}")).is_some()
}

fn is_date(text: &str) -> bool {
    read::clock(&format!("{text} 00:00:00")).is_some()
}

/// Returns whether a word looks like the start of a log line, such as `1234:M`.
fn is_pid_and_role(word: &str) -> bool {
    let Some((pid, role)) = word.split_once(':') else { return false };
    pid.parse::<u32>().is_ok() && matches!(role, "M" | "S" | "X" | "C")
}
