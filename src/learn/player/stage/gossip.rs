//! How gossip spreads the names of unknown nodes.

use std::collections::BTreeMap;

use super::arrows::{NEWS_SHOWN, message};
use super::{Arrow, Cue, FigureRow, Scene, Span};
use crate::player::ink::Ink;
use engine::base::{Dur, Id, SimTime, tr};
use engine::world::probe::lanes::Discovery;
use engine::world::probe::view::Opinion;
use scenario::Pointer;

/// Discoveries come in bursts, which are followed from this far back.
const MAX_BURST: Dur = Dur::secs(10);

/// A node has heard of another one from a third.
#[derive(Clone, Copy)]
struct GossipDiscovery {
    at: SimTime,
    hearer: usize,
    teller: usize,
    newcomer: usize,
}

impl Scene<'_> {
    fn discovery(&self, discovery: &Discovery) -> Option<GossipDiscovery> {
        Some(GossipDiscovery {
            at: discovery.at,
            hearer: discovery.hearer.index(),
            teller: self.owner(discovery.teller)?,
            newcomer: self.owner(discovery.newcomer)?,
        })
    }

    fn discoveries_since(&self, from: SimTime) -> impl Iterator<Item = GossipDiscovery> {
        let all = &self.lanes.discoveries;
        let later = all[all.partition_point(|it| it.at < from)..].iter();
        later.take_while(|it| it.at <= self.now()).filter_map(|it| self.discovery(it))
    }

    /// Returns one recent discovery. It stays until it is no longer news, whatever follows it.
    fn recent_discovery(&self) -> Option<GossipDiscovery> {
        let mut shown: Option<GossipDiscovery> = None;
        for discovery in self.discoveries_since(self.ago(MAX_BURST).max(self.formed_at())) {
            if shown.is_none_or(|shown| shown.at + NEWS_SHOWN < discovery.at) {
                shown = Some(discovery);
            }
        }
        shown.filter(|shown| shown.at >= self.ago(NEWS_SHOWN))
    }

    /// Shows the first discovery of the node that the cue points at, or else a recent one.
    pub(super) fn discovery_arrows(&self, cue: &Cue) -> Vec<Arrow> {
        let pointed = cue.pointers.iter().find_map(|pointer| match pointer {
            Pointer::Gossip(name) => self.host_named(name),
            _ => None,
        });
        let discovery = match pointed {
            Some(node) => self.discoveries_since(SimTime::ZERO).find(|it| it.hearer == node),
            None => self.recent_discovery(),
        };
        let Some(GossipDiscovery { at, hearer, teller, newcomer }) = discovery else {
            return Vec::new();
        };
        let name = self.name(newcomer);
        let told = tr!("I know {name}", "我认识 {name}");
        let contact = tr!("so I PING", "主动 PING");
        let way = self.way_after(self.now().since(at));
        let lit = pointed.is_some();
        vec![
            Arrow { way, lit, ..message(teller, hearer, told, Ink::Accent) },
            Arrow { lit, ..message(hearer, newcomer, contact, Ink::Good) },
        ]
    }

    /// Lists the nodes that one node knows, by how it has learned of them.
    pub(super) fn acquaintances(&self, node: usize) -> Option<Vec<FigureRow>> {
        let heard =
            Vec::from_iter(self.discoveries_since(SimTime::ZERO).filter(|it| it.hearer == node));
        let mut by_teller: BTreeMap<Option<usize>, Vec<usize>> = BTreeMap::new();
        for other in self.node_hosts().filter(|&other| other != node) {
            if self.opinion(node, other) != Opinion::Unknown {
                let discovery = heard.iter().rfind(|it| it.newcomer == other);
                by_teller.entry(discovery.map(|it| it.teller)).or_default().push(other);
            }
        }
        let name = self.name(node);
        let mut rows = Vec::new();
        for (teller, known) in by_teller {
            let known = self.names(&known);
            let label = tr!("{name} knows {known}", "{name} 认识 {known}");
            let source = match teller.map(|teller| self.name(teller)) {
                Some(teller) => {
                    tr!("from the gossip of {teller}", "来自 {teller} 的 gossip")
                }
                None => tr!("through a MEET", "通过 MEET"),
            };
            rows.push(FigureRow { label, gauge: None, text: vec![Span::new(source, Ink::Text)] });
        }
        (!rows.is_empty()).then_some(rows)
    }
}
