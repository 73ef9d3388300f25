//! Refuses the bus links that a node of a [large cluster](crate::redis::bus::LARGE_CLUSTER) opens in one turn with one event.
//!
//! Every node tries to reconnect to each stopped node ten times a second. A real server reads these refusals in one turn, too,
//! because opening hundreds of connections takes longer than a round trip.

use super::host::Power;
use super::net::{CLIENT, SERVER};
use super::turn::First;
use super::{Ev, World};
use crate::base::SimTime;
use crate::redis::Input;
use crate::trace::{ConnId, FactId, HostId};

/// Connection attempts of one client that are refused together.
#[derive(Clone, Debug)]
pub struct Refusals {
    client: HostId,
    /// The first attempt and its generation. Only this one exists in the network, where it determines the round trip.
    first: (ConnId, u16),
    /// The other attempts and their tags. Anything sent on them is dropped at once.
    others: Vec<(ConnId, u32)>,
}

impl World {
    /// Returns whether `server` has no process, and nothing delays a SYN from `client` or the answer to it.
    #[inline]
    pub(super) fn is_sure_to_refuse(&self, server: HostId, client: HostId) -> bool {
        self.hosts[server].power == Power::Stopped
            && !self.net.is_disturbed(client, server)
            && !self.net.is_disturbed(server, client)
    }

    /// Begins the current turn's group with an attempt that has been opened.
    pub(super) fn begin_refusals(&mut self, id: ConnId) {
        let c = self.net.conn(id);
        self.refusing =
            Some(Refusals { client: c.hosts[CLIENT], first: (id, c.generation), others: Vec::new() });
    }

    /// Adds an attempt to the current turn's group, if there is one with the same round trip. Returns true if it did.
    #[inline]
    pub(super) fn join_refusals(&mut self, id: ConnId, server: HostId, tag: u32) -> bool {
        let Some(group) = &mut self.refusing else { return false };
        let (model, zone) = (&self.net.model, |host: HostId| &self.hosts[host].place.zone);
        let joins = model.latency.p50() == model.latency_zones.p50()
            || zone(server) == zone(self.net.conn(group.first.0).hosts[SERVER]);
        if joins {
            group.others.push((id, tag));
        }
        joins
    }

    /// Schedules the current turn's group a round trip after `at`.
    #[cold]
    pub(super) fn schedule_refusals(&mut self, at: SimTime) {
        let Some(group) = self.refusing.take() else { return };
        let (conn, generation) = group.first;
        let rtt = self.net.latency(conn, CLIENT, 60, at) + self.net.latency(conn, SERVER, 60, at);
        self.queue.push(at + rtt, Ev::Refused { conn, generation });
        if !group.others.is_empty() {
            self.refusals.insert(group.first, group);
        }
    }

    /// Passes a group's refusals to its client. `first` is `None` if the client has given up on the first attempt.
    ///
    /// redis: clusterLinkConnectHandler, the error branch @7.0.15
    /// deviates: in a large cluster, the links that one turn opens to stopped nodes are refused after a common round trip.
    pub(super) fn refuse_group(&mut self, group: Refusals, first: Option<Input>, error: &'static str) {
        let Refusals { client, others, .. } = group;
        self.conns.free.extend(others.iter().map(|&(id, _)| id));
        let Some(bus) = self.hosts[client].bus() else { return };
        others.iter().for_each(|&(_, tag)| bus.prefetch_link(tag));
        let others = others.iter().map(|&(conn, tag)| Input::ConnectFailed { conn, tag, error });
        let inputs = first.into_iter().chain(others);
        if self.hosts[client].takes(None, self.now) {
            self.turn(client, First::Inputs(inputs.collect()));
        } else {
            inputs.for_each(|input| self.input(client, input, FactId::NONE));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::base::Dur;
    use crate::params::Config;
    use crate::trace::{Fact, Level};
    use crate::world::plan::{Action, Formation, NodeSpec, Plan, Start};

    /// Returns twelve nodes, three of whose masters have just been killed.
    fn after_kills(is_large: bool) -> World {
        let node = |i: u16| {
            let mut conf = Config::default();
            (conf.port, conf.cluster_enabled, conf.cluster_node_timeout) = (7000 + i, true, 1000);
            NodeSpec { start: Start::At(Dur::ZERO), ..NodeSpec::new(format!("n{i}"), conf) }
        };
        let plan = Plan {
            formation: Formation::NodesConf { masters: 8 },
            ..Plan::new("t", (1..=12).map(node).collect())
        };
        let mut w = World::new(Arc::new(plan), 1, Level::Debug);
        assert!(w.run_until_formed());
        w.is_large = is_large;
        ["n1", "n2", "n3"].into_iter().for_each(|node| w.act(&Action::Kill { node: node.into() }));
        w
    }

    #[test]
    fn grouped_refusals_take_fewer_events_and_lead_to_the_same_recovery() {
        let [(few, grouped), (many, single)] = [true, false].map(|is_large| {
            let mut w = after_kills(is_large);
            let (events, ids) = (w.dispatched(), w.conns.next);
            w.run_for(Dur::secs(15));
            let count = |is: fn(&Fact) -> bool| w.trace.events.iter().filter(|e| is(&e.fact)).count();
            assert_eq!(count(|fact| matches!(fact, Fact::Promoted { .. })), 3);
            let figures = (w.dispatched() - events, count(|fact| matches!(fact, Fact::LinkRefused { .. })));
            assert!(w.conns.next < ids + 30, "the ids of refused attempts are used again");

            ["n1", "n2", "n3"]
                .into_iter()
                .for_each(|node| w.act(&Action::Start { node: node.into(), wipe: false }));
            w.run_for(Dur::secs(10));
            let buses = w.servers().filter_map(|(_, server)| server.bus.as_ref());
            assert_eq!(buses.flat_map(|bus| bus.in_order()).filter(|row| row.link_up).count(), 12 * 11);
            figures
        });
        assert!(grouped.abs_diff(single) < single / 50, "{grouped} refusals instead of {single}");
        assert!(few + single as u64 * 3 / 2 < many, "{few} events instead of {many}");
    }
}
