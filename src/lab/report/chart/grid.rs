//! A heat map: one value for each combination of two settings.

use plotters::style::{Color as _, RGBColor, WHITE};

use super::Estimate;
use super::canvas::{Area, Canvas, Font, TEXT, WARNING, X_AXIS_HEIGHT, fit};
use crate::report::Scale;
use crate::report::charts::{INK, SOFT};
use engine::base::tr;

/// In pixels.
const MAX_LABEL_WIDTH: f64 = 300.0;
const CELL_GAP: f64 = 3.0;
/// A cell above this share of the highest value is so dark that its text is white.
const DARK_SHARE: f64 = 0.55;

pub struct Grid {
    pub scale: Scale,
    pub rows_title: String,
    pub rows: Vec<String>,
    pub columns_title: String,
    pub columns: Vec<String>,
    /// Row by row.
    pub cells: Vec<Option<Estimate>>,
}

impl Grid {
    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        let title = Font::new(TEXT, INK);
        canvas.text(&self.rows_title, title, (area.left, area.top + 10.0));
        area.top += 34.0;
        area.bottom -= X_AXIS_HEIGHT;
        let widest = self.rows.iter().map(|label| title.width(label)).fold(0.0, f64::max);
        let label_room = widest.min(MAX_LABEL_WIDTH);
        area.left += label_room + 20.0;
        let width = (area.right - area.left) / self.columns.len() as f64;
        let height = (area.bottom - area.top) / self.rows.len() as f64;
        let size = TEXT.min(height * 0.7).min(width / 4.8);

        let font = Font::new(size, SOFT);
        for (i, label) in self.rows.iter().enumerate() {
            let y = area.top + height * (i as f64 + 0.5);
            canvas.text(&fit(label, font, label_room), font.right(), (area.left - 14.0, y));
        }
        for (i, label) in self.columns.iter().enumerate() {
            let x = area.left + width * (i as f64 + 0.5);
            canvas.text(&fit(label, font, width), font.centred(), (x, area.bottom + 22.0));
        }
        let middle = f64::midpoint(area.left, area.right);
        canvas.text(&self.columns_title, title.centred(), (middle, area.bottom + 56.0));

        let highest = self.cells.iter().flatten().map(|cell| cell.value.low()).fold(0.0, f64::max);
        for (i, &estimate) in self.cells.iter().enumerate() {
            let left = area.left + width * (i % self.columns.len()) as f64;
            let top = area.top + height * (i / self.columns.len()) as f64;
            let share = estimate.map_or(0.0, |it| it.value.low() / highest.max(f64::MIN_POSITIVE));
            let cell = GridCell { left, top, width, height, text_size: size };
            cell.draw(canvas, estimate, share, self.scale);
        }
    }
}

/// The place of one value, in pixels.
struct GridCell {
    left: f64,
    top: f64,
    width: f64,
    height: f64,
    text_size: f64,
}

impl GridCell {
    /// `share` is the ratio of the value to the highest one.
    fn draw(&self, canvas: &Canvas<'_, '_>, estimate: Option<Estimate>, share: f64, scale: Scale) {
        let GridCell { left, top, width, height, text_size } = *self;
        let right = left + width - CELL_GAP;
        canvas.rectangle((left, top), (right, top + height - CELL_GAP), shade(share).to_rgba());
        if estimate.is_some_and(Estimate::is_open) {
            let corner = [(right - text_size, top), (right, top), (right, top + text_size)];
            canvas.polygon(&corner, WARNING.to_rgba());
        }
        let text = match estimate {
            Some(estimate) if estimate.never_recovers => tr!("no end", "无法恢复"),
            _ => scale.cell(estimate.map(|estimate| estimate.value)),
        };
        let ink = if share > DARK_SHARE { WHITE } else { INK };
        let centre = (left + width / 2.0, top + height / 2.0);
        canvas.text(&text, Font::new(text_size, ink).centred(), centre);
    }
}

/// Returns the colour of a share, from pale blue for 0 to dark blue for 1.
fn shade(share: f64) -> RGBColor {
    let mix = |light: f64, dark: f64| (light + (dark - light) * share) as u8;
    RGBColor(mix(240.0, 0.0), mix(246.0, 74.0), mix(251.0, 130.0))
}
