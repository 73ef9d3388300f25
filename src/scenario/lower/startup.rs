//! Checks that all nodes can start, and notes where real servers would behave differently.

use std::net::IpAddr;
use std::{collections::BTreeMap, ops::Range};

use super::{Lower, span};
use crate::schema;
use engine::base::release::REDIS_7_0;
use engine::base::{Address, Localized, localized, tr};
use engine::params::Config;
use engine::redis::Addr;
use engine::world::plan::NodeSpec;
use support::counted;

impl Lower {
    /// Returns false if the node's configuration file has errors.
    pub(super) fn has_valid_conf(&self, node: &NodeSpec) -> bool {
        !self.gaps.unreadable_nodes.contains(&node.name)
    }

    /// Checks that ports are unique and that each node could start with its configuration. Call
    /// this only after all nodes are fully configured.
    pub(super) fn check_nodes(&mut self, cluster: &schema::Cluster) {
        let port_key = cluster.config.iter().find(|(key, _)| key.get_ref() == "port");
        let place = span(&cluster.conf_files)
            .or(span(&cluster.base_port))
            .or(port_key.map(|(key, _)| key.span()))
            .unwrap_or(0..0);
        self.check_configurations(&place);
        if cluster.conf_files.is_some() {
            self.note_bind_without_effect();
        }
        // With an invalid file, some ports are unknown, and conflicts may not be real.
        if self.sources.len() == 1 {
            self.check_ports(place);
        }
    }

    /// Reports each reason for which a server would not start, for the first node that has it.
    fn check_configurations(&mut self, place: &Range<usize>) {
        let mut reasons = Vec::new();
        for index in 0..self.nodes.len() {
            let node = &self.nodes[index];
            if let Err(why) = node.conf.check_start()
                && !reasons.contains(&why)
                && self.has_valid_conf(node)
            {
                reasons.push(why);
                let message = tr!("{} would not start: `{why}`", "{} 无法启动：`{why}`", node.name);
                self.report(place.clone(), message, None);
            }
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

    /// Gives servers with a configuration file Redis's own default for protected mode. It only
    /// matters between machines.
    pub(super) fn protect_servers_with_files(&mut self) {
        let has_machines =
            self.nodes.iter().any(|n| n.ip != self.nodes[0].ip && !n.ip.is_loopback());
        if self.confs.files_read == 0 || !has_machines {
            return;
        }
        let any_address = Config::default().bind;
        for node in self.nodes.iter_mut().filter(|node| node.sentinel.is_none()) {
            // Before Redis 7.0, `bind` turns protected mode off.
            let is_exempt =
                node.conf.bind != any_address && !node.rules.version.release().includes(REDIS_7_0);
            node.access.protected |= !is_exempt && !node.access.may_have_default_password();
        }
    }

    fn note_bind_without_effect(&mut self) {
        if let Some(node) = self.nodes.iter().find(|n| binds_elsewhere(n)) {
            let bind = node.conf.bind.join(" ");
            let ip = node.ip;
            let text = tr!(
                "`bind {bind}` has no effect, because the simulated address is {ip}. Set addresses \
                 with `ips`",
                "`bind {bind}` 不起作用，因为模拟的地址是 {ip}。地址可以用 `ips` 设置"
            );
            self.notes.push(format!("{}: {text}", node.name));
        }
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
            let at = Addr { ip: node.ip, port };
            let second = PortUse { node: &node.name, kind };
            if let Some(first) = taken.insert(at, second) {
                conflicts.push(PortConflict { at, first, second });
            }
        }
    }
    conflicts
}

/// Returns whether `bind` names addresses, but none at which the simulated node can be reached.
fn binds_elsewhere(node: &NodeSpec) -> bool {
    let bind = &node.conf.bind;
    let fixed: Vec<IpAddr> =
        bind.iter().filter_map(|a| a.trim_start_matches('-').parse().ok()).collect();
    let reaches =
        |&ip: &IpAddr| ip.is_unspecified() || ip.is_loopback() || Address::from_ip(ip) == node.ip;
    !bind.iter().any(|a| a.contains('*')) && !fixed.is_empty() && !fixed.iter().any(reaches)
}
