//! Detects what made a failover unusual, such as a split vote or a replica migration.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::{Failover, LoserWhy, story::TraceStory};
use crate::base::{Dur, SimTime};
use crate::trace::{CantFailover, Event, Fact, HostId};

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

impl Mechanism {
    /// The names of all mechanisms, in the order of the variants.
    pub(crate) const NAMES: [&str; 10] = [
        "split vote",
        "contested election",
        "retry after a failed election",
        "FAIL declared by a replica",
        "ok, fail, ok",
        "coverage blip",
        "rank updated",
        "stale replica refused",
        "replica migration",
        "delayed acknowledgement",
    ];

    pub fn name(&self) -> &'static str {
        let index = match self {
            Mechanism::SplitVote { .. } => 0,
            Mechanism::Contested { .. } => 1,
            Mechanism::Retry { .. } => 2,
            Mechanism::FailByReplica { .. } => 3,
            Mechanism::StateBlip { .. } => 4,
            Mechanism::CoverageBlip { .. } => 5,
            Mechanism::RankUpdated { .. } => 6,
            Mechanism::StaleReplica { .. } => 7,
            Mechanism::Migration { .. } => 8,
            Mechanism::DelayedAck { .. } => 9,
        };
        Mechanism::NAMES[index]
    }
}

/// Returns the mechanisms that affected a failover, in a fixed order. `to` is the end of the
/// failover's time window.
pub(super) fn mechanisms(
    story: TraceStory<'_>,
    failover: &Failover,
    to: SimTime,
) -> Vec<Mechanism> {
    let mut out = election_mechanisms(failover);
    let victim = failover.victim_node;
    let declared = |e: &&Event| matches!(e.fact, Fact::FailQuorum { node, .. } if node == victim);
    let first = story.events(failover.injected_at, to).find(declared).map(|e| e.host);
    if let Some(host) = first
        && !story.is_master(host, failover.injected_at)
    {
        out.push(Mechanism::FailByReplica { host });
    }
    out.extend(blips(story, failover, to));
    for (_, e) in story.between(failover.injected_at, to) {
        match e.fact {
            Fact::RankUpdated { rank, added_ms } if added_ms > 0 => {
                out.push(Mechanism::RankUpdated { host: e.host, rank, added_ms });
            }
            Fact::MigratingTo { master } => {
                out.push(Mechanism::Migration {
                    host: e.host,
                    to: story.owner(master).unwrap_or(e.host),
                });
            }
            _ => {}
        }
    }
    let stale =
        failover.losers.iter().filter(|l| l.why == LoserWhy::Refused(CantFailover::DataAge));
    out.extend(stale.map(|l| Mechanism::StaleReplica { host: l.host }));
    out.extend(delayed_ack(story, failover, to));
    out
}

fn election_mechanisms(failover: &Failover) -> Vec<Mechanism> {
    let mut out = Vec::new();
    let mut rest = &failover.ballots[..];
    while let Some(first) = rest.first() {
        let near = rest
            .iter()
            .take_while(|ballot| ballot.started.since(first.started) <= SIMULTANEOUS_WITHIN)
            .count();
        let (group, later) = rest.split_at(near);
        let candidates = group.iter().map(|ballot| ballot.candidate).collect();
        let apart = group[near - 1].started.since(first.started);
        match near {
            1 => {}
            _ if group.iter().any(|ballot| ballot.won) => {
                out.push(Mechanism::Contested { candidates, apart })
            }
            _ => out.push(Mechanism::SplitVote { candidates, apart }),
        }
        rest = later;
    }
    let mut last: BTreeMap<HostId, SimTime> = BTreeMap::new();
    for ballot in &failover.ballots {
        if let Some(before) = last.insert(ballot.candidate, ballot.started) {
            out.push(Mechanism::Retry {
                host: ballot.candidate,
                waited: ballot.started.since(before),
            });
        }
    }
    out
}

fn blips(story: TraceStory<'_>, failover: &Failover, to: SimTime) -> Vec<Mechanism> {
    let mut changes: BTreeMap<HostId, Vec<(SimTime, bool)>> = BTreeMap::new();
    for (_, e) in story.between(failover.injected_at, to).filter(|(_, e)| e.host != failover.victim)
    {
        if let Fact::StateChanged { ok } = e.fact {
            changes.entry(e.host).or_default().push((e.at, ok));
        }
    }
    let won = failover.times.won.unwrap_or(SimTime::MAX);
    let mut flapped = Vec::new();
    let mut uncovered = Vec::new();
    let mut longest = Dur::ZERO;
    for (host, list) in changes {
        if let Some(length) = first_blip_after(&list, won) {
            longest = longest.max(length);
            uncovered.push(host);
        } else if list.windows(3).any(|states| matches!(states, [(_, true), (_, false), (_, true)]))
        {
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
fn first_blip_after(changes: &[(SimTime, bool)], won: SimTime) -> Option<Dur> {
    changes.windows(2).find_map(|pair| match *pair {
        [(down, false), (up, true)] if down > won && up.since(down) < MAX_BLIP => {
            Some(up.since(down))
        }
        _ => None,
    })
}

fn delayed_ack(story: TraceStory<'_>, failover: &Failover, to: SimTime) -> Option<Mechanism> {
    let won = failover.times.won?;
    let winner = failover.winner?;
    let running = story.running(won);
    let mut heard: BTreeMap<HostId, Dur> = BTreeMap::new();
    for (_, e) in story.between(won, to) {
        if let Fact::SlotsMoved { to, .. } = e.fact
            && story.owner(to) == Some(winner)
            && running.contains(&e.host)
        {
            heard.entry(e.host).or_insert(e.at.since(won));
        }
    }
    let late: Vec<HostId> =
        heard.iter().filter(|(_, delay)| ACK_DELAY.contains(delay)).map(|(h, _)| *h).collect();
    let longest = late.iter().filter_map(|h| heard.get(h)).max().copied()?;
    Some(Mechanism::DelayedAck { late, of: heard.len(), longest })
}
