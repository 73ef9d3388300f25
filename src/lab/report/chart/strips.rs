//! One dot for each trial, in a strip for each variant. The variants share the axis of a panel.

use plotters::style::{Color as _, RGBColor};

use super::Axis;
use super::canvas::{Area, Canvas, Font, Ruler, SMALL, TEXT, WARNING, X_AXIS_HEIGHT, colour, fit};
use crate::base::tr;
use crate::lab::report::Scale;
use crate::lab::report::charts::{GRID, INK, SOFT};
use crate::report::grouped;

/// More strips make a chart that is too tall to take in.
pub(crate) const MAX_STRIPS: usize = 12;
/// The number of strips that fit into the usual height, and the room for each further one.
const USUAL_STRIPS: usize = 6;
const PITCH: f64 = 58.0;
/// Of more trials than this, evenly spaced ranks are drawn.
const MAX_DOTS: usize = 300;
/// The room for the trials that never recover.
const ENDLESS_ROOM: f64 = 190.0;
/// The room between two panels.
const GAP: f64 = 64.0;
/// The part of an axis that follows its highest value.
const HEADROOM: f64 = 0.1;
const GOLDEN: f64 = 0.618_033_988_749_895;

pub(crate) struct Strips {
    /// The name of the parameter whose values label the strips.
    pub labels_title: String,
    pub labels: Vec<String>,
    /// Side by side.
    pub panels: Vec<StripPanel>,
}

pub(crate) struct StripPanel {
    pub title: String,
    pub axis: Axis,
    /// The highest value that the axis must hold.
    pub highest: f64,
    /// One for each label.
    pub strips: Vec<Strip>,
}

pub(crate) struct Strip {
    /// In ascending order.
    pub values: Vec<f64>,
    /// The number of trials that have no place on the axis, because they never recovered.
    pub endless: usize,
    /// A note is left out if an earlier one is in its way.
    pub notes: Vec<StripNote>,
    pub is_worse: bool,
}

/// A label at a value of the axis.
pub(crate) struct StripNote {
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

impl Strips {
    /// Returns the height that the chart needs beyond the usual one.
    pub(super) fn extra_height(&self) -> f64 {
        self.labels.len().saturating_sub(USUAL_STRIPS) as f64 * PITCH
    }

    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        let font = Font::new(if self.labels.len() > 4 { TEXT } else { 24.0 }, INK).bold();
        let widths = self.labels.iter().map(|label| font.width(label));
        let label_room = widths.fold(0.0, f64::max).min(480.0 / self.panels.len().max(1) as f64);
        canvas.text(&self.labels_title, Font::new(SMALL + 2.0, SOFT), (area.left, area.top + 2.0));
        area.top += 18.0;
        let header = area.top + 12.0;
        if self.panels.iter().any(|panel| !panel.title.is_empty()) {
            area.top += 34.0;
        }
        area.bottom -= X_AXIS_HEIGHT;
        let pitch = (area.bottom - area.top) / self.labels.len() as f64;
        let text_size = (pitch * 0.3).clamp(15.0, TEXT);
        let scatter = ((pitch - text_size - 30.0) / 2.0).clamp(3.0, 34.0);
        let lane = |index: usize| {
            let y = area.top + pitch * (index as f64 + 0.5) + text_size / 2.0 + 2.0;
            Lane { y, scatter, text_size }
        };
        for (index, label) in self.labels.iter().enumerate() {
            let at = (area.left + label_room, lane(index).y);
            canvas.text(&fit(label, font, label_room), font.right(), at);
        }
        let left = area.left + label_room + 36.0;
        let width = (area.right - left + GAP) / self.panels.len() as f64;
        for (index, panel) in self.panels.iter().enumerate() {
            let left = left + width * index as f64;
            let font = Font::new(TEXT, INK).bold();
            canvas.text(&fit(&panel.title, font, width - GAP), font, (left, header));
            panel.draw(canvas, Area { left, right: left + width - GAP, ..area }, &lane);
        }
    }
}

impl StripPanel {
    fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area, lane: &dyn Fn(usize) -> Lane) {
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
        for x in ticks.iter().map(|&tick| ruler.pixel_of(tick)) {
            canvas.line(&[(x, area.top), (x, area.bottom)], GRID, 1);
        }
        canvas.x_axis(area, &ruler, &ticks);
        for (index, strip) in self.strips.iter().enumerate() {
            strip.draw(canvas, area, &ruler, lane(index));
            if has_endless {
                strip.draw_endless(canvas, endless_x, lane(index));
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
        let step = self.values.len().div_ceil(MAX_DOTS).max(1);
        for (index, &value) in self.values.iter().rev().step_by(step).enumerate() {
            let y = lane.y + lane.scatter * offset(index, GOLDEN);
            let colour = if value > 0.0 { self.colour() } else { SOFT };
            canvas.faint_dot((ruler.pixel_of(value), y), 7, colour);
        }
        self.draw_notes(canvas, area, ruler, lane);
    }

    fn draw_notes(&self, canvas: &Canvas<'_, '_>, area: Area, ruler: &Ruler, lane: Lane) {
        let top = lane.y - lane.scatter - 10.0;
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
            canvas.line(&[(x, top), (x, lane.y + lane.scatter + 10.0)], INK, 2);
            canvas.text(text, font.centred(), (left + width / 2.0, top - lane.text_size * 0.6));
            taken.push((left - 12.0, left + width + 12.0));
        }
    }

    fn draw_endless(&self, canvas: &Canvas<'_, '_>, x: f64, lane: Lane) {
        for index in 0..self.endless.min(MAX_DOTS) {
            let y = lane.y + lane.scatter * offset(index, GOLDEN);
            canvas.faint_dot(
                (x + 56.0 * offset(index * index, std::f64::consts::SQRT_2), y),
                7,
                WARNING,
            );
        }
        let some = grouped(self.endless);
        let all = grouped(self.endless + self.values.len());
        let ink = if self.endless > 0 { WARNING } else { SOFT };
        let font = Font::new(lane.text_size + 3.0, ink).bold().centred();
        let y = lane.y - lane.scatter - 10.0 - lane.text_size * 0.6;
        canvas.text(&tr!("{some} of {all}", "{some} / {all}"), font, (x, y));
    }
}

/// Spreads dots evenly from -1 to 1, beginning at 0. `step` must be irrational.
fn offset(index: usize, step: f64) -> f64 {
    (index as f64 * step + 0.5).fract() * 2.0 - 1.0
}
