//! Lays out and draws the table that stands for a large deployment.

use std::ops::Range;

use ratatui::{layout::Rect, style::Style};

use super::cast::HostArea;
use super::{StageCanvas, card, columns, fitting};
use crate::learn::player::stage::{Actor, NodeGroup, StageFrame, StageTable};
use crate::learn::tui::{model::Model, theme::Ink};

/// The columns between two cells: one for a wall, and one on each side of it.
const GUTTER: u16 = 3;
/// The columns of the labels of the rows, in a narrow and in a wide table.
const NARROW_LABELS: u16 = 14;
const WIDE_LABELS: u16 = 24;
const WIDE_TABLE_WIDTH: u16 = 100;
/// The columns of the sign before a group, with its blank.
const SIGN_WIDTH: u16 = 2;
/// Further clients in a column are left out.
const MAX_CLIENT_ROWS: usize = 2;

/// A group with the hosts that are named.
struct Listing {
    group: NodeGroup,
    x: u16,
    y: u16,
    named: Vec<HostArea>,
    /// The number of the others, and the state, as far as they fit.
    more: String,
    state: String,
}

impl Listing {
    /// Returns the columns of what follows the names.
    fn tail_width(&self) -> u16 {
        columns(&self.more) + columns(&self.state)
    }
}

pub(super) struct TableLayout {
    pub area: Rect,
    table: StageTable,
    /// The area of each column, from its title to its last row.
    cells: Vec<Rect>,
    has_titles: bool,
    first_row: u16,
    clients: Vec<HostArea>,
    listings: Vec<Listing>,
}

impl TableLayout {
    pub fn new(m: &Model, stage: &StageFrame, room: Rect) -> TableLayout {
        let TableHead { has_titles, client_rows } = TableHead::within(m, stage, room.height);
        let first_row = room.y + u16::from(has_titles) + client_rows;
        let most_rows = usize::from(room.bottom() - first_row);
        let mut table = stage.table(most_rows, Some(m.eyes().unwrap_or(m.node)), m.lang);
        table.rows.truncate(most_rows);
        let area = Rect { height: first_row - room.y + table.rows.len() as u16, ..room };
        let cells = column_areas(area, table.columns.len() as u16);
        let clients = place_clients(&table, &cells, first_row - client_rows..first_row);
        let mut listings = Vec::new();
        for (row, y) in table.rows.iter().zip(first_row..) {
            for (groups, cell) in row.cells.iter().zip(&cells) {
                listings.extend(list_cell(stage, groups, Rect { y, height: 1, ..*cell }));
            }
        }
        TableLayout { area, table, cells, has_titles, first_row, clients, listings }
    }

    /// Returns the hosts that are named. The last of a group also covers its state.
    pub fn places(&self) -> Vec<HostArea> {
        let mut places = self.clients.clone();
        for listing in &self.listings {
            places.extend(&listing.named);
            if let Some(last) = places.last_mut() {
                last.area.width += listing.tail_width();
            }
        }
        places
    }

    pub fn draw(&self, m: &Model, stage: &StageFrame, canvas: &mut StageCanvas<'_>) {
        self.draw_columns(stage, canvas);
        for (row, y) in self.table.rows.iter().zip(self.first_row..) {
            let label = fitting(&row.label, self.cells[0].x - self.area.x - 1).unwrap_or_default();
            canvas.text(self.area.x, y, label, row.label.ink);
        }
        for client in &self.clients {
            card::draw(m, find(stage, client.host), canvas, client.area);
        }
        for Listing { group, x, y, named, more, state } in &self.listings {
            canvas.sign(*x, *y, group.kind.sign(), group.ink);
            let mut end = *x;
            for place in named {
                end = card::name(
                    m,
                    find(stage, place.host),
                    canvas,
                    (place.area.x, *y),
                    Style::new(),
                );
            }
            end = canvas.text(end, *y, more, Ink::Text);
            canvas.text(end, *y, state, group.state.as_ref().map_or(Ink::Text, |state| state.ink));
        }
    }

    /// Draws the title of each column, and the wall or the rule to its right.
    fn draw_columns(&self, stage: &StageFrame, canvas: &mut StageCanvas<'_>) {
        let is_lit = stage.wall.as_ref().is_some_and(|wall| wall.lit);
        let wall_ink = if is_lit { Ink::Voice } else { Ink::Bad };
        for (column, cell) in self.table.columns.iter().zip(&self.cells) {
            if self.has_titles {
                let title = fitting(&column.title, cell.width).unwrap_or_default();
                canvas.text(cell.x, cell.y, title, column.title.ink);
            }
            for y in cell.y..cell.bottom() {
                if column.has_wall {
                    canvas.sign(cell.right() + 1, y, '┃', wall_ink);
                } else if Some(cell) != self.cells.last() {
                    canvas.sign(cell.right() + 1, y, '│', Ink::Faint);
                }
            }
        }
    }
}

/// What stands above the rows of the nodes.
struct TableHead {
    has_titles: bool,
    client_rows: u16,
}

impl TableHead {
    /// Leaves at least one row for the nodes.
    fn within(m: &Model, stage: &StageFrame, height: u16) -> TableHead {
        // Only the columns matter here, so a table of one row will do.
        let columns = stage.table(1, None, m.lang).columns;
        let has_titles = columns.len() > 1 && height > 2;
        let most_clients = columns.iter().map(|column| column.clients.len()).max().unwrap_or(0);
        let spare = height.saturating_sub(1 + u16::from(has_titles));
        TableHead { has_titles, client_rows: (most_clients.min(MAX_CLIENT_ROWS) as u16).min(spare) }
    }
}

/// Divides the area to the right of the labels into equal columns.
fn column_areas(area: Rect, count: u16) -> Vec<Rect> {
    let labels = if area.width >= WIDE_TABLE_WIDTH { WIDE_LABELS } else { NARROW_LABELS };
    let stride = (area.width + GUTTER - labels) / count.max(1);
    let column =
        |index: u16| Rect { x: area.x + labels + index * stride, width: stride - GUTTER, ..area };
    (0..count).map(column).collect()
}

fn place_clients(table: &StageTable, cells: &[Rect], rows: Range<u16>) -> Vec<HostArea> {
    let mut clients = Vec::new();
    for (column, cell) in table.columns.iter().zip(cells) {
        for (&host, y) in column.clients.iter().zip(rows.clone()) {
            // A card begins with its edge.
            let area = Rect { x: cell.x - 1, y, width: cell.width + 1, height: 1 };
            clients.push(HostArea { host, area });
        }
    }
    clients
}

fn find(stage: &StageFrame, host: usize) -> &Actor {
    stage.actors().find(|actor| actor.host == host).expect("the table was made from this stage")
}

/// Shares a cell among its groups. Those for which there is no room are left out.
fn list_cell(stage: &StageFrame, groups: &[NodeGroup], cell: Rect) -> Vec<Listing> {
    let mut listings = Vec::new();
    let mut x = cell.x;
    for (index, group) in groups.iter().enumerate() {
        let left = cell.right().saturating_sub(x);
        let share = left / (groups.len() - index) as u16;
        let area = |width| Rect { x, width, ..cell };
        // A group tries its equal share, less a blank before the next one, and then all the rest.
        let blank = u16::from(share < left);
        let shared = list(stage, group, area(share.saturating_sub(blank)));
        let Some(listing) = shared.or_else(|| list(stage, group, area(left))) else { break };
        let names = listing.named.last().map_or(x, |place| place.area.right());
        x = (x + share).max(names + listing.tail_width() + 1);
        listings.push(listing);
    }
    listings
}

/// Names as many hosts of a group as fit beside its state, or at least one without the state.
fn list(stage: &StageFrame, group: &NodeGroup, area: Rect) -> Option<Listing> {
    let mut named = place_names(stage, group, area);
    let forms = group.state.iter().flat_map(|state| &state.forms);
    for state in forms.map(|form| format!(" {form}")).chain([String::new()]) {
        for count in (1..=named.len()).rev() {
            let more = more_hosts(group.hosts.len() - count);
            let end = named[count - 1].area.right() + columns(&more) + columns(&state);
            if end <= area.right() {
                named.truncate(count);
                let Rect { x, y, .. } = area;
                return Some(Listing { group: group.clone(), x, y, named, more, state });
            }
        }
    }
    None
}

/// Places names after the group's sign, up to the first that reaches the end of the area.
fn place_names(stage: &StageFrame, group: &NodeGroup, area: Rect) -> Vec<HostArea> {
    let mut named = Vec::new();
    let mut x = area.x + SIGN_WIDTH;
    for &host in &group.hosts {
        let width = columns(&find(stage, host).name);
        named.push(HostArea { host, area: Rect { x, width, ..area } });
        x += width + 1;
        if x > area.right() {
            break;
        }
    }
    named
}

fn more_hosts(count: usize) -> String {
    if count > 0 { format!(" +{count}") } else { String::new() }
}
