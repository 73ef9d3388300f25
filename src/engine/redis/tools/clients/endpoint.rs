//! An application that knows one address, which follows the master: a DNS name, a Kubernetes
//! Service or a proxy. New connections go where the address leads now. Open ones stay where they
//! are, unless the move closes them.

use super::app::App;
use super::topology::Node;
use crate::base::Dur;
use crate::redis::{Addr, Cx};

/// How an address follows the master.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Endpoint {
    pub moves_after: Dur,
    pub closes_connections: bool,
}

/// The servers that an address leads to. Only reads go to the replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Backends {
    pub master: Addr,
    pub replicas: Vec<Addr>,
}

impl App {
    pub(super) fn open_idle_connections(&mut self, cx: &mut Cx<'_>) {
        let Some(master) = self.master() else { return };
        for _ in 0..self.spec.rules.standalone.idle_connections {
            let link = self.links.add(master, false);
            self.open_link(cx, link);
        }
    }

    pub(super) fn move_endpoint(&mut self, cx: &mut Cx<'_>, backends: &Backends) {
        let former = self.master();
        self.topology.set_only_shard(backends.master, &backends.replicas);
        let master = self.topology.add_node(backends.master);
        let Some(former) = former else { return };
        if former == master {
            return;
        }
        self.links.swap_pools(former, master);
        if self.spec.endpoint.is_some_and(|endpoint| endpoint.closes_connections) {
            for link in self.links.open_to(former) {
                self.break_link(cx, link);
            }
        }
    }

    /// Returns the node that gets the writes to a slot. Over a connection that was opened before
    /// the address moved, that is a former master.
    pub fn write_target(&self, slot: u16) -> Option<Node> {
        let master = self.topology.shard(slot)?.master;
        if self.spec.endpoint.is_none() {
            return Some(master);
        }
        Some(self.links.peer_of_pool(master).unwrap_or(master))
    }
}
