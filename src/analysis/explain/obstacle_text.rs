//! The words for why nobody replaces a master. Each is a clause without a full stop.

use super::obstacle::{Drawback, LostMaster, Obstacle, Votes};
use engine::base::{Dur, listed, tr};
use engine::redis::rules::{Rules, Version};
use support::{abbreviated_names, sentence};

impl LostMaster {
    /// Describes each obstacle.
    pub fn reasons(&self) -> Vec<String> {
        self.obstacles().iter().map(|obstacle| self.describe(obstacle)).collect()
    }

    /// Describes an obstacle in a sentence.
    pub fn sentence(&self, obstacle: &Obstacle) -> String {
        let clause = self.describe(obstacle);
        // The name of a log can be a word, and keeps its spelling.
        match obstacle {
            Obstacle::Tilt(_) | Obstacle::SameId(_) | Obstacle::Strangers { .. } => {
                tr!("{clause}.", "{clause}。")
            }
            _ => sentence(&clause),
        }
    }

    pub fn describe(&self, obstacle: &Obstacle) -> String {
        let master = &self.name;
        match obstacle {
            Obstacle::Unwatched => tr!(
                "nobody watches {master}: without sentinels or a cluster, no replica takes over",
                "没有谁在监控 {master}：既没有哨兵也不是集群，从节点不会自动接替"
            ),
            Obstacle::Alone if self.by_sentinels => tr!("no sentinel is running", "没有哨兵在运行"),
            Obstacle::Alone => tr!("no other node is running", "没有其他节点在运行"),
            Obstacle::Forgotten => {
                tr!("no running node knows the master", "运行中的节点都不认识该主节点")
            }
            Obstacle::Emptied => tr!(
                "{master} was started with an empty disk: it is a new node without slots",
                "{master} 以空磁盘启动，成了一个没有槽的新节点"
            ),
            Obstacle::Moved => tr!(
                "the nodes have new addresses, and each still connects to the old ones of the \
                 others",
                "节点的地址都变了，而它们仍在连接彼此的旧地址"
            ),
            Obstacle::NoAddress => describe_noaddr(master),
            Obstacle::Leavers(sentinels) => tr!(
                "{master} is no longer monitored by {}",
                "{master} 已不再受 {} 监控",
                listed(sentinels)
            ),
            Obstacle::UnrecognisedName(name) => tr!(
                "{name} does not resolve any more, so the other sentinels do not recognise this \
                 master (fixed in Redis 6.2.7)",
                "{name} 已无法解析，其他哨兵因此不认识这个主节点（Redis 6.2.7 已修复）"
            ),
            Obstacle::WrongAddresses(sentinels) => tr!(
                "the other sentinels cannot reach the announce-ip of {}",
                "其他哨兵连不上 {} 的 announce-ip",
                listed(sentinels)
            ),
            Obstacle::Strangers { sentinels, were_reset: true } => tr!(
                "{} forgot the other sentinels at SENTINEL RESET, and can only find them through \
                 {master}",
                "{} 执行 SENTINEL RESET 时忘掉了其他哨兵，而且只能通过 {master} 发现它们",
                listed(sentinels)
            ),
            Obstacle::Strangers { sentinels, were_reset: false } => tr!(
                "{} did not know all other sentinels yet, and can only find them through {master}",
                "{} 还不认识全部哨兵，而且只能通过 {master} 发现它们",
                listed(sentinels)
            ),
            Obstacle::SameId(sentinels) => tr!(
                "{} have the same myid, so they do not know each other",
                "{} 的 myid 相同，所以互不相识",
                listed(sentinels)
            ),
            Obstacle::Tilt(sentinels) => describe_tilt(sentinels),
            Obstacle::SlowLookups(name, time) => describe_slow_lookups(name, *time),
            Obstacle::TooFewVotes(votes) => self.describe_votes(*votes),
            Obstacle::NoReplica if self.by_sentinels => {
                tr!("the sentinels know no replica of {master}", "哨兵不知道 {master} 有任何从节点")
            }
            Obstacle::NoReplica => tr!("{master} has no replica", "{master} 没有从节点"),
            Obstacle::Unfit(drawback, replicas) => self.describe_unfit(*drawback, replicas),
        }
    }

    fn describe_votes(&self, Votes { able, needed, all, is_second_hand }: Votes) -> String {
        let voters = if self.by_sentinels {
            tr!("sentinels", "哨兵")
        } else {
            tr!("masters", "主节点")
        };
        if needed > all {
            tr!(
                "a failover needs {needed} {voters} that know each other, not just {able}",
                "故障转移需要 {needed} 个互相认识的{voters}，现在只有 {able} 个"
            )
        } else if all == 1 && !self.by_sentinels {
            tr!(
                "no other master has slots, so nobody can vote",
                "其他主节点都没有槽，所以没有节点能投票"
            )
        } else {
            let left = match (able, is_second_hand) {
                (0, true) => tr!("none can be seen", "一个也看不到"),
                (_, true) => tr!("only {able} can be seen", "看得到的只有 {able} 个"),
                (0, false) => tr!("none can vote", "一个也投不了票"),
                (_, false) => tr!("only {able} can vote", "能投票的只有 {able} 个"),
            };
            tr!(
                "a failover needs {needed} of the {all} {voters}, but {left}",
                "故障转移需要 {all} 个{voters}中的 {needed} 个同意，但{left}"
            )
        }
    }

    fn describe_unfit(&self, drawback: Drawback, replicas: &[String]) -> String {
        let [noun, is, has, does] = match replicas {
            [_] => ["replica", "is", "has", "does"],
            _ => ["replicas", "are", "have", "do"],
        };
        let state = match drawback {
            Drawback::Missing => tr!("{does} not exist", "不存在"),
            Drawback::Down => tr!("{is} not running", "没有运行"),
            Drawback::Silent => tr!("{does} not reply properly", "没有正常回复"),
            Drawback::CutOff if self.by_sentinels => tr!("{is} cut off", "的网络不通"),
            Drawback::CutOff => tr!("cannot reach most masters", "连不上多数主节点"),
            Drawback::Declining if self.by_sentinels => {
                tr!("{has} replica-priority 0", "的 replica-priority 是 0")
            }
            Drawback::Declining => {
                tr!(
                    "{has} cluster-replica-no-failover yes",
                    "的 cluster-replica-no-failover 为 yes"
                )
            }
            Drawback::TooOld if self.by_sentinels => {
                tr!("{has} been without the master for too long", "与主节点断开太久")
            }
            Drawback::TooOld => tr!(
                "{has} data that is too old for cluster-replica-validity-factor",
                "的数据对 cluster-replica-validity-factor 来说太旧"
            ),
            Drawback::NeverSynced => tr!("{has} not synchronised yet", "还没有完成同步"),
            Drawback::Unknown => tr!("{is} unknown to too many masters", "不为多数主节点所知"),
            Drawback::OldEpoch => tr!(
                "{does} not know the master's latest configEpoch, and {is} refused votes",
                "不知道主节点最新的 configEpoch，因此得不到选票"
            ),
            Drawback::OldInfo => tr!("{has} not answered INFO lately", "最近没有回复 INFO"),
            Drawback::LacksConfig => {
                tr!("{has} no CONFIG, which a promotion needs", "没有提升所需的 CONFIG 命令")
            }
        };
        let replicas = abbreviated_names(replicas);
        tr!("the {noun} {replicas} {state}", "从节点 {replicas} {state}")
    }
}

fn describe_noaddr(master: &str) -> String {
    let marks = |version: &Version| Rules::of(*version).cluster.noaddr_is_fail;
    let since = Version::ALL.into_iter().find(marks).unwrap_or_default();
    tr!(
        "{master} is marked noaddr, because another node answers at its address, and only {since} \
         or later marks it FAIL then",
        "{master} 被标记为 noaddr，因为它的地址上是另一个节点在应答；\
         只有 {since} 及以后的版本会在这时把它标记为 FAIL"
    )
}

fn describe_tilt(sentinels: &[String]) -> String {
    let who = listed(sentinels);
    let is = if sentinels.len() == 1 { "is" } else { "are" };
    tr!(
        "{who} {is} in TILT: until it ends, a sentinel does not report a master as down",
        "{who} 处于 TILT 模式：在它结束之前，哨兵不会报告主节点下线"
    )
}

/// `lookup` is how long a DNS lookup blocks a sentinel, if that is known.
fn describe_slow_lookups(name: &str, lookup: Option<Dur>) -> String {
    let time = lookup.map(|time| tr!(" for {}", " {}", time.rounded())).unwrap_or_default();
    tr!(
        "{name} does not resolve any more: each lookup blocks a sentinel{time}, and more than 2 s \
         cause TILT",
        "{name} 已无法解析：每次查询都会让哨兵阻塞{time}，而阻塞超过 2 s 就会进入 TILT 模式"
    )
}
