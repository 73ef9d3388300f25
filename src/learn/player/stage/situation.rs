//! The state of the deployment in one word, from which the guide and the playback speed follow.

use super::failover::{FailoverProgress, VoteRequest};
use super::sentinels::is_leading;
use super::{Scene, shards::StageShard};
use analysis::Obstacle;
use engine::base::Id;
use engine::service::{MIN_OUTAGE, Reason};
use engine::trace::{CantFailover, HostId};
use engine::world::probe::sentinels::GroupView;
use engine::world::probe::view::{Opinion, Process};

/// What is happening to the deployment. Nodes are given by their index in the plan.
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
    /// A sentinel has been elected, and is promoting a replica.
    Promoting {
        victim: usize,
        leader: usize,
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
    /// Writes have been lost without an outage.
    Damaged,
    /// Writes are served, although a fault is in force.
    Weakened,
    /// This master is down or cut off, and nothing can replace it.
    ShardLost(usize),
    /// Too few masters or sentinels are running to elect anyone.
    NoMajority(usize),
}

impl Situation {
    /// Returns the master that is being replaced, or would have to be.
    pub(super) fn victim(self) -> Option<usize> {
        match self {
            Situation::CutOff(victim)
            | Situation::Silent(victim)
            | Situation::Suspected(victim)
            | Situation::Failed(victim)
            | Situation::Voting { victim, .. }
            | Situation::Promoting { victim, .. }
            | Situation::ShardLost(victim)
            | Situation::NoMajority(victim) => Some(victim),
            _ => None,
        }
    }

    /// Whether writes are served, and nothing is under way.
    pub fn is_calm(self) -> bool {
        matches!(
            self,
            Situation::Healthy | Situation::Restored | Situation::Damaged | Situation::Weakened
        )
    }
}

impl Scene<'_> {
    pub fn situation(&self) -> Situation {
        *self.derived.situation.get_or_init(|| self.find_situation())
    }

    fn find_situation(&self) -> Situation {
        if self.world.formed_at.is_none() {
            return Situation::Forming;
        }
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
        let is_troubled = |shard: &&StageShard| self.needs_replacing(shard.master);
        if let Some(shard) = self.shards().iter().find(is_troubled) {
            return self.shard_situation(shard);
        }
        let failover = self.failover()?;
        let victim = failover.victim;
        let Some(winner) = failover.winner else { return self.election(victim) };
        // The other nodes need a moment to learn of the promotion.
        let is_spreading = self.now() < failover.promoted + MIN_OUTAGE;
        (is_spreading && self.is_down()).then_some(Situation::Won { victim, winner })
    }

    /// A failover or an outage that is over remains the subject until the next command or fault.
    fn served_situation(&self) -> Situation {
        let recent = if let Some(failover) = self.failover()
            && let Some(winner) = failover.winner
        {
            self.situation_after(failover, winner)
        } else if self
            .availability
            .outages
            .last()
            .is_some_and(|outage| self.is_news(outage.span.to))
        {
            Some(Situation::Restored)
        } else if self.node_hosts().any(|node| self.is_stray(node)) {
            // After SENTINEL FAILOVER, the new master is one before any sentinel names it.
            self.node_hosts().find_map(|node| self.election(node))
        } else {
            None
        };
        recent.unwrap_or_else(|| self.steady_situation())
    }

    /// Returns `None` once the failover is old news.
    fn situation_after(&self, failover: &FailoverProgress, winner: usize) -> Option<Situation> {
        let victim = failover.victim;
        let is_back = self.is_responsive(victim) && !self.is_master(victim);
        if self.is_master(winner) && failover.awaits_first_write {
            Some(Situation::Won { victim, winner })
        } else if !self.is_news(failover.served_at()) {
            None
        } else if self.is_master(winner) && is_back && !failover.is_manual {
            Some(Situation::Returned { victim, winner })
        } else {
            Some(Situation::Recovered { victim, winner })
        }
    }

    fn steady_situation(&self) -> Situation {
        if self.has_faults() {
            Situation::Weakened
        } else if self.loss().is_some() {
            Situation::Damaged
        } else {
            Situation::Healthy
        }
    }

    /// Reads the step of a failover from what the nodes think now. Its history would mislead,
    /// because suspicions are withdrawn and elections expire.
    fn shard_situation(&self, shard: &StageShard) -> Option<Situation> {
        if let Some(Obstacle::TooFewVotes(_)) = self.obstacle(shard.master) {
            return Some(Situation::NoMajority(shard.master));
        }
        let Some(failover) = self.failover() else {
            return self.situation_without_failover(shard.master);
        };
        let victim = failover.victim;
        let verdict = self.verdict_on(victim);
        if verdict != Opinion::Fine && self.is_down() && self.obstacle(victim).is_some() {
            return Some(Situation::ShardLost(victim));
        }
        self.election(victim).or(match verdict {
            Opinion::Failed => Some(Situation::Failed(victim)),
            Opinion::Suspected => Some(Situation::Suspected(victim)),
            _ if !self.is_responsive(victim) => Some(Situation::Silent(victim)),
            _ => self.is_cut_off(victim).then_some(Situation::CutOff(victim)),
        })
    }

    fn situation_without_failover(&self, master: usize) -> Option<Situation> {
        let is_back = self.is_responsive(master) || self.node(master).process == Process::Starting;
        if is_back && self.is_cut_off(master) {
            Some(Situation::CutOff(master))
        } else if !is_back || self.service.reason_of(HostId::new(master)) == Some(Reason::Busy) {
            Some(Situation::ShardLost(master))
        } else {
            None
        }
    }

    /// Returns the worst that a running node thinks of a master.
    fn verdict_on(&self, master: usize) -> Opinion {
        let mut opinions = Vec::new();
        for node in self.node_hosts().filter(|&node| self.is_responsive(node)) {
            opinions.push(self.opinion(node, master));
        }
        for (_, group) in self.watchers_of(master) {
            opinions.extend(group.master.s_down.then_some(Opinion::Suspected));
            opinions.extend(group.master.o_down.then_some(Opinion::Failed));
        }
        let mut verdicts = [Opinion::Failed, Opinion::Suspected].into_iter();
        verdicts.find(|verdict| opinions.contains(verdict)).unwrap_or(Opinion::Fine)
    }

    /// Returns the running sentinels that name this master, with what they know of it.
    pub(super) fn watchers_of(&self, master: usize) -> Vec<(usize, GroupView)> {
        let mut watchers = Vec::new();
        for view in self.world.sentinel_views() {
            let sentinel = view.host.index();
            for group in view.groups {
                if self.is_responsive(sentinel) && group.master.name == self.name(master) {
                    watchers.push((sentinel, group));
                }
            }
        }
        watchers
    }

    /// Returns the election that is under way, or the promotion that follows a sentinel's.
    fn election(&self, victim: usize) -> Option<Situation> {
        let watchers = self.watchers_of(victim);
        if let Some(&(leader, _)) = watchers.iter().find(|(_, group)| is_leading(group)) {
            return Some(Situation::Promoting { victim, leader });
        }
        if let Some(&(candidate, _)) = watchers.iter().find(|(_, group)| group.in_failover) {
            return Some(Situation::Voting { victim, candidate });
        }
        let failover = self.failover()?;
        let VoteRequest { candidate, at: asked } = self.latest_request_about(victim)?;
        let election = &self.world.bus(HostId::new(candidate))?.election;
        let is_open = asked >= failover.began
            && election.sent
            && election.cant != Some(CantFailover::Expired)
            && self.is_responsive(candidate)
            && !self.is_master(candidate);
        is_open.then_some(Situation::Voting { victim, candidate })
    }

    /// Returns the nodes that have a vote: the sentinels, or the masters that own slots.
    pub(super) fn voting_nodes(&self) -> Vec<usize> {
        let has_vote =
            |node: &usize| self.is_sentinel(*node) || !self.owned_ranges(*node).is_empty();
        self.node_hosts().filter(has_vote).collect()
    }
}
