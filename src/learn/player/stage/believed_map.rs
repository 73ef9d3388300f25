//! The slot maps that clients and nodes believe in, compared with the actual one.

use super::map::all_slots;
use super::{Fill, Scene, SlotMap, SlotRange, Span};
use crate::player::ink::Ink;
use engine::base::{Id, tr};
use engine::trace::HostId;
use engine::world::probe::view::{Observer, SlotRun, SlotState};
use slot::SLOTS;

impl Scene<'_> {
    /// Returns the map that a node or a client believes in. `None` outside a cluster.
    pub(super) fn believed_map(&self, host: usize) -> Option<SlotMap> {
        if !self.is_cluster() {
            return None;
        }
        let runs = if self.is_node(host) {
            self.world.view(Observer::Node(HostId::new(host))).slots
        } else {
            self.client_slots(host).unwrap_or_default()
        };
        let ranges = self.compared_ranges(&runs);
        let believer = self.name(host);
        let title = tr!("{believer}'s map", "{believer} 的映射表");
        Some(SlotMap { title, marks: Vec::new(), ranges, lit: false })
    }

    /// Returns a node's own slot map, if it differs from the actual one.
    pub(super) fn differing_map(&self, name: &str) -> Option<SlotMap> {
        let node = self.host_named(name)?;
        let view = self.world.view(Observer::Node(HostId::new(node)));
        let owners = |runs: &[SlotRun]| -> Vec<(u16, Option<usize>)> {
            runs.iter().map(|run| (run.last, run.owner)).collect()
        };
        if !view.observer_runs || owners(&view.slots) == owners(&self.view.slots) {
            return None;
        }
        self.believed_map(node)
    }

    /// Returns the slot map of an application.
    pub(super) fn client_slots(&self, client: usize) -> Option<Vec<SlotRun>> {
        let app = self.world.client(HostId::new(client))?.app()?;
        let master = |slot: u16| app.write_target(slot);
        let mut runs = Vec::new();
        let mut first = 0;
        for last in 0..SLOTS {
            if last + 1 == SLOTS || master(last + 1) != master(last) {
                let owner = master(last).and_then(|node| self.host_in_map(app, node));
                runs.push(SlotRun { first, last, owner, state: SlotState::Served });
                first = last + 1;
            }
        }
        Some(runs)
    }

    /// Splits believed ranges where the actual owner changes, and joins those that look alike.
    fn compared_ranges(&self, runs: &[SlotRun]) -> Vec<SlotRange> {
        let mut ranges: Vec<SlotRange> = Vec::new();
        for believed in runs {
            for actual in &self.view.slots {
                let first = believed.first.max(actual.first);
                let last = believed.last.min(actual.last);
                if first > last {
                    continue;
                }
                let overlap = SlotRun { first, last, ..*believed };
                let range = self.compared_range(overlap, actual.owner);
                match ranges.last_mut() {
                    Some(previous)
                        if (&previous.owner, previous.fill) == (&range.owner, range.fill) =>
                    {
                        previous.last = range.last
                    }
                    _ => ranges.push(range),
                }
            }
        }
        if ranges.is_empty() {
            let none = Span::new(tr!("it has no map", "它没有映射表"), Ink::Faint);
            ranges.push(all_slots(Fill::Unknown, none));
        }
        ranges
    }

    /// Returns a range as somebody believes it to be. It is stale if it has a new owner, or if the
    /// believer has not noticed that its owner is silent.
    fn compared_range(&self, believed: SlotRun, actual: Option<usize>) -> SlotRange {
        let range = self.believed_range(believed.first, believed.last, believed.owner);
        let Some(owner) = believed.owner.filter(|&node| self.is_node(node)) else { return range };
        let fill = match believed.state {
            _ if actual.is_some_and(|actual| actual != owner) => Fill::Stale,
            SlotState::Failed | SlotState::Suspected => Fill::Unserved,
            _ if self.is_responsive(owner) => Fill::Served,
            _ => Fill::Stale,
        };
        SlotRange { fill, ..range }
    }
}
