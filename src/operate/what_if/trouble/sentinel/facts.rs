//! The sentences for what is found about some sentinels or their servers.

use crate::base::tr;
use crate::operate::what_if::trouble::deployment::Deployment;

#[derive(Clone, Copy)]
pub(super) enum GroupFact {
    FailoverUnderWay,
    SharedId,
    NotMonitoring,
    RejectedByServers,
    RejectingSentinels,
    DenyingHello,
    MissingProcesses,
    Tilt,
    DifferentMasters,
    SecondMaster,
    MonitoredReplica,
    /// The server replicates this one, which is not the master.
    Follows(usize),
}

/// Adds a fact about these processes, if there are any.
pub(super) fn add_fact(deployment: &mut Deployment, fact: GroupFact, processes: &[usize]) {
    if !processes.is_empty() {
        deployment.findings.facts.push(fact.describe(deployment, &deployment.names(processes)));
    }
}

impl GroupFact {
    fn describe(self, deployment: &Deployment, names: &str) -> String {
        match self {
            GroupFact::FailoverUnderWay => {
                tr!("a failover to {names} is under way", "正在向 {names} 进行故障转移")
            }
            GroupFact::SharedId => tr!(
                "{names} have the same `myid`, as if sentinel.conf had been copied, so they do not know \
                 each other. Remove that line, and restart them one after the other",
                "{names} 的 `myid` 相同（复制 sentinel.conf 就会这样），所以互不认识。\
                 请删掉这一行，再逐个重启它们"
            ),
            GroupFact::NotMonitoring => tr!(
                "the master is not monitored by {names}, as after SENTINEL REMOVE",
                "{names} 没有监控这个主节点，执行 SENTINEL REMOVE 之后就会这样"
            ),
            GroupFact::RejectedByServers => tr!(
                "the servers reply to {names} with an error, as with a wrong auth-pass or in \
                 protected mode",
                "服务器对 {names} 回复的是错误，auth-pass 不对或开启了保护模式时就会这样"
            ),
            GroupFact::RejectingSentinels => tr!(
                "the sentinels get an error from {names}, as with a wrong auth-pass or in protected mode",
                "哨兵从 {names} 收到的是错误回复，auth-pass 不对或开启了保护模式时就会这样"
            ),
            GroupFact::DenyingHello => tr!(
                "{names} stay `disconnected` despite replies to PING, as when an ACL denies the \
                 channel __sentinel__:hello. Sentinels do not promote such a replica",
                "{names} 能回复 PING，却一直是 `disconnected`，ACL 禁止 __sentinel__:hello 频道时就会\
                 这样。哨兵不会提升这样的从节点"
            ),
            GroupFact::MissingProcesses => {
                tr!("not all processes are known to {names}", "{names} 不认识全部进程")
            }
            GroupFact::DifferentMasters => tr!(
                "the sentinels name different masters: {names}",
                "各哨兵指向不同的主节点：{names}"
            ),
            GroupFact::SecondMaster => tr!(
                "{names} runs as a master, but the sentinels name another one",
                "{names} 以主节点身份运行，哨兵认定的却是另一个"
            ),
            GroupFact::MonitoredReplica => tr!(
                "the monitored master {names} runs as a replica. Its INFO names its own master",
                "被监控的主节点 {names} 实际是从节点，它的 INFO 里有真正的主节点"
            ),
            GroupFact::Follows(master) => {
                let master = deployment.names(&[master]);
                tr!("{names} follows {master}", "{names} 跟随 {master}")
            }
            GroupFact::Tilt => tr!(
                "TILT mode keeps {names} from acting",
                "{names} 处于 TILT 模式，不会采取任何行动"
            ),
        }
    }
}
