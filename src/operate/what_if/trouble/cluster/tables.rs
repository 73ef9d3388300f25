//! The node tables in the evidence, and what they say about each id.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::what_if::evidence::{Evidence, Witness};
use engine::base::Dur;
use engine::redis_output::{NodeFlags, NodeLine, NodeName, NodesText};
use slot::{SLOTS, SlotSet};

/// A PING that is older than this has been lost.
const OVERDUE: Dur = Dur::secs(2);
/// A PONG within this time shows that a node with the flag FAIL is back.
const RECENT: Dur = Dur::secs(30);

pub(super) struct TableViews<'a> {
    pub views: Vec<TableView<'a>>,
    /// The lines about each id, with the position of their view.
    lines: BTreeMap<NodeName, Vec<(usize, &'a NodeLine)>>,
}

impl<'a> TableViews<'a> {
    pub fn of(evidence: &'a Evidence) -> TableViews<'a> {
        let tables =
            evidence.witnesses.iter().filter_map(|w| Some(TableView::new(w, w.table.as_ref()?)));
        let views = Vec::from_iter(tables);
        let mut lines: BTreeMap<NodeName, Vec<(usize, &NodeLine)>> = BTreeMap::new();
        for (position, view) in views.iter().enumerate() {
            for (&id, &line) in &view.lines {
                lines.entry(id).or_default().push((position, line));
            }
        }
        TableViews { views, lines }
    }

    /// Returns what each table says about a node. No table lists a node without an id.
    pub fn lines(
        &self,
        id: Option<NodeName>,
    ) -> impl Iterator<Item = (&TableView<'a>, &'a NodeLine)> {
        let lines = id.and_then(|id| self.lines.get(&id));
        lines.into_iter().flatten().map(|&(view, line)| (&self.views[view], line))
    }

    pub fn own_line(&self, id: Option<NodeName>) -> Option<&'a NodeLine> {
        self.lines(id).map(|(_, line)| line).find(|line| line.flags.has(NodeFlags::MYSELF))
    }

    /// Returns a node's own line, or else the newest one that credits it with the fewest slots.
    pub fn best_line(&self, id: Option<NodeName>) -> Option<&'a NodeLine> {
        let lines = self.lines(id).map(|(_, line)| line);
        self.own_line(id)
            .or_else(|| lines.max_by_key(|line| (line.epoch, Reverse(count_slots(line)))))
    }

    pub fn all_lines(&self) -> impl Iterator<Item = &'a NodeLine> {
        self.views.iter().flat_map(|view| &view.table.nodes)
    }

    pub fn show_replies_from(&self, id: Option<NodeName>) -> bool {
        self.lines(id).any(|(view, line)| view.gets_replies_from(line))
    }

    pub fn show_slots_or_replicas_of(&self, id: Option<NodeName>) -> bool {
        self.all_lines()
            .any(|line| line.master == id || Some(line.name) == id && !line.slots.is_empty())
    }

    /// Returns whether a table with slots has no node in common with the first such table.
    pub fn are_disjoint(&self) -> bool {
        let has_slots = |view: &&TableView| view.table.nodes.iter().any(|n| !n.slots.is_empty());
        let mut views = self.views.iter().filter(has_slots);
        let Some(first) = views.next() else { return false };
        views.any(|view| !view.lines.keys().any(|id| first.lines.contains_key(id)))
    }
}

/// One node's table.
pub(super) struct TableView<'a> {
    /// The id of the node that wrote it.
    pub writer: Option<NodeName>,
    pub table: &'a NodesText,
    /// Whether it is from `redis-cli --cluster check`, which leaves out the nodes that fail.
    pub is_check: bool,
    lines: BTreeMap<NodeName, &'a NodeLine>,
    /// When it was written, in Unix milliseconds.
    time: i64,
    /// A nodes.conf shows all links as disconnected.
    pub has_links: bool,
}

impl<'a> TableView<'a> {
    fn new(witness: &'a Witness, table: &'a NodesText) -> TableView<'a> {
        let told = witness.fields.number("server_time_usec");
        let times = table.nodes.iter().map(|line| line.pong_received.max(line.ping_sent));
        TableView {
            writer: table.myself().map(|line| line.name),
            table,
            is_check: witness.is_check,
            lines: table.nodes.iter().map(|line| (line.name, line)).collect(),
            time: told.map_or(times.max().unwrap_or(0), |us| us / 1000),
            has_links: table.vars.is_none(),
        }
    }

    pub fn line(&self, id: Option<NodeName>) -> Option<&'a NodeLine> {
        self.lines.get(&id?).copied()
    }

    /// Returns whether the writer of the table gets replies from a node.
    pub fn gets_replies_from(&self, line: &NodeLine) -> bool {
        let is_waiting = line.ping_sent > 0 && self.silence(line) >= OVERDUE;
        // The flag FAIL outlasts the failure.
        let is_back = line.connected && line.ping_sent == 0 && line.pong_received > 0;
        let is_unseen = line.flags.has(NodeFlags::PFAIL)
            || line.flags.has(NodeFlags::NOADDR)
            || line.flags.has(NodeFlags::FAIL) && !(is_back && self.is_recent(line))
            || self.has_links && (!line.connected || is_waiting);
        line.flags.has(NodeFlags::MYSELF) || !is_unseen
    }

    /// Returns whether the writer of the table reaches most masters with slots.
    pub fn sees_majority(&self) -> bool {
        let masters = self.table.nodes.iter().filter(|line| !line.slots.is_empty());
        2 * masters.clone().filter(|line| self.gets_replies_from(line)).count() > masters.count()
    }

    /// Returns whether the table omits failing nodes, or the owner of some slots.
    pub fn may_lack_nodes(&self) -> bool {
        let owned: u32 = self.table.nodes.iter().map(count_slots).sum();
        self.is_check || owned < SLOTS.into()
    }

    fn is_recent(&self, line: &NodeLine) -> bool {
        self.time.saturating_sub(line.pong_received) < RECENT.as_ms() as i64
    }

    /// Returns for how long the writer of the table has not heard from another node.
    pub fn time_since_pong(&self, line: &NodeLine) -> Option<Dur> {
        self.time_since(line.pong_received)
    }

    /// Returns for how long the writer of the table has been waiting for a node.
    pub fn silence(&self, line: &NodeLine) -> Dur {
        let since = if line.ping_sent > 0 { line.ping_sent } else { line.pong_received };
        self.time_since(since).unwrap_or(Dur::ZERO)
    }

    /// Returns `None` for the time 0, which Redis prints if there is none.
    fn time_since(&self, unix_ms: i64) -> Option<Dur> {
        let ms = self.time.saturating_sub(unix_ms).clamp(0, u32::MAX.into());
        (unix_ms > 0).then_some(Dur::ms(ms as u64))
    }
}

pub(in crate::what_if::trouble) fn slots_of(line: &NodeLine) -> SlotSet {
    let mut slots = SlotSet::default();
    for &(first, last) in &line.slots {
        slots.insert_range(first..=last);
    }
    slots
}

pub(super) fn count_slots(line: &NodeLine) -> u32 {
    line.slots.iter().map(|&(first, last)| (first..=last).len() as u32).sum()
}
