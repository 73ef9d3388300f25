//! Refuses the bus links that a node of a [large cluster](crate::redis::bus::LARGE_CLUSTER) opens
//! to stopped nodes, without events.
//!
//! Every node tries to reconnect to each stopped node ten times a second. Such a link lasts for one
//! round trip, and all that remains of it is a ping that the cron sent on it, and a wake-up that
//! delays the next cron run.

use super::host::{Power, Program};
use super::{World, turn::context};
use crate::base::{Dur, SimTime};
use crate::redis::bus::links::LinkTag;
use crate::trace::HostId;

impl World {
    /// Returns whether `server` has no process, and nothing delays a SYN from `client` or the
    /// answer to it.
    #[inline]
    pub(super) fn is_sure_to_refuse(&self, server: HostId, client: HostId) -> bool {
        self.hosts[server].power == Power::Stopped
            && !self.net.is_disturbed(client, server)
            && !self.net.is_disturbed(server, client)
    }

    /// Refuses the links in `refusals`, which the host opened in a turn that ended at `end`.
    ///
    /// redis: clusterLinkConnectHandler, the error branch @7.0.15
    /// deviates: in a large cluster, links to stopped nodes are refused at the end of the turn, not
    /// after a round trip.
    #[inline(never)]
    pub(super) fn refuse_links(&mut self, host: HostId, end: SimTime) {
        let h = &mut self.hosts[host];
        let latency = &self.net.model.latency;
        // The event loop sleeps for whole milliseconds, so only the rest of the round trip delays
        // the cron.
        let round_trip = latency.draw(&mut h.rng) + latency.draw(&mut h.rng);
        h.last_poll = h.last_poll.max(end + Dur(round_trip.0 % 1000));
        let mut cx = context!(self, host, h);
        for (conn, tag) in self.refusals.drain(..) {
            cx.conns.free.push(conn);
            if let (Some(Program::Server(server)), Some(LinkTag::Out(r))) =
                (&mut h.program, LinkTag::unpack(tag))
            {
                for bus in server.bus.iter_mut() {
                    bus.link_failed(&mut cx, r, conn);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::params::Config;
    use crate::trace::{Fact, Level};
    use crate::world::plan::{Action, Formation, NodeSpec, Plan, Start};

    /// Returns twelve nodes, three of whose masters have just been killed.
    fn after_kills(is_large: bool) -> World {
        let node = |i: u16| {
            let mut conf = Config::default();
            conf.port = 7000 + i;
            conf.cluster_enabled = true;
            conf.cluster_node_timeout = 1000;
            NodeSpec { start: Start::At(Dur::ZERO), ..NodeSpec::new(format!("n{i}"), conf) }
        };
        let plan = Plan {
            formation: Formation::NodesConf { masters: 8 },
            ..Plan::new("t", (1..=12).map(node).collect())
        };
        let mut w = World::new(Arc::new(plan), 1, Level::Debug);
        assert!(w.run_until_formed());
        w.is_large = is_large;
        for node in ["n1", "n2", "n3"] {
            w.act(&Action::Kill { node: node.into() });
        }
        w
    }

    #[test]
    fn immediate_refusals_take_fewer_events_and_lead_to_the_same_recovery() {
        let [(few, immediate), (many, single)] = [true, false].map(|is_large| {
            let mut w = after_kills(is_large);
            let events = w.dispatched();
            let ids = w.conns.next;
            w.run_for(Dur::secs(15));
            let count =
                |is: fn(&Fact) -> bool| w.trace.events.iter().filter(|e| is(&e.fact)).count();
            assert_eq!(count(|fact| matches!(fact, Fact::Promoted { .. })), 3);
            let figures =
                (w.dispatched() - events, count(|fact| matches!(fact, Fact::LinkRefused { .. })));
            assert!(w.conns.next < ids + 30, "the ids of refused attempts are used again");

            for node in ["n1", "n2", "n3"] {
                w.act(&Action::Start { node: node.into(), wipe: false });
            }
            w.run_for(Dur::secs(10));
            let buses = w.servers().filter_map(|(_, server)| server.bus.as_ref());
            assert_eq!(
                buses.flat_map(|bus| bus.in_order()).filter(|row| row.link_up).count(),
                12 * 11
            );
            figures
        });
        assert!(
            immediate.abs_diff(single) < single / 50,
            "{immediate} refusals instead of {single}"
        );
        assert!(few + single as u64 * 3 / 2 < many, "{few} events instead of {many}");
    }
}
