//! Determines the phases of a Sentinel failover from log files, and calculates the same metrics as
//! for recorded failovers.

use super::Log;
use super::sentinel_metrics::{self, Extract, Line, Marks};
use engine::trace::{LogLevel, read};
use support::Order as _;

/// Computes the same metrics as in Sentinel failover recordings. `old` is the name of the initial
/// master's log. `marks` holds the times of the test's later actions, such as restarts, in ms since
/// the fault. Either may be empty.
pub fn measured(logs: &[Log], injected: Option<u64>, old: &str, marks: &Marks) -> Option<Extract> {
    CollectedLines::all(logs).measured(injected, old, marks)
}

/// Collects the lines needed for the metrics.
#[derive(Default)]
pub(super) struct CollectedLines {
    writers: Vec<MeasuredWriter>,
    lines: Vec<CollectedLine>,
}

struct MeasuredWriter {
    /// The name of the log that this process wrote.
    name: String,
    is_sentinel: bool,
    id: Option<String>,
}

struct CollectedLine {
    clock: u64,
    /// Index of the line's writer in `CollectedLines::writers`.
    writer: u32,
    level: LogLevel,
    text: Box<str>,
}

impl CollectedLines {
    fn all(logs: &[Log]) -> CollectedLines {
        let mut collected = CollectedLines::default();
        for log in logs {
            for line in log.text.lines().filter_map(read::line) {
                collected.add_line(&log.name, &line);
            }
        }
        collected
    }

    /// Adds a line. Each writer's lines must be added in order.
    pub(super) fn add_line(&mut self, name: &str, line: &read::Line<'_>) {
        let by = self.writers.iter().rposition(|w| w.name == name).unwrap_or_else(|| {
            self.writers.push(MeasuredWriter { name: name.into(), is_sentinel: false, id: None });
            self.writers.len() - 1
        });
        let writer = &mut self.writers[by];
        writer.is_sentinel |= line.role == 'X';
        if writer.id.is_none() {
            writer.id = line.text.strip_prefix("Sentinel ID is ").map(str::to_string);
        }
        // Valkey servers write "primary" where Redis servers write "master".
        let text = match line.role {
            'X' => line.text.into(),
            _ => line.text.replace("PRIMARY", "MASTER").replace("primary", "master"),
        };
        if sentinel_metrics::is_read(&text) {
            self.lines.push(CollectedLine {
                clock: line.clock,
                writer: by as u32,
                level: line.level,
                text: text.into(),
            });
        }
    }

    fn measured(mut self, injected: Option<u64>, old: &str, marks: &Marks) -> Option<Extract> {
        self.lines.order_by_key(|line| line.clock);
        let since = injected.unwrap_or(0);
        let down = self.lines.iter().find(|line| line.is_since(since) && line.accuses_master())?;
        let address = down.master_address()?;
        let zero = injected.unwrap_or(down.clock);
        let old = self.writers.iter().find(|writer| writer.name == old);
        let old = old.map(MeasuredWriter::metric_name).unwrap_or_default();
        Some(sentinel_metrics::extract(&self.into_lines_since(zero), &old, &address, marks))
    }

    /// Returns the lines with times relative to `zero`, and with names in place of ids.
    fn into_lines_since(self, zero: u64) -> Vec<Line> {
        let names: Vec<String> = self.writers.iter().map(MeasuredWriter::metric_name).collect();
        let mut lines = Vec::new();
        for line in self.lines.into_iter().filter(|line| line.is_since(zero)) {
            let mut text = line.text.to_string();
            for (writer, name) in self.writers.iter().zip(&names) {
                if let Some(id) = &writer.id
                    && line.text.contains(id)
                {
                    text = text.replace(id, name);
                }
            }
            let ms = (line.clock as f64 - zero as f64) / 1000.0;
            let node = names[line.writer as usize].clone();
            lines.push(Line { ms, node, level: line.level, text });
        }
        lines
    }
}

impl CollectedLine {
    fn is_since(&self, clock: u64) -> bool {
        /// Logs cut their times off after the millisecond.
        const RESOLUTION_US: u64 = 1000;
        self.clock + RESOLUTION_US >= clock
    }

    fn accuses_master(&self) -> bool {
        self.text.starts_with("+sdown master ") || self.text.starts_with("+try-failover master ")
    }

    /// Returns `IP PORT` from an event such as `+sdown master NAME IP PORT`.
    fn master_address(&self) -> Option<String> {
        let words: Vec<&str> = self.text.split(' ').collect();
        let [_event, _role, _name, ip, port, ..] = words[..] else { return None };
        Some(format!("{ip} {port}"))
    }
}

impl MeasuredWriter {
    /// Returns the writer's name for use in metrics, adding a prefix if needed so that it starts
    /// with `s` if and only if the writer is a sentinel.
    fn metric_name(&self) -> String {
        match (self.is_sentinel, self.name.starts_with('s')) {
            (true, false) => format!("s-{}", self.name),
            (false, true) => format!("n-{}", self.name),
            _ => self.name.clone(),
        }
    }
}
