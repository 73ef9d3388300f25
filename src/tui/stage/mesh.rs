//! Draws the direct lines between nodes, and the packets on them. The lines consist of Braille
//! dots, of which a cell has two columns and four rows.

use std::collections::BTreeMap;

use ratatui::layout::{Margin, Position, Rect};

use super::cast::Cast;
use super::route::{Board, Heading, ink};
use super::{StageCanvas, columns};
use crate::player::stage::{
    Arrow, ArrowKind, FULL_LENGTH, MeshLink, PacketChoice, ShownPacket, StageFrame,
};
use crate::tui::theme::Ink;

const DOT_COLUMNS: i32 = 2;
const DOT_ROWS: i32 = 4;
const EMPTY_PATTERN: u32 = 0x2800;
/// The bit of each dot in a pattern, by its column and its row.
const DOT_BITS: [[u8; 4]; 2] = [[0x01, 0x02, 0x04, 0x40], [0x08, 0x10, 0x20, 0x80]];
/// The distance between two dots of a broken line.
const BROKEN_SPACING: i32 = 2;
/// The rows between the nodes that a line needs.
const ROWS_FOR_LINES: u16 = 2;
/// The rows in which all lines can be told apart, and those in which they leave room for labels.
const ROWS_FOR_MESH: u16 = 3;
const ROWS_FOR_MESH_AND_LABELS: u16 = 6;
/// The places for a label, in tenths of its wire. The best comes first.
const LABEL_PLACES: [u32; 5] = [4, 2, 0, 6, 8];

#[derive(Clone, Copy)]
struct Dot {
    x: i32,
    y: i32,
}

/// The way from one box to another, in dots.
#[derive(Clone, Copy)]
struct Wire {
    from: Dot,
    to: Dot,
    /// How far the middle of a wire within a row hangs down. Negative if it arches upwards.
    sag: i32,
}

impl Wire {
    fn between(cast: &Cast, from: usize, to: usize) -> Option<Wire> {
        let from = cast.area_of(from)?;
        let to = cast.area_of(to)?;
        if from.y != to.y {
            let side = if from.y < to.y { Heading::Down } else { Heading::Up };
            return Some(Wire {
                from: end(from, to, side),
                to: end(to, from, side.opposite()),
                sag: 0,
            });
        }
        let hangs = from.bottom() == cast.gap().y;
        // The further apart the boxes are, the more of the gap the wire takes, up to two thirds.
        let gap = i32::from(cast.gap().height) * DOT_ROWS;
        let distance = i32::from(from.x.abs_diff(to.x));
        let depth = gap * distance / i32::from(cast.area.width) * 2 / 3;
        let (side, sag) = if hangs { (Heading::Down, depth) } else { (Heading::Up, -depth) };
        Some(Wire { from: end(from, to, side), to: end(to, from, side), sag })
    }

    /// Returns the dot after `step` of `steps` equal steps.
    fn dot(self, step: i32, steps: i32) -> Dot {
        let along = |from: i32, to: i32| (from * (steps - step) + to * step + steps / 2) / steps;
        let sag = 4 * self.sag * step * (steps - step) / (steps * steps);
        Dot { x: along(self.from.x, self.to.x), y: along(self.from.y, self.to.y) + sag }
    }

    fn dots(self, spacing: i32) -> impl Iterator<Item = Dot> {
        let length = (self.to.x - self.from.x).abs().max((self.to.y - self.from.y).abs());
        let steps = (length / spacing).max(1);
        (0..=steps).map(move |step| self.dot(step, steps))
    }

    /// Adds a tip to a label that points along the wire.
    fn with_direction(self, label: &str) -> String {
        let across = self.to.x - self.from.x;
        let down = self.to.y - self.from.y;
        if across.abs() > down.abs() {
            if across < 0 { format!("◂{label}") } else { format!("{label}▸") }
        } else if down < 0 {
            format!("{label}▴")
        } else {
            format!("{label}▾")
        }
    }

    fn cell(self, way: u32) -> Position {
        cell_of(self.dot(way as i32, FULL_LENGTH as i32))
    }
}

/// Returns the dot below or above a box at which its wire to a partner ends.
fn end(host: Rect, partner: Rect, side: Heading) -> Dot {
    let middle = |area: Rect| i32::from(area.x + area.width / 2) * DOT_COLUMNS;
    let reach = i32::from(host.width) * DOT_COLUMNS / 3;
    let x = middle(host) + ((middle(partner) - middle(host)) / 8).clamp(-reach, reach);
    let below = i32::from(host.bottom()) * DOT_ROWS;
    let above = i32::from(host.y) * DOT_ROWS - 1;
    Dot { x, y: if side == Heading::Down { below } else { above } }
}

fn cell_of(Dot { x, y }: Dot) -> Position {
    Position { x: (x / DOT_COLUMNS) as u16, y: (y / DOT_ROWS) as u16 }
}

/// Returns the Braille pattern of each free cell that has some of the dots.
fn patterns(dots: impl Iterator<Item = Dot>, board: &Board) -> Vec<(Position, char)> {
    let mut bits: BTreeMap<Position, u8> = BTreeMap::new();
    for dot in dots.filter(|dot| board.is_free(cell_of(*dot))) {
        let bit = DOT_BITS[(dot.x % DOT_COLUMNS) as usize][(dot.y % DOT_ROWS) as usize];
        *bits.entry(cell_of(dot)).or_default() |= bit;
    }
    let pattern = |bits: u8| char::from_u32(EMPTY_PATTERN + u32::from(bits)).unwrap_or(' ');
    bits.into_iter().map(|(at, bits)| (at, pattern(bits))).collect()
}

/// Whether a host stands directly above or below the gap.
fn is_at_gap(cast: &Cast, host: usize) -> bool {
    let touches = |area: Rect| area.bottom() == cast.gap().y || area.y == cast.gap().bottom();
    cast.area_of(host).is_some_and(touches)
}

/// Whether an arrow goes straight across the gap between servers and sentinels.
pub(super) fn is_straight(arrow: &Arrow, stage: &StageFrame, cast: &Cast) -> bool {
    let is_sentinel = |host: usize| stage.sentinels.iter().any(|actor| actor.host == host);
    arrow.kind >= ArrowKind::Cut
        && cast.gap().height >= ROWS_FOR_LINES
        && is_sentinel(arrow.from) != is_sentinel(arrow.to)
        && is_at_gap(cast, arrow.from)
        && is_at_gap(cast, arrow.to)
}

/// Returns the lines that can be told apart: all, those of the watcher, or none. They give way to
/// messages.
fn visible_links(stage: &StageFrame, cast: &Cast) -> Vec<MeshLink> {
    let has_arrows = stage.arrows.iter().any(|arrow| is_straight(arrow, stage, cast));
    if cast.gap().height < ROWS_FOR_LINES || has_arrows {
        return Vec::new();
    }
    let has_watcher = stage.mesh.iter().any(|link| link.is_watched);
    let needed = if has_watcher { ROWS_FOR_MESH_AND_LABELS } else { ROWS_FOR_MESH };
    let is_sparse = stage.mesh.len() < cast.places.len();
    let is_busy =
        stage.arrows.iter().any(|it| it.kind == ArrowKind::Message && is_at_gap(cast, it.from));
    if has_watcher && is_busy && !is_sparse {
        return Vec::new();
    }
    let shows_all = is_sparse || cast.gap().height >= needed;
    let mut links = stage.mesh.clone();
    links.retain(|link| shows_all || link.is_watched);
    links.retain(|link| is_at_gap(cast, link.a) && is_at_gap(cast, link.b));
    links
}

/// Draws the lines and the packets on cells that nothing else needs.
pub(super) fn draw(stage: &StageFrame, cast: &Cast, board: &Board, canvas: &mut StageCanvas<'_>) {
    let links = visible_links(stage, cast);
    let wires = links.iter().filter_map(|link| Wire::between(cast, link.a, link.b));
    let quiet = canvas.theme.style(Ink::Faint).dim();
    for (at, pattern) in patterns(wires.flat_map(|wire| wire.dots(1)), board) {
        canvas.styled(at.x, at.y, pattern.encode_utf8(&mut [0; 4]), quiet);
    }
    for PlacedPacket { packet, text, area } in place_packets(stage, cast, board) {
        canvas.text(
            area.x,
            area.y,
            &text,
            if packet.is_watched { Ink::Accent } else { Ink::Faint },
        );
    }
}

struct PlacedPacket<'s> {
    packet: &'s ShownPacket,
    text: String,
    area: Rect,
}

/// Returns the packets that have room. Those of the watcher have a label, unless a message on the
/// stage matters more.
fn place_packets<'s>(stage: &'s StageFrame, cast: &Cast, board: &Board) -> Vec<PlacedPacket<'s>> {
    let links = visible_links(stage, cast);
    let has_line = |PacketChoice { from, to, .. }: PacketChoice| {
        links.iter().any(|link| (link.a, link.b) == (from.min(to), from.max(to)))
    };
    let is_quiet = stage.arrows.iter().all(|arrow| arrow.kind < ArrowKind::Cut);
    let mut packets = Vec::from_iter(&stage.packets);
    packets.retain(|packet| has_line(packet.choice) || is_quiet && packet.is_watched);
    packets.sort_by_key(|packet| !packet.is_watched);
    let mut placed: Vec<PlacedPacket<'_>> = Vec::new();
    for packet in packets {
        let Some(wire) = Wire::between(cast, packet.choice.from, packet.choice.to) else {
            continue;
        };
        let mut texts = vec![String::from(if packet.is_lost { "×" } else { "•" })];
        if packet.is_watched && is_quiet && !packet.is_lost {
            texts.insert(0, wire.with_direction(&packet.label));
        }
        let at = wire.cell(packet.way);
        let place = |text: String| {
            let area = Rect::new(at.x.saturating_sub(columns(&text) / 2), at.y, columns(&text), 1);
            PlacedPacket { packet, text, area }
        };
        let is_free = |it: &PlacedPacket<'_>| {
            let with_margin = it.area.outer(Margin::new(1, 0));
            it.area.positions().all(|at| board.is_free(at))
                && placed.iter().all(|other| !other.area.intersects(with_margin))
        };
        let free = texts.into_iter().map(place).find(is_free);
        placed.extend(free);
    }
    placed
}

/// Returns the packet that is drawn at a position, or else right beside it.
pub(super) fn packet_at(stage: &StageFrame, cast: &Cast, at: Position) -> Option<PacketChoice> {
    let distance = |area: Rect| at.x.abs_diff(at.x.clamp(area.x, area.right() - 1));
    let mut placed = place_packets(stage, cast, &cast.board(stage));
    placed.retain(|it| it.area.y == at.y && distance(it.area) <= 1);
    placed.into_iter().min_by_key(|it| distance(it.area)).map(|it| it.packet.choice)
}

/// Draws the straight arrows, and then their labels. `taken` has the labels of the other arrows.
pub(super) fn draw_arrows(
    stage: &StageFrame,
    cast: &Cast,
    board: &Board,
    mut taken: Vec<Rect>,
    canvas: &mut StageCanvas<'_>,
) {
    let straight = stage.arrows.iter().filter(|arrow| is_straight(arrow, stage, cast));
    let mut wires = Vec::new();
    for arrow in straight {
        wires.extend(Wire::between(cast, arrow.from, arrow.to).map(|wire| (arrow, wire)));
    }
    wires.sort_by_key(|(arrow, _)| arrow.lit);
    for (arrow, wire) in &wires {
        let spacing = if arrow.broken { BROKEN_SPACING } else { 1 };
        for (at, pattern) in patterns(wire.dots(spacing), board) {
            if !taken.iter().any(|label| label.contains(at)) {
                canvas.sign(at.x, at.y, pattern, ink(arrow));
            }
        }
    }
    for (arrow, wire) in wires.iter().filter(|(arrow, _)| !arrow.broken) {
        let end = wire.cell(FULL_LENGTH);
        canvas.sign(end.x, end.y, if wire.to.y < wire.from.y { '▲' } else { '▼' }, ink(arrow));
        taken.push(Rect::new(end.x, end.y, 1, 1));
    }
    draw_labels(&wires, taken, canvas);
}

fn draw_labels(wires: &[(&Arrow, Wire)], mut taken: Vec<Rect>, canvas: &mut StageCanvas<'_>) {
    for (arrow, wire) in wires.iter().rev() {
        let text = format!(" {}{} ", if arrow.broken { "╳ " } else { "" }, arrow.label);
        let width = columns(&text);
        let around = |at: Position| Rect::new(at.x.saturating_sub(width / 2), at.y, width, 1);
        let places = LABEL_PLACES.map(|tenths| around(wire.cell(FULL_LENGTH * tenths / 10)));
        let is_free = |area: &Rect| taken.iter().all(|other| !other.intersects(*area));
        if let Some(area) = places.into_iter().find(is_free) {
            canvas.label(area.x, area.y, &text, arrow.ink, arrow.lit);
            taken.push(area);
        }
    }
}
