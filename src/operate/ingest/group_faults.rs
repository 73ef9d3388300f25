//! The words for what `groups` finds.

use super::verdict::{Harm, LogProblem, Quote};
use crate::analysis::explain::gate::Gate;
use crate::base::{listed, tr};

/// What is wrong in a group whose sentinels consider some master up.
pub(super) enum GroupFault<'a> {
    MasterIsReplica { server: &'a str },
    UnnoticedExit { server: &'a str },
    NamesOtherMaster { sentinel: &'a str, other: &'a str, master: &'a str },
    LoneSuspicion { sentinel: &'a str },
    Tilt,
    TwoMasters { group: &'a str, addresses: Vec<&'a str> },
    UnreachableReplica { address: &'a str },
    FollowsOldMaster { replica: &'a str, other: &'a str, master: &'a str },
    UnreachableSentinels(Vec<String>),
}

impl GroupFault<'_> {
    pub fn problem(&self, harm: Harm, line: &Quote) -> LogProblem {
        LogProblem::new(harm, self.describe(), line)
    }

    fn describe(&self) -> String {
        match self {
            Self::MasterIsReplica { server } => tr!(
                "The sentinels name {server} as the master, but it is a replica.",
                "哨兵认为 {server} 是主节点，但它是从节点。"
            ),
            Self::UnnoticedExit { server } => tr!(
                "{server} is not running, but a sentinel still considers it up.",
                "{server} 没有在运行，但仍有哨兵认为它在线。"
            ),
            Self::NamesOtherMaster { sentinel, other, master } => tr!(
                "{sentinel} names {other} as the master, not {master}.",
                "{sentinel} 认为主节点是 {other}，而不是 {master}。"
            ),
            Self::LoneSuspicion { sentinel } => tr!(
                "{sentinel} considers the master down, but not all sentinels do.",
                "{sentinel} 认为主节点已下线，但并非所有哨兵都这样认为。"
            ),
            Self::Tilt => {
                tr!("Not all sentinels watch the master.", "并非所有哨兵都在监控主节点。")
            }
            Self::TwoMasters { group, addresses } => tr!(
                "The sentinels name {} different masters for {group}: {}.",
                "各哨兵给出了 {} 个不同的 {group} 主节点：{}。",
                addresses.len(),
                listed(addresses)
            ),
            Self::UnreachableReplica { address } => {
                tr!(
                    "The sentinels consider the replica {address} down.",
                    "哨兵认为从节点 {address} 已下线。"
                )
            }
            Self::FollowsOldMaster { replica, other, master } => tr!(
                "{replica} follows {other}, not {master}.",
                "{replica} 跟随的是 {other}，而不是 {master}。"
            ),
            Self::UnreachableSentinels(addresses) => {
                let who = listed(addresses);
                match addresses.len() {
                    1 => tr!(
                        "The sentinel at {who} is considered down.",
                        "位于 {who} 的哨兵被判定为下线。"
                    ),
                    _ => {
                        tr!(
                            "The sentinels at {who} are considered down.",
                            "位于 {who} 的哨兵被判定为下线。"
                        )
                    }
                }
            }
        }
    }
}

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

/// Says `who` considers the server at `address` the master.
pub(super) fn named_by(address: &str, who: &str) -> String {
    tr!("{address} is named by {who}.", "{who} 给出的是 {address}。")
}
