//! A command that a healthy deployment has accepted must succeed, unless a fault or a command of
//! another kind gets in its way.

use super::faults::Faults;
use super::outage::{events_since, last_refusal};
use crate::base::{Address, Dur, SimTime};
use crate::check::ledger::owners::Owners;
use crate::check::violation::{self, Violation};
use crate::redis::Addr;
use crate::redis::repl::LinkState;
use crate::trace::{DenyReason, Event, Fact, FactId, HostId};
use crate::world::World;

/// Twice the timeout of a manual failover, and the delay before a full synchronisation.
const COMMAND_DEADLINE: Dur = Dur::secs(10);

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
    goal: CommandGoal,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CommandGoal {
    /// A failover takes this slot from its master.
    Replaced(u16, HostId),
    /// A migration does.
    Moved(u16, HostId),
    /// The node gets the data of its master.
    Following,
    /// The node and this one know each other.
    Met(HostId),
}

impl CommandGoal {
    fn of(w: &World, host: HostId, words: &[&str], owners: &Owners) -> Option<CommandGoal> {
        let owner = |slot| Some(owners.owner_of(slot)?.host);
        match words {
            ["CLUSTER", "FAILOVER", ..] => {
                let bus = w.bus(host)?;
                let slot = w.names.slots(bus.row(bus.my_master_or_me()).slots).iter().next()?;
                Some(CommandGoal::Replaced(slot, owner(slot).filter(|&master| master != host)?))
            }
            ["FAILOVER", "ABORT"] | ["REPLICAOF" | "SLAVEOF", "NO", "ONE"] => None,
            ["SENTINEL", "FAILOVER", ..] | ["FAILOVER", ..] => {
                Some(CommandGoal::Replaced(0, owner(0)?))
            }
            ["CLUSTER", "MIGRATION", "IMPORT", first, ..]
            | ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, ..] => {
                let slot = first.parse().ok()?;
                Some(CommandGoal::Moved(slot, owner(slot)?))
            }
            ["CLUSTER", "REPLICATE", _] | ["REPLICAOF" | "SLAVEOF", _, _] => {
                Some(CommandGoal::Following)
            }
            ["CLUSTER", "MEET", ip, port, ..] => Some(CommandGoal::Met(
                w.host_at(Addr { ip: Address::parse(ip), port: port.parse().ok()? })?,
            )),
            _ => None,
        }
    }

    fn is_reached(self, w: &World, host: HostId, owners: &Owners) -> bool {
        let knows =
            |a, b| w.bus(a).zip(w.node_id(b)).is_some_and(|(bus, id)| bus.find(id).is_some());
        match self {
            CommandGoal::Replaced(slot, old) | CommandGoal::Moved(slot, old) => {
                owners.owner_of(slot).is_some_and(|owner| owner.host != old)
            }
            CommandGoal::Following => w.server(host).is_some_and(|server| {
                matches!(server.repl.state, LinkState::Transfer | LinkState::Connected)
            }),
            CommandGoal::Met(other) => knows(host, other) && knows(other, host),
        }
    }

    fn is_failover(self) -> bool {
        matches!(self, CommandGoal::Replaced(..))
    }
}

impl AcceptedCommands {
    pub fn watch(&mut self, w: &World, command: FactId, e: &Event, owners: &Owners) {
        // A goal may be reached and undone between two samples.
        if matches!(e.fact, Fact::Promoted { .. }) {
            self.pending.retain(|old| !(old.host == e.host && old.goal.is_failover()));
        }
        let Fact::Command { text, .. } = &e.fact else { return };
        let text = text.to_ascii_uppercase();
        self.has_forgotten |= text.starts_with("CLUSTER FORGET");
        let goal = CommandGoal::of(w, e.host, &Vec::from_iter(text.split(' ')), owners);
        let is_failover = text.contains("FAILOVER") && !text.contains("ABORT");
        self.pending.retain(|old| is_failover && old.goal.is_failover());
        if let Some(goal) = goal
            && self.was_healthy
            && !(self.has_forgotten && matches!(goal, CommandGoal::Met(_)))
        {
            self.pending.push(PendingCommand { command, host: e.host, at: e.at, goal });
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
        for pending in self.pending.extract_if(.., |pending| now > pending.at + COMMAND_DEADLINE) {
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
            CommandGoal::Moved(..) => return violation::move_failed(node),
            CommandGoal::Following => return violation::not_following(node),
            CommandGoal::Met(_) => return violation::not_met(node),
            CommandGoal::Replaced(..) if w.bus(self.host).is_none() => {
                return violation::failover_failed(node);
            }
            CommandGoal::Replaced(..) => {}
        }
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
