//! The words for what `groups` finds.

use super::verdict::{Harm, LogProblem, Quote};
use analysis::Gate;
use engine::base::tr;

/// Returns the doubt about a server that has not been seen to follow the new master. `line` is its
/// last one, and `goes_on` says whether that is later than the failover.
pub(super) fn may_be_master(name: &str, master: &str, line: &Quote, goes_on: bool) -> LogProblem {
    let text = tr!(
        "{name} has not become a replica of {master}.",
        "{name} 还没有成为 {master} 的从节点。"
    );
    let detail = if goes_on {
        tr!(
            "Its log goes on after the failover, so it may still take writes.",
            "故障转移之后它还有日志，所以它可能仍在接受写入。"
        )
    } else {
        tr!("If it is running, it accepts writes too.", "如果它还在运行，那么它也在接受写入。")
    };
    LogProblem::new(Harm::Doubt, text, line).at(Gate::Clients).because(detail)
}

/// Returns the problem of a replaced master that the sentinels do not reach.
pub(super) fn unreachable_master(name: &str, line: &Quote) -> LogProblem {
    let text =
        tr!("The old master {name} is still considered down.", "原主节点 {name} 仍被判定为下线。");
    LogProblem::new(Harm::OldMaster, text, line).because(tr!(
        "If it is only cut off, it still accepts writes.",
        "如果它只是被隔离了，那么它仍在接受写入。"
    ))
}

pub(super) fn named_by(master: &str, who: &str) -> String {
    tr!("{master} is named by {who}.", "{who} 给出的是 {master}。")
}
