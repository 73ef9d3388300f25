//! Tells apart the processes that write to one log.

use std::collections::BTreeSet;

use super::scan::is_start;
use engine::trace::read::Line;
use support::paste::line_number;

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
    label: Option<String>,
    pid: Option<u32>,
}

impl WriterTag {
    /// Appends `#pid` to `name`, if writers are told apart by pid.
    fn with_pid(&self, name: String) -> String {
        match self.pid {
            Some(pid) => format!("{name}#{pid}"),
            None => name,
        }
    }

    /// Splits a label of the form `host/program`.
    fn host_and_program(&self) -> Option<(&str, &str)> {
        self.label.as_ref()?.split_once('/')
    }
}

impl Writers {
    pub fn by_label(is_numbered: bool) -> Writers {
        Writers { is_numbered, ..Writers::default() }
    }

    pub fn by_label_and_pid(is_numbered: bool) -> Writers {
        Writers { by_pid: true, ..Writers::by_label(is_numbered) }
    }

    /// Returns the index of the process that wrote a line. Adds the process if it is new.
    pub fn index_of(&mut self, prefix: Option<&str>, pid: u32) -> usize {
        let label = prefix.filter(|prefix| !self.is_line_number(prefix));
        if self.tags.is_empty() && label.is_none() && pid >= LOWEST_DISTINCT_PID {
            self.unnamed_pid = Some(pid);
        }
        let is_unnamed = self.unnamed_pid == Some(pid) || label == Some("");
        let tag_label = if is_unnamed { None } else { label };
        self.last = self.find_or_add(tag_label, self.by_pid.then_some(pid));
        self.last
    }

    fn is_line_number(&self, prefix: &str) -> bool {
        self.is_numbered && line_number(prefix).is_some()
    }

    fn find_or_add(&mut self, label: Option<&str>, pid: Option<u32>) -> usize {
        let fits = |tag: &WriterTag| tag.pid == pid && tag.label.as_deref() == label;
        if self.tags.get(self.last).is_some_and(fits) {
            return self.last;
        }
        if let Some(index) = self.tags.iter().position(fits) {
            return index;
        }
        self.tags.push(WriterTag { label: label.map(String::from), pid });
        self.tags.len() - 1
    }

    /// Returns `label` or `label#pid` for each writer.
    #[cfg(test)]
    pub fn names(&self) -> Vec<String> {
        self.tags.iter().map(|tag| tag.with_pid(tag.label.clone().unwrap_or_default())).collect()
    }

    /// Returns the names for reports. A sole writer, or one without a label, is named after `log`.
    pub fn display_names(&self, log: &str) -> Vec<String> {
        if self.tags.len() == 1 {
            return vec![log.into()];
        }
        if let Some(hosts) = self.hosts_of_one_program() {
            return hosts.into_iter().map(|host| full_name(host, log)).collect();
        }
        let name = |tag: &WriterTag| match &tag.label {
            Some(label) => tag.with_pid(full_name(label, log)),
            None => tag.with_pid(log.into()),
        };
        self.tags.iter().map(name).collect()
    }

    /// Returns the hosts, if all labels have the form `host/program` and the writers differ only in
    /// the host.
    fn hosts_of_one_program(&self) -> Option<Vec<&str>> {
        let first = self.tags.first()?;
        let (_, first_program) = first.host_and_program()?;
        let mut hosts = Vec::new();
        for tag in &self.tags {
            let (host, program) = tag.host_and_program()?;
            if program != first_program || tag.pid != first.pid {
                return None;
            }
            hosts.push(host);
        }
        Some(hosts)
    }
}

/// Puts `log` before a name that says too little by itself, such as `#2`.
fn full_name(name: &str, log: &str) -> String {
    if name.is_empty() || name.starts_with('#') { format!("{log}{name}") } else { name.into() }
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
