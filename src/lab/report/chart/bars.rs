//! Horizontal bars, each with its value and a whisker for its spread.

use plotters::style::Color as _;

use super::canvas::{Area, Canvas, Font, Ruler, SMALL, TEXT, WARNING, X_AXIS_HEIGHT, colour, fit};
use super::{Axis, Estimate};
use crate::lab::report::charts::{GRID, INK, SOFT};

/// More bars are not readable on a slide.
pub(crate) const MAX_BARS: usize = 16;
/// The space between two groups, as a share of a row.
const GROUP_GAP: f64 = 0.5;

pub(crate) struct Bars {
    pub axis: Axis,
    /// The name of the parameter whose values label the bars.
    pub labels_title: String,
    pub legend_title: String,
    /// The name of each colour. Empty if all bars have the same.
    pub legend: Vec<String>,
    /// Neighbours with the same label form a group.
    pub bars: Vec<Bar>,
}

pub(crate) struct Bar {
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
        let gap = if groups.len() < self.bars.len() { GROUP_GAP } else { 0.0 };
        let rows = self.bars.len() as f64 + gap * groups.len() as f64;
        let pitch = ((area.bottom - area.top) / rows).min(150.0);
        let size = (pitch * 0.7).clamp(14.0, 26.0);

        let font = Font::new(size, INK);
        let labels = groups.iter().map(|group| font.width(&group[0].label));
        let label_room = labels.fold(0.0, f64::max).min(400.0);
        area.left += label_room + 24.0;
        let ruler = self.ruler(area, size);
        let ticks = ruler.ticks(8);
        for &tick in &ticks {
            canvas.line(
                &[(ruler.pixel_of(tick), area.top), (ruler.pixel_of(tick), area.bottom)],
                GRID,
                1,
            );
        }
        canvas.x_axis(area, &ruler, &ticks);

        let mut y = f64::midpoint(area.top, area.bottom) - pitch * (rows - gap) / 2.0;
        for group in groups {
            let label = fit(&group[0].label, font, label_room);
            let middle = y + pitch * group.len() as f64 / 2.0;
            canvas.text(&label, font.right(), (area.left - 16.0, middle));
            for bar in group {
                let thickness = pitch * if gap > 0.0 { 0.86 } else { 0.62 };
                self.draw_bar(
                    canvas,
                    &ruler,
                    bar,
                    BarGeometry { y: y + pitch / 2.0, thickness, size },
                );
                y += pitch;
            }
            y += pitch * gap;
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

    fn draw_bar(&self, canvas: &Canvas<'_, '_>, ruler: &Ruler, bar: &Bar, row: BarGeometry) {
        let BarGeometry { y, thickness, size } = row;
        let Some(estimate) = bar.estimate else {
            canvas.text("-", Font::new(size, SOFT), (ruler.pixel_of(0.0) + 14.0, y));
            return;
        };
        // A pale bar is only a lower bound.
        let opacity = if estimate.value.exact().is_some() { 0.8 } else { 0.3 };
        let fill = |from: f64, to: f64, series: usize| {
            let right = ruler.pixel_of(to).max(ruler.pixel_of(0.0) + 3.0);
            let corner = (ruler.pixel_of(from), y - thickness / 2.0);
            canvas.rectangle(corner, (right, y + thickness / 2.0), colour(series).mix(opacity));
        };
        if bar.parts.is_empty() {
            fill(0.0, estimate.value.low(), bar.series);
        }
        let mut from = 0.0;
        for (series, length) in bar.parts.iter().enumerate().filter(|(_, length)| **length > 0.0) {
            fill(from, from + length, series);
            from += length;
        }
        if let Some((low, high)) = estimate.spread.filter(|(low, high)| low < high) {
            // Along the lower edge, because the label stands at the end of the bar.
            let edge = y + (thickness / 2.0).max(size * 0.6);
            let cap = (thickness / 6.0).min(8.0);
            canvas.line(&[(ruler.pixel_of(low), edge), (ruler.pixel_of(high), edge)], INK, 2);
            for x in [ruler.pixel_of(low), ruler.pixel_of(high)] {
                canvas.line(&[(x, edge - cap), (x, edge + cap)], INK, 2);
            }
        }
        let font = Font::new(size, INK).bold();
        let value = estimate.label(self.axis.scale);
        let x = ruler.pixel_of(estimate.value.low()) + 16.0;
        canvas.text(&value, font, (x, y));
        if let Some(warning) = estimate.warning() {
            canvas.text(&warning, Font::new(SMALL, WARNING), (x + font.width(&value) + 16.0, y));
        }
    }
}

/// The middle of a bar, its thickness and the size of its text, in pixels.
#[derive(Clone, Copy)]
struct BarGeometry {
    y: f64,
    thickness: f64,
    size: f64,
}
