//! Nodes by their role, or at random: `master of n1`, `any 2 nodes`, `any zone`.

use std::collections::BTreeMap;
use std::fmt;

use super::{Choice, Setback};
use crate::base::{Id as _, Rng};
use crate::trace::HostId;
use crate::world::{World, plan::Place};

/// What stands between the names and selectors in the `node` of a template.
pub const SEPARATOR: &str = ", ";

/// It may also follow `replica of`, in the place of a name.
pub const MASTER_BY_SEED: &str = "master by seed";

const NUMBERS: [&str; 5] = ["one", "two", "three", "four", "five"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Selector {
    /// The present master of the shard in which this node began.
    MasterOf(String),
    /// One of the replicas of that master.
    ReplicaOf(String),
    ReplicasOf(String),
    All(Group),
    Any(usize, Group),
    /// One of the group. Consecutive seeds take its members in turn.
    BySeed(Group),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    Node,
    Master,
    Replica,
    Sentinel,
    Host,
    Rack,
    Zone,
}

/// Which hosts of a machine, rack or zone are meant.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Members {
    Nodes,
    NodesAndClients,
}

impl Group {
    const ALL: [Group; 7] = [
        Group::Node,
        Group::Master,
        Group::Replica,
        Group::Sentinel,
        Group::Host,
        Group::Rack,
        Group::Zone,
    ];

    fn parse(word: &str) -> Option<Group> {
        let singular = word.strip_suffix('s').unwrap_or(word);
        Group::ALL.into_iter().find(|group| group.word() == singular)
    }

    pub fn word(self) -> &'static str {
        match self {
            Group::Node => "node",
            Group::Master => "master",
            Group::Replica => "replica",
            Group::Sentinel => "sentinel",
            Group::Host => "host",
            Group::Rack => "rack",
            Group::Zone => "zone",
        }
    }

    /// Returns the name of a place, if this is a group of places.
    pub fn name_in(self, place: &Place) -> Option<&String> {
        match self {
            Group::Host => place.host.as_ref(),
            Group::Rack => place.rack.as_ref(),
            Group::Zone => place.zone.as_ref(),
            _ => None,
        }
    }

    pub fn is_place(self) -> bool {
        matches!(self, Group::Host | Group::Rack | Group::Zone)
    }
}

impl Selector {
    pub fn parse(text: &str) -> Option<Selector> {
        let words = Vec::from_iter(text.split_whitespace());
        Some(match *words.strip_prefix(&["the"]).unwrap_or(&words) {
            ["master", "of", node] => Selector::MasterOf(node.into()),
            ["replica", "of", node] => Selector::ReplicaOf(node.into()),
            ["replicas", "of", node] => Selector::ReplicasOf(node.into()),
            ["replica", "of", "master", "by", "seed"] => Selector::ReplicaOf(MASTER_BY_SEED.into()),
            ["all", group] => Selector::All(Group::parse(group)?),
            [group, "by", "seed"] => Selector::BySeed(Group::parse(group)?),
            ["any", group] => Selector::Any(1, Group::parse(group)?),
            ["any", number, group] => {
                let spelt = NUMBERS.iter().position(|known| *known == number).map(|i| i + 1);
                let count = spelt.or(number.parse().ok()).filter(|&count| count > 0)?;
                Selector::Any(count, Group::parse(group)?)
            }
            _ => return None,
        })
    }
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Selector::MasterOf(node) => write!(f, "master of {node}"),
            Selector::ReplicaOf(node) => write!(f, "replica of {node}"),
            Selector::ReplicasOf(node) => write!(f, "replicas of {node}"),
            Selector::All(group) => write!(f, "all {}s", group.word()),
            Selector::BySeed(group) => write!(f, "{} by seed", group.word()),
            Selector::Any(1, group) => write!(f, "any {}", group.word()),
            Selector::Any(count, group) => write!(f, "any {count} {}s", group.word()),
        }
    }
}

impl World {
    /// Returns the hosts that names and selectors stand for now. No selector chooses a host twice,
    /// or one that is `taken`.
    pub(super) fn choose(
        &mut self,
        words: &[impl AsRef<str>],
        taken: &[HostId],
        members: Members,
        rng: &mut Rng,
    ) -> Result<Vec<HostId>, Setback> {
        let mut chosen = Vec::from_iter(words.iter().filter_map(|word| self.host(word.as_ref())));
        for selector in words.iter().filter_map(|word| Selector::parse(word.as_ref())) {
            let mut options = self.options(&selector, members);
            options.retain(|hosts| hosts.iter().any(|h| !chosen.contains(h) && !taken.contains(h)));
            let wanted = match selector {
                Selector::Any(count, _) => count,
                Selector::MasterOf(_) | Selector::ReplicaOf(_) | Selector::BySeed(_) => 1,
                Selector::ReplicasOf(_) | Selector::All(_) => options.len().max(1),
            };
            if options.len() < wanted {
                return Err(Setback::TooFew(selector, options.len()));
            }
            if let Selector::BySeed(_) = selector {
                options = Vec::from_iter(self.by_seed(options));
            }
            while options.len() > wanted {
                options.remove(rng.below(options.len() as u32) as usize);
            }
            let mut hosts = options.concat();
            hosts.retain(|host| !chosen.contains(host));
            chosen.extend(&hosts);
            self.routines.choices.push(Choice { at: self.now, selector, hosts });
        }
        Ok(chosen)
    }

    /// Returns the option whose turn it is. Consecutive seeds take them in order.
    fn by_seed<T>(&self, options: Vec<T>) -> Option<T> {
        let turn = self.seed.wrapping_sub(1).checked_rem(options.len() as u64)?;
        options.into_iter().nth(turn as usize)
    }

    /// Returns what a selector can choose from: running nodes, or the hosts of each place that has
    /// one.
    fn options(&self, selector: &Selector, members: Members) -> Vec<Vec<HostId>> {
        let master_of = |name: &str| match name {
            MASTER_BY_SEED => {
                self.by_seed(self.options(&Selector::All(Group::Master), members).concat())
            }
            _ => self.master_of_shard(self.host(name)?),
        };
        let mut nodes = Vec::from_iter(self.node_hosts().filter(|&host| self.hosts[host].is_up()));
        match selector {
            Selector::MasterOf(name) => nodes = Vec::from_iter(master_of(name)),
            Selector::ReplicaOf(name) | Selector::ReplicasOf(name) => {
                nodes = master_of(name).map_or(Vec::new(), |master| self.followers(master));
            }
            Selector::All(group) | Selector::Any(_, group) | Selector::BySeed(group)
                if group.is_place() =>
            {
                return self.places(*group, members);
            }
            Selector::All(group) | Selector::Any(_, group) | Selector::BySeed(group) => {
                nodes.retain(|&node| self.has_role(node, *group));
            }
        }
        nodes.into_iter().map(|node| vec![node]).collect()
    }

    fn has_role(&self, node: HostId, group: Group) -> bool {
        match group {
            Group::Master if self.is_cluster() => {
                self.claimed(node).is_some_and(|slots| !slots.is_empty())
            }
            Group::Master => self.master_of_shard(node) == Some(node),
            Group::Replica => self.server(node).is_some_and(|server| !server.is_master()),
            Group::Sentinel => self.sentinel(node).is_some(),
            _ => true,
        }
    }

    fn places(&self, group: Group, members: Members) -> Vec<Vec<HostId>> {
        let is_node = |host: &HostId| host.index() < self.plan.nodes.len();
        let mut places: BTreeMap<&String, Vec<HostId>> = BTreeMap::new();
        for host in
            self.planned_hosts().filter(|host| members == Members::NodesAndClients || is_node(host))
        {
            if let Some(name) = group.name_in(&self.hosts[host].place) {
                places.entry(name).or_default().push(host);
            }
        }
        let runs = |host: &HostId| is_node(host) && self.hosts[*host].is_up();
        places.into_values().filter(|hosts| hosts.iter().any(runs)).collect()
    }

    /// Returns the nodes and the clients of the plan.
    pub(super) fn planned_hosts(&self) -> impl Iterator<Item = HostId> + use<> {
        (0..self.plan.nodes.len() + self.plan.clients.len()).map(HostId::new)
    }
}
