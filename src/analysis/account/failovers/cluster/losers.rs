//! Why each other replica of the victim did not win.

use std::collections::BTreeMap;

use super::timing::FailoverWindow;
use crate::account::failovers::story::TraceStory;
use crate::account::failovers::{EventKind, FailoverRecord};
use engine::base::SimTime;
use engine::redis::rules;
use engine::trace::{CantFailover, Fact, HostId};

/// A replica of the victim that did not win the failover.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loser {
    pub host: HostId,
    /// The replica's last scheduled election.
    pub plan: Option<ElectionPlan>,
    pub why: LoserWhy,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ElectionPlan {
    pub rank: u32,
    pub offset: i64,
    pub delay_ms: i64,
    pub scheduled: SimTime,
    /// When the election was due, including delays from rank changes.
    pub due: SimTime,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LoserWhy {
    /// Another replica won before this one's election was due.
    TooLate,
    /// The replica did not get a majority.
    TooFewVotes { granted: u32, needed: u32, denied: u32 },
    /// The replica logged why it cannot fail over.
    Refused(CantFailover),
    /// The replica learned of the winner before it scheduled an election.
    NeverPlanned,
    /// The run ended before the replica's election.
    Unfinished,
}

/// What a replica last recorded about an election of its own.
#[derive(Default)]
pub(super) struct ElectionEffort {
    pub plan: Option<ElectionPlan>,
    hindrance: Option<CantFailover>,
}

/// Returns the efforts of the victim's replicas up to the promotion.
pub(super) fn efforts(
    record: &FailoverRecord,
    window: FailoverWindow,
) -> BTreeMap<HostId, ElectionEffort> {
    let mut efforts: BTreeMap<HostId, ElectionEffort> = BTreeMap::new();
    for e in record.events_between(window.from, window.won.unwrap_or(window.to)) {
        match e.kind {
            EventKind::SchedulesElection { delay_ms, rank, offset } => {
                let due = delayed(e.at, delay_ms);
                let plan = ElectionPlan { rank, offset, delay_ms, scheduled: e.at, due };
                efforts.entry(e.host).or_default().plan = Some(plan);
            }
            EventKind::MovesElection { added_ms, rank }
                if let Some(plan) = efforts.get_mut(&e.host).and_then(|it| it.plan.as_mut()) =>
            {
                plan.rank = rank.unwrap_or(plan.rank);
                plan.due = delayed(plan.due, added_ms);
            }
            EventKind::CannotFailOver(why) => {
                efforts.entry(e.host).or_default().hindrance = Some(why);
            }
            _ => {}
        }
    }
    efforts
}

fn delayed(at: SimTime, ms: i64) -> SimTime {
    SimTime(at.0.saturating_add_signed(ms * 1000))
}

/// Returns the replicas that did not win, including replicas that never planned an election but
/// later followed the winner. `rivals` are the efforts of all but the winner.
pub(super) fn losers(
    story: TraceStory<'_>,
    record: &FailoverRecord,
    window: FailoverWindow,
    mut rivals: BTreeMap<HostId, ElectionEffort>,
) -> Vec<Loser> {
    for follower in followers_of_winner(story, window) {
        rivals.entry(follower).or_default();
    }
    let mut losers = Vec::new();
    for (host, ElectionEffort { plan, hindrance }) in rivals {
        let why = lost_election(story, record, host).unwrap_or(match (hindrance, plan) {
            (Some(why), _) => LoserWhy::Refused(why),
            (None, Some(_)) if window.won.is_some() => LoserWhy::TooLate,
            (None, Some(_)) => LoserWhy::Unfinished,
            (None, None) => LoserWhy::NeverPlanned,
        });
        losers.push(Loser { host, plan, why });
    }
    losers
}

/// Returns the nodes that became replicas of the winner, except for the victim.
fn followers_of_winner(story: TraceStory<'_>, window: FailoverWindow) -> Vec<HostId> {
    let (Some(winner), Some(won)) = (window.winner, window.won) else {
        return Vec::new();
    };
    let mut followers = Vec::new();
    for e in story.events(won, window.to) {
        if let Fact::Reconfigured { master } = e.fact
            && story.owner(master) == Some(winner)
            && window.victim != e.host
        {
            followers.push(e.host);
        }
    }
    followers
}

/// Returns the result of a loser's last election, if it started one.
fn lost_election(story: TraceStory<'_>, record: &FailoverRecord, host: HostId) -> Option<LoserWhy> {
    let attempt = record.contest().iter().rfind(|attempt| attempt.candidate == host)?;
    Some(LoserWhy::TooFewVotes {
        granted: attempt.granted(),
        needed: attempt.needed.unwrap_or_else(|| majority(story, attempt.began)),
        denied: attempt.denied(),
    })
}

/// Returns the number of votes needed to win an election: a majority of the masters with slots. If
/// the trace has an earlier FAIL event, reuses its quorum, which is the same majority.
fn majority(story: TraceStory<'_>, t: SimTime) -> u32 {
    let fail =
        story.without_peer_reports().events(SimTime::ZERO, t).rev().find_map(|e| match e.fact {
            Fact::FailQuorum { needed, .. } => Some(needed),
            _ => None,
        });
    fail.unwrap_or_else(|| rules::majority(story.masters(t).len() as u32))
}
