//! A deployment that is too large for a box around each node, as a table.
//!
//! It has a column for each zone on each side of a partition, and a row for each shard. If rows are
//! scarce, the shards in which nothing happens share one, and then so do those in the same trouble.

use std::collections::BTreeSet;

use serde::Serialize;

use super::{Actor, ActorKind, Phrase, StageFrame};
use crate::learn::player::ink::Ink;
use engine::base::{Lang, localized, tr};

const MAX_COLUMNS: usize = 4;
/// Further sides share the column of this one, which leaves a column for the largest side.
const LAST_CUT_OFF_SIDE: usize = MAX_COLUMNS - 2;

#[derive(Clone, Debug, Serialize)]
pub(crate) struct StageTable {
    /// The sides that are cut off come first.
    pub columns: Vec<StageColumn>,
    pub rows: Vec<StageRow>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct StageColumn {
    pub title: Phrase,
    /// Whether a wall stands between this column and the next one.
    pub has_wall: bool,
    pub clients: Vec<usize>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct StageRow {
    /// The slots of its shard or the number of its shards, and whether they are served.
    pub label: Phrase,
    /// The nodes in each column.
    pub cells: Vec<Vec<NodeGroup>>,
}

/// Nodes in the same role and state.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct NodeGroup {
    pub hosts: Vec<usize>,
    #[serde(rename = "sign")]
    pub kind: ActorKind,
    pub ink: Ink,
    pub state: Option<Phrase>,
}

/// A side of the wall, in the order of the columns.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum WallSide {
    CutOff(usize),
    Largest,
}

/// A zone on one side of the wall.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ColumnPlace<'a> {
    side: WallSide,
    zone: Option<&'a str>,
}

impl<'a> ColumnPlace<'a> {
    fn of(actor: &'a Actor, stage: &StageFrame) -> ColumnPlace<'a> {
        let side = match stage.side_of(actor.host) {
            Some(side) => WallSide::CutOff(side.min(LAST_CUT_OFF_SIDE)),
            None => WallSide::Largest,
        };
        ColumnPlace { side, zone: Some(actor.zone.as_str()).filter(|zone| !zone.is_empty()) }
    }

    fn without_zone(self) -> ColumnPlace<'a> {
        ColumnPlace { zone: None, ..self }
    }
}

/// Shards that share a row, each with its nodes. A row has at least one.
type Shards<'a> = Vec<&'a [Actor]>;

/// What two nodes must have in common to be in the same trouble.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NodeTrouble<'a> {
    column: usize,
    kind: ActorKind,
    state: Option<&'a str>,
    is_served: Option<bool>,
}

/// The columns of a stage's table, from left to right.
struct ColumnPlaces<'a> {
    stage: &'a StageFrame,
    all: Vec<ColumnPlace<'a>>,
}

impl<'a> ColumnPlaces<'a> {
    /// Leaves out the zones if there would be too many columns.
    fn of(stage: &'a StageFrame) -> ColumnPlaces<'a> {
        let nodes = stage.shards.iter().flatten().chain(&stage.sentinels);
        let mut all = BTreeSet::from_iter(nodes.map(|node| ColumnPlace::of(node, stage)));
        for client in &stage.clients {
            let place = ColumnPlace::of(client, stage);
            if all.iter().all(|other| other.side != place.side) {
                all.insert(place.without_zone());
            }
        }
        if all.len() > MAX_COLUMNS {
            all = all.into_iter().map(ColumnPlace::without_zone).collect();
        }
        ColumnPlaces { stage, all: Vec::from_iter(all) }
    }

    /// An actor whose zone has no column stands in the first column of its side.
    fn column(&self, actor: &'a Actor) -> usize {
        let place = ColumnPlace::of(actor, self.stage);
        let on_its_side = || self.all.iter().position(|other| other.side == place.side);
        self.all.iter().position(|other| *other == place).or_else(on_its_side).unwrap_or(0)
    }

    fn columns(&self, lang: Lang) -> Vec<StageColumn> {
        let mut columns = Vec::new();
        for (index, place) in self.all.iter().enumerate() {
            let title = self.title(index, lang);
            let has_wall = self.all.get(index + 1).is_some_and(|next| next.side != place.side);
            let clients = self.stage.clients.iter().filter(|client| self.column(client) == index);
            columns.push(StageColumn {
                title,
                has_wall,
                clients: clients.map(|it| it.host).collect(),
            });
        }
        columns
    }

    fn title(&self, column: usize, lang: Lang) -> Phrase {
        let ColumnPlace { side, zone } = self.all[column];
        let cut_off = localized("cut off", "已断开").get(lang);
        match (side, zone) {
            (WallSide::Largest, None) if column > 0 => {
                Phrase::new(localized("the others", "其余节点").get(lang), Ink::Strong)
            }
            (WallSide::Largest, _) => Phrase::new(zone.unwrap_or_default(), Ink::Strong),
            (WallSide::CutOff(_), None) => Phrase::new(cut_off, Ink::Bad),
            (WallSide::CutOff(_), Some(zone)) => {
                let both = tr!(lang, "{zone}: {cut_off}", "{zone}：{cut_off}");
                Phrase::new(both, Ink::Bad).or(zone)
            }
        }
    }

    /// Returns what two shards must have in common to be in the same trouble.
    fn trouble(&self, shard: &'a [Actor]) -> Vec<NodeTrouble<'a>> {
        let mut nodes = Vec::new();
        for node in shard {
            nodes.push(NodeTrouble {
                column: self.column(node),
                kind: node.kind,
                state: node.state.as_ref().map(|state| state.forms[0].as_str()),
                is_served: node.is_served,
            });
        }
        nodes.sort_unstable();
        nodes
    }

    fn is_quiet(&self, shard: &[Actor]) -> bool {
        let is_quiet = |node: &Actor| {
            node.state.is_none() && !node.lit && self.stage.side_of(node.host).is_none()
        };
        shard.iter().all(is_quiet)
    }

    /// Distributes the shards over at most `most` rows. Those that are not served come first.
    fn distribute(&self, most: usize) -> Vec<Shards<'a>> {
        let shards = self.stage.shards.iter().map(Vec::as_slice);
        if shards.len() <= most {
            return shards.map(|shard| vec![shard]).collect();
        }
        let (quiet, troubled): (Shards<'a>, Shards<'a>) = shards.partition(|it| self.is_quiet(it));
        let (unserved, served): (Shards<'a>, Shards<'a>) =
            quiet.into_iter().partition(|it| is_unserved(it));
        let mut quiet_rows = vec![unserved, served];
        quiet_rows.retain(|row| !row.is_empty());
        let mut rows = if troubled.len() + quiet_rows.len() <= most {
            troubled.into_iter().map(|shard| vec![shard]).collect()
        } else {
            self.group_by_trouble(troubled)
        };
        rows.extend(quiet_rows);
        rows.sort_by_key(|row| !is_unserved(row[0]));
        while rows.len() > most.max(1) {
            merge_two(&mut rows);
        }
        rows
    }

    fn group_by_trouble(&self, shards: Shards<'a>) -> Vec<Shards<'a>> {
        let mut rows: Vec<Shards<'a>> = Vec::new();
        for shard in shards {
            let trouble = self.trouble(shard);
            match rows.iter_mut().find(|row| self.trouble(row[0]) == trouble) {
                Some(row) => row.push(shard),
                None => rows.push(vec![shard]),
            }
        }
        rows
    }

    fn row(&self, label: Phrase, shards: &[&'a [Actor]], selected: Option<usize>) -> StageRow {
        let mut cells = vec![Vec::<NodeGroup>::new(); self.all.len()];
        for node in shards.iter().copied().flatten() {
            let cell = &mut cells[self.column(node)];
            let state = if node.lit { node.lines.first().cloned() } else { node.state.clone() };
            match cell.iter_mut().find(|group| group.kind == node.kind && group.state == state) {
                Some(group) if selected == Some(node.host) => group.hosts.insert(0, node.host),
                Some(group) => group.hosts.push(node.host),
                None => {
                    let has_colour = shards.len() == 1 || !matches!(node.ink, Ink::Node(_));
                    let ink = if has_colour { node.ink } else { Ink::Text };
                    cell.push(NodeGroup { hosts: vec![node.host], kind: node.kind, ink, state });
                }
            }
        }
        for cell in &mut cells {
            cell.sort_by_key(|group| group.kind == ActorKind::Replica);
        }
        StageRow { label, cells }
    }
}

/// Merges the last two neighbours that are served alike, or else the last two rows.
fn merge_two(rows: &mut Vec<Shards<'_>>) {
    let served = |index: usize| is_served(rows[index][0]);
    let alike = (1..rows.len()).rfind(|&index| served(index) == served(index - 1));
    let index = alike.unwrap_or(rows.len() - 1);
    let merged = rows.remove(index);
    rows[index - 1].extend(merged);
}

fn is_unserved(shard: &[Actor]) -> bool {
    is_served(shard) == Some(false)
}

/// Returns `None` if the shard has no slots.
fn is_served(shard: &[Actor]) -> Option<bool> {
    shard.iter().filter_map(|node| node.is_served).min()
}

fn label(shards: &[&[Actor]], lang: Lang) -> Phrase {
    let size = |shard: &&[Actor]| shard.iter().map(|node| node.count).min().unwrap_or(1);
    let count: usize = shards.iter().map(size).sum();
    let ranges = Vec::from_iter(shards.iter().copied().flatten().flat_map(|node| &node.slots));
    let name = match (count, &ranges[..]) {
        (1, [(first, last)]) => format!("{first}–{last}"),
        (1, _) => tr!(lang, "1 shard", "1 个分片"),
        _ => tr!(lang, "{count} shards", "{count} 个分片"),
    };
    let all_are = |served: bool| shards.iter().all(|shard| is_served(shard) == Some(served));
    if all_are(true) {
        let long = tr!(lang, "{name}: writable", "{name}：可写");
        Phrase::new(long, Ink::Good).or(format!("✓ {name}"))
    } else if all_are(false) {
        let long = tr!(lang, "{name}: no writes", "{name}：不可写");
        Phrase::new(long, Ink::Bad).or(format!("✗ {name}"))
    } else {
        Phrase::new(name, Ink::Faint)
    }
}

impl StageFrame {
    /// Returns the table with at most `most_rows` rows. The selected node leads its group.
    pub fn table(&self, most_rows: usize, selected: Option<usize>, lang: Lang) -> StageTable {
        let places = ColumnPlaces::of(self);
        let has_sentinels = !self.sentinels.is_empty();
        let mut rows = Vec::new();
        let shard_rows = if has_sentinels { most_rows.saturating_sub(1) } else { most_rows };
        for shards in places.distribute(shard_rows) {
            rows.push(places.row(label(&shards, lang), &shards, selected));
        }
        if has_sentinels {
            let label = Phrase::new(localized("sentinels", "哨兵").get(lang), Ink::Faint);
            rows.push(places.row(label, &[&self.sentinels], selected));
        }
        StageTable { columns: places.columns(lang), rows }
    }
}
