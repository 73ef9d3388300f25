//! A heat map of many numbered values, such as the load of each slot.

use plotters::style::{Color as _, RGBColor};

use super::canvas::{Area, Canvas, Font, SMALL};
use crate::report::charts::SOFT;

/// Five colours from the viridis scale, which works for colour-blind readers and in greyscale
/// print.
const VIRIDIS: [RGBColor; 5] = [
    RGBColor(68, 1, 84),
    RGBColor(59, 82, 139),
    RGBColor(33, 145, 140),
    RGBColor(94, 201, 98),
    RGBColor(253, 231, 37),
];
const ROWS_PER_LABEL: usize = 16;
/// The room for the labels of the rows, in pixels.
const LABEL_ROOM: f64 = 72.0;

/// A cell for each value, from dark for zero to light for the highest. The scale is logarithmic,
/// so that one large value does not hide the others. A row is labelled with its first index.
pub struct HeatMap {
    pub values: Vec<u64>,
    pub per_row: usize,
}

impl HeatMap {
    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        area.left += LABEL_ROOM;
        let rows = self.values.chunks(self.per_row);
        // Whole pixels keep all cells the same size.
        let width = ((area.right - area.left) / self.per_row as f64).floor();
        let height = ((area.bottom - area.top) / rows.len() as f64).floor();
        let highest = self.values.iter().copied().fold(1, u64::max);
        for (row, values) in rows.enumerate() {
            let y = area.top + height * row as f64;
            if row.is_multiple_of(ROWS_PER_LABEL) {
                let label = (row * self.per_row).to_string();
                let font = Font::new(SMALL, SOFT).right();
                canvas.text(&label, font, (area.left - 12.0, y + height / 2.0));
            }
            for (column, &value) in values.iter().enumerate() {
                let x = area.left + width * column as f64;
                let fill = shade(libm::log1p(value as f64) / libm::log1p(highest as f64));
                canvas.rectangle((x, y), (x + width, y + height), fill.to_rgba());
            }
        }
    }
}

/// Returns the colour of a share from 0 to 1.
fn shade(share: f64) -> RGBColor {
    let segments = VIRIDIS.len() - 1;
    let position = share * segments as f64;
    let segment = (position as usize).min(segments - 1);
    let part = position - segment as f64;
    let mix = |a: u8, b: u8| (f64::from(a) + (f64::from(b) - f64::from(a)) * part).round() as u8;
    let from = VIRIDIS[segment];
    let to = VIRIDIS[segment + 1];
    RGBColor(mix(from.0, to.0), mix(from.1, to.1), mix(from.2, to.2))
}
