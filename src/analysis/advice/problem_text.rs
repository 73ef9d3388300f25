//! The sentence for each problem of a diagnosis.

use super::diagnosis::{Problem, ProblemKind};
use super::directory::Directory;
use engine::base::tr;
use slot::{SLOTS, SlotSet};

/// Like `tr!`, with one English sentence for a count of one, and another for all other counts. The
/// Chinese sentence must suit both.
macro_rules! tr_plural {
    ($count:expr, $one:literal, $other:literal, $zh:literal) => {
        if $count == 1 { tr!($one, $zh) } else { tr!($other, $zh) }
    };
}

impl Problem {
    /// Describes the problem in a sentence without a full stop.
    pub fn describe(&self, directory: &Directory) -> String {
        let nodes = directory.names(&self.nodes);
        let count = self.nodes.len();
        match self.kind {
            ProblemKind::TwoMasters => {
                tr!("{nodes} are masters at the same time", "{nodes} 同时是主节点")
            }
            ProblemKind::Divided => tr!(
                "the sentinels {nodes} disagree about which is the master",
                "哨兵 {nodes} 对谁是主节点看法不一致"
            ),
            ProblemKind::LostMaster => tr_plural!(
                count,
                "the master {nodes} does not serve, and has not been replaced",
                "the masters {nodes} do not serve, and have not been replaced",
                "主节点 {nodes} 不提供服务，也没有被接替"
            ),
            ProblemKind::Unassigned => unassigned(&self.slots),
            ProblemKind::NoMaster => {
                tr_plural!(
                    count,
                    "there is no master: {nodes} is a replica",
                    "there is no master: {nodes} are replicas",
                    "没有主节点：{nodes} 是从节点"
                )
            }
            ProblemKind::Refusing(error) => {
                let code = first_word(error);
                tr_plural!(
                    count,
                    "{nodes} rejects writes with {code}",
                    "{nodes} reject writes with {code}",
                    "{nodes} 以 {code} 拒绝写入"
                )
            }
            ProblemKind::Paused => tr_plural!(
                count,
                "{nodes} has paused writes",
                "{nodes} have paused writes",
                "{nodes} 暂停了写入"
            ),
            ProblemKind::BrokenMigration => tr_plural!(
                count,
                "{nodes} sends new keys of an open slot to a node that does not take them",
                "{nodes} send new keys of open slots to nodes that do not take them",
                "{nodes} 把迁移中的槽的新键转给了不接收它们的节点"
            ),
            ProblemKind::OutOfReach => {
                tr_plural!(
                    count,
                    "not all clients can reach the master {nodes}",
                    "not all clients can reach the masters {nodes}",
                    "有客户端连不上主节点 {nodes}"
                )
            }
            ProblemKind::Stopped => {
                tr_plural!(count, "{nodes} is down", "{nodes} are down", "{nodes} 没有运行")
            }
            ProblemKind::Frozen => {
                tr_plural!(count, "{nodes} is frozen", "{nodes} are frozen", "{nodes} 卡住了")
            }
            ProblemKind::CutOff => tr!("links of {nodes} are down", "{nodes} 有链路不通"),
            ProblemKind::DiskFull => tr_plural!(
                count,
                "the disk of {nodes} is full",
                "the disks of {nodes} are full",
                "{nodes} 的磁盘已满"
            ),
            ProblemKind::Moved => tr_plural!(
                count,
                "{nodes} runs at a new address",
                "{nodes} run at new addresses",
                "{nodes} 在新的地址上运行"
            ),
            ProblemKind::Stray => tr_plural!(
                count,
                "{nodes} is a second master, which no sentinel names",
                "{nodes} are masters too, but no sentinel names them",
                "{nodes} 也是主节点，但不被哨兵认可"
            ),
            ProblemKind::Denying(what) => {
                let what = first_word(what);
                tr_plural!(
                    count,
                    "{nodes} does not allow the sentinels to use {what}",
                    "{nodes} do not allow the sentinels to use {what}",
                    "{nodes} 不允许哨兵使用 {what}"
                )
            }
            ProblemKind::OutOfSync => {
                tr_plural!(
                    count,
                    "{nodes} is not in sync with the master",
                    "{nodes} are not in sync with a master",
                    "{nodes} 没有与主节点保持同步"
                )
            }
            ProblemKind::Idle => tr_plural!(
                count,
                "{nodes} is a master without slots, while a shard has no replica",
                "{nodes} are masters without slots, while a shard has no replica",
                "{nodes} 是没有槽的主节点，而有的分片没有从节点"
            ),
            ProblemKind::Strangers => tr_plural!(
                count,
                "not all nodes know {nodes}, or its address",
                "not all nodes know {nodes}, or their addresses",
                "有的节点不认识 {nodes}，或不知道其地址"
            ),
            ProblemKind::Outdated => tr_plural!(
                count,
                "{nodes} has an outdated view",
                "{nodes} have an outdated view",
                "{nodes} 的视图已经过时"
            ),
            ProblemKind::NotMonitoring => tr_plural!(
                count,
                "{nodes} does not monitor the master",
                "{nodes} do not monitor the master",
                "{nodes} 没有监控主节点"
            ),
            ProblemKind::OpenSlots => {
                let slots = first_ranges(&self.slots);
                tr_plural!(
                    count,
                    "{nodes} has an open migration of slot {slots}",
                    "{nodes} have open migrations of slot {slots}",
                    "{nodes} 上槽 {slots} 的迁移还没有结束"
                )
            }
            ProblemKind::Ghosts => tr_plural!(
                count,
                "{nodes} has a new id, and its old one is still listed",
                "{nodes} have new ids, and their old ones are still listed",
                "{nodes} 换了新的 ID，而旧的 ID 还在节点表中"
            ),
            ProblemKind::Tilt => tr_plural!(
                count,
                "{nodes} is in TILT",
                "{nodes} are in TILT",
                "{nodes} 处于 TILT 模式"
            ),
            ProblemKind::Unwatched(Some(error)) => {
                let code = first_word(error);
                tr_plural!(
                    count,
                    "{nodes} runs, but replies {code} to the sentinels",
                    "{nodes} run, but reply {code} to the sentinels",
                    "{nodes} 在运行，但对哨兵回复 {code}"
                )
            }
            ProblemKind::Unwatched(None) => tr_plural!(
                count,
                "{nodes} runs, but not all sentinels are connected to it",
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
