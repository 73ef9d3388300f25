//! Extracts a server's own log lines, and the name of the process, from the formats of containers,
//! collectors and journals.
//!
//! A server writes `PID:ROLE TIME LEVEL TEXT`. Other tools add timestamps (`docker logs -t`), names
//! (compose, kubectl), headers (container runtimes, syslog, journald), JSON (docker, collectors),
//! file names (`grep`, `tail`), colours and quotes. Valkey's logfmt and JSON formats are converted
//! to the common one.
//!
//! ```
//! use slotscope_support::paste::Unwrapper;
//!
//! let mut unwrapper = Unwrapper::default();
//! let line = unwrapper
//!     .line("redis-1  | 1:M 20 Dec 2026 10:00:00.000 * Ready to accept connections");
//! assert_eq!(line.from, Some("redis-1"));
//! assert_eq!(line.text, "1:M 20 Dec 2026 10:00:00.000 * Ready to accept connections");
//! ```

use std::ops::Range;

use memchr::{memchr, memchr_iter};
use serde_json::Value;

use super::log_names::{file_name, name_in_command, name_in_heading, name_in_json, name_in_prefix};
use super::syslog::{Syslog, timestamp_len};
use super::without_colours;
use engine::base::lookalike::plain_sentences;

/// A log line without the timestamps, names and headers that other tools have added.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unwrapped<'a> {
    /// The source of the line, if another tool recorded it: a container, a pod, a host and program
    /// name, or a file.
    pub from: Option<&'a str>,
    /// `PID:ROLE TIME LEVEL TEXT`, or whatever else the line contains.
    pub text: &'a str,
}

/// Strips the wrapping that other tools add to log lines. Lines must be fed in order, because
/// `tail` prints a file name only once for all the lines that follow.
#[derive(Clone, Debug, Default)]
pub struct Unwrapper {
    /// The buffers that the result borrows. `from` is empty if no wrapper names a source.
    line: String,
    from: String,
    /// The name in the last heading, such as `==> FILE <==`.
    heading: Option<String>,
    /// The container in which `tail` printed that heading. Empty if it has no such prefix.
    tail_label: String,
    /// Whether a line has been seen with both a syslog header and the server's own header. If so,
    /// the server is not logging to syslog directly, so lines with only a syslog header are not
    /// server log lines.
    has_seen_both_headers: bool,
}

/// The parts of a syslog header that names a server.
struct ServerHeader {
    /// The position of the timestamp in the line.
    time: Range<usize>,
    pid: u32,
}

/// Maximum number of wrappers to remove from a log line, such as JSON and syslog headers.
const MAX_WRAPPERS: usize = 6;

/// Fields in which log collectors store the line, in order of preference.
const MESSAGE_FIELDS: [&str; 8] =
    ["log", "MESSAGE", "message", "msg", "line", "textPayload", "@message", "_raw"];

impl Unwrapper {
    /// Unwraps the next log line, stripping whatever other tools have added. `line` must not
    /// include the line terminator.
    pub fn line<'a>(&'a mut self, line: &'a str) -> Unwrapped<'a> {
        // Some dashboards copy lines as a list.
        let line = line.strip_suffix(',').unwrap_or(line);
        let has_colours = memchr(0x1b, line.as_bytes()).is_some();
        let is_plain = is_server_line(line.as_bytes()) && line.is_ascii() && !has_colours;
        if is_plain {
            return Unwrapped { from: self.heading.as_deref(), text: line };
        }
        let mut text = std::mem::take(&mut self.line);
        text.clear();
        text.push_str(&plain_sentences(&without_colours(line)));
        self.from.clear();
        let start = if self.read_heading(&mut text) { 0 } else { self.strip_wrappers(&mut text) };
        self.line = text;
        if !self.from.is_ascii() || self.from.trim().len() < self.from.len() {
            self.from = plain_sentences(&self.from).trim().into();
        }
        let is_from_tail = self.from.is_empty() || self.from == self.tail_label;
        let from = if is_from_tail { self.heading.as_deref() } else { Some(self.from.as_str()) };
        Unwrapped { from, text: &self.line[start..] }
    }

    /// Returns whether the line names the source of the lines below it, and remembers that name.
    fn read_heading(&mut self, text: &mut String) -> bool {
        if let Some((label, rest)) = text.split_once("==> ")
            && let Some(file) = rest.trim_end().strip_suffix(" <==")
        {
            self.heading = Some(file_name(file).trim().into());
            self.tail_label = parse_label(label).map(|(name, _)| name.into()).unwrap_or_default();
            text.clear();
            return true;
        }
        if let Some(name) = name_in_command(text).or_else(|| name_in_heading(text)) {
            self.heading = Some(name);
            return true;
        }
        false
    }

    /// Returns the offset at which the server's own log line starts. If the line is in another
    /// format, such as JSON, `text` is first converted to the standard Redis log format.
    fn strip_wrappers(&mut self, text: &mut String) -> usize {
        let mut start = 0;
        let mut server_header: Option<ServerHeader> = None;
        for _ in 0..MAX_WRAPPERS {
            let rest = &text[start..];
            if is_server_line(rest.as_bytes()) {
                self.has_seen_both_headers |= server_header.is_some();
                return start;
            }
            if rest.starts_with('{') {
                let Some(inner) = self.unwrap_json(rest) else { break };
                *text = plain_sentences(&inner).into_owned();
                start = 0;
                server_header = None;
            } else if let Some(line) = convert_logfmt(rest) {
                *text = line;
                return 0;
            } else if let Some(len) = timestamp_len(rest) {
                let time = start..start + len;
                start += len + usize::from(rest[len..].starts_with(' '));
                if let Some(log) = Syslog::read(&text[start..]) {
                    self.from = log.name();
                    server_header = log.is_server().then_some(ServerHeader { time, pid: log.pid });
                    start += log.len;
                }
            } else if let Some((name, len)) = parse_label(rest) {
                if !name.is_empty() {
                    name.clone_into(&mut self.from);
                }
                start += len;
            } else {
                break;
            }
        }
        let rest = &text[start..];
        let is_text = !rest.is_empty() && !rest.starts_with(' ') && !self.has_seen_both_headers;
        if is_text && let Some(ServerHeader { time, pid }) = server_header {
            // With `syslog-enabled`, the server logs only the message, without its own header.
            let is_event = rest.starts_with(['+', '-']) || rest.starts_with("Sentinel ");
            let role = if is_event || self.from.contains("sentinel") { 'X' } else { 'M' };
            *text = format!("{pid}:{role} {} * {rest}", &text[time]);
            return 0;
        }
        self.strip_unknown_prefix(text).unwrap_or(start)
    }

    /// Like [`Self::strip_wrappers`], for a prefix of unknown format. Returns `None` if the text
    /// does not contain a server's log line.
    fn strip_unknown_prefix(&mut self, text: &mut String) -> Option<usize> {
        let start = find_server_line(text.as_bytes())?;
        let (prefix, line) = text.split_at(start);
        if self.from.is_empty() {
            self.from = name_in_prefix(prefix);
        }
        if prefix.ends_with('"') {
            *text = unquote_cell(line);
            return Some(0);
        }
        Some(start)
    }

    /// Extracts the log line from a docker, journald or collector JSON object, or converts a line
    /// in Valkey's JSON format.
    fn unwrap_json(&mut self, text: &str) -> Option<String> {
        let object: Value = serde_json::from_str(text.trim_end().trim_end_matches(',')).ok()?;
        let word = |key: &str| object.get(key).and_then(Value::as_str);
        if let (Some(pid), Some(role), Some(message)) =
            (object.get("pid"), word("role"), word("message"))
        {
            return Some(standard_line(
                &pid.to_string(),
                role,
                word("timestamp")?,
                word("level")?,
                message,
            ));
        }
        let message = MESSAGE_FIELDS.iter().find_map(|key| word(key))?.trim_end().to_string();
        if let Some(name) = name_in_json(&object) {
            let program = word("SYSLOG_IDENTIFIER").map_or_else(String::new, |p| format!("/{p}"));
            self.from = format!("{}{program}", name.trim_start_matches('/'));
        }
        Some(message)
    }
}

/// Builds a standard Redis log line from the fields of a line in Valkey's logfmt or JSON format.
/// valkey: server.c serverLogRaw @9.1
fn standard_line(pid: &str, role: &str, time: &str, level: &str, text: &str) -> String {
    let role = match role {
        "sentinel" => 'X',
        "replica" => 'S',
        "RDB/AOF" => 'C',
        _ => 'M',
    };
    let mark = match level {
        "debug" => '.',
        "info" | "verbose" => '-',
        "warning" => '#',
        _ => '*',
    };
    format!("{pid}:{role} {time} {mark} {text}")
}

/// Converts a line in Valkey's logfmt format to the standard Redis log format. The input looks like
/// `pid=1 role=primary timestamp="..." level=notice message="..."`.
fn convert_logfmt(text: &str) -> Option<String> {
    let (pid, rest) = text.strip_prefix("pid=")?.split_once(" role=")?;
    let (role, rest) = rest.split_once(" timestamp=\"")?;
    let (time, rest) = rest.split_once("\" level=")?;
    let (level, rest) = rest.split_once(" message=\"")?;
    Some(standard_line(pid, role, time, level, rest.trim_end().strip_suffix('"').unwrap_or(rest)))
}

/// Returns whether `line` starts like a line in Redis's own log format, such as `12:M 2`, or
/// `[12] 20 D` up to Redis 2.8.
fn is_server_line(line: &[u8]) -> bool {
    if let Some(bracketed) = line.strip_prefix(b"[") {
        return matches!(
            after_pid(bracketed),
            Some([b']', b' ', b'0'..=b'9', b'0'..=b'9', b' ', b'A'..=b'Z', ..])
        );
    }
    matches!(after_pid(line), Some([b':', b'M' | b'S' | b'X' | b'C', b' ', b'0'..=b'9', ..]))
}

/// Returns the rest of a text that starts with a process id.
fn after_pid(text: &[u8]) -> Option<&[u8]> {
    const MAX_DIGITS: usize = 10;
    let digits = text.iter().take_while(|byte| byte.is_ascii_digit()).count();
    (1..=MAX_DIGITS).contains(&digits).then(|| &text[digits..])
}

/// Returns the offset at which the server's own log line begins after an unknown prefix.
fn find_server_line(line: &[u8]) -> Option<usize> {
    const MAX_PREFIX_BYTES: usize = 1000;
    let line = &line[..line.len().min(MAX_PREFIX_BYTES)];
    let colon = memchr_iter(b':', line).find_map(|at| {
        let digits = line[..at].iter().rev().take_while(|b| b.is_ascii_digit()).count();
        let begins = at - digits;
        let is_word =
            begins > 0 && (line[begins - 1].is_ascii_alphanumeric() || line[begins - 1] == b'.');
        (!is_word && is_server_line(&line[begins..])).then_some(begins)
    });
    colon.or_else(|| memchr_iter(b'[', line).find(|&at| is_server_line(&line[at..])))
}

/// Parses a quoted CSV cell, in which a literal quote is escaped by doubling it.
fn unquote_cell(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        if c == '"' && chars.next() != Some('"') {
            break;
        }
        out.push(c);
    }
    out
}

/// Parses a prefix such as `redis-1 | `, `[pod/redis-0/redis] `, `stdout F ` or `> `. Returns the
/// process name in it (empty if there is none) and the length of the prefix.
fn parse_label(text: &str) -> Option<(&str, usize)> {
    const PREFIXES: [&str; 6] = ["stdout F ", "stderr F ", "stdout P ", "stderr P ", "> ", ">"];
    if let Some(word) = PREFIXES.iter().find(|word| text.starts_with(**word)) {
        return Some(("", word.len()));
    }
    if let Some((path, _)) = text.strip_prefix("[pod/").and_then(|t| t.split_once("] ")) {
        let pod = path.split('/').next().unwrap_or(path);
        return Some((pod, "[pod/] ".len() + path.len()));
    }
    let (name, rest) = text.split_once(' ')?;
    let bar = rest.trim_start_matches(' ').strip_prefix('|')?;
    let is_name = name.starts_with(|c: char| c.is_alphanumeric()) && !name.contains(['"', '{']);
    let len = text.len() - bar.strip_prefix(' ').unwrap_or(bar).len();
    is_name.then_some((name, len))
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: &str = "1:M 20 Dec 2026 10:00:00.000 * Ready to accept connections";

    fn read(line: &str) -> (String, String) {
        let mut unwrapper = Unwrapper::default();
        let read = unwrapper.line(line);
        (read.from.unwrap_or("").into(), read.text.into())
    }

    #[test]
    fn a_heading_names_the_lines_below_it() {
        for (heading, name) in [
            ("$ kubectl logs -n shop -f pod/cache-1 -c sentinel | tail", Some("cache-1-sentinel")),
            ("docker logs --tail 50 cache", Some("cache")),
            ("**Replica 2 log:**", Some("replica-2")),
            ("Then the master printed this:", None),
            ("10.0.0.1:", Some("10.0.0.1")),
            ("Backtrace:", None),
        ] {
            let mut unwrapper = Unwrapper::default();
            unwrapper.line(heading);
            assert_eq!(unwrapper.line("1:M 20 Dec 2026 10:00:00.000 * Ready").from, name);
        }
    }

    #[test]
    fn unwraps_lines_and_process_names_of_every_tool() {
        let json = OWN.replace('"', "\\\"");
        for (line, from) in [
            (OWN.to_string(), ""),
            (format!("2026-12-20T10:00:00.421123456Z {OWN}"), ""),
            (format!("2026-12-20T10:00:00.421123456+01:00 stdout F {OWN}"), ""),
            (format!("redis-1  | {OWN}"), "redis-1"),
            (
                format!("redis.1.x7k@node-2    | 2026-12-20T10:00:00.421Z {OWN}"),
                "redis.1.x7k@node-2",
            ),
            (format!("\x1b[36mredis-1  |\x1b[0m {OWN}"), "redis-1"),
            (format!("[pod/redis-0/redis] {OWN}"), "redis-0"),
            (format!("[pod/redis-0/redis] 2026-12-20T10:00:00.421Z {OWN}"), "redis-0"),
            (format!("redis-0 redis {OWN}"), "redis-0"),
            (format!("Dec 20 10:00:00 db1 redis-server[1]: {OWN}"), "db1/redis-server"),
            (format!("2026-12-20T10:00:00+0000 db1 redis-server[1]: {OWN}"), "db1/redis-server"),
            (format!("Sun 2026-12-20 10:00:00 UTC db1 redis-server[1]: {OWN}"), "db1/redis-server"),
            (format!("n1.log:{OWN}"), "n1"),
            (format!("logs/n1.log:12:{OWN}"), "n1"),
            (format!("> {OWN}"), ""),
            (OWN.replace(' ', "\u{a0}"), ""),
            (
                format!(
                    r#"{{"log":"{json}\n","stream":"stdout","time":"2026-12-20T10:00:00.421123456Z"}}"#
                ),
                "",
            ),
            (
                format!(r#"{{"log":"{json}","kubernetes":{{"pod_name":"redis-0","host":"a"}}}}"#),
                "redis-0",
            ),
            (
                format!(r#"{{"MESSAGE":"{json}","_HOSTNAME":"db1","SYSLOG_IDENTIFIER":"redis"}}"#),
                "db1/redis",
            ),
            (format!(r#"{{"message":"{json}","host":{{"name":"db1"}}}}"#), "db1"),
            (format!(r#"2026-12-20T10:00:00Z {{app="cache", pod="redis-0"}} {OWN}"#), "redis-0"),
            (format!(r#""2026-12-20T10:00:00Z","db1","{OWN}","x""#), "db1"),
        ] {
            assert_eq!(read(&line), (from.to_string(), OWN.to_string()), "{line}");
        }
    }

    #[test]
    fn converts_other_formats_to_the_common_one() {
        let legacy = "7:S 2026-12-20T10:00:00.000+00:00 # Connection with primary lost.";
        let of = |line: &str| read(line).1;
        assert_eq!(
            of(
                r#"pid=7 role=replica timestamp="2026-12-20T10:00:00.000+00:00" level=warning message="Connection with primary lost.""#
            ),
            legacy
        );
        assert_eq!(
            of(
                r#"{"pid":7,"role":"replica","timestamp":"2026-12-20T10:00:00.000+00:00","level":"warning","message":"Connection with primary lost."}"#
            ),
            legacy
        );
        // With `syslog-enabled`, the server logs only the message, without its own header.
        assert_eq!(
            read("Dec 20 10:00:00 db1 redis[7]: Connection with master lost."),
            ("db1/redis".into(), "7:M Dec 20 10:00:00 * Connection with master lost.".into())
        );
        assert_eq!(
            of("Dec 20 10:00:00 db1 redis[7]: +new-epoch 1"),
            "7:X Dec 20 10:00:00 * +new-epoch 1"
        );
        assert_eq!(of("Dec 20 10:00:00 db1 sshd[7]: Connection closed"), "Connection closed");
    }

    #[test]
    fn ignores_lines_without_a_header_where_others_have_one() {
        let mut unwrapper = Unwrapper::default();
        let signal = "7:signal-handler (1797871785) Received SIGTERM scheduling shutdown...";
        for text in [OWN, signal] {
            assert_eq!(
                unwrapper.line(&format!("Dec 20 10:00:00 db1 redis-server[7]: {text}")).text,
                text
            );
        }
    }

    #[test]
    fn a_file_name_of_tail_applies_to_the_lines_after_it() {
        let mut unwrapper = Unwrapper::default();
        assert_eq!(unwrapper.line(OWN).from, None);
        assert_eq!(
            unwrapper.line("==> /var/log/redis/n2.log <=="),
            Unwrapped { from: Some("n2"), text: "" }
        );
        assert_eq!(unwrapper.line(OWN), Unwrapped { from: Some("n2"), text: OWN });
    }

    #[test]
    fn keeps_lines_that_no_server_wrote() {
        for line in [
            "",
            "hello",
            "{",
            "{}",
            "[12",
            "12:",
            "a | b",
            "2026-12-20T10:00:00Z",
            "é\u{1b}[",
            "\u{1b}",
        ] {
            read(line);
        }
        assert_eq!(read("redis-1  |                 _._ ").1, "                _._ ");
        assert_eq!(read("--- STACK TRACE").1, "--- STACK TRACE");
    }
}
