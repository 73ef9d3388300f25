//! Clients that went without writes for much longer than the servers were down.

use super::{Availability, Span};
use crate::base::{Dur, NodeTime, SimTime};
use crate::redis::tools::clients::history::{Setback, Struggle};
use crate::trace::HostId;
use crate::world::World;

/// A client counts as stuck if its own part of a gap is at least this long, and either goes on
/// or is at least half as long as the servers' part.
const MIN_OWN_PART: Dur = Dur::secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StuckClient {
    pub client: HostId,
    /// For how long its writes to a shard kept failing or waiting. A client that is only idle is
    /// not stuck.
    pub span: Span,
    /// The part of `span` in which the servers accepted writes.
    pub own_part: Dur,
    pub setback: Setback,
}

impl Availability {
    /// Returns the clients that were stuck, the worst first. Clients that are tied to one node by
    /// the scenario are left out.
    pub fn stuck_clients(&self, w: &World) -> Vec<StuckClient> {
        let mut stuck = Vec::from_iter(w.hosts.ids().filter_map(|host| self.stuck_client(w, host)));
        stuck.sort_by_key(|client| std::cmp::Reverse(client.own_part));
        stuck
    }

    fn stuck_client(&self, w: &World, client: HostId) -> Option<StuckClient> {
        let now = w.hosts[client].clock.read(w.now());
        let struggle = struggle_of(w, client, now)?;
        let true_time = |at: NodeTime| SimTime(w.now().0.saturating_sub(now.since(at).0));
        let from = true_time(struggle.from);
        let to = true_time(struggle.to);
        let mut servers_part = Dur::ZERO;
        for span in self.outages.iter().filter_map(|outage| outage.clients.get(&client)) {
            servers_part += span.overlap(from, to);
        }
        let span = Span { from, to, is_over: struggle.is_over };
        let own_part = span.length().saturating_sub(servers_part);
        let is_stuck = own_part >= MIN_OWN_PART && (own_part * 2 >= servers_part || !span.is_over);
        is_stuck.then_some(StuckClient { client, span, own_part, setback: struggle.setback })
    }
}

fn struggle_of(w: &World, client: HostId, now: NodeTime) -> Option<Struggle> {
    if !w.hosts[client].is_active() {
        return None;
    }
    match w.sentinel_client(client) {
        Some(writer) => writer.longest_struggle(now),
        None => w.client(client)?.app()?.longest_struggle(now),
    }
}
