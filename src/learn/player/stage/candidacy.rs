//! The part that a cluster node has in an election: as a candidate, or as a voter.

use std::collections::BTreeMap;

use super::{Phrase, Scene};
use crate::player::ink::Ink;
use analysis::{EventKind, FailoverEvent};
use engine::base::{Dur, Id, SimTime, tr};
use engine::trace::HostId;
use support::Order as _;

/// How long a master says for whom it has voted.
const VOTE_SHOWN: Dur = Dur::secs(1);
/// An election that has shown no progress for this long is over.
const ELECTION_SHOWN: Dur = Dur::secs(5);

/// How far a replica's election has come.
#[derive(Clone, Copy)]
pub(super) enum Candidacy {
    Scheduled { due: SimTime, rank: u32 },
    Asking,
    Counting { votes: u32, needed: u32 },
}

impl Scene<'_> {
    /// Returns what a node has done in a cluster's failovers in the time for which elections are
    /// shown, the latest first.
    fn recent_events_of(&self, node: usize) -> &[FailoverEvent] {
        let by_host = self.derived.recent_events_of.get_or_init(|| {
            let mut by_host: BTreeMap<HostId, Vec<FailoverEvent>> = BTreeMap::new();
            for record in self.failovers.iter().filter(|record| record.cluster().is_some()) {
                for &event in record.events_between(self.ago(ELECTION_SHOWN), self.now()) {
                    by_host.entry(event.host).or_default().push(event);
                }
            }
            for events in by_host.values_mut() {
                events.order_by_key(|event| std::cmp::Reverse(event.id));
            }
            by_host
        });
        by_host.get(&HostId::new(node)).map_or(&[], Vec::as_slice)
    }

    /// Returns `None` unless the node is a replica whose election is scheduled or open.
    pub(super) fn candidacy(&self, node: usize) -> Option<Candidacy> {
        if self.failover().is_none() || !self.is_responsive(node) || self.is_master(node) {
            return None;
        }
        // The latest event about an election decides.
        for event in self.recent_events_of(node) {
            match event.kind {
                EventKind::GetsVote { votes, needed, .. } => {
                    return Some(Candidacy::Counting { votes, needed });
                }
                EventKind::AsksForVotes { .. } => return Some(Candidacy::Asking),
                EventKind::SchedulesElection { delay_ms, rank, .. } => {
                    let due = SimTime(event.at.0.saturating_add_signed(delay_ms * 1000));
                    return Some(Candidacy::Scheduled { due, rank });
                }
                EventKind::IsElected | EventKind::Withdraws => break,
                _ => {}
            }
        }
        None
    }

    pub(super) fn candidacy_line(&self, candidacy: Candidacy) -> Phrase {
        let forms = match candidacy {
            Candidacy::Scheduled { due, rank } => {
                let wait = Dur::ms(due.since(self.now().min(due)).as_ms()).rounded();
                vec![
                    tr!("rank {rank}: asks in {wait}", "排名 {rank}：{wait} 后拉票"),
                    tr!("asks in {wait}", "{wait} 后拉票"),
                    tr!("in {wait}", "{wait} 后"),
                ]
            }
            Candidacy::Asking => vec![tr!("asks for votes", "请求投票"), tr!("candidate", "候选")],
            Candidacy::Counting { votes, needed } => vec![
                tr!("has {votes} of {needed} votes", "已得 {votes} 票，需 {needed} 票"),
                tr!("{votes}/{needed} votes", "{votes}/{needed} 票"),
            ],
        };
        Phrase::of(forms, Ink::Strong)
    }

    /// Returns the candidate that a master has just voted for.
    pub(super) fn voted_for(&self, node: usize) -> Option<usize> {
        self.failover()?;
        self.recent_events_of(node).iter().find_map(|event| match event.kind {
            EventKind::Votes { candidate, .. } if event.at >= self.ago(VOTE_SHOWN) => {
                Some(candidate.index())
            }
            _ => None,
        })
    }
}
