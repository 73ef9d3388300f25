//! The gaps of clients, and those that were much longer than the servers were down.

use super::{Availability, Span};
use crate::base::{Dur, NodeTime, SimTime};
use crate::redis::tools::clients::history::{Gap, LONG_STRUGGLE, Setback};
use crate::trace::HostId;
use crate::world::World;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StuckClient {
    pub client: HostId,
    /// The gap in which it was stuck.
    pub span: Span,
    /// The part of the gap in which its writes kept failing or waiting, although the servers
    /// accepted writes. A client that is only idle is not stuck.
    pub own_part: Dur,
    pub setback: Setback,
}

impl Availability {
    /// Returns the clients that were stuck, each with its worst gap, and the worst client first.
    /// Clients that are tied to one node by the scenario are left out.
    pub fn stuck_clients(&self, w: &World) -> Vec<StuckClient> {
        let mut stuck = Vec::new();
        for client in w.hosts.ids().filter(|&host| w.hosts[host].is_active()) {
            let gaps = w.notable_gaps(client).into_iter();
            let own = gaps.filter_map(|gap| self.stuck_in(w, client, gap));
            stuck.extend(own.max_by_key(|it| (!it.span.is_over, it.span.length())));
        }
        stuck.sort_by_key(|client| std::cmp::Reverse(client.own_part));
        stuck
    }

    /// The client's own part must be long, and either go on or be at least half of the servers'.
    fn stuck_in(&self, w: &World, client: HostId, gap: Gap) -> Option<StuckClient> {
        let struggle = gap.struggle?;
        let from = w.true_time(client, struggle.from);
        let to = w.true_time(client, struggle.to);
        let mut servers_part = Dur::ZERO;
        for span in self.outages.iter().filter_map(|outage| outage.clients.get(&client)) {
            servers_part += span.overlap(from, to);
        }
        let own_part = to.since(from).saturating_sub(servers_part);
        let is_stuck = own_part >= LONG_STRUGGLE && (own_part * 2 >= servers_part || !gap.is_over);
        let span = w.span_of(client, gap);
        is_stuck.then_some(StuckClient { client, span, own_part, setback: struggle.setback })
    }
}

impl World {
    /// Returns the longest gap of a client, and those in which it may have been stuck.
    pub(crate) fn notable_gaps(&self, client: HostId) -> Vec<Gap> {
        let now = self.hosts[client].clock.read(self.now());
        match self.sentinel_client(client) {
            Some(writer) => writer.notable_gaps(now),
            None => self.client(client).map_or(Vec::new(), |client| client.notable_gaps(now)),
        }
    }

    pub(crate) fn span_of(&self, client: HostId, gap: Gap) -> Span {
        let from = self.true_time(client, gap.from);
        Span { from, to: self.true_time(client, gap.to), is_over: gap.is_over }
    }

    fn true_time(&self, host: HostId, at: NodeTime) -> SimTime {
        let age = self.hosts[host].clock.read(self.now()).since(at);
        SimTime(self.now().0.saturating_sub(age.0))
    }
}
