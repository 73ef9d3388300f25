//! Works out the record of a failover in a cluster.

mod delays;
mod losers;
mod mechanism;
mod timing;
mod votes;
mod window;

use super::cases::Case;
use super::story::TraceStory;
use super::{Agreement, Detection, EventKind, FailoverRecord, FirstSuspicion, Method};
use engine::base::{Id as _, SimTime};
use engine::trace::phase::Milestones;
use engine::trace::{Event, Fact, FactId, FailoverKind, HostId, NodeId};
use timing::{FailoverWindow, Timing};

pub use delays::Delays;
pub use losers::{ElectionPlan, Loser, LoserWhy};
pub use mechanism::Mechanism;

/// What only a failover in a cluster has.
#[derive(Clone, Debug, PartialEq)]
pub struct ClusterDetails {
    pub victim_node: NodeId,
    /// Whether a quorum marked the victim FAIL, or is suspected and not running.
    pub is_victim_lost: bool,
    /// Whether the cluster refused writes from FAIL on.
    pub is_cluster_down: bool,
    /// Why this replica won: the rank, the offset and the delay of its election. The losers have
    /// theirs.
    pub winning_plan: Option<ElectionPlan>,
    pub losers: Vec<Loser>,
    pub delays: Delays,
    /// Whether `milestones.writable` is the moment in which the winner's state became `ok`.
    pub is_served_by_state: bool,
    /// The causal chain from the trigger to the winner's first write or, without a winner, to the
    /// last attempt.
    pub chain: Vec<FactId>,
    /// For each event of the chain, the `cluster-node-timeout` of its node in ms.
    pub chain_timeouts: Vec<u64>,
    /// The winner's `cluster-node-timeout` in ms, when it scheduled its election.
    pub winner_timeout: Option<u64>,
    pub mechanisms: Vec<Mechanism>,
}

pub(super) fn record(
    story: TraceStory<'_>,
    case: &Case,
    victim: HostId,
    victim_node: NodeId,
) -> FailoverRecord {
    let (kind, trigger) = window::trigger(story, case, victim);
    let window = window::window(story, case, victim, victim_node, trigger);
    let focus = story.relevant_events(victim, window.winner, window.from, window.to);
    let story = story.limited_to(&focus);
    let Timing { milestones, served } = Timing::of(story, window);
    let is_write = |e: &&Event| matches!(e.fact, Fact::WriteAccepted { .. });
    let write = served.and_then(|id| story.trace.get(id)).filter(is_write);
    let mut record = FailoverRecord {
        // The details are derived from the rest, and replace this below.
        method: Method::Command,
        kind,
        victim: case.victim,
        winner: case.promotion.map(|promotion| promotion.winner),
        milestones,
        detection: Detection { trigger, ..Detection::default() },
        attempts: votes::attempts(story, case),
        events: case.events.clone(),
        first_write: write.map(|e| story.write_at(e.host, e.at)),
        rejoined: window.won.and_then(|at| story.demoted_at(victim, at)),
        abandoned: case.abandoned,
    };
    if kind == FailoverKind::Automatic {
        record.detection = detection(story, &record, window);
    } else {
        record.milestones = handover_milestones(story, &record, window);
    }
    let details = details(story, &record, window, served);
    if kind == FailoverKind::Automatic {
        let is_retry = |&at: &SimTime| {
            details.delays.earlier_election.is_some() || delays::has_lost_election(&record, at)
        };
        record.milestones.retried = milestones.scheduled.filter(is_retry);
    }
    FailoverRecord { method: Method::Cluster(Box::new(details)), ..record }
}

fn detection(story: TraceStory<'_>, record: &FailoverRecord, window: FailoverWindow) -> Detection {
    let mut detection = record.detection;
    // If a master is replaced twice, its detection is among the events of the first failover.
    for e in story.events(window.from, window.won.unwrap_or(window.to)) {
        match e.fact {
            Fact::Pfail { node } if node == window.victim_node && detection.suspicion.is_none() => {
                detection.suspicion = Some(FirstSuspicion {
                    by: e.host,
                    at: e.at,
                    timeout_ms: Some(story.node_timeout(e.host, e.at)),
                    silent_ms: None,
                    replica_ms: None,
                });
            }
            Fact::FailQuorum { node, reports: count, needed } if node == window.victim_node => {
                detection.agreement.get_or_insert(Agreement { by: e.host, count, needed });
            }
            _ => {}
        }
    }
    detection
}

/// Adds the milestones of CLUSTER FAILOVER.
fn handover_milestones(
    story: TraceStory<'_>,
    record: &FailoverRecord,
    window: FailoverWindow,
) -> Milestones {
    let mut times = record.milestones;
    if !record.is_won() {
        times.asked = record.contest().first().map(|attempt| attempt.began);
        times.given_up = record.first_time(|kind| kind == EventKind::CommandTimesOut);
    }
    let until = times.asked.or(times.promoted).or(times.given_up).unwrap_or(window.to);
    let time_of = |kind: EventKind| {
        // Another replica may have got the command, too.
        let is_own = |host| host == window.victim || window.winner.is_none_or(|it| it == host);
        let mut events = record.events_between(window.from, until).iter();
        events.find(|e| e.kind == kind && is_own(e.host)).map(|e| e.at)
    };
    Milestones {
        is_manual: true,
        down_since: story.down_since(window.victim, window.from),
        paused: time_of(EventKind::PausesWrites),
        offset_known: time_of(EventKind::LearnsOffset),
        caught_up: time_of(EventKind::CatchesUp),
        ..times
    }
}

/// `served` is the event that shows the winner serving its slots.
fn details(
    story: TraceStory<'_>,
    record: &FailoverRecord,
    window: FailoverWindow,
    served: Option<FactId>,
) -> ClusterDetails {
    let mut efforts = losers::efforts(record, window);
    let winning_plan = window.winner.and_then(|winner| efforts.remove(&winner)?.plan);
    let losers = losers::losers(story, record, window, efforts);
    let chain = causal_chain(story, record, served);
    let links = chain.iter().filter_map(|&id| story.trace.get(id));
    let is_condemned = record.first_time(|it| matches!(it, EventKind::Condemns { .. })).is_some();
    let is_gone = record.abandoned.is_none() && !story.is_running(window.victim, window.to);
    let scheduling = window.winner.zip(record.milestones.scheduled);
    ClusterDetails {
        victim_node: window.victim_node,
        is_victim_lost: is_condemned || is_gone,
        is_cluster_down: is_cluster_down(story, record, window),
        winning_plan,
        mechanisms: mechanism::mechanisms(story, window, record.contest(), &losers),
        losers,
        delays: Delays::of(story, record, window.victim_node),
        is_served_by_state: served.is_some() && record.first_write.is_none(),
        chain_timeouts: links.map(|e| story.node_timeout(e.host, e.at)).collect(),
        chain,
        winner_timeout: scheduling.map(|(winner, at)| story.node_timeout(winner, at)),
    }
}

fn is_cluster_down(story: TraceStory<'_>, record: &FailoverRecord, window: FailoverWindow) -> bool {
    // Nodes behind a partition refuse writes, too, so ask the node that marked the master FAIL.
    let Some(Agreement { by, .. }) = record.detection.agreement else { return false };
    let node = story.plan.nodes.get(by.index());
    let mut events = story.events(window.from, record.milestones.asked.unwrap_or(window.to));
    node.is_some_and(|node| node.conf.cluster_require_full_coverage)
        && events.any(|e| e.host == by && e.fact == Fact::StateChanged { ok: false })
}

/// Returns the causal chain from the fault or command to the promotion, and on to the first write.
fn causal_chain(
    story: TraceStory<'_>,
    record: &FailoverRecord,
    served: Option<FactId>,
) -> Vec<FactId> {
    let mut chain = last_step(record).map(|id| story.trace.chain(id)).unwrap_or_default();
    chain.reverse();
    chain.retain(|&id| story.trace.get(id).is_some_and(|e| e.at >= record.began()));
    if let Some(id) = record.detection.trigger.filter(|id| !chain.contains(id)) {
        chain.insert(0, id);
    }
    let Some((winner, at)) = record.winner_host().zip(record.milestones.promoted) else {
        return chain;
    };
    let mut since = story.between(at, record.milestones.writable.unwrap_or(at));
    let says_ok =
        since.find(|(_, e)| e.host == winner && e.fact == Fact::StateChanged { ok: true });
    for id in [says_ok.map(|(id, _)| id), served].into_iter().flatten() {
        if !chain.contains(&id) {
            chain.push(id);
        }
    }
    chain
}

/// Returns the promotion, or else the last attempt at one, or else the last suspicion.
fn last_step(record: &FailoverRecord) -> Option<FactId> {
    let events = record.events_between(record.began(), SimTime::MAX);
    let last = |test: fn(EventKind) -> bool| events.iter().rfind(|e| test(e.kind)).map(|e| e.id);
    last(|kind| kind == EventKind::Promotes)
        .or_else(|| last(EventKind::is_effort))
        .or_else(|| last(|kind| matches!(kind, EventKind::Suspects | EventKind::Condemns { .. })))
}
