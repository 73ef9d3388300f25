//! Sentences about unusual attempts of sentinels, such as those with rival candidates, too few
//! votes or TILT mode.

use crate::account::failovers::TracedRun;
use crate::account::failovers::sentinel::{
    Circumstance, Demoter, Demotion, FalseAlarm, REPLY_VALIDITY,
};
use engine::base::{Dur, listed, tr};
use engine::trace::HostId;

impl Circumstance {
    pub(super) fn describe(&self, run: TracedRun<'_>, name: &str, candidate: &str) -> String {
        let list = |hosts: &[HostId]| {
            listed(&Vec::from_iter(hosts.iter().map(|&host| run.names.host_name(host))))
        };
        match self {
            Self::MasterIsReplica(demotion) => tr!(
                "{name} is running, but it is a replica. A master that reports to be a replica for \
                 longer than down-after-milliseconds + 2 x 10 s is seen as down. {}",
                "{name} 在运行，但它是从节点。\
                 主节点自称从节点的时间超过 down-after-milliseconds + 2 × 10 s，\
                 就会被判定下线。{}",
                describe_demotion(run, demotion.as_ref(), name)
            ),
            Self::MasterRan(alarm) => describe_false_alarm(alarm, name, candidate),
            Self::OldOpinions { sentinels, is_alone: true } => tr!(
                "Only {candidate} suspected {name}. It reached the quorum alone, with the opinions \
                 of {} from an earlier failure.",
                "只有 {candidate} 怀疑 {name}。它沿用了 {} 在此前故障中的答复，独自凑够了 quorum。",
                list(sentinels)
            ),
            Self::OldOpinions { sentinels, is_alone: false } => tr!(
                "{} did not suspect {name}, but {candidate} reached the quorum with opinions that \
                 it had kept from an earlier failure.",
                "{} 并没有怀疑 {name}，但 {candidate} 沿用了此前故障中的答复，凑够了 quorum。",
                list(sentinels)
            ),
            Self::Rivals { sentinels, apart, leader } => {
                let names = list(sentinels);
                let apart = apart.rounded();
                match *leader {
                    Some(leader) => tr!(
                        "{names} started within {apart}, but {} still got enough votes.",
                        "{names} 在 {apart} 之内先后发起，但 {} 仍得到了足够的票。",
                        run.names.host_name(leader)
                    ),
                    None => tr!(
                        "Split vote: {names} started within {apart}, and each voted for itself.",
                        "选票被瓜分：{names} 在 {apart} 之内先后发起，各自投给了自己。"
                    ),
                }
            }
            Self::NoMajority { needed, known, up } => tr!(
                "No majority: {needed} votes were needed, but only {up} of the {known} sentinels \
                 that {candidate} knew could vote.",
                "达不到多数：需要 {needed} 票，但当时 {candidate} 知道的 {known} 个哨兵中\
                 只有 {up} 个能投票。"
            ),
            Self::Tilt { sentinels } => tr!(
                "TILT: {} only watched. In TILT a sentinel answers that no master is down, but it \
                 still votes.",
                "TILT：{} 只观察，不行动。处于 TILT 模式的哨兵总是回答主节点没有下线，但仍会投票。",
                list(sentinels)
            ),
            Self::TiltEnded { sentinels } => {
                let names = list(sentinels);
                tr!(
                    "While in TILT, {names} could not report the failure.",
                    "{names} 处于 TILT 模式期间无法报告这次故障。"
                )
            }
            Self::SuccessorDied { after } => tr!(
                "The new master went down {} after its promotion: while it is down the failover \
                 does not end, not even by failover-timeout. Sentinels that already know it as the \
                 master start the next failover.",
                "新的主节点在提升后 {} 下线。只要它不恢复，这次故障转移就不会结束，\
                 failover-timeout 也不起作用。已经认它为主节点的哨兵会发起下一次故障转移。",
                after.rounded()
            ),
            &Self::ReplicaLoading(host) => tr!(
                "{} was loading its dump and answered LOADING to REPLICAOF NO ONE, so it stayed a \
                 replica.",
                "{} 正在加载快照，对 REPLICAOF NO ONE 回复了 LOADING，所以仍是从节点。",
                run.names.host_name(host)
            ),
        }
    }
}

fn describe_false_alarm(alarm: &FalseAlarm, name: &str, by: &str) -> String {
    let FalseAlarm { silent, since_switch, outdated } = alarm;
    let mut sentences = vec![match since_switch {
        Some(ago) => tr!(
            "{name} was running, but {by} had not heard from it since it switched to it {} \
             earlier. A sentinel reconnects at most once per second.",
            "{name} 在运行，但 {by} 在 {} 前切换到它之后一直没有收到它的消息。\
             哨兵每秒最多重连一次。",
            ago.rounded()
        ),
        None => tr!(
            "When {by} suspected it, {name} was running, but had given no valid reply for {}.",
            "{by} 怀疑 {name} 时，它在运行，但已有 {} 没有给出有效回复。",
            silent.rounded()
        ),
    }];
    if !outdated.is_empty() {
        sentences.push(tr!(
            "The quorum was reached with answers about the old master from {}, which stay valid \
             for {}.",
            "凑够 quorum 靠的是 {} 此前关于旧主节点的答复，这些答复在 {} 内一直有效。",
            listed(outdated),
            REPLY_VALIDITY.rounded()
        ));
    }
    sentences.join(&tr!(" ", ""))
}

fn describe_demotion(run: TracedRun<'_>, demotion: Option<&Demotion>, name: &str) -> String {
    let Some(demotion) = demotion else {
        return tr!(
            "{name} was a replica from the start: `sentinel monitor` should name its master.",
            "{name} 从一开始就是从节点：`sentinel monitor` 应当指向它的主节点。"
        );
    };
    let new = demotion.new_master.name(run.names);
    let when = demotion.at.since(run.trace.time_zero()).rounded();
    let mut text = match demotion.by {
        Demoter::Command => tr!(
            "A command made {name} a replica of {new} at {when}.",
            "在 {when} 时，一条命令把 {name} 改成了 {new} 的从节点。"
        ),
        Demoter::Sentinel { host, epoch } => {
            let by = run.names.host_name(host);
            let why = match epoch {
                Some(epoch) => tr!(
                    "its own failover, in epoch {epoch}, had made {new} the master",
                    "它自己在纪元 {epoch} 的故障转移已把 {new} 提升为主节点"
                ),
                None => tr!("it still knew {new} as the master", "它仍以为 {new} 是主节点"),
            };
            tr!(
                "{by} made {name} a replica of {new} at {when}, because {why}.",
                "在 {when} 时，{by} 把 {name} 改成了 {new} 的从节点，因为{why}。"
            )
        }
    };
    if let Some(gap) = demotion.without_master.map(Dur::rounded) {
        text += &tr!(
            " {new} already followed {name}, so there was no master for {gap}.",
            "而 {new} 已经在跟随 {name}，所以有 {gap} 没有主节点。"
        );
    }
    text
}
