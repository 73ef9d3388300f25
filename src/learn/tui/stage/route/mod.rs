//! The board on which arrows run between the cards. `search` finds their ways, `memory` keeps them,
//! and `draw` draws them.

mod draw;
mod memory;
mod search;

use ratatui::layout::{Position, Rect};

use super::cast::HostArea;
use crate::player::stage::{Arrow, ArrowKind, FULL_LENGTH};
use crate::tui::theme::Ink;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Heading {
    Up,
    Right,
    Down,
    Left,
}

impl Heading {
    pub const ALL: [Heading; 4] = [Heading::Up, Heading::Right, Heading::Down, Heading::Left];

    pub fn bit(self) -> u8 {
        1 << self as u8
    }

    pub fn opposite(self) -> Heading {
        match self {
            Heading::Up => Heading::Down,
            Heading::Right => Heading::Left,
            Heading::Down => Heading::Up,
            Heading::Left => Heading::Right,
        }
    }

    fn is_vertical(self) -> bool {
        matches!(self, Heading::Up | Heading::Down)
    }

    fn head(self) -> char {
        match self {
            Heading::Up => '▲',
            Heading::Right => '▶',
            Heading::Down => '▼',
            Heading::Left => '◀',
        }
    }
}

#[derive(Clone, Default)]
struct BoardCell {
    is_box: bool,
    is_wall: bool,
    /// The arrows that pass, each with the directions of its line.
    arrows: Vec<(usize, u8)>,
    has_head: bool,
}

/// The cells of an arrow, from its source to its target.
struct Route {
    arrow: usize,
    cells: Vec<Position>,
    head: Heading,
}

/// The area of the cast, with what arrows have to get around.
#[derive(Default, PartialEq)]
pub(super) struct Ground {
    pub area: Rect,
    pub places: Vec<HostArea>,
    pub titles: Vec<Rect>,
    pub wall: Vec<Position>,
}

/// The area of the cast, with everything that is on it.
pub(super) struct Board {
    area: Rect,
    cells: Vec<BoardCell>,
    routes: Vec<Route>,
}

impl Board {
    pub fn new(ground: &Ground) -> Board {
        let area = ground.area;
        let cells = vec![BoardCell::default(); area.area() as usize];
        let mut board = Board { area, cells, routes: Vec::new() };
        let boxes = ground.places.iter().map(|place| &place.area).chain(&ground.titles);
        for at in boxes.flat_map(|it| it.intersection(area).positions()) {
            board.cell_mut(at).is_box = true;
        }
        for &at in &ground.wall {
            let cell = board.cell_mut(at);
            cell.is_wall = !cell.is_box;
        }
        board
    }

    fn index(&self, at: Position) -> usize {
        usize::from(at.y - self.area.y) * usize::from(self.area.width)
            + usize::from(at.x - self.area.x)
    }

    fn cell(&self, at: Position) -> &BoardCell {
        &self.cells[self.index(at)]
    }

    fn cell_mut(&mut self, at: Position) -> &mut BoardCell {
        let index = self.index(at);
        &mut self.cells[index]
    }

    /// Returns the next cell in a direction, unless it is off the board.
    pub fn step(&self, at: Position, heading: Heading) -> Option<Position> {
        let next = match heading {
            Heading::Up => Position { y: at.y.checked_sub(1)?, ..at },
            Heading::Right => Position { x: at.x + 1, ..at },
            Heading::Down => Position { y: at.y + 1, ..at },
            Heading::Left => Position { x: at.x.checked_sub(1)?, ..at },
        };
        self.area.contains(next).then_some(next)
    }

    pub fn is_wall(&self, at: Position) -> bool {
        self.cell(at).is_wall
    }

    /// Whether a cell is on the board, and has no box or wall.
    pub fn is_open(&self, at: Position) -> bool {
        self.area.contains(at) && !self.cell(at).is_box && !self.is_wall(at)
    }

    /// Whether a cell is open, and has no arrow.
    pub fn is_free(&self, at: Position) -> bool {
        self.is_open(at) && self.cell(at).arrows.is_empty()
    }

    pub fn wall(&self) -> impl Iterator<Item = Position> {
        self.area.positions().filter(|at| self.is_wall(*at))
    }

    pub fn way_of(&self, arrow: usize) -> Option<&[Position]> {
        self.routes.iter().find(|way| way.arrow == arrow).map(|way| &way.cells[..])
    }
}

/// Returns the cell that a message has reached after a fraction of [`FULL_LENGTH`].
pub(super) fn cell_at(cells: &[Position], way: u32) -> Position {
    cells[(way as usize * cells.len() / FULL_LENGTH as usize).min(cells.len() - 1)]
}

/// Returns the sign for a cell with lines in the directions of `arms`. `signs` has one for each
/// combination of [`Heading::bit`].
pub(super) fn junction(arms: u8, signs: &str) -> char {
    signs.chars().nth(usize::from(arms)).unwrap_or(' ')
}

/// Whether two arrows may share their cells: the links of one host, or the same message from or to
/// one host.
fn may_share_cells(a: &Arrow, b: &Arrow) -> bool {
    let is_message = a.kind == ArrowKind::Message;
    a.kind == b.kind && a.label == b.label && (a.from == b.from || is_message && a.to == b.to)
}

pub(super) fn ink(arrow: &Arrow) -> Ink {
    if arrow.lit { Ink::Voice } else { arrow.ink }
}
