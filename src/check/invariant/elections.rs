//! Checks of epochs, votes and elections in a cluster.

use super::{InvariantId, Monitor, master_or_own_id};
use crate::base::Dur;
use crate::check::{judge::running_nodes, violation};
use crate::redis::NodesFile;
use crate::redis::bus::{Bus, node::Flags};
use crate::trace::{Event, Fact, FailoverKind, HostId, NodeId};
use crate::world::{World, plan::Action};

/// A master's vote in a failover election.
#[derive(Clone, Copy, Debug)]
pub(super) struct CastVote {
    to: NodeId,
    /// Whether the voter considered the candidate's master down.
    is_master_down: bool,
}

/// Returns whether a command sets what a server logs, or in which form.
pub(super) fn changes_logging(command: &str) -> bool {
    let command = command.to_lowercase();
    let settings = ["loglevel", "log-format", "log-timestamp-format"];
    command.starts_with("config set") && settings.iter().any(|name| command.contains(name))
}

impl Monitor {
    pub(super) fn check_epoch(&mut self, w: &World, e: &Event) {
        let Some(bus) = w.bus(e.host) else { return };
        let epoch = bus.current_epoch;
        let before = self.epochs.insert((e.host, bus.me().id), epoch).unwrap_or(0);
        if epoch < before {
            let who = w.names.host_name(e.host);
            self.record_violation(
                InvariantId::EpochGrows,
                e.at,
                violation::epoch_fell(who, before, epoch),
            );
        }
    }

    /// A new process only has to know the epoch in its nodes.conf, because Redis does not save one
    /// that it merely hears of.
    pub(super) fn load_epoch(&mut self, w: &World, host: HostId) {
        if self.counts_unsaved_epochs {
            return;
        }
        self.epochs.retain(|&(owner, _), _| owner != host);
        let saved = w.hosts[host].disk.nodes_conf.as_ref().map(NodesFile::image);
        if let Some(saved) = saved
            && let Some(me) = saved.myself()
        {
            self.epochs.insert((host, me.id), saved.current_epoch);
        }
    }

    pub(super) fn check_vote(&mut self, w: &World, e: &Event, to: NodeId, epoch: u64) {
        let Some(bus) = w.bus(e.host) else {
            // A real server can log its vote and crash in the same turn.
            if let Some(voter) = w.node_id(e.host)
                && w.is_real()
            {
                self.votes.insert((epoch, voter), CastVote { to, is_master_down: true });
            }
            return;
        };
        let master = bus.find(to).and_then(|node| bus.row(node).slaveof);
        let is_master_down = master.is_some_and(|master| bus.row(master).is(Flags::FAILING));
        if let Some(before) =
            self.votes.insert((epoch, bus.me().id), CastVote { to, is_master_down })
        {
            let who = w.names.host_name(e.host);
            let a = w.names.nick(before.to);
            let b = w.names.nick(to);
            self.record_violation(
                InvariantId::OneVote,
                e.at,
                violation::two_votes(who, a, b, epoch),
            );
        }
    }

    /// When a replica requests votes again, checks that there was a reason why it lost its previous
    /// election.
    pub(super) fn check_repeated_election(&mut self, w: &World, e: &Event) {
        let [last, earlier] = self.last_elections;
        self.last_elections = [Some((e.at, e.host)), last];
        let Some((lost, _)) = last.filter(|&(_, host)| host == e.host) else { return };
        let Some(bus) = w.bus(e.host) else { return };
        let timeout = Dur::ms(bus.conf.cluster_node_timeout);
        // Slow links and disks do not update `last_fault`, and delayed messages may still arrive
        // after the slowdown ends.
        let delays = w.step_times().filter(|(_, step)| {
            matches!(step.action, Action::Slow { .. } | Action::SlowDisk { .. })
        });
        let faults = delays.map(|(at, _)| at + timeout).filter(|at| *at <= e.at + timeout);
        let fault = faults
            .chain([self.last_fault, self.busy_until, self.clocks_caught_up_at])
            .max()
            .unwrap_or_default();
        // A master that has voted refuses other replicas of the same master for two node timeouts.
        let had_rival = earlier.is_some_and(|(at, _)| lost <= at + timeout + timeout);
        let is_calm = fault + timeout <= lost && w.net.cuts.is_empty() && w.net.slow.is_empty();
        let master = master_or_own_id(bus);
        let voters = running_nodes(w)
            .filter(|(_, voter)| voter.me().may_vote() && voter.find(bus.me().id).is_some());
        let are_disks_fast = w.hosts.iter().all(|host| host.slow_disk == Dur::ZERO);
        let has_majority = voters.count() as u32 > bus.size / 2;
        let is_master_down = running_nodes(w).all(|(_, other)| other.me().id != master);
        if is_calm && !had_rival && are_disks_fast && has_majority && is_master_down {
            let who = w.names.host_name(e.host);
            let master = w.names.nick(master);
            self.record_violation(
                InvariantId::NeededElection,
                e.at,
                violation::another_election(who, master),
            );
        }
    }

    pub(super) fn check_win(&mut self, w: &World, e: &Event, kind: FailoverKind) {
        self.won_kind = Some(kind);
        let Some(bus) = w.bus(e.host) else { return };
        let epoch = bus.election.epoch;
        self.check_winners_votes(w, e, kind);
        if let Some(before) = self.winners.insert(epoch, e.host) {
            let a = w.names.host_name(before);
            let b = w.names.host_name(e.host);
            let seen = if a == b {
                violation::won_twice(a, epoch)
            } else {
                violation::two_winners(a, b, epoch)
            };
            self.record_violation(InvariantId::OneWin, e.at, seen);
        }
    }

    /// Returns the number of votes that the winner of an election needed.
    fn votes_needed(&self, w: &World, winner: HostId, bus: &Bus) -> u32 {
        if w.is_real() {
            // A real server does not log the votes that it receives. The number of masters may have
            // changed during the election, so the smaller majority counts.
            return self.quorums.get(&winner).map_or(0, |&at_start| at_start.min(bus.quorum()));
        }
        let counted = |e: &Event| match e.fact {
            Fact::VoteReceived { needed, .. } => Some(needed),
            _ => None,
        };
        w.trace.events.iter().rev().filter(|v| v.host == winner).find_map(counted).unwrap_or(0)
    }

    /// Checks that the winner of an election had enough votes and, unless an operator asked for the
    /// failover, that a voter considered its master down.
    fn check_winners_votes(&mut self, w: &World, e: &Event, kind: FailoverKind) {
        let Some(bus) = w.bus(e.host) else { return };
        let me = bus.me().id;
        let epoch = bus.election.epoch;
        let needed = self.votes_needed(w, e.host, bus);
        let in_epoch = self.votes.range((epoch, NodeId(0))..=(epoch, NodeId(u32::MAX)));
        let mine = in_epoch.filter(|(_, vote)| vote.to == me);
        let votes = mine.clone().count() as u32;
        let doubts = mine.filter(|(_, vote)| vote.is_master_down).count();
        let who = w.names.host_name(e.host);
        let is_automatic =
            kind == FailoverKind::Automatic && !self.manual_candidates.contains(&e.host);
        if votes < needed && !self.may_miss_votes {
            let seen = violation::few_votes(who, epoch, votes, needed);
            self.record_violation(InvariantId::WinMajority, e.at, seen);
        } else if votes > 0 && doubts == 0 && is_automatic {
            let seen = violation::healthy_replaced(who, votes);
            self.record_violation(InvariantId::NeededFailover, e.at, seen);
        }
    }
}
