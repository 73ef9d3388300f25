//! Draws the arrows of a board along their ways, with their labels.

use std::cmp::Reverse;

use ratatui::layout::{Position, Rect};

use super::{Board, Route, cell_at, ink, junction, may_share_cells};
use crate::player::stage::{Arrow, ArrowKind};
use crate::tui::stage::{StageCanvas, columns};
use support::Order as _;

/// See [`junction`].
const LIGHT: &str = "─│─╰││╭├─╯─┴╮┤┬┼";
const DASHED: &str = "╌╎╌╰╎╎╭├╌╯╌┴╮┤┬┼";

impl Board {
    /// Draws the arrows with their labels.
    pub fn draw(&self, arrows: &[Arrow], canvas: &mut StageCanvas<'_>) {
        let mut ways: Vec<&Route> = self.routes.iter().collect();
        ways.order_by_key(|way| {
            let arrow = &arrows[way.arrow];
            (arrow.lit, arrow.kind, &arrow.label, arrow.from, !arrow.broken)
        });
        // Each arrow covers those before it, except for the heads of its kin.
        for kin in ways.chunk_by(|a, b| may_share_cells(&arrows[a.arrow], &arrows[b.arrow])) {
            for way in kin {
                self.draw_line(arrows, way, canvas);
            }
            for way in kin.iter().filter(|way| arrows[way.arrow].kind != ArrowKind::Heartbeat) {
                let arrow = &arrows[way.arrow];
                let Some(end) = way.cells.last() else { continue };
                let head = if arrow.broken { '╳' } else { way.head.head() };
                canvas.sign(end.x, end.y, head, ink(arrow));
            }
        }
        self.draw_labels(arrows, &ways, canvas);
    }

    fn draw_labels(&self, arrows: &[Arrow], ways: &[&Route], canvas: &mut StageCanvas<'_>) {
        let mut labels: Vec<(Rect, &Route)> = Vec::new();
        for way in ways.iter().rev() {
            let arrow = &arrows[way.arrow];
            let is_joined = |other: &Route| {
                may_share_cells(arrow, &arrows[other.arrow])
                    && other.cells.iter().any(|at| way.cells.contains(at))
            };
            if arrow.label.is_empty() || labels.iter().any(|(_, other)| is_joined(other)) {
                continue;
            }
            let is_free = |area: &Rect| labels.iter().all(|(other, _)| !other.intersects(*area));
            if let Some(area) =
                self.label_places(arrows, way, columns(&arrow.label) + 2).find(is_free)
            {
                canvas.label(area.x, area.y, &format!(" {} ", arrow.label), arrow.ink, arrow.lit);
                labels.push((area, way));
            }
        }
    }

    /// Draws the line of an arrow, and the dot that travels along it.
    fn draw_line(&self, arrows: &[Arrow], way: &Route, canvas: &mut StageCanvas<'_>) {
        let arrow = &arrows[way.arrow];
        let dot = arrow.way.map(|done| cell_at(&way.cells, done));
        for &at in &way.cells {
            let passing = self.cell(at).arrows.iter();
            let kin = passing.filter(|(other, _)| may_share_cells(arrow, &arrows[*other]));
            let arms = kin.fold(0, |all, (_, arms)| all | arms);
            let line = junction(arms, if arrow.broken { DASHED } else { LIGHT });
            let sign = if dot == Some(at) { '●' } else { line };
            if !self.is_wall(at) {
                canvas.sign(at.x, at.y, sign, ink(arrow));
            }
        }
    }

    /// Returns places for a label: on the way if it has a long enough straight, or else beside it.
    fn label_places(
        &self,
        arrows: &[Arrow],
        way: &Route,
        width: u16,
    ) -> impl Iterator<Item = Rect> {
        let mut places = Vec::new();
        let mut straights: Vec<&[Position]> = way.cells.chunk_by(|a, b| a.y == b.y).collect();
        straights.order_by_key(|straight| Reverse(straight.len()));
        for straight in straights.into_iter().filter(|s| s.len() >= usize::from(width) + 2) {
            let left = straight.iter().map(|at| at.x).min().unwrap_or(0) + 1;
            let last = left + straight.len() as u16 - 2 - width;
            let mut starts: Vec<u16> = (left..=last).collect();
            starts.order_by_key(|x| x.abs_diff((left + last) / 2));
            places.extend(starts.into_iter().map(|x| Rect::new(x, straight[0].y, width, 1)));
        }
        for at in way.cells.iter().rev() {
            for x in [at.x + 1, at.x.saturating_sub(width)] {
                let beside = Rect::new(x, at.y, width, 1);
                if beside.positions().all(|at| self.is_free(at)) {
                    places.push(beside);
                }
            }
        }
        let kind = arrows[way.arrow].kind;
        places
            .into_iter()
            .filter(move |area| area.positions().all(|at| self.may_cover(arrows, kind, at)))
    }

    /// Whether the label of an arrow of this kind may cover a cell.
    fn may_cover(&self, arrows: &[Arrow], kind: ArrowKind, at: Position) -> bool {
        let ends_here =
            |way: &Route| way.cells.first() == Some(&at) || way.cells.last() == Some(&at);
        self.is_open(at)
            && !self.routes.iter().any(|way| arrows[way.arrow].kind >= kind && ends_here(way))
    }
}
