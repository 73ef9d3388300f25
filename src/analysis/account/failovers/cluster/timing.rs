//! Finds the time of each step of a failover in a cluster.

use engine::trace::phase::Milestones;
use std::collections::{BTreeMap, BTreeSet};

use crate::account::failovers::story::TraceStory;
use engine::base::SimTime;
use engine::trace::{Event, Fact, FactId, HostId, NodeId};

/// The nodes of a failover, and the period in which to look for its steps.
#[derive(Clone, Copy)]
pub(super) struct FailoverWindow {
    pub victim: HostId,
    pub victim_node: NodeId,
    pub winner: Option<HostId>,
    pub won: Option<SimTime>,
    pub from: SimTime,
    pub to: SimTime,
}

pub(super) struct Timing {
    pub milestones: Milestones,
    /// The event that shows the winner serving its slots.
    pub served: Option<FactId>,
}

impl Timing {
    pub fn of(story: TraceStory<'_>, window: FailoverWindow) -> Timing {
        let survivors = Survivors::of(story, window);
        let detection =
            Milestones { began: Some(window.from), ..survivors.detection(window.victim_node) };
        let (Some(winner), Some(won)) = (window.winner, window.won) else {
            return Timing { milestones: detection, served: None };
        };
        let election = survivors.election(winner, won);
        let served = survivors.first_service(winner, won);
        let states = survivors.last_state_changes();
        let writable = match served {
            Some(id) => story.time(id),
            None if states.contains_key(&winner) => None,
            // If the winner's cluster state never left ok, it serves its slots as soon as it wins.
            None => Some(won),
        };
        let are_all_ok = states.values().all(|e| e.fact == Fact::StateChanged { ok: true });
        let milestones = Milestones {
            scheduled: election.scheduled,
            asked: election.started,
            first_vote: election.first_vote,
            promoted: Some(won),
            writable,
            propagated: survivors.convergence(winner, won),
            all_ok: if are_all_ok { states.values().map(|e| e.at).max() } else { None },
            ..detection
        };
        Timing { milestones, served }
    }
}

/// The winner's last election, and the first vote that it got in any election.
#[derive(Default)]
struct ElectionTimes {
    scheduled: Option<SimTime>,
    started: Option<SimTime>,
    first_vote: Option<SimTime>,
}

/// The nodes other than the victim that run when the failover ends. Only their events count.
struct Survivors<'a> {
    story: TraceStory<'a>,
    hosts: BTreeSet<HostId>,
    events: Vec<(FactId, &'a Event)>,
}

impl<'a> Survivors<'a> {
    fn of(story: TraceStory<'a>, window: FailoverWindow) -> Survivors<'a> {
        let mut hosts = story.running(window.won.unwrap_or(window.to));
        hosts.remove(&window.victim);
        let all = story.between(window.from, window.to);
        let events = all.filter(|(_, e)| hosts.contains(&e.host)).collect();
        Survivors { story, hosts, events }
    }

    /// Returns the times of PFAIL and FAIL. Each node counts with its first mark.
    fn detection(&self, victim: NodeId) -> Milestones {
        let mut suspected = BTreeMap::new();
        let mut failed = BTreeMap::new();
        for (_, e) in &self.events {
            match e.fact {
                Fact::Pfail { node } if node == victim => {
                    suspected.entry(e.host).or_insert(e.at);
                }
                Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. }
                    if node == victim =>
                {
                    failed.entry(e.host).or_insert(e.at);
                }
                _ => {}
            }
        }
        Milestones {
            suspected: suspected.values().copied().min(),
            suspected_by_all: suspected.values().copied().max(),
            failed: failed.values().copied().min(),
            failed_by_all: failed.values().copied().max(),
            ..Milestones::default()
        }
    }

    fn election(&self, winner: HostId, won: SimTime) -> ElectionTimes {
        let mut election = ElectionTimes::default();
        for (_, e) in self.events.iter().filter(|(_, e)| e.at <= won) {
            match e.fact {
                Fact::ElectionScheduled { .. } if e.host == winner => {
                    election.scheduled = Some(e.at)
                }
                Fact::ElectionStarted { .. } if e.host == winner => election.started = Some(e.at),
                Fact::VoteGranted { to, .. } if self.story.owner(to) == Some(winner) => {
                    election.first_vote.get_or_insert(e.at);
                }
                _ => {}
            }
        }
        election
    }

    /// Returns the first write that the winner accepted, or else the change of its state to ok.
    fn first_service(&self, winner: HostId, won: SimTime) -> Option<FactId> {
        let own = || self.events.iter().filter(|(_, e)| e.host == winner && e.at >= won);
        let (id, _) = own()
            .find(|(_, e)| matches!(e.fact, Fact::WriteAccepted { by, .. } if by != winner))
            .or_else(|| own().find(|(_, e)| e.fact == Fact::StateChanged { ok: true }))?;
        Some(*id)
    }

    /// Returns when the last node moved the slots to the winner, if all have done so.
    fn convergence(&self, winner: HostId, won: SimTime) -> Option<SimTime> {
        let mut updated = BTreeMap::new();
        for (_, e) in self.events.iter().filter(|(_, e)| e.at >= won) {
            if let Fact::SlotsMoved { to, .. } = e.fact
                && self.story.owner(to) == Some(winner)
            {
                updated.insert(e.host, e.at);
            }
        }
        let all_know = self.hosts.iter().all(|host| *host == winner || updated.contains_key(host));
        all_know.then(|| updated.into_values().max().unwrap_or(won))
    }

    fn last_state_changes(&self) -> BTreeMap<HostId, &'a Event> {
        let mut last = BTreeMap::new();
        for &(_, e) in &self.events {
            if matches!(e.fact, Fact::StateChanged { .. }) {
                last.insert(e.host, e);
            }
        }
        last
    }
}
