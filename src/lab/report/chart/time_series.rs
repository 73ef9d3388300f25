//! Figures over the time of a run, in panels that share their horizontal axis.

use std::ops::Range;

use plotters::style::{Color as _, RGBColor};

use super::canvas::{Area, Canvas, Font, Ruler, SMALL, TEXT, X_AXIS_HEIGHT, Xy, colour, fit};
use super::{Axis, Estimate, Line, Scale};
use crate::report::charts::{GRID, INK, SOFT};
use engine::base::tr;
use support::Order as _;

/// The height of a row of labels.
const ROW: f64 = 22.0;
/// The room between the panels.
const GAP: f64 = 24.0;
/// The room for the numbers of a vertical axis.
const NUMBERS: f64 = 90.0;

pub struct Timeline {
    pub panels: Vec<Panel>,
}

pub struct Panel {
    pub axis: Axis,
    pub first_colour: usize,
    pub lines: Vec<Line>,
    /// In chronological order.
    pub marks: Vec<Mark>,
}

/// A fault or a repair.
#[derive(Clone, Debug)]
pub struct Mark {
    /// In milliseconds.
    pub at: f64,
    pub label: String,
    pub is_fault: bool,
}

impl Timeline {
    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        let Some(first) = self.panels.first() else { return };
        let names = Vec::from_iter(first.lines.iter().map(|line| line.name.clone()));
        // The legend shares the row of the first title.
        canvas.legend(&mut Area { left: area.right - 330.0, ..area }, "", &names);
        let points = self.panels.iter().flat_map(Panel::points);
        let end = points.map(|(at, _)| *at).fold(0.0, f64::max);
        let axis = Axis { title: tr!("Time", "时间"), scale: Scale::Time };
        let x = Ruler::new(&axis, (0.0, end), (area.left + NUMBERS, area.right));
        area.bottom -= X_AXIS_HEIGHT;
        let height = (area.bottom - area.top + GAP) / self.panels.len() as f64;
        for (index, panel) in self.panels.iter().enumerate() {
            let alike = self.panels.iter().filter(|other| other.axis.scale == panel.axis.scale);
            let high = alike.flat_map(Panel::points).map(|(_, it)| it.top()).fold(0.0, f64::max);
            let top = area.top + height * index as f64;
            panel.draw(canvas, Area { top, bottom: top + height - GAP, ..area }, &x, high);
        }
        canvas.x_axis(Area { left: area.left + NUMBERS, ..area }, &x, &x.ticks(12));
    }
}

impl Panel {
    fn points(&self) -> impl Iterator<Item = &(f64, Estimate)> {
        self.lines.iter().flat_map(|line| &line.points)
    }

    fn draw(&self, canvas: &Canvas<'_, '_>, area: Area, x: &Ruler, high: f64) {
        let rows = if area.bottom - area.top > 250.0 { 2 } else { 1 };
        let labels_top = area.top + 38.0;
        let y = Ruler::new(
            &self.axis,
            (0.0, high * 1.05),
            (area.bottom, labels_top + ROW * rows as f64),
        );
        canvas.text(&y.title, Font::new(TEXT, INK), (area.left, area.top + 8.0));
        for tick in y.ticks(if rows > 1 { 7 } else { 4 }) {
            let at = y.pixel_of(tick);
            canvas.line(&[(area.left + NUMBERS, at), (area.right, at)], GRID, 1);
            let font = Font::new(SMALL + 1.0, SOFT).right();
            canvas.text(&y.label(tick), font, (area.left + NUMBERS - 14.0, at));
        }
        self.draw_marks(canvas, Area { top: labels_top, ..area }, x, rows);
        let place = |at: f64, value: f64| (x.pixel_of(at), y.pixel_of(value));
        for (index, line) in self.lines.iter().enumerate() {
            draw_line(canvas, line, colour(self.first_colour + index), place);
        }
    }

    /// Faults get their labels first. A label for which no row has room is left out.
    fn draw_marks(&self, canvas: &Canvas<'_, '_>, area: Area, x: &Ruler, rows: usize) {
        let mut marks =
            Vec::from_iter(self.marks.iter().filter(|mark| x.pixel_of(mark.at) < area.right));
        marks.order_by_key(|mark| !mark.is_fault);
        let mut taken: Vec<Vec<Range<f64>>> = vec![Vec::new(); rows];
        for mark in marks {
            let font = Font::new(SMALL, if mark.is_fault { INK } else { SOFT });
            let from = x.pixel_of(mark.at);
            let label = fit(&mark.label, font, (area.right - from).min(300.0));
            let to = from + font.width(&label) + 12.0;
            let overlaps = |other: &Range<f64>| other.start < to && from < other.end;
            let row = taken.iter().position(|labels| !labels.iter().any(overlaps));
            let top = area.top + ROW * row.unwrap_or(rows) as f64;
            canvas.line(&[(from, top - 9.0), (from, area.bottom)], SOFT, 1);
            if let Some(row) = row {
                canvas.text(&label, font, (from + 5.0, top));
                taken[row].push(from..to);
            }
        }
    }
}

/// Draws a line with its band or, if it has none, with the area under it.
fn draw_line(
    canvas: &Canvas<'_, '_>,
    line: &Line,
    colour: RGBColor,
    place: impl Fn(f64, f64) -> Xy,
) {
    let path = Vec::from_iter(line.points.iter().map(|(at, it)| place(*at, it.value.low())));
    if line.points.iter().any(|(_, it)| it.spread.is_some_and(|(low, high)| low < high)) {
        line.draw_band(canvas, colour, &place);
    } else if let (Some((first, _)), Some((last, _))) = (line.points.first(), line.points.last()) {
        let outline = [&path[..], &[place(*last, 0.0), place(*first, 0.0)]].concat();
        canvas.polygon(&outline, colour.mix(0.16));
    }
    canvas.line(&path, colour, 3);
}
