//! Resolves host names in configuration files.

use std::net::Ipv4Addr;

use super::Lower;
use crate::base::address;
use crate::world::plan::NodeSpec;

impl Lower {
    /// Returns the index of the server with this host and port.
    pub(super) fn known_at(&self, host: &str, port: u16) -> Option<usize> {
        let ip = if host == "localhost" { Ipv4Addr::LOCALHOST } else { address::host(host) };
        self.nodes.iter().position(|n| n.sentinel.is_none() && n.is_at(ip, port))
    }

    /// Like [`Lower::known_at`], but an unknown host name matches a master if that is the only
    /// master with this port. Configuration files often name hosts that the scenario does not
    /// define.
    pub(super) fn server_at(&mut self, host: &str, port: u16) -> Option<usize> {
        if let Some(found) = self.known_at(host, port) {
            return Some(found);
        }
        address::name(address::host(host))?;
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
        self.notes.push(format!(
            "`{host}` is taken for {name}, the only master at port {port}; `hosts` gives names"
        ));
        Some(only)
    }
}
