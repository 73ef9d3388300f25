//! The time remaining until a node or sentinel suspects a silent peer.

use crate::base::{Dur, Id};
use crate::redis::sentinel::state::InstanceFlags;
use crate::trace::HostId;
use crate::world::World;

/// A node that is waiting for a reply from another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wait {
    pub by: HostId,
    pub of: HostId,
    /// Time until `by` suspects `of`.
    pub left: Dur,
}

impl World {
    /// Returns every pair of nodes in which one is waiting for the other's reply but does not
    /// suspect it yet.
    pub fn waits(&self) -> Vec<Wait> {
        let mut out = Vec::new();
        for by in self.node_hosts() {
            let now = self.hosts[by].clock.read(self.now()).ms();
            if let Some(bus) = self.bus(by) {
                let waits = bus.nodes.order().iter().filter_map(|&r| {
                    let of = self
                        .names
                        .owner(bus.row(r).id)
                        .filter(|h| h.index() < self.plan.nodes.len())?;
                    Some(Wait {
                        by,
                        of,
                        left: Dur::ms((bus.pfail_time(r)?.ms() + 1).saturating_sub(now)),
                    })
                });
                out.extend(waits);
            }
            if let Some(sentinel) = self.sentinel(by) {
                for id in super::no_cluster::instances(sentinel) {
                    let instance = &sentinel.instances[id];
                    let silent = sentinel.silent_for(id, now as _);
                    if silent > 0
                        && !instance.has_any(InstanceFlags::S_DOWN)
                        && let Some(of) = self.host_at(instance.addr)
                    {
                        out.push(Wait {
                            by,
                            of,
                            left: Dur::ms((instance.down_after - silent).max(0) as u64),
                        });
                    }
                }
            }
        }
        out
    }
}
