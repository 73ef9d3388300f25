//! Converts the addresses and ports of nodes, and finds the server at an address.

use serde_spanned::Spanned;

use super::{Lower, deploy::DEFAULT_PORT};
use crate::schema::{self, Words};
use engine::base::{Address, tr};
use engine::redis::Addr;
use engine::world::plan::NodeSpec;
use support::counted;

impl Lower {
    /// Returns the first of `total` ports in a row, or `None` if the nodes' files set the ports.
    pub(super) fn base_port(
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
        let text = word.get_ref();
        let Some(prefix) = text.strip_suffix('N').filter(|p| p.ends_with(['.', ':'])) else {
            return Some(vec![self.ip(word)?; total]);
        };
        let base = self.ip(&Spanned::new(word.span(), format!("{prefix}0")))?;
        let is_ipv6 = text.contains(':');
        let offset = |index| if is_ipv6 { index as u32 + 1 } else { ipv4_pattern_offset(index) };
        Some((0..total).map(|index| base.after(offset(index))).collect())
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

    /// Returns the index of the server with this host and port.
    pub(super) fn server_index(&self, host: &str, port: u16) -> Option<usize> {
        let ip = if host == "localhost" { Address::LOCALHOST } else { Address::parse(host) };
        self.nodes.iter().position(|n| n.sentinel.is_none() && n.listens_at(Addr { ip, port }))
    }

    /// Like [`Lower::server_index`], but an unknown host name matches a master if that is the only
    /// master with this port. Configuration files often name hosts that the scenario does not
    /// define.
    pub(super) fn guess_server_index(&mut self, host: &str, port: u16) -> Option<usize> {
        if let Some(found) = self.server_index(host, port) {
            return Some(found);
        }
        let is_host_name = Address::parse(host).host_name().is_some();
        if !is_host_name || self.nodes.iter().any(|node| node.is_called(host)) {
            return None;
        }
        let is_master_on_port = |n: &NodeSpec| {
            n.sentinel.is_none() && n.conf.port == port && n.conf.replicaof.is_none()
        };
        let mut masters = (0..self.nodes.len()).filter(|&i| is_master_on_port(&self.nodes[i]));
        let (Some(only), None) = (masters.next(), masters.next()) else { return None };
        self.nodes[only].names.push(host.to_string());
        let name = &self.nodes[only].name;
        self.notes.push(tr!(
            "`{host}` is assumed to be {name}, the only master on port {port}. Name the hosts with \
             `hosts`",
            "假定 `{host}` 就是 {name}，因为端口 {port} 上只有这一个主节点。主机名可以用 `hosts` \
             指定"
        ));
        Some(only)
    }
}

/// Returns how far after `a.b.c.0` the pattern `a.b.c.N` puts the node with this index. It uses
/// only .1 to .250 of each /24, which avoids .0 and .255.
pub(crate) fn ipv4_pattern_offset(index: usize) -> u32 {
    const HOSTS_PER_SUBNET: usize = 250;
    const SUBNET_SIZE: usize = 256;
    (SUBNET_SIZE * (index / HOSTS_PER_SUBNET) + index % HOSTS_PER_SUBNET + 1) as u32
}
