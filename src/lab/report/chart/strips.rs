//! One dot for each trial, in a strip for each variant. The variants share the axis of a panel.

use plotters::style::{Color as _, RGBColor};

use super::Axis;
use super::canvas::{Area, Canvas, Font, Ruler, SMALL, TEXT, WARNING, X_AXIS_HEIGHT, colour, fit};
use crate::report::Scale;
use crate::report::charts::{INK, SOFT};
use engine::base::tr;
use support::grouped;

/// More strips make a chart that is too tall to take in.
pub(crate) const MAX_STRIPS: usize = 12;
/// The number of strips that fit into the usual height, and the room for each further one.
const USUAL_STRIPS: usize = 6;
const PITCH: f64 = 58.0;
/// Of more trials than this, evenly spaced ranks are drawn.
const MAX_DOTS: usize = 300;
/// The room for the trials that never recover.
const ENDLESS_ROOM: f64 = 190.0;
/// The room around the centre of a dot.
const DOT_ROOM: f64 = 10.0;
/// The room between two panels.
const GAP: f64 = 64.0;
/// The part of an axis that follows its highest value.
const HEADROOM: f64 = 0.1;
const GOLDEN: f64 = 0.618_033_988_749_895;

pub struct Strips {
    /// The name of the parameter whose values label the strips.
    pub labels_title: String,
    pub labels: Vec<String>,
    /// Side by side.
    pub panels: Vec<StripPanel>,
}

pub struct StripPanel {
    pub title: String,
    pub axis: Axis,
    /// The highest value that the axis must hold.
    pub highest: f64,
    /// One for each label.
    pub strips: Vec<Strip>,
}

pub struct Strip {
    /// In ascending order.
    pub values: Vec<f64>,
    /// The number of trials that have no place on the axis, because they never recovered.
    pub endless: usize,
    /// The 95% interval of the typical value.
    pub interval: Option<(f64, f64)>,
    /// A note is left out if an earlier one is in its way.
    pub notes: Vec<StripNote>,
    pub is_worse: bool,
}

/// A label at a value of the axis.
pub struct StripNote {
    pub value: f64,
    pub text: String,
}

/// The place of a strip, in pixels.
#[derive(Clone, Copy)]
struct Lane {
    /// The middle of its dots, and how far they scatter up and down.
    y: f64,
    scatter: f64,
    text_size: f64,
}

impl Lane {
    /// Divides an area into equal lanes, each with room for a line of notes above its dots.
    fn divide(area: Area, count: usize) -> Vec<Lane> {
        let height = (area.bottom - area.top) / count as f64;
        let text_size = (height * 0.3).clamp(15.0, TEXT);
        let scatter = ((height - text_size - 30.0) / 2.0).clamp(3.0, 34.0);
        let middles = (0..count).map(|index| area.top + height * (index as f64 + 0.5));
        middles
            .map(|middle| Lane { y: middle + text_size / 2.0 + 2.0, scatter, text_size })
            .collect()
    }

    fn top(self) -> f64 {
        self.y - self.scatter - DOT_ROOM
    }

    fn bottom(self) -> f64 {
        self.y + self.scatter + DOT_ROOM
    }

    fn note_y(self) -> f64 {
        self.top() - self.text_size * 0.6
    }

    fn dot_y(self, index: usize) -> f64 {
        self.y + self.scatter * offset(index, GOLDEN)
    }
}

impl Strips {
    /// Returns the height that the chart needs beyond the usual one.
    pub(super) fn extra_height(&self) -> f64 {
        self.labels.len().saturating_sub(USUAL_STRIPS) as f64 * PITCH
    }

    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        canvas.text(&self.labels_title, Font::new(SMALL + 2.0, SOFT), (area.left, area.top + 2.0));
        area.top += 18.0;
        let header = area.top + 12.0;
        if self.panels.iter().any(|panel| !panel.title.is_empty()) {
            area.top += 34.0;
        }
        area.bottom -= X_AXIS_HEIGHT;
        let lanes = Lane::divide(area, self.labels.len());
        let left = self.draw_labels(canvas, area.left, &lanes) + 36.0;
        let width = (area.right - left + GAP) / self.panels.len() as f64;
        for (index, panel) in self.panels.iter().enumerate() {
            let left = left + width * index as f64;
            let font = Font::new(TEXT, INK).bold();
            canvas.text(&fit(&panel.title, font, width - GAP), font, (left, header));
            panel.draw(canvas, Area { left, right: left + width - GAP, ..area }, &lanes);
        }
    }

    /// Draws the column of labels, and returns its right edge.
    fn draw_labels(&self, canvas: &Canvas<'_, '_>, left: f64, lanes: &[Lane]) -> f64 {
        let font = Font::new(if self.labels.len() > 4 { TEXT } else { 24.0 }, INK).bold();
        let widest = self.labels.iter().map(|label| font.width(label)).fold(0.0, f64::max);
        let room = widest.min(480.0 / self.panels.len().max(1) as f64);
        for (label, lane) in self.labels.iter().zip(lanes) {
            canvas.text(&fit(label, font, room), font.right(), (left + room, lane.y));
        }
        left + room
    }
}

impl StripPanel {
    fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area, lanes: &[Lane]) {
        let has_endless = self.strips.iter().any(|strip| strip.endless > 0);
        let endless_x = area.right - (ENDLESS_ROOM - 20.0) / 2.0;
        if has_endless {
            let corner = (area.right - ENDLESS_ROOM + 20.0, area.top);
            canvas.rectangle(corner, (area.right, area.bottom), WARNING.mix(0.1));
            let font = Font::new(TEXT, WARNING).centred();
            canvas.text(&tr!("not recovered", "未恢复"), font, (endless_x, area.bottom + 25.0));
            area.right -= ENDLESS_ROOM;
        }
        let high = self.highest * (1.0 + HEADROOM);
        let ruler = Ruler::new(&self.axis, (0.0, high), (area.left, area.right));
        let mut ticks = ruler.ticks(((area.right - area.left) / 90.0).max(2.0) as usize);
        if self.is_of_counts() {
            ticks.retain(|tick| tick.fract() == 0.0);
        }
        canvas.x_axis_with_grid(area, &ruler, &ticks);
        for (strip, &lane) in self.strips.iter().zip(lanes) {
            strip.draw(canvas, area, &ruler, lane);
            if has_endless {
                strip.draw_endless(canvas, endless_x, lane);
            }
        }
    }

    fn is_of_counts(&self) -> bool {
        let mut values = self.strips.iter().flat_map(|strip| &strip.values);
        self.axis.scale == Scale::Number && values.all(|value| value.fract() == 0.0)
    }
}

impl Strip {
    fn colour(&self) -> RGBColor {
        if self.is_worse { WARNING } else { colour(0) }
    }

    fn draw(&self, canvas: &Canvas<'_, '_>, area: Area, ruler: &Ruler, lane: Lane) {
        if let Some((low, high)) = self.interval {
            let corner = (ruler.pixel_of(low) - 1.0, lane.top());
            canvas.rectangle(corner, (ruler.pixel_of(high) + 1.0, lane.bottom()), INK.mix(0.15));
        }
        let step = self.values.len().div_ceil(MAX_DOTS).max(1);
        for (index, &value) in self.values.iter().rev().step_by(step).enumerate() {
            let colour = if value > 0.0 { self.colour() } else { SOFT };
            canvas.faint_dot((ruler.pixel_of(value), lane.dot_y(index)), 7, colour);
        }
        self.draw_notes(canvas, area, ruler, lane);
    }

    fn draw_notes(&self, canvas: &Canvas<'_, '_>, area: Area, ruler: &Ruler, lane: Lane) {
        let mut taken: Vec<(f64, f64)> = Vec::new();
        for StripNote { value, text } in &self.notes {
            let font = Font::new(lane.text_size, INK);
            let font = if taken.is_empty() { font.bold() } else { font };
            let x = ruler.pixel_of(*value);
            let width = font.width(text);
            let left = (x - width / 2.0).min(area.right - width).max(area.left - 24.0);
            if taken.iter().any(|&(from, to)| from < left + width && left < to) {
                continue;
            }
            canvas.line(&[(x, lane.top()), (x, lane.bottom())], INK, 2);
            canvas.text(text, font.centred(), (left + width / 2.0, lane.note_y()));
            taken.push((left - 12.0, left + width + 12.0));
        }
    }

    fn draw_endless(&self, canvas: &Canvas<'_, '_>, x: f64, lane: Lane) {
        for index in 0..self.endless.min(MAX_DOTS) {
            // Squaring the index keeps the dots from forming a lattice.
            let sideways = 56.0 * offset(index * index, std::f64::consts::SQRT_2);
            canvas.faint_dot((x + sideways, lane.dot_y(index)), 7, WARNING);
        }
        let some = grouped(self.endless);
        let all = grouped(self.endless + self.values.len());
        let ink = if self.endless > 0 { WARNING } else { SOFT };
        let font = Font::new(lane.text_size + 3.0, ink).bold().centred();
        canvas.text(&tr!("{some} of {all}", "{some} / {all}"), font, (x, lane.note_y()));
    }
}

/// Spreads dots evenly from -1 to 1, beginning at 0. `step` must be irrational.
fn offset(index: usize, step: f64) -> f64 {
    (index as f64 * step + 0.5).fract() * 2.0 - 1.0
}
