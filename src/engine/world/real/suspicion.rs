//! Predicts when a real master may suspect a node without logging that, so that only a new portrait
//! can show it.

use std::collections::BTreeMap;

use crate::base::NodeTime;
use crate::redis::Input;
use crate::redis::bus::{Bus, node::Flags, time::Mstime};
use crate::redis::rules::PfailCheck;
use crate::trace::{FactId, HostId};
use crate::world::{World, net::opposite};

#[derive(Clone, Debug, Default)]
pub(super) struct SuspicionWatch {
    /// From when on the process may suspect a node without logging that.
    pub possible_from: Option<NodeTime>,
    /// When it has last got a packet of the cluster bus from each host.
    heard_at: BTreeMap<HostId, NodeTime>,
}

impl World {
    /// A master that checks for a quorum as soon as it suspects a node does not log the suspicion.
    /// Returns the earliest time at which that can happen.
    pub(super) fn next_unlogged_suspicion(&self, host: HostId, bus: &Bus) -> Option<NodeTime> {
        let h = &self.hosts[host];
        if h.rules.cluster.pfail_checks_quorum != PfailCheck::Masters || !bus.me().is_master() {
            return None;
        }
        let of_next_ping = h.clock.read(self.now).ms() + bus.conf.cluster_node_timeout;
        let of_sent_pings = bus.nodes.all().filter_map(|(node, _)| bus.pfail_time(node));
        Some(NodeTime(of_sent_pings.map(Mstime::ms).fold(of_next_ping, u64::min) * 1000))
    }

    /// Returns whether that time has come, and a node that is not flagged yet has indeed been
    /// silent for the node timeout.
    pub(super) fn may_suspect_silently(&self, host: HostId) -> bool {
        let h = &self.hosts[host];
        let now = h.clock.read(self.now);
        let process = h.real.as_ref().and_then(|real| real.process.as_ref());
        let Some((process, bus)) = process.zip(self.bus(host)) else { return false };
        let is_silent = |node| {
            let heard_at =
                self.names.owner(node).and_then(|peer| process.suspicions.heard_at.get(&peer));
            heard_at.is_none_or(|at| at.ms() + bus.conf.cluster_node_timeout <= now.ms())
        };
        let mut others = bus.rows().filter(|row| !row.is(Flags::MYSELF) && !row.is(Flags::FAILING));
        process.suspicions.possible_from.is_some_and(|from| from <= now)
            && others.any(|row| is_silent(row.id))
    }

    pub(super) fn note_senders(&mut self, host: HostId, inputs: &[(Input, FactId)]) {
        let now = self.hosts[host].clock.read(self.now);
        for (input, _) in inputs {
            let Input::Message { conn, .. } = *input else { continue };
            let conn = self.net.conn(conn);
            let sender = conn.hosts[opposite(conn.side_of(host))];
            if conn.is_bus()
                && let Some(process) = self.real_process(host)
            {
                process.suspicions.heard_at.insert(sender, now);
            }
        }
    }
}
