//! The shape of a direct line between two boxes. It consists of Braille dots, of which a cell has
//! two columns and four rows.

use std::collections::BTreeMap;

use ratatui::layout::{Position, Rect};

use super::cast::Cast;
use super::route::{Board, Heading};
use crate::learn::player::stage::FULL_LENGTH;

const DOT_COLUMNS: i32 = 2;
const DOT_ROWS: i32 = 4;
const EMPTY_PATTERN: u32 = 0x2800;
/// The bit of each dot in a pattern, by its column and its row.
const DOT_BITS: [[u8; 4]; 2] = [[0x01, 0x02, 0x04, 0x40], [0x08, 0x10, 0x20, 0x80]];

#[derive(Clone, Copy)]
pub(super) struct Dot {
    x: i32,
    y: i32,
}

/// The way from one box to another, in dots.
#[derive(Clone, Copy)]
pub(super) struct Wire {
    from: Dot,
    to: Dot,
    /// How far the middle of a wire within a row hangs down. Negative if it arches upwards.
    sag: i32,
}

impl Wire {
    pub fn between(cast: &Cast, from: usize, to: usize) -> Option<Wire> {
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
        // A parabola that is zero at both ends, and `self.sag` in the middle.
        let sag = 4 * self.sag * step * (steps - step) / (steps * steps);
        Dot { x: along(self.from.x, self.to.x), y: along(self.from.y, self.to.y) + sag }
    }

    pub fn dots(self, spacing: i32) -> impl Iterator<Item = Dot> {
        let length = (self.to.x - self.from.x).abs().max((self.to.y - self.from.y).abs());
        let steps = (length / spacing).max(1);
        (0..=steps).map(move |step| self.dot(step, steps))
    }

    /// Adds a tip to a label that points along the wire.
    pub fn with_direction(self, label: &str) -> String {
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

    pub fn leads_up(self) -> bool {
        self.to.y < self.from.y
    }

    /// Returns the cell after `way` of [`FULL_LENGTH`].
    pub fn cell(self, way: u32) -> Position {
        cell_of(self.dot(way as i32, FULL_LENGTH as i32))
    }
}

/// Returns the dot below or above a box at which its wire to a partner ends.
fn end(host: Rect, partner: Rect, side: Heading) -> Dot {
    let middle = |area: Rect| i32::from(area.x + area.width / 2) * DOT_COLUMNS;
    let reach = i32::from(host.width) * DOT_COLUMNS / 3;
    // The end moves a little towards the partner, so that several wires fan out.
    let x = middle(host) + ((middle(partner) - middle(host)) / 8).clamp(-reach, reach);
    let below = i32::from(host.bottom()) * DOT_ROWS;
    let above = i32::from(host.y) * DOT_ROWS - 1;
    Dot { x, y: if side == Heading::Down { below } else { above } }
}

fn cell_of(Dot { x, y }: Dot) -> Position {
    Position { x: (x / DOT_COLUMNS) as u16, y: (y / DOT_ROWS) as u16 }
}

/// Returns the Braille pattern of each free cell that has some of the dots.
pub(super) fn patterns(dots: impl Iterator<Item = Dot>, board: &Board) -> Vec<(Position, char)> {
    let mut bits: BTreeMap<Position, u8> = BTreeMap::new();
    for dot in dots.filter(|dot| board.is_free(cell_of(*dot))) {
        let bit = DOT_BITS[(dot.x % DOT_COLUMNS) as usize][(dot.y % DOT_ROWS) as usize];
        *bits.entry(cell_of(dot)).or_default() |= bit;
    }
    let pattern = |bits: u8| char::from_u32(EMPTY_PATTERN + u32::from(bits)).unwrap_or(' ');
    bits.into_iter().map(|(at, bits)| (at, pattern(bits))).collect()
}
