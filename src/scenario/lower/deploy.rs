//! Converts `[cluster]`, and creates the nodes of a cluster or of a master with replicas.

use std::{ops::Range, sync::Arc};

use serde_spanned::Spanned;

use super::conf::NodeConfig;
use super::errors::too_many;
use super::layout::role_key;
use super::{Lower, MAX_NODES, first_given, span};
use crate::schema::{self, Form, StartWord};
use engine::base::{Address, Dur, Localized, localized, tr};
use engine::world::plan::{Formation, NodeSpec, Place, Start};
use engine::world::probe::even_layout;
use support::counted;

/// Unless they start together, nodes start at random times within this window.
pub(super) const START_WINDOW: Dur = Dur::secs(1);
pub const DEFAULT_PORT: u16 = 7000;
const DEFAULT_MASTERS: usize = 3;

pub(super) const NODES: Localized = localized("nodes", "节点");

/// Returns the message for a `conf-files` list of the wrong length.
pub(super) fn file_count_mismatch(files: usize, nodes: usize) -> String {
    tr!(
        "`conf-files` has {} for {}",
        "`conf-files` 中有 {}，但共有 {}",
        counted(files, "file", "个文件"),
        counted(nodes, "node", "个节点")
    )
}

impl Lower {
    /// Creates the nodes and returns the method used to form the cluster. `spread` is the place of
    /// that table, whose rule needs to know the shards in advance.
    pub(super) fn deployment(
        &mut self,
        cluster: &schema::Cluster,
        overrides: &[Spanned<schema::Node>],
        spread: Option<Range<usize>>,
    ) -> Formation {
        let replicas = self.replicas_per_master(cluster);
        // The first key that asks for a custom layout.
        let custom = first_given([("nodes", span(&cluster.nodes))])
            .or(overrides.iter().find_map(|node| role_key(node.get_ref())));
        let form = self.form(cluster, custom.clone().or(spread.map(|place| ("[spread]", place))));
        let confs = self.conf_files(cluster);
        // With `base-port`, nodes share files, so the number of files says nothing.
        let own_files =
            if cluster.base_port.is_some() { None } else { confs.as_ref().map(Vec::len) };
        let masters = self.master_count(cluster, own_files.map(|files| files / (replicas + 1)));
        let total = masters * (replicas + 1);
        self.check_node_count(cluster, total, own_files);
        self.check_master_count(cluster, form, masters);
        if form != Form::None {
            self.layout = even_layout(masters as u32, total.min(MAX_NODES) as u32);
        }
        self.make_nodes(cluster, confs, total.min(MAX_NODES));
        self.apply_overrides(overrides);
        self.check_nodes(cluster);
        if let Some((_, place)) = custom {
            self.custom_layout(overrides, place);
            return Formation::Seats(self.layout.clone());
        }
        match form {
            Form::RedisCli => Formation::RedisCli { replicas: replicas as u32 },
            Form::NodesConf | Form::Settled => Formation::NodesConf { masters: masters as u32 },
            Form::None => Formation::None,
        }
    }

    fn replicas_per_master(&mut self, cluster: &schema::Cluster) -> usize {
        let most = MAX_NODES as i64 - 1;
        let replicas = self.number(&cluster.replicas_per_master, 0..=most, "replicas-per-master");
        let has_default_replica = cluster.replicas_per_master.is_none() && cluster.nodes.is_none();
        replicas.unwrap_or(i64::from(has_default_replica)) as usize
    }

    /// `own_files` is the number of configuration files, if each node must have one.
    fn check_node_count(
        &mut self,
        cluster: &schema::Cluster,
        total: usize,
        own_files: Option<usize>,
    ) {
        if total > MAX_NODES {
            let help = tr!(
                "`masters` and `replicas-per-master` give {total} nodes",
                "按 `masters` 和 `replicas-per-master` 计算，共有 {total} 个节点"
            );
            self.report(place_of_masters(cluster), too_many(NODES, MAX_NODES), help);
        }
        if let (Some(files @ 1..), Some(list)) = (own_files, &cluster.conf_files)
            && files != total
        {
            let help = tr!(
                "list one file per node, or change `masters` or `replicas-per-master`. With \
                 `base-port`, nodes can share files",
                "请为每个节点列出一个文件，或修改 `masters`、`replicas-per-master`。\
                 设置了 `base-port` 时，节点可以共用文件"
            );
            self.report(list.span(), file_count_mismatch(files, total), help);
        }
    }

    fn check_master_count(&mut self, cluster: &schema::Cluster, form: Form, masters: usize) {
        if form == Form::RedisCli && masters < 3 {
            let help = tr!(
                "for a smaller cluster, add `form = \"nodes.conf\"`",
                "要建立更小的集群，请加上 `form = \"nodes.conf\"`"
            );
            self.report(
                place_of_masters(cluster),
                tr!(
                    "redis-cli needs at least 3 masters to create a cluster, not {masters}",
                    "redis-cli 创建集群至少需要 3 个主节点，这里只有 {masters} 个"
                ),
                help,
            );
        }
    }

    /// `implied` is the number that follows from the configuration files.
    fn master_count(&mut self, cluster: &schema::Cluster, implied: Option<usize>) -> usize {
        let given = if cluster.nodes.is_some() {
            self.number(&cluster.nodes, 1..=MAX_NODES as i64, "nodes")
        } else if cluster.masters.is_some() {
            self.number(&cluster.masters, 1..=MAX_NODES as i64, "masters")
        } else {
            return implied.unwrap_or(DEFAULT_MASTERS);
        };
        given.map_or(DEFAULT_MASTERS, |count| count as usize)
    }

    /// Returns how the cluster is formed. `custom` is a key that asks for a custom layout.
    fn form(&mut self, cluster: &schema::Cluster, custom: Option<(&str, Range<usize>)>) -> Form {
        let Some((key, place)) = custom else { return cluster.form.unwrap_or(Form::RedisCli) };
        for (other, value) in
            [("masters", &cluster.masters), ("replicas-per-master", &cluster.replicas_per_master)]
        {
            if cluster.nodes.is_some() && value.is_some() {
                self.report_conflict(place.clone(), "nodes", other);
            }
        }
        if cluster.form.is_some_and(|form| !matches!(form, Form::NodesConf | Form::Settled)) {
            self.report(
                place,
                tr!(
                    "`{key}` needs `form = \"nodes.conf\"` or `form = \"settled\"`",
                    "`{key}` 需要 `form = \"nodes.conf\"` 或 `form = \"settled\"`"
                ),
                tr!("change or remove `form` in [cluster]", "请修改或删除 [cluster] 中的 `form`"),
            );
        }
        Form::NodesConf
    }

    /// Creates the nodes `n1`, `n2` and so on. `confs` has the files of `conf-files`, with `None`
    /// for each one that has errors.
    pub(super) fn make_nodes(
        &mut self,
        cluster: &schema::Cluster,
        confs: Option<Vec<Option<NodeConfig>>>,
        total: usize,
    ) {
        let base_port = self.base_port(cluster, total, confs.is_some());
        let ips = self.ips(cluster.ips.as_ref(), total);
        let rules = self.server_rules(&Arc::default(), cluster.version.as_ref(), &cluster.rules);
        self.rules = rules.clone();
        self.record_versioned_directives(&cluster.config, None);
        let together = matches!(cluster.start, Some(StartWord::Together));
        for i in 0..total {
            let name = format!("n{}", i + 1);
            let mut config = match &confs {
                Some(files) => self.config_from_file(&name, in_turn(files, i).flatten()),
                None => self.config_without_file(),
            };
            if let Some(base) = base_port {
                config.conf.port = (base + i as i64).clamp(0, u16::MAX.into()) as u16;
            }
            // All nodes share these settings, so their errors are reported only once.
            if i == 0 {
                self.apply_settings(&mut config, &cluster.config);
            } else {
                self.reapply_settings(&mut config, &cluster.config);
            }
            self.nodes.push(NodeSpec {
                ip: ips.get(i).copied().unwrap_or(Address::LOCALHOST),
                place: place_of_node(cluster, i),
                start: if together { Start::At(Dur::ZERO) } else { Start::Random(START_WINDOW) },
                access: config.access,
                rules: rules.clone(),
                ..NodeSpec::new(name, config.conf)
            });
        }
    }

    /// A node whose file has errors gets the defaults, and is left out of later checks.
    fn config_from_file(&mut self, node: &str, file: Option<NodeConfig>) -> NodeConfig {
        if file.is_none() {
            self.gaps.unreadable_nodes.push(node.into());
        }
        file.unwrap_or_default()
    }

    fn config_without_file(&self) -> NodeConfig {
        let mut config = NodeConfig::default();
        config.conf.cluster_enabled = !self.is_standalone;
        config
    }
}

fn place_of_masters(cluster: &schema::Cluster) -> Range<usize> {
    span(&cluster.masters).unwrap_or(0..0)
}

/// Returns the entry for the node with this index, when nodes take the entries in turn.
pub(super) fn in_turn<T: Clone>(list: &[T], index: usize) -> Option<T> {
    list.get(index % list.len().max(1)).cloned()
}

fn place_of_node(cluster: &schema::Cluster, index: usize) -> Place {
    Place {
        host: in_turn(&cluster.hosts, index),
        rack: in_turn(&cluster.racks, index),
        zone: in_turn(&cluster.zones, index),
    }
}
