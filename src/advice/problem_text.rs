//! The sentence for each problem of a diagnosis.

use super::diagnosis::{Problem, ProblemKind};
use super::directory::Directory;
use crate::base::tr;
use crate::slot::{SLOTS, SlotSet};

impl Problem {
    /// Describes the problem in a sentence without a full stop.
    pub fn describe(&self, directory: &Directory) -> String {
        let names = directory.names(&self.nodes);
        if self.nodes.len() == 1 { self.in_singular(&names) } else { self.in_plural(&names) }
    }

    fn in_singular(&self, node: &str) -> String {
        match self.kind {
            // These sentences do not depend on the number of nodes.
            ProblemKind::TwoMasters | ProblemKind::Unassigned | ProblemKind::CutOff => {
                self.in_plural(node)
            }
            ProblemKind::LostMaster => tr!(
                "the master {node} does not serve, and has not been replaced",
                "主节点 {node} 不提供服务，也没有被接替"
            ),
            ProblemKind::NoMaster => {
                tr!("there is no master: {node} is a replica", "没有主节点：{node} 都是从节点")
            }
            ProblemKind::Refusing(error) => {
                let code = first_word(error);
                tr!("{node} rejects writes with {code}", "{node} 以 {code} 拒绝写入")
            }
            ProblemKind::Paused => tr!("{node} has paused writes", "{node} 暂停了写入"),
            ProblemKind::BrokenMigration => tr!(
                "{node} sends new keys of an open slot to a node that does not take them",
                "{node} 把迁移中的槽的新键转给了不接收它们的节点"
            ),
            ProblemKind::OutOfReach => {
                tr!("clients cannot reach the master {node}", "客户端连不上主节点 {node}")
            }
            ProblemKind::Stopped => tr!("{node} is down", "{node} 没有运行"),
            ProblemKind::Frozen => tr!("{node} is frozen", "{node} 卡住了"),
            ProblemKind::DiskFull => tr!("the disk of {node} is full", "{node} 的磁盘已满"),
            ProblemKind::Moved => tr!("{node} runs at a new address", "{node} 在新的地址上运行"),
            ProblemKind::Stray => tr!(
                "{node} is a second master, which no sentinel names",
                "{node} 也是主节点，但没有哨兵指向它"
            ),
            ProblemKind::Denying(what) => {
                let what = first_word(what);
                tr!(
                    "{node} does not allow the sentinels to use {what}",
                    "{node} 不允许哨兵使用 {what}"
                )
            }
            ProblemKind::OutOfSync => {
                tr!("{node} is not in sync with the master", "{node} 没有与主节点保持同步")
            }
            ProblemKind::Idle => tr!(
                "{node} is a master without slots, while a shard has no replica",
                "{node} 是没有槽的主节点，而有的分片没有从节点"
            ),
            ProblemKind::Strangers => tr!(
                "not all nodes know {node}, or its address",
                "有的节点不认识 {node}，或不知道其地址"
            ),
            ProblemKind::Outdated => tr!("{node} has an outdated view", "{node} 的视图已经过时"),
            ProblemKind::OpenSlots => {
                let slots = first_ranges(&self.slots);
                tr!(
                    "{node} has an open migration of slot {slots}",
                    "{node} 上槽 {slots} 的迁移还没有结束"
                )
            }
            ProblemKind::Ghosts => tr!(
                "{node} has a new id, and its old one is still listed",
                "{node} 换了新的 ID，而旧的 ID 还在节点表中"
            ),
            ProblemKind::Tilt => tr!("{node} is in TILT", "{node} 处于 TILT 模式"),
            ProblemKind::Unwatched(Some(error)) => {
                let code = first_word(error);
                tr!(
                    "{node} runs, but replies {code} to the sentinels",
                    "{node} 在运行，但对哨兵回复 {code}"
                )
            }
            ProblemKind::Unwatched(None) => tr!(
                "{node} runs, but not all sentinels are connected to it",
                "{node} 在运行，但有的哨兵没有连上"
            ),
        }
    }

    fn in_plural(&self, nodes: &str) -> String {
        match self.kind {
            ProblemKind::TwoMasters => {
                tr!("{nodes} are masters at the same time", "{nodes} 同时是主节点")
            }
            ProblemKind::LostMaster => tr!(
                "the masters {nodes} do not serve, and have not been replaced",
                "主节点 {nodes} 不提供服务，也没有被接替"
            ),
            ProblemKind::Unassigned => unassigned(&self.slots),
            ProblemKind::NoMaster => {
                tr!("there is no master: {nodes} are replicas", "没有主节点：{nodes} 都是从节点")
            }
            ProblemKind::Refusing(error) => {
                let code = first_word(error);
                tr!("{nodes} reject writes with {code}", "{nodes} 以 {code} 拒绝写入")
            }
            ProblemKind::Paused => tr!("{nodes} have paused writes", "{nodes} 暂停了写入"),
            ProblemKind::BrokenMigration => tr!(
                "{nodes} send new keys of open slots to nodes that do not take them",
                "{nodes} 把迁移中的槽的新键转给了不接收它们的节点"
            ),
            ProblemKind::OutOfReach => {
                tr!("clients cannot reach the masters {nodes}", "客户端连不上主节点 {nodes}")
            }
            ProblemKind::Stopped => tr!("{nodes} are down", "{nodes} 没有运行"),
            ProblemKind::Frozen => tr!("{nodes} are frozen", "{nodes} 卡住了"),
            ProblemKind::CutOff => tr!("links of {nodes} are down", "{nodes} 有链路不通"),
            ProblemKind::DiskFull => tr!("the disks of {nodes} are full", "{nodes} 的磁盘已满"),
            ProblemKind::Moved => tr!("{nodes} run at new addresses", "{nodes} 在新的地址上运行"),
            ProblemKind::Stray => tr!(
                "{nodes} are masters too, but no sentinel names them",
                "{nodes} 也是主节点，但没有哨兵指向它"
            ),
            ProblemKind::Denying(what) => {
                let what = first_word(what);
                tr!(
                    "{nodes} do not allow the sentinels to use {what}",
                    "{nodes} 不允许哨兵使用 {what}"
                )
            }
            ProblemKind::OutOfSync => {
                tr!("{nodes} are not in sync with a master", "{nodes} 没有与主节点保持同步")
            }
            ProblemKind::Idle => tr!(
                "{nodes} are masters without slots, while a shard has no replica",
                "{nodes} 是没有槽的主节点，而有的分片没有从节点"
            ),
            ProblemKind::Strangers => tr!(
                "not all nodes know {nodes}, or their addresses",
                "有的节点不认识 {nodes}，或不知道其地址"
            ),
            ProblemKind::Outdated => tr!("{nodes} have an outdated view", "{nodes} 的视图已经过时"),
            ProblemKind::OpenSlots => {
                let slots = first_ranges(&self.slots);
                tr!(
                    "{nodes} have open migrations of slot {slots}",
                    "{nodes} 上槽 {slots} 的迁移还没有结束"
                )
            }
            ProblemKind::Ghosts => tr!(
                "{nodes} have new ids, and their old ones are still listed",
                "{nodes} 换了新的 ID，而旧的 ID 还在节点表中"
            ),
            ProblemKind::Tilt => tr!("{nodes} are in TILT", "{nodes} 处于 TILT 模式"),
            ProblemKind::Unwatched(Some(error)) => {
                let code = first_word(error);
                tr!(
                    "{nodes} run, but reply {code} to the sentinels",
                    "{nodes} 在运行，但对哨兵回复 {code}"
                )
            }
            ProblemKind::Unwatched(None) => tr!(
                "{nodes} run, but not all sentinels are connected to them",
                "{nodes} 在运行，但有的哨兵没有连上"
            ),
        }
    }
}

fn unassigned(slots: &SlotSet) -> String {
    let ranges = first_ranges(slots);
    match slots.len() {
        SLOTS => tr!("no slot has been assigned", "还没有分配任何槽"),
        1 => tr!("slot {ranges} has no owner", "槽 {ranges} 不属于任何节点"),
        _ => tr!("slots {ranges} have no owner", "槽 {ranges} 不属于任何节点"),
    }
}

fn first_ranges(slots: &SlotSet) -> String {
    const MOST: usize = 3;
    let all = slots.ranges();
    let shown = all.iter().take(MOST).map(|range| SlotSet::from_range(range.clone()).to_string());
    let mut ranges = Vec::from_iter(shown);
    if all.len() > MOST {
        ranges.push("...".into());
    }
    ranges.join(", ")
}

fn first_word(text: &str) -> &str {
    text.split(' ').next().unwrap_or(text)
}
