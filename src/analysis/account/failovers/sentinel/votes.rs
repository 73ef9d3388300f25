//! Collects the sentinels' votes in a failover attempt.

use super::context::{AttemptContext, epoch_of, sentinel_event, thought};
use crate::account::failovers::{Answer, VoteRecord};
use engine::base::SimTime;
use engine::trace::sentinel::{Detail, Kind, SentinelNote};
use engine::trace::{Event, Fact, HostId, Names, thought::SentinelThought};
use engine::world::plan::NodeSpec;
use support::Order as _;

/// Returns the votes of all sentinels that monitor the group, starting with the candidate.
pub(super) fn collect_votes(cx: &AttemptContext<'_>) -> Vec<VoteRecord> {
    let voters =
        cx.story.plan.nodes.iter().enumerate().filter(|(_, n)| monitors_group(n, cx.group));
    let mut out: Vec<VoteRecord> = voters.map(|(i, _)| vote_of(cx, HostId(i as u32))).collect();
    out.order_by_key(|v| (v.voter != cx.by, v.at.is_none(), v.at, v.voter));
    out
}

fn is_id_of(cx: &AttemptContext<'_>, id: &str, sentinel: HostId) -> bool {
    let names = cx.story.names;
    names.called_by(id).is_some_and(|name| name == names.host_name(sentinel))
}

fn end_of_election(cx: &AttemptContext<'_>) -> SimTime {
    cx.time_of(Kind::Elected).unwrap_or(cx.ended)
}

fn vote_of(cx: &AttemptContext<'_>, voter: HostId) -> VoteRecord {
    let mut at = None;
    let mut answer = None;
    for e in cx.story.of_sentinel(voter).events(last_earlier_epoch(cx, voter), end_of_election(cx))
    {
        if let Some(vote) = cast_vote(cx, e) {
            at = Some(e.at);
            answer = Some(vote);
        } else if answer != Some(Answer::Granted)
            && let Some(refusal) = refusal(cx, e)
        {
            at.get_or_insert(e.at);
            answer = Some(refusal);
        }
    }
    let answer = answer.unwrap_or_else(|| why_silent(cx, voter));
    VoteRecord { voter, at, heard: heard_at(cx, voter), answer }
}

/// Returns when the sentinel last entered an epoch before the attempt's. From then on it may have
/// voted, even before the attempt began.
fn last_earlier_epoch(cx: &AttemptContext<'_>, voter: HostId) -> SimTime {
    let is_earlier =
        |e: &&Event| sentinel_event(e).and_then(epoch_of).is_some_and(|epoch| epoch < cx.epoch);
    let mut events = cx.story.of_sentinel(voter).events(SimTime::ZERO, cx.began);
    events.rfind(is_earlier).map_or(SimTime::ZERO, |e| e.at)
}

/// Reads an event as a vote in the attempt's election.
fn cast_vote(cx: &AttemptContext<'_>, e: &Event) -> Option<Answer> {
    let logged = sentinel_event(e).filter(|logged| logged.event == Kind::Vote)?;
    let Detail::Vote { leader, epoch } = &logged.detail else { return None };
    // A real log does not say which master a vote is about.
    if *epoch != cx.epoch || logged.group().is_some_and(|group| group != cx.group) {
        return None;
    }
    Some(if is_id_of(cx, leader, cx.by) {
        Answer::Granted
    } else {
        Answer::ForOther(cx.story.sentinel_name(leader))
    })
}

/// Reads an event as a refusal of the candidate's request.
fn refusal(cx: &AttemptContext<'_>, e: &Event) -> Option<Answer> {
    let SentinelThought::VoteKept { group, by, epoch, given, given_epoch } = thought(e)? else {
        return None;
    };
    if e.at < cx.began || **group != *cx.group || *epoch != cx.epoch || !is_id_of(cx, by, cx.by) {
        return None;
    }
    Some(match given {
        Some(to) if given_epoch >= epoch => {
            Answer::AlreadyGiven { to: cx.story.sentinel_name(to), epoch: *given_epoch }
        }
        _ => Answer::InLaterEpoch,
    })
}

fn why_silent(cx: &AttemptContext<'_>, voter: HostId) -> Answer {
    if !cx.story.is_running(voter, cx.began) {
        Answer::NotRunning
    } else if cx.story.is_cut(cx.by, voter, end_of_election(cx)) {
        Answer::CutOff
    } else {
        Answer::Silent
    }
}

/// Returns when the candidate learned of a sentinel's vote.
fn heard_at(cx: &AttemptContext<'_>, voter: HostId) -> Option<SimTime> {
    for e in cx.story.events(cx.began, end_of_election(cx)).filter(|e| e.host == cx.by) {
        if let Fact::SentinelNote(SentinelNote::VoteHeard { by, epoch, .. }) = &e.fact
            && *epoch == cx.epoch
            && is_id_of(cx, by, voter)
        {
            return Some(e.at);
        }
    }
    None
}

pub fn monitors_group(node: &NodeSpec, group: &str) -> bool {
    node.sentinel.iter().flat_map(|s| &s.masters).any(|m| m.name == group)
}
