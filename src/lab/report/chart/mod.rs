//! Charts for slides: 16:9, with the conclusion as their title. Only [`Distributions`] and many
//! [`Strips`] are as tall as their rows need.
//!
//! A command describes its data in a [`Chart`] and calls [`Chart::svg`]. Axes, units, colours, the
//! legend and the marks of trials that did not recover follow from the data.

mod bars;
mod canvas;
mod distributions;
mod grid;
mod heat_map;
mod histogram;
mod lines;
mod strips;
mod time_series;

use super::Scale;
use super::charts::{INK, SOFT};
use crate::bounds::{Sample, Value};
pub use bars::{Bar, Bars, MAX_BARS};
use canvas::{Area, Canvas, Font, HEIGHT, MARGIN, SMALL, TEXT, WIDTH, fit};
pub use distributions::{DistributionPair, Distributions};
use engine::base::tr;
pub(crate) use grid::Grid;
pub use heat_map::HeatMap;
pub(crate) use histogram::Histogram;
pub use lines::{Guide, Line, Lines, MAX_LINES};
pub(crate) use strips::{MAX_STRIPS, Strip, StripNote, StripPanel, Strips};
use support::{grouped, wrap};
pub(crate) use time_series::{Mark, Panel, Timeline};

/// The width of a line of text.
const TEXT_WIDTH: f64 = WIDTH - 2.0 * MARGIN;
/// The usual height of the title and the subtitle.
const TITLE_HEIGHT: f64 = 140.0;
/// The usual height of the caption.
const CAPTION_HEIGHT: f64 = 56.0;

pub struct Chart {
    /// The conclusion, in one sentence.
    pub title: String,
    /// What was simulated, and how often.
    pub subtitle: String,
    /// What the marks mean, such as "Dots: median. Band: all trials."
    pub caption: String,
    pub plot: Plot,
}

pub enum Plot {
    Lines(Lines),
    Bars(Bars),
    Strips(Strips),
    Histogram(Histogram),
    Grid(Grid),
    Timeline(Timeline),
    HeatMap(HeatMap),
    Distributions(Distributions),
}

/// A numeric axis. Unless it is logarithmic, it includes zero. Its unit is added to its title.
#[derive(Clone)]
pub struct Axis {
    pub title: String,
    pub scale: Scale,
}

/// A statistic, and how the trials vary around it.
#[derive(Clone, Copy, Debug)]
pub struct Estimate {
    pub value: Value,
    /// The ends of a whisker or a band.
    pub spread: Option<(f64, f64)>,
    pub not_recovered: usize,
    /// Whether all trials were still down at the time limit, so that `value` only shows the limit.
    pub never_recovers: bool,
}

impl Estimate {
    /// Returns a value without a spread.
    pub fn of(value: Value) -> Estimate {
        Estimate { value, spread: None, not_recovered: 0, never_recovers: false }
    }

    /// Returns the median of a sample, with its lowest and its highest value.
    pub fn median(sample: &Sample, not_recovered: usize) -> Option<Estimate> {
        let spread = (sample.quantile(0.0)?.low(), sample.quantile(1.0)?.low());
        Some(Estimate {
            spread: Some(spread),
            not_recovered,
            ..Estimate::of(sample.quantile(0.5)?)
        })
    }

    fn top(self) -> f64 {
        self.value.low().max(self.spread.map_or(0.0, |(_, high)| high))
    }

    /// Returns whether longer trials could raise the value or its spread.
    fn is_open(self) -> bool {
        self.not_recovered > 0 || self.value.exact().is_none()
    }

    fn label(self, scale: Scale) -> String {
        if self.never_recovers {
            tr!("never recovers", "无法恢复")
        } else {
            scale.value(self.value)
        }
    }

    fn warning(self) -> Option<String> {
        let count = grouped(self.not_recovered);
        (self.not_recovered > 0 && !self.never_recovers)
            .then(|| tr!("{count} not recovered", "{count} 次未恢复"))
    }
}

impl Plot {
    /// Draws what never recovers a little above all other values, which its lower bound would
    /// dwarf.
    pub fn with_room_for_no_recovery(mut self) -> Plot {
        let estimates: Vec<&mut Estimate> = match &mut self {
            Plot::Lines(plot) => {
                let points = plot.lines.iter_mut().flat_map(|line| &mut line.points);
                points.map(|(_, estimate)| estimate).collect()
            }
            Plot::Bars(plot) => plot.bars.iter_mut().flat_map(|bar| &mut bar.estimate).collect(),
            Plot::Grid(plot) => plot.cells.iter_mut().flatten().collect(),
            _ => Vec::new(),
        };
        let (endless, others): (Vec<_>, Vec<_>) =
            estimates.into_iter().partition(|estimate| estimate.never_recovers);
        let highest = others.iter().map(|estimate| estimate.top()).fold(0.0, f64::max);
        if highest > 0.0 {
            for estimate in endless {
                estimate.value = Value::AtLeast(highest * 1.4);
                estimate.spread = None;
            }
        }
        self
    }
}

impl Chart {
    pub fn svg(&self) -> String {
        self.draw(true, "")
    }

    pub fn svg_with_footer(&self, footer: &str) -> String {
        self.draw(true, footer)
    }

    /// Returns the chart for a page that has its title already.
    pub fn svg_without_title(&self) -> String {
        self.draw(false, "")
    }

    fn draw(&self, has_title: bool, footer: &str) -> String {
        let full_height = match &self.plot {
            Plot::Distributions(plot) => TITLE_HEIGHT + plot.height() + CAPTION_HEIGHT,
            Plot::Strips(plot) => HEIGHT + plot.extra_height(),
            _ => HEIGHT,
        };
        let height = if has_title { full_height } else { full_height - TITLE_HEIGHT };
        let picture = canvas::svg(height, |canvas| {
            let top = if has_title { self.draw_title(canvas) } else { 12.0 };
            let bottom = self.draw_caption(canvas, draw_footer(canvas, footer, height));
            let area = Area { left: MARGIN, right: WIDTH - MARGIN, top, bottom };
            match &self.plot {
                Plot::Lines(lines) => lines.draw(canvas, area),
                Plot::Bars(bars) => bars.draw(canvas, area),
                Plot::Strips(strips) => strips.draw(canvas, area),
                Plot::Histogram(histogram) => histogram.draw(canvas, area),
                Plot::Grid(grid) => grid.draw(canvas, area),
                Plot::Timeline(timeline) => timeline.draw(canvas, area),
                Plot::HeatMap(map) => map.draw(canvas, area),
                Plot::Distributions(distributions) => distributions.draw(canvas, area),
            }
        });
        match self.plot {
            Plot::Distributions(_) => Distributions::dash_references(&picture),
            _ => picture,
        }
    }

    /// Returns where the plot may begin.
    fn draw_title(&self, canvas: &Canvas<'_, '_>) -> f64 {
        let font = title_font(&self.title);
        let mut top = 54.0;
        for line in wrap_evenly(&self.title, font.columns(TEXT_WIDTH)) {
            canvas.text(&line, font, (MARGIN, top));
            top += font.size * 1.3;
        }
        let font = Font::new(TEXT, SOFT);
        let lines = wrap(&self.subtitle, font.columns(TEXT_WIDTH));
        if let [first, rest @ ..] = &lines[..] {
            canvas.text(first, font, (MARGIN, top));
            if !rest.is_empty() {
                top += font.size * 1.3;
                canvas.text(&fit(&rest.join(" "), font, TEXT_WIDTH), font, (MARGIN, top));
            }
        }
        top + 36.0
    }

    /// Returns where the plot must end.
    fn draw_caption(&self, canvas: &Canvas<'_, '_>, height: f64) -> f64 {
        let mut caption = self.caption.clone();
        if let Plot::Lines(lines) = &self.plot
            && lines.has_open_points()
        {
            caption = tr!(
                "{caption} Hollow dots: some trials did not recover, so values may be higher.",
                "{caption}空心点：有试验未恢复，实际数值可能更高。"
            );
        }
        let font = Font::new(SMALL, SOFT);
        let mut bottom = height - 28.0;
        for line in wrap(caption.trim(), font.columns(TEXT_WIDTH)).iter().rev() {
            canvas.text(line, font, (MARGIN, bottom));
            bottom -= font.size * 1.35;
        }
        bottom - 4.0
    }
}

/// Draws small print at the bottom, and returns the height that is left above it.
fn draw_footer(canvas: &Canvas<'_, '_>, text: &str, mut height: f64) -> f64 {
    if text.is_empty() {
        return height;
    }
    let font = Font::new(12.0, SOFT);
    let text = fit(text, font, 3.0 * TEXT_WIDTH);
    for line in wrap(&text, font.columns(TEXT_WIDTH)).iter().rev() {
        canvas.text(line, font, (MARGIN, height - 18.0));
        height -= font.size * 1.35;
    }
    height
}

/// Returns the font of a title. A long one gets a smaller font.
fn title_font(title: &str) -> Font {
    let lines = |font: Font| wrap(title, font.columns(TEXT_WIDTH)).len();
    let mut font = Font::new(30.0, INK).bold();
    if lines(font) > 2 {
        font.size = 25.0;
    }
    if lines(font) > 3 {
        font.size = 22.0;
    }
    font
}

/// Wraps a text into lines of similar length, which look better than a full one and a single word.
fn wrap_evenly(text: &str, most: usize) -> Vec<String> {
    let greedy = wrap(text, most);
    let mut narrower = (most * 2 / 3..most).map(|columns| wrap(text, columns));
    narrower.find(|lines| lines.len() == greedy.len()).unwrap_or(greedy)
}
