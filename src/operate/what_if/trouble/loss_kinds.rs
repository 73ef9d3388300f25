//! Groups the losses that differ only in which of some equal nodes they hit.

use std::collections::BTreeSet;

use engine::base::Id as _;
use engine::params::Config;
use engine::redis::access::Access;
use engine::redis::repl::LinkState;
use engine::redis::rules::Version;
use engine::trace::HostId;
use engine::world::World;
use engine::world::plan::ClockSpec;

/// Losses of one kind have the same effect. This has the members of each shard concerned.
pub(super) type LossKind = Vec<Vec<MemberKind>>;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MemberKind {
    representative: usize,
    is_lost: bool,
}

/// All lists have an entry for each node of a world.
#[derive(Default)]
pub(super) struct LossKinds {
    /// Its master, or the node itself.
    heads: Vec<usize>,
    /// The nodes whose head it is.
    shards: Vec<Vec<usize>>,
    /// The first node that has the same role, settings and state.
    representatives: Vec<usize>,
}

/// What a server's part in a failover depends on.
#[derive(PartialEq)]
struct Traits<'a> {
    owns_slots: Option<bool>,
    link: LinkState,
    version: Version,
    conf: Config,
    access: &'a Access,
    clock: ClockSpec,
}

impl LossKinds {
    /// Treats no two nodes as equal.
    pub fn apart(w: &World) -> LossKinds {
        let count = w.plan.nodes.len();
        let head = |node| w.followed_by(HostId::new(node)).map_or(node, HostId::index);
        let heads = Vec::from_iter((0..count).map(head));
        let mut shards = vec![Vec::new(); count];
        for (node, &head) in heads.iter().enumerate() {
            shards[head].push(node);
        }
        LossKinds { heads, shards, representatives: (0..count).collect() }
    }

    pub fn of(w: &World) -> LossKinds {
        let mut kinds = LossKinds::apart(w);
        let mut known: Vec<(Traits<'_>, usize)> = Vec::new();
        for node in w.node_hosts() {
            let Some(own) = traits(w, node) else { continue };
            match known.iter().find(|(traits, _)| *traits == own) {
                Some(&(_, first)) => kinds.representatives[node.index()] = first,
                None => known.push((own, node.index())),
            }
        }
        kinds
    }

    /// Returns whether a loss takes a master with slots and all of its replicas. A drill would only
    /// wait for its time limit.
    pub fn takes_whole_shard(&self, w: &World, lost: &[usize]) -> bool {
        let has_slots = |node| w.claimed(HostId::new(node)).is_some_and(|slots| !slots.is_empty());
        let is_gone = |head: usize| self.shards[head].iter().all(|node| lost.contains(node));
        lost.iter().any(|&node| has_slots(node) && is_gone(node))
    }

    pub fn of_loss(&self, lost: &[usize]) -> LossKind {
        let member = |node: &usize| MemberKind {
            representative: self.representatives[*node],
            is_lost: lost.contains(node),
        };
        let mut kind = Vec::new();
        for head in BTreeSet::from_iter(lost.iter().map(|&node| self.heads[node])) {
            let mut members = Vec::from_iter(self.shards[head].iter().map(member));
            members.sort_unstable();
            kind.push(members);
        }
        kind.sort_unstable();
        kind
    }
}

/// Returns `None` for a node that is like no other: a sentinel, or one that is down or cut off.
fn traits(w: &World, node: HostId) -> Option<Traits<'_>> {
    let server = w.server(node)?;
    if w.node_hosts().any(|other| w.is_cut_between(node, other)) {
        return None;
    }
    let spec = &w.plan.nodes[node.index()];
    let mut conf = Config::clone(&server.conf);
    conf.port = 0;
    Some(Traits {
        owns_slots: w.claimed(node).map(|slots| !slots.is_empty()),
        link: server.repl.state,
        version: spec.rules.version,
        conf,
        access: &spec.access,
        clock: spec.clock,
    })
}
