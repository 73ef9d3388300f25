//! The first pass over a log, which identifies the processes that wrote it, the ids they mention
//! and any unparsable lines.

use std::collections::BTreeMap;

use super::failed_starts::FailedStarts;
use super::line_ids::{mentioned, own_id_in};
use super::not_a_log::not_a_log;
use super::writers::{PidHistory, Writers};
use super::{Source, meanings::has_meaning, meanings::meaning, numbered::has_line_numbers};
use engine::base::{Bilingual, Error, text};
use engine::redis::registry::Registry;
use engine::trace::read::{self, Line, is_broken, line};
use support::paste::Unwrapper;

/// Maximum number of node ids to remember from a log. If any log contains more, writers are not
/// identified by elimination.
pub(super) const MAX_IDS: usize = 100_000;
const ID_LENGTH: usize = 40;
/// The length up to which a skipped line is kept.
const KEPT_CHARS: usize = 200;

/// The result of the first pass over a log.
#[derive(Debug, Default)]
pub(super) struct LogScan {
    /// The processes that share the log.
    pub writers: Writers,
    /// The results for each process.
    pub processes: Vec<ProcessScan>,
    /// Number of lines that could not be parsed and were ignored.
    skipped: u64,
    first_skipped: Option<SkippedLine>,
    /// The first ignored line that reports trouble.
    skipped_trouble: Option<SkippedLine>,
    /// The year from the first timestamp that includes a year.
    pub year: Option<u64>,
    /// The time of the last line.
    last: u64,
    /// How often the timestamp increased and decreased between consecutive lines.
    steps_forward: u64,
    steps_back: u64,
    /// Whether the output of several processes with the same name is interleaved.
    is_interleaved: bool,
    /// Whether any line is not blank.
    has_text: bool,
}

#[derive(Debug)]
pub(super) struct SkippedLine {
    pub number: u64,
    pub text: String,
}

/// The result of the first pass for one process.
#[derive(Debug, Default)]
pub(super) struct ProcessScan {
    /// The last id that the process logged as its own.
    pub own_id: Option<String>,
    /// The ids that it had before.
    pub former_ids: Vec<String>,
    /// Ids of other nodes in the log, with the longest name that it has for each.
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
    pids: PidHistory,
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

impl LogScan {
    /// Scans a log and appends any error to `errors`. Unless it is empty, at least one line must
    /// come from a server. Other lines are tolerated, because they occur in crash reports.
    pub fn scan(log: &impl Source, errors: &mut Vec<Error>) -> LogScan {
        let mut scan = LogScan::default();
        if let Err(error) = scan.identify_writers(log) {
            errors.push(error);
        } else if scan.has_text && scan.processes.is_empty() {
            errors.push(not_a_log(log, scan.first_skipped.as_ref()));
        }
        scan
    }

    /// Reads the log, and starts over if labels turn out not to tell its writers apart.
    fn identify_writers(&mut self, log: &impl Source) -> Result<(), Error> {
        let is_numbered = has_line_numbers(log)?;
        self.writers = Writers::by_label(is_numbered);
        self.read(log)?;
        if self.is_interleaved {
            *self =
                LogScan { writers: Writers::by_label_and_pid(is_numbered), ..LogScan::default() };
            self.read(log)?;
        }
        Ok(())
    }

    fn read(&mut self, log: &impl Source) -> Result<(), Error> {
        let mut unwrapper = Unwrapper::default();
        log.read(&mut |number, text| {
            self.process_line(&mut unwrapper, number, text);
            Ok(())
        })?;
        Ok(())
    }

    fn process_line(&mut self, unwrapper: &mut Unwrapper, number: u64, text: &str) {
        self.has_text = self.has_text || !text.trim().is_empty();
        let unwrapped = unwrapper.line(text);
        let Some(line) = parse_line(unwrapped.text) else {
            self.skip_line(number, unwrapped.text);
            return;
        };
        if is_broken(line.text) {
            self.skip_line(number, unwrapped.text);
        }
        self.record_time(line.clock);
        let writer = self.writers.index_of(unwrapped.from, line.pid);
        if writer == self.processes.len() {
            self.processes.push(ProcessScan::default());
        }
        let process = &mut self.processes[writer];
        process.process_line(&line);
        // In Redis 2.8 and earlier, lines start with `[` and do not identify child processes,
        // so multiple pids do not imply that multiple servers share the log.
        let may_be_child = line.role == 'C' || unwrapped.text.starts_with('[');
        self.is_interleaved |= process.pids.is_interleaved() && !may_be_child;
    }

    fn record_time(&mut self, clock: u64) {
        if self.year.is_none() {
            self.year = read::year(clock);
        }
        self.steps_forward += u64::from(clock > self.last && self.last > 0);
        self.steps_back += u64::from(clock < self.last);
        self.last = clock;
    }

    fn skip_line(&mut self, number: u64, text: &str) {
        // The start-up logo and stack traces are indented, and signal handlers use another format.
        let is_known = text.trim().is_empty()
            || text.starts_with([' ', '\t'])
            || text.contains(":signal-handler (");
        if !is_known {
            self.skipped += 1;
            self.first_skipped.get_or_insert_with(|| SkippedLine {
                number,
                text: text.trim_end().chars().take(KEPT_CHARS).collect(),
            });
            if self.skipped_trouble.is_none() && has_meaning(text) && line(text).is_none() {
                self.skipped_trouble = Some(SkippedLine { number, text: text.into() });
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
        if !self.has_text {
            return vec![text!("{log}: skipped, because it is empty", "{log}: 日志是空的，已跳过")];
        }
        let mut notes = Vec::from_iter(self.skipped_note(log));
        if let Some(SkippedLine { number, text }) = &self.skipped_trouble {
            let meaning =
                Bilingual::new(|| meaning(text, &[log], &Registry::default()).unwrap_or_default());
            notes.push(text!(
                "{log}: line {number} has no time, but reports trouble. {meaning}",
                "{log}: 第 {number} 行没有时间，但它报告了问题。{meaning}"
            ));
        }
        notes
    }

    fn skipped_note(&self, log: &str) -> Option<Bilingual> {
        let number = self.first_skipped.as_ref()?.number;
        Some(match self.skipped {
            1 => text!("{log}: skipped line {number}", "{log}: 跳过了第 {number} 行"),
            n => text!(
                "{log}: skipped {n} lines, starting with line {number}",
                "{log}: 跳过了 {n} 行，最早的是第 {number} 行"
            ),
        })
    }
}

impl ProcessScan {
    fn process_line(&mut self, line: &Line<'_>) {
        self.is_server |= matches!(line.role, 'M' | 'S');
        self.is_sentinel |= line.role == 'X';
        self.was_replica |= line.role == 'S';
        self.earliest = Some(self.earliest.map_or(line.clock, |at| at.min(line.clock)));
        self.failed_starts.process_line(line);
        self.record_ids(line);
        if self.granted.len() + self.won.len() < MAX_IDS {
            self.record_elections(line.text);
        }
        if self.marked.len() < MAX_IDS {
            self.record_failure(line);
        }
        self.pids.process_line(line);
    }

    fn record_ids(&mut self, line: &Line<'_>) {
        if let Some(id) = own_id_in(line) {
            let before = self.own_id.replace(id.to_string());
            if self.former_ids.len() < MAX_IDS {
                self.former_ids.extend(before.filter(|before| before != id));
            }
        }
        for (id, name) in mentioned(line.text) {
            let is_news = self.mentioned.get(id).is_none_or(|known| known.len() < name.len());
            if is_news && self.mentioned.len() <= MAX_IDS {
                self.mentioned.insert(id.to_string(), name.to_string());
            }
        }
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
            && let Some(id) = rest.get(..ID_LENGTH)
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

/// Parses a line. The checks before the start-up banner get the role `C`, as for Redis's servers.
/// Valkey and sentinels log them under their own role, but with the pid from before daemonizing.
pub(super) fn parse_line(text: &str) -> Option<Line<'_>> {
    const CHECKS: [&str; 7] = [
        "WARNING ",
        "WARNING: Changing databases",
        "Failed to test the kernel",
        "Supervised by ",
        "supervised by ",
        "systemd supervision",
        "upstart supervision",
    ];
    let line = line(text)?;
    let is_check = CHECKS.iter().any(|check| line.text.starts_with(check));
    Some(if is_check { Line { role: 'C', ..line } } else { line })
}

/// Returns whether this log line marks the start of a process.
pub(super) fn is_start(text: &str) -> bool {
    text.starts_with("oO0OoO0OoO0Oo") || text.starts_with("Server started, ")
}

/// Returns whether this line is only logged during startup.
pub(super) fn is_start_up(text: &str) -> bool {
    const LINES: [&str; 9] = [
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
        let turns = |pids: [u32; 5]| scan(&pids.map(|pid| line(pid, "x")).concat()).writers.names();
        assert_eq!(turns([1, 2, 1, 2, 3]), ["#1", "#2", "#3"]);
        assert_eq!(turns([1, 2, 1, 3, 1]), [""]);
        let starts =
            |pid| line(pid, "oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo") + &line(pid, "x");
        assert_eq!(scan(&[starts(1), starts(2), starts(1)].concat()).writers.names(), [""]);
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
}
