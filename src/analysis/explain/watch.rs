//! What the sentinels know about a master, and whether they can replace it.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::obstacle::Heir;
use super::reach::NodeReach;
use engine::base::Dur;
use engine::redis::rules::majority;

/// A master as seen by its sentinels.
#[derive(Clone, Debug)]
pub(crate) struct MonitoredMaster {
    /// The sentinels' name for the master.
    pub group: String,
    /// Name of the node, or its address if the deployment has no node there.
    pub master: String,
    pub is_down: bool,
    pub sentinels: Vec<SentinelKnowledge>,
    /// The master's host name as known to the sentinels, if it no longer resolves.
    pub unresolved_name: Option<UnresolvedName>,
}

/// A host name that does not resolve while its node is down.
#[derive(Clone, Debug)]
pub(crate) struct UnresolvedName {
    pub name: String,
    /// How long a lookup blocks a sentinel.
    pub lookup: Dur,
    /// Whether other sentinels recognise the master when queried about it. Before Redis 6.2.7 they
    /// do not, so the sentinels cannot agree that it is down.
    pub is_recognised: bool,
}

/// One sentinel's view of a master.
#[derive(Clone, Debug)]
pub(crate) struct SentinelKnowledge {
    pub name: String,
    pub myid: String,
    pub master: String,
    pub config_epoch: u64,
    pub quorum: usize,
    /// Whether it does not listen at its `announce-ip`.
    pub has_wrong_address: bool,
    pub peers: Vec<KnownPeer>,
    pub replicas: Vec<Heir>,
    pub sees_down: bool,
    /// Whether the sentinel is replacing the master because of SENTINEL FAILOVER.
    pub is_forcing: bool,
    pub tilt: bool,
    /// Whether it has had a SENTINEL RESET.
    pub was_reset: bool,
}

/// A peer known to a sentinel.
#[derive(Clone, Debug)]
pub(crate) struct KnownPeer {
    pub id: String,
    pub at: String,
}

/// The prospects of a failover led by one sentinel, given the nodes that it can reach.
#[derive(Clone, Debug)]
pub(crate) struct Prospect<'a> {
    pub by: &'a SentinelKnowledge,
    /// Number of sentinels that can agree that the master is down.
    pub agreeing: usize,
    /// Number of sentinels that can vote.
    pub votes: usize,
    pub needed: usize,
    /// Number of replicas that can be promoted.
    pub eligible_replicas: usize,
}

impl Prospect<'_> {
    pub fn has_quorum(&self) -> bool {
        self.agreeing >= self.by.quorum
    }

    pub fn has_majority(&self) -> bool {
        self.votes >= self.needed
    }

    pub fn can_be_elected(&self) -> bool {
        self.has_quorum() && self.has_majority()
    }

    pub fn can_succeed(&self) -> bool {
        self.can_be_elected() && self.eligible_replicas > 0
    }
}

impl SentinelKnowledge {
    pub fn knows(&self, id: &str) -> bool {
        self.myid == id || self.peers.iter().any(|peer| peer.id == id)
    }

    /// Returns the number of sentinels that this one knows, itself included.
    pub fn known_sentinels(&self) -> usize {
        1 + self.peers.len()
    }

    /// Returns the number of votes that this sentinel needs to lead a failover.
    pub fn votes_needed(&self) -> usize {
        votes_needed(self.known_sentinels(), self.quorum)
    }
}

/// Returns the number of votes that a sentinel needs to lead a failover. `known` includes the
/// sentinel itself.
pub fn votes_needed(known: usize, quorum: usize) -> usize {
    majority(known).max(quorum)
}

impl MonitoredMaster {
    /// Returns the potential attempt by the sentinel that is best placed to lead a failover. Among
    /// equals, that is the first.
    pub(super) fn best_prospect(&self, reach: NodeReach<'_>) -> Option<Prospect<'_>> {
        let prospects = self.running(reach).map(|by| self.prospect_of(by, reach));
        prospects.min_by_key(|it| {
            Reverse((
                it.can_succeed(),
                it.has_quorum(),
                it.has_majority(),
                it.eligible_replicas > 0,
            ))
        })
    }

    /// Returns the running sentinels that know the current master.
    fn running(&self, reach: NodeReach<'_>) -> impl Iterator<Item = &SentinelKnowledge> {
        self.sentinels.iter().filter(move |s| s.master == self.master && reach.is_running(&s.name))
    }

    fn prospect_of<'a>(&'a self, by: &'a SentinelKnowledge, reach: NodeReach<'_>) -> Prospect<'a> {
        let is_heard = |s: &&SentinelKnowledge| {
            let is_known = s.myid != by.myid && by.peers.iter().any(|other| other.id == s.myid);
            is_known && !s.has_wrong_address && reach.connects(&by.name, &s.name)
        };
        let heard: Vec<&SentinelKnowledge> = self.running(reach).filter(is_heard).collect();
        let alert = heard.iter().copied().filter(|s| !s.tilt);
        Prospect {
            by,
            agreeing: if by.tilt { 0 } else { 1 + distinct_ids(alert) },
            votes: 1 + distinct_ids(heard.iter().copied()),
            needed: by.votes_needed(),
            eligible_replicas: by
                .replicas
                .iter()
                .filter(|r| r.drawback.is_none() && reach.connects(&by.name, &r.name))
                .count(),
        }
    }

    /// Returns whether another sentinel has the same id.
    pub fn has_twin(&self, sentinel: &SentinelKnowledge) -> bool {
        self.sentinels
            .iter()
            .any(|other| other.name != sentinel.name && other.myid == sentinel.myid)
    }
}

/// Sentinels with the same id count as one.
fn distinct_ids<'a>(sentinels: impl Iterator<Item = &'a SentinelKnowledge>) -> usize {
    BTreeSet::from_iter(sentinels.map(|sentinel| &sentinel.myid)).len()
}
