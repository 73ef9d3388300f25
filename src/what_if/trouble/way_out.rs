//! The way out in words, for trouble that has no rehearsed plan.

use super::deployment::Deployment;
use super::known::KnownTrouble;
use super::sentinel::MASTER;
use super::symptom::Symptom;
use super::takeover::{Stage, TakeoverBlocker};
use crate::base::tr;

/// Returns whole sentences. It is empty if the replies show no cause that has a cure.
pub(super) fn all(deployment: &Deployment, known: &[KnownTrouble]) -> Vec<String> {
    let mut cures = Vec::from_iter(known.iter().map(|trouble| trouble.cure(deployment)));
    if deployment.is_witness_alone() {
        cures.push(tr!(
            "If the others run, this node is cut off, or their addresses have changed, as after a \
             restart of all pods. CLUSTER MEET gives it the new ones.",
            "如果其他节点没有停止，那么要么这个节点被隔离了，要么它们的地址变了，\
             比如所有 pod 都重启过。用 CLUSTER MEET 可以告诉它新的地址。"
        ));
        return cures;
    }
    if let Some(server) = unnamed_master(deployment) {
        cures.push(tr!(
            "A failover or the return of the old master would overwrite {server}. To keep its \
             data, copy it, and make every sentinel monitor it in place of the old master.",
            "故障转移或旧主节点的恢复都会覆盖 {server}。要保留它的数据，请先备份，\
             再让每个哨兵改为监控它。"
        ));
        return cures;
    }
    for master in deployment.masters() {
        let node = &deployment.nodes[master];
        let cure = if node.is_running() {
            Symptom::of(&node.fields).and_then(cure_of_symptom)
        } else {
            cure_of_lost_master(deployment, master)
        };
        if let Some(cure) = cure.filter(|cure| !cures.contains(cure)) {
            cures.push(cure);
        }
    }
    cures
}

/// Returns the name of a master under sentinels which none of them names.
fn unnamed_master(deployment: &Deployment) -> Option<String> {
    if deployment.is_cluster() {
        return None;
    }
    let servers = deployment
        .indices_where(|node| node.is_running() && node.is_master() && node.claims.is_empty());
    let is_head_lost = !deployment.nodes[MASTER].is_running();
    (is_head_lost && !servers.is_empty()).then(|| deployment.names(&servers))
}

pub(super) fn cure_of_symptom(symptom: Symptom) -> Option<String> {
    Some(match symptom {
        Symptom::OutOfMemory => tr!(
            "Writes resume when you raise `maxmemory`, or delete keys.",
            "调高 `maxmemory` 或删除一些键之后，写入就会恢复。"
        ),
        Symptom::DiskError => tr!(
            "Check that `dir` exists, is writable and has free space. Until a dump succeeds, \
             `stop-writes-on-bgsave-error no` allows writes, unless the append-only file fails.",
            "请确认 `dir` 存在、可写并且有剩余空间。转储成功之前，\
             可以用 `stop-writes-on-bgsave-error no` 放开写入，但它对 AOF 写入失败无效。"
        ),
        Symptom::TooFewReplicas => tr!(
            "Writes resume when enough replicas are back, or `min-replicas-to-write` is lower.",
            "恢复足够多的从节点，或者调低 `min-replicas-to-write` 之后，写入就会恢复。"
        ),
        Symptom::Loading | Symptom::Paused | Symptom::PendingFailover => return None,
    })
}

fn cure_of_lost_master(deployment: &Deployment, master: usize) -> Option<String> {
    let is_cluster = deployment.is_cluster();
    let stage = Stage::of(deployment, master);
    let blocker = TakeoverBlocker::of(deployment, master);
    let has_voters = !matches!(blocker, TakeoverBlocker::NoMajority(..));
    if stage == Some(Stage::LongSuspected) && has_voters {
        return Some(cure_of_stage(deployment, Stage::LongSuspected));
    }
    Some(match blocker {
        TakeoverBlocker::NoReplica => tr!(
            "Without a replica, the master has to come back with its files.",
            "没有从节点，就只能让主节点带着它的文件恢复运行。"
        ),
        TakeoverBlocker::ReplicasDown => tr!(
            "A server of that shard has to come back. First copy the files of each, because the \
             master's data replaces that of its replicas.",
            "必须让这个分片的某个服务器恢复运行。请先备份它们各自的文件，\
             因为主节点的数据会取代从节点的数据。"
        ),
        TakeoverBlocker::NoMajority(..) if is_cluster => tr!(
            "Only masters with slots vote, so most of them must come back. If they cannot, copy the \
             data files. CLUSTER FAILOVER TAKEOVER then promotes a replica without votes.",
            "只有持有槽的主节点才能投票，所以必须让其中的多数恢复运行。如果做不到，请先备份数据文件，\
             再用 CLUSTER FAILOVER TAKEOVER 提升从节点，它不需要投票。"
        ),
        TakeoverBlocker::NoMajority(..) => tr!(
            "A failover can begin once enough sentinels are back.",
            "足够多的哨兵恢复之后，才能开始故障转移。"
        ),
        TakeoverBlocker::Declining | TakeoverBlocker::TooOld if is_cluster => tr!(
            "CLUSTER FAILOVER FORCE promotes such a replica. That gives up what only its master \
             has, so copy the master's files first.",
            "CLUSTER FAILOVER FORCE 可以提升这样的从节点。只有主节点才有的数据会被放弃，\
             所以请先备份主节点的文件。"
        ),
        TakeoverBlocker::Declining => tr!(
            "With a `replica-priority` above 0, the sentinels promote a replica at their next try.",
            "把 `replica-priority` 设为大于 0，哨兵下次尝试时就会提升从节点。"
        ),
        TakeoverBlocker::TooOld => tr!(
            "Sentinels never promote such a replica. Either the master comes back with its files, \
             or you promote a replica by hand and make every sentinel monitor it.",
            "哨兵不会提升这样的从节点。要么让主节点带着它的文件恢复运行，\
             要么手动提升一个从节点，再让每个哨兵改为监控它。"
        ),
        TakeoverBlocker::ConfigMissing => return None,
        TakeoverBlocker::Unknown => cure_of_stage(deployment, stage?),
    })
}

fn cure_of_stage(deployment: &Deployment, stage: Stage) -> String {
    let is_cluster = deployment.is_cluster();
    match stage {
        Stage::JustSuspected => tr!(
            "If the others miss it too, a failover begins within seconds.",
            "如果其他节点也联系不上它，几秒内就会开始故障转移。"
        ),
        Stage::JustAgreed => {
            tr!("A failover is probably seconds away.", "故障转移多半会在几秒内完成。")
        }
        Stage::LongSuspected if is_cluster => tr!(
            "The others probably reach it, or they would have agreed by now. Check the link and \
             the bus port, usually the port plus 10000.",
            "其他节点多半能连上它，否则早该达成一致了。请检查这条链路和总线端口，\
             后者通常是服务端口加 10000。"
        ),
        Stage::LongSuspected => tr!(
            "Either the other sentinels reach it, or this one cannot ask them. Check its links and \
             passwords.",
            "要么其他哨兵能连上它，要么这个哨兵问不到它们。请检查它的网络和密码。"
        ),
        Stage::LongAgreed if is_cluster => tr!(
            "Usually the replica's data is too old, or it gets no votes. Its log says which. In the \
             first case, it takes CLUSTER FAILOVER FORCE.",
            "常见原因是从节点的数据太旧，或者它得不到选票，它的日志会说明是哪一种。\
             如果是前者，需要执行 CLUSTER FAILOVER FORCE。"
        ),
        Stage::LongAgreed => tr!(
            "Usually no sentinel is elected, no replica is eligible, or the promotion is refused. \
             The `-failover-abort` lines in the sentinels' logs say which.",
            "常见原因是选不出领头的哨兵、没有合格的从节点，或者提升被拒绝。\
             哨兵日志里的 `-failover-abort` 会说明是哪一种。"
        ),
    }
}
