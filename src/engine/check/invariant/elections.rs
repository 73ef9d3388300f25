//! Checks of epochs, votes and elections in a cluster.

use std::collections::{BTreeMap, BTreeSet};

use super::{InvariantId, Monitor, master_or_own_id};
use crate::base::{Dur, SimTime};
use crate::check::{nodes::running_nodes, violation};
use crate::redis::NodesFile;
use crate::redis::bus::{Bus, node::Flags};
use crate::trace::{Event, Fact, FailoverKind, HostId, NodeId};
use crate::world::{World, plan::Action};

#[derive(Clone, Debug, Default)]
pub(super) struct ElectionHistory {
    /// The latest currentEpoch of each node.
    epochs: BTreeMap<(HostId, NodeId), u64>,
    /// The votes cast, keyed by epoch and voter.
    votes: BTreeMap<(u64, NodeId), CastVote>,
    /// The first replica that asked for votes in each epoch.
    first_candidates: BTreeMap<u64, HostId>,
    candidates: BTreeSet<HostId>,
    /// The number of votes that each real candidate needed when it last asked for them.
    quorums: BTreeMap<HostId, u32>,
    /// Whether a command has changed the logging of a real server, so that votes may be missing.
    pub may_miss_votes: bool,
    last: Option<ElectionStart>,
    before_last: Option<ElectionStart>,
    last_vote_at: Option<SimTime>,
    /// Replicas whose latest election was part of a manual failover.
    manual_candidates: BTreeSet<HostId>,
    /// The failover kind of the election that was just won. Cleared by the winner's promotion,
    /// which follows immediately.
    pub won_kind: Option<FailoverKind>,
    /// The winner of each epoch.
    pub winners: BTreeMap<u64, HostId>,
}

#[derive(Clone, Copy, Debug)]
struct ElectionStart {
    at: SimTime,
    candidate: HostId,
    /// When the last vote before it was cast.
    earlier_vote: Option<SimTime>,
}

/// A master's vote in a failover election.
#[derive(Clone, Copy, Debug)]
struct CastVote {
    to: NodeId,
    /// Whether the voter considered the candidate's master down.
    is_master_down: bool,
}

impl Monitor {
    pub(super) fn check_epoch(&mut self, w: &World, e: &Event) {
        let Some(bus) = w.bus(e.host) else { return };
        let epoch = bus.current_epoch;
        let before = self.elections.epochs.insert((e.host, bus.me().id), epoch).unwrap_or(0);
        if epoch < before {
            let who = w.names.host_name(e.host);
            let seen = violation::epoch_fell(who, before, epoch);
            self.record_violation(InvariantId::EpochGrows, e.at, seen);
        }
    }

    /// A new process only has to know the epoch in its nodes.conf, because Redis does not save one
    /// that it merely hears of.
    pub(super) fn load_epoch(&mut self, w: &World, host: HostId) {
        if self.counts_unsaved_epochs {
            return;
        }
        self.elections.epochs.retain(|&(owner, _), _| owner != host);
        let saved = w.hosts[host].disk.nodes_conf.as_ref().map(NodesFile::image);
        if let Some(saved) = saved
            && let Some(me) = saved.myself()
        {
            self.elections.epochs.insert((host, me.id), saved.current_epoch);
        }
    }

    pub(super) fn check_vote(&mut self, w: &World, e: &Event, to: NodeId, epoch: u64) {
        let Some(bus) = w.bus(e.host) else {
            // A real server can log its vote and crash in the same turn.
            if let Some(voter) = w.node_id(e.host)
                && w.is_real()
            {
                self.elections.votes.insert((epoch, voter), CastVote { to, is_master_down: true });
            }
            return;
        };
        self.elections.last_vote_at = Some(e.at);
        let master = bus.find(to).and_then(|node| bus.row(node).slaveof);
        let is_master_down = master.is_some_and(|master| bus.row(master).is(Flags::FAILING));
        let vote = CastVote { to, is_master_down };
        if let Some(earlier) = self.elections.votes.insert((epoch, bus.me().id), vote) {
            let voter = w.names.host_name(e.host);
            let seen =
                violation::two_votes(voter, w.names.nick(earlier.to), w.names.nick(to), epoch);
            self.record_violation(InvariantId::OneVote, e.at, seen);
        }
    }

    /// When a replica requests votes again, checks that there was a reason why it lost its previous
    /// election.
    pub(super) fn check_repeated_election(&mut self, w: &World, e: &Event) {
        let earlier = self.elections.before_last;
        let last = self.elections.last;
        self.elections.before_last = last;
        let earlier_vote = self.elections.last_vote_at;
        self.elections.last = Some(ElectionStart { at: e.at, candidate: e.host, earlier_vote });
        let Some(lost) = last.filter(|last| last.candidate == e.host) else { return };
        let Some(bus) = w.bus(e.host) else { return };
        let timeout = Dur::ms(bus.conf.cluster_node_timeout);
        // A master that has voted refuses other replicas of the same master for two node timeouts.
        let had_rival = earlier.is_some_and(|rival| lost.at <= rival.at + timeout + timeout);
        // The same holds after a vote that came too late for the election before.
        let had_late_vote = lost.earlier_vote.is_some_and(|at| lost.at <= at + timeout + timeout);
        let was_calm = self.last_disturbance(w, e.at, timeout) + timeout <= lost.at;
        if was_calm && !had_rival && !had_late_vote && can_win(w, bus) {
            let master = w.names.nick(master_or_own_id(bus));
            let seen = violation::another_election(w.names.host_name(e.host), master);
            self.record_violation(InvariantId::NeededElection, e.at, seen);
        }
    }

    /// Returns until when the faults so far may have held up an election.
    fn last_disturbance(&self, w: &World, now: SimTime, timeout: Dur) -> SimTime {
        let mut until =
            self.faults.last.max(self.faults.busy_until).max(self.faults.clocks_caught_up_at);
        // Slow links and disks leave no event, and delayed messages may still arrive after the
        // slowdown ends.
        for (at, step) in w.step_times() {
            if at <= now && matches!(step.action, Action::Slow { .. } | Action::SlowDisk { .. }) {
                until = until.max(at + timeout);
            }
        }
        until
    }

    pub(super) fn record_candidacy(&mut self, w: &World, e: &Event, epoch: u64) {
        if let Some(bus) = w.bus(e.host)
            && w.is_real()
        {
            self.elections.quorums.insert(e.host, bus.quorum());
        }
        if *self.elections.first_candidates.entry(epoch).or_insert(e.host) != e.host {
            self.rare_events.insert(InvariantId::SameEpoch);
        }
        if !self.elections.candidates.insert(e.host) {
            self.rare_events.insert(InvariantId::ElectionRepeated);
        }
        if w.bus(e.host).is_some_and(|bus| bus.manual.is_running()) {
            self.elections.manual_candidates.insert(e.host);
        } else {
            self.elections.manual_candidates.remove(&e.host);
        }
    }

    pub(super) fn check_win(&mut self, w: &World, e: &Event, kind: FailoverKind) {
        self.elections.won_kind = Some(kind);
        let Some(bus) = w.bus(e.host) else { return };
        let epoch = bus.election.epoch;
        self.check_winners_votes(w, e, kind);
        if let Some(before) = self.elections.winners.insert(epoch, e.host) {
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
            let at_start = self.elections.quorums.get(&winner).copied().unwrap_or(0);
            return at_start.min(bus.quorum());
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
        let in_epoch = self.elections.votes.range((epoch, NodeId(0))..=(epoch, NodeId(u32::MAX)));
        let mine = in_epoch.filter(|(_, vote)| vote.to == me);
        let votes = mine.clone().count() as u32;
        let doubts = mine.filter(|(_, vote)| vote.is_master_down).count();
        let who = w.names.host_name(e.host);
        let is_automatic =
            kind == FailoverKind::Automatic && !self.elections.manual_candidates.contains(&e.host);
        if votes < needed && !self.elections.may_miss_votes {
            let seen = violation::few_votes(who, epoch, votes, needed);
            self.record_violation(InvariantId::WinMajority, e.at, seen);
        } else if votes > 0 && doubts == 0 && is_automatic {
            let seen = violation::healthy_replaced(who, votes);
            self.record_violation(InvariantId::NeededFailover, e.at, seen);
        }
    }
}

/// Returns whether a replica's master is down, and nothing keeps a majority from voting for it.
fn can_win(w: &World, bus: &Bus) -> bool {
    let master = master_or_own_id(bus);
    let voters = running_nodes(w)
        .filter(|(_, voter)| voter.me().may_vote() && voter.find(bus.me().id).is_some());
    let are_disks_fast = w.hosts.iter().all(|host| host.slow_disk == Dur::ZERO);
    let has_majority = voters.count() as u32 > bus.size / 2;
    let is_master_down = running_nodes(w).all(|(_, other)| other.me().id != master);
    let are_links_well = w.net.cuts.is_empty() && w.net.slow.is_empty();
    are_links_well && are_disks_fast && has_majority && is_master_down
}

/// Returns whether a command sets what a server logs, or in which form.
pub(super) fn changes_logging(command: &str) -> bool {
    let command = command.to_lowercase();
    let settings = ["loglevel", "log-format", "log-timestamp-format"];
    command.starts_with("config set") && settings.iter().any(|name| command.contains(name))
}
