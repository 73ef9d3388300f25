//! The first pass over a log, which identifies the processes that wrote it, the ids they mention
//! and any unparsable lines.

use std::collections::{BTreeMap, BTreeSet};

use super::failed_starts::FailedStarts;
use super::{Source, meanings::meaning, numbered::has_line_numbers};
use crate::base::{Bilingual, Error, error, listed, localized, text, tr};
use crate::redis_output::paste::{KubernetesFile, line_number, log::Unwrapper};
use crate::trace::NodeId;
use crate::trace::read::{self, Line, is_broken, is_id, line};

/// Maximum number of node ids to remember from a log. If any log contains more, writers are not
/// identified by elimination.
pub(super) const MAX_IDS: usize = 100_000;
/// Processes in different containers often share a lower pid.
const LOWEST_DISTINCT_PID: u32 = 1000;

/// The result of the first pass over a log.
#[derive(Debug, Default)]
pub(super) struct LogScan {
    /// The processes that share the log.
    pub writers: Writers,
    /// The results for each process.
    pub processes: Vec<ProcessScan>,
    /// Number of lines that could not be parsed and were ignored.
    pub skipped: u64,
    /// The first ignored line, with its line number.
    pub first_skipped: Option<(u64, String)>,
    /// The first ignored line that reports trouble, with its line number.
    skipped_trouble: Option<(u64, String)>,
    /// The year from the first timestamp that includes a year.
    pub year: Option<u64>,
    /// The time of the last line.
    last: u64,
    /// How often the timestamp increased and decreased between consecutive lines.
    steps_forward: u64,
    steps_back: u64,
    /// Whether the output of several processes with the same name is interleaved.
    is_interleaved: bool,
}

/// The result of the first pass for one process.
#[derive(Debug, Default)]
pub(super) struct ProcessScan {
    /// The last id that the process logged as its own.
    pub own_id: Option<String>,
    /// The ids that it had before.
    pub former_ids: Vec<String>,
    /// Ids of other nodes in the log, with their names if known.
    pub mentioned: BTreeMap<String, String>,
    /// Epochs in which the process was elected.
    pub won: Vec<String>,
    pub granted: Vec<ScannedVote>,
    /// When it first marked each node FAIL, by id.
    pub marked: BTreeMap<String, u64>,
    /// The last time that it gave up being a master.
    pub stepped_down: Option<ScannedDemotion>,
    /// The time of its earliest line.
    pub earliest: Option<u64>,
    pub was_replica: bool,
    pub failed_starts: FailedStarts,
    pub is_server: bool,
    pub is_sentinel: bool,
    /// The pids seen so far, for detecting interleaved output from several processes.
    pids: BTreeSet<u32>,
    /// Pids that reappeared after a line from another process.
    returned_pids: BTreeSet<u32>,
    last_pid: u32,
    expects_new_process: bool,
}

#[derive(Debug)]
pub(super) struct ScannedVote {
    pub epoch: String,
    pub candidate_id: String,
}

#[derive(Debug)]
pub(super) struct ScannedDemotion {
    pub at: u64,
    pub successor_id: String,
}

/// Distinguishes the processes that write to one log.
#[derive(Clone, Debug, Default)]
pub(super) struct Writers {
    pub names: Vec<String>,
    /// Whether to tell processes apart by pid, because their output is interleaved and their names
    /// are missing or identical.
    by_pid: bool,
    /// Whether the lines begin with line numbers, which are not names.
    is_numbered: bool,
    /// The process with which an excerpt begins, before any heading. A later heading may name it.
    unnamed_pid: Option<u32>,
    last: usize,
}

impl Writers {
    /// Returns the index of the process that wrote a line. Adds the process if it is new.
    pub fn index_of(&mut self, from: Option<&str>, pid: u32) -> usize {
        let from = from.filter(|label| !self.is_numbered || line_number(label).is_none());
        if self.names.is_empty() && from.is_none() && pid >= LOWEST_DISTINCT_PID {
            self.unnamed_pid = Some(pid);
        }
        let from = if self.unnamed_pid == Some(pid) { "" } else { from.unwrap_or("") };
        let is_it = |name: &str| match name.strip_prefix(from) {
            Some(rest) if self.by_pid => {
                rest.strip_prefix('#').is_some_and(|n| n.parse() == Ok(pid))
            }
            Some(rest) => rest.is_empty(),
            None => false,
        };
        if self.names.get(self.last).is_some_and(|name| is_it(name)) {
            return self.last;
        }
        self.last = self.names.iter().position(|name| is_it(name)).unwrap_or_else(|| {
            self.names.push(if self.by_pid { format!("{from}#{pid}") } else { from.into() });
            self.names.len() - 1
        });
        self.last
    }
}

impl LogScan {
    /// Scans a log and appends any error to `errors`. At least one line must come from a server.
    /// Other lines are tolerated, because they occur in crash reports.
    pub fn scan(log: &impl Source, errors: &mut Vec<Error>) -> LogScan {
        let mut scan = LogScan::default();
        let is_numbered = match has_line_numbers(log) {
            Ok(is_numbered) => is_numbered,
            Err(e) => {
                errors.push(e);
                return scan;
            }
        };
        scan.writers.is_numbered = is_numbered;
        let mut read = scan.read(log);
        if read.is_ok() && scan.is_interleaved {
            scan = LogScan::default();
            scan.writers = Writers { by_pid: true, is_numbered, ..Writers::default() };
            read = scan.read(log);
        }
        if let Err(e) = read {
            errors.push(e);
        } else if scan.processes.is_empty() {
            errors.push(scan.not_a_log(log));
        }
        scan
    }

    /// Returns the error for a text without any line of a server.
    fn not_a_log(&self, log: &impl Source) -> Error {
        if let Some(file) = KubernetesFile::of(&beginning_of(log)) {
            let help = text!(
                "save the log of each server and sentinel: `kubectl logs POD -c CONTAINER > \
                 NAME.log`. After a restart, add that of `--previous`",
                "请保存每台服务器和每个哨兵的日志：`kubectl logs POD -c CONTAINER > NAME.log`。\
                 如果发生过重启，请一并提供 `--previous` 的输出"
            );
            return file.refusal().at(log.name()).with_help(help);
        }
        let (number, text) = self.first_skipped.clone().unwrap_or((1, String::new()));
        let error = missing_parts_error(&text)
            .unwrap_or_else(|| error!("this is not a Redis log", "这不是 Redis 的日志"));
        let example = "1234:M 23 Nov 2026 09:48:33.119 * Ready";
        let help = text!("a log line looks like `{example}`", "日志行应该形如 `{example}`");
        error.at(format!("{}:{number}", log.name())).with_help(help)
    }

    fn read(&mut self, log: &impl Source) -> Result<(), Error> {
        let mut unwrapper = Unwrapper::default();
        log.read(&mut |number, text| {
            let unwrapped = unwrapper.line(text);
            let Some(line) = line(unwrapped.text) else {
                self.skip_line(number, unwrapped.text);
                return Ok(());
            };
            if is_broken(line.text) {
                self.skip_line(number, unwrapped.text);
            }
            if self.year.is_none() {
                self.year = read::year(line.clock);
            }
            self.steps_forward += u64::from(line.clock > self.last && self.last > 0);
            self.steps_back += u64::from(line.clock < self.last);
            self.last = line.clock;
            let writer = self.writers.index_of(unwrapped.from, line.pid);
            if writer == self.processes.len() {
                self.processes.push(ProcessScan::default());
            }
            // In Redis 2.8 and earlier, lines start with `[` and do not identify child processes,
            // so multiple pids do not imply that multiple servers share the log.
            let is_marked = !unwrapped.text.starts_with('[');
            self.is_interleaved |= self.processes[writer].process_line(&line) && is_marked;
            Ok(())
        })?;
        Ok(())
    }

    fn skip_line(&mut self, number: u64, text: &str) {
        // The start-up logo and stack traces are indented, and signal handlers use another format.
        let is_known = text.trim().is_empty()
            || text.starts_with([' ', '\t'])
            || text.contains(":signal-handler (");
        if !is_known {
            self.skipped += 1;
            self.first_skipped
                .get_or_insert_with(|| (number, text.trim_end().chars().take(200).collect()));
            if self.skipped_trouble.is_none() && meaning(text).is_some() && line(text).is_none() {
                self.skipped_trouble = Some((number, text.into()));
            }
        }
    }

    /// Returns whether the log is in reverse chronological order, as exported by some log
    /// collectors.
    pub fn is_newest_first(&self) -> bool {
        self.steps_back > self.steps_forward
    }

    /// Returns the notes about ignored lines.
    pub fn notes(&self, log: &str) -> Vec<Bilingual> {
        let mut notes = Vec::from_iter(self.skipped_note(log));
        if let Some((number, text)) = &self.skipped_trouble {
            let meaning = Bilingual::new(|| meaning(text).unwrap_or_default());
            notes.push(text!(
                "{log}: line {number} has no time, but reports trouble. {meaning}",
                "{log}: 第 {number} 行没有时间，但它报告了问题。{meaning}"
            ));
        }
        notes
    }

    fn skipped_note(&self, log: &str) -> Option<Bilingual> {
        let (number, text) = self.first_skipped.as_ref()?;
        let cut: String = text.chars().take(120).collect();
        let dots = if cut.len() < text.len() { "..." } else { "" };
        Some(match self.skipped {
            1 => text!(
                "{log}: skipped line {number}: `{cut}{dots}`",
                "{log}: 跳过了第 {number} 行：`{cut}{dots}`"
            ),
            n => text!(
                "{log}: skipped {n} lines, such as line {number}: `{cut}{dots}`",
                "{log}: 跳过了 {n} 行，最早的是第 {number} 行：`{cut}{dots}`"
            ),
        })
    }
}

/// Returns enough of a text to tell what kind of file it is.
fn beginning_of(log: &impl Source) -> String {
    const MAX_BYTES: usize = 1 << 20;
    let mut text = String::new();
    // The error only stops the reading.
    let _ = log.read(&mut |_, line| {
        text.push_str(line.trim_end());
        text.push('\n');
        if text.len() < MAX_BYTES { Ok(()) } else { Err(String::new()) }
    });
    text
}

/// If a line looks like a server log line with parts stripped off, returns an error that names the
/// missing parts.
fn missing_parts_error(text: &str) -> Option<Error> {
    let message = text.trim_start_matches(['#', '*', ' ']);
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
    let words: Vec<&str> = text.split_ascii_whitespace().collect();
    let has_date = words.iter().any(|word| is_date(word))
        || words[..words.len().min(8)].windows(2).any(|pair| is_date(&pair.join(" ")));
    let has_process = words.iter().any(|word| is_pid_and_role(word));
    let has_time = words.iter().any(|word| read::clock(&format!("2000-01-01 {word}")).is_some());
    if !(has_process || has_time && words.iter().any(|word| matches!(*word, "*" | "#"))) {
        return None;
    }
    let has_level = words.iter().any(|word| matches!(*word, "." | "-" | "*" | "#"));
    let parts = [
        (localized("the process and its role", "进程号及角色"), has_process),
        (localized("the date", "日期"), has_date),
        (localized("the time", "时间"), has_time),
        (localized("the mark of the log level", "日志级别标记"), has_level),
    ];
    let gone = Bilingual::new(|| {
        let missing = parts.iter().filter(|(_, is_there)| !is_there);
        let names: Vec<String> = missing.map(|(name, _)| name.to_string()).collect();
        if names.is_empty() { tr!("a part", "某一部分") } else { listed(&names) }
    });
    Some(error!(
        "this is a line of a Redis log without {gone}",
        "这一行像是 Redis 的日志，但缺少{gone}"
    ))
}

fn is_date(text: &str) -> bool {
    read::clock(&format!("{text} 00:00:00")).is_some()
}

/// Returns whether a word looks like the start of a log line, such as `1234:M`.
fn is_pid_and_role(word: &str) -> bool {
    let Some((pid, role)) = word.split_once(':') else { return false };
    pid.parse::<u32>().is_ok() && matches!(role, "M" | "S" | "X" | "C")
}

impl ProcessScan {
    /// Processes a line. Returns true if the log interleaves the output of several processes. At
    /// least two pids must have reappeared, because a single one could be due to a corrupt line.
    fn process_line(&mut self, line: &Line<'_>) -> bool {
        self.is_server |= matches!(line.role, 'M' | 'S');
        self.is_sentinel |= line.role == 'X';
        self.was_replica |= line.role == 'S';
        self.earliest = Some(self.earliest.map_or(line.clock, |at| at.min(line.clock)));
        self.failed_starts.process_line(line);
        if let Some(id) = own_id_in(line)
            && let Some(before) = self.own_id.replace(id.to_string())
            && before != id
            && self.former_ids.len() < MAX_IDS
        {
            self.former_ids.push(before);
        }
        for (id, name) in mentioned(line.text) {
            if self.mentioned.len() <= MAX_IDS
                && self.mentioned.get(id).is_none_or(|n| n.len() < name.len())
            {
                self.mentioned.insert(id.to_string(), name.to_string());
            }
        }
        if self.granted.len() + self.won.len() < MAX_IDS {
            self.record_elections(line.text);
        }
        if self.marked.len() < MAX_IDS {
            self.record_failure(line);
        }
        let is_start = is_start(line.text);
        self.expects_new_process |= is_start;
        if line.role == 'C' {
            return false;
        }
        if line.pid != self.last_pid && !self.pids.insert(line.pid) && !self.expects_new_process {
            self.returned_pids.insert(line.pid);
        }
        // This is the last line that a process logs, so the next one must come from a new process.
        let says_bye = line.text.ends_with(" is now ready to exit, bye bye...");
        self.last_pid = line.pid;
        self.expects_new_process = is_start || says_bye;
        self.returned_pids.len() > 1
    }

    fn record_failure(&mut self, line: &Line<'_>) {
        let text = line.text;
        let subject = || mentioned(text).last().map(|(id, _)| id.to_string());
        if text.starts_with("Marking node ") || text.starts_with("FAIL message received from ") {
            if let Some(id) = subject() {
                self.marked.entry(id).or_insert(line.clock);
            }
        } else if line.role == 'M' && text.starts_with("Configuration change detected. ") {
            self.stepped_down =
                subject().map(|successor_id| ScannedDemotion { at: line.clock, successor_id });
        }
    }

    fn record_elections(&mut self, text: &str) {
        if let Some(rest) = text.strip_prefix("Failover auth granted to ")
            && let Some(id) = rest.get(..40)
            && let Some((_, epoch)) = rest.split_once(" for epoch ")
        {
            self.granted.push(ScannedVote { epoch: epoch.into(), candidate_id: id.into() });
        }
        if let Some(rest) = text.strip_prefix("configEpoch set to ")
            && let Some(epoch) = rest.strip_suffix(" after successful failover")
        {
            self.won.push(epoch.to_string());
        }
    }
}

/// Returns whether this log line marks the start of a process.
pub(super) fn is_start(text: &str) -> bool {
    text.starts_with("oO0OoO0OoO0Oo") || text.starts_with("Server started, ")
}

/// Returns whether this line is only logged during startup.
pub(super) fn is_start_up(text: &str) -> bool {
    const LINES: [&str; 11] = [
        "WARNING Memory overcommit",
        "WARNING overcommit_memory",
        "WARNING: The TCP backlog",
        "monotonic clock: ",
        "Running mode=",
        "Server initialized",
        "No cluster configuration found",
        "Node configuration loaded",
        "Sentinel ID is ",
        "Sentinel runid is ",
        "Ready to accept connections",
    ];
    is_start(text) || LINES.iter().any(|line| text.starts_with(line))
}

/// Returns the node or sentinel id of the process that wrote the line, if the line states it.
fn own_id_in<'a>(line: &Line<'a>) -> Option<&'a str> {
    const HEADS: [&str; 5] = [
        "No cluster configuration found, I'm ",
        "Node configuration loaded, I'm ",
        "Node hard reset, now I'm ",
        "Sentinel ID is ",
        "Sentinel runid is ",
    ];
    let may_begin = |head: &&str| head.as_bytes().first() == line.text.as_bytes().first();
    HEADS.into_iter().filter(may_begin).find_map(|head| line.text.strip_prefix(head))
}

/// Returns the ids and names of other nodes in a line. Only the leading ids count, because later
/// ones may identify a shard or the writer itself.
fn mentioned(text: &str) -> impl Iterator<Item = (&str, &str)> {
    const OF_OTHERS: [(&str, usize); 21] = [
        ("Pinging node ", 1),
        ("Connecting with Node ", 1),
        ("Connection with Node ", 1),
        ("*** NODE ", 1),
        ("NODE ", 1),
        ("Marking node ", 1),
        ("FAIL message received from ", 2),
        ("Clear FAIL state for node ", 1),
        ("Failover auth granted to ", 1),
        ("Failover auth denied to ", 1),
        ("Manual failover requested by ", 1),
        ("Configuration change detected. ", 1),
        ("Migrating to orphaned ", 1),
        ("Address updated for node ", 1),
        ("Mismatch in topology information for sender node ", 1),
        ("Successfully completed handshake with ", 1),
        ("Ignore stale message from ", 1),
        ("Handshake with node ", 1),
        ("Node configuration", 0),
        ("Node hard reset", 0),
        ("Node ", 1),
    ];
    // Check the first byte before comparing the whole prefix, for speed.
    let may_begin = |head: &str| head.as_bytes().first() == text.as_bytes().first();
    let of_others = OF_OTHERS.iter().find(|(head, _)| may_begin(head) && text.starts_with(head));
    let most = match of_others {
        Some(("Node ", _)) if text.contains(" reported node ") => 2,
        Some((_, most)) => *most,
        None => 0,
    };
    let text = if most > 0 { text } else { "" };
    let ids = text.split([' ', ',', '.', ':']).filter(|word| is_id(word)).take(most);
    ids.map(move |id| {
        let after = &text[id.as_ptr() as usize - text.as_ptr() as usize + id.len()..];
        let name =
            after.strip_prefix(" (").and_then(|t| t.split_once(')')).map_or("", |(name, _)| name);
        // A remark that somebody has added to the line is no name.
        (id, if name.contains(' ') { "" } else { name })
    })
}

#[cfg(test)]
mod tests {
    use super::super::Log;
    use super::*;

    fn scan(text: &str) -> LogScan {
        let mut errors = Vec::new();
        let scan = LogScan::scan(&Log { name: "n".into(), text: text.into() }, &mut errors);
        assert_eq!(errors, [], "{text}");
        scan
    }

    #[test]
    fn distinguishes_alternating_processes_from_restarts() {
        let line = |pid: u32, text: &str| format!("{pid}:M 23 Nov 2026 09:48:33.119 * {text}\n");
        let turns = |pids: [u32; 5]| scan(&pids.map(|pid| line(pid, "x")).concat()).writers.names;
        assert_eq!(turns([1, 2, 1, 2, 3]), ["#1", "#2", "#3"]);
        assert_eq!(turns([1, 2, 1, 3, 1]), [""]);
        let starts =
            |pid| line(pid, "oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo") + &line(pid, "x");
        assert_eq!(scan(&[starts(1), starts(2), starts(1)].concat()).writers.names, [""]);
        assert_eq!(
            scan(
                "[9] 20 Dec 10:00:00.000 * a\n[8] 20 Dec 10:00:00.000 * b\n[9] 20 Dec \
                 10:00:00.000 * c"
            )
            .processes
            .len(),
            1
        );
    }

    #[test]
    fn an_excerpt_of_tail_may_begin_below_a_heading() {
        let processes = |pid: u32| {
            let line = format!("{pid}:X 23 Nov 2026 09:48:33.119 # +tilt\n");
            scan(&format!("{line}==> sentinel.log <==\n{line}")).processes.len()
        };
        assert_eq!(processes(52_000), 1);
        assert_eq!(processes(1), 2);
    }

    #[test]
    fn explains_trouble_in_a_line_that_has_lost_its_time() {
        let log = "Hello\nSlow script detected\n1:M 23 Nov 2026 09:48:33.119 * x";
        let note = scan(log).notes("n")[1].to_string();
        assert!(note.contains("line 2") && note.contains("A script blocked"), "{note}");
    }

    #[test]
    fn finds_ids_of_other_nodes() {
        let a = "a".repeat(40);
        let b = "b".repeat(40);
        let ids = |text: String| {
            mentioned(&text).map(|(id, name)| format!("{}{name}", &id[..1])).collect::<String>()
        };
        assert_eq!(
            ids(format!("Node {a} (x:1) is now a replica of node {b} () in shard {b}")),
            "ax:1"
        );
        assert_eq!(ids(format!("Node {a} () reported node {b} (y) as not reachable.")), "aby");
        assert_eq!(ids(format!("Node configuration loaded, I'm {a}")), "");
        assert_eq!(ids(format!("Reconfiguring node {a} () as primary for shard {b}")), "");
    }
}
