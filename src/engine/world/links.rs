//! Cuts, heals and delays the links between hosts. Each link has one direction.

use std::collections::BTreeSet;

use super::{NO_HOST, World, plan::Action};
use crate::base::Dur;
use crate::trace::{Fact, FactId, HostId};

impl World {
    /// Returns the links that an action cuts, heals or delays, each as (sender, receiver).
    pub(super) fn affected_links(&self, action: &Action) -> Vec<(HostId, HostId)> {
        let cut_links = self.net.cuts.keys().copied();
        match action {
            Action::Cut { from, to, both: false } => self.one_way_links(from, to),
            Action::Cut { from, to, both: true } | Action::Slow { from, to, .. } => {
                self.two_way_links(from, to)
            }
            Action::Heal { .. } if action.heals_all_links() => cut_links.collect(),
            Action::Heal { from, to } => {
                let named = BTreeSet::from_iter(self.two_way_links(from, to));
                cut_links.filter(|link| named.contains(link)).collect()
            }
            _ => Vec::new(),
        }
    }

    fn two_way_links(&self, from: &[String], to: &[String]) -> Vec<(HostId, HostId)> {
        self.one_way_links(from, to).into_iter().flat_map(|(a, b)| [(a, b), (b, a)]).collect()
    }

    fn one_way_links(&self, from: &[String], to: &[String]) -> Vec<(HostId, HostId)> {
        let receivers = Vec::from_iter(to.iter().filter_map(|name| self.host(name)));
        let mut links = Vec::new();
        for sender in from.iter().filter_map(|name| self.host(name)) {
            for &receiver in &receivers {
                if receiver != sender {
                    links.push((sender, receiver));
                }
            }
        }
        links
    }

    pub(super) fn cut(&mut self, from: HostId, to: HostId) {
        // If the link is cut already, that first cut is the cause, and stays in force.
        let first = self.net.cuts.get(&(from, to)).copied().unwrap_or(FactId::NONE);
        let fact = self.emit(NO_HOST, first, Fact::LinkCut { from, to });
        self.net.cuts.entry((from, to)).or_insert(fact);
    }

    pub(super) fn heal(&mut self, from: HostId, to: HostId) {
        self.net.cuts.remove(&(from, to));
        self.emit(NO_HOST, FactId::NONE, Fact::LinkHealed { from, to });
    }

    pub(super) fn delay(&mut self, from: HostId, to: HostId, extra: Dur) {
        if extra == Dur::ZERO {
            self.net.slow.remove(&(from, to));
        } else {
            self.net.slow.insert((from, to), extra);
        }
    }
}
