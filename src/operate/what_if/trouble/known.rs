//! Trouble that operators know by name, and that no rebuilt deployment has. It rules out a
//! forecast, so each kind comes with Redis's own cure.

use super::deployment::Deployment;
use super::node::ObservedNode;
use super::symptom::Symptom;
use super::table::roughly;
use engine::base::{Dur, tr};
use scenario::Mix;

pub(super) enum KnownTrouble {
    /// Groups of nodes that own slots, and have never heard of each other.
    SeparateClusters,
    /// Servers that replicate each other in a circle.
    Loop(Vec<usize>),
    Pause(usize),
    /// A server that may be paused, but whose version does not report that.
    PresumedPause(usize),
    PendingFailover(usize),
    AtomicMigration(Vec<usize>),
    /// Nodes that redirect by hostname, and announce none.
    NoHostname(Vec<usize>),
    /// Replicas that cannot load the dumps of their masters, even if they are still in sync.
    UnreadableDumps(Mix),
    Chain {
        replica: usize,
        middle: usize,
    },
}

impl KnownTrouble {
    /// Returns the trouble of a deployment, the worst first.
    pub fn all(deployment: &Deployment) -> Vec<KnownTrouble> {
        if deployment.is_divided {
            return vec![KnownTrouble::SeparateClusters];
        }
        let mut all = Vec::new();
        let running = deployment.indices_where(|node| node.is_running() && !node.is_sentinel());
        let mut circle = running.clone();
        circle.retain(|&server| deployment.is_in_a_loop(server));
        if !circle.is_empty() {
            all.push(KnownTrouble::Loop(circle.clone()));
        }
        all.extend(
            running.iter().filter_map(|&server| KnownTrouble::held_writes(deployment, server)),
        );
        let migrating = deployment.indices_where(is_migrating_atomically);
        if !migrating.is_empty() {
            all.push(KnownTrouble::AtomicMigration(migrating));
        }
        let nameless = deployment.indices_where(ObservedNode::lacks_hostname);
        if !nameless.is_empty() {
            all.push(KnownTrouble::NoHostname(nameless));
        }
        let mixes = deployment.mixes().into_iter().filter(|mix| !mix.is_after_failover);
        all.extend(mixes.map(KnownTrouble::UnreadableDumps));
        for &replica in &running {
            let Some(master) = deployment.upstream(replica) else { continue };
            if deployment.is_chained(replica) && !circle.contains(&master) {
                all.push(KnownTrouble::Chain { replica, middle: master });
            }
        }
        all
    }

    /// Returns why a server holds back writes, if it does.
    fn held_writes(deployment: &Deployment, server: usize) -> Option<KnownTrouble> {
        let node = &deployment.nodes[server];
        match Symptom::of(&node.fields) {
            Some(Symptom::Paused) => Some(KnownTrouble::Pause(server)),
            Some(Symptom::PendingFailover) => Some(KnownTrouble::PendingFailover(server)),
            _ => node.faults.may_be_paused.then_some(KnownTrouble::PresumedPause(server)),
        }
    }

    /// Returns a sentence without a full stop.
    pub fn fact(&self, deployment: &Deployment) -> String {
        let name = |node: &usize| deployment.names(&[*node]);
        match self {
            KnownTrouble::SeparateClusters => tr!(
                "these nodes are separate clusters: their tables have no node in common",
                "这些节点分属不同的集群：它们的节点表里没有任何共同的节点"
            ),
            KnownTrouble::Loop(servers) => {
                let names = deployment.names(servers);
                if servers.len() == 1 {
                    tr!("{names} is a replica of itself", "{names} 把自己当成了主节点")
                } else {
                    tr!(
                        "{names} replicate each other, so none of them is a master",
                        "{names} 互相复制，所以它们都不是主节点"
                    )
                }
            }
            KnownTrouble::Pause(server) => {
                let name = name(server);
                match remaining_pause(&deployment.nodes[*server]).map(roughly) {
                    Some(left) => tr!(
                        "{name} has paused writes for another {left}",
                        "{name} 暂停了写入，还要持续 {left}"
                    ),
                    None => tr!("{name} has paused writes", "{name} 暂停了写入"),
                }
            }
            KnownTrouble::PresumedPause(server) => tr!(
                "{} has blocked clients and does not answer the sentinels, as after CLIENT PAUSE",
                "{} 上有被阻塞的客户端，也不回复哨兵，执行 CLIENT PAUSE 之后就会这样",
                name(server)
            ),
            KnownTrouble::PendingFailover(server) => tr!(
                "a FAILOVER command is pending on {}, and holds its writes back",
                "{} 上的 FAILOVER 命令还没有完成，写入因此被挂起",
                name(server)
            ),
            KnownTrouble::AtomicMigration(nodes) => tr!(
                "an atomic slot migration is under way on {}",
                "{} 正在进行原子槽迁移",
                deployment.names(nodes)
            ),
            KnownTrouble::NoHostname(nodes) => tr!(
                "clients cannot follow redirections to {}: `cluster-preferred-endpoint-type` is \
                 `hostname`, but no hostname is announced",
                "客户端无法跟随指向 {} 的重定向：`cluster-preferred-endpoint-type` 是 `hostname`，\
                 却没有公布主机名",
                deployment.names(nodes)
            ),
            KnownTrouble::UnreadableDumps(mix) => mix.fact(),
            KnownTrouble::Chain { replica, middle } => tr!(
                "{} replicates {}, which is a replica itself",
                "{} 复制的 {} 本身也是从节点",
                name(replica),
                name(middle)
            ),
        }
    }

    /// Returns whole sentences.
    pub fn cure(&self, deployment: &Deployment) -> String {
        let name = |node: &usize| deployment.names(&[*node]);
        match self {
            KnownTrouble::SeparateClusters => tr!(
                "Do not join them with CLUSTER MEET: where both own a slot, one would lose its \
                 keys. Only an empty node without slots can join safely.",
                "不要用 CLUSTER MEET 把它们连起来：两边都持有的槽，有一边的键会丢失。\
                 只有没有槽的空节点才能安全加入。"
            ),
            KnownTrouble::Loop(_) if deployment.is_cluster() => tr!(
                "CLUSTER REPLICATE gives each of them a real master, whose data replaces theirs.",
                "用 CLUSTER REPLICATE 为它们各自指定真正的主节点，它们的数据会被主节点的取代。"
            ),
            KnownTrouble::Loop(_) => tr!(
                "After you have copied their data, REPLICAOF NO ONE on one of them ends that. \
                 Sentinels accept only the one that they name.",
                "备份数据之后，在其中一个上执行 REPLICAOF NO ONE 即可。哨兵只认它们指向的那一个。"
            ),
            KnownTrouble::Pause(server) | KnownTrouble::PresumedPause(server) => tr!(
                "CLIENT UNPAUSE on {} ends a pause that CLIENT PAUSE has begun.",
                "如果暂停来自 CLIENT PAUSE，在 {} 上执行 CLIENT UNPAUSE 即可结束。",
                name(server)
            ),
            KnownTrouble::PendingFailover(server) => tr!(
                "FAILOVER ABORT on {} ends the wait.",
                "在 {} 上执行 FAILOVER ABORT 即可结束等待。",
                name(server)
            ),
            KnownTrouble::AtomicMigration(nodes) => {
                let is_valkey = deployment.nodes[nodes[0]].field("valkey_version").is_some();
                let [status, cancel] = if is_valkey {
                    ["CLUSTER GETSLOTMIGRATIONS", "CLUSTER CANCELSLOTMIGRATIONS"]
                } else {
                    ["CLUSTER MIGRATION STATUS ALL", "CLUSTER MIGRATION CANCEL ALL"]
                };
                tr!(
                    "{status} shows the migration, and {cancel} ends it.",
                    "{status} 可以查看迁移，{cancel} 可以取消迁移。"
                )
            }
            KnownTrouble::NoHostname(_) => tr!(
                "Set `cluster-announce-hostname` on each node, or prefer `ip` again.",
                "请在每个节点上设置 `cluster-announce-hostname`，或者改回 `ip`。"
            ),
            KnownTrouble::UnreadableDumps(mix) => tr!(
                "Give {} the master's version.",
                "请把 {} 换成与主节点相同的版本。",
                deployment.names(&mix.readers)
            ),
            KnownTrouble::Chain { replica, .. } => {
                let command =
                    if deployment.is_cluster() { "CLUSTER REPLICATE" } else { "REPLICAOF" };
                tr!(
                    "If {} should be able to take over, point it to a running master with {command}.",
                    "如果希望 {} 能够接替，请用 {command} 让它直接复制运行中的主节点。",
                    name(replica)
                )
            }
        }
    }
}

fn remaining_pause(node: &ObservedNode) -> Option<Dur> {
    let ms = node.number("paused_timeout_milliseconds").filter(|&ms| ms > 0)?;
    Some(Dur::ms(ms.min(u32::MAX.into()) as u64))
}

/// Redis counts its migrations. Valkey only shows the memory of their connections.
fn is_migrating_atomically(node: &ObservedNode) -> bool {
    let signs = [
        "cluster_slot_migration_active_tasks",
        "mem_cluster_slot_import",
        "mem_cluster_slot_export",
    ];
    signs.iter().any(|name| node.number(name) > Some(0))
}
