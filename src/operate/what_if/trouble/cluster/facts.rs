//! The sentences for what is found about a cluster.

use crate::base::tr;
use crate::operate::what_if::trouble::deployment::Deployment;
use crate::redis_output::NodeLine;
use crate::support::report::counted;

/// A fact that may apply to several nodes at once.
#[derive(Clone, Copy)]
pub(super) enum NodeFact {
    Leftover,
    ReachesNobody,
    KnownByOldAddress,
    CameBackAsNew,
    LostAddress,
    FollowedUnlistedMaster,
    ListedWithoutMaster,
    KeysInOtherDatabases,
    BrokenMigration,
}

pub(super) enum ClusterFact<'a> {
    NeverCreated,
    MetWithoutSlots,
    OnlyOneNode,
    OwnersDisputed,
    UnfinishedHandshake { host: &'a str, port: u16 },
    UnusualBusPort(&'a NodeLine),
    StaleTable { master: usize, failed: usize, slots: u32 },
    MissedFailover { promoted: usize },
    DataGone { master: usize, replicas: Vec<usize> },
    InterruptedMigration { replica: usize, slots: u16 },
    UnservedKeys { node: usize, count: u64 },
}

/// What the evidence leaves open about slots that no table has.
pub(super) enum Caveat {
    UnlistedOwner,
    IncompleteText,
}

/// A sign of nodes whose addresses are not known.
pub(super) enum UnlistedSign {
    AddressTaken(Vec<usize>),
    MayHaveMoved { moved: Vec<usize>, silent: Vec<usize> },
    MoreReplicas { master: usize, connected: usize, listed: usize },
}

impl NodeFact {
    /// Adds the fact about these nodes, if there are any.
    pub fn add_to(self, deployment: &mut Deployment, nodes: &[usize]) {
        if !nodes.is_empty() {
            deployment.findings.facts.push(self.describe(&deployment.names(nodes)));
        }
    }

    fn describe(self, names: &str) -> String {
        match self {
            NodeFact::Leftover => tr!(
                "the tables still list {names}, but no node has such an id. That breaks some \
                 clients, and CLUSTER FORGET removes it",
                "节点表里还留着 {names}，但已经没有节点使用这样的 ID。\
                 这会让一些客户端出错，可以用 CLUSTER FORGET 删除"
            ),
            NodeFact::ReachesNobody => {
                tr!("{names} reaches no other node", "{names} 连不上任何其他节点")
            }
            NodeFact::KnownByOldAddress => tr!(
                "the other nodes have an old address of {names}",
                "其他节点记录的是 {names} 的旧地址"
            ),
            NodeFact::CameBackAsNew => tr!(
                "{names} came back as a new node, without data",
                "{names} 以新节点的身份回来了，没有数据"
            ),
            NodeFact::LostAddress => tr!(
                "the master {names} has no address (`noaddr`): a node with another id answered \
                 there, as after the loss of nodes.conf",
                "主节点 {names} 没有地址（`noaddr`）：在原地址上回复的是另一个 ID 的节点，\
                 比如 nodes.conf 丢失之后"
            ),
            NodeFact::FollowedUnlistedMaster => tr!(
                "{names} followed a master that is not listed, and may have the only copy of its data",
                "{names} 跟随的主节点不在节点表中，它们可能存有唯一的一份数据"
            ),
            NodeFact::ListedWithoutMaster => tr!(
                "a table has no master for {names}, as after CLUSTER FORGET",
                "有的节点表里没有 {names} 的主节点，执行 CLUSTER FORGET 之后就会这样"
            ),
            NodeFact::KeysInOtherDatabases => tr!(
                "the keys of {names} outside database 0 may be in these slots too",
                "{names} 在 0 号以外的数据库里也有键，它们可能同样位于这些槽中"
            ),
            NodeFact::BrokenMigration => tr!(
                "new keys of an open slot on {names} are sent to a node that does not take them",
                "{names} 把迁移中的槽的新键转给了不接收它们的节点"
            ),
        }
    }
}

impl ClusterFact<'_> {
    pub fn add_to(self, deployment: &mut Deployment) {
        deployment.findings.facts.push(self.describe(deployment));
    }

    fn describe(self, deployment: &Deployment) -> String {
        match self {
            ClusterFact::NeverCreated => tr!(
                "no slot is assigned: `redis-cli --cluster create` makes a cluster of three \
                 or more nodes",
                "没有分配任何槽：用 `redis-cli --cluster create` 可以把三个或更多节点组成集群"
            ),
            ClusterFact::MetWithoutSlots => tr!(
                "no slot is assigned, but the nodes know each other, so `redis-cli --cluster \
                 create` would refuse them. Use CLUSTER ADDSLOTSRANGE and CLUSTER REPLICATE",
                "没有分配任何槽，但各节点已经互相认识，所以 `redis-cli --cluster create` 会拒绝它们。\
                 请使用 CLUSTER ADDSLOTSRANGE 和 CLUSTER REPLICATE"
            ),
            ClusterFact::OnlyOneNode => tr!("no other node is listed", "没有列出其他节点"),
            ClusterFact::OwnersDisputed => {
                tr!("the nodes disagree about the owners of slots", "各节点对槽的归属看法不一致")
            }
            ClusterFact::UnfinishedHandshake { host, port } => tr!(
                "the handshake with {host} on bus port {port} has not finished",
                "与 {host} 在总线端口 {port} 上的握手还没有完成"
            ),
            ClusterFact::UnusualBusPort(NodeLine { ip, port, cport, .. }) => tr!(
                "{ip}:{port} has the unusual bus port {cport}",
                "{ip}:{port} 的总线端口是 {cport}，与通常的不同"
            ),
            ClusterFact::StaleTable { master, failed, slots } => {
                let master = deployment.names(&[master]);
                let failed = deployment.names(&[failed]);
                let slots = counted(slots, "slot", "个槽");
                tr!(
                    "the table of {master} still gives {slots} to the failed node {failed}",
                    "{master} 的节点表仍把 {slots}分给已故障的 {failed}"
                )
            }
            ClusterFact::MissedFailover { promoted } => {
                let new = deployment.names(&[promoted]);
                let old = deployment.names(deployment.nodes[promoted].master.as_slice());
                tr!(
                    "{old} claims slots that {new} has with a higher epoch",
                    "{old} 声称拥有的槽，{new} 也以更高的纪元持有"
                )
            }
            ClusterFact::DataGone { master, replicas } => {
                let master = deployment.names(&[master]);
                let replicas = deployment.names(&replicas);
                tr!(
                    "{master} came back empty, and there are no keys on {replicas} either, so the data \
                 of this shard is gone. It takes a backup to restore it",
                    "{master} 重启后没有数据，{replicas} 上也没有任何键，所以这个分片的数据已经丢失，\
                 只能从备份恢复"
                )
            }
            ClusterFact::InterruptedMigration { replica, slots } => {
                let name = deployment.names(&[replica]);
                let slots = counted(slots, "slot", "个槽");
                tr!(
                    "{name} has keys in {slots} of another shard, so a migration was interrupted",
                    "{name} 上有其他分片的 {slots}里的键，说明有迁移被中断了"
                )
            }
            ClusterFact::UnservedKeys { node, count } => {
                let name = deployment.names(&[node]);
                let keys = counted(count, "key", "个键");
                tr!(
                    "{name} has {keys} in slots that it does not serve",
                    "{name} 上有 {keys}位于它不负责的槽中"
                )
            }
        }
    }
}

impl Caveat {
    pub fn add_to(self, deployment: &mut Deployment) {
        deployment.findings.caveats.push(match self {
            Caveat::UnlistedOwner => tr!(
                "a master that is not listed may have had these slots, and their keys",
                "这些槽和其中的键，可能原本属于一个没有列出的主节点"
            ),
            Caveat::IncompleteText => {
                tr!("the text may lack lines of the reply", "文本可能缺少回复中的某些行")
            }
        });
    }
}

impl UnlistedSign {
    pub fn add_to(self, deployment: &mut Deployment) {
        deployment.findings.signs_of_others.push(self.describe(deployment));
    }

    fn describe(self, deployment: &Deployment) -> String {
        match self {
            UnlistedSign::AddressTaken(nodes) => {
                let names = deployment.names(&nodes);
                tr!(
                    "another node answers at the address of {names}, which has lost its nodes.conf or has \
                 moved. If it came back empty, its replicas may have copied that",
                    "{names} 的地址上是另一个节点在应答：它要么丢了 nodes.conf，要么换了地址。\
                 如果它是以空数据重启的，从节点可能已经照搬了空数据"
                )
            }
            UnlistedSign::MayHaveMoved { moved, silent } => {
                let moved = deployment.names(&moved);
                let silent = deployment.names(&silent);
                tr!(
                    "the address of {moved} has changed, so {silent} may run at new addresses too",
                    "{moved} 的地址变了，所以 {silent} 也可能在新的地址上运行"
                )
            }
            UnlistedSign::MoreReplicas { master, connected, listed } => {
                let name = deployment.names(&[master]);
                tr!(
                    "{connected} replicas are connected to {name}, but the tables list only {listed}",
                    "有 {connected} 个从节点连着 {name}，节点表里却只有 {listed} 个"
                )
            }
        }
    }
}
