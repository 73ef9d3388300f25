//! Detects what made a failover unusual, such as a split vote or a replica migration.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::timing::FailoverWindow;
use super::{Loser, LoserWhy};
use crate::account::failovers::AttemptRecord;
use crate::account::failovers::story::TraceStory;
use engine::base::{Dur, SimTime};
use engine::trace::{CantFailover, Event, Fact, HostId};

/// Elections that start this close together count as simultaneous, since neither replica is likely
/// to have known about the other's.
const SIMULTANEOUS_WITHIN: Dur = Dur::ms(50);
/// Range of delays that are attributed to a TCP delayed ACK.
const ACK_DELAY: RangeInclusive<Dur> = Dur::ms(25)..=Dur::ms(60);
/// A `cluster_state:fail` shorter than this counts as a blip.
const MAX_BLIP: Dur = Dur::ms(1000);

/// A mechanism that influenced a failover, with the evidence for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mechanism {
    /// Several replicas asked for votes at almost the same time, and none got a majority.
    SplitVote { candidates: Vec<HostId>, apart: Dur },
    /// Several replicas asked for votes at almost the same time, but one of them won.
    Contested { candidates: Vec<HostId>, apart: Dur },
    /// A replica retried after losing an election, normally 4 x cluster-node-timeout later (at
    /// least 4 s).
    Retry { host: HostId, waited: Dur },
    /// The first node that marked the master as FAIL was a replica. Replicas can do that, because
    /// they also count the masters' failure reports.
    FailByReplica { host: HostId },
    /// On these nodes, `cluster_state` became `ok` and then went back to `fail`.
    StateBlip { hosts: Vec<HostId> },
    /// Some slots briefly had no owner, because news of the old owner's demotion arrived before its
    /// successor's claim.
    CoverageBlip { hosts: Vec<HostId>, longest: Dur },
    /// While waiting for its election, a replica learned that another replica had newer data, and
    /// updated its rank.
    RankUpdated { host: HostId, rank: u32, added_ms: i64 },
    /// A replica did not stand for election because its data was too old.
    StaleReplica { host: HostId },
    /// A replica moved to a master without replicas.
    Migration { host: HostId, to: HostId },
    /// Nagle's algorithm and a TCP delayed ACK held up the new master's announcement.
    DelayedAck { late: Vec<HostId>, of: usize, longest: Dur },
}

/// The names of the mechanisms in JSON and in metrics.
mod name {
    pub const SPLIT_VOTE: &str = "split vote";
    pub const CONTESTED: &str = "contested election";
    pub const RETRY: &str = "retry after a failed election";
    pub const FAIL_BY_REPLICA: &str = "FAIL declared by a replica";
    pub const STATE_BLIP: &str = "ok, fail, ok";
    pub const COVERAGE_BLIP: &str = "coverage blip";
    pub const RANK_UPDATED: &str = "rank updated";
    pub const STALE_REPLICA: &str = "stale replica refused";
    pub const MIGRATION: &str = "replica migration";
    pub const DELAYED_ACK: &str = "delayed acknowledgement";
}

impl Mechanism {
    /// The names of all mechanisms, in the order of the variants.
    pub const NAMES: [&str; 10] = [
        name::SPLIT_VOTE,
        name::CONTESTED,
        name::RETRY,
        name::FAIL_BY_REPLICA,
        name::STATE_BLIP,
        name::COVERAGE_BLIP,
        name::RANK_UPDATED,
        name::STALE_REPLICA,
        name::MIGRATION,
        name::DELAYED_ACK,
    ];

    pub fn name(&self) -> &'static str {
        match self {
            Mechanism::SplitVote { .. } => name::SPLIT_VOTE,
            Mechanism::Contested { .. } => name::CONTESTED,
            Mechanism::Retry { .. } => name::RETRY,
            Mechanism::FailByReplica { .. } => name::FAIL_BY_REPLICA,
            Mechanism::StateBlip { .. } => name::STATE_BLIP,
            Mechanism::CoverageBlip { .. } => name::COVERAGE_BLIP,
            Mechanism::RankUpdated { .. } => name::RANK_UPDATED,
            Mechanism::StaleReplica { .. } => name::STALE_REPLICA,
            Mechanism::Migration { .. } => name::MIGRATION,
            Mechanism::DelayedAck { .. } => name::DELAYED_ACK,
        }
    }
}

/// Returns the mechanisms that affected a failover, in a fixed order.
pub(super) fn mechanisms(
    story: TraceStory<'_>,
    window: FailoverWindow,
    contest: &[AttemptRecord],
    losers: &[Loser],
) -> Vec<Mechanism> {
    let mut out = simultaneous_elections(contest);
    out.extend(retries(contest));
    out.extend(fail_by_replica(story, window));
    out.extend(blips(story, window));
    out.extend(story.events(window.from, window.to).filter_map(|e| recorded_in(story, e)));
    let stale = losers.iter().filter(|l| l.why == LoserWhy::Refused(CantFailover::DataAge));
    out.extend(stale.map(|l| Mechanism::StaleReplica { host: l.host }));
    out.extend(delayed_ack(story, window));
    out
}

fn simultaneous_elections(mut attempts: &[AttemptRecord]) -> Vec<Mechanism> {
    let mut out = Vec::new();
    while let Some(first) = attempts.first() {
        let is_near = |it: &&AttemptRecord| it.began.since(first.began) <= SIMULTANEOUS_WITHIN;
        let (group, later) = attempts.split_at(attempts.iter().take_while(is_near).count());
        if let [_, .., last] = group {
            let candidates = group.iter().map(|attempt| attempt.candidate).collect();
            let apart = last.began.since(first.began);
            out.push(if group.iter().any(|attempt| attempt.has_promoted()) {
                Mechanism::Contested { candidates, apart }
            } else {
                Mechanism::SplitVote { candidates, apart }
            });
        }
        attempts = later;
    }
    out
}

fn retries(attempts: &[AttemptRecord]) -> Vec<Mechanism> {
    let mut out = Vec::new();
    let mut last_start: BTreeMap<HostId, SimTime> = BTreeMap::new();
    for &AttemptRecord { candidate, began, .. } in attempts {
        if let Some(before) = last_start.insert(candidate, began) {
            out.push(Mechanism::Retry { host: candidate, waited: began.since(before) });
        }
    }
    out
}

fn fail_by_replica(story: TraceStory<'_>, window: FailoverWindow) -> Option<Mechanism> {
    let victim = window.victim_node;
    let declares = |e: &&Event| matches!(e.fact, Fact::FailQuorum { node, .. } if node == victim);
    let host = story.events(window.from, window.to).find(declares)?.host;
    (!story.is_master(host, window.from)).then_some(Mechanism::FailByReplica { host })
}

/// Returns the mechanism that one event shows by itself.
fn recorded_in(story: TraceStory<'_>, event: &Event) -> Option<Mechanism> {
    let host = event.host;
    match event.fact {
        Fact::RankUpdated { rank, added_ms } if added_ms > 0 => {
            Some(Mechanism::RankUpdated { host, rank, added_ms })
        }
        Fact::MigratingTo { master } => {
            Some(Mechanism::Migration { host, to: story.owner(master).unwrap_or(host) })
        }
        _ => None,
    }
}

/// A change of a node's `cluster_state`.
enum StateChange {
    Ok(SimTime),
    Fail(SimTime),
}

fn blips(story: TraceStory<'_>, window: FailoverWindow) -> Vec<Mechanism> {
    let mut changes: BTreeMap<HostId, Vec<StateChange>> = BTreeMap::new();
    for e in story.events(window.from, window.to).filter(|e| e.host != window.victim) {
        if let Fact::StateChanged { ok } = e.fact {
            let change = if ok { StateChange::Ok(e.at) } else { StateChange::Fail(e.at) };
            changes.entry(e.host).or_default().push(change);
        }
    }
    let won = window.won.unwrap_or(SimTime::MAX);
    let mut flapped = Vec::new();
    let mut uncovered = Vec::new();
    let mut longest = Dur::ZERO;
    for (host, list) in changes {
        if let Some(length) = first_blip_after(&list, won) {
            longest = longest.max(length);
            uncovered.push(host);
        } else if list.windows(3).any(is_relapse) {
            flapped.push(host);
        }
    }
    let mut out = Vec::new();
    if !flapped.is_empty() {
        out.push(Mechanism::StateBlip { hosts: flapped });
    }
    if !uncovered.is_empty() {
        out.push(Mechanism::CoverageBlip { hosts: uncovered, longest });
    }
    out
}

/// Returns the length of the first brief `fail` among a node's changes of `cluster_state`.
fn first_blip_after(changes: &[StateChange], won: SimTime) -> Option<Dur> {
    changes.windows(2).find_map(|pair| match *pair {
        [StateChange::Fail(down), StateChange::Ok(up)]
            if down > won && up.since(down) < MAX_BLIP =>
        {
            Some(up.since(down))
        }
        _ => None,
    })
}

fn is_relapse(changes: &[StateChange]) -> bool {
    matches!(changes, [StateChange::Ok(_), StateChange::Fail(_), StateChange::Ok(_)])
}

fn delayed_ack(story: TraceStory<'_>, window: FailoverWindow) -> Option<Mechanism> {
    let won = window.won?;
    let winner = window.winner?;
    let running = story.running(won);
    let mut heard: BTreeMap<HostId, Dur> = BTreeMap::new();
    for (_, e) in story.between(won, window.to) {
        if let Fact::SlotsMoved { to, .. } = e.fact
            && story.owner(to) == Some(winner)
            && running.contains(&e.host)
        {
            heard.entry(e.host).or_insert(e.at.since(won));
        }
    }
    let of = heard.len();
    heard.retain(|_, delay| ACK_DELAY.contains(delay));
    let longest = heard.values().copied().max()?;
    Some(Mechanism::DelayedAck { late: heard.into_keys().collect(), of, longest })
}
