//! Small plots in rows, each with the cumulative distributions of a sample and of its reference.

use plotters::style::{Color as _, RGBColor};

use super::Axis;
use super::canvas::{Area, Canvas, Font, Ruler, SMALL, TEXT, WARNING, Xy};
use crate::report::charts::{COLOURS, GRID, INK, SOFT};
use crate::report::{Scale, number};
use support::wrap;

const COLUMNS: usize = 3;
const LEGEND_HEIGHT: f64 = 36.0;
const ROW_HEIGHT: f64 = 280.0;
/// The space between two plots.
const GAP: f64 = 8.0;
/// The font size of everything in a plot but its title.
const TINY: f64 = 13.0;
/// Maximum number of steps in a curve.
const MAX_STEPS: usize = 400;

const SAMPLE: RGBColor = COLOURS[0];
const REFERENCE: RGBColor = COLOURS[1];
const PALE_WARNING: RGBColor = RGBColor(0xFB, 0xEE, 0xE4);

pub struct Distributions {
    pub sample_name: String,
    pub reference_name: String,
    pub pairs: Vec<DistributionPair>,
}

pub struct DistributionPair {
    pub title: String,
    /// The result of comparing the two.
    pub verdict: String,
    /// Whether the plot is marked with the colour of warnings.
    pub differs: bool,
    /// The unit of the values.
    pub unit: String,
    /// Sorted, and not empty.
    pub sample: Vec<f64>,
    /// Sorted, and not empty.
    pub reference: Vec<f64>,
}

impl Distributions {
    fn rows(&self) -> f64 {
        self.pairs.len().div_ceil(COLUMNS) as f64
    }

    /// Returns the height that the plots need.
    pub(super) fn height(&self) -> f64 {
        LEGEND_HEIGHT + ROW_HEIGHT * self.rows()
    }

    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        self.draw_legend(canvas, area);
        area.top += LEGEND_HEIGHT;
        let width = (area.right - area.left) / COLUMNS as f64;
        let height = (area.bottom - area.top) / self.rows();
        for (i, pair) in self.pairs.iter().enumerate() {
            let left = area.left + width * (i % COLUMNS) as f64;
            let top = area.top + height * (i / COLUMNS) as f64;
            let cell = Area { left, right: left + width - GAP, top, bottom: top + height - GAP };
            pair.draw(canvas, cell);
        }
    }

    fn draw_legend(&self, canvas: &Canvas<'_, '_>, area: Area) {
        let font = Font::new(TEXT, INK);
        let mut x = area.left;
        let y = area.top + 8.0;
        for (name, colour) in [(&self.sample_name, SAMPLE), (&self.reference_name, REFERENCE)] {
            canvas.line(&[(x, y), (x + 38.0, y)], colour, 3);
            canvas.text(name, font, (x + 48.0, y));
            x += font.width(name) + 80.0;
        }
    }

    /// Makes the lines of the references dashed. Plotters would draw each dash separately, which
    /// adds thousands of elements and requires a newer glibc than some machines have.
    pub(super) fn dash_references(svg: &str) -> String {
        let RGBColor(red, green, blue) = REFERENCE;
        let stroke = format!("stroke=\"#{red:02X}{green:02X}{blue:02X}\"");
        svg.replace(&stroke, &format!("{stroke} stroke-dasharray=\"6 3\""))
    }
}

impl DistributionPair {
    fn draw(&self, canvas: &Canvas<'_, '_>, cell: Area) {
        if self.differs {
            let corner = (cell.right, cell.bottom);
            canvas.rectangle((cell.left, cell.top), corner, PALE_WARNING.to_rgba());
        }
        let area = Area {
            left: cell.left + 52.0,
            right: cell.right - 20.0,
            top: self.draw_heading(canvas, cell),
            bottom: cell.bottom - 44.0,
        };
        let (low, high) = self.range();
        let values = Axis { title: self.unit.clone(), scale: Scale::Number };
        let x = Ruler::new(&values, (low, high), (area.left, area.right));
        let shares = Axis { title: String::new(), scale: Scale::Share };
        let y = Ruler::new(&shares, (0.0, 1.0), (area.bottom, area.top));
        draw_axes(canvas, area, &x, &y);
        for (values, colour) in [(&self.sample, SAMPLE), (&self.reference, REFERENCE)] {
            let corners = steps(values, low, high).into_iter();
            let path: Vec<Xy> =
                corners.map(|(at, share)| (x.pixel_of(at), y.pixel_of(share))).collect();
            canvas.line(&path, colour, 2);
        }
    }

    /// Returns where the plot may begin.
    fn draw_heading(&self, canvas: &Canvas<'_, '_>, cell: Area) -> f64 {
        let left = cell.left + 10.0;
        let room = cell.right - left;
        let mut y = cell.top + 16.0;
        let font = Font::new(SMALL, INK).bold();
        for line in wrap(&self.title, font.columns(room)) {
            canvas.text(&line, font, (left, y));
            y += font.size * 1.25;
        }
        let font = Font::new(TINY, if self.differs { WARNING } else { SOFT });
        for line in wrap(&self.verdict, font.columns(room)) {
            canvas.text(&line, font, (left, y));
            y += font.size * 1.25;
        }
        y + 6.0
    }

    /// Returns the range of the x axis. It contains all values, with a margin.
    fn range(&self) -> (f64, f64) {
        let values = self.sample.iter().chain(&self.reference).copied();
        let low = values.clone().fold(f64::INFINITY, f64::min);
        let high = values.fold(f64::NEG_INFINITY, f64::max);
        let margin = ((high - low) * 0.04).max(0.5);
        (low - margin, high + margin)
    }
}

/// Draws the grid of a small plot, with its labels outside the area.
fn draw_axes(canvas: &Canvas<'_, '_>, area: Area, x: &Ruler, y: &Ruler) {
    let font = Font::new(TINY, SOFT);
    for tick in y.ticks(6) {
        let at = y.pixel_of(tick);
        canvas.line(&[(area.left, at), (area.right, at)], GRID, 1);
        canvas.text(&y.label(tick), font.right(), (area.left - 8.0, at));
    }
    for tick in x.ticks(5) {
        let at = x.pixel_of(tick);
        canvas.line(&[(at, area.top), (at, area.bottom)], GRID, 1);
        canvas.text(&number(tick), font.centred(), (at, area.bottom + 14.0));
    }
    let corner = (area.left, area.bottom);
    canvas.line(&[(area.left, area.top), corner, (area.right, area.bottom)], SOFT, 1);
    let middle = f64::midpoint(area.left, area.right);
    canvas.text(&x.title, font.centred(), (middle, area.bottom + 32.0));
}

/// Returns the vertices of the empirical CDF from `low` to `high`. `values` must be sorted.
fn steps(values: &[f64], low: f64, high: f64) -> Vec<(f64, f64)> {
    let n = values.len();
    let mut corners = vec![(low, 0.0)];
    let mut before = 0.0;
    let stride = n.div_ceil(MAX_STEPS).max(1);
    for (i, &x) in values.iter().enumerate() {
        // Equal values share one step.
        let last_of_equals = values.get(i + 1).is_none_or(|next| *next > x);
        if last_of_equals && ((i + 1) % stride == 0 || i + 1 == n || before == 0.0) {
            let share = (i + 1) as f64 / n as f64;
            corners.extend([(x, before), (x, share)]);
            before = share;
        }
    }
    corners.push((high, 1.0));
    corners
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_values_share_one_step() {
        let got = steps(&[1.0, 2.0, 2.0, 4.0], 0.0, 5.0);
        let want = [
            (0.0, 0.0),
            (1.0, 0.0),
            (1.0, 0.25),
            (2.0, 0.25),
            (2.0, 0.75),
            (4.0, 0.75),
            (4.0, 1.0),
            (5.0, 1.0),
        ];
        assert_eq!(got, want);
        let many: Vec<f64> = (0..10_000).map(f64::from).collect();
        let got = steps(&many, 0.0, 1e4);
        assert!(got.len() < 900 && got[got.len() - 1].1 == 1.0);
    }
}
