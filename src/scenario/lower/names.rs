//! Resolves host names in configuration files, and rejects names that look the same.

use super::Lower;
use crate::base::{Address, tr};
use crate::files::lookalike::{twins, variants};
use crate::redis::Addr;
use crate::world::plan::NodeSpec;

impl Lower {
    /// Notes places that differ only in punctuation.
    pub(super) fn note_similar_places(&mut self) {
        let nodes = self.nodes.iter().map(|n| &n.place);
        let places: Vec<_> = nodes.chain(self.clients.iter().map(|c| &c.place)).collect();
        let hosts = variants(places.iter().filter_map(|p| p.host.as_deref()));
        let racks = variants(places.iter().filter_map(|p| p.rack.as_deref()));
        let zones = variants(places.iter().filter_map(|p| p.zone.as_deref()));
        if let Some(found) = hosts.or(racks).or(zones) {
            self.notes.push(tr!(
                "{found}; they count as two places",
                "{found}；它们会被当作两个不同的位置"
            ));
        }
    }

    /// Reports names of nodes, clients, places or monitored masters that only look the same.
    pub(super) fn reject_twins(&mut self) {
        let mut names: Vec<&str> = Vec::new();
        let nodes = self.nodes.iter().map(|n| (&n.name, &n.place));
        for (name, place) in nodes.chain(self.clients.iter().map(|c| (&c.name, &c.place))) {
            names.push(name);
            names.extend(
                [&place.host, &place.rack, &place.zone].into_iter().filter_map(|p| p.as_deref()),
            );
        }
        for sentinel in self.nodes.iter().filter_map(|n| n.sentinel.as_ref()) {
            names.extend(sentinel.masters.iter().map(|master| master.name.as_str()));
        }
        let Some(found) = twins(names) else { return };
        let span =
            self.input.text.find(found.unusual).map_or(0..0, |at| at..at + found.unusual.len());
        let message = found.to_string();
        self.report(
            span,
            message,
            tr!(
                "write both the same way, or make them clearly different",
                "请把两处写成一样，或者改成明显不同的名字"
            ),
        );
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
        Address::parse(host).host_name()?;
        if self.nodes.iter().any(|n| n.is_called(host)) {
            return None;
        }
        let leads = |n: &NodeSpec| {
            n.sentinel.is_none() && n.conf.port == port && n.conf.replicaof.is_none()
        };
        let mut masters = (0..self.nodes.len()).filter(|&i| leads(&self.nodes[i]));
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
