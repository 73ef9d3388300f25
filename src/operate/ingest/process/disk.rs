//! Follows a server's failures to write its snapshot and its append-only file.

use crate::ingest::{distance, verdict::Quote};
use engine::base::Dur;
use engine::trace::read::{Line, captures};
use engine::trace::{HostId, LogLevel};

/// A child's warning explains a snapshot that fails within this time.
const MAX_REPORT_DELAY: Dur = Dur::secs(5);

/// The errors that no successful write has followed.
#[derive(Default)]
pub(super) struct DiskErrors {
    /// The last warning of a child process, which says why a snapshot fails.
    child_warning: Option<Quote>,
    pub snapshot: Option<Quote>,
    pub append: Option<Quote>,
}

impl DiskErrors {
    pub fn process_child_line(&mut self, host: HostId, line: &Line<'_>) {
        // This matches both "save" and "saving".
        if line.level == LogLevel::Warning && line.text.contains("sav") {
            self.child_warning = Some(Quote::new(host, line.clock, line.text));
        }
    }

    pub fn process_line(&mut self, host: HostId, line: &Line<'_>) {
        let is = |phrase: &str| captures(phrase, line.text).is_some();
        if is("Background saving error")
            || is("Background saving terminated by signal 9")
            || is("Can't save in background")
        {
            self.record_snapshot_error(Quote::new(host, line.clock, line.text));
        } else if is("Background saving terminated with success") || is("DB saved on disk") {
            self.snapshot = None;
        } else if is("Error writing to the AOF file") {
            self.append = Some(Quote::new(host, line.clock, line.text));
        } else if is("AOF write error looks solved") {
            self.append = None;
        }
    }

    fn record_snapshot_error(&mut self, line: Quote) {
        let is_recent = |warning: &Quote| distance(warning.clock, line.clock) < MAX_REPORT_DELAY;
        let cause = self.child_warning.take().filter(is_recent);
        self.snapshot = cause.or(Some(line));
    }
}
