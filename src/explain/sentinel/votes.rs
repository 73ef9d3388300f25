//! Collects the sentinels' votes in a failover attempt.

use super::{Vote, attempt::Scene, attempt::watches};
use crate::base::{SimTime, tr};
use crate::explain::story::Story;
use crate::trace::sentinel::{Detail, Kind, SentinelNote};
use crate::trace::{Fact, HostId, Names, thought::SentinelThought};

/// Returns the votes of all sentinels that monitor the group, starting with the candidate.
pub(super) fn ledger(c: &Scene<'_>) -> Vec<Vote> {
    let voters = c.s.plan.nodes.iter().enumerate().filter(|(_, n)| watches(n, c.group));
    let mut out: Vec<Vote> = voters.map(|(i, _)| vote(c, HostId(i as u32))).collect();
    out.sort_by_key(|v| (v.of != c.by, v.at.is_none(), v.at, v.of));
    out
}

fn vote(c: &Scene<'_>, of: HostId) -> Vote {
    let Scene { s, group, by, epoch, began: from, .. } = *c;
    let to = c.step(Kind::Elected).unwrap_or(c.ended);
    let is = |id: &str, host: HostId| {
        s.names.called_by(id).is_some_and(|name| name == s.names.host_name(host))
    };
    let mut v = Vote { of, at: None, granted: false, heard: None, why: String::new() };
    // Search from the start of the run, because the sentinel may have voted in this epoch before
    // the attempt began.
    for (_, e) in s.between(SimTime::ZERO, to) {
        match &e.fact {
            Fact::Sentinel(event) if e.host == of && event.event == Kind::Vote => {
                let Detail::Vote { leader, epoch: e2 } = &event.detail else { continue };
                if *e2 != epoch || event.group() != Some(group) {
                    continue;
                }
                v.at = Some(e.at);
                v.granted = is(leader, by);
                v.why = if !v.granted {
                    tr!("it voted for {}", "它投给了 {}", s.sentinel_name(leader))
                } else if of == by {
                    tr!("for itself", "投给自己")
                } else {
                    tr!("the first to ask in this epoch", "这个纪元里最先来请求的")
                };
            }
            Fact::SentinelThought(t) if e.host == of && e.at >= from => {
                let SentinelThought::VoteKept {
                    group: g,
                    by: asks,
                    epoch: wanted,
                    given,
                    given_epoch,
                } = &**t
                else {
                    continue;
                };
                if **g != *group || *wanted != epoch || !is(asks, by) || v.granted {
                    continue;
                }
                v.at = Some(v.at.unwrap_or(e.at));
                v.why = match given {
                    Some(id) if *given_epoch >= epoch => {
                        tr!(
                            "its vote in epoch {given_epoch} was given to {}",
                            "它在纪元 {given_epoch} 的票已经投给了 {}",
                            s.sentinel_name(id)
                        )
                    }
                    _ => tr!(
                        "it was already in a later epoch than {epoch}",
                        "它已进入比 {epoch} 更新的纪元"
                    ),
                };
            }
            Fact::SentinelNote(SentinelNote::VoteHeard { by: voter, epoch: e2, .. })
                if e.host == by && *e2 == epoch && is(voter, of) && e.at >= from =>
            {
                v.heard = v.heard.or(Some(e.at));
            }
            _ => {}
        }
    }
    if v.at.is_none() {
        v.why = silent(s, by, of, from, to);
    }
    v
}

/// Explains why a sentinel did not vote.
fn silent(s: Story<'_>, by: HostId, of: HostId, from: SimTime, to: SimTime) -> String {
    if !s.running(from).contains(&of) {
        return tr!("it is not running", "它没有运行");
    }
    let mut cut = false;
    for (_, e) in s.between(SimTime::ZERO, to) {
        match e.fact {
            Fact::LinkCut { from: a, to: b } if (a, b) == (by, of) || (a, b) == (of, by) => {
                cut = true
            }
            Fact::LinkHealed { from: a, to: b } if (a, b) == (by, of) || (a, b) == (of, by) => {
                cut = false
            }
            _ => {}
        }
    }
    if cut {
        tr!("the network between the two is cut", "两者之间的网络不通")
    } else {
        tr!("no request reached it in time", "请求没有及时到达")
    }
}
