//! The wall of a partition: a line around the hosts on each of the smaller sides.

use std::cmp::Reverse;

use ratatui::layout::{Position, Rect};

use super::cast::{Cast, HostArea};
use super::route::{Board, Heading, junction};
use super::{StageCanvas, columns, fitting};
use crate::player::stage::Wall;
use crate::tui::theme::Ink;

/// See [`junction`].
const HEAVY: &str = "━┃━┗┃┃┏┣━┛━┻┓┫┳╋";

/// Returns the cells of the wall.
pub(super) fn cells(wall: &Wall, cast: &Cast) -> Vec<Position> {
    let mut cells = Vec::new();
    for side in &wall.sides {
        let areas = enclosures(side, cast);
        let is_inside = |at: Position| areas.iter().any(|area| area.contains(at));
        for at in cast.area.positions().filter(|at| is_inside(*at)) {
            let around = grown(Rect::new(at.x, at.y, 1, 1), 1, 1).intersection(cast.area);
            if !around.positions().all(is_inside) {
                cells.push(at);
            }
        }
    }
    cells
}

/// Returns the areas that together contain the hosts of one side.
fn enclosures(side: &[usize], cast: &Cast) -> Vec<Rect> {
    let (inside, outside): (Vec<&HostArea>, Vec<&HostArea>) =
        cast.places.iter().partition(|place| side.contains(&place.host));
    let is_clear = |area: Rect| !outside.iter().any(|place| place.area.intersects(area));
    let mut areas: Vec<Rect> = inside.iter().map(|place| place.area).collect();
    // Hosts share an enclosure unless another one stands between them.
    for (index, first) in inside.iter().enumerate() {
        let joined = inside[..index].iter().map(|second| first.area.union(second.area));
        areas.extend(joined.filter(|area| is_clear(*area)));
    }
    areas.into_iter().map(|area| enclosure(area, cast.area, is_clear)).collect()
}

/// Adds a margin to an area, and extends it to each edge of the stage that it can reach freely.
fn enclosure(mut area: Rect, stage: Rect, is_clear: impl Fn(Rect) -> bool) -> Rect {
    for heading in [Heading::Left, Heading::Right, Heading::Up, Heading::Down] {
        let edge = match heading {
            Heading::Left => Rect { x: stage.x, width: 1, ..area },
            Heading::Right => Rect { x: stage.right() - 1, width: 1, ..area },
            Heading::Up => Rect { y: stage.y, height: 1, ..area },
            Heading::Down => Rect { y: stage.bottom() - 1, height: 1, ..area },
        };
        let extended = area.union(edge);
        if is_clear(extended) {
            area = extended;
        }
    }
    grown(area, 2, 1)
}

pub(super) fn draw(wall: &Wall, board: &Board, canvas: &mut StageCanvas<'_>) {
    let ink = if wall.lit { Ink::Voice } else { Ink::Bad };
    for at in board.wall() {
        let continues =
            |heading: &Heading| board.step(at, *heading).is_some_and(|to| board.is_wall(to));
        let arms = Heading::ALL.into_iter().filter(continues).map(Heading::bit).sum();
        canvas.sign(at.x, at.y, junction(arms, HEAVY), ink);
    }
    let cells = Vec::from_iter(board.wall());
    let runs = cells.chunk_by(|a, b| (a.x + 1, a.y) == (b.x, b.y));
    let labelled = |run: &[Position]| {
        Some((run[0], fitting(&wall.label, (run.len() as u16).checked_sub(4)?)?))
    };
    if let Some((at, text)) =
        runs.filter_map(labelled).min_by_key(|(_, text)| Reverse(columns(text)))
    {
        canvas.text(at.x + 1, at.y, &format!(" {text} "), ink);
    }
}

fn grown(area: Rect, columns: u16, rows: u16) -> Rect {
    let x = area.x.saturating_sub(columns);
    let y = area.y.saturating_sub(rows);
    Rect::new(x, y, area.right() + columns - x, area.bottom() + rows - y)
}
