//! The votes and promotions in the logs of all sentinels. They are collected in advance, because
//! clocks differ, so a line can be sorted after its consequences.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::group::{FailoverAttempt, LoggedCandidacy, MonitoredMaster};
use crate::ingest::{causes::node_of, distance, views::address};
use engine::base::Dur;
use engine::redis::registry::Registry;
use engine::trace::sentinel::{Detail, Kind, SentinelNote};
use engine::trace::{Fact, HostId, Trace};

/// Maximum time for other sentinels to learn of a failover.
const MAX_PROPAGATION: Dur = Dur::secs(300);

/// The votes for one sentinel in one epoch.
#[derive(Default)]
struct LoggedVotes {
    /// The sentinels that logged their vote.
    hosts: BTreeSet<HostId>,
    /// The ids of the voters, as far as any log has them.
    ids: BTreeSet<Arc<str>>,
}

#[derive(Default)]
pub(super) struct LoggedElections {
    votes: BTreeMap<LoggedCandidacy, LoggedVotes>,
    /// When a leader saw each new master promoted.
    promotions: BTreeMap<MonitoredMaster, Vec<u64>>,
}

/// Returns the id of the sentinel that wrote a log.
pub(super) fn sentinel_id(host: HostId, names: &Registry) -> Option<Arc<str>> {
    Some(names.node_name(node_of(host, names)?).to_string().into())
}

impl LoggedElections {
    pub fn collect(trace: &Trace, names: &Registry) -> LoggedElections {
        let mut elections = LoggedElections::default();
        for event in &trace.events {
            elections.record(event.host, event.clock, &event.fact, names);
        }
        elections
    }

    fn record(&mut self, host: HostId, now: u64, fact: &Fact, names: &Registry) {
        match fact {
            Fact::SentinelNote(SentinelNote::VoteHeard { by, leader, epoch }) => {
                let candidacy = LoggedCandidacy { id: leader.clone(), epoch: *epoch };
                self.votes.entry(candidacy).or_default().ids.insert(by.clone());
            }
            Fact::Sentinel(event) => {
                if let Detail::Vote { leader, epoch } = &event.detail {
                    let id = sentinel_id(host, names);
                    let candidacy = LoggedCandidacy { id: leader.clone(), epoch: *epoch };
                    let ballot = self.votes.entry(candidacy).or_default();
                    ballot.hosts.insert(host);
                    ballot.ids.extend(id);
                }
                if let (Kind::Promoted, Some(about)) = (event.event, &event.about) {
                    let master = MonitoredMaster::new(&about.group, address(&about.at));
                    self.promotions.entry(master).or_default().push(now);
                }
            }
            _ => {}
        }
    }

    pub fn votes_for(&self, attempt: &FailoverAttempt) -> Option<usize> {
        let vote = attempt.vote.as_ref()?;
        let ballot = self.votes.get(vote)?;
        let is_own_missing = ballot.hosts.contains(&attempt.by) && !ballot.ids.contains(&vote.id);
        Some(ballot.hosts.len().max(ballot.ids.len() + usize::from(is_own_missing)))
    }

    /// Returns whether a leader logged the promotion of which another sentinel learns `now`.
    pub fn has_promotion(&self, master: &MonitoredMaster, now: u64) -> bool {
        let Some(times) = self.promotions.get(master) else { return false };
        times.iter().any(|at| distance(*at, now) < MAX_PROPAGATION)
    }
}
