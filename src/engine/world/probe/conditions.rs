//! The condition of each node over time: its process, its disk and its clock.
//!
//! The journal has what was done to a node. This record has what came of it, and also what a node
//! has done by itself, such as an exit.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::base::{Dur, SimTime};
use crate::trace::sentinel::{Kind, SentinelNote};
use crate::trace::{Event, Fact, HostId};

/// How far a node's process has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Life {
    #[default]
    NotStarted,
    Starting(Start),
    Running,
    Killed,
    PoweredOff,
    Exited,
}

impl Life {
    pub fn has_ended(self) -> bool {
        matches!(self, Life::Killed | Life::PoweredOff | Life::Exited)
    }
}

/// What has changed since a process last ran. The greatest change comes last.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Start {
    #[default]
    Plain,
    /// It was killed in the same instant.
    Restart,
    Upgraded,
    Moved,
    /// Its files are gone. No event shows that, so it only comes from the journal.
    Empty,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Condition {
    pub life: Life,
    /// Whether the process has loaded a dump or an append-only file.
    pub has_loaded: bool,
    pub is_frozen: bool,
    /// The commands that the process answers with a forced error.
    pub failing_commands: BTreeSet<Arc<str>>,
    pub is_disk_full: bool,
    /// The time that is added to each fsync.
    pub disk_delay: Dur,
    /// The sum of the clock's jumps.
    pub clock_offset_ms: i64,
    pub is_in_tilt: bool,
    /// When this sentinel last declared a master down (ODOWN).
    pub declared_down_at: Option<SimTime>,
    /// When this sentinel last announced a new master.
    pub switched_at: Option<SimTime>,
    killed_at: Option<SimTime>,
    next_start: Start,
}

/// Reads each event of a run once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Conditions {
    changes: BTreeMap<HostId, Vec<(SimTime, Condition)>>,
    events_read: usize,
}

impl Conditions {
    pub fn of(events: &[Event]) -> Conditions {
        let mut conditions = Conditions::default();
        conditions.read(events);
        conditions
    }

    /// Reads the events that are new. `events` is the trace from its beginning.
    pub fn read(&mut self, events: &[Event]) {
        let unknown = Condition::default();
        for event in events.iter().skip(self.events_read) {
            let before = self.history(event.host).last().map_or(&unknown, |(_, known)| known);
            let mut after = before.clone();
            after.apply(event.at, &event.fact);
            if after != *before {
                self.changes.entry(event.host).or_default().push((event.at, after));
            }
        }
        self.events_read = self.events_read.max(events.len());
    }

    /// Returns whether it has read all of these events.
    pub fn has_read(&self, events: &[Event]) -> bool {
        self.events_read >= events.len()
    }

    /// Returns each condition of a node, with the time at which it began.
    pub fn history(&self, node: HostId) -> &[(SimTime, Condition)] {
        self.changes.get(&node).map_or(&[], Vec::as_slice)
    }

    /// Returns whether a node was dead at some time from `from` to `to`.
    pub fn was_dead(&self, node: HostId, from: SimTime, to: SimTime) -> bool {
        let history = self.history(node);
        let first = history.partition_point(|(at, _)| *at < from).saturating_sub(1);
        history[first..].iter().any(|(at, condition)| *at <= to && condition.life.has_ended())
    }

    /// Returns the condition in which a node first accepted connections from this time on.
    pub fn when_ready(&self, node: HostId, from: SimTime) -> Option<&Condition> {
        let later = self.history(node).iter().filter(|(at, _)| *at >= from);
        later.map(|(_, condition)| condition).find(|condition| condition.life == Life::Running)
    }
}

impl Condition {
    fn apply(&mut self, at: SimTime, fact: &Fact) {
        match fact {
            Fact::Killed => {
                self.killed_at = Some(at);
                self.end_process(Life::Killed);
            }
            Fact::Crashed => self.end_process(Life::PoweredOff),
            Fact::Exited { .. } => self.end_process(Life::Exited),
            Fact::Moved { .. } => self.next_start = self.next_start.max(Start::Moved),
            Fact::Upgraded { .. } => self.next_start = self.next_start.max(Start::Upgraded),
            Fact::Started { .. } => {
                let usual = if self.killed_at == Some(at) { Start::Restart } else { Start::Plain };
                self.life = Life::Starting(std::mem::take(&mut self.next_start).max(usual));
            }
            Fact::Loaded { .. } => self.has_loaded = true,
            Fact::Ready { .. } | Fact::SentinelNote(SentinelNote::Running { .. }) => {
                self.life = Life::Running;
            }
            Fact::Paused => self.is_frozen = true,
            Fact::Resumed => self.is_frozen = false,
            Fact::ErrorSet { command, .. } => _ = self.failing_commands.insert(command.clone()),
            Fact::ErrorUnset { command } => _ = self.failing_commands.remove(command),
            Fact::DiskFull => self.is_disk_full = true,
            Fact::DiskFreed => self.is_disk_full = false,
            Fact::DiskSlowed { by } => self.disk_delay = *by,
            Fact::ClockJumped { by_ms } => self.clock_offset_ms += by_ms,
            Fact::Sentinel(told) => self.follow_sentinel(at, told.event),
            _ => {}
        }
    }

    fn end_process(&mut self, end: Life) {
        self.life = end;
        self.has_loaded = false;
        self.is_frozen = false;
        self.is_in_tilt = false;
        self.failing_commands.clear();
    }

    fn follow_sentinel(&mut self, at: SimTime, event: Kind) {
        match event {
            Kind::Tilt => self.is_in_tilt = true,
            Kind::TiltOver => self.is_in_tilt = false,
            Kind::Odown => self.declared_down_at = Some(at),
            Kind::Switch => self.switched_at = Some(at),
            _ => {}
        }
    }
}
