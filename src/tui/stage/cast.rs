//! Places the clients, nodes and sentinels, and draws them with their wall and arrows.

use ratatui::layout::Rect;

use super::route::Board;
use super::table::TableLayout;
use super::{StageCanvas, actor, columns, mesh, wall};
use crate::base::tr;
use crate::player::stage::{Actor, Arrow, ArrowKind, StageFrame};
use crate::tui::{model::Model, theme::Ink};

/// The columns between two boxes: one for a wall, and one on each side of it.
const GUTTER: u16 = 3;
const NARROWEST_BOX: u16 = 11;
/// A box takes three quarters of a wide cell, within these limits.
const WIDE_BOX: u16 = 30;
const WIDEST_BOX: u16 = 42;
/// Replicas stand side by side if each gets at least this width.
const COMFORTABLE_BOX: u16 = 18;
/// Replicas that stand below each other leave this many columns for the link from their master.
const INDENT: u16 = 3;

/// The rows that a table takes even from figures that could use them.
const GUARANTEED_TABLE: u16 = 7;

/// The heights of the rows of the cast.
#[derive(Clone, Copy)]
struct RowHeights {
    client: u16,
    top: u16,
    below: u16,
    /// The free rows below the clients.
    lane: u16,
    /// The free rows between two rows of nodes.
    gap: u16,
}

/// Takes the heights in the order of the screen.
const fn size(client: u16, lane: u16, top: u16, gap: u16, below: u16) -> RowHeights {
    RowHeights { client, top, below, lane, gap }
}

/// From the smallest to the largest.
const SIZES: [RowHeights; 17] = [
    size(1, 0, 1, 0, 1),
    size(1, 1, 1, 1, 1),
    size(1, 1, 2, 1, 1),
    size(1, 1, 2, 1, 2),
    size(1, 1, 3, 1, 2),
    size(1, 1, 3, 1, 3),
    size(1, 1, 3, 2, 3),
    size(1, 1, 3, 3, 3),
    size(1, 1, 3, 4, 3),
    size(1, 2, 3, 4, 3),
    size(1, 2, 4, 4, 3),
    size(1, 2, 4, 4, 4),
    size(1, 2, 4, 5, 4),
    size(3, 2, 4, 5, 4),
    size(3, 2, 4, 7, 4),
    size(3, 3, 4, 8, 4),
    size(3, 3, 5, 10, 5),
];
/// The cast takes the rows for the sizes up to this one even from figures that could use them.
const GUARANTEED_SIZE: usize = 3;

#[derive(Clone, Copy, Debug)]
pub(super) struct HostArea {
    pub host: usize,
    pub area: Rect,
}

pub(super) struct Cast {
    pub area: Rect,
    pub places: Vec<HostArea>,
    /// The free rows below the first row of nodes or, with sentinels, above those.
    pub gap: Rect,
    /// Whether there is room for arrows between the hosts.
    has_lanes: bool,
    /// The number of clients for which there is no room.
    left_out: usize,
    /// The table that replaces the boxes if there is no room for them.
    table: Option<TableLayout>,
}

impl Cast {
    /// Places the hosts at the top of `room`, in no more than `wanted` rows if that is enough.
    pub fn place(m: &Model, stage: &StageFrame, room: Rect, wanted: u16) -> Cast {
        // A wall needs a lane.
        let smallest = usize::from(stage.wall.is_some());
        for (index, size) in SIZES.iter().enumerate().skip(smallest).rev() {
            let most = if index <= GUARANTEED_SIZE { room.height } else { wanted.min(room.height) };
            if let Some(cast) =
                Cast::with_boxes(stage, room, *size).filter(|c| c.area.height <= most)
            {
                return cast;
            }
        }
        let height = wanted.max(GUARANTEED_TABLE).min(room.height);
        let table = TableLayout::new(m, stage, Rect { height, ..room });
        let places = table.places();
        let gap = Rect::default();
        Cast { area: table.area, places, gap, has_lanes: false, left_out: 0, table: Some(table) }
    }

    pub fn is_table(&self) -> bool {
        self.table.is_some()
    }

    pub fn area_of(&self, host: usize) -> Option<Rect> {
        self.places.iter().find(|place| place.host == host).map(|place| place.area)
    }

    /// Returns `None` if the boxes would be too narrow.
    fn with_boxes(stage: &StageFrame, room: Rect, size: RowHeights) -> Option<Cast> {
        let mut places = Vec::new();
        let has_boxes = stage.clients.iter().any(|client| !client.lines.is_empty());
        let size = RowHeights { client: if has_boxes { size.client } else { 1 }, ..size };
        let client_rows = if stage.clients.is_empty() { 0 } else { size.client + size.lane };
        let top = Rect { y: room.y + client_rows, height: size.top, ..room };
        match &stage.shards[..] {
            // Above the sentinels, the first node stands between the others to save rows.
            [nodes] if !stage.sentinels.is_empty() && nodes.len() <= 3 => {
                let mut nodes: Vec<&Actor> = nodes.iter().collect();
                if nodes.len() == 3 {
                    nodes.swap(0, 1);
                }
                places.extend(in_a_row(&nodes, top, 2 * GUTTER)?);
            }
            shards => {
                for (nodes, cell) in shards.iter().zip(cells(top, shards.len())) {
                    places.extend(place_shard(nodes, cell, size)?);
                }
            }
        }
        let heads: Vec<HostArea> = places.iter().copied().filter(|p| p.area.y == top.y).collect();
        let mut bottom = places.iter().map(|place| place.area.bottom()).max().unwrap_or(top.y);
        let mut gap = Rect { y: top.bottom(), height: size.gap, ..room };
        if !stage.sentinels.is_empty() {
            gap.y = bottom;
            let height = if size.top == 1 { 1 } else { size.top.max(3) };
            let row = Rect { y: gap.bottom(), height, ..room };
            places.extend(in_a_row(&stage.sentinels.iter().collect::<Vec<_>>(), row, GUTTER)?);
            bottom = row.bottom();
        } else if bottom == top.bottom() && heads.len() > 1 {
            bottom = gap.bottom();
        }
        let clients = place_clients(stage, &heads, Rect { height: size.client, ..room });
        let left_out = stage.clients.len() - clients.len();
        places.extend(clients);
        let area = Rect { height: bottom - room.y, ..room };
        Some(Cast { area, places, gap, has_lanes: size.lane > 0, left_out, table: None })
    }

    /// Returns the wall and the ways of the arrows.
    pub fn board(&self, stage: &StageFrame) -> Board {
        let mut board = Board::new(self.area, &self.places);
        if !self.has_lanes {
            return board;
        }
        if let Some(wall) = &stage.wall {
            board.build_wall(wall::cells(wall, self));
        }
        for index in self.routing_order(stage) {
            let arrow = &stage.arrows[index];
            if let Some((from, to)) = self.area_of(arrow.from).zip(self.area_of(arrow.to)) {
                board.route(&stage.arrows, index, from, to);
            }
        }
        board
    }

    /// Returns the indices of the arrows that need a way, in the order in which they get one.
    fn routing_order(&self, stage: &StageFrame) -> Vec<usize> {
        let mut order: Vec<usize> = (0..stage.arrows.len()).collect();
        order.retain(|&index| !mesh::is_straight(&stage.arrows[index], stage, self));
        // A command or a redirection needs the lane below the clients.
        let is_request = |arrow: &Arrow| {
            arrow.kind == ArrowKind::Message && stage.clients.iter().any(|c| c.host == arrow.from)
        };
        let traffic = stage.arrows.iter().filter(|arrow| arrow.kind == ArrowKind::Traffic);
        if traffic.count() > 1 && stage.arrows.iter().any(is_request) {
            order.retain(|&index| {
                stage.arrows[index].lit || stage.arrows[index].kind != ArrowKind::Traffic
            });
        }
        order.sort_by_key(|&index| match stage.arrows[index].kind {
            ArrowKind::Replication => 0,
            ArrowKind::Traffic => 1,
            ArrowKind::Cut | ArrowKind::Message => 2,
        });
        order
    }

    pub fn draw(&self, m: &Model, stage: &StageFrame, canvas: &mut StageCanvas<'_>) {
        if let Some(table) = &self.table {
            table.draw(m, stage, canvas);
            return;
        }
        let board = self.board(stage);
        mesh::draw(stage, self, &board, canvas);
        if let Some(wall) = &stage.wall {
            wall::draw(wall, &board, canvas);
        }
        let labels = board.draw(&stage.arrows, canvas);
        mesh::draw_arrows(stage, self, &board, labels, canvas);
        for actor in stage.actors() {
            if let Some(area) = self.area_of(actor.host) {
                actor::draw(m, actor, canvas, area);
            }
        }
        if self.left_out > 0 && self.area.height > 0 {
            let text = tr!(m.lang, "and {} more", "另有 {} 个", self.left_out);
            let y = self.area.y;
            canvas.text(self.area.right().saturating_sub(columns(&text)), y, &text, Ink::Faint);
        }
    }
}

/// Divides a row into equal cells. Each ends with a gutter, except for the last.
fn cells(row: Rect, count: usize) -> Vec<Rect> {
    let count = count.max(1) as u16;
    let stride = (row.width + GUTTER) / count;
    let margin = (row.width + GUTTER - stride * count) / 2;
    let width = stride.saturating_sub(GUTTER);
    (0..count).map(|index| Rect { x: row.x + margin + index * stride, width, ..row }).collect()
}

fn centred(cell: Rect, width: u16) -> Rect {
    let width = width.min(cell.width);
    Rect { x: cell.x + (cell.width - width) / 2, width, ..cell }
}

/// Returns a box for an actor in the middle of a cell, unless the cell is too narrow.
fn boxed(actor: &Actor, cell: Rect) -> Option<HostArea> {
    let fits = cell.width >= NARROWEST_BOX.max(columns(&actor.name) + 6);
    let width = (cell.width * 3 / 4).clamp(WIDE_BOX, WIDEST_BOX).max(columns(&actor.name) + 6);
    fits.then(|| HostArea { host: actor.host, area: centred(cell, width) })
}

fn in_a_row(actors: &[&Actor], row: Rect, gutter: u16) -> Option<Vec<HostArea>> {
    let narrowed = |cell: Rect| centred(cell, cell.width.saturating_sub(gutter - GUTTER));
    let cells = cells(row, actors.len()).into_iter().map(narrowed);
    actors.iter().zip(cells).map(|(actor, cell)| boxed(actor, cell)).collect()
}

/// Places the first node of a shard in `cell`, and the others below it.
fn place_shard(nodes: &[Actor], cell: Rect, size: RowHeights) -> Option<Vec<HostArea>> {
    let (first, others) = nodes.split_first()?;
    let head = boxed(first, cell)?;
    let mut places = vec![head];
    let row = Rect { y: cell.bottom() + size.gap, height: size.below, ..cell };
    let count = others.len() as u16;
    if count <= 1 || (cell.width + GUTTER) / count >= COMFORTABLE_BOX + GUTTER {
        let wide = count * (WIDEST_BOX * 4 / 3 + GUTTER);
        places.extend(in_a_row(&others.iter().collect::<Vec<_>>(), centred(row, wide), GUTTER)?);
        return Some(places);
    }
    for (index, node) in (0..).zip(others) {
        let x = head.area.x + INDENT;
        let y = row.y + index * size.below;
        places.push(boxed(node, Rect { x, y, width: head.area.width - INDENT, ..row })?);
    }
    Some(places)
}

/// Places each client above the node that it writes to, and on its own side of any wall.
fn place_clients(stage: &StageFrame, heads: &[HostArea], row: Rect) -> Vec<HostArea> {
    // A single node has room for a client on either side.
    let spots = cells(row, if heads.len() < 2 { 3 } else { heads.len() });
    let groups = group_clients(stage, heads, spots.len(), row.width);
    let mut places = Vec::new();
    for (spot, clients) in spots.into_iter().zip(groups) {
        for (client, cell) in clients.iter().zip(cells(spot, clients.len())) {
            // A client with nothing to say needs no box.
            let height = if client.lines.is_empty() { 1 } else { cell.height };
            let cell = Rect { y: cell.y + (cell.height - height) / 2, height, ..cell };
            places.push(HostArea {
                host: client.host,
                area: centred(cell, actor::client_width(client, cell)),
            });
        }
    }
    places
}

/// Distributes the clients that fit into `width` columns over a number of spots.
fn group_clients<'a>(
    stage: &'a StageFrame,
    heads: &[HostArea],
    spots: usize,
    width: u16,
) -> Vec<Vec<&'a Actor>> {
    let mut groups: Vec<Vec<&Actor>> = vec![Vec::new(); spots];
    let homes = stage.clients.iter().map(|client| (home_column(stage, heads, client), client));
    let mut homes: Vec<(Option<usize>, &Actor)> = homes.collect();
    homes.sort_by_key(|(home, client)| (!client.lit, home.is_none()));
    // The order of the first few must not depend on what the lesson points at.
    homes.truncate(spots.max(4).min(usize::from(width / COMFORTABLE_BOX)));
    homes.sort_by_key(|(home, client)| (home.is_none(), client.host));
    for (home, client) in homes {
        let home = if heads.len() < 2 { None } else { home }.unwrap_or(spots / 2);
        let cost = |spot: usize| {
            let head = heads.get(if heads.len() < 2 { 0 } else { spot });
            let is_astray =
                head.is_some_and(|head| stage.side_of(head.host) != stage.side_of(client.host));
            (is_astray, groups[spot].len(), spot.abs_diff(home), spot < home)
        };
        if let Some(spot) = (0..spots).min_by_key(|&spot| cost(spot)) {
            groups[spot].push(client);
        }
    }
    groups
}

/// Returns the index of the head above the only shard that a client writes to.
fn home_column(stage: &StageFrame, heads: &[HostArea], client: &Actor) -> Option<usize> {
    if stage.shards.len() < 2 {
        return None;
    }
    let target = client.target?;
    let shard = stage.shards.iter().find(|shard| shard.iter().any(|node| node.host == target))?;
    heads.iter().position(|head| head.host == shard[0].host)
}
