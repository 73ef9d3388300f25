//! The way out in words, for trouble that has no rehearsed plan.

use super::deployment::Deployment;
use super::known::KnownTrouble;
use super::sentinel::MASTER;
use super::symptom::Symptom;
use super::takeover::lost_master;
use analysis::{Drawback, Obstacle};
use engine::base::tr;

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
            "Writes resume when the server can save again. Its log says why it cannot.",
            "服务器能重新保存数据之后，写入就会恢复。失败的原因见它的日志。"
        ),
        Symptom::TooFewReplicas => tr!(
            "Writes resume when enough replicas are back, or `min-replicas-to-write` is lower.",
            "恢复足够多的从节点，或者调低 `min-replicas-to-write` 之后，写入就会恢复。"
        ),
        Symptom::Loading | Symptom::Paused | Symptom::PendingFailover => return None,
    })
}

/// Returns the cure of the first obstacle. If none is known, says which logs would tell.
fn cure_of_lost_master(deployment: &Deployment, master: usize) -> Option<String> {
    let is_cluster = deployment.is_cluster();
    let Some(obstacle) = lost_master(deployment, master).obstacles().into_iter().next() else {
        let is_overdue =
            deployment.nodes[master].peer_view.is_marked_down && deployment.ask_again.is_none();
        let writers =
            if is_cluster { tr!("replicas", "从节点") } else { tr!("sentinels", "哨兵") };
        return is_overdue.then(|| {
            tr!(
                "The logs of the {writers} say why nobody has taken over: `slotscope ingest LOG...`",
                "为什么没有节点接替，要看{writers}的日志：`slotscope ingest LOG...`"
            )
        });
    };
    Some(match obstacle {
        Obstacle::NoReplica => tr!(
            "Without a replica, the master has to come back with its files.",
            "没有从节点，就只能让主节点带着它的文件恢复运行。"
        ),
        Obstacle::Unfit(Drawback::Down | Drawback::Silent, _) => tr!(
            "A server of that shard has to come back. First copy the files of each, because the \
             master's data replaces that of its replicas.",
            "必须让这个分片的某个服务器恢复运行。请先备份它们各自的文件，\
             因为主节点的数据会取代从节点的数据。"
        ),
        Obstacle::TooFewVotes(_) if is_cluster => tr!(
            "Only masters with slots vote, so most of them must come back. If they cannot, copy the \
             data files. CLUSTER FAILOVER TAKEOVER then promotes a replica without votes.",
            "只有持有槽的主节点才能投票，所以必须让其中的多数恢复运行。如果做不到，请先备份数据文件，\
             再用 CLUSTER FAILOVER TAKEOVER 提升从节点，它不需要投票。"
        ),
        Obstacle::TooFewVotes(_) => tr!(
            "A failover can begin once enough sentinels are back.",
            "足够多的哨兵恢复之后，才能开始故障转移。"
        ),
        Obstacle::Unfit(..) if is_cluster => tr!(
            "CLUSTER FAILOVER FORCE promotes such a replica. That gives up what only its master \
             has, so copy the master's files first.",
            "CLUSTER FAILOVER FORCE 可以提升这样的从节点。只有主节点才有的数据会被放弃，\
             所以请先备份主节点的文件。"
        ),
        Obstacle::Unfit(Drawback::Declining, _) => tr!(
            "With a `replica-priority` above 0, the sentinels promote a replica at their next try.",
            "把 `replica-priority` 设为大于 0，哨兵下次尝试时就会提升从节点。"
        ),
        Obstacle::Unfit(Drawback::TooOld, _) => tr!(
            "Sentinels never promote such a replica. Either the master comes back with its files, \
             or you promote a replica by hand and make every sentinel monitor it.",
            "哨兵不会提升这样的从节点。要么让主节点带着它的文件恢复运行，\
             要么手动提升一个从节点，再让每个哨兵改为监控它。"
        ),
        _ => return None,
    })
}
