//! Determines why the sentinels cannot replace a master.

use crate::base::{Dur, listed, tr};
use crate::explain::obstacle::Obstacle;
use crate::explain::reach::NodeReach;
use crate::explain::watch::{
    Drawback, KnownReplica, MonitoredMaster, Prospect, SentinelKnowledge, UnresolvedName,
    describe_slow_lookups, describe_tilt,
};
use crate::trace::thought::Unfit;

type Sentinels<'a> = Vec<&'a SentinelKnowledge>;

pub(super) enum SentinelObstacle<'a> {
    Unwatched,
    NoneRunning,
    UnrecognisedName(&'a str),
    /// These announce an address at which they do not listen. `address` is the first one's.
    WrongAddresses {
        sentinels: Sentinels<'a>,
        address: &'a str,
    },
    /// These do not know all other running sentinels.
    Strangers(Sentinels<'a>),
    NoMajority(Prospect<'a>),
    Tilt(Sentinels<'a>),
    SlowLookups(&'a UnresolvedName),
    SameId {
        twins: Sentinels<'a>,
        known: usize,
    },
    NoReplica,
    /// Each drawback with the names of the replicas that have it.
    UnfitReplicas(Vec<(Drawback, Vec<&'a str>)>),
}

/// Returns the obstacles to a failover. Empty if a failover can succeed.
pub(super) fn obstacles<'a>(
    watch: &'a MonitoredMaster,
    reach: NodeReach<'_>,
) -> Vec<SentinelObstacle<'a>> {
    if watch.sentinels.is_empty() {
        return vec![SentinelObstacle::Unwatched];
    }
    let Some(best) = watch.best_prospect(reach) else {
        return vec![SentinelObstacle::NoneRunning];
    };
    let mut found = Vec::new();
    if let Some(unresolved) = &watch.unresolved_name
        && !unresolved.is_recognised
        && watch.sentinels.len() > 1
    {
        found.push(SentinelObstacle::UnrecognisedName(&unresolved.name));
    }
    let running = Vec::from_iter(watch.sentinels.iter().filter(|s| reach.is_running(&s.name)));
    if !best.can_be_elected() {
        found.extend(lack_of_contact(&best, &running));
        let tilted = Vec::from_iter(running.iter().copied().filter(|s| s.tilt));
        if !best.has_quorum() && !tilted.is_empty() {
            found.push(SentinelObstacle::Tilt(tilted));
            found.extend(watch.unresolved_name.as_ref().map(SentinelObstacle::SlowLookups));
        }
        if let Some(twin) = running.iter().find(|s| watch.has_twin(s)) {
            let twins = watch.sentinels.iter().filter(|s| s.myid == twin.myid).collect();
            found.push(SentinelObstacle::SameId { twins, known: best.by.known_sentinels() });
        }
    }
    if best.eligible_replicas == 0 {
        found.extend(lack_of_replicas(&best, &running, reach));
    }
    found
}

fn lack_of_contact<'a>(
    best: &Prospect<'a>,
    running: &[&'a SentinelKnowledge],
) -> Option<SentinelObstacle<'a>> {
    if let Some(address) = running.iter().find_map(|s| s.wrong_address.as_deref()) {
        let sentinels = running.iter().copied().filter(|s| s.wrong_address.is_some()).collect();
        return Some(SentinelObstacle::WrongAddresses { sentinels, address });
    }
    let strangers = strangers(running);
    if !strangers.is_empty() {
        return Some(SentinelObstacle::Strangers(strangers));
    }
    if best.has_majority() { None } else { Some(SentinelObstacle::NoMajority(best.clone())) }
}

fn strangers<'a>(running: &[&'a SentinelKnowledge]) -> Sentinels<'a> {
    running.iter().copied().filter(|s| running.iter().any(|other| !s.knows(&other.myid))).collect()
}

fn lack_of_replicas<'a>(
    best: &Prospect<'a>,
    running: &[&SentinelKnowledge],
    reach: NodeReach<'_>,
) -> Option<SentinelObstacle<'a>> {
    let replicas = &best.by.replicas;
    if replicas.is_empty() {
        return strangers(running).is_empty().then_some(SentinelObstacle::NoReplica);
    }
    // Until a failover begins, a sentinel asks its replicas too rarely to judge them.
    let may_be_fit = |replica: &KnownReplica| {
        matches!(replica.drawback, Some(Drawback::Unfit(Unfit::OldInfo | Unfit::Silent)))
    };
    if !best.can_be_elected() && replicas.iter().any(may_be_fit) {
        return None;
    }
    let mut groups: Vec<(Drawback, Vec<&str>)> = Vec::new();
    for replica in replicas {
        let name = replica.name.as_str();
        let absence = if reach.is_running(name) { Drawback::CutOff } else { Drawback::Down };
        let drawback = replica.drawback.unwrap_or(absence);
        match groups.iter_mut().find(|(known, _)| *known == drawback) {
            Some((_, names)) => names.push(name),
            None => groups.push((drawback, vec![name])),
        }
    }
    Some(SentinelObstacle::UnfitReplicas(groups))
}

impl SentinelObstacle<'_> {
    /// Returns a sentence without a full stop.
    pub fn describe(&self, watch: &MonitoredMaster) -> String {
        let MonitoredMaster { group, master, .. } = watch;
        match self {
            Self::Unwatched => Obstacle::Unwatched { master: master.clone() }.describe(),
            Self::NoneRunning => {
                tr!("no sentinel of {group} is running", "{group} 的哨兵都没有运行")
            }
            Self::UnrecognisedName(name) => tr!(
                "{name} does not resolve any more. Asked about it, the other sentinels answer \
                 that they do not know this master (fixed in Redis 6.2.7)",
                "{name} 已无法解析。被问到它时，其他哨兵都回答不认识这个主节点\
                 （Redis 6.2.7 已修复）"
            ),
            Self::WrongAddresses { sentinels, address } => {
                let who = listed(&names(sentinels));
                tr!(
                    "the announce-ip of {who} is wrong: the other sentinels look for {} at \
                     {address}, where it does not listen",
                    "{who} 的 announce-ip 有误：其他哨兵到 {address} 去找 {}，而它并不在那里监听",
                    sentinels[0].name
                )
            }
            Self::Strangers(strangers) => describe_lost_contact(strangers, master),
            Self::NoMajority(best) => describe_minority(best, master),
            Self::Tilt(tilted) => describe_tilt(&names(tilted)),
            Self::SlowLookups(host) => describe_slow_lookups(&host.name, Some(host.lookup)),
            Self::SameId { twins, known } => {
                let who = listed(&names(twins));
                tr!(
                    "{who} have the same myid, so neither knows the other: each knows {known} \
                     sentinels",
                    "{who} 的 myid 相同，所以互不相识：各自只知道 {known} 个哨兵"
                )
            }
            Self::NoReplica => Obstacle::NoReplica { master: master.clone() }.describe(),
            Self::UnfitReplicas(groups) => {
                let clauses =
                    Vec::from_iter(groups.iter().map(|(drawback, names)| drawback.describe(names)));
                let why = clauses.join(&tr!("; ", "；"));
                tr!("no replica can take over: {why}", "没有从节点可以接替：{why}")
            }
        }
    }
}

impl Drawback {
    /// Says in a clause that these replicas have it.
    fn describe(self, replicas: &[&str]) -> String {
        let is = if replicas.len() == 1 { "is" } else { "are" };
        let has = if replicas.len() == 1 { "has" } else { "have" };
        let replicas = listed(replicas);
        match self {
            Drawback::Missing => tr!("{replicas} {is} not there", "{replicas} 不存在"),
            Drawback::Down => tr!("{replicas} {is} not running", "{replicas} 没有运行"),
            Drawback::Unfit(Unfit::Down) => {
                tr!("{replicas} {has} stopped answering", "{replicas} 不再应答")
            }
            Drawback::CutOff => tr!("{replicas} {is} cut off", "{replicas} 的网络不通"),
            Drawback::Unfit(Unfit::Disconnected) => {
                tr!("{replicas} {is} not connected", "与 {replicas} 的连接已断开")
            }
            Drawback::Unfit(Unfit::Silent) => {
                tr!(
                    "{replicas} {has} not answered a PING for 5 s",
                    "{replicas} 已有 5 s 没有回应 PING"
                )
            }
            Drawback::Unfit(Unfit::PriorityZero) => {
                tr!("{replicas} {has} replica-priority 0", "{replicas} 的 replica-priority 是 0")
            }
            Drawback::Unfit(Unfit::OldInfo) => {
                tr!("the last INFO of {replicas} is too old", "{replicas} 上一次的 INFO 太旧")
            }
            Drawback::Unfit(Unfit::LinkDownTooLong) => tr!(
                "{replicas} {has} been cut off from the master for too long",
                "{replicas} 与主节点断开太久"
            ),
        }
    }
}

fn names<'a>(sentinels: &[&'a SentinelKnowledge]) -> Vec<&'a str> {
    sentinels.iter().map(|s| s.name.as_str()).collect()
}

fn describe_minority(best: &Prospect<'_>, master: &str) -> String {
    let Prospect { votes, needed, .. } = *best;
    let SentinelKnowledge { name: by, quorum, .. } = best.by;
    let known = best.by.known_sentinels();
    let are = if votes == 1 { "is" } else { "are" };
    tr!(
        "{by} knows {known} sentinels, itself included, of which {votes} {are} running \
         and connected. {quorum} must agree that {master} is down, and {needed} must vote \
         for a leader",
        "{by} 知道 {known} 个哨兵（包括它自己），其中 {votes} 个在运行且连得上。\
         认定 {master} 下线需要 {quorum} 个哨兵同意，选出领头哨兵需要 {needed} 票"
    )
}

/// Explains why running sentinels do not know each other.
fn describe_lost_contact(strangers: &[&SentinelKnowledge], master: &str) -> String {
    let who = listed(&names(strangers));
    let what = if strangers.iter().any(|s| s.replicas.is_empty()) {
        tr!("the other sentinels and all replicas", "其他哨兵和所有从节点")
    } else {
        tr!("the other sentinels", "其他哨兵")
    };
    let only = tr!(
        "They can only find them through {master}, which is down",
        "哨兵只能通过 {master} 发现它们，而 {master} 已下线"
    );
    match strangers.iter().filter_map(|s| s.reset_at).max() {
        Some(at) => tr!(
            "{who} forgot {what} at SENTINEL RESET, {} after the start. {only}",
            "{who} 在开始后 {} 执行 SENTINEL RESET，忘掉了{what}。{only}",
            Dur(at.max(0) as u64).rounded()
        ),
        None => tr!(
            "{who} did not know {what} yet when {master} went down. {only}",
            "{master} 下线时，{who} 还不知道{what}。{only}"
        ),
    }
}
