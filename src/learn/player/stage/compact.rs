//! The stage of a cluster with too many shards for a card each.
//!
//! The shards in trouble and the selected one keep their cards, and their colours on the map. Shards
//! in the same state share a stack of cards. If even those do not fit, the screens draw a `table`.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Actor, ActorKind, ArrowKind, AtRisk, Cue, Fill, Phrase, Scene, SlotMap, Span, StageFrame,
};
use crate::learn::player::ink::Ink;
use engine::base::tr;

/// The columns of the screen for a shard's cards and the gap beside them: at least, and normally.
const NARROWEST_SHARD: usize = 15;
const USUAL_SHARD: usize = 19;
const MAX_COLUMNS: usize = 7;
/// With more nodes, only those that get a card are described in full.
const MAX_DESCRIBED: usize = 60;
/// A range needs this many columns of the screen to be told from its neighbours.
const RANGE_COLUMNS: usize = 2;
const MAX_NAMES: usize = 12;
/// The names of so few nodes matter more than their state, if a card has room for only one line.
const MAX_NAMES_WITH_STATE: usize = 4;

/// What nodes must have in common to share a card.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Likeness {
    kind: ActorKind,
    state: Option<String>,
    is_served: Option<bool>,
    side: Option<String>,
    /// The host, if it needs a card of its own.
    alone: Option<usize>,
}

/// Shards that share a column.
type Stack<'a> = Vec<&'a [Actor]>;

impl Scene<'_> {
    pub(super) fn is_crowded(&self) -> bool {
        self.node_count() > MAX_DESCRIBED
    }

    /// Stacks the shards, and joins their ranges on the maps, if the screen is too narrow for them.
    pub(super) fn condense(&self, stage: &mut StageFrame, at_risk: &AtRisk, cue: &Cue) {
        let room = usize::from(cue.room.columns);
        if stage.shards.len() <= (room + 3) / NARROWEST_SHARD {
            return;
        }
        let mut named = BTreeSet::new();
        if let Some(stacks) = stacks(stage, cue) {
            let mut columns = Vec::new();
            for stack in stacks {
                columns.push(match stack[..] {
                    [shard] => self.full_cards(shard, at_risk, cue),
                    _ => self.stacked_cards(&stack),
                });
            }
            stage.shards = columns;
            named.extend(stage.actors().filter(|it| it.count == 1).map(|it| it.name.clone()));
            // The card of a stack has the host of its first node, but is not that node.
            let stacked =
                Vec::from_iter(stage.actors().filter(|it| it.count > 1).map(|it| it.host));
            stage.arrows.retain(|arrow| {
                let ends = [arrow.from, arrow.to].map(|host| stacked.contains(&host));
                ends == [false; 2] || ends == [true; 2] && arrow.kind == ArrowKind::Replication
            });
            for arrow in stage.arrows.iter_mut().filter(|arrow| stacked.contains(&arrow.from)) {
                arrow.ink = Ink::Faint;
                arrow.label.clear();
            }
        }
        for map in stage.maps.iter_mut().filter(|map| map.ranges.len() * RANGE_COLUMNS > room) {
            self.join_ranges(map, &named);
        }
    }

    fn full_cards(&self, shard: &[Actor], at_risk: &AtRisk, cue: &Cue) -> Vec<Actor> {
        if !self.is_crowded() || cue.eyes.is_some() {
            return shard.to_vec();
        }
        let keys = self.named_keys(cue);
        let card = |it: &Actor| Actor {
            side: it.side.clone(),
            ..self.server_card(it.host, &keys, at_risk, cue)
        };
        shard.iter().map(card).collect()
    }

    /// Returns a card for each kind of node in a stack.
    fn stacked_cards(&self, stack: &Stack<'_>) -> Vec<Actor> {
        let mut kinds: BTreeMap<Likeness, Vec<&Actor>> = BTreeMap::new();
        for node in stack.iter().copied().flatten() {
            kinds.entry(likeness(node, false)).or_default().push(node);
        }
        let mut cards = Vec::from_iter(kinds.values().map(|nodes| self.stacked_card(nodes)));
        // As in a single shard, a failover moves no card.
        cards.sort_by_key(|card| card.host);
        cards
    }

    fn stacked_card(&self, nodes: &[&Actor]) -> Actor {
        let first = nodes[0];
        let slots = Vec::from_iter(nodes.iter().flat_map(|node| node.slots.iter().copied()));
        let names = names_of(nodes);
        let mut lines = match &first.state {
            Some(state) if nodes.len() <= MAX_NAMES_WITH_STATE => {
                let all = &names.forms[0];
                let both = tr!(self.lang, "{all}: {}", "{all}：{}", state.forms[0]);
                vec![Phrase::new(both, state.ink).or(all).or(&state.forms[0])]
            }
            Some(state) => vec![state.clone(), names],
            None => vec![names],
        };
        if !slots.is_empty() {
            let lengths = slots.iter().map(|(first, last)| u64::from(last - first) + 1);
            lines.push(self.slot_count(lengths.sum()));
        }
        let role = match first.kind {
            ActorKind::Master => tr!(self.lang, "masters", "个主节点"),
            ActorKind::Replica => tr!(self.lang, "replicas", "个从节点"),
            _ => tr!(self.lang, "nodes", "个节点"),
        };
        Actor {
            name: nodes.len().to_string(),
            count: nodes.len(),
            role,
            address: String::new(),
            zone: String::new(),
            ink: if matches!(first.ink, Ink::Node(_)) { Ink::Faint } else { first.ink },
            lines,
            timer: None,
            foot: None,
            mark: None,
            slots,
            ..first.clone()
        }
    }

    /// Makes the ranges of all but the named owners grey, and joins those that are served alike.
    fn join_ranges(&self, map: &mut SlotMap, named: &BTreeSet<String>) {
        let mut owners = BTreeSet::new();
        for mut range in std::mem::take(&mut map.ranges) {
            let has_owner = matches!(range.fill, Fill::Served | Fill::Unserved);
            if !has_owner || named.contains(&range.owner.text) {
                owners.clear();
                map.ranges.push(range);
            } else if let Some(last) = map.ranges.last_mut()
                && !owners.is_empty()
                && last.fill == range.fill
            {
                owners.insert(range.owner.text);
                let count = owners.len();
                last.last = range.last;
                if count > 1 {
                    last.owner = Span::new(
                        tr!(self.lang, "{count} masters", "{count} 个主节点"),
                        Ink::Faint,
                    );
                }
            } else {
                owners = BTreeSet::from([range.owner.text.clone()]);
                range.owner.ink = Ink::Faint;
                map.ranges.push(range);
            }
        }
    }
}

fn likeness(node: &Actor, is_alone: bool) -> Likeness {
    Likeness {
        kind: node.kind,
        state: node.state.as_ref().map(|state| state.forms[0].clone()),
        is_served: node.is_served,
        side: node.side.as_ref().map(|side| side.forms[0].clone()),
        alone: is_alone.then_some(node.host),
    }
}

/// Returns the columns, single shards first, or `None` if a table shows them better.
fn stacks<'a>(stage: &'a StageFrame, cue: &Cue) -> Option<Vec<Stack<'a>>> {
    if stage.wall.is_some() && stage.actors().any(|actor| !actor.zone.is_empty()) {
        return None;
    }
    let selected = cue.eyes.unwrap_or(cue.selected);
    let lit_arrows = stage.arrows.iter().filter(|arrow| arrow.lit);
    let subjects = BTreeSet::from_iter(lit_arrows.flat_map(|arrow| [arrow.from, arrow.to]));
    let is_alone =
        |node: &Actor| node.lit || node.host == selected || subjects.contains(&node.host);
    let mut alike: BTreeMap<Vec<Likeness>, Stack<'a>> = BTreeMap::new();
    for shard in &stage.shards {
        let mut nodes = Vec::from_iter(shard.iter().map(|node| likeness(node, is_alone(node))));
        nodes.sort();
        alike.entry(nodes).or_default().push(shard);
    }
    let most = (usize::from(cue.room.columns) / USUAL_SHARD).min(MAX_COLUMNS);
    let mut spare = most.checked_sub(alike.len())?;
    let mut groups = Vec::from_iter(alike.into_values());
    groups.sort_by_key(Vec::len);
    let mut stacks = Vec::new();
    for group in groups {
        if group.len() - 1 <= spare {
            spare -= group.len() - 1;
            stacks.extend(group.into_iter().map(|shard| vec![shard]));
        } else {
            stacks.push(group);
        }
    }
    stacks.sort_by_key(|stack| (stack.len(), stack[0][0].host));
    Some(stacks)
}

/// Names as many nodes as there is room for.
fn names_of(nodes: &[&Actor]) -> Phrase {
    let names = Vec::from_iter(nodes.iter().map(|node| node.name.as_str()));
    let form = |count: usize| match names.len() - count {
        0 => names.join(" "),
        _ => format!("{} …", names[..count].join(" ")),
    };
    Phrase::of(Vec::from_iter((1..=names.len().min(MAX_NAMES)).rev().map(form)), Ink::Faint)
}
