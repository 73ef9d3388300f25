//! The elections of a failover in a cluster, with the answer of each master.

use crate::account::failovers::cases::Case;
use crate::account::failovers::story::TraceStory;
use crate::account::failovers::{
    Answer, AttemptEnd, AttemptRecord, EventKind, FailoverEvent, VoteRecord,
};
use engine::base::SimTime;
use engine::trace::{CantFailover, HostId};

pub(super) fn attempts(story: TraceStory<'_>, case: &Case) -> Vec<AttemptRecord> {
    let won = case.promotion.map_or(SimTime::MAX, |promotion| promotion.at);
    let mut attempts: Vec<AttemptRecord> = Vec::new();
    for event in &case.events {
        match event.kind {
            EventKind::AsksForVotes { epoch } => {
                end_attempt(&mut attempts, event, AttemptEnd::NotElected);
                attempts.push(new_attempt(story, event, epoch));
            }
            EventKind::IsElected => end_attempt(&mut attempts, event, AttemptEnd::Completed),
            EventKind::LosesElection
            | EventKind::CommandTimesOut
            | EventKind::SchedulesElection { .. }
            | EventKind::CannotFailOver(CantFailover::Expired) => {
                end_attempt(&mut attempts, event, AttemptEnd::NotElected);
            }
            EventKind::Withdraws if !story.is_running(event.host, event.at) => {
                end_attempt(&mut attempts, event, AttemptEnd::Died);
            }
            EventKind::Withdraws => end_attempt(&mut attempts, event, AttemptEnd::NotElected),
            EventKind::Promotes => {
                let winner = story.names.host_name(event.host);
                for attempt in &mut attempts {
                    attempt.end.get_or_insert((event.at, AttemptEnd::Superseded(winner.into())));
                }
            }
            _ => count_vote(&mut attempts, event, won),
        }
    }
    for attempt in &mut attempts {
        attempt.end = attempt.end.take().or(case.abandoned.map(|at| (at, AttemptEnd::NotElected)));
        add_silent_masters(story, attempt);
    }
    attempts
}

fn new_attempt(story: TraceStory<'_>, request: &FailoverEvent, epoch: u64) -> AttemptRecord {
    let rivals = story.candidates_in(epoch).iter().copied().filter(|&it| it != request.host);
    AttemptRecord {
        candidate: request.host,
        epoch,
        began: request.at,
        end: None,
        votes: Vec::new(),
        received: 0,
        needed: None,
        rivals: rivals.collect(),
        leadership: None,
    }
}

/// Ends the latest attempt of the event's host. A command can still win with the votes of an
/// election that seemed lost.
fn end_attempt(attempts: &mut [AttemptRecord], event: &FailoverEvent, ending: AttemptEnd) {
    if let Some(attempt) = attempts.iter_mut().rfind(|it| it.candidate == event.host)
        && (attempt.end.is_none() || ending == AttemptEnd::Completed)
    {
        attempt.end = Some((event.at, ending));
    }
}

/// An answer that comes after the promotion has decided nothing, and is left out.
fn count_vote(attempts: &mut [AttemptRecord], event: &FailoverEvent, won: SimTime) {
    let vote = |answer| VoteRecord { voter: event.host, at: Some(event.at), heard: None, answer };
    let mut open = attempts.iter_mut().filter(|it| event.at <= won || it.began > won);
    match event.kind {
        EventKind::Votes { candidate, epoch }
            if let Some(attempt) =
                open.rfind(|it| it.candidate == candidate && it.epoch == epoch) =>
        {
            attempt.votes.push(vote(Answer::Granted));
        }
        EventKind::Refuses { candidate, why }
            if let Some(attempt) = open.rfind(|it| it.candidate == candidate) =>
        {
            attempt.votes.push(vote(Answer::Denied(why)));
        }
        EventKind::GetsVote { from, votes, needed }
            if let Some(attempt) = open.rfind(|it| it.candidate == event.host) =>
        {
            attempt.received = votes;
            attempt.needed = Some(needed);
            if let Some(vote) = attempt.votes.iter_mut().find(|vote| vote.voter == from) {
                vote.heard = Some(event.at);
            }
        }
        _ => {}
    }
}

fn add_silent_masters(story: TraceStory<'_>, attempt: &mut AttemptRecord) {
    let mut masters = story.masters(attempt.began);
    for vote in &attempt.votes {
        masters.remove(&vote.voter);
    }
    let answer = |master: HostId| {
        if story.is_running(master, attempt.began) { Answer::Silent } else { Answer::NotRunning }
    };
    for voter in masters {
        attempt.votes.push(VoteRecord { voter, at: None, heard: None, answer: answer(voter) });
    }
}
