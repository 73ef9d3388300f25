//! Collects the sentinels' votes in a failover attempt.

use super::Vote;
use super::attempt::{AttemptContext, epoch_of, monitors_group, sentinel_event};
use crate::base::{SimTime, tr};
use crate::explain::story::TraceStory;
use crate::trace::sentinel::{Detail, Kind, SentinelNote};
use crate::trace::{Event, Fact, HostId, Names, thought::SentinelThought};

/// Returns the votes of all sentinels that monitor the group, starting with the candidate.
pub(super) fn collect_votes(cx: &AttemptContext<'_>) -> Vec<Vote> {
    let voters =
        cx.story.plan.nodes.iter().enumerate().filter(|(_, n)| monitors_group(n, cx.group));
    let mut out: Vec<Vote> = voters.map(|(i, _)| vote_of(cx, HostId(i as u32))).collect();
    out.sort_by_key(|v| (v.of != cx.by, v.at.is_none(), v.at, v.of));
    out
}

fn is_id_of(cx: &AttemptContext<'_>, id: &str, sentinel: HostId) -> bool {
    let names = cx.story.names;
    names.called_by(id).is_some_and(|name| name == names.host_name(sentinel))
}

fn vote_of(cx: &AttemptContext<'_>, of: HostId) -> Vote {
    let AttemptContext { story, group, by, epoch, began, .. } = *cx;
    let to = cx.time_of(Kind::Elected).unwrap_or(cx.ended);
    let mut vote = Vote { of, at: None, granted: false, heard: None, why: String::new() };
    // The sentinel may have voted in this epoch before the attempt began.
    let own = story.of_sentinel(of);
    let begins_earlier_epoch =
        |e: &&Event| sentinel_event(e).and_then(epoch_of).is_some_and(|its| its < epoch);
    let earlier = own.events(SimTime::ZERO, began).rfind(begins_earlier_epoch);
    let from = earlier.map_or(SimTime::ZERO, |e| e.at);
    for e in own.events(from, began).filter(|e| e.at < began).chain(story.events(began, to)) {
        match &e.fact {
            Fact::Sentinel(event) if e.host == of && event.event == Kind::Vote => {
                let Detail::Vote { leader, epoch: its_epoch } = &event.detail else { continue };
                // A real log does not say which master a vote is about.
                if *its_epoch != epoch || event.group().is_some_and(|its_group| its_group != group)
                {
                    continue;
                }
                vote.at = Some(e.at);
                vote.granted = is_id_of(cx, leader, by);
                vote.why = if !vote.granted {
                    tr!("it voted for {}", "它投给了 {}", story.sentinel_name(leader))
                } else if of == by {
                    tr!("for itself", "投给自己")
                } else {
                    tr!("the first to ask in this epoch", "这个纪元里最先来请求的")
                };
            }
            Fact::SentinelThought(thought) if e.host == of && e.at >= began => {
                let SentinelThought::VoteKept {
                    group: its_group,
                    by: asks,
                    epoch: wanted,
                    given,
                    given_epoch,
                } = &**thought
                else {
                    continue;
                };
                if **its_group != *group
                    || *wanted != epoch
                    || !is_id_of(cx, asks, by)
                    || vote.granted
                {
                    continue;
                }
                vote.at = Some(vote.at.unwrap_or(e.at));
                vote.why = match given {
                    Some(id) if *given_epoch >= epoch => {
                        tr!(
                            "its vote in epoch {given_epoch} was given to {}",
                            "它在纪元 {given_epoch} 的票已经投给了 {}",
                            story.sentinel_name(id)
                        )
                    }
                    _ => tr!(
                        "it was already in a later epoch than {epoch}",
                        "它已进入比 {epoch} 更新的纪元"
                    ),
                };
            }
            Fact::SentinelNote(SentinelNote::VoteHeard { by: voter, epoch: its_epoch, .. })
                if e.host == by
                    && *its_epoch == epoch
                    && is_id_of(cx, voter, of)
                    && e.at >= began =>
            {
                vote.heard = vote.heard.or(Some(e.at));
            }
            _ => {}
        }
    }
    if vote.at.is_none() {
        vote.why = describe_missing_vote(story, by, of, began, to);
    }
    vote
}

/// Explains why a sentinel did not vote.
fn describe_missing_vote(
    story: TraceStory<'_>,
    by: HostId,
    of: HostId,
    from: SimTime,
    to: SimTime,
) -> String {
    if !story.running(from).contains(&of) {
        return tr!("it is not running", "它没有运行");
    }
    if story.is_cut(by, of, to) {
        tr!("the network between the two is cut", "两者之间的网络不通")
    } else {
        tr!("no request reached it in time", "请求没有及时到达")
    }
}
