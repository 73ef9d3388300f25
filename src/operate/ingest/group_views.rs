//! What all sentinels together believe about one monitored master.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Sighting;
use super::verdict::Quote;
use super::views::{LoggedView, address};
use analysis::{Votes, votes_needed};
use engine::trace::HostId;
use engine::trace::sentinel::{Detail, SentinelEvent, Subject, Watched};

#[derive(Default)]
pub(super) struct GroupViews {
    pub by_host: BTreeMap<HostId, LoggedView>,
    pub quorum: Option<usize>,
    /// The addresses of the masters that were replaced.
    pub former_masters: BTreeSet<String>,
    /// The address of every sentinel that was ever seen, by id.
    pub addresses: BTreeMap<Arc<str>, String>,
}

impl GroupViews {
    pub fn apply_event(&mut self, line: Quote, event: &SentinelEvent, about: &Subject) {
        if let Detail::Agree { quorum, .. } | Detail::Quorum(quorum) = event.detail {
            self.quorum = usize::try_from(quorum).ok().filter(|quorum| *quorum > 0);
        }
        let view = self.by_host.entry(line.host).or_default();
        let replaced = view.apply_event(line, event, about);
        self.former_masters.extend(replaced);
        if about.kind == Watched::Sentinel {
            self.addresses.insert(about.name.clone(), address(&about.at));
        }
    }

    /// Returns the sentinels that seem to run. One that is only cut off loses the others too, so
    /// a sentinel that the others have lost, and that has not lost them, has stopped.
    pub fn running(&self) -> Vec<(HostId, &LoggedView)> {
        let has_stopped = |view: &LoggedView| {
            view.has_exited || self.by_host.values().any(|other| other.has_outlived(view))
        };
        let all = self.by_host.iter().map(|(&host, view)| (host, view));
        all.filter(|(_, view)| !has_stopped(view)).collect()
    }

    /// Returns whether every running sentinel considers its master down.
    pub fn is_down(&self) -> bool {
        let running = self.running();
        !running.is_empty()
            && running.iter().all(|(_, view)| view.announced_master_down().is_some())
    }

    /// Returns when the master was first considered down, and by which sentinel.
    pub fn first_down(&self, master: &str) -> Option<Sighting> {
        let views = self.by_host.iter();
        views.filter_map(|(&by, view)| Some(Sighting { at: view.suspected_at(master)?, by })).min()
    }

    /// Returns the least number of votes that a sentinel needs if it knows `known`, with itself.
    pub fn votes_needed(&self, known: usize) -> usize {
        votes_needed(known, self.quorum.unwrap_or(0))
    }

    /// Returns the votes that a sentinel can get, if its log shows all that it knows. A log that
    /// begins later names only those that are down.
    pub fn votes(&self, view: &LoggedView) -> Option<Votes> {
        let all = view.sentinels.len() + 1;
        let knows_all = all > 1 && view.sentinels.values().all(|peer| peer.was_discovered);
        let able = view.reached_sentinels();
        let needed = self.votes_needed(all);
        knows_all.then_some(Votes { able, needed, all, is_second_hand: true })
    }
}
