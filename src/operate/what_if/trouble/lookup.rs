//! Maps the ids and addresses in replies to the nodes of a deployment.

use std::collections::BTreeMap;

use super::deployment::Deployment;
use super::node::ObservedNode;
use super::statements::TopicNode;
use crate::what_if::evidence::{Address, Evidence, Fields, Witness};
use engine::base::Id as _;
use engine::redis::Addr;
use engine::trace::HostId;
use engine::world::World;

pub(super) struct NodeLookup {
    pub origin: ReplyOrigin,
    pub ids: BTreeMap<String, TopicNode>,
    pub addresses: BTreeMap<Address, usize>,
}

/// The deployment that the replies come from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplyOrigin {
    Real,
    Simulated,
}

impl NodeLookup {
    pub fn real(deployment: &Deployment, evidence: &Evidence) -> NodeLookup {
        let mut names = NodeLookup::empty(ReplyOrigin::Real);
        // A text may have words in place of ids.
        let id_of = |shown: &String| {
            let alias = evidence.words.iter().find(|(_, word)| *word == shown);
            alias.map_or(shown.clone(), |(id, _)| id.to_string())
        };
        for (node, ObservedNode { contact, .. }) in deployment.nodes.iter().enumerate() {
            for (id, is_former) in [(&contact.id, false), (&contact.former_id, true)] {
                names.ids.extend(id.as_ref().map(|id| (id_of(id), TopicNode { node, is_former })));
            }
            names.addresses.extend(contact.address.clone().map(|address| (address, node)));
        }
        names
    }

    /// Returns the names in the replies of one simulated process.
    pub fn simulated(w: &World, speaker: usize, witness: &Witness) -> NodeLookup {
        let mut names = NodeLookup::empty(ReplyOrigin::Simulated);
        for row in w.bus(HostId::new(speaker)).into_iter().flat_map(|bus| bus.in_order()) {
            let Some(host) = w.names.owner(row.id) else { continue };
            let subject =
                TopicNode { node: host.index(), is_former: w.node_id(host) != Some(row.id) };
            names.ids.insert(w.names.node_name(row.id).to_string(), subject);
        }
        let records = witness.records.iter().filter_map(Fields::address);
        for address in records.chain(witness.fields.master()) {
            let at = Addr { ip: engine::base::Address::parse(&address.host), port: address.port };
            names.addresses.extend(w.host_at(at).map(|host| (address, host.index())));
        }
        names
    }

    fn empty(origin: ReplyOrigin) -> NodeLookup {
        NodeLookup { origin, ids: BTreeMap::new(), addresses: BTreeMap::new() }
    }
}
