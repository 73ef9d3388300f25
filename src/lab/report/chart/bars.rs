//! Horizontal bars, each with its value and a whisker for its spread.

use plotters::style::{Color as _, RGBAColor};

use super::canvas::{Area, Canvas, Font, Ruler, SMALL, TEXT, WARNING, X_AXIS_HEIGHT, colour, fit};
use super::{Axis, Estimate};
use crate::report::Scale;
use crate::report::charts::{INK, SOFT};

/// More bars are not readable on a slide.
pub const MAX_BARS: usize = 16;
/// The space between two groups, as a share of a row.
const GROUP_GAP: f64 = 0.5;
/// In pixels.
const MAX_LABEL_WIDTH: f64 = 400.0;
const MAX_ROW_HEIGHT: f64 = 150.0;

pub struct Bars {
    pub axis: Axis,
    /// The name of the parameter whose values label the bars.
    pub labels_title: String,
    pub legend_title: String,
    /// The name of each colour. Empty if all bars have the same.
    pub legend: Vec<String>,
    /// Neighbours with the same label form a group.
    pub bars: Vec<Bar>,
}

pub struct Bar {
    pub label: String,
    /// An index into the legend.
    pub series: usize,
    /// `None` if nothing was measured.
    pub estimate: Option<Estimate>,
    /// Divides the bar into these lengths, one for each colour of the legend.
    pub parts: Vec<f64>,
}

impl Bar {
    pub fn new(label: String, estimate: Option<Estimate>) -> Bar {
        Bar { label, series: 0, estimate, parts: Vec::new() }
    }
}

impl Bars {
    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        canvas.legend(&mut area, &self.legend_title, &self.legend);
        if !self.labels_title.is_empty() {
            canvas.text(&self.labels_title, Font::new(TEXT, SOFT), (area.left, area.top + 10.0));
            area.top += 32.0;
        }
        area.bottom -= X_AXIS_HEIGHT;
        let groups: Vec<&[Bar]> = self.bars.chunk_by(|a, b| a.label == b.label).collect();
        let spacing = BarSpacing::new(area, self.bars.len(), groups.len());

        let font = Font::new(spacing.text_size, INK);
        let labels = groups.iter().map(|group| font.width(&group[0].label));
        let label_room = labels.fold(0.0, f64::max).min(MAX_LABEL_WIDTH);
        area.left += label_room + 24.0;
        let ruler = self.ruler(area, spacing.text_size);
        canvas.x_axis_with_grid(area, &ruler, &ruler.ticks(8));

        let mut y = spacing.top;
        for group in groups {
            let label = fit(&group[0].label, font, label_room);
            let middle = y + spacing.row_height * group.len() as f64 / 2.0;
            canvas.text(&label, font.right(), (area.left - 16.0, middle));
            for bar in group {
                let y_middle = y + spacing.row_height / 2.0;
                BarPainter { canvas, ruler: &ruler, spacing, y: y_middle }
                    .draw(bar, self.axis.scale);
                y += spacing.row_height;
            }
            y += spacing.group_gap;
        }
    }

    /// Returns the axis, with room for the text at the end of each bar.
    fn ruler(&self, area: Area, size: f64) -> Ruler {
        let mut high: f64 = 0.0;
        let mut room: f64 = 0.0;
        for estimate in self.bars.iter().filter_map(|bar| bar.estimate) {
            high = high.max(estimate.top());
            let value = Font::new(size, INK).bold().width(&estimate.label(self.axis.scale));
            let warning = estimate.warning().unwrap_or_default();
            room = room.max(value + Font::new(SMALL, WARNING).width(&warning) + 36.0);
        }
        let length = area.right - area.left;
        Ruler::new(&self.axis, (0.0, high * length / (length - room)), (area.left, area.right))
    }
}

/// The vertical layout of all bars, in pixels.
#[derive(Clone, Copy)]
struct BarSpacing {
    top: f64,
    row_height: f64,
    group_gap: f64,
    thickness: f64,
    text_size: f64,
}

impl BarSpacing {
    /// Spreads the bars over an area, or centres them if there are few.
    fn new(area: Area, bars: usize, groups: usize) -> BarSpacing {
        let is_grouped = groups < bars;
        let gap = if is_grouped { GROUP_GAP } else { 0.0 };
        let rows = bars as f64 + gap * groups as f64;
        let row_height = ((area.bottom - area.top) / rows).min(MAX_ROW_HEIGHT);
        BarSpacing {
            top: f64::midpoint(area.top, area.bottom) - row_height * (rows - gap) / 2.0,
            row_height,
            group_gap: row_height * gap,
            thickness: row_height * if is_grouped { 0.86 } else { 0.62 },
            text_size: (row_height * 0.7).clamp(14.0, 26.0),
        }
    }
}

/// Draws the bar whose middle is at `y`.
struct BarPainter<'a, 'b> {
    canvas: &'a Canvas<'a, 'b>,
    ruler: &'a Ruler,
    spacing: BarSpacing,
    y: f64,
}

impl BarPainter<'_, '_> {
    fn draw(&self, bar: &Bar, scale: Scale) {
        let Some(estimate) = bar.estimate else {
            let font = Font::new(self.spacing.text_size, SOFT);
            self.canvas.text("-", font, (self.ruler.pixel_of(0.0) + 14.0, self.y));
            return;
        };
        // A pale bar is only a lower bound.
        let opacity = if estimate.value.exact().is_some() { 0.8 } else { 0.3 };
        if bar.parts.is_empty() {
            self.fill(0.0, estimate.value.low(), colour(bar.series).mix(opacity));
        }
        let mut from = 0.0;
        for (series, length) in bar.parts.iter().enumerate().filter(|(_, length)| **length > 0.0) {
            self.fill(from, from + length, colour(series).mix(opacity));
            from += length;
        }
        if let Some((low, high)) = estimate.spread.filter(|(low, high)| low < high) {
            self.whisker(self.ruler.pixel_of(low), self.ruler.pixel_of(high));
        }
        self.label(estimate, scale);
    }

    fn fill(&self, from: f64, to: f64, colour: RGBAColor) {
        const MIN_VISIBLE: f64 = 3.0;
        let left = self.ruler.pixel_of(from);
        let right = self.ruler.pixel_of(to).max(self.ruler.pixel_of(0.0) + MIN_VISIBLE);
        let half = self.spacing.thickness / 2.0;
        self.canvas.rectangle((left, self.y - half), (right, self.y + half), colour);
    }

    /// Draws along the lower edge, because the label stands at the end of the bar.
    fn whisker(&self, left: f64, right: f64) {
        let BarSpacing { thickness, text_size, .. } = self.spacing;
        let edge = self.y + (thickness / 2.0).max(text_size * 0.6);
        let cap = (thickness / 6.0).min(8.0);
        self.canvas.line(&[(left, edge), (right, edge)], INK, 2);
        for x in [left, right] {
            self.canvas.line(&[(x, edge - cap), (x, edge + cap)], INK, 2);
        }
    }

    fn label(&self, estimate: Estimate, scale: Scale) {
        let font = Font::new(self.spacing.text_size, INK).bold();
        let value = estimate.label(scale);
        let x = self.ruler.pixel_of(estimate.value.low()) + 16.0;
        self.canvas.text(&value, font, (x, self.y));
        if let Some(warning) = estimate.warning() {
            let after_value = x + font.width(&value) + 16.0;
            self.canvas.text(&warning, Font::new(SMALL, WARNING), (after_value, self.y));
        }
    }
}
