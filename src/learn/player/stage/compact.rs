//! The stage of a deployment with too many nodes for a card each.
//!
//! The shards in trouble and the selected one keep their cards, and their colours on the map.
//! Shards and nodes in the same state share a stack of cards. The less room there is, the less they
//! need to have in common.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Actor, ActorKind, ArrowKind, AtRisk, Cue, Fill, Phrase, Scene, SlotMap, Span, StageFrame,
};
use crate::player::ink::Ink;
use engine::base::tr;
use support::{Order as _, width};

/// The columns between two cards, and before the name on a card.
const GAP: usize = 3;
/// The columns of the screen for a card and the gap beside it: at least, and normally.
const NARROWEST_CARD: usize = 15;
const USUAL_CARD: usize = 20;
/// The rows of cards below the first node of a shard.
const MAX_ROWS_BELOW: usize = 3;
const MAX_COLUMNS: usize = 7;
/// With more nodes, only those that get a card are described in full.
const MAX_DESCRIBED: usize = 60;
/// A range needs this many columns of the screen to be told from its neighbours.
const RANGE_COLUMNS: usize = 2;
const MAX_NAMES: usize = 12;
/// The names of so few nodes matter more than their state, if a card has room for only one line.
const MAX_NAMES_WITH_STATE: usize = 4;

/// How much nodes must have in common to share a card, from the most to the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Detail {
    State,
    Side,
    Service,
    Kind,
}

const DETAILS: [Detail; 4] = [Detail::State, Detail::Side, Detail::Service, Detail::Kind];

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Likeness<'a> {
    kind: ActorKind,
    state: Option<&'a str>,
    side: Option<&'a str>,
    is_served: Option<bool>,
    /// The host, if it needs a card of its own.
    alone: Option<usize>,
}

/// Shards that share a column.
type Stack<'a> = Vec<&'a [Actor]>;

impl Scene<'_> {
    pub(super) fn is_crowded(&self) -> bool {
        self.node_count() > MAX_DESCRIBED
    }

    /// Stacks the cards, and joins their ranges on the maps, if the screen is too small for them.
    pub(super) fn condense(&self, stage: &mut StageFrame, at_risk: &AtRisk, cue: &Cue) {
        let room = usize::from(cue.room.columns) + GAP;
        let names = stage.shards.iter().flatten().chain(&stage.sentinels);
        let needed = names.map(|node| width(&node.name) + 2 * GAP).max().unwrap_or(0);
        let most_across = (room / needed.max(NARROWEST_CARD)).max(1);
        let usual = needed.max(USUAL_CARD);
        let subjects = subjects(stage, cue);

        let mut stacks = Vec::from_iter(stage.shards.iter().map(|shard| vec![&shard[..]]));
        if stacks.len() > most_across {
            stacks = stacked_shards(&stage.shards, &subjects, (room / usual).clamp(1, MAX_COLUMNS));
        }
        let most_cards = 1 + MAX_ROWS_BELOW * (room / stacks.len().max(1) / usual).max(1);
        let mut columns = Vec::new();
        for stack in stacks {
            let nodes = Vec::from_iter(stack.iter().copied().flatten());
            columns.push(match stack[..] {
                [shard] if shard.len() <= most_cards => shard.to_vec(),
                _ => self.stacked_cards(&nodes, &subjects, most_cards),
            });
        }
        stage.shards = columns;
        // A phone has two rows for sentinels.
        let rows = if room < 4 * USUAL_CARD { 2 } else { 1 };
        if stage.sentinels.len() > rows * most_across {
            let sentinels = Vec::from_iter(&stage.sentinels);
            stage.sentinels = self.stacked_cards(&sentinels, &subjects, (room / usual).max(1));
        }
        if self.is_crowded() && cue.eyes.is_none() {
            let keys = self.named_keys(cue);
            for card in stage.shards.iter_mut().flatten().filter(|card| card.count == 1) {
                let full = self.server_card(card.host, &keys, at_risk, cue);
                *card = Actor { side: card.side.take(), ..full };
            }
        }
        if stage.actors().any(|card| card.count > 1) {
            self.hide_stacked_nodes(stage, room);
        }
    }

    /// The card of a stack has the host of its first node, but is not that node.
    fn hide_stacked_nodes(&self, stage: &mut StageFrame, room: usize) {
        let stacked = Vec::from_iter(stage.actors().filter(|it| it.count > 1).map(|it| it.host));
        stage.arrows.retain(|arrow| {
            let ends = [arrow.from, arrow.to].map(|host| stacked.contains(&host));
            let is_replication = ends[1] && arrow.kind == ArrowKind::Replication;
            ends == [false; 2] || is_replication
        });
        for arrow in stage.arrows.iter_mut().filter(|arrow| stacked.contains(&arrow.to)) {
            arrow.ink = Ink::Faint;
            arrow.label.clear();
        }
        let single = stage.actors().filter(|it| it.count == 1);
        let named = BTreeSet::from_iter(single.map(|it| it.name.clone()));
        for map in stage.maps.iter_mut().filter(|map| map.ranges.len() * RANGE_COLUMNS > room) {
            self.join_ranges(map, &named);
        }
    }

    /// Returns a card for each kind of node: at most `most`, unless their roles need more.
    fn stacked_cards(
        &self,
        nodes: &[&Actor],
        subjects: &BTreeSet<usize>,
        most: usize,
    ) -> Vec<Actor> {
        let groups = grouped(nodes, most, |node, detail| likeness(node, subjects, detail));
        let mut cards = Vec::from_iter(groups.iter().map(|nodes| self.stacked_card(nodes)));
        // As in a single shard, a failover moves no card.
        cards.order_by_key(|card| card.host);
        cards
    }

    fn stacked_card(&self, nodes: &[&Actor]) -> Actor {
        let first = nodes[0];
        if nodes.len() == 1 {
            return first.clone();
        }
        let all_agree =
            |is_same: fn(&Actor, &Actor) -> bool| nodes.iter().all(|it| is_same(it, first));
        let state = first.state.as_ref().filter(|_| all_agree(|a, b| a.state == b.state));
        let slots = Vec::from_iter(nodes.iter().flat_map(|node| node.slots.iter().copied()));
        let names = names_of(nodes);
        let mut lines = match state {
            Some(state) if nodes.len() <= MAX_NAMES_WITH_STATE => {
                let all = &names.forms[0];
                let both = tr!("{all}: {}", "{all}：{}", state.forms[0]);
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
            ActorKind::Master => tr!("masters", "个主节点"),
            ActorKind::Replica => tr!("replicas", "个从节点"),
            ActorKind::Sentinel => tr!("sentinels", "个哨兵"),
            _ => tr!("nodes", "个节点"),
        };
        Actor {
            name: nodes.len().to_string(),
            count: nodes.len(),
            role,
            address: String::new(),
            zone: if all_agree(|a, b| a.zone == b.zone) {
                first.zone.clone()
            } else {
                String::new()
            },
            side: first.side.clone().filter(|_| all_agree(|a, b| a.side == b.side)),
            is_solid: nodes.iter().all(|node| node.is_solid),
            lit: nodes.iter().any(|node| node.lit),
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
                    last.owner = Span::new(tr!("{count} masters", "{count} 个主节点"), Ink::Faint);
                }
            } else {
                owners = BTreeSet::from([range.owner.text.clone()]);
                range.owner.ink = Ink::Faint;
                map.ranges.push(range);
            }
        }
    }
}

/// Returns the hosts that are selected or pointed at.
fn subjects(stage: &StageFrame, cue: &Cue) -> BTreeSet<usize> {
    let lit_arrows = stage.arrows.iter().filter(|arrow| arrow.lit);
    let mut hosts = BTreeSet::from_iter(lit_arrows.flat_map(|arrow| [arrow.from, arrow.to]));
    hosts.extend(stage.actors().filter(|actor| actor.lit).map(|actor| actor.host));
    hosts.insert(cue.eyes.unwrap_or(cue.selected));
    hosts
}

fn likeness<'a>(node: &'a Actor, subjects: &BTreeSet<usize>, detail: Detail) -> Likeness<'a> {
    let words = |phrase: &'a Option<Phrase>| phrase.as_ref().map(|it| it.forms[0].as_str());
    Likeness {
        kind: node.kind,
        state: words(&node.state).filter(|_| detail == Detail::State),
        side: words(&node.side).filter(|_| detail <= Detail::Side),
        is_served: node.is_served.filter(|_| detail <= Detail::Service),
        alone: (detail <= Detail::Side && subjects.contains(&node.host)).then_some(node.host),
    }
}

/// Groups items in the greatest detail that gives at most `most` groups, or else in the least.
fn grouped<T: Copy, K: Ord>(items: &[T], most: usize, key: impl Fn(T, Detail) -> K) -> Vec<Vec<T>> {
    let mut groups: BTreeMap<K, Vec<T>> = BTreeMap::new();
    for detail in DETAILS {
        groups.clear();
        for &item in items {
            groups.entry(key(item, detail)).or_default().push(item);
        }
        if groups.len() <= most {
            break;
        }
    }
    groups.into_values().collect()
}

/// Returns at most `most` columns, single shards first.
fn stacked_shards<'a>(
    shards: &'a [Vec<Actor>],
    subjects: &BTreeSet<usize>,
    most: usize,
) -> Vec<Stack<'a>> {
    let shards = Vec::from_iter(shards.iter().map(Vec::as_slice));
    let mut groups = grouped(&shards, most, |shard, detail| {
        // Without room for more, only the owners of slots tell shards apart, and in the end
        // nothing.
        let telling = shard.iter().filter(|node| match detail {
            Detail::State | Detail::Side => true,
            Detail::Service => node.is_served.is_some(),
            Detail::Kind => false,
        });
        BTreeSet::from_iter(telling.map(|node| likeness(node, subjects, detail)))
    });
    let mut spare = most - groups.len();
    groups.order_by_key(Vec::len);
    let mut stacks = Vec::new();
    for group in groups {
        if group.len() - 1 <= spare {
            spare -= group.len() - 1;
            stacks.extend(group.into_iter().map(|shard| vec![shard]));
        } else {
            stacks.push(group);
        }
    }
    stacks.order_by_key(|stack| (stack.len(), stack[0][0].host));
    stacks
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
