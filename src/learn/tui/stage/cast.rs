//! Places the sentinels, the servers and the clients in rows of cards.

use ratatui::layout::Rect;

use super::{StageCanvas, card, columns, fitting, wires::Wires};
use crate::player::stage::{Actor, PartTitle, StageFrame};
use crate::tui::{model::Model, theme::Ink};
use engine::base::tr;
use support::Order as _;

/// The columns between two cards: one for a wall or a wire, and one on each side of it.
const GUTTER: u16 = 3;
/// Replicas and clients stand side by side as long as each gets this width.
const COMFORTABLE_CARD: u16 = 17;
/// Outside a cluster, whose cards line up with the slot map, no card is wider.
const WIDEST_CARD: u16 = 52;

/// The heights of the rows of the cast.
#[derive(Clone, Copy)]
struct RowHeights {
    /// A sentinel, or the first node of a shard.
    head: u16,
    /// Each of the other nodes.
    below: u16,
    /// The free rows between two rows of cards.
    gap: u16,
}

/// From the largest to the smallest.
const SIZES: [RowHeights; 8] = [
    RowHeights { head: 3, below: 3, gap: 3 },
    RowHeights { head: 3, below: 3, gap: 2 },
    RowHeights { head: 3, below: 3, gap: 1 },
    RowHeights { head: 3, below: 2, gap: 1 },
    RowHeights { head: 2, below: 2, gap: 1 },
    RowHeights { head: 2, below: 1, gap: 1 },
    RowHeights { head: 1, below: 1, gap: 1 },
    RowHeights { head: 1, below: 1, gap: 0 },
];

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct HostArea {
    pub host: usize,
    pub area: Rect,
}

#[derive(Default)]
pub(super) struct Cast {
    pub area: Rect,
    pub places: Vec<HostArea>,
    pub titles: Vec<(PartTitle, Rect)>,
    /// The row from which on a figure may cover the cast.
    pub needed_until: u16,
    /// Whether there is room for wires between the hosts.
    pub has_gaps: bool,
    /// The number of clients for which there is no room.
    left_out: usize,
}

impl Cast {
    /// Places the hosts at the top of `room`, as large as it allows. What must not be covered ends
    /// at the row `latest_end`.
    pub fn place(stage: &StageFrame, room: Rect, latest_end: u16) -> Cast {
        let mut cast = Cast::default();
        for size in SIZES.into_iter().filter(|size| stage.wall.is_none() || size.gap > 0) {
            cast = Cast::with_cards(stage, room, size);
            if cast.area.height <= room.height && cast.needed_until <= latest_end {
                return cast;
            }
        }
        // Even the smallest cards take too many rows, so the lowest ones give way.
        cast.needed_until = cast.needed_until.min(latest_end).max(room.y);
        cast.cover_from(room.bottom().min(latest_end));
        cast
    }

    pub fn area_of(&self, host: usize) -> Option<Rect> {
        self.places.iter().find(|place| place.host == host).map(|place| place.area)
    }

    /// Gives up the rows from `end` on, as far as they are not needed.
    pub fn cover_from(&mut self, end: u16) {
        let end = end.clamp(self.needed_until, self.area.bottom());
        if end < self.area.bottom() {
            self.area.height = end - self.area.y;
            self.places.retain(|place| place.area.bottom() <= end);
            self.left_out = 0;
        }
    }

    fn with_cards(stage: &StageFrame, room: Rect, size: RowHeights) -> Cast {
        let mut cast = Cast { has_gaps: size.gap > 0, ..Cast::default() };
        let mut row = Rect { height: size.head, ..room };
        let title_rows = size.gap.min(1);
        for (title, actors) in
            [(&stage.titles.sentinels, &stage.sentinels[..]), (&stage.titles.servers, &[])]
        {
            if title_rows > 0
                && let Some(title) = title
            {
                cast.titles.push((title.clone(), Rect { height: title_rows, ..row }));
                row.y += title_rows;
            }
            if !actors.is_empty() {
                cast.places.extend(in_a_row(actors, row));
                row.y = row.bottom() + size.gap;
            }
        }
        cast.places.extend(place_servers(stage, row, size));
        let nodes_end = cast.places.iter().map(|it| it.area.bottom()).max().unwrap_or(room.y);

        // The row stays free without clients, because redis-cli may appear at any time.
        let all_nodes = cast.places.iter().map(|it| it.area).reduce(Rect::union).unwrap_or(room);
        let client_row = Rect { y: nodes_end + size.gap, height: 1, ..all_nodes };
        let clients = place_clients(stage, client_row);
        cast.left_out = stage.clients.len() - clients.len();
        cast.places.extend(clients);
        cast.area = Rect { height: client_row.bottom() - room.y, ..room };
        let is_subject = |client: &Actor| {
            let mut arrows = stage.arrows.iter().filter(|arrow| arrow.lit);
            client.lit || arrows.any(|arrow| [arrow.from, arrow.to].contains(&client.host))
        };
        let is_one_row = nodes_end == row.bottom();
        cast.needed_until = if stage.clients.iter().any(is_subject) {
            client_row.bottom()
        } else if is_one_row && stage.arrows.iter().any(|arrow| arrow.lit) {
            // The wires between the nodes of one row hang below it.
            client_row.y
        } else {
            nodes_end
        };
        cast
    }

    pub fn draw(&self, m: &Model, stage: &StageFrame, canvas: &mut StageCanvas<'_>) {
        let wires = Wires::new(stage, self);
        for (title, row) in &self.titles {
            // A rule would run into the wires.
            let row = if wires.crosses(*row) { title_text(title, *row) } else { *row };
            canvas.title(row, &title.name, Some(&title.note), false);
        }
        wires.draw(stage, self, canvas);
        for actor in stage.actors() {
            if let Some(area) = self.area_of(actor.host) {
                card::draw(m, actor, canvas, area);
            }
        }
        if self.left_out > 0 && self.has_gaps {
            let text = tr!("and {} more clients", "另有 {} 个客户端", self.left_out);
            let x = self.area.right().saturating_sub(columns(&text));
            canvas.text(x, self.area.bottom() - 2, &text, Ink::Faint);
        }
    }
}

/// Returns the part of a row that a title takes without its rule.
pub(super) fn title_text(title: &PartTitle, row: Rect) -> Rect {
    let note = fitting(&title.note, row.width / 3).map_or(0, columns);
    Rect { width: columns(&title.name) + 1 + note, ..row }
}

/// Divides a row into equal cells with gutters between them.
fn cells(row: Rect, count: usize) -> Vec<Rect> {
    let count = count.max(1) as u32;
    let edge = |index: u32| row.x + (index * u32::from(row.width + GUTTER) / count) as u16;
    let cell =
        |i| Rect { x: edge(i), width: (edge(i + 1) - edge(i)).saturating_sub(GUTTER), ..row };
    (0..count).map(cell).collect()
}

/// Returns the middle of a row, as wide as this many cards may be.
fn room_for(count: usize, row: Rect) -> Rect {
    let widest = count.max(1) * usize::from(WIDEST_CARD + GUTTER) - usize::from(GUTTER);
    let width = widest.min(row.width.into()) as u16;
    Rect { x: row.x + (row.width - width) / 2, width, ..row }
}

/// Returns how many of these actors stand side by side in a row.
fn comfortable_count(actors: &[Actor], row: Rect) -> usize {
    let names = actors.iter().map(|actor| card::INDENT + columns(&actor.name));
    let width = names.max().unwrap_or(0).max(COMFORTABLE_CARD);
    usize::from((row.width + GUTTER) / (width + GUTTER)).max(1)
}

fn seat<'a>(actors: impl IntoIterator<Item = &'a Actor>, cells: Vec<Rect>) -> Vec<HostArea> {
    actors.into_iter().zip(cells).map(|(actor, area)| HostArea { host: actor.host, area }).collect()
}

fn in_a_row(actors: &[Actor], row: Rect) -> Vec<HostArea> {
    seat(actors, cells(room_for(actors.len(), row), actors.len()))
}

/// Places the shards side by side, with their first nodes in the row `top`.
fn place_servers(stage: &StageFrame, top: Rect, size: RowHeights) -> Vec<HostArea> {
    // Below the sentinels, a small shard takes one row, so that each of them reaches each server.
    if let [nodes] = &stage.shards[..]
        && !stage.sentinels.is_empty()
        && nodes.len() <= comfortable_count(nodes, top)
    {
        return in_a_row(nodes, top);
    }
    let across = stage.shards.iter().map(|nodes| nodes.len().saturating_sub(1).max(1)).sum();
    let top = if stage.maps.is_empty() { room_for(across, top) } else { top };
    let mut places = Vec::new();
    for (nodes, cell) in stage.shards.iter().zip(cells(top, stage.shards.len())) {
        places.extend(place_shard(nodes, cell, size));
    }
    places
}

/// Places the first node of a shard in `cell`, and the others below it.
fn place_shard(nodes: &[Actor], cell: Rect, size: RowHeights) -> Vec<HostArea> {
    let Some((first, others)) = nodes.split_first() else { return Vec::new() };
    let mut places = vec![HostArea { host: first.host, area: cell }];
    let across = others.len().clamp(1, comfortable_count(others, cell));
    let mut row = Rect { y: cell.bottom() + size.gap, height: size.below, ..cell };
    for nodes in others.chunks(across) {
        places.extend(seat(nodes, cells(row, across)));
        row.y = row.bottom() + size.gap.min(size.below - 1);
    }
    places
}

/// Places the clients in their order. If there are too many, those that are pointed at stay.
fn place_clients(stage: &StageFrame, row: Rect) -> Vec<HostArea> {
    let mut clients = Vec::from_iter(&stage.clients);
    clients.order_by_key(|client| !client.lit);
    clients.truncate(comfortable_count(&stage.clients, row));
    clients.order_by_key(|client| client.host);
    let cells = cells(row, clients.len());
    seat(clients, cells)
}
