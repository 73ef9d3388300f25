//! Finds names of hosts and places that differ, but look the same.

use super::Lower;
use engine::base::tr;
use engine::world::plan::Place;
use support::lookalike::{twins, variants};

impl Lower {
    /// Returns the name and the place of each node and each client.
    fn named_places(&self) -> impl Iterator<Item = (&str, &Place)> {
        let nodes = self.nodes.iter().map(|node| (node.name.as_str(), &node.place));
        nodes.chain(self.clients.iter().map(|client| (client.name.as_str(), &client.place)))
    }

    /// Notes places that differ only in punctuation.
    pub(super) fn note_similar_places(&mut self) {
        let places = Vec::from_iter(self.named_places().map(|(_, place)| place));
        let hosts = variants(places.iter().filter_map(|p| p.host.as_deref()));
        let racks = variants(places.iter().filter_map(|p| p.rack.as_deref()));
        let zones = variants(places.iter().filter_map(|p| p.zone.as_deref()));
        if let Some(found) = hosts.or(racks).or(zones) {
            self.notes.push(tr!(
                "{found}; they count as two places",
                "{found}；它们会被当作两个不同的位置"
            ));
        }
    }

    /// Reports names of nodes, clients, places or monitored masters that only look the same.
    pub(super) fn reject_twins(&mut self) {
        let mut names: Vec<&str> = Vec::new();
        for (name, Place { host, rack, zone }) in self.named_places() {
            names.push(name);
            names.extend([host, rack, zone].into_iter().filter_map(Option::as_deref));
        }
        for sentinel in self.nodes.iter().filter_map(|n| n.sentinel.as_ref()) {
            names.extend(sentinel.masters.iter().map(|master| master.name.as_str()));
        }
        let Some(found) = twins(names) else { return };
        let span = self
            .input
            .source
            .text
            .find(found.unusual)
            .map_or(0..0, |at| at..at + found.unusual.len());
        let message = found.to_string();
        self.report(
            span,
            message,
            tr!(
                "write both the same way, or make them clearly different",
                "请把两处写成一样，或者改成明显不同的名字"
            ),
        );
    }
}
