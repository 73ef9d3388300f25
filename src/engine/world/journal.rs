//! The faults and commands that have been applied to the world, and for how long each was in force.
//! Reports name faults from here. Nothing in a run depends on it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::World;
use super::faults::FaultId;
use super::host::Power;
use super::plan::Action;
use crate::base::{Dur, SimTime};
use crate::trace::HostId;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultKind {
    Kill,
    PowerLoss,
    Shutdown,
    /// A start without the files that the node had.
    EmptyDisk,
    Pause,
    SlowCommand,
    Cut,
    Delay,
    FullDisk,
    SlowDisk,
    Errors,
    ClockJump,
    /// A file is copied or removed.
    FileChange,
    /// An operator's command, or a call of redis-cli.
    Command,
}

impl FaultKind {
    fn of(action: &Action) -> Option<FaultKind> {
        Some(match action {
            Action::Kill { .. } => FaultKind::Kill,
            Action::Crash { .. } => FaultKind::PowerLoss,
            Action::Terminate { .. } => FaultKind::Shutdown,
            Action::Start { wipe: true, .. } => FaultKind::EmptyDisk,
            Action::Pause { .. } => FaultKind::Pause,
            Action::Busy { .. } => FaultKind::SlowCommand,
            Action::Cut { .. } => FaultKind::Cut,
            Action::Slow { extra, .. } if *extra > Dur::ZERO => FaultKind::Delay,
            Action::DiskFull { full: true, .. } => FaultKind::FullDisk,
            Action::SlowDisk { extra, .. } if *extra > Dur::ZERO => FaultKind::SlowDisk,
            Action::Error { error: Some(_), .. } => FaultKind::Errors,
            Action::Command { .. } | Action::RedisCli { .. } => FaultKind::Command,
            Action::ClockJump { .. } => FaultKind::ClockJump,
            Action::Copy { .. } | Action::Remove { .. } => FaultKind::FileChange,
            // These consist of a kill and a start, which are entered.
            Action::Restart { .. } | Action::Move { .. } | Action::Upgrade { .. } => return None,
            // Each action is listed, so that no new fault can stay out of the journal.
            Action::Start { .. }
            | Action::Resume { .. }
            | Action::Heal { .. }
            | Action::Slow { .. }
            | Action::DiskFull { .. }
            | Action::SlowDisk { .. }
            | Action::Error { .. }
            | Action::Say { .. } => return None,
        })
    }

    /// Returns whether it is over as soon as it has happened.
    pub fn is_instant(self) -> bool {
        use FaultKind::{ClockJump, Command, EmptyDisk, FileChange};
        matches!(self, Command | EmptyDisk | ClockJump | FileChange)
    }

    pub fn stops_process(self) -> bool {
        matches!(self, FaultKind::Kill | FaultKind::PowerLoss | FaultKind::Shutdown)
    }

    pub fn freezes_process(self) -> bool {
        matches!(self, FaultKind::Pause | FaultKind::SlowCommand)
    }
}

/// A fault or a command in the journal.
#[derive(Clone, Debug)]
pub struct Entry {
    /// Its place in the journal.
    pub number: usize,
    pub kind: FaultKind,
    pub action: Arc<Action>,
    /// `None` for a fault of the network, and for redis-cli.
    pub node: Option<HostId>,
    /// The two sides of a fault of the network.
    pub sides: Arc<[BTreeSet<HostId>; 2]>,
    /// The time in the plan of the step that it comes from.
    pub step: Option<Dur>,
    /// The index of that step.
    pub step_index: Option<usize>,
    pub from: SimTime,
    /// [`SimTime::MAX`] while it is in force.
    pub until: SimTime,
    id: Option<FaultId>,
    /// The entries before this one were over at `from`.
    oldest_in_force: usize,
}

impl Entry {
    /// Returns whether it was in force at some time from `from` to `to`.
    pub fn overlaps(&self, from: SimTime, to: SimTime) -> bool {
        self.from <= to && (from < self.until || from <= self.from)
    }

    pub fn is_between(&self, a: HostId, b: HostId) -> bool {
        let [near, far] = &*self.sides;
        a != b && (near.contains(&a) && far.contains(&b) || near.contains(&b) && far.contains(&a))
    }

    /// Returns whether it keeps a reply from arriving within `timeout`.
    fn blocks_links(&self, timeout: Dur) -> bool {
        match *self.action {
            Action::Cut { .. } => true,
            Action::Slow { extra, .. } => extra * 2 >= timeout,
            _ => false,
        }
    }
}

/// A fault or a command for a process that was not running, or a repair of what was not broken.
#[derive(Clone, Copy, Debug)]
pub struct Miss {
    /// `None` for a repair.
    pub kind: Option<FaultKind>,
    pub node: Option<HostId>,
    pub at: SimTime,
}

/// The extra latency of each slow link, by its sender and its receiver.
pub type Delays = BTreeMap<(HostId, HostId), Dur>;

#[derive(Clone, Debug, Default)]
pub struct Journal {
    /// In chronological order.
    pub entries: Vec<Entry>,
    pub misses: Vec<Miss>,
    /// The slow links after each change, in chronological order. The trace does not have them.
    pub delays: Vec<(SimTime, Arc<Delays>)>,
    last_useful_repair: Option<SimTime>,
    /// The numbers of the entries that are in force.
    open: Vec<usize>,
    /// The index in the plan of the step that is being carried out.
    step: Option<usize>,
}

impl Journal {
    pub fn in_force(&self, at: SimTime) -> impl Iterator<Item = &Entry> {
        self.during(at, at)
    }

    pub fn during(&self, from: SimTime, to: SimTime) -> impl DoubleEndedIterator<Item = &Entry> {
        let begun = &self.entries[..self.entries.partition_point(|entry| entry.from <= to)];
        let earlier = &begun[..begun.partition_point(|entry| entry.from < from)];
        let first = earlier.last().map_or(0, |entry| entry.oldest_in_force);
        begun[first..].iter().filter(move |entry| entry.overlaps(from, to))
    }

    fn oldest_in_force(&self, now: SimTime) -> usize {
        let known = self.entries.last().map_or(0, |entry| entry.oldest_in_force);
        known + self.entries[known..].iter().take_while(|entry| entry.until <= now).count()
    }
}

impl World {
    /// Calls `work`, and attributes the entries that it causes to a step of the plan.
    pub(super) fn on_behalf_of_step(&mut self, step: usize, work: impl FnOnce(&mut World)) {
        let outer = self.journal.step.replace(step);
        work(self);
        self.journal.step = outer;
    }

    /// Enters an action that is about to be applied, unless it is harmless.
    pub(super) fn enter_in_journal(&mut self, action: &Action, id: Option<FaultId>) {
        let node = action.node().and_then(|name| self.host(name));
        let Some(kind) = FaultKind::of(action) else { return self.note_repair(action, node) };
        if let Some(node) = node
            && self.would_miss(kind, node)
        {
            self.journal.misses.push(Miss { kind: Some(kind), node: Some(node), at: self.now });
        }
        let until = match action {
            Action::Busy { time, .. } => self.now + *time,
            _ if kind.is_instant() => self.now,
            _ => SimTime::MAX,
        };
        let sides = match action {
            Action::Cut { from, to, .. } | Action::Slow { from, to, .. } => {
                [from, to].map(|names| names.iter().filter_map(|name| self.host(name)).collect())
            }
            _ => Default::default(),
        };
        let number = self.journal.entries.len();
        if until == SimTime::MAX {
            self.journal.open.push(number);
        }
        self.journal.entries.push(Entry {
            number,
            kind,
            action: Arc::new(action.clone()),
            node,
            sides: Arc::new(sides),
            step: self.journal.step.map(|index| self.plan.steps[index].at),
            step_index: self.journal.step,
            from: self.now,
            until,
            id,
            oldest_in_force: self.journal.oldest_in_force(self.now),
        });
    }

    /// A step such as `start = "all"` has only missed if none of its repairs was needed.
    fn note_repair(&mut self, action: &Action, node: Option<HostId>) {
        let is_needed = match (action, node.map(|node| &self.hosts[node])) {
            (Action::Start { .. }, Some(host)) => !host.is_up(),
            (Action::Resume { .. }, Some(host)) => host.paused,
            (Action::DiskFull { .. }, Some(host)) => host.disk_full,
            (Action::Heal { .. }, _) => {
                self.affected_links(action).into_iter().any(|(from, to)| self.net.is_cut(from, to))
            }
            _ => return,
        };
        let at = self.now;
        self.journal.misses.pop_if(|miss| miss.kind.is_none() && miss.at == at);
        if is_needed {
            self.journal.last_useful_repair = Some(at);
        } else if self.journal.last_useful_repair != Some(at) {
            self.journal.misses.push(Miss { kind: None, node, at });
        }
    }

    fn would_miss(&self, kind: FaultKind, node: HostId) -> bool {
        let power = self.hosts[node].power;
        match kind {
            FaultKind::Command | FaultKind::SlowCommand => power != Power::Up,
            FaultKind::PowerLoss => power == Power::Off,
            // These wait for a process that is starting.
            FaultKind::Kill | FaultKind::Shutdown | FaultKind::Pause | FaultKind::Errors => {
                matches!(power, Power::Off | Power::Stopped)
            }
            _ => false,
        }
    }

    /// Closes the entry of the fault that has `ended`, and all those on the same node or on the
    /// network that are no longer in force.
    pub(super) fn close_in_journal(&mut self, node: Option<&str>, ended: Option<FaultId>) {
        for number in std::mem::take(&mut self.journal.open) {
            if self.is_over(&self.journal.entries[number], node, ended) {
                self.journal.entries[number].until = self.now;
            } else {
                self.journal.open.push(number);
            }
        }
    }

    fn is_over(&self, entry: &Entry, node: Option<&str>, ended: Option<FaultId>) -> bool {
        if let (Some(ended), Some(own)) = (ended, entry.id) {
            if own == ended {
                return true;
            }
            // On the network, a fault with a duration outlasts the end of any other.
            if node.is_none() {
                return false;
            }
        }
        entry.action.node() == node && !self.is_in_force(&entry.action)
    }

    /// Returns the faults of the network that kept a node from at least half of the voters at a
    /// moment: those that did so alone, or else all that did so together.
    pub fn isolating_faults(&self, node: HostId, at: SimTime) -> Vec<&Entry> {
        let timeout = self.plan.detection_time();
        let mut faults = Vec::from_iter(self.journal.in_force(at));
        faults.retain(|fault| fault.blocks_links(timeout));
        if faults.is_empty() {
            return faults;
        }
        let voters = self.voters_at(at);
        let isolates_alone = |fault: &&Entry| isolate(&[*fault], node, &voters);
        if faults.iter().any(isolates_alone) {
            faults.retain(isolates_alone);
        } else if isolate(&faults, node, &voters) {
            faults.retain(|fault| voters.iter().any(|&voter| fault.is_between(node, voter)));
        } else {
            faults.clear();
        }
        faults
    }
}

/// Returns whether these faults together keep a node from at least half of the voters.
fn isolate(faults: &[&Entry], node: HostId, voters: &BTreeSet<HostId>) -> bool {
    let is_lost = |voter| faults.iter().any(|fault| fault.is_between(node, voter));
    let lost = voters.iter().filter(|&&voter| is_lost(voter)).count();
    lost > 0 && lost * 2 >= voters.len()
}
