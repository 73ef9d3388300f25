//! What the sentinels know about a master, and whether they can replace it. `sentinel::obstacle`
//! says why not.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::reach::NodeReach;
use crate::base::{Dur, listed, tr};
use crate::redis::rules::majority;
use crate::trace::thought::Unfit;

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
    /// Its `announce-ip`, if it does not listen there.
    pub wrong_address: Option<String>,
    pub peers: Vec<KnownPeer>,
    pub replicas: Vec<KnownReplica>,
    pub sees_down: bool,
    /// Whether the sentinel is replacing the master because of SENTINEL FAILOVER.
    pub is_forcing: bool,
    pub tilt: bool,
    /// Time of the sentinel's last SENTINEL RESET, in microseconds since the deployment was formed.
    pub reset_at: Option<i64>,
}

/// A peer known to a sentinel.
#[derive(Clone, Debug)]
pub(crate) struct KnownPeer {
    pub id: String,
    pub at: String,
}

/// A replica known to a sentinel.
#[derive(Clone, Debug)]
pub(crate) struct KnownReplica {
    pub name: String,
    /// Why the replica cannot be promoted, or `None` if it can.
    pub drawback: Option<Drawback>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Drawback {
    /// The deployment has no node at its address.
    Missing,
    Down,
    CutOff,
    Unfit(Unfit),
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
pub(crate) fn votes_needed(known: usize, quorum: usize) -> usize {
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
            is_known && s.wrong_address.is_none() && reach.connects(&by.name, &s.name)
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

/// Explains that these sentinels are in TILT, so they do not report a master as down.
pub(crate) fn describe_tilt(names: &[&str]) -> String {
    let who = listed(names);
    let is = if names.len() == 1 { "is" } else { "are" };
    tr!(
        "{who} {is} in TILT: until it ends, a sentinel does not report a master as down",
        "{who} 处于 TILT 模式：在它结束之前，哨兵不会报告主节点下线"
    )
}

/// Explains how a lost node's unresolvable host name causes TILT. `lookup` is how long a DNS lookup
/// blocks a sentinel, if known.
pub(crate) fn describe_slow_lookups(name: &str, lookup: Option<Dur>) -> String {
    match lookup.map(Dur::rounded) {
        Some(time) => tr!(
            "{name} does not resolve any more. Each lookup blocks a sentinel for {time}, and more \
             than 2 s cause TILT",
            "{name} 已无法解析。每次查询都会让哨兵阻塞 {time}，而阻塞超过 2 s 就会进入 TILT 模式"
        ),
        None => tr!(
            "{name} does not resolve any more. Each lookup blocks a sentinel, and more than 2 s \
             cause TILT",
            "{name} 已无法解析。每次查询都会让哨兵阻塞，而阻塞超过 2 s 就会进入 TILT 模式"
        ),
    }
}
