//! Places the clients, nodes and sentinels, and draws them with their wall and arrows.

use ratatui::layout::Rect;

use super::clients::place_clients;
use super::route::{Board, Ground};
use super::table::TableLayout;
use super::{StageCanvas, actor, columns, mesh, wall};
use crate::base::tr;
use crate::learn::player::stage::{Actor, Arrow, ArrowKind, StageFrame};
use crate::learn::tui::{model::Model, theme::Ink};

/// The columns between two boxes: one for a wall, and one on each side of it.
const GUTTER: u16 = 3;
const NARROWEST_BOX: u16 = 11;
/// A box takes three quarters of a wide cell, within these limits.
const WIDE_BOX: u16 = 30;
const WIDEST_BOX: u16 = 42;
/// Replicas stand side by side if each gets at least this width.
pub(super) const COMFORTABLE_BOX: u16 = 18;
/// Replicas that stand below each other leave this many columns for the link from their master.
const INDENT: u16 = 3;
/// The columns that a box needs besides the name: its borders, the sign and blanks.
const AROUND_NAME: u16 = 6;

/// The heights of the rows of the cast.
#[derive(Clone, Copy)]
struct RowHeights {
    client: u16,
    /// The free rows below the clients.
    lane: u16,
    /// The first node of each shard, its head.
    top: u16,
    /// The free rows between two rows of nodes.
    gap: u16,
    /// Each of the other nodes.
    below: u16,
}

impl RowHeights {
    /// A sentinel is a line of text, or a box with room for its opinion and its vote.
    fn sentinel(self) -> u16 {
        if self.top == 1 { 1 } else { self.top.max(3) }
    }
}

/// From the smallest to the largest.
const SIZES: [RowHeights; 17] = [
    RowHeights { client: 1, lane: 0, top: 1, gap: 0, below: 1 },
    RowHeights { client: 1, lane: 1, top: 1, gap: 1, below: 1 },
    RowHeights { client: 1, lane: 1, top: 2, gap: 1, below: 1 },
    RowHeights { client: 1, lane: 1, top: 2, gap: 1, below: 2 },
    RowHeights { client: 1, lane: 1, top: 2, gap: 2, below: 2 },
    RowHeights { client: 1, lane: 1, top: 3, gap: 2, below: 2 },
    RowHeights { client: 1, lane: 1, top: 3, gap: 2, below: 3 },
    RowHeights { client: 1, lane: 1, top: 3, gap: 3, below: 3 },
    RowHeights { client: 1, lane: 1, top: 3, gap: 4, below: 3 },
    RowHeights { client: 1, lane: 2, top: 3, gap: 4, below: 3 },
    RowHeights { client: 1, lane: 2, top: 4, gap: 4, below: 3 },
    RowHeights { client: 1, lane: 2, top: 4, gap: 4, below: 4 },
    RowHeights { client: 1, lane: 2, top: 4, gap: 5, below: 4 },
    RowHeights { client: 3, lane: 2, top: 4, gap: 5, below: 4 },
    RowHeights { client: 3, lane: 2, top: 4, gap: 7, below: 4 },
    RowHeights { client: 3, lane: 3, top: 4, gap: 8, below: 4 },
    RowHeights { client: 3, lane: 3, top: 5, gap: 10, below: 5 },
];

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct HostArea {
    pub host: usize,
    pub area: Rect,
}

pub(super) struct Cast {
    pub area: Rect,
    pub places: Vec<HostArea>,
    form: CastForm,
}

enum CastForm {
    Boxes {
        /// See [`Cast::gap`].
        gap: Rect,
        /// Whether there is room for arrows between the hosts.
        has_lanes: bool,
        /// The number of clients for which there is no room.
        left_out: usize,
    },
    /// There is no room for boxes.
    Table(TableLayout),
}

impl Cast {
    /// Places the hosts at the top of `room`, as large as it allows.
    pub fn place(m: &Model, stage: &StageFrame, room: Rect) -> Cast {
        // A wall needs a lane.
        for size in SIZES.into_iter().rev().filter(|size| stage.wall.is_none() || size.lane > 0) {
            if let Some(cast) = Cast::with_boxes(stage, room, size)
                && cast.area.height <= room.height
            {
                return cast;
            }
        }
        let table = TableLayout::new(m, stage, room);
        Cast { area: table.area, places: table.places(), form: CastForm::Table(table) }
    }

    pub fn is_table(&self) -> bool {
        matches!(self.form, CastForm::Table(_))
    }

    /// Returns the free rows below the first row of nodes or, with sentinels, above those.
    pub fn gap(&self) -> Rect {
        match self.form {
            CastForm::Boxes { gap, .. } => gap,
            CastForm::Table(_) => Rect::ZERO,
        }
    }

    pub fn area_of(&self, host: usize) -> Option<Rect> {
        self.places.iter().find(|place| place.host == host).map(|place| place.area)
    }

    /// Returns `None` if the boxes would be too narrow.
    fn with_boxes(stage: &StageFrame, room: Rect, size: RowHeights) -> Option<Cast> {
        // The row stays free without clients, because redis-cli may appear at any time.
        let client_row = Rect { height: size.client, ..room };
        let top = Rect { y: client_row.bottom() + size.lane, height: size.top, ..room };

        let servers = place_servers(stage, top, size)?;
        let servers_end = servers.iter().map(|place| place.area.bottom()).max().unwrap_or(top.y);
        let heads =
            Vec::from_iter(servers.iter().filter(|it| it.area.y == top.y).map(|it| it.host));
        let clients = place_clients(stage, &heads, client_row);

        let has_sentinels = !stage.sentinels.is_empty();
        let gap_y = if has_sentinels { servers_end } else { top.bottom() };
        let is_single_row = !has_sentinels && servers_end == top.bottom();
        let gap = Rect {
            y: gap_y,
            height: if is_single_row { size.gap.div_ceil(2) } else { size.gap },
            ..room
        };
        let sentinel_row = Rect { y: gap.bottom(), height: size.sentinel(), ..room };
        let sentinels = in_a_row(&Vec::from_iter(&stage.sentinels), sentinel_row, GUTTER)?;

        let bottom = if has_sentinels {
            sentinel_row.bottom()
        } else if is_single_row && heads.len() > 1 {
            // The lines between the nodes of a single row hang below it.
            gap.bottom()
        } else {
            servers_end
        };
        let left_out = stage.clients.len() - clients.len();
        Some(Cast {
            area: Rect { height: bottom - room.y, ..room },
            places: [servers, sentinels, clients].concat(),
            form: CastForm::Boxes { gap, has_lanes: size.lane > 0, left_out },
        })
    }

    /// Returns the wall and the ways of the arrows.
    pub fn board(&self, stage: &StageFrame) -> Board {
        let mut ground = Ground { area: self.area, places: self.places.clone(), wall: Vec::new() };
        if !matches!(self.form, CastForm::Boxes { has_lanes: true, .. }) {
            return Board::new(&ground);
        }
        if let Some(wall) = &stage.wall {
            ground.wall = wall::cells(wall, self);
        }
        Board::with_routes(ground, &stage.arrows, &self.routing_order(stage))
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
        match &self.form {
            CastForm::Boxes { left_out, .. } => self.draw_boxes(m, stage, *left_out, canvas),
            CastForm::Table(table) => table.draw(m, stage, canvas),
        }
    }

    fn draw_boxes(
        &self,
        m: &Model,
        stage: &StageFrame,
        left_out: usize,
        canvas: &mut StageCanvas<'_>,
    ) {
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
        if left_out > 0 && self.area.height > 0 {
            let text = tr!(m.lang, "and {} more", "另有 {} 个", left_out);
            let y = self.area.y;
            canvas.text(self.area.right().saturating_sub(columns(&text)), y, &text, Ink::Faint);
        }
    }
}

/// Divides a row into equal cells. Each ends with a gutter, except for the last.
pub(super) fn cells(row: Rect, count: usize) -> Vec<Rect> {
    let count = count.max(1) as u16;
    let stride = (row.width + GUTTER) / count;
    let margin = (row.width + GUTTER - stride * count) / 2;
    let width = stride.saturating_sub(GUTTER);
    (0..count).map(|index| Rect { x: row.x + margin + index * stride, width, ..row }).collect()
}

pub(super) fn centred(cell: Rect, width: u16) -> Rect {
    let width = width.min(cell.width);
    Rect { x: cell.x + (cell.width - width) / 2, width, ..cell }
}

/// Returns a box for an actor in the middle of a cell, unless the cell is too narrow.
fn boxed(actor: &Actor, cell: Rect) -> Option<HostArea> {
    let fits = cell.width >= NARROWEST_BOX.max(columns(&actor.name) + AROUND_NAME);
    let width =
        (cell.width * 3 / 4).clamp(WIDE_BOX, WIDEST_BOX).max(columns(&actor.name) + AROUND_NAME);
    fits.then(|| HostArea { host: actor.host, area: centred(cell, width) })
}

fn in_a_row(actors: &[&Actor], row: Rect, gutter: u16) -> Option<Vec<HostArea>> {
    let narrowed = |cell: Rect| centred(cell, cell.width.saturating_sub(gutter - GUTTER));
    let cells = cells(row, actors.len()).into_iter().map(narrowed);
    actors.iter().zip(cells).map(|(actor, cell)| boxed(actor, cell)).collect()
}

/// Places the shards side by side, with their heads in the row `top`.
fn place_servers(stage: &StageFrame, top: Rect, size: RowHeights) -> Option<Vec<HostArea>> {
    // Above the sentinels, a small shard takes one row, with its first node between the others.
    if let [nodes] = &stage.shards[..]
        && !stage.sentinels.is_empty()
        && nodes.len() <= 3
    {
        let nodes = match &nodes[..] {
            [first, second, third] => vec![second, first, third],
            fewer => fewer.iter().collect(),
        };
        return in_a_row(&nodes, top, 2 * GUTTER);
    }
    let mut places = Vec::new();
    for (nodes, cell) in stage.shards.iter().zip(cells(top, stage.shards.len())) {
        places.extend(place_shard(nodes, cell, size)?);
    }
    Some(places)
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
