//! Checks that sentinels have addresses of their own, and that they monitor masters which exist.

use std::collections::BTreeMap;

use serde_spanned::Spanned;

use super::Lower;
use crate::schema;
use engine::base::{Address, Error, error, text, tr};
use engine::params::MonitorConf;
use engine::redis::Addr;
use engine::world::plan::NodeSpec;

impl Lower {
    /// Checks that sentinels have unique addresses and that their masters exist.
    pub(super) fn check_sentinels(&mut self, table: &Spanned<schema::Sentinel>) {
        let knows_all_servers = self.gaps.unreadable_nodes.is_empty();
        let mut missing_masters = BTreeMap::new();
        if knows_all_servers {
            self.leave_out_masters();
            missing_masters = self.match_monitors();
        }
        self.notes.extend(watched_replica_notes(&self.nodes));
        if let Some(problem) = self.first_address_problem(&missing_masters) {
            self.report(table.span(), problem, None);
        } else if knows_all_servers {
            self.note_leftovers();
        }
    }

    /// Matches monitored addresses with servers, which may give a server a host name. Returns each
    /// sentinel's first master that has no match, by node index.
    fn match_monitors(&mut self) -> BTreeMap<usize, MonitorConf> {
        let mut missing = BTreeMap::new();
        for i in 0..self.nodes.len() {
            let Some(conf) = self.nodes[i].sentinel.clone() else { continue };
            for monitor in &conf.masters {
                if self.guess_server_index(&monitor.host, monitor.port).is_none()
                    && !self.monitors_own_machine(i, monitor)
                {
                    missing.entry(i).or_insert_with(|| monitor.clone());
                }
            }
        }
        missing
    }

    /// Returns whether a sentinel looks for its master on the loopback interface of a machine that
    /// has no server. A real one starts, and never finds it.
    fn monitors_own_machine(&self, sentinel: usize, monitor: &MonitorConf) -> bool {
        let ip = self.nodes[sentinel].ip;
        Address::parse(&monitor.host).is_loopback()
            && !ip.is_loopback()
            && !self.nodes.iter().any(|node| node.sentinel.is_none() && node.ip == ip)
    }

    fn first_address_problem(
        &self,
        missing_masters: &BTreeMap<usize, MonitorConf>,
    ) -> Option<Error> {
        for (i, node) in self.nodes.iter().enumerate().filter(|(_, n)| n.sentinel.is_some()) {
            let sentinel = &node.name;
            let addr = node.addr();
            let mut earlier = self.nodes[..i].iter().filter(|other| self.has_valid_conf(other));
            if let Some(other) = earlier.find(|other| other.addr() == addr) {
                let other = &other.name;
                let error = error!(
                    "{other} and {sentinel} have the same address, {addr}",
                    "{other} 和 {sentinel} 的地址相同，都是 {addr}"
                );
                return Some(error.with_help(text!(
                    "give each its own, for example with `ips = \"10.0.1.N\"` in [sentinel]",
                    "请给它们不同的地址，例如在 [sentinel] 中写 `ips = \"10.0.1.N\"`"
                )));
            }
            if let Some(MonitorConf { host, port, .. }) = missing_masters.get(&i) {
                let error = error!(
                    "{sentinel} monitors {host}:{port}, but the scenario has no server there",
                    "{sentinel} 监控 {host}:{port}，但场景中这个地址上没有服务器"
                );
                return Some(error.with_help(text!(
                    "give the master this address in [replication]: `ips` sets IP \
                     addresses, and `hosts` sets host names",
                    "请在 [replication] 中把这个地址给主节点：`ips` 设置 IP 地址，\
                     `hosts` 设置主机名"
                )));
            }
        }
        None
    }
}

pub fn watched_replica_notes(nodes: &[NodeSpec]) -> Vec<String> {
    let mut notes = Vec::new();
    for [sentinel, watched, master] in watched_replicas(nodes) {
        let sentinel = &sentinel.name;
        let watched = &watched.name;
        let of = &master.name;
        let at = format!("{} {}", master.ip, master.conf.port);
        notes.push(tr!(
            "{sentinel} monitors {watched}, which is a replica of {of}. It should monitor the \
                 master, {of} at {at}",
            "{sentinel} 监控的 {watched} 是 {of} 的从节点。哨兵应监控主节点 {of}（{at}）"
        ));
    }
    notes
}

/// Returns a `[sentinel, replica, replica's master]` triple for each sentinel that mistakenly
/// monitors a replica.
fn watched_replicas(nodes: &[NodeSpec]) -> Vec<[&NodeSpec; 3]> {
    let data = || nodes.iter().filter(|n| n.sentinel.is_none());
    let mut out = Vec::new();
    for sentinel in nodes {
        for monitor in sentinel.sentinel.iter().flat_map(|s| &s.masters) {
            let watched = data().find(|n| is_at(n, &monitor.host, monitor.port));
            let follows = watched.and_then(|n| n.conf.replicaof.as_ref());
            let master = follows.and_then(|of| data().find(|n| is_at(n, &of.host, of.port)));
            out.extend(watched.zip(master).map(|(watched, master)| [sentinel, watched, master]));
        }
    }
    out
}

/// Returns whether a configured address refers to the node.
fn is_at(node: &NodeSpec, host: &str, port: u16) -> bool {
    node.listens_at(Addr { ip: Address::parse(host), port })
}
