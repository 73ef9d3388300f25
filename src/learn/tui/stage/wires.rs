//! What runs between the cards: the wall, the links and the messages.
//!
//! A replica next to its master needs only a small arrow. Any other link is drawn only while it is
//! the subject.

use ratatui::layout::{Margin, Position, Rect};

use super::cast::{Cast, title_text};
use super::route::{Board, Ground, ink};
use super::{StageCanvas, card, columns, wall};
use crate::player::stage::{Arrow, ArrowKind, ShownPacket, StageFrame};
use crate::tui::theme::Ink;
use support::Order as _;

pub(super) struct Wires {
    board: Board,
    /// The arrows of the stage, and then its links for heartbeats.
    arrows: Vec<Arrow>,
}

impl Wires {
    pub fn new(stage: &StageFrame, cast: &Cast) -> Wires {
        let mut ground =
            Ground { area: cast.area, places: cast.places.clone(), ..Ground::default() };
        if !cast.has_gaps {
            return Wires { board: Board::new(&ground), arrows: Vec::new() };
        }
        for (title, row) in &cast.titles {
            ground.titles.push(if row.y == cast.area.y { *row } else { title_text(title, *row) });
        }
        if let Some(wall) = &stage.wall {
            ground.wall = wall::cells(wall, cast);
        }
        let mut arrows = stage.arrows.clone();
        let has_other_subject = arrows.iter().any(|arrow| arrow.lit);
        for link in &stage.mesh {
            let ink = if link.lit && !has_other_subject { Ink::Voice } else { Ink::Faint };
            arrows.push(Arrow::new(link.a, link.b, ArrowKind::Heartbeat, ink));
        }
        let needs_way = |&index: &usize| {
            let arrow = &arrows[index];
            let is_subject = arrow.lit || !arrow.label.is_empty();
            arrow.kind != ArrowKind::Replication || is_subject && gap_of(arrow, cast).is_none()
        };
        let mut order = Vec::from_iter((0..arrows.len()).filter(needs_way));
        order.order_by_key(|&index| {
            (arrows[index].kind == ArrowKind::Heartbeat, arrows[index].kind)
        });
        Wires { board: Board::with_routes(ground, &arrows, &order), arrows }
    }

    pub fn crosses(&self, row: Rect) -> bool {
        row.positions().any(|at| self.board.is_open(at) && !self.board.is_free(at))
    }

    /// Whether the stage's arrow with this index is drawn.
    pub fn has_arrow(&self, index: usize, cast: &Cast) -> bool {
        let has_gap = self.arrows.get(index).is_some_and(|arrow| gap_of(arrow, cast).is_some());
        has_gap || self.board.way_of(index).is_some()
    }

    pub fn draw(&self, stage: &StageFrame, cast: &Cast, canvas: &mut StageCanvas<'_>) {
        for arrow in &self.arrows {
            if let Some(gap) = gap_of(arrow, cast) {
                self.draw_short_link(arrow, cast, canvas, gap);
            }
        }
        if let Some(wall) = &stage.wall {
            wall::draw(wall, &self.board, canvas);
        }
        self.board.draw(&self.arrows, canvas);
        for (_, text, area) in self.place_packets(stage) {
            canvas.text(area.x, area.y, &text, Ink::Accent);
        }
    }

    /// Draws the link between a master and the replica right above or below it, with its lag.
    fn draw_short_link(&self, arrow: &Arrow, cast: &Cast, canvas: &mut StageCanvas<'_>, gap: Rect) {
        let leads_up = cast.area_of(arrow.to).is_some_and(|replica| replica.y < gap.y);
        let (head, y) = if leads_up { ('↑', gap.y) } else { ('↓', gap.bottom() - 1) };
        let line = Rect { x: gap.x + 1, width: 1, ..gap };
        canvas.fill(line, if arrow.broken { '╎' } else { '│' }, canvas.theme.style(ink(arrow)));
        canvas.sign(line.x, y, if arrow.broken { '╳' } else { head }, ink(arrow));
        let label = Rect::new(gap.x + card::INDENT, y, columns(&arrow.label), 1);
        if arrow.lit || label.positions().all(|at| self.board.is_free(at)) {
            canvas.label(label.x, y, &arrow.label, arrow.ink, arrow.lit);
        }
    }

    /// Returns the cells of the link that a packet travels on, from its sender to its receiver.
    pub fn link_between(&self, from: usize, to: usize) -> Option<Vec<Position>> {
        let joins = |arrow: &Arrow| {
            arrow.kind == ArrowKind::Heartbeat && (arrow.leads(from, to) || arrow.leads(to, from))
        };
        let index = self.arrows.iter().position(joins)?;
        let mut cells = self.board.way_of(index)?.to_vec();
        if self.arrows[index].from != from {
            cells.reverse();
        }
        Some(cells)
    }

    /// Returns the packets that have room for their label, or else for a dot.
    fn place_packets<'s>(&self, stage: &'s StageFrame) -> Vec<(&'s ShownPacket, String, Rect)> {
        let mut placed: Vec<(&ShownPacket, String, Rect)> = Vec::new();
        for packet in &stage.packets {
            let Some(cells) = self.link_between(packet.from, packet.to) else {
                continue;
            };
            let at = super::route::cell_at(&cells, packet.way);
            let leads_left = cells[cells.len() - 1].x < cells[0].x;
            let label = if leads_left {
                format!("◂{}", packet.label)
            } else {
                format!("{}▸", packet.label)
            };
            for text in [label, "•".into()] {
                let area =
                    Rect::new(at.x.saturating_sub(columns(&text) / 2), at.y, columns(&text), 1);
                let with_margin = area.outer(Margin::new(1, 0));
                let is_taken = placed.iter().any(|(.., other)| other.intersects(with_margin));
                if !is_taken && area.positions().all(|at| self.board.is_open(at)) {
                    placed.push((packet, text, area));
                    break;
                }
            }
        }
        placed
    }

    /// Returns the packet that is drawn at a position, or else right beside it.
    pub fn packet_at(&self, stage: &StageFrame, at: Position) -> Option<usize> {
        let distance = |area: Rect| at.x.abs_diff(at.x.clamp(area.x, area.right() - 1));
        let mut placed = self.place_packets(stage);
        placed.retain(|&(.., area)| area.y == at.y && distance(area) <= 1);
        placed.into_iter().min_by_key(|&(.., area)| distance(area)).map(|(packet, ..)| packet.row)
    }
}

/// Returns the free rows between a master and its replica, if one stands right above the other.
fn gap_of(arrow: &Arrow, cast: &Cast) -> Option<Rect> {
    let (from, to) = cast.area_of(arrow.from).zip(cast.area_of(arrow.to))?;
    let (upper, lower) = if from.y < to.y { (from, to) } else { (to, from) };
    let height = lower.y.checked_sub(upper.bottom())?;
    let gap = Rect { y: upper.bottom(), height, ..lower }.intersection(Rect {
        y: upper.bottom(),
        height,
        ..upper
    });
    let is_clear = !gap.is_empty() && !cast.places.iter().any(|place| place.area.intersects(gap));
    (arrow.kind == ArrowKind::Replication && is_clear).then_some(gap)
}
