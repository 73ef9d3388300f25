//! Detects what made a sentinel's attempt unusual, such as rival candidates, too few votes or TILT
//! mode.

use std::collections::BTreeSet;

use super::context::{
    AttemptContext, epoch_of, known_sentinels, ms_reported_as_replica, sentinel_event, thought,
    votes_needed,
};
use super::suspicion::Suspicion;
use crate::account::failovers::story::{earlier_by, stops_process};
use crate::account::failovers::{Server, VoteRecord};
use engine::base::{Dur, SimTime};
use engine::trace::sentinel::{Kind, Place};
use engine::trace::thought::{Opinion, SentinelThought};
use engine::trace::{Event, Fact, HostId};

/// Events less than this far apart count as simultaneous. For example, if two sentinels start
/// attempts within this time, neither knew of the other's attempt.
const SIMULTANEOUS_WITHIN: Dur = Dur::ms(200);
/// How long another sentinel's reply remains valid. redis:
/// sentinelAskMasterStateToOtherSentinels @7.0.15
pub const REPLY_VALIDITY: Dur = Dur::secs(5);

/// An unusual circumstance of an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Circumstance {
    /// The master was considered down for being a replica. `None` if it always was one.
    MasterIsReplica(Option<Demotion>),
    MasterRan(FalseAlarm),
    /// The quorum counted these sentinels, which had long stopped suspecting the master.
    OldOpinions {
        sentinels: Vec<HostId>,
        /// Whether no other sentinel agreed.
        is_alone: bool,
    },
    /// Several sentinels started at almost the same time.
    Rivals {
        sentinels: Vec<HostId>,
        apart: Dur,
        leader: Option<HostId>,
    },
    NoMajority {
        needed: usize,
        known: usize,
        up: usize,
    },
    Tilt {
        sentinels: Vec<HostId>,
    },
    /// These sentinels left TILT mode between the first suspicion and the attempt.
    TiltEnded {
        sentinels: Vec<HostId>,
    },
    /// The failover hangs because its promoted replica went down.
    SuccessorDied {
        after: Dur,
    },
    /// The selected replica could not be promoted, because it was loading its data.
    ReplicaLoading(HostId),
}

/// Why the candidate considered a reachable master down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FalseAlarm {
    pub silent: Dur,
    /// The time since it switched to this master, if it has not heard from it since.
    pub since_switch: Option<Dur>,
    /// The sentinels whose answers about the previous master counted for the quorum.
    pub outdated: Vec<String>,
}

/// How the monitored master became a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Demotion {
    pub at: SimTime,
    pub new_master: Server,
    pub by: Demoter,
    /// For how long there was no master, if the two nodes followed each other.
    pub without_master: Option<Dur>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demoter {
    Command,
    /// `epoch` is that of its own failover, if that had promoted the new master.
    Sentinel {
        host: HostId,
        epoch: Option<u64>,
    },
}

pub(super) fn circumstances(cx: &AttemptContext<'_>, votes: &[VoteRecord]) -> Vec<Circumstance> {
    let running = running_master(cx);
    let is_explained =
        matches!(&running, Some(Circumstance::MasterRan(alarm)) if !alarm.outdated.is_empty());
    let all = [
        old_opinions(cx).filter(|_| !is_explained),
        running,
        rivals(cx),
        missing_majority(cx, votes),
        tilt(cx),
        dead_successor(cx),
        loading_replica(cx),
        end_of_tilt(cx),
    ];
    all.into_iter().flatten().collect()
}

fn running_master(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    let master = cx.story.server_at(cx.master).host()?;
    let &Suspicion { at, silent_ms, .. } = cx.suspicions.iter().find(|s| s.by == cx.by)?;
    if at > cx.began || cx.story.is_unreachable(master, at) {
        return None;
    }
    if ms_reported_as_replica(cx, cx.by).is_some() {
        return Some(Circumstance::MasterIsReplica(demotion(cx, master, at)));
    }
    let silent = Dur::ms(silent_ms.unwrap_or(0).max(0) as u64);
    let switch =
        latest_first(cx, at).find(|e| e.host == cx.by && cx.event(e, Kind::Switch).is_some());
    let since_switch =
        switch.map(|e| at.since(e.at)).filter(|ago| *ago < silent + SIMULTANEOUS_WITHIN);
    if since_switch.is_none() && silent == Dur::ZERO {
        return None;
    }
    let outdated = outdated_opinions(cx, at);
    Some(Circumstance::MasterRan(FalseAlarm { silent, since_switch, outdated }))
}

fn latest_first<'a>(cx: &AttemptContext<'a>, until: SimTime) -> impl Iterator<Item = &'a Event> {
    cx.story.events(SimTime::ZERO, until).rev()
}

fn outdated_opinions(cx: &AttemptContext<'_>, suspected: SimTime) -> Vec<String> {
    for e in cx.story.events(suspected, cx.began).filter(|e| e.host == cx.by) {
        if let Some(SentinelThought::Opinions { group, yes }) = thought(e)
            && **group == *cx.group
        {
            let outdated = yes.iter().filter(|opinion| opinion.about != cx.master);
            return outdated.map(|opinion| cx.story.sentinel_name(&opinion.of)).collect();
        }
    }
    Vec::new()
}

fn old_opinions(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    if cx.is_manual {
        return None;
    }
    let (at, opinions) = last_opinions(cx)?;
    let voices = opinions.iter().filter_map(|opinion| cx.story.sentinel_with_id(&opinion.of));
    let mut sentinels = Vec::from_iter(voices.filter(|&voice| !has_just_suspected(cx, voice, at)));
    sentinels.sort();
    let is_alone = sentinels.len() == opinions.len();
    if sentinels.is_empty() {
        None
    } else {
        Some(Circumstance::OldOpinions { sentinels, is_alone })
    }
}

/// Returns the opinions with which the candidate has last reached the quorum, and when it did.
fn last_opinions<'a>(cx: &AttemptContext<'a>) -> Option<(SimTime, &'a [Opinion])> {
    let mut own = cx.story.of_sentinel(cx.by).events(SimTime::ZERO, cx.began).rev();
    own.find_map(|e| match thought(e)? {
        SentinelThought::Opinions { group, yes } if **group == *cx.group => Some((e.at, &yes[..])),
        _ => None,
    })
}

/// Returns whether a sentinel has suspected the group's master so recently that an answer from
/// then is still valid.
fn has_just_suspected(cx: &AttemptContext<'_>, sentinel: HostId, at: SimTime) -> bool {
    for e in cx.story.of_sentinel(sentinel).events(SimTime::ZERO, at).rev() {
        let Some(logged) = sentinel_event(e) else { continue };
        if logged.group() != Some(cx.group) || !logged.about_master() {
            continue;
        }
        match logged.event {
            Kind::Sdown => return true,
            Kind::SdownCleared | Kind::Switch => return at.since(e.at) <= REPLY_VALIDITY,
            _ => {}
        }
    }
    false
}

fn demotion(cx: &AttemptContext<'_>, node: HostId, until: SimTime) -> Option<Demotion> {
    let hands_over = |e: &Event| e.host == node && matches!(e.fact, Fact::FailoverRequested { .. });
    let has_handed_over = latest_first(cx, until).any(hands_over);
    let (at, new_master) = latest_first(cx, until).find_map(|e| match e.fact {
        Fact::ReplicaofEnabled { ip, port, .. } if e.host == node => {
            Some((e.at, Place { ip, port }))
        }
        Fact::ConnectingToMaster { ip, port, again: false }
            if e.host == node && has_handed_over =>
        {
            Some((e.at, Place { ip, port }))
        }
        _ => None,
    })?;
    let mut without_master = None;
    if master_of(cx, new_master, at) == Some(node) {
        let mut later = cx.story.events(at, cx.story.end());
        let promotion = later.find(|e| matches!(e.fact, Fact::MasterModeEnabled { .. }));
        without_master = promotion.map(|e| e.at.since(at));
    }
    let by = demoter(cx, node, at, new_master);
    Some(Demotion { at, new_master: cx.story.server_at(new_master), by, without_master })
}

fn demoter(cx: &AttemptContext<'_>, node: HostId, at: SimTime, new_master: Place) -> Demoter {
    // A sentinel that turns a node into a replica records one of these events at the same time.
    let kinds =
        [Kind::ConvertToSlave, Kind::FixSlaveConfig, Kind::ReconfSent, Kind::ReconfSentBestEffort];
    for e in latest_first(cx, at).take_while(|e| at.since(e.at) < SIMULTANEOUS_WITHIN) {
        if let Some(logged) = sentinel_event(e)
            && kinds.contains(&logged.event)
            && let Some(about) = &logged.about
            && cx.story.server_at(about.at).host() == Some(node)
        {
            let epoch = epoch_of_own_failover(cx, e.host, at, new_master);
            return Demoter::Sentinel { host: e.host, epoch };
        }
    }
    Demoter::Command
}

/// Returns the node that a server had been told to follow, unless it was promoted since.
fn master_of(cx: &AttemptContext<'_>, server: Place, at: SimTime) -> Option<HostId> {
    let host = cx.story.server_at(server).host()?;
    for e in latest_first(cx, at).filter(|e| e.host == host) {
        match e.fact {
            Fact::ReplicaofEnabled { ip, port, .. } => {
                return cx.story.server_at(Place { ip, port }).host();
            }
            Fact::MasterModeEnabled { .. } => break,
            _ => {}
        }
    }
    None
}

/// Returns the epoch of the sentinel's last failover before `until`, provided that failover
/// promoted the node at `to`.
fn epoch_of_own_failover(
    cx: &AttemptContext<'_>,
    by: HostId,
    until: SimTime,
    to: Place,
) -> Option<u64> {
    let mut own = latest_first(cx, until).filter(|e| e.host == by).filter_map(sentinel_event);
    let promoted = own.find(|x| x.event == Kind::Promoted)?.about.as_ref()?.at;
    if promoted != to {
        return None;
    }
    own.skip_while(|x| x.event != Kind::TryFailover).find_map(epoch_of)
}

fn loading_replica(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    if cx.time_of(Kind::Promoted).is_some() {
        return None;
    }
    let sent = cx.time_of(Kind::WaitPromotion)?;
    let host = cx.story.server_at(cx.promoted?).host()?;
    let starts =
        |e: &&Event| e.host == host && matches!(e.fact, Fact::Started { .. } | Fact::Ready { .. });
    let last = cx.story.events(SimTime::ZERO, sent).rfind(starts)?;
    matches!(last.fact, Fact::Started { .. }).then_some(Circumstance::ReplicaLoading(host))
}

fn rivals(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    let from = earlier_by(cx.began, SIMULTANEOUS_WITHIN);
    let is_attempt = |e: &&Event| cx.event(e, Kind::TryFailover).is_some();
    let attempts: Vec<&Event> =
        cx.story.events(from, cx.began + SIMULTANEOUS_WITHIN).filter(is_attempt).collect();
    let [first, .., last] = attempts[..] else { return None };
    let mut sentinels = Vec::from_iter(attempts.iter().map(|e| e.host));
    sentinels.sort();
    let election = cx.story.events(from, cx.ended).find(|e| cx.event(e, Kind::Elected).is_some());
    let leader = election.map(|e| e.host);
    Some(Circumstance::Rivals { sentinels, apart: last.at.since(first.at), leader })
}

fn missing_majority(cx: &AttemptContext<'_>, votes: &[VoteRecord]) -> Option<Circumstance> {
    cx.time_of(Kind::AbortNotElected)?;
    let up = votes.iter().filter(|v| cx.story.is_running(v.voter, cx.began)).count();
    let needed = votes_needed(cx)? as usize;
    let known = known_sentinels(cx, votes);
    (up < needed).then_some(Circumstance::NoMajority { needed, known, up })
}

fn tilt(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    let sentinels = cx.story.in_tilt(cx.began);
    if sentinels.is_empty() { None } else { Some(Circumstance::Tilt { sentinels }) }
}

fn end_of_tilt(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    let suspected = cx.suspicions.first()?.at;
    let leaves = |e: &&Event| sentinel_event(e).is_some_and(|x| x.event == Kind::TiltOver);
    let sentinels: BTreeSet<HostId> =
        cx.story.events(suspected, cx.began).filter(leaves).map(|e| e.host).collect();
    if sentinels.is_empty() {
        None
    } else {
        Some(Circumstance::TiltEnded { sentinels: Vec::from_iter(sentinels) })
    }
}

fn dead_successor(cx: &AttemptContext<'_>) -> Option<Circumstance> {
    if cx.time_of(Kind::End).is_some() {
        return None;
    }
    let promoted = cx.time_of(Kind::Promoted)?;
    let host = cx.story.server_at(cx.promoted?).host()?;
    let died =
        cx.story.events(promoted, cx.ended).find(|e| e.host == host && stops_process(&e.fact))?;
    Some(Circumstance::SuccessorDied { after: died.at.since(promoted) })
}
