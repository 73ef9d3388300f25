//! How suspicions of one master become FAIL: gossip carries them, and some node counts them.

use super::arrows::{NEWS_SHOWN, message};
use super::{Arrow, Cue, Scene};
use crate::base::{Id, SimTime, tr};
use crate::learn::player::panels::Ink;
use crate::trace::{Event, Fact, HostId};
use crate::world::probe::view::Opinion;

/// More arrows would hide the picture.
const MAX_REPORTS: usize = 3;

/// What one node knows against a master.
pub(super) struct Suspicion {
    pub suspect: usize,
    /// The node that has declared the suspect failed, or else the one that is closest to it.
    pub counter: usize,
    /// The masters whose reports it has.
    reporters: Vec<usize>,
    /// The reports, and its own suspicion if it is a master.
    pub count: usize,
    /// When it has declared the suspect failed.
    pub declared: Option<SimTime>,
}

impl Scene<'_> {
    /// Returns `None` unless a master of a cluster is missed or suspected.
    pub(super) fn suspicion(&self, cue: &Cue) -> Option<Suspicion> {
        if !self.is_cluster() {
            return None;
        }
        let suspect = match self.failover() {
            Some(failover) if failover.is_manual => return None,
            Some(failover) => failover.victim,
            None => {
                let doubted = self.voting_nodes().into_iter().filter(|&n| self.node(n).doubts > 0);
                doubted.max_by_key(|&node| self.node(node).doubts)?
            }
        };
        let eyes = cue.eyes.filter(|&host| self.is_node(host));
        let may_count = |node: usize| eyes.is_none_or(|eyes| eyes == node);
        if let Some(declared) = self.declaration(suspect, may_count) {
            return Some(declared);
        }
        // Reversed, so that the first node wins a tie.
        let nodes = self.node_hosts().rev().filter(|&node| may_count(node));
        let counters = nodes.filter(|&node| node != suspect && self.is_responsive(node));
        counters.map(|node| self.count_at(node, suspect)).max_by_key(|it| {
            (self.suspects(it.counter, suspect), it.count, self.is_master(it.counter))
        })
    }

    fn suspects(&self, node: usize, other: usize) -> bool {
        matches!(self.opinion(node, other), Opinion::Suspected | Opinion::Failed)
    }

    fn count_at(&self, counter: usize, suspect: usize) -> Suspicion {
        let reporters = self.world.reporters(HostId::new(counter), HostId::new(suspect));
        let own = usize::from(self.is_master(counter) && self.suspects(counter, suspect));
        let count = reporters.len() + own;
        let reporters = reporters.into_iter().map(HostId::index).collect();
        Suspicion { suspect, counter, reporters, count, declared: None }
    }

    /// Returns what the first node that declared the suspect failed knew at that moment.
    fn declaration(&self, suspect: usize, may_count: impl Fn(usize) -> bool) -> Option<Suspicion> {
        let events = self.events_since(self.failover()?.began);
        let (declared, count) = events.iter().find_map(|event| match event.fact {
            Fact::FailQuorum { node, reports, .. }
                if self.owner(node) == Some(suspect) && may_count(event.host.index()) =>
            {
                Some((event, reports as usize))
            }
            _ => None,
        })?;
        let counter = declared.host.index();
        let before = events.iter().take_while(|event| event.at <= declared.at);
        let reporters = before.filter_map(|event| self.reporter(event, counter, suspect)).collect();
        Some(Suspicion { suspect, counter, reporters, count, declared: Some(declared.at) })
    }

    /// If the event is the arrival of a report about the suspect at `holder`, returns its sender.
    fn reporter(&self, event: &Event, holder: usize, suspect: usize) -> Option<usize> {
        let Fact::Reported { by, node } = event.fact else { return None };
        if event.host.index() != holder || self.owner(node) != Some(suspect) {
            return None;
        }
        self.owner(by)
    }

    /// Returns the reports that the counter has, or else those that another master has.
    pub(super) fn report_arrows(&self, suspicion: &Suspicion) -> Vec<Arrow> {
        let Suspicion { suspect, counter, declared, .. } = *suspicion;
        let is_replaced = self.failover().is_some_and(|it| it.winner.is_some());
        let is_told = declared.is_none() && self.opinion(counter, suspect) == Opinion::Failed;
        if is_replaced || is_told || declared.is_some_and(|at| at < self.ago(NEWS_SHOWN)) {
            return Vec::new();
        }
        if !suspicion.reporters.is_empty() {
            return self.arrows_from_reporters(suspicion);
        }
        let masters = self.voting_nodes().into_iter().filter(|&node| self.is_responsive(node));
        let mut others = masters.map(|master| self.count_at(master, suspect));
        let other = others.find(|other| !other.reporters.is_empty());
        other.map_or(Vec::new(), |other| self.arrows_from_reporters(&other))
    }

    fn arrows_from_reporters(&self, suspicion: &Suspicion) -> Vec<Arrow> {
        let Suspicion { suspect, counter, .. } = *suspicion;
        let master = self.name(suspect);
        let label = tr!(self.lang, "{master} seems down", "{master} 疑似下线");
        let recent = self.events_since(self.ago(self.message_time));
        let mut arrows = Vec::new();
        for &reporter in suspicion.reporters.iter().take(MAX_REPORTS) {
            let arrival =
                recent.iter().find(|e| self.reporter(e, counter, suspect) == Some(reporter));
            let way = arrival.and_then(|event| self.way_after(self.now().since(event.at)));
            arrows.push(Arrow { way, ..message(reporter, counter, &label, Ink::Warn) });
        }
        arrows
    }

    /// Returns the verdict of the counter, while it is news. Every node is told, but only the
    /// suspect's replicas act on it.
    pub(super) fn fail_arrows(&self, suspicion: &Suspicion) -> Vec<Arrow> {
        let Suspicion { suspect, counter, declared, .. } = *suspicion;
        let Some(declared) = declared.filter(|at| *at >= self.ago(NEWS_SHOWN)) else {
            return Vec::new();
        };
        let master = self.name(suspect);
        let label = tr!(self.lang, "{master} is FAIL", "{master} 已 FAIL");
        let way = self.way_after(self.now().since(declared));
        let mut arrows = Vec::new();
        for &node in self.shard_of(suspect).into_iter().flat_map(|shard| &shard.nodes) {
            let is_replica = self.is_responsive(node) && !self.is_master(node);
            if is_replica && node != counter && !self.is_cut(counter, node) {
                arrows.push(Arrow { way, ..message(counter, node, &label, Ink::Bad) });
            }
        }
        arrows
    }
}
