//! A heat map: one value for each combination of two settings.

use plotters::style::{Color as _, RGBColor, WHITE};

use super::Estimate;
use super::canvas::{Area, Canvas, Font, TEXT, WARNING, X_AXIS_HEIGHT, fit};
use crate::base::tr;
use crate::lab::report::Scale;
use crate::lab::report::charts::{INK, SOFT};

pub(crate) struct Grid {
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
        let label_room = widest.min(300.0);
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

        let high = self.cells.iter().flatten().map(|cell| cell.value.low()).fold(0.0, f64::max);
        for (i, cell) in self.cells.iter().enumerate() {
            let x = area.left + width * (i % self.columns.len()) as f64;
            let y = area.top + height * (i / self.columns.len()) as f64;
            let value = cell.map(|cell| cell.value);
            let share = value.map_or(0.0, |value| value.low() / high.max(f64::MIN_POSITIVE));
            let right = x + width - 3.0;
            canvas.rectangle((x, y), (right, y + height - 3.0), shade(share).to_rgba());
            if cell.is_some_and(Estimate::is_open) {
                let corner = [(right - size, y), (right, y), (right, y + size)];
                canvas.polygon(&corner, WARNING.to_rgba());
            }
            let ink = Font::new(size, if share > 0.55 { WHITE } else { INK }).centred();
            let is_endless = cell.is_some_and(|cell| cell.never_recovers);
            let text =
                if is_endless { tr!("no end", "无法恢复") } else { self.scale.cell(value) };
            canvas.text(&text, ink, (x + width / 2.0, y + height / 2.0));
        }
    }
}

/// Returns the colour of a share, from pale blue for 0 to dark blue for 1.
fn shade(share: f64) -> RGBColor {
    let mix = |light: f64, dark: f64| (light + (dark - light) * share) as u8;
    RGBColor(mix(240.0, 0.0), mix(246.0, 74.0), mix(251.0, 130.0))
}
