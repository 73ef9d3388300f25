//! The distribution of one metric, with its median.

use plotters::style::Color as _;

use super::Axis;
use super::canvas::{Area, Canvas, Font, Ruler, TEXT, WARNING, colour};
use crate::bounds::{Sample, Value};
use crate::report::charts::INK;
use crate::report::{Scale, spark::histogram};
use engine::base::tr;
use support::grouped;

/// The room for the bar of the trials that have only a lower bound.
const OPEN_ROOM: f64 = 190.0;

pub struct Histogram {
    pub axis: Axis,
    pub sample: Sample,
}

struct Bins {
    /// Where the first bin begins.
    low: f64,
    width: f64,
    count: usize,
}

impl Histogram {
    pub(super) fn draw(&self, canvas: &Canvas<'_, '_>, mut area: Area) {
        let values = self.sample.exact();
        let Bins { low, width, count: bins } = self.bins();
        let high = low + width * bins as f64;
        let counts = histogram(values, low, high, bins);
        let open = self.sample.len() - values.len();
        let most = counts.iter().copied().fold(open, usize::max);
        let trials = Axis { title: tr!("Trials", "试验次数"), scale: Scale::Number };
        let y = canvas.y_axis(&mut area, &trials, (0.0, (most as f64 * 1.15).max(5.0)));

        if open > 0 {
            area.right -= OPEN_ROOM;
            draw_not_recovered(canvas, area, &y, open);
        }
        if values.is_empty() {
            return;
        }
        let x = Ruler::new(&self.axis, (low, high), (area.left + 16.0, area.right - 16.0));
        for (i, &count) in counts.iter().enumerate().filter(|(_, count)| **count > 0) {
            let from = low + width * i as f64;
            // A single slow trial must stay visible.
            let corner = (x.pixel_of(from) + 1.0, y.pixel_of(count as f64).min(area.bottom - 4.0));
            canvas.rectangle(
                corner,
                (x.pixel_of(from + width) - 1.0, area.bottom),
                colour(0).to_rgba(),
            );
        }
        let mut ticks = x.ticks(10);
        ticks.retain(|tick| !self.is_whole() || tick.fract() == 0.0);
        canvas.x_axis(area, &x, &ticks);
        self.draw_median(canvas, area, &x);
    }

    fn draw_median(&self, canvas: &Canvas<'_, '_>, area: Area, x: &Ruler) {
        let Some(Value::Exact(median)) = self.sample.quantile(0.5) else { return };
        let at = x.pixel_of(median);
        canvas.line(&[(at, area.top - 6.0), (at, area.bottom)], INK, 2);
        let value = self.axis.scale.exact(median);
        let label = tr!("median {value}", "中位数 {value}");
        let font = Font::new(TEXT, INK).bold();
        if at + font.width(&label) < area.right {
            canvas.text(&label, font, (at + 12.0, area.top + 6.0));
        } else {
            canvas.text(&label, font.right(), (at - 12.0, area.top + 6.0));
        }
    }

    fn is_whole(&self) -> bool {
        self.axis.scale == Scale::Number && self.sample.exact().iter().all(|x| x.fract() == 0.0)
    }

    fn bins(&self) -> Bins {
        let values = self.sample.exact();
        let low = values.first().copied().unwrap_or(0.0);
        let high = values.last().copied().unwrap_or(0.0);
        let wanted = (4.0 * (values.len() as f64).sqrt()).clamp(12.0, 60.0);
        let least = if self.is_whole() { 1.0 } else { (high / 200.0).max(0.01) };
        let rough = ((high - low) / wanted).max(least);
        let power = libm::pow(10.0, libm::log10(rough).floor());
        let round = [1.0, 2.0, 5.0].into_iter().find(|factor| factor * power >= rough);
        let width = round.unwrap_or(10.0) * power;
        let mut start = ((low / width).floor() - 1.0).max(0.0) * width;
        if self.is_whole() && width < 2.0 {
            // Each number is in the middle of its own bar.
            start -= 0.5;
        }
        Bins { low: start, width, count: (((high - start) / width) as usize + 2).max(6) }
    }
}

/// Draws the bar of the `open` trials, to the right of the area.
fn draw_not_recovered(canvas: &Canvas<'_, '_>, area: Area, y: &Ruler, open: usize) {
    let x = area.right + OPEN_ROOM / 2.0;
    let top = y.pixel_of(open as f64).min(area.bottom - 3.0);
    canvas.rectangle((x - 30.0, top), (x + 30.0, area.bottom), WARNING.to_rgba());
    let font = Font::new(TEXT, WARNING).centred();
    canvas.text(&grouped(open), font.bold(), (x, top - 18.0));
    canvas.text(&tr!("not recovered", "未恢复"), font, (x, area.bottom + 25.0));
}
