//! The places from which the service is seen, and the nodes that each of them can reach.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::replay::Nodes;
use crate::redis::registry::ClaimId;
use crate::trace::HostId;
use crate::world::World;
use crate::world::probe::stances::{Change, Cuts, Role};

#[derive(Clone, Debug)]
pub(super) struct ClientPlaces {
    /// There is at least one, and their number never changes.
    pub all: Vec<ClientPlace>,
    has_sentinels: bool,
    cuts: Arc<Cuts>,
}

#[derive(Clone, Debug)]
pub(super) struct ClientPlace {
    /// Clients that every cut treats alike. Empty if the run has none.
    pub clients: Vec<HostId>,
    /// The host whose links stand for those of the place. `None` if nothing is cut.
    viewpoint: Option<HostId>,
}

impl ClientPlaces {
    pub fn new(w: &World) -> ClientPlaces {
        let mut all = Vec::new();
        for clients in group_clients(w) {
            all.push(ClientPlace { viewpoint: Some(clients[0]), clients });
        }
        if all.is_empty() {
            all.push(ClientPlace { viewpoint: None, clients: Vec::new() });
        }
        ClientPlaces { all, has_sentinels: w.plan.has_sentinels(), cuts: Arc::default() }
    }

    /// Returns whether both group the clients in the same way. A new cut can divide a place.
    pub fn has_same_clients(&self, other: &ClientPlaces) -> bool {
        let others = other.all.iter().map(|place| &place.clients);
        self.all.iter().map(|place| &place.clients).eq(others)
    }

    pub fn set_cuts(&mut self, cuts: Arc<Cuts>, nodes: &Nodes) {
        self.cuts = cuts;
        if self.all[0].clients.is_empty() {
            self.all[0].viewpoint = self.node_with_most_voters(nodes);
        }
    }

    pub fn can_reach(&self, place: &ClientPlace, node: HostId) -> bool {
        place.viewpoint.is_none_or(|from| !self.is_cut(from, node))
    }

    fn is_cut(&self, a: HostId, b: HostId) -> bool {
        self.cuts.contains(&(a, b)) || self.cuts.contains(&(b, a))
    }

    /// Returns the node that reaches the most voters, and among those the most nodes.
    fn node_with_most_voters(&self, nodes: &Nodes) -> Option<HostId> {
        if self.cuts.is_empty() {
            return None;
        }
        nodes.all().min_by_key(|&node| {
            let reached = Vec::from_iter(nodes.all().filter(|&other| !self.is_cut(node, other)));
            let voters = reached.iter().filter(|&&other| self.is_voter(nodes.role(other)));
            Reverse((voters.count(), reached.len()))
        })
    }

    /// Without sentinels and without a cluster nobody votes, so the masters take their part.
    fn is_voter(&self, role: &Role) -> bool {
        match role {
            Role::Sentinel { .. } => true,
            Role::Master(master) => !self.has_sentinels && master.slots != Some(ClaimId::EMPTY),
            Role::Replica { .. } | Role::Down => false,
        }
    }
}

/// Groups the clients that every cut of the run treats alike.
fn group_clients(w: &World) -> Vec<Vec<HostId>> {
    // For each client, the nodes that it has lost in each state of the network.
    let clients = w.plan.clients.iter().filter_map(|client| w.host(&client.name));
    let mut losses: BTreeMap<HostId, BTreeSet<(usize, HostId)>> =
        clients.map(|client| (client, BTreeSet::new())).collect();
    let client_set: BTreeSet<HostId> = losses.keys().copied().collect();
    for (number, (_, change)) in w.stances.changes.iter().enumerate() {
        let Change::Cuts(cuts) = change else { continue };
        for (end, other) in cuts.iter().flat_map(|&(a, b)| [(a, b), (b, a)]) {
            if let Some(lost) = losses.get_mut(&end)
                && !client_set.contains(&other)
            {
                lost.insert((number, other));
            }
        }
    }
    let mut groups: BTreeMap<_, Vec<HostId>> = BTreeMap::new();
    for (client, lost) in losses {
        groups.entry(lost).or_default().push(client);
    }
    groups.into_values().collect()
}
