//! One election within a failover.

use super::sentinel::Leadership;
use engine::base::SimTime;
use engine::trace::{DenyReason, HostId};

/// The attempt of a replica to be elected master, or of a sentinel to be elected leader and to
/// promote a replica.
#[derive(Clone, Debug, PartialEq)]
pub struct AttemptRecord {
    pub candidate: HostId,
    pub epoch: u64,
    /// When the candidate asked for votes.
    pub began: SimTime,
    /// `None` while it is under way.
    pub end: Option<(SimTime, AttemptEnd)>,
    /// The answer of each voter. Empty after SENTINEL FAILOVER, unless that is COORDINATED.
    pub votes: Vec<VoteRecord>,
    /// The votes that count: in a cluster, those that reached the candidate.
    pub received: u32,
    /// `None` if the trace does not say.
    pub needed: Option<u32>,
    /// The other candidates that asked in the same epoch, in any shard.
    pub rivals: Vec<HostId>,
    /// `None` in a cluster.
    pub leadership: Option<Box<Leadership>>,
}

/// How an attempt ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AttemptEnd {
    /// The replica won, or the sentinel switched to the new master.
    Completed,
    NotElected,
    NoFitReplica,
    /// The selected replica was not promoted in time.
    PromotionTimedOut,
    /// Another candidate, whose name this is, was quicker.
    Superseded(String),
    /// The candidate's process ended.
    Died,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoteRecord {
    pub voter: HostId,
    /// When it voted in this epoch, or refused.
    pub at: Option<SimTime>,
    /// When the candidate learned of its vote.
    pub heard: Option<SimTime>,
    pub answer: Answer,
}

/// A voter's answer to a candidate. Other sentinels are given by their names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    Granted,
    /// A master refused.
    Denied(DenyReason),
    ForOther(String),
    AlreadyGiven {
        to: String,
        epoch: u64,
    },
    InLaterEpoch,
    NotRunning,
    CutOff,
    /// The voter was running, and no request reached it in time.
    Silent,
}

impl AttemptRecord {
    pub fn ending(&self) -> Option<&AttemptEnd> {
        self.end.as_ref().map(|(_, ending)| ending)
    }

    /// Returns whether this attempt made a replica the master. A sentinel's attempt goes on after
    /// that.
    pub fn has_promoted(&self) -> bool {
        match &self.leadership {
            Some(leadership) => leadership.milestones.promoted.is_some(),
            None => self.ending() == Some(&AttemptEnd::Completed),
        }
    }

    /// Returns the number of votes that were cast for the candidate.
    pub fn granted(&self) -> u32 {
        self.votes.iter().filter(|vote| vote.answer == Answer::Granted).count() as u32
    }

    pub fn denied(&self) -> u32 {
        self.votes.iter().filter(|vote| matches!(vote.answer, Answer::Denied(_))).count() as u32
    }
}
