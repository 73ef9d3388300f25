//! Finds the faults behind a harm. Only those count that were in force at the moment of the harm,
//! on the node or link concerned. Without such evidence, nothing is blamed.

use std::collections::BTreeSet;

use super::summary::abbreviated_names;
use crate::base::{Dur, SimTime, tr};
use crate::redis::server::refusal::Refusal;
use crate::trace::{Event, Fact, HostId};
use crate::world::World;
use crate::world::journal::{Entry, FaultKind};
use crate::world::plan::Action;
use crate::world::probe::stances::{Role, Work};

/// A command takes effect within this time.
const COMMAND_DELAY: Dur = Dur::secs(1);
/// The number of words by which a command is named.
const COMMAND_WORDS: usize = 3;

/// Entries of the journal, by their numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Blame(BTreeSet<usize>);

impl Blame {
    pub fn of<'a>(faults: impl IntoIterator<Item = &'a Entry>) -> Blame {
        Blame(faults.into_iter().map(|fault| fault.number).collect())
    }

    pub fn add(&mut self, other: Blame) {
        self.0.extend(other.0);
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Keeps only the faults that pass a test, unless none does.
    pub(super) fn prefer(&mut self, w: &World, test: impl Fn(&Entry) -> bool) {
        let preferred = Blame::of(self.faults(w).filter(|fault| test(fault)));
        if !preferred.is_empty() {
            *self = preferred;
        }
    }

    pub(super) fn contains(&self, fault: &Entry) -> bool {
        self.0.contains(&fault.number)
    }

    /// Returns the faults in chronological order.
    pub fn faults<'a>(&self, w: &'a World) -> impl Iterator<Item = &'a Entry> {
        self.0.iter().map(|&number| &w.journal.entries[number])
    }

    /// Lists the faults, as in "the partition at 2 s and the kill of n1 at 3 s".
    pub fn describe(&self, w: &World) -> String {
        abbreviated_names(&Vec::from_iter(self.faults(w).map(|fault| describe_fault(w, fault))))
    }
}

/// Returns the moment that is `time` before `at`, or else the start of the simulation.
pub(super) fn earlier_by(at: SimTime, time: Dur) -> SimTime {
    SimTime(at.0.saturating_sub(time.0))
}

pub(crate) fn just_before(at: SimTime) -> SimTime {
    SimTime(at.0.saturating_sub(1))
}

/// Returns the faults of one kind on a node.
pub(super) fn on_node(w: &World, node: HostId, kind: FaultKind, at: SimTime) -> Blame {
    Blame::of(w.journal.in_force(at).filter(|it| it.kind == kind && it.node == Some(node)))
}

/// Returns the faults of one kind on the link between two hosts.
pub(super) fn on_link(w: &World, [a, b]: [HostId; 2], kind: FaultKind, at: SimTime) -> Blame {
    Blame::of(w.journal.in_force(at).filter(|it| it.kind == kind && it.is_between(a, b)))
}

/// Returns what kept the process of a node from working.
pub(super) fn incapacity(w: &World, node: HostId, at: SimTime) -> Blame {
    let is_disabling = |fault: &&Entry| {
        fault.node == Some(node) && (fault.kind.stops_process() || fault.kind.freezes_process())
    };
    let mut blame = Blame::of(w.journal.in_force(at).filter(is_disabling));
    let Some((since, stance)) = w.stances.at(node, at) else { return blame };
    if stance.role == Role::Down || stance.is_loading && is_booting(w, node, at) {
        blame.add(last_stop(w, node, at));
    } else if blame.is_empty() && stance.is_silent_at(at) && stance.work == Work::Other {
        blame = on_node(w, node, FaultKind::SlowDisk, since);
        if blame.is_empty() {
            let commands = w.journal.during(since, since);
            blame = Blame::of(commands.filter(|it| is_command(it) && it.node == Some(node)));
        }
    }
    blame
}

/// Returns why the voters had no valid reply from a master, when they agreed on that.
pub(super) fn silence(w: &World, master: HostId, agreed: SimTime) -> Blame {
    let began = earlier_by(agreed, w.plan.detection_time());
    let mut blame = Blame::default();
    for at in [began, agreed] {
        let is_down = w.stances.at(master, at).is_some_and(|(_, it)| it.is_down_or_exiting());
        // A process that is blocked has not seen its SIGTERM yet.
        let faults = incapacity(w, master, at);
        blame.add(Blame::of(
            faults.faults(w).filter(|it| is_down || it.kind != FaultKind::Shutdown),
        ));
        blame.add(Blame::of(w.isolating_faults(master, at)));
        // Sentinels send PING, which a master also refuses if it cannot save.
        let refusal = w.stances.at(master, at).and_then(|(_, stance)| stance.refusal());
        if w.plan.has_sentinels() && refusal == Some(Refusal::DiskError) {
            blame.add(on_node(w, master, FaultKind::FullDisk, at));
        }
    }
    // The quorum of sentinels may be less than half of them.
    if blame.is_empty() && w.plan.has_sentinels() {
        for sentinel in w.voters_at(agreed) {
            blame.add(on_link(w, [master, sentinel], FaultKind::Cut, agreed));
        }
    }
    blame.prefer(w, |fault| outlasts_timeout(w, fault));
    // The trace does not show what a delay has done, so it only counts if nothing else does.
    blame.prefer(w, |fault| fault.kind != FaultKind::Delay);
    blame
}

/// Returns whether a fault is long enough to cause a failover by itself.
pub(super) fn outlasts_timeout(w: &World, fault: &Entry) -> bool {
    fault.length() >= w.plan.detection_time()
}

/// Returns what kept a replica from following its master: a fault of its own, or of their link.
pub(super) fn broken_replication(w: &World, master: HostId, replica: HostId, at: SimTime) -> Blame {
    let mut blame = on_link(w, [master, replica], FaultKind::Cut, at);
    blame.add(incapacity(w, replica, at));
    if blame.is_empty() { on_link(w, [master, replica], FaultKind::Delay, at) } else { blame }
}

/// Returns what had last ended the process of a node.
pub(super) fn last_stop(w: &World, node: HostId, at: SimTime) -> Blame {
    let Some(stop) = events_until(w, node, at).find(|event| is_stop(&event.fact)) else {
        return Blame::default();
    };
    let is_stopping = |fault: &&Entry| fault.node == Some(node) && fault.kind.stops_process();
    let stops = Blame::of(w.journal.in_force(stop.at).filter(is_stopping));
    if !stops.is_empty() {
        return stops;
    }
    // No fault has stopped the process, so it has obeyed a command or failed to write a file.
    match stop.fact {
        Fact::Exited { code: 0 } => last_command(w, stop.at),
        _ => on_node(w, node, FaultKind::FullDisk, stop.at),
    }
}

/// Returns the command that has just been given, or the call of redis-cli that is still at work.
pub(super) fn last_command(w: &World, at: SimTime) -> Blame {
    let Some(last) = w.journal.during(SimTime::ZERO, at).rfind(|it| is_command(it)) else {
        return Blame::default();
    };
    let is_recent = at.since(last.from) <= COMMAND_DELAY;
    let is_redis_cli = last.node.is_none();
    if is_recent || is_redis_cli && !has_tool_ended(w, last.from, at) {
        Blame::of(w.journal.during(last.from, last.from).filter(|it| is_command(it)))
    } else {
        Blame::default()
    }
}

fn has_tool_ended(w: &World, from: SimTime, before: SimTime) -> bool {
    let events = &w.trace.events;
    let later = &events[events.partition_point(|e| e.at < from)..];
    later.iter().any(|e| e.at < before && matches!(e.fact, Fact::ToolEnded { .. }))
}

fn is_command(entry: &Entry) -> bool {
    entry.kind == FaultKind::Command
}

pub(super) fn is_stop(fact: &Fact) -> bool {
    matches!(fact, Fact::Killed | Fact::Crashed | Fact::Exited { .. })
}

/// Returns whether a node has not been ready since its process last ended.
fn is_booting(w: &World, node: HostId, at: SimTime) -> bool {
    let mut facts = events_until(w, node, at).map(|event| &event.fact);
    facts.find(|fact| is_stop(fact) || matches!(fact, Fact::Ready { .. })).is_some_and(is_stop)
}

/// Returns the events of a node up to a moment, the latest first.
fn events_until(w: &World, node: HostId, at: SimTime) -> impl Iterator<Item = &Event> {
    let end = w.trace.events.partition_point(|event| event.at <= at);
    w.trace.events[..end].iter().rev().filter(move |event| event.host == node)
}

/// Names a fault or a command, with its time.
pub(crate) fn describe_fault(w: &World, fault: &Entry) -> String {
    let node = fault.node.map_or("", |node| w.names.host_name(node));
    let at = fault.from.since(w.formed_at.unwrap_or_default()).readable();
    match fault.kind {
        FaultKind::Kill if fault.until == fault.from => {
            tr!("the restart of {node} at {at}", "{node} 在 {at} 时重启")
        }
        FaultKind::Kill => tr!("the kill of {node} at {at}", "{node} 在 {at} 时被杀死"),
        FaultKind::PowerLoss => tr!("the power loss of {node} at {at}", "{node} 在 {at} 时断电"),
        FaultKind::EmptyDisk => {
            tr!("the start of {node} with an empty disk at {at}", "{node} 在 {at} 时以空磁盘启动")
        }
        FaultKind::Shutdown => tr!("the shutdown of {node} at {at}", "{node} 在 {at} 时关闭"),
        FaultKind::Pause => tr!("the pause of {node} at {at}", "{node} 在 {at} 时被暂停"),
        FaultKind::SlowCommand => {
            tr!("the slow command on {node} at {at}", "{node} 在 {at} 时执行慢命令")
        }
        FaultKind::Cut => tr!("the partition at {at}", "{at} 时的网络分区"),
        FaultKind::Delay => tr!("the network delay at {at}", "{at} 时的网络延迟"),
        FaultKind::FullDisk => {
            tr!("the full disk of {node} at {at}", "{node} 的磁盘在 {at} 时写满")
        }
        FaultKind::SlowDisk => {
            tr!("the slow disk of {node} at {at}", "{node} 的磁盘在 {at} 时变慢")
        }
        FaultKind::Errors => tr!("the errors of {node} from {at}", "{node} 从 {at} 起返回错误"),
        FaultKind::Command if node.is_empty() => {
            tr!("redis-cli at {at}", "{at} 时运行的 redis-cli")
        }
        FaultKind::Command => {
            let command = command_name(&fault.action);
            tr!("`{command}` on {node} at {at}", "{at} 时在 {node} 上执行的 `{command}`")
        }
    }
}

fn command_name(action: &Action) -> String {
    let words = action.request().unwrap_or_default();
    words[..words.len().min(COMMAND_WORDS)].join(" ")
}
