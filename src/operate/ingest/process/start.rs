//! Recognises where a new process begins in a log, and whether its start fails.

use super::{LoggedProcess, RunState};
use crate::ingest::data_history::MAX_RECORDS;
use crate::ingest::failed_starts::is_ready;
use crate::ingest::scan::{is_start, is_start_up};
use crate::ingest::startup::{StartFailure, StartObstacle};
use crate::ingest::{distance, ties::connects_to};
use engine::base::Dur;
use engine::trace::read::{Line, captures};
use engine::trace::{Fact, HostId};

/// A process whose log shows both its shutdown and its next start.
#[derive(Clone, Copy)]
pub struct LoggedRestart {
    pub host: HostId,
    pub stopped: u64,
    pub started: u64,
}

impl LoggedProcess {
    /// Returns the start event if this is a process's first line. In containers, every process has
    /// pid 1, so a new process is recognised by its start-up banner.
    pub fn start(&mut self, line: &Line<'_>) -> Option<Fact> {
        const STILL_STARTING: Dur = Dur::secs(1);
        let is_new_banner = self.run.is_ready || distance(self.first, line.clock) > STILL_STARTING;
        if is_start(line.text) && is_new_banner {
            self.is_starting = true;
        }
        if line.role == 'C' {
            return None;
        }
        let before = self.pid.replace(line.pid);
        if before == Some(line.pid) && !self.is_starting {
            return None;
        }
        let is_restart = before.is_some();
        let has_banner = self.is_starting;
        let is_new = is_restart || has_banner || is_start_up(line.text);
        let was_killed = is_restart && self.run.exit.is_none();
        if let Some(request) = &self.run.shutdown
            && self.restarts.len() < MAX_RECORDS
        {
            let restart =
                LoggedRestart { host: self.host, stopped: request.clock, started: line.clock };
            self.restarts.push(restart);
        }
        self.run =
            RunState { started: is_new.then_some(line.clock), is_restart, ..RunState::default() };
        self.role_letter = None;
        self.role_line = None;
        self.is_starting = false;
        self.first = line.clock;
        self.log_start = Some(self.log_start.map_or(line.clock, |at| at.min(line.clock)));
        // The lines about loading are missing if a process first appears after them.
        let shows_loading = has_banner || is_start_up(line.text) && !is_ready(line.text);
        self.data.start(line.clock, shows_loading, was_killed);
        self.full_syncs.restart();
        Some(Fact::Started { boot: u32::from(is_new), pid: line.pid })
    }

    /// Finds out whether a start fails. Returns whether the line says that it does.
    pub(super) fn follow_start(&mut self, line: &Line<'_>, fact: Option<&Fact>) -> bool {
        if self.run.is_working {
            return false;
        }
        if shows_work(line.text, fact) {
            self.run.is_working = true;
            if self.start_failure.take().is_some() {
                self.run.exit = None;
            }
            return false;
        }
        let Some(obstacle) = StartObstacle::in_line(line.text) else { return false };
        // The first error is the cause.
        if self.run.exit.is_none() {
            self.run.exit = Some(self.quote(line));
            self.start_failure = Some(StartFailure { obstacle, line: self.quote(line) });
        }
        true
    }
}

/// Returns whether only a process that has finished starting logs this line.
fn shows_work(text: &str, fact: Option<&Fact>) -> bool {
    let is_running_fact = |fact: &Fact| {
        matches!(fact, Fact::Sentinel(_) | Fact::FullResync { .. } | Fact::StateChanged { .. })
    };
    let is = |phrase: &str| captures(phrase, text).is_some();
    is_ready(text)
        || fact.is_some_and(is_running_fact)
        || connects_to(text).is_some()
        || is("MASTER <-> REPLICA sync")
        || is("Failed trying to load the MASTER")
        || is("Background saving")
}
