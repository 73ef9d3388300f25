//! A command that a healthy deployment has accepted must succeed, unless a fault or a command of
//! another kind gets in its way.

use super::faults::Faults;
use super::outage::{events_since, last_refusal};
use crate::base::{Address, Dur, SimTime};
use crate::check::ledger::owners::Owners;
use crate::check::violation::{self, Violation};
use crate::params::MANUAL_TIMEOUT;
use crate::redis::Addr;
use crate::redis::repl::LinkState;
use crate::trace::{DenyReason, Event, Fact, FactId, HostId};
use crate::world::World;

/// The default of both the manual failover timeout and `repl-diskless-sync-delay`.
const DEFAULT_WAIT: Dur = Dur::secs(5);

#[derive(Clone, Debug, Default)]
pub(super) struct AcceptedCommands {
    was_healthy: bool,
    /// A forgotten node is banned for a minute, in which MEET does nothing.
    has_forgotten: bool,
    pending: Vec<PendingCommand>,
    pub failed: Option<(SimTime, Violation)>,
}

#[derive(Clone, Copy, Debug)]
struct PendingCommand {
    command: FactId,
    host: HostId,
    at: SimTime,
    deadline: SimTime,
    goal: CommandGoal,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CommandGoal {
    /// A failover takes `slot` from the master `from`.
    Replaced { slot: u16, from: HostId },
    /// A migration takes `slot` from the master `from`.
    Moved { slot: u16, from: HostId },
    /// The node that ran the command gets the data of its master.
    Following,
    /// The node that ran the command and `peer` know each other.
    Met { peer: HostId },
}

impl CommandGoal {
    fn of(w: &World, host: HostId, words: &[&str], owners: &Owners) -> Option<CommandGoal> {
        let owner = |slot| Some(owners.owner_of(slot)?.host);
        match words {
            ["CLUSTER", "FAILOVER", ..] => {
                let bus = w.bus(host)?;
                let slot = w.names.slots(bus.row(bus.my_master_or_me()).slots).iter().next()?;
                let from = owner(slot).filter(|&master| master != host)?;
                Some(CommandGoal::Replaced { slot, from })
            }
            ["FAILOVER", "ABORT"] | ["REPLICAOF" | "SLAVEOF", "NO", "ONE"] => None,
            ["SENTINEL", "FAILOVER", ..] | ["FAILOVER", ..] => {
                Some(CommandGoal::Replaced { slot: 0, from: owner(0)? })
            }
            ["CLUSTER", "MIGRATION", "IMPORT", first, ..]
            | ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, ..] => {
                let slot = first.parse().ok()?;
                Some(CommandGoal::Moved { slot, from: owner(slot)? })
            }
            ["CLUSTER", "REPLICATE", _] | ["REPLICAOF" | "SLAVEOF", _, _] => {
                Some(CommandGoal::Following)
            }
            ["CLUSTER", "MEET", ip, port, ..] => {
                let addr = Addr { ip: Address::parse(ip), port: port.parse().ok()? };
                Some(CommandGoal::Met { peer: w.host_at(addr)? })
            }
            _ => None,
        }
    }

    fn is_reached(self, w: &World, host: HostId, owners: &Owners) -> bool {
        let knows =
            |a, b| w.bus(a).zip(w.node_id(b)).is_some_and(|(bus, id)| bus.find(id).is_some());
        match self {
            CommandGoal::Replaced { slot, from } | CommandGoal::Moved { slot, from } => {
                owners.owner_of(slot).is_some_and(|owner| owner.host != from)
            }
            CommandGoal::Following => w.server(host).is_some_and(|server| {
                matches!(server.repl.state, LinkState::Transfer | LinkState::Connected)
            }),
            CommandGoal::Met { peer } => knows(host, peer) && knows(peer, host),
        }
    }

    /// Returns how long the goal may take: twice the longest wait that a server is configured
    /// for, and at least twice the default.
    fn time_allowed(self, w: &World) -> Dur {
        let waits = w.servers().filter_map(|(_, server)| match self {
            CommandGoal::Replaced { .. } | CommandGoal::Moved { .. } => {
                Some(Dur::ms(server.conf.set_number(MANUAL_TIMEOUT)?.into()))
            }
            CommandGoal::Following => Some(Dur::secs(server.conf.repl_diskless_sync_delay.into())),
            CommandGoal::Met { .. } => None,
        });
        waits.fold(DEFAULT_WAIT, Dur::max) * 2
    }

    fn is_failover(self) -> bool {
        matches!(self, CommandGoal::Replaced { .. })
    }
}

impl AcceptedCommands {
    pub fn are_all_decided(&self) -> bool {
        self.pending.is_empty()
    }

    pub fn watch(&mut self, w: &World, command: FactId, e: &Event, owners: &Owners) {
        // A goal may be reached and undone between two samples.
        if matches!(e.fact, Fact::Promoted { .. }) {
            self.pending.retain(|old| !(old.host == e.host && old.goal.is_failover()));
        }
        let Fact::Command { text, .. } = &e.fact else { return };
        let text = text.to_ascii_uppercase();
        self.has_forgotten |= text.starts_with("CLUSTER FORGET");
        let words: Vec<&str> = text.split(' ').collect();
        // Any later command may get in the way of a pending one, which is then no longer checked.
        // The exception is a failover after a failover: the master must still be replaced.
        if starts_failover(&words) {
            self.pending.retain(|old| old.goal.is_failover());
        } else {
            self.pending.clear();
        }
        if let Some(goal) = CommandGoal::of(w, e.host, &words, owners)
            && self.was_healthy
            && !(self.has_forgotten && matches!(goal, CommandGoal::Met { .. }))
        {
            let deadline = e.at + goal.time_allowed(w);
            self.pending.push(PendingCommand { command, host: e.host, at: e.at, deadline, goal });
        }
    }

    pub fn sample(
        &mut self,
        w: &World,
        now: SimTime,
        is_healthy: bool,
        faults: &Faults,
        owners: &Owners,
    ) {
        self.was_healthy = is_healthy;
        self.pending.retain(|pending| {
            let is_disturbed = faults.faulty_at + faults.timeout >= pending.at;
            !is_disturbed && !pending.goal.is_reached(w, pending.host, owners)
        });
        for pending in self.pending.extract_if(.., |pending| now > pending.deadline) {
            if self.failed.is_none() && pending.was_accepted(w) {
                self.failed = Some((now, pending.what_went_wrong(w)));
            }
        }
    }
}

impl PendingCommand {
    fn was_accepted(&self, w: &World) -> bool {
        let fact = w.trace.get(self.command).map(|e| &e.fact);
        matches!(fact, Some(Fact::Command { reply, .. })
            if !reply.is_empty() && !reply.starts_with("(error)"))
    }

    fn what_went_wrong(&self, w: &World) -> Violation {
        let node = w.names.host_name(self.host);
        match self.goal {
            CommandGoal::Moved { .. } => violation::move_failed(node),
            CommandGoal::Following => violation::not_following(node),
            CommandGoal::Met { .. } => violation::not_met(node),
            CommandGoal::Replaced { .. } if w.bus(self.host).is_some() => self.why_not_elected(w),
            CommandGoal::Replaced { .. } => violation::failover_failed(node),
        }
    }

    fn why_not_elected(&self, w: &World) -> Violation {
        let node = w.names.host_name(self.host);
        let has_asked = events_since(w, self.at)
            .any(|e| e.host == self.host && matches!(e.fact, Fact::ElectionStarted { .. }));
        match last_refusal(w, &[self.host], self.at) {
            _ if !has_asked => violation::manual_never_asked(node),
            Some(DenyReason::VotedRecently { .. }) => violation::manual_voted_recently(node),
            Some(DenyReason::OldEpoch { .. } | DenyReason::AlreadyVoted { .. }) => {
                violation::manual_split_votes(node)
            }
            Some(_) => violation::manual_voters_behind(node),
            None => violation::failover_failed(node),
        }
    }
}

/// Returns whether a command, given as upper-case words, asks for a failover.
fn starts_failover(words: &[&str]) -> bool {
    matches!(words, ["FAILOVER", ..] | ["CLUSTER" | "SENTINEL", "FAILOVER", ..])
        && !words.contains(&"ABORT")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_failover_commands_start_a_failover() {
        assert!(starts_failover(&["FAILOVER"]));
        assert!(starts_failover(&["CLUSTER", "FAILOVER", "FORCE"]));
        assert!(starts_failover(&["SENTINEL", "FAILOVER", "M"]));
        assert!(!starts_failover(&["FAILOVER", "ABORT"]));
        assert!(!starts_failover(&["SENTINEL", "SET", "M", "FAILOVER-TIMEOUT", "1000"]));
    }
}
