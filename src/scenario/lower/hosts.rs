//! Converts the tables that define hosts, in the order in which they depend on each other.

use serde_spanned::Spanned;

use super::{Lower, sentinel, span};
use crate::schema;
use engine::base::tr;
use engine::world::net::NetModel;
use engine::world::plan::{Formation, HostModel, Plan};

/// The parts of the plan that no later table refers to.
pub(super) struct Environment {
    pub formation: Formation,
    pub network: NetModel,
    pub host: HostModel,
}

impl Lower {
    /// Creates all nodes and clients.
    pub(super) fn hosts_and_network(&mut self, file: &schema::File) -> Environment {
        let (late, nodes): (Vec<_>, Vec<_>) =
            file.node.iter().cloned().partition(|node| node.get_ref().late);
        let nodes = self.tables_by_node(file, nodes);
        let formation = self.servers_and_sentinels(file, nodes);
        self.note_versions();
        self.note_unsupported_directives();
        let network = self.network(&file.network);
        self.note_lost_names(&network);
        let machine = self.declare_data(&file.data);
        self.clients(&file.client);
        self.late_nodes(&late);
        self.note_similar_places();
        self.reject_twins();
        self.gaps.has_invalid_hosts = !self.problems.is_empty();
        Environment { formation, network, host: HostModel { machine, ..HostModel::default() } }
    }

    /// Creates all nodes but the late ones, and returns how the deployment is formed.
    pub(super) fn servers_and_sentinels(
        &mut self,
        file: &schema::File,
        overrides: Vec<Spanned<schema::Node>>,
    ) -> Formation {
        let formation = match &file.sentinel {
            Some(table) => {
                let (of_sentinels, of_servers): (Vec<_>, Vec<_>) =
                    overrides.into_iter().partition(sentinel::is_sentinel);
                let formation = self.servers(file, &of_servers);
                self.sentinels(table, &of_sentinels, formation)
            }
            None => self.servers(file, &overrides),
        };
        self.spread(file);
        self.protect_servers_with_files();
        formation
    }

    fn servers(&mut self, file: &schema::File, overrides: &[Spanned<schema::Node>]) -> Formation {
        match (&file.cluster, &file.replication) {
            (Some(_), Some(replication)) => {
                let help = tr!(
                    "a deployment is either a cluster or a master with replicas: remove one",
                    "一个部署要么是集群，要么是主从复制，请删除其中一个"
                );
                self.report(
                    replication.span(),
                    tr!(
                        "the scenario has both [cluster] and [replication]",
                        "场景中同时有 [cluster] 和 [replication]"
                    ),
                    help,
                );
                Formation::None
            }
            (None, Some(replication)) => self.replication(replication.get_ref(), overrides),
            (Some(cluster), None) => {
                self.deployment(cluster.get_ref(), overrides, span(&file.spread))
            }
            (None, None) => {
                self.report_missing(
                    0..0,
                    tr!(
                        "the scenario has no [cluster] or [replication] table",
                        "场景中没有 [cluster] 或 [replication] 表"
                    ),
                    tr!(
                        "add one, or let `slotscope new` write a whole scenario",
                        "请添加其中一个，或用 `slotscope new` 生成完整的场景"
                    ),
                );
                self.deployment(&schema::Cluster::default(), overrides, None)
            }
        }
    }

    pub(super) fn note_random_pairs(&mut self, plan: &Plan) {
        if plan.has_random_pairs() {
            let masters = self.layout.iter().filter(|node| node.master.is_none()).count();
            self.notes.push(tr!(
                "which master a replica follows depends on the seed. With form = \"nodes.conf\" in \
                 [cluster], {} always follows {}",
                "从节点跟随哪个主节点取决于种子。在 [cluster] 中设置 `form = \"nodes.conf\"` 后，\
                 {} 总是跟随 {}",
                plan.nodes[masters].name,
                plan.nodes[0].name
            ));
        }
    }
}
