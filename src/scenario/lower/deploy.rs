//! Creates the nodes of a deployment with their addresses and places, and checks their ports.

use std::net::IpAddr;
use std::{collections::BTreeMap, ops::Range, sync::Arc};

use serde_spanned::Spanned;

use super::super::schema::{self, Form, StartWord, Words};
use super::conf::NodeConfig;
use super::errors::too_many;
use super::layout::role_key;
use super::{Lower, MAX_NODES, span};
use crate::base::{Address, Dur, Localized, localized, tr};
use crate::redis::Addr;
use crate::redis::access::is_loopback_only;
use crate::report::counted;
use crate::world::plan::{Formation, NodeSpec, Place, Start};
use crate::world::probe::even_layout;

/// Unless they start together, nodes start at random times within this window.
pub(super) const START_WINDOW: Dur = Dur::secs(1);
pub(super) const DEFAULT_PORT: u16 = 7000;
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
    /// Creates the nodes and returns the method used to form the cluster.
    pub(super) fn deployment(
        &mut self,
        cluster: &schema::Cluster,
        overrides: &[Spanned<schema::Node>],
    ) -> Formation {
        let replicas = self.replicas_per_master(cluster);
        let custom = span(&cluster.nodes).map(|place| ("nodes", place));
        let custom = custom.or(overrides.iter().find_map(|node| role_key(node.get_ref())));
        let form = self.form(cluster, custom.clone());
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
                ip: ips.get(i).copied().unwrap_or(Address::LOCALHOST).into(),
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

    /// Returns the first of `total` ports in a row, or `None` if the nodes' files set the ports.
    fn base_port(
        &mut self,
        cluster: &schema::Cluster,
        total: usize,
        has_files: bool,
    ) -> Option<i64> {
        if has_files && cluster.base_port.is_none() {
            return None;
        }
        let base =
            self.number(&cluster.base_port, 1..=65_535, "base-port").unwrap_or(DEFAULT_PORT.into());
        if base + total as i64 > 65_536 {
            let place = cluster.base_port.as_ref().map_or(0..0, Spanned::span);
            let message = tr!(
                "{total} nodes need ports beyond 65535 if the first is {base}",
                "从端口 {base} 开始排 {total} 个节点，会超过 65535"
            );
            self.report(place, message, tr!("lower `base-port`", "请调低 `base-port`"));
        }
        Some(base)
    }

    /// Returns an address for each node, given a single address, a pattern such as `127.0.1.N`, or
    /// a list.
    pub(super) fn ips(&mut self, ips: Option<&Spanned<Words>>, total: usize) -> Vec<Address> {
        let Some(ips) = ips else { return vec![Address::LOCALHOST; total] };
        let Words(list) = ips.get_ref();
        if let [one] = list.as_slice() {
            return self.expand_ip(one, total).unwrap_or_default();
        }
        if list.len() != total {
            let message = tr!(
                "`ips` has {} for {}",
                "`ips` 中有 {}，但共有 {}",
                counted(list.len(), "address", "个地址"),
                counted(total, "node", "个节点")
            );
            self.report(
                ips.span(),
                message,
                tr!(
                    "give one address for all nodes, one per node, or a pattern such as \
                     \"10.0.0.N\"",
                    "可以写一个共用的地址、每个节点一个地址，或 \"10.0.0.N\" 这样的模式"
                ),
            );
        }
        list.iter().filter_map(|ip| self.ip(ip)).collect()
    }

    /// Expands a pattern to `total` addresses, or repeats a single address.
    fn expand_ip(&mut self, word: &Spanned<String>, total: usize) -> Option<Vec<Address>> {
        /// IPv4 patterns use only .1 to .250 of each /24, which avoids .0 and .255.
        const HOSTS_PER_SUBNET: usize = 250;
        const SUBNET_SIZE: usize = 256;

        let text = word.get_ref();
        let Some(prefix) = text.strip_suffix('N').filter(|p| p.ends_with(['.', ':'])) else {
            return Some(vec![self.ip(word)?; total]);
        };
        let base = self.ip(&Spanned::new(word.span(), format!("{prefix}0")))?;
        let is_ipv6 = text.contains(':');
        let offset = |i: usize| {
            if is_ipv6 { i } else { SUBNET_SIZE * (i / HOSTS_PER_SUBNET) + i % HOSTS_PER_SUBNET }
        };
        Some((0..total).map(|i| base.after(offset(i) as u32 + 1)).collect())
    }

    pub(super) fn ip(&mut self, text: &Spanned<String>) -> Option<Address> {
        let help = tr!(
            "write an address such as \"10.0.0.1\" or \"fd00::1\"; in `ips`, \"10.0.0.N\" gives \
             each node its own",
            "请写成 \"10.0.0.1\" 或 \"fd00::1\" 这样；在 `ips` 中写 \"10.0.0.N\"，\
             每个节点会各得一个地址"
        );
        let word = text.get_ref();
        Address::parse_ip(word).or_else(|| {
            self.reject(
                text.span(),
                tr!("`{word}` is not an IP address", "`{word}` 不是 IP 地址"),
                help,
            )
        })
    }

    /// Returns false if the node's configuration file has errors.
    pub(super) fn has_valid_conf(&self, node: &NodeSpec) -> bool {
        !self.gaps.unreadable_nodes.contains(&node.name)
    }

    /// Checks that ports are unique and that each node could start with its configuration. Call
    /// this only after all nodes are fully configured.
    pub(super) fn check_nodes(&mut self, cluster: &schema::Cluster) {
        let port =
            cluster.config.iter().find(|(k, _)| k.get_ref() == "port").map(|(k, _)| k.span());
        let place: Range<usize> =
            span(&cluster.conf_files).or(span(&cluster.base_port)).or(port).unwrap_or(0..0);
        let mut failed: Vec<&'static str> = Vec::new();
        for i in 0..self.nodes.len() {
            if let Err(why) = self.nodes[i].conf.check_start()
                && !failed.contains(&why)
                && self.has_valid_conf(&self.nodes[i])
            {
                failed.push(why);
                let message =
                    tr!("{} would not start: `{why}`", "{} 无法启动：`{why}`", self.nodes[i].name);
                self.report(place.clone(), message, "");
            }
        }
        if cluster.conf_files.is_some() {
            self.note_differences_from_real_servers();
        }
        // With an invalid file, some ports are unknown, and conflicts may not be real.
        if self.sources.len() == 1 {
            self.check_ports(place);
        }
    }

    fn check_ports(&mut self, place: Range<usize>) {
        let conflicts = port_conflicts(self.nodes.iter().filter(|node| self.has_valid_conf(node)));
        let [PortConflict { at, first, second }, others @ ..] = &conflicts[..] else { return };
        let more = match others.len() {
            0 => String::new(),
            count => tr!(" (and {})", "（另有 {}）", counted(count, "more conflict", "处冲突")),
        };
        let message = tr!(
            "the {first_kind} of {} and the {second_kind} of {} are both {at}",
            "{} 的{first_kind}和 {} 的{second_kind}都是 {at}",
            first.node,
            second.node,
            first_kind = first.kind,
            second_kind = second.kind
        );
        let help = tr!(
            "give each node its own port or address; the bus port is the port plus 10000",
            "请给每个节点不同的端口或地址；总线端口等于端口加 10000"
        );
        self.report(place, message + &more, help);
    }

    /// Adds notes about settings that would behave differently on real servers.
    fn note_differences_from_real_servers(&mut self) {
        let Some(first) = self.nodes.first() else { return };
        let several = self.nodes.iter().any(|n| n.ip != first.ip);
        if several && let Some(n) = self.nodes.iter().find(|n| would_reject_other_hosts(n)) {
            let text = tr!(
                "there is no password and no `protected-mode` line, so a real server would reject \
                 other hosts. The simulator accepts them",
                "没有设置密码，也没有 `protected-mode` 这一行，真实的服务器会拒绝其他主机的连接，\
                 模拟器则会接受"
            );
            self.notes.push(format!("{}: {text}", n.name));
        }
        if let Some(n) = self.nodes.iter().find(|n| binds_elsewhere(n)) {
            let bind = n.conf.bind.join(" ");
            let ip = n.address();
            let text = tr!(
                "`bind {bind}` has no effect, because the simulated address is {ip}. Set addresses \
                 with `ips`",
                "`bind {bind}` 不起作用，因为模拟的地址是 {ip}。地址可以用 `ips` 设置"
            );
            self.notes.push(format!("{}: {text}", n.name));
        }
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

/// A port on which a node listens.
#[derive(Clone, Copy)]
struct PortUse<'a> {
    node: &'a str,
    kind: Localized,
}

struct PortConflict<'a> {
    at: Addr,
    first: PortUse<'a>,
    second: PortUse<'a>,
}

fn port_conflicts<'a>(nodes: impl Iterator<Item = &'a NodeSpec>) -> Vec<PortConflict<'a>> {
    let mut taken = BTreeMap::new();
    let mut conflicts = Vec::new();
    for node in nodes {
        let mut ports = vec![(node.conf.port, localized("port", "端口"))];
        if node.conf.cluster_enabled {
            ports.push((node.cport(), localized("bus port", "总线端口")));
        }
        for (port, kind) in ports {
            let at = Addr { ip: node.address(), port };
            let second = PortUse { node: &node.name, kind };
            if let Some(first) = taken.insert(at, second) {
                conflicts.push(PortConflict { at, first, second });
            }
        }
    }
    conflicts
}

/// Returns whether a real server would be in protected mode, while the simulated one is not.
fn would_reject_other_hosts(node: &NodeSpec) -> bool {
    let conf = &node.conf;
    let is_open =
        conf.requirepass.is_empty() && conf.replicaof.is_none() && !is_loopback_only(conf);
    conf.protected_mode && !node.access.protected && is_open
}

/// Returns whether `bind` names addresses, but none at which the simulated node can be reached.
fn binds_elsewhere(node: &NodeSpec) -> bool {
    let bind = &node.conf.bind;
    let fixed: Vec<IpAddr> =
        bind.iter().filter_map(|a| a.trim_start_matches('-').parse().ok()).collect();
    let reaches = |&ip: &IpAddr| {
        ip.is_unspecified() || ip.is_loopback() || Address::from_ip(ip) == node.address()
    };
    !bind.iter().any(|a| a.contains('*')) && !fixed.is_empty() && !fixed.iter().any(reaches)
}
