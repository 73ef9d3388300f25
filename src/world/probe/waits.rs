//! The time remaining until a node or sentinel suspects a silent peer.

use crate::base::{Dur, Id};
use crate::redis::sentinel::state::flag::S_DOWN;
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
                        left: Dur::ms((bus.pfail_time(r)? + 1).saturating_sub(now)),
                    })
                });
                out.extend(waits);
            }
            if let Some(s) = self.sentinel(by) {
                out.extend(super::no_cluster::instances(s).filter_map(|x| {
                    let instance = &s.instances[x];
                    let silent = s.silent_for(x, now as _);
                    let of = self
                        .host_at(instance.addr)
                        .filter(|_| silent > 0 && !instance.is(S_DOWN))?;
                    Some(Wait {
                        by,
                        of,
                        left: Dur::ms((instance.down_after - silent).max(0) as u64),
                    })
                }));
            }
        }
        out
    }
}
