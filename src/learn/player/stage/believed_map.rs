//! The slot maps that clients and nodes believe in, compared with the actual one.

use super::map::all_slots;
use super::{Fill, Phrase, Scene, SlotMap, SlotMark, SlotRange};
use crate::base::{Id, tr};
use crate::learn::player::panels::Ink;
use crate::slot::SLOTS;
use crate::trace::HostId;
use crate::world::probe::view::{Observer, SlotRun, SlotState};

/// A range with fewer slots has no room for its label.
const NARROW_RANGE: u16 = SLOTS / 16;

/// What is wrong with the believed owner of a range.
enum OwnerFlaw {
    ReplacedBy(usize),
    /// The believer has not noticed that the owner does not reply.
    Silent,
    /// The believer itself has flagged the owner.
    Flagged(&'static str),
}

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
        let narrow =
            ranges.iter().find(|it| it.fill == Fill::Stale && it.last - it.first < NARROW_RANGE);
        let mark =
            narrow.map(|it| SlotMark { slot: it.first, label: it.label.clone(), lit: false });
        let believer = self.name(host);
        let title = tr!(self.lang, "{believer}'s map", "{believer} 的映射表");
        Some(SlotMap { title, marks: Vec::from_iter(mark), ranges, lit: false })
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
        let master = |slot: u16| app.topology.shard(slot).map(|shard| shard.master);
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
                    Some(previous) if previous.label == range.label => previous.last = range.last,
                    _ => ranges.push(range),
                }
            }
        }
        if ranges.is_empty() {
            let none = Phrase::new(tr!(self.lang, "it has no map", "它没有映射表"), Ink::Faint);
            ranges.push(all_slots(Fill::Unknown, none));
        }
        ranges
    }

    /// Returns a range as somebody believes it to be, and says so if the belief is stale.
    fn compared_range(&self, believed: SlotRun, actual: Option<usize>) -> SlotRange {
        let range = self.believed_range(believed.first, believed.last, believed.owner);
        if let Some(owner) = believed.owner.filter(|&node| self.is_node(node))
            && let Some(flaw) = self.owner_flaw(owner, believed.state, actual)
        {
            let (fill, label) = self.describe_flaw(flaw, self.name(owner));
            return SlotRange { fill, label, ..range };
        }
        range
    }

    fn owner_flaw(
        &self,
        owner: usize,
        state: SlotState,
        actual: Option<usize>,
    ) -> Option<OwnerFlaw> {
        match (state, actual) {
            (_, Some(actual)) if actual != owner => Some(OwnerFlaw::ReplacedBy(actual)),
            (SlotState::Failed, _) => Some(OwnerFlaw::Flagged("FAIL")),
            (SlotState::Suspected, _) => Some(OwnerFlaw::Flagged("PFAIL")),
            _ if self.is_responsive(owner) => None,
            _ => Some(OwnerFlaw::Silent),
        }
    }

    fn describe_flaw(&self, flaw: OwnerFlaw, name: &str) -> (Fill, Phrase) {
        let truth = match flaw {
            OwnerFlaw::ReplacedBy(actual) => {
                let actual = self.name(actual);
                tr!(self.lang, "now {actual}", "现归 {actual}")
            }
            OwnerFlaw::Silent => tr!(self.lang, "silent", "无响应"),
            OwnerFlaw::Flagged(verdict) => {
                let label = Phrase::new(format!("{name} {verdict}"), Ink::Bad).or(name);
                return (Fill::Unserved, label);
            }
        };
        let forms = [
            tr!(self.lang, "{name} (stale: {truth})", "{name}（过时：{truth}）"),
            tr!(self.lang, "{name} stale", "{name} 过时"),
        ];
        (Fill::Stale, Phrase::of(forms, Ink::Warn).or(name))
    }
}
