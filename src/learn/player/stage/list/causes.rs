//! What led to an event. The trace names one cause at most, and none for a silence.

use std::collections::{BTreeMap, BTreeSet};

use crate::player::stage::Scene;
use engine::base::Id;
use engine::trace::sentinel::{Kind, SentinelNote};
use engine::trace::thought::SentinelThought;
use engine::trace::{Event, Fact};

/// Events are named by their indexes in the trace.
#[derive(Clone, Debug, Default)]
pub(super) struct Causes {
    further: BTreeMap<usize, Vec<usize>>,
    /// The faults that still hold: of each host, and of each link by its ends.
    faults: BTreeMap<usize, usize>,
    cuts: BTreeMap<(usize, usize), usize>,
    /// By holder and suspect: the suspicions that still hold, and who has reported the same.
    suspicions: BTreeMap<(usize, usize), usize>,
    reporters: BTreeMap<(usize, usize), Vec<usize>>,
    /// What each host has collected for its next decision: votes, or the opinions of sentinels.
    support: BTreeMap<usize, Vec<usize>>,
}

impl Causes {
    /// Returns all events that led to this one.
    pub fn of(&self, effect: usize, record: &[Event]) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        let mut open = vec![effect];
        while let Some(index) = open.pop() {
            let cause = record[index].cause;
            let recorded = cause.is_some().then(|| cause.index());
            for &cause in recorded.iter().chain(self.further.get(&index).into_iter().flatten()) {
                if found.insert(cause) {
                    open.push(cause);
                }
            }
        }
        found
    }

    pub fn has_cuts(&self) -> bool {
        !self.cuts.is_empty()
    }

    pub fn read(&mut self, scene: &Scene<'_>, index: usize, event: &Event) -> Option<()> {
        let host = event.host.index();
        match &event.fact {
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } | Fact::Paused => {
                self.faults.insert(host, index);
            }
            Fact::Busy { .. } => _ = self.faults.insert(host, index),
            Fact::Ready { .. } | Fact::Resumed => _ = self.faults.remove(&host),
            Fact::LinkCut { from, to } => _ = self.cuts.insert((from.index(), to.index()), index),
            Fact::LinkHealed { from, to } => _ = self.cuts.remove(&(from.index(), to.index())),
            Fact::Pfail { node } => self.suspect(scene, index, scene.owner(*node)?),
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                self.suspicions.remove(&(host, scene.owner(*node)?));
            }
            // In a large cluster, all suspicions of a node share a row anyway.
            Fact::Reported { by, node } if scene.is_small() => {
                let reporters = self.reporters.entry((host, scene.owner(*node)?)).or_default();
                reporters.push(scene.owner(*by)?);
            }
            Fact::FailQuorum { node, .. } => {
                let suspect = scene.owner(*node)?;
                let reporters = self.reporters.remove(&(host, suspect)).unwrap_or_default();
                let shared = reporters.iter().filter_map(|&by| self.suspicions.get(&(by, suspect)));
                self.further.insert(index, shared.copied().collect());
            }
            Fact::ElectionStarted { .. } | Fact::TakingOver => _ = self.support.remove(&host),
            Fact::VoteReceived { .. } => self.support.entry(host).or_default().push(index),
            Fact::ElectionWon { .. } => self.decide(index, host),
            _ => self.read_sentinel(scene, index, event)?,
        }
        Some(())
    }

    fn read_sentinel(&mut self, scene: &Scene<'_>, index: usize, event: &Event) -> Option<()> {
        let host = event.host.index();
        match &event.fact {
            Fact::SentinelNote(SentinelNote::VoteHeard { leader, .. })
                if scene.sentinel_called(leader) == Some(host) =>
            {
                self.support.entry(host).or_default().push(index);
            }
            Fact::SentinelThought(thought) => {
                let SentinelThought::Opinions { yes, .. } = &**thought else { return None };
                let suspicions = yes.iter().filter_map(|opinion| {
                    let holder = scene.sentinel_called(&opinion.of)?;
                    self.suspicions.get(&(holder, scene.node_in(opinion.about)?))
                });
                self.support.insert(host, suspicions.copied().collect());
            }
            Fact::Sentinel(news) => match news.event {
                Kind::Sdown => self.suspect(scene, index, scene.node_in(news.about.as_ref()?.at)?),
                Kind::TryFailover => _ = self.support.remove(&host),
                Kind::Odown | Kind::Elected => self.decide(index, host),
                _ => {}
            },
            _ => {}
        }
        Some(())
    }

    fn suspect(&mut self, scene: &Scene<'_>, index: usize, suspect: usize) {
        let record = scene.timeline.record();
        let holder = record[index].host.index();
        let still_holds = |&&fault: &&usize| match record[fault].fact {
            Fact::Busy { time, .. } => record[index].at <= record[fault].at + time,
            _ => true,
        };
        let fault = self.faults.get(&suspect).filter(still_holds);
        let cut = self.cuts.get(&(suspect, holder)).or(self.cuts.get(&(holder, suspect)));
        self.further.insert(index, fault.into_iter().chain(cut).copied().collect());
        self.suspicions.insert((holder, suspect), index);
    }

    fn decide(&mut self, index: usize, host: usize) {
        self.further.insert(index, self.support.remove(&host).unwrap_or_default());
    }
}
