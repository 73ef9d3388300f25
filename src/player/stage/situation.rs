//! The state of the deployment in one word, from which the guide and the playback speed follow.

use super::{Scene, shards::Shard};
use crate::service::SHORTEST_OUTAGE;
use crate::trace::phase::Phase;
use crate::world::probe::view::Process;

/// The numbers are nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Situation {
    #[default]
    Forming,
    Healthy,
    /// A master is cut off from most other nodes, but none of them suspects it yet.
    CutOff(usize),
    /// A master is down, but no other node has noticed.
    Silent(usize),
    /// Some nodes suspect the master (PFAIL or SDOWN).
    Suspected(usize),
    /// Enough nodes agree that the master has failed (FAIL or ODOWN).
    Failed(usize),
    /// A replica or a sentinel is asking for votes.
    Voting {
        victim: usize,
        candidate: usize,
    },
    /// A replica has been promoted, but no write has reached it yet.
    Won {
        victim: usize,
        winner: usize,
    },
    Recovered {
        victim: usize,
        winner: usize,
    },
    /// The old master has rejoined as a replica.
    Returned {
        victim: usize,
        winner: usize,
    },
    /// Writes are not served, and no failover is about to change that.
    Unserved,
    /// The last outage has ended without a failover.
    Restored,
    /// Two masters accept writes to the same keys.
    TwoMasters,
    /// Only replicas are down. This one went down last.
    ReplicaDown(usize),
    /// This master is down or cut off, and nothing can replace it.
    ShardLost(usize),
    /// Too few masters or sentinels are running to elect anyone.
    NoMajority {
        left: usize,
        needed: usize,
    },
}

impl Scene<'_> {
    pub(super) fn find_situation(&self) -> Situation {
        match self.failover_situation() {
            Some(Situation::CutOff(_)) | None if self.service.has_two_masters() => {
                Situation::TwoMasters
            }
            Some(situation) => situation,
            None if self.is_down() => Situation::Unserved,
            None => self.served_situation(),
        }
    }

    /// Returns `None` unless a master is being replaced, or would have to be.
    fn failover_situation(&self) -> Option<Situation> {
        let is_troubled = |shard: &&Shard| self.needs_replacing(shard.master);
        if let Some(shard) = self.shards.iter().find(is_troubled) {
            return self.shard_situation(shard);
        }
        let failover = self.failover.as_ref()?;
        let victim = failover.victim;
        let Some(winner) = failover.winner else { return Some(self.voting(victim)) };
        // The other nodes need a moment to learn of the promotion.
        let is_spreading = self.now() < failover.last_phase_end() + SHORTEST_OUTAGE;
        (is_spreading && self.is_down()).then_some(Situation::Won { victim, winner })
    }

    fn served_situation(&self) -> Situation {
        let gone = (0..self.node_count()).filter(|&node| {
            !self.is_responsive(node)
                && self.successor(node).is_none()
                && self.shard_of(node).is_some_and(|shard| shard.master != node)
        });
        let last_gone = gone.filter_map(|node| Some((self.fault_time(node)?, node))).max();
        let promoted = self.failover.as_ref().map(|failover| failover.last_phase_end());
        if let Some((_, node)) = last_gone.filter(|(at, _)| Some(*at) > promoted) {
            return Situation::ReplicaDown(node);
        }
        let Some(failover) = &self.failover else {
            let was_down = !self.account.outages.is_empty();
            return if was_down { Situation::Restored } else { Situation::Healthy };
        };
        let victim = failover.victim;
        match failover.winner {
            None => self.voting(victim),
            Some(winner) if failover.current.is_some() => Situation::Won { victim, winner },
            Some(winner)
                if !failover.is_manual && self.is_responsive(victim) && !self.is_master(victim) =>
            {
                Situation::Returned { victim, winner }
            }
            Some(winner) => Situation::Recovered { victim, winner },
        }
    }

    fn shard_situation(&self, shard: &Shard) -> Option<Situation> {
        let (left, voters) = self.voter_counts();
        if left * 2 <= voters && voters > 1 {
            return Some(Situation::NoMajority { left, needed: voters / 2 + 1 });
        }
        let Some(failover) = &self.failover else {
            let master = shard.master;
            let is_back =
                self.is_responsive(master) || self.node(master).process == Process::Starting;
            return match (self.is_cut_off(master), is_back) {
                (true, true) => Some(Situation::CutOff(master)),
                (false, true) => None,
                (_, false) => Some(Situation::ShardLost(master)),
            };
        };
        let victim = failover.victim;
        Some(match failover.current {
            Some(Phase::Silence) if self.is_responsive(victim) => Situation::CutOff(victim),
            Some(Phase::Silence) => Situation::Silent(victim),
            _ if self.is_down() && self.obstacle(victim).is_some() => Situation::ShardLost(victim),
            Some(Phase::Agreement) => Situation::Suspected(victim),
            Some(Phase::ElectionDelay) => Situation::Failed(victim),
            _ => self.voting(victim),
        })
    }

    fn voting(&self, victim: usize) -> Situation {
        let request = self.latest_request_about(victim);
        let candidate = request.map_or(victim, |(candidate, _)| candidate);
        Situation::Voting { victim, candidate }
    }

    /// Returns the nodes that have a vote: the sentinels, or the masters that own slots.
    pub(super) fn voting_nodes(&self) -> Vec<usize> {
        let has_vote = |node: &usize| {
            self.is_sentinel(*node) || self.view.slots.iter().any(|run| run.owner == Some(*node))
        };
        (0..self.node_count()).filter(has_vote).collect()
    }

    /// Returns how many voters can take part in an election, and how many there are.
    fn voter_counts(&self) -> (usize, usize) {
        let electorate = self.voting_nodes();
        let present = |side: &Vec<usize>| {
            electorate
                .iter()
                .filter(|node| side.contains(node) && self.is_responsive(**node))
                .count()
        };
        (self.sides.iter().map(present).max().unwrap_or(0), electorate.len())
    }
}
