//! Draws the direct lines between nodes, and the packets on them.

use ratatui::layout::{Margin, Position, Rect};

use super::cast::Cast;
use super::route::{Board, ink};
use super::wire::{Wire, patterns};
use super::{StageCanvas, columns};
use crate::learn::player::stage::{
    Arrow, ArrowKind, FULL_LENGTH, PacketChoice, ShownPacket, StageFrame,
};
use crate::learn::tui::theme::Ink;

/// The distance between two dots of a broken line.
const BROKEN_SPACING: i32 = 2;
/// The rows between the nodes that a line needs.
const ROWS_FOR_LINES: u16 = 2;
/// The places for a label, in tenths of its wire. The best comes first.
const LABEL_PLACES: [u32; 5] = [4, 2, 0, 6, 8];

/// Whether a host stands directly above or below the gap.
fn is_at_gap(cast: &Cast, host: usize) -> bool {
    let touches = |area: Rect| area.bottom() == cast.gap().y || area.y == cast.gap().bottom();
    cast.area_of(host).is_some_and(touches)
}

/// Whether an arrow shows a message or a cut, rather than the usual flow of data.
fn is_transient(arrow: &Arrow) -> bool {
    matches!(arrow.kind, ArrowKind::Cut | ArrowKind::Message)
}

/// Whether an arrow goes straight across the gap between servers and sentinels.
pub(super) fn is_straight(arrow: &Arrow, stage: &StageFrame, cast: &Cast) -> bool {
    let is_sentinel = |host: usize| stage.sentinels.iter().any(|actor| actor.host == host);
    is_transient(arrow)
        && cast.gap().height >= ROWS_FOR_LINES
        && is_sentinel(arrow.from) != is_sentinel(arrow.to)
        && is_at_gap(cast, arrow.from)
        && is_at_gap(cast, arrow.to)
}

/// Returns the line between two nodes, if the gap between the rows has room for it.
pub(super) fn link_between(cast: &Cast, a: usize, b: usize) -> Option<Wire> {
    let has_room = cast.gap().height >= ROWS_FOR_LINES && is_at_gap(cast, a) && is_at_gap(cast, b);
    if has_room { Wire::between(cast, a, b) } else { None }
}

/// Draws the lines and the packets on cells that nothing else needs. In the smallest gap the lines
/// run together, so they appear there only if the text points at them.
pub(super) fn draw(stage: &StageFrame, cast: &Cast, board: &Board, canvas: &mut StageCanvas<'_>) {
    let links = stage.mesh.iter().filter(|link| link.lit || cast.gap().height > ROWS_FOR_LINES);
    let wires = links.filter_map(|link| link_between(cast, link.a, link.b));
    let ink = if stage.mesh.iter().any(|link| link.lit) { Ink::Voice } else { Ink::Faint };
    for (at, pattern) in patterns(wires.flat_map(|wire| wire.dots(1)), board) {
        canvas.sign(at.x, at.y, pattern, ink);
    }
    for PlacedPacket { text, area, .. } in place_packets(stage, cast, board) {
        canvas.text(area.x, area.y, &text, Ink::Accent);
    }
}

struct PlacedPacket<'s> {
    packet: &'s ShownPacket,
    text: String,
    area: Rect,
}

impl<'s> PlacedPacket<'s> {
    fn centred(packet: &'s ShownPacket, text: String, at: Position) -> PlacedPacket<'s> {
        let area = centred(at, columns(&text));
        PlacedPacket { packet, text, area }
    }

    fn has_room(&self, board: &Board, others: &[PlacedPacket<'_>]) -> bool {
        let with_margin = self.area.outer(Margin::new(1, 0));
        self.area.positions().all(|at| board.is_free(at))
            && others.iter().all(|other| !other.area.intersects(with_margin))
    }
}

fn centred(at: Position, width: u16) -> Rect {
    Rect::new(at.x.saturating_sub(width / 2), at.y, width, 1)
}

/// Returns the packets that have room for their label, or else for a dot.
fn place_packets<'s>(stage: &'s StageFrame, cast: &Cast, board: &Board) -> Vec<PlacedPacket<'s>> {
    let mut placed: Vec<PlacedPacket<'_>> = Vec::new();
    for packet in &stage.packets {
        let Some(wire) = link_between(cast, packet.choice.from, packet.choice.to) else { continue };
        let texts = [wire.with_direction(&packet.label), "•".into()];
        let forms = texts.map(|text| PlacedPacket::centred(packet, text, wire.cell(packet.way)));
        let free = forms.into_iter().find(|form| form.has_room(board, &placed));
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
        canvas.sign(end.x, end.y, if wire.leads_up() { '▲' } else { '▼' }, ink(arrow));
        taken.push(Rect::new(end.x, end.y, 1, 1));
    }
    draw_labels(&wires, taken, canvas);
}

fn draw_labels(wires: &[(&Arrow, Wire)], mut taken: Vec<Rect>, canvas: &mut StageCanvas<'_>) {
    for (arrow, wire) in wires.iter().rev() {
        let text = format!(" {}{} ", if arrow.broken { "╳ " } else { "" }, arrow.label);
        let width = columns(&text);
        let places =
            LABEL_PLACES.map(|tenths| centred(wire.cell(FULL_LENGTH * tenths / 10), width));
        let is_free = |area: &Rect| taken.iter().all(|other| !other.intersects(*area));
        if let Some(area) = places.into_iter().find(is_free) {
            canvas.label(area.x, area.y, &text, arrow.ink, arrow.lit);
            taken.push(area);
        }
    }
}
