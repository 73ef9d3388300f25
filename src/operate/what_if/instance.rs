//! What the nodes of a cluster have in common with the processes under sentinels: their names,
//! their places, and the groups in which they fail together.

use std::collections::{BTreeMap, BTreeSet};

use super::evidence::Address;
use super::loss::{Kind, Unit};

/// Stands for the address of the queried sentinel, which does not appear in its replies.
pub const ASKED: &str = "asked";

/// A server or a sentinel, apart from its role.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Instance {
    /// `ip:port`, or [`ASKED`].
    pub addr: String,
    /// The hostname that a node announces, or the address at which the sentinel was asked.
    pub(super) alias: Option<Address>,
    /// Empty outside a cluster.
    pub id: String,
    pub is_down: bool,
    pub place: Place,
    /// Other hosts that it may run on, if its host is unknown. It is assumed to go down with each.
    pub maybe: Vec<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Place {
    pub host: String,
    pub rack: Option<String>,
    pub zone: Option<String>,
}

impl Instance {
    pub(super) fn new(addr: impl Into<String>, host: impl Into<String>) -> Instance {
        let place = Place { host: host.into(), ..Place::default() };
        Instance { addr: addr.into(), place, ..Instance::default() }
    }

    pub(super) fn known_host(&self) -> Option<&str> {
        self.maybe.is_empty().then_some(&self.place.host)
    }

    /// Returns the hosts, the rack and the zone with which it goes down.
    fn domains(&self) -> Vec<(Kind, &str)> {
        let mut domains = vec![(Kind::Host, self.place.host.as_str())];
        domains.extend(self.maybe.iter().map(|host| (Kind::Host, host.as_str())));
        domains.extend(self.place.rack.as_deref().map(|rack| (Kind::Rack, rack)));
        domains.extend(self.place.zone.as_deref().map(|zone| (Kind::Zone, zone)));
        domains
    }
}

/// A cluster, or a master with its replicas and sentinels. An instance is known by its position.
pub trait Instances {
    fn instances(&self) -> impl Iterator<Item = &Instance>;

    fn positions_where(&self, test: impl Fn(&Instance) -> bool) -> BTreeSet<usize> {
        self.instances().enumerate().filter(|(_, it)| test(it)).map(|(node, _)| node).collect()
    }

    fn down(&self) -> BTreeSet<usize> {
        self.positions_where(|instance| instance.is_down)
    }

    fn down_addresses(&self) -> Vec<&str> {
        self.instances().filter(|it| it.is_down).map(|it| it.addr.as_str()).collect()
    }

    /// Returns the instances whose host is unknown.
    fn unplaced(&self) -> BTreeSet<usize> {
        self.positions_where(|instance| instance.known_host().is_none())
    }

    fn count_known_hosts(&self) -> usize {
        BTreeSet::from_iter(self.instances().filter_map(Instance::known_host)).len()
    }

    /// Returns each instance, each host with several, each rack and each zone, in this order.
    fn units(&self) -> Vec<Unit> {
        let mut units = Vec::new();
        let mut domains: BTreeMap<(Kind, &str), BTreeSet<usize>> = BTreeMap::new();
        for (node, instance) in self.instances().enumerate() {
            let name = instance.addr.clone();
            units.push(Unit { kind: Kind::Node, name, nodes: [node].into() });
            for domain in instance.domains() {
                domains.entry(domain).or_default().insert(node);
            }
        }
        for ((kind, name), nodes) in domains {
            // Losing a host with a single node is the same as losing that node.
            if kind != Kind::Host || nodes.len() > 1 {
                units.push(Unit { kind, name: name.into(), nodes });
            }
        }
        units
    }
}
