//! Tells apart the processes that write to one log.

use std::collections::BTreeSet;

use super::scan::is_start;
use crate::redis_output::paste::line_number;
use crate::trace::read::Line;

/// Processes in different containers often share a lower pid.
const LOWEST_DISTINCT_PID: u32 = 1000;

/// The processes that write to one log, in the order of their first lines.
#[derive(Clone, Debug, Default)]
pub(super) struct Writers {
    tags: Vec<WriterTag>,
    /// Whether to tell processes apart by pid, because their output is interleaved and their names
    /// are missing or identical.
    by_pid: bool,
    /// Whether the lines begin with line numbers, which are not names.
    is_numbered: bool,
    /// The process with which an excerpt begins, before any heading. A later heading may name it.
    unnamed_pid: Option<u32>,
    /// The writer of the previous line, which most likely wrote the next one too.
    last: usize,
}

/// What all lines of one writer have in common.
#[derive(Clone, Debug)]
struct WriterTag {
    /// The text that a collector has put before them, such as the name of a container.
    label: String,
    pid: Option<u32>,
}

impl Writers {
    pub fn by_label(is_numbered: bool) -> Writers {
        Writers { is_numbered, ..Writers::default() }
    }

    pub fn by_label_and_pid(is_numbered: bool) -> Writers {
        Writers { by_pid: true, ..Writers::by_label(is_numbered) }
    }

    /// Returns the index of the process that wrote a line. Adds the process if it is new.
    pub fn index_of(&mut self, label: Option<&str>, pid: u32) -> usize {
        let label = label.filter(|label| !self.is_numbered || line_number(label).is_none());
        if self.tags.is_empty() && label.is_none() && pid >= LOWEST_DISTINCT_PID {
            self.unnamed_pid = Some(pid);
        }
        let label = if self.unnamed_pid == Some(pid) { "" } else { label.unwrap_or("") };
        let pid = self.by_pid.then_some(pid);
        let fits = |tag: &WriterTag| tag.pid == pid && tag.label == label;
        if !self.tags.get(self.last).is_some_and(fits) {
            self.last = self.tags.iter().position(fits).unwrap_or(self.tags.len());
            if self.last == self.tags.len() {
                self.tags.push(WriterTag { label: label.into(), pid });
            }
        }
        self.last
    }

    /// Returns `label` or `label#pid` for each writer.
    pub fn names(&self) -> Vec<String> {
        let name = |WriterTag { label, pid }: &WriterTag| match pid {
            Some(pid) => format!("{label}#{pid}"),
            None => label.clone(),
        };
        self.tags.iter().map(name).collect()
    }

    /// Returns the names for reports. A sole writer, or one without a label, is named after `log`.
    pub fn display_names(&self, log: &str) -> Vec<String> {
        let names = self.names();
        if names.len() == 1 {
            return vec![log.into()];
        }
        let mut names = hosts_of_one_program(&names).unwrap_or(names);
        for name in names.iter_mut().filter(|name| name.is_empty() || name.starts_with('#')) {
            name.insert_str(0, log);
        }
        names
    }
}

/// Returns the hosts, if all names have the form `host/program` with the same program.
fn hosts_of_one_program(names: &[String]) -> Option<Vec<String>> {
    let (_, common) = names.first()?.split_once('/')?;
    let host = |name: &String| {
        let (host, program) = name.split_once('/')?;
        (program == common).then(|| host.to_string())
    };
    names.iter().map(host).collect()
}

/// Follows the pids in a log, to tell processes that take turns from one that restarts.
#[derive(Debug, Default)]
pub(super) struct PidHistory {
    seen: BTreeSet<u32>,
    /// Pids that reappeared after a line from another process.
    returned: BTreeSet<u32>,
    last: u32,
    expects_new_process: bool,
}

impl PidHistory {
    pub fn process_line(&mut self, line: &Line<'_>) {
        let is_start = is_start(line.text);
        self.expects_new_process |= is_start;
        if line.role == 'C' {
            return;
        }
        if line.pid != self.last {
            let is_new = self.seen.insert(line.pid);
            if !is_new && !self.expects_new_process {
                self.returned.insert(line.pid);
            }
        }
        // This is the last line that a process logs, so the next one must come from a new process.
        let says_bye = line.text.ends_with(" is now ready to exit, bye bye...");
        self.last = line.pid;
        self.expects_new_process = is_start || says_bye;
    }

    /// At least two pids must have reappeared, because a single one could be due to a corrupt line.
    pub fn is_interleaved(&self) -> bool {
        self.returned.len() > 1
    }
}
