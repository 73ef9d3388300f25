//! Lines over a numeric axis, each with a band for its spread.

use plotters::style::{Color as _, RGBColor, WHITE};

use super::canvas::{Area, Canvas, Font, Ruler, SMALL, TEXT, WARNING, Xy, colour, fit};
use super::{Axis, Estimate};
use crate::report::Scale;
use crate::report::charts::{COLOURS, INK, SOFT};
use support::wrap;

/// Each line needs a colour of its own.
pub const MAX_LINES: usize = COLOURS.len();
/// A line with more points has no dots, except for hollow ones.
const MAX_DOTS: usize = 16;
/// The room before the first and after the last point, in pixels.
const X_MARGIN: f64 = 80.0;
/// Points that are at least this many pixels apart get a tick and a label each.
const LABEL_ROOM: f64 = 64.0;

pub struct Lines {
    pub x: Axis,
    pub y: Axis,
    /// The name of the parameter whose values label the lines. A single line has no legend.
    pub legend_title: String,
    pub lines: Vec<Line>,
    pub guides: Vec<Guide>,
}

pub struct Line {
    pub name: String,
    /// Sorted by x.
    pub points: Vec<(f64, Estimate)>,
}

/// A labelled straight line across the plot, such as a limit or an event.
pub enum Guide {
    Vertical(f64, String),
    Horizontal(f64, String),
}

impl Lines {
    fn points(&self) -> impl Iterator<Item = &(f64, Estimate)> {
        self.lines.iter().flat_map(|line| &line.points)
    }

    pub(super) fn has_open_points(&self) -> bool {
        self.points().any(|(_, estimate)| estimate.is_open())
    }

    /// Returns the x of all points in ascending order, each once.
    fn x_values(&self) -> Vec<f64> {
        let mut values: Vec<f64> = self.points().map(|(x, _)| *x).collect();
        values.sort_by(f64::total_cmp);
        values.dedup();
        values
    }

    fn y_start(&self) -> f64 {
        if self.y.scale != Scale::Logarithmic {
            return 0.0;
        }
        self.points().map(|(_, estimate)| estimate.value.low() / 2.0).fold(1.0, f64::min)
    }

    fn y_limit(&self) -> f64 {
        let mut high = self.points().map(|(_, estimate)| estimate.top()).fold(0.0, f64::max);
        for guide in &self.guides {
            if let Guide::Horizontal(y, _) = guide {
                high = high.max(*y);
            }
        }
        // Leave room for the labels above the highest point.
        let headroom = if self.has_open_points() { 1.3 } else { 1.1 };
        high * headroom
    }

    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        let names: Vec<String> = self.lines.iter().map(|line| line.name.clone()).collect();
        canvas.legend(&mut area, &self.legend_title, &names);
        let y = canvas.y_axis(&mut area, &self.y, (self.y_start(), self.y_limit()));

        let xs = self.x_values();
        let range = (xs.first().copied().unwrap_or(0.0), xs.last().copied().unwrap_or(1.0));
        let x = Ruler::new(&self.x, range, (area.left + X_MARGIN, area.right - X_MARGIN));
        let gaps = xs.windows(2).map(|pair| x.pixel_of(pair[1]) - x.pixel_of(pair[0]));
        let room = gaps.fold(f64::INFINITY, f64::min);
        let is_sparse = room >= LABEL_ROOM;
        let ticks = if is_sparse { xs } else { x.ticks(10) };
        canvas.x_axis(area, &x, &ticks);

        let place = |at: f64, value: f64| (x.pixel_of(at), y.pixel_of(value));
        for (i, line) in self.lines.iter().enumerate() {
            line.draw_band(canvas, colour(i), place);
        }
        self.draw_guides(canvas, area, &x, &y);
        for (i, line) in self.lines.iter().enumerate() {
            line.draw(canvas, colour(i), place);
        }
        if let [line] = &self.lines[..]
            && is_sparse
        {
            for (at, estimate) in &line.points {
                self.draw_label(canvas, *estimate, place(*at, estimate.value.low()), room);
            }
        } else if let Some((at, estimate)) = self.points().find(|(_, point)| point.never_recovers) {
            let (left, top) = place(*at, estimate.value.low());
            let font = Font::new(TEXT, INK).bold().centred();
            canvas.text(&estimate.label(self.y.scale), font, (left, top - 30.0));
        }
    }

    /// Writes the value of a point above it. `room` is the distance between the closest points.
    fn draw_label(&self, canvas: &Canvas<'_, '_>, estimate: Estimate, (left, top): Xy, room: f64) {
        let value = estimate.label(self.y.scale);
        let size = if room > 100.0 { TEXT } else { SMALL };
        canvas.text(&value, Font::new(size, INK).bold().centred(), (left, top - 30.0));
        let font = Font::new(SMALL, WARNING).centred();
        let warning = wrap(&estimate.warning().unwrap_or_default(), font.columns(room - 8.0));
        for (i, line) in warning.iter().rev().enumerate() {
            canvas.text(line, font, (left, top - 55.0 - 20.0 * i as f64));
        }
    }

    fn draw_guides(&self, canvas: &Canvas<'_, '_>, area: Area, x: &Ruler, y: &Ruler) {
        let font = Font::new(SMALL + 1.0, INK);
        let mut label_y = area.top + 6.0;
        for guide in &self.guides {
            match guide {
                Guide::Horizontal(value, label) => {
                    let at = y.pixel_of(*value);
                    canvas.line(&[(area.left, at), (area.right, at)], SOFT, 2);
                    canvas.text(label, font, (area.left + 6.0, at - 16.0));
                }
                Guide::Vertical(value, label) => {
                    let at = x.pixel_of(*value);
                    canvas.line(&[(at, label_y - 10.0), (at, area.bottom)], SOFT, 2);
                    if area.right - at > at - area.left {
                        canvas.text(&fit(label, font, area.right - at), font, (at + 10.0, label_y));
                    } else {
                        let label = fit(label, font, at - area.left);
                        canvas.text(&label, font.right(), (at - 10.0, label_y));
                    }
                    label_y += 26.0;
                }
            }
        }
    }
}

impl Line {
    pub(super) fn draw_band(
        &self,
        canvas: &Canvas<'_, '_>,
        colour: RGBColor,
        place: impl Fn(f64, f64) -> Xy,
    ) {
        let spreads = self.points.iter().filter_map(|(x, estimate)| Some((*x, estimate.spread?)));
        let lower = spreads.clone().map(|(x, (low, _))| place(x, low));
        let upper = spreads.rev().map(|(x, (_, high))| place(x, high));
        let outline: Vec<Xy> = lower.chain(upper).collect();
        if !outline.is_empty() {
            canvas.polygon(&outline, colour.mix(0.16));
        }
    }

    fn draw(&self, canvas: &Canvas<'_, '_>, colour: RGBColor, place: impl Fn(f64, f64) -> Xy) {
        let path: Vec<Xy> = self.points.iter().map(|(x, e)| place(*x, e.value.low())).collect();
        canvas.line(&path, colour, 4);
        for (&at, (_, estimate)) in path.iter().zip(&self.points) {
            if estimate.is_open() {
                canvas.dot(at, 10, colour);
                canvas.dot(at, 6, WHITE);
            } else if path.len() <= MAX_DOTS {
                canvas.dot(at, 8, colour);
            }
        }
    }
}
