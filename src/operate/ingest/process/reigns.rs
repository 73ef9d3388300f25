//! Follows when a server was a master, and when it took no writes as one.

use super::LoggedProcess;
use crate::ingest::data_history::MAX_RECORDS;
use crate::ingest::periods::{Lapse, NEWS_TIME};
use crate::ingest::verdict::Quote;
use engine::trace::Fact;
use engine::trace::read::Line;

/// The time from a master's first service until it became a replica. It outlasts restarts.
pub(in crate::ingest) struct Reign {
    pub from: u64,
    pub step_down: Option<Quote>,
    pub downtimes: Vec<Downtime>,
}

/// A time in which a master took no writes, by its own log.
pub(in crate::ingest) struct Downtime {
    pub lapse: Lapse,
    /// The time of the line before `first`.
    pub previous: u64,
    pub first: Quote,
    pub is_shutdown: bool,
    /// Whether `first` is from the next process, because the last one has logged no end.
    pub is_crash: bool,
    /// The line with which it served again.
    pub end: Option<Quote>,
}

impl Reign {
    /// Returns the line with which the master served again, if it was stopped at this time.
    pub fn restart_around(&self, clock: u64) -> Option<&Quote> {
        let mut stops = self.downtimes.iter().filter(|it| it.lapse == Lapse::Stopped);
        let last = stops.rfind(|it| it.previous <= clock)?;
        last.end.as_ref().filter(|end| clock < end.clock)
    }
}

impl LoggedProcess {
    pub fn reign_at(&self, clock: u64) -> Option<&Reign> {
        let reign = self.reigns.iter().rfind(|reign| reign.from <= clock)?;
        reign.step_down.as_ref().is_none_or(|line| clock < line.clock).then_some(reign)
    }

    /// Returns whether it was a working master at `clock`, and has had a replica at this address.
    pub fn leads(&self, replica: &str, clock: u64) -> bool {
        let is_working = self.reign_at(clock).is_some() && self.last.clock + NEWS_TIME.0 >= clock;
        is_working && self.data.replicas.contains(replica)
    }

    /// Returns why it would take no writes as a master.
    fn lapse(&self) -> Option<Lapse> {
        let run = &self.run;
        // A node of a cluster starts in the state `fail`, and does not log that.
        let is_waiting = self.cluster.is_enabled && run.state.is_none();
        if run.exit.is_some() || run.started.is_some() && (!run.is_working || is_waiting) {
            Some(Lapse::Stopped)
        } else if self.says_fail().is_some() {
            Some(Lapse::ClusterDown)
        } else if run.disk.append.is_some() {
            Some(Lapse::DiskError)
        } else {
            run.is_handing_over.then_some(Lapse::Paused)
        }
    }

    /// Records the state after a line. `previous` is the time of the line before it.
    pub(super) fn follow_reign(&mut self, line: &Line<'_>, fact: Option<&Fact>, previous: u64) {
        let lapse = self.lapse();
        let has_no_slots = self.cluster.is_enabled && self.cluster.has_no_slots;
        let is_master = !self.run.is_replica && !has_no_slots;
        let is_reigning = self.reigns.last().is_some_and(|reign| reign.step_down.is_none());
        // A log that begins after the start of its process is taken to begin in good health.
        let has_served = lapse.is_none() || self.run.started.is_none();
        if is_master && has_served && !is_reigning && self.reigns.len() < MAX_RECORDS {
            self.reigns.push(Reign { from: line.clock, step_down: None, downtimes: Vec::new() });
        }
        let Some(reign) = self.reigns.last_mut().filter(|it| it.step_down.is_none()) else {
            return;
        };
        let quote = || Quote::new(self.host, line.clock, line.text);
        if fact == Some(&Fact::StateChanged { ok: false }) {
            // The state has been `ok` in between, and the log lacks that line.
            reign.downtimes.pop_if(|it| it.end.is_none() && it.lapse <= Lapse::ClusterDown);
        }
        let is_full = reign.downtimes.len() >= MAX_RECORDS;
        match (reign.downtimes.last_mut().filter(|it| it.end.is_none()), lapse) {
            (Some(open), None) if is_master => open.end = Some(quote()),
            (Some(open), Some(lapse)) => open.lapse = open.lapse.min(lapse),
            (None, Some(lapse)) if !is_full && (is_master || lapse == Lapse::Stopped) => {
                // A master takes no writes while it waits to shut down.
                let request =
                    if lapse == Lapse::Stopped { self.run.shutdown.clone() } else { None };
                let is_shutdown = request.is_some();
                let is_crash = self.run.is_restart && self.run.started == Some(line.clock);
                let first = request.unwrap_or_else(quote);
                reign.downtimes.push(Downtime {
                    lapse,
                    previous,
                    first,
                    is_shutdown,
                    is_crash,
                    end: None,
                });
            }
            _ => {}
        }
        if !is_master {
            reign.step_down = Some(quote());
        }
    }
}
