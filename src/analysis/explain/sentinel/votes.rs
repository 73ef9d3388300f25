//! Why a sentinel did or did not vote for a candidate.

use super::Vote;
use crate::account::failovers::{Answer, AttemptRecord, VoteRecord};
use engine::base::tr;
use engine::trace::text::denied;

pub(super) fn votes(attempt: &AttemptRecord) -> Vec<Vote> {
    let word = |vote: &VoteRecord| Vote {
        of: vote.voter,
        at: vote.at,
        granted: vote.answer == Answer::Granted,
        heard: vote.heard,
        why: describe(vote, attempt),
    };
    attempt.votes.iter().map(word).collect()
}

fn describe(vote: &VoteRecord, attempt: &AttemptRecord) -> String {
    match &vote.answer {
        Answer::Granted if vote.voter == attempt.candidate => tr!("for itself", "投给自己"),
        Answer::Granted => tr!("the first to ask in this epoch", "这个纪元里最先来请求的"),
        Answer::Denied(why) => denied(why),
        Answer::ForOther(leader) => tr!("it voted for {leader}", "它投给了 {leader}"),
        Answer::AlreadyGiven { to, epoch } => tr!(
            "its vote in epoch {epoch} was given to {to}",
            "它在纪元 {epoch} 的票已经投给了 {to}"
        ),
        Answer::InLaterEpoch => {
            tr!(
                "it was already in a later epoch than {}",
                "它已进入比 {} 更新的纪元",
                attempt.epoch
            )
        }
        Answer::NotRunning => tr!("it is not running", "它没有运行"),
        Answer::CutOff => tr!("the network between the two is cut", "两者之间的网络不通"),
        Answer::Silent => tr!("no request reached it in time", "请求没有及时到达"),
    }
}
