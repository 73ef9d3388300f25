//! Converts the `[replication]` table of a scenario.

use std::sync::Arc;

use serde_spanned::Spanned;

use super::{Lower, MAX_NODES, deploy::file_count_mismatch};
use crate::schema::{self, Follow};
use engine::base::{Address, tr};
use engine::params::ReplicaOf;
use engine::world::plan::Formation;

impl Lower {
    /// Creates the nodes. Replicas get a `replicaof` directive, unless the nodes have configuration
    /// files or `form` is "none".
    pub(super) fn replication(
        &mut self,
        table: &schema::Replication,
        overrides: &[Spanned<schema::Node>],
    ) -> Formation {
        self.is_standalone = true;
        let nodes = shared_keys(table);
        let confs = self.conf_files(&nodes);
        // The files name the port of their master.
        if let (Some(_), Some(port)) = (&confs, &table.base_port) {
            self.report_conflict(port.span(), "base-port", "conf-files");
        }
        let total = self.server_count(table, confs.as_ref().map(Vec::len));
        let by_files = confs.is_some();
        self.make_nodes(&nodes, confs, total.min(MAX_NODES));
        let follow = table.form != Some(Follow::None);
        if follow && !by_files {
            self.assign_masters(table);
        }
        self.apply_overrides(overrides);
        self.resolve_masters(overrides);
        self.check_nodes(&nodes);
        if follow { Formation::Replicas } else { Formation::None }
    }

    /// Returns the number of servers, and checks it against the number of `conf-files`.
    fn server_count(&mut self, table: &schema::Replication, file_count: Option<usize>) -> usize {
        let replicas = self.number(&table.replicas, 0..=MAX_NODES as i64 - 1, "replicas");
        let total = match (file_count, replicas) {
            (Some(files), None) => files,
            (_, replicas) => replicas.unwrap_or(1) as usize + 1,
        };
        if let (Some(files), Some(list)) = (file_count, &table.conf_files)
            && files != total
        {
            let message = file_count_mismatch(files, total);
            self.report(
                list.span(),
                message,
                tr!(
                    "list one file for the master and one per replica",
                    "请为主节点和每个从节点各列出一个文件"
                ),
            );
        }
        total
    }

    /// Makes each replica follow the first node or, in a chain, the node before it.
    fn assign_masters(&mut self, table: &schema::Replication) {
        for i in 1..self.nodes.len() {
            let master = &self.nodes[if table.chain { i - 1 } else { 0 }];
            let of = ReplicaOf { host: master.ip.to_string(), port: master.conf.port };
            Arc::make_mut(&mut self.nodes[i].conf).replicaof = Some(of);
        }
    }

    /// Replaces node names in `replicaof` with addresses. Host names are left for the servers to
    /// resolve.
    pub(super) fn resolve_masters(&mut self, overrides: &[Spanned<schema::Node>]) {
        for i in 0..self.nodes.len() {
            let Some(of) = self.nodes[i].conf.replicaof.clone() else { continue };
            if Address::parse_ip(&of.host).is_some() {
                continue;
            }
            let found = match of.host.as_str() {
                "localhost" => Some(Address::LOCALHOST),
                name => self.nodes.iter().find(|n| n.name == name).map(|n| n.ip),
            };
            if let Some(ip) = found {
                let of = ReplicaOf { host: ip.to_string(), ..of };
                Arc::make_mut(&mut self.nodes[i].conf).replicaof = Some(of);
            } else if self.guess_server_index(&of.host, of.port).is_none() {
                self.report_unknown_master(i, &of.host, overrides);
            }
        }
    }

    fn report_unknown_master(
        &mut self,
        index: usize,
        host: &str,
        overrides: &[Spanned<schema::Node>],
    ) {
        let name = &self.nodes[index].name;
        let is_its_table = |table: &&Spanned<schema::Node>| {
            table.get_ref().name.as_ref().is_some_and(|n| n.get_ref() == name)
        };
        let place = overrides.iter().find(is_its_table).map_or(0..0, Spanned::span);
        let help = tr!(
            "in `replicaof`, write an IP address, a node's name or a name from `hosts`, \
             and then the port",
            "`replicaof` 中应写 IP 地址、节点名或 `hosts` 中的主机名，再写端口"
        );
        let message = tr!(
            "{name} is a replica of `{host}`, but there is no such host",
            "{name} 要复制 `{host}`，但没有这台主机"
        );
        self.report(place, message, help);
    }
}

/// Returns the keys that mean the same as in `[cluster]`.
fn shared_keys(table: &schema::Replication) -> schema::Cluster {
    schema::Cluster {
        base_port: table.base_port.clone(),
        config: table.config.clone(),
        conf_files: table.conf_files.clone(),
        ips: table.ips.clone(),
        hosts: table.hosts.clone(),
        racks: table.racks.clone(),
        zones: table.zones.clone(),
        start: table.start,
        version: table.version.clone(),
        rules: table.rules.clone(),
        ..Default::default()
    }
}
