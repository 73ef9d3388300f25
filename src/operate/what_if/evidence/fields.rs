//! Reads INFO and the short replies, such as those to CONFIG GET and ROLE, as fields.

use super::read::NumberedLine;
use super::{Fields, HELLO, count_field, records};
use engine::redis_output::parse_info;
use support::paste::{Kind, Question, kind_of_line};

/// Removes the replies to INFO and CLUSTER INFO from `lines`, and returns the fields of each.
pub(super) fn take_info(question: &Question, lines: &mut Vec<NumberedLine<'_>>) -> Vec<Fields> {
    let is_asked = question.starts_with("info") || question.starts_with("cluster info");
    let mut replies: Vec<Fields> = Vec::new();
    let mut is_inside = false;
    for (number, text) in std::mem::take(lines) {
        let line = text.trim();
        let begins = is_asked || matches!(kind_of_line(line), Some(Kind::Info | Kind::ClusterInfo));
        let sections = if is_inside || begins { parse_info(line).ok() } else { None };
        is_inside = sections.is_some() && !line.starts_with(['"', '{', '[']);
        if !is_inside {
            lines.push((number, text));
            continue;
        }
        for section in sections.into_iter().flatten() {
            if section.title == "Keyspace"
                && let Some(fields) = replies.last_mut()
                && !fields.contains_key("db0")
            {
                // INFO omits empty databases.
                fields.insert("db0".into(), "keys=0".into());
            }
            for (name, value) in section.fields {
                add_info_field(&mut replies, name, value);
            }
        }
    }
    if replies.is_empty() && question.starts_with("info keyspace") && is_inside {
        replies.push(Fields::from_iter([("db0", "keys=0")]));
    }
    replies
}

/// Adds a field to the last reply. If that has the field already, another reply begins.
fn add_info_field(replies: &mut Vec<Fields>, name: String, value: String) {
    // Each module has a line, and `db0` is presumed empty until its line comes.
    let may_repeat = name == "module" || name == "db0";
    match replies.last_mut() {
        Some(fields) if may_repeat || !fields.contains_key(&name) => {
            fields.insert(name, value);
        }
        _ => replies.push(Fields::from_iter([(name, value)])),
    }
}

/// Reads a reply such as that to CONFIG GET, DBSIZE or ROLE as fields, like those of INFO.
pub(super) fn short_reply(question: &Question, lines: &[NumberedLine<'_>]) -> Option<Fields> {
    if question.starts_with("config get") {
        let mut settings = records::settings(lines).ok()?;
        settings.retain(|name| !name.contains("pass") && !name.ends_with("auth"));
        return Some(settings);
    }
    let words = records::words(lines);
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    if question.starts_with("cluster countkeysinslot") {
        let slot = question.command.get(2)?.parse().ok()?;
        let [count] = words[..] else { return None };
        return Some(Fields::from_iter([(
            count_field(slot),
            count.parse::<u64>().ok()?.to_string(),
        )]));
    }
    match (question.command.first()?.as_str(), &words[..]) {
        ("ping", ["PONG"]) => Some(Fields::new()),
        ("sentinel", [id]) if question.starts_with("sentinel myid") => {
            Some(Fields::from_iter([("myid", *id)]))
        }
        ("pubsub", [HELLO, count]) => Some(Fields::from_iter([(HELLO, *count)])),
        ("dbsize", [count]) => {
            let count: u64 = count.parse().ok()?;
            Some(Fields::from_iter([("db0", format!("keys={count}"))]))
        }
        ("role", words) => role_reply(words),
        _ => None,
    }
}

fn role_reply(words: &[&str]) -> Option<Fields> {
    match *words {
        ["master", offset, ..] => {
            Some(Fields::from_iter([("role", "master"), ("master_repl_offset", offset)]))
        }
        ["slave", host, port, state, offset] => {
            let mut pairs = vec![("role", "slave"), ("master_host", host), ("master_port", port)];
            if state == "connected" {
                pairs.extend([("master_link_status", "up"), ("slave_repl_offset", offset)]);
            } else {
                // Without a link, the offset is -1. Any other word stays unreadable.
                let is_down = ["none", "connect", "connecting", "handshake", "sync", "unknown"]
                    .contains(&state);
                pairs.push(("master_link_status", if is_down { "down" } else { state }));
            }
            Some(Fields::from_iter(pairs))
        }
        ["sentinel", ..] => Some(Fields::from_iter([("redis_mode", "sentinel")])),
        _ => None,
    }
}
