//! Decides why nobody replaces a lost master, in a cluster and with sentinels.
//!
//! A world (`lost`), replies (`what_if`) and logs (`ingest`) each have a reader that fills in a
//! [`LostMaster`]. `obstacle_text` has the words.

use super::gate::Gate;
use engine::base::Dur;

/// What is known about a master that does not serve. A fact that is missing is unknown.
#[derive(Clone, Debug, Default)]
pub struct LostMaster {
    pub name: String,
    pub by_sentinels: bool,
    /// What keeps the voters from acting, however many they are.
    pub impediments: Vec<Obstacle>,
    pub votes: Option<Votes>,
    pub replicas: Vec<Heir>,
    /// Whether it has no other replicas than these.
    pub knows_all_replicas: bool,
    /// The step at which the processes themselves say that the failover stands.
    pub reached: Option<Gate>,
}

/// The masters with slots, or the sentinels, that could take part in an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Votes {
    pub able: usize,
    pub needed: usize,
    pub all: usize,
    /// Whether the others are only known to be silent towards some processes.
    pub is_second_hand: bool,
}

/// A replica of the lost master.
#[derive(Clone, Debug)]
pub struct Heir {
    pub name: String,
    /// `None` if nothing is known against it.
    pub drawback: Option<Drawback>,
}

/// Why a replica does not take over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Drawback {
    /// The deployment has no node at its address.
    Missing,
    Down,
    Silent,
    CutOff,
    /// It has `cluster-replica-no-failover yes`, or `replica-priority 0`.
    Declining,
    /// It has been without its master for too long.
    TooOld,
    NeverSynced,
    /// Too many voters do not have it in their tables.
    Unknown,
    /// The voters have seen a newer configEpoch of its master.
    OldEpoch,
    OldInfo,
    LacksConfig,
}

/// A reason why no replica takes over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The master is not in a cluster, and no sentinel monitors it.
    Unwatched,
    /// No other node of the cluster is running, or no sentinel.
    Alone,
    /// No running node has the master in its table.
    Forgotten,
    /// The master has come back without its nodes.conf.
    Emptied,
    /// Most masters cannot find each other since their addresses changed.
    Moved,
    /// The master is marked `noaddr`, and this version does not mark it FAIL then.
    NoAddress,
    /// These sentinels have stopped monitoring the master.
    Leavers(Vec<String>),
    /// The master's host name does not resolve, so sentinels do not recognise it.
    UnrecognisedName(String),
    /// These sentinels announce addresses at which they do not listen.
    WrongAddresses(Vec<String>),
    /// These sentinels do not know all others, perhaps since a SENTINEL RESET.
    Strangers {
        sentinels: Vec<String>,
        were_reset: bool,
    },
    SameId(Vec<String>),
    Tilt(Vec<String>),
    /// The master's host name does not resolve, and each lookup blocks a sentinel for this long.
    SlowLookups(String, Option<Dur>),
    TooFewVotes(Votes),
    NoReplica,
    Unfit(Drawback, Vec<String>),
}

impl Obstacle {
    fn gate(&self) -> Gate {
        match self {
            Obstacle::NoReplica | Obstacle::Unfit(..) | Obstacle::Emptied => Gate::Candidate,
            Obstacle::Unwatched | Obstacle::Alone | Obstacle::Forgotten => Gate::Suspicion,
            _ => Gate::Agreement,
        }
    }
}

impl LostMaster {
    /// Returns the known obstacles to an automatic failover.
    pub fn obstacles(&self) -> Vec<Obstacle> {
        let mut found = self.impediments.clone();
        // Sentinels that do not know enough others lack votes for that reason.
        if let Some(votes) = self.votes.filter(|votes| votes.able < votes.needed)
            && (votes.needed <= votes.all || found.is_empty())
        {
            found.push(Obstacle::TooFewVotes(votes));
        }
        found.extend(self.lack_of_replicas());
        // If a replica can take over, it does not matter that the master is empty.
        if found == [Obstacle::Emptied] { Vec::new() } else { found }
    }

    fn lack_of_replicas(&self) -> Vec<Obstacle> {
        if self.replicas.is_empty() && self.knows_all_replicas {
            return vec![Obstacle::NoReplica];
        }
        let mut groups: Vec<(Drawback, Vec<String>)> = Vec::new();
        for Heir { name, drawback } in &self.replicas {
            let Some(drawback) = *drawback else { return Vec::new() };
            match groups.iter_mut().find(|(known, _)| *known == drawback) {
                Some((_, names)) => names.push(name.clone()),
                None => groups.push((drawback, vec![name.clone()])),
            }
        }
        groups.into_iter().map(|(drawback, names)| Obstacle::Unfit(drawback, names)).collect()
    }

    /// Returns the step that the failover cannot pass, or else the one that it has reached.
    pub fn gate(&self) -> Option<Gate> {
        self.obstacles().iter().map(Obstacle::gate).min().or(self.reached)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_replicas(drawbacks: &[Option<Drawback>]) -> LostMaster {
        let heir = |(i, &drawback)| Heir { name: format!("r{i}"), drawback };
        LostMaster {
            replicas: drawbacks.iter().enumerate().map(heir).collect(),
            ..LostMaster::default()
        }
    }

    #[test]
    fn what_is_unknown_is_no_obstacle() {
        let unknown = with_replicas(&[]);
        assert_eq!((unknown.obstacles(), unknown.gate()), (vec![], None));
        let known = LostMaster { knows_all_replicas: true, ..unknown };
        assert_eq!(known.obstacles(), [Obstacle::NoReplica]);
    }

    #[test]
    fn one_fit_replica_is_enough() {
        let down = Some(Drawback::Down);
        assert_eq!(with_replicas(&[down, None]).obstacles(), []);
        let both = Obstacle::Unfit(Drawback::Down, vec!["r0".into(), "r1".into()]);
        assert_eq!(with_replicas(&[down, down]).obstacles(), [both]);
    }
}
