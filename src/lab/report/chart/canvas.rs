//! The parts of all charts: text, shapes, axes and the legend.

use libm::log10;
use plotters::coord::{Shift, ranged1d::Ranged, types::RangedCoordf64};
use plotters::prelude::*;
use plotters::style::FontStyle;
use plotters::style::text_anchor::{HPos, Pos, VPos};

use super::Axis;
use crate::report::Scale;
use crate::report::charts::{COLOURS, GRID, INK, SOFT};
use engine::base::tr;
use support::{printable, shorten, width};

pub(super) const WIDTH: f64 = 1280.0;
pub(super) const HEIGHT: f64 = 720.0;
pub(super) const MARGIN: f64 = 56.0;
/// The room that a horizontal axis needs below the plot.
pub(super) const X_AXIS_HEIGHT: f64 = 80.0;
/// Font sizes, in pixels.
pub(super) const TEXT: f64 = 21.0;
pub(super) const SMALL: f64 = 17.0;
/// The colour of trials that did not recover.
pub(super) const WARNING: RGBColor = COLOURS[1];

const MIB: f64 = 1024.0 * 1024.0;
const GIB: f64 = 1024.0 * MIB;

const FAMILY: &str = "Helvetica Neue, Arial, PingFang SC, Microsoft YaHei, sans-serif";

/// A position in pixels.
pub(super) type Xy = (f64, f64);

#[derive(Clone, Copy)]
pub(super) struct Area {
    pub left: f64,
    pub right: f64,
    pub top: f64,
    pub bottom: f64,
}

#[derive(Clone, Copy)]
pub(super) struct Font {
    pub size: f64,
    colour: RGBColor,
    is_bold: bool,
    anchor: HPos,
}

impl Font {
    pub fn new(size: f64, colour: RGBColor) -> Font {
        Font { size, colour, is_bold: false, anchor: HPos::Left }
    }

    pub fn bold(self) -> Font {
        Font { is_bold: true, ..self }
    }

    pub fn centred(self) -> Font {
        Font { anchor: HPos::Center, ..self }
    }

    pub fn right(self) -> Font {
        Font { anchor: HPos::Right, ..self }
    }

    /// Returns the width of an average letter. The viewer picks the font, so this assumes a wide
    /// one.
    fn letter_width(self) -> f64 {
        self.size * if self.is_bold { 0.61 } else { 0.56 }
    }

    pub fn width(self, text: &str) -> f64 {
        width(text) as f64 * self.letter_width()
    }

    /// Returns the number of Latin letters that fit into this many pixels.
    pub fn columns(self, room: f64) -> usize {
        (room / self.letter_width()).round() as usize
    }
}

/// Shortens a text to this many pixels.
pub(super) fn fit(text: &str, font: Font, room: f64) -> String {
    shorten(text, font.columns(room))
}

/// Returns the colour of a series. Each further round through the palette is paler.
pub(super) fn colour(series: usize) -> RGBColor {
    let RGBColor(red, green, blue) = COLOURS[series % COLOURS.len()];
    let round = 1 + series / COLOURS.len();
    let pale = |channel: u8| 255 - (usize::from(255 - channel) / round) as u8;
    RGBColor(pale(red), pale(green), pale(blue))
}

/// An axis that is placed on the page.
pub(super) struct Ruler {
    scale: Scale,
    pub title: String,
    low: f64,
    high: f64,
    /// The pixels of the lowest and the highest value.
    ends: (f64, f64),
    /// The value that is written as 1: 1000 on an axis in seconds.
    unit: f64,
}

impl Ruler {
    pub fn new(axis: &Axis, (low, high): (f64, f64), ends: (f64, f64)) -> Ruler {
        let high = if high > low { high } else { low + 1.0 };
        let name = &axis.title;
        let (unit, title) = match axis.scale {
            Scale::Time if high >= 1000.0 => (1000.0, tr!("{name} (seconds)", "{name}（秒）")),
            Scale::Time => (1.0, tr!("{name} (milliseconds)", "{name}（毫秒）")),
            Scale::Size if high >= GIB => (GIB, tr!("{name} (GiB)", "{name}（GiB）")),
            Scale::Size if high >= MIB => (MIB, tr!("{name} (MiB)", "{name}（MiB）")),
            Scale::Size => (1.0, tr!("{name} (bytes)", "{name}（字节）")),
            Scale::Number | Scale::Share | Scale::FineShare | Scale::Logarithmic => {
                (1.0, name.clone())
            }
        };
        Ruler { scale: axis.scale, title, low, high, ends, unit }
    }

    /// Returns the pixel of a value.
    pub fn pixel_of(&self, value: f64) -> f64 {
        let (first, last) = self.ends;
        if self.scale == Scale::Logarithmic {
            return first + (last - first) * log10(value / self.low) / log10(self.high / self.low);
        }
        first + (last - first) * (value - self.low) / (self.high - self.low)
    }

    pub fn label(&self, value: f64) -> String {
        let has_unit = matches!(self.scale, Scale::Time | Scale::Size);
        let scale = if has_unit { Scale::Number } else { self.scale };
        let text = scale.exact(value / self.unit);
        if text.contains('.') { text.trim_end_matches('0').into() } else { text }
    }

    /// Returns at most `most` round values.
    pub fn ticks(&self, most: usize) -> Vec<f64> {
        if self.scale == Scale::Logarithmic {
            let exponents = log10(self.low).ceil() as i32..=log10(self.high).floor() as i32;
            return exponents.map(|exponent| 10_f64.powi(exponent)).take(most).collect();
        }
        let unit = if self.scale == Scale::Size { self.unit } else { 1.0 };
        let round = RangedCoordf64::from(self.low / unit..self.high / unit).key_points(most);
        let mut ticks = Vec::from_iter(round.into_iter().map(|tick| tick * unit));
        ticks.retain(|tick| self.scale != Scale::Share || *tick < 1.001);
        ticks
    }
}

pub(super) struct Canvas<'a, 'b>(&'a DrawingArea<SVGBackend<'b>, Shift>);

/// Draws on a white page of this height and returns the SVG.
pub(super) fn svg(height: f64, draw: impl FnOnce(&Canvas<'_, '_>)) -> String {
    let mut out = String::new();
    let page = SVGBackend::with_string(&mut out, (WIDTH as u32, height as u32)).into_drawing_area();
    expect_drawn(page.fill(&WHITE));
    draw(&Canvas(&page));
    expect_drawn(page.present());
    drop(page);
    out
}

impl Canvas<'_, '_> {
    /// Draws one line of text, centred vertically on the position.
    pub fn text(&self, text: &str, font: Font, at: Xy) {
        let weight = if font.is_bold { FontStyle::Bold } else { FontStyle::Normal };
        // Plotters divides the size by this factor.
        let size = font.size * 1.24;
        let style = TextStyle {
            font: FontDesc::new(FontFamily::Name(FAMILY), size, weight),
            color: font.colour.to_backend_color(),
            pos: Pos::new(font.anchor, VPos::Center),
        };
        if !text.is_empty() {
            expect_drawn(self.0.draw_text(&printable(text), &style, pixel(at)));
        }
    }

    pub fn line(&self, points: &[Xy], colour: RGBColor, width: u32) {
        expect_drawn(self.0.draw(&PathElement::new(pixels(points), colour.stroke_width(width))));
    }

    pub fn polygon(&self, points: &[Xy], colour: RGBAColor) {
        expect_drawn(self.0.draw(&Polygon::new(pixels(points), colour.filled())));
    }

    pub fn rectangle(&self, from: Xy, to: Xy, colour: RGBAColor) {
        expect_drawn(self.0.draw(&Rectangle::new([pixel(from), pixel(to)], colour.filled())));
    }

    pub fn dot(&self, at: Xy, radius: i32, colour: RGBColor) {
        expect_drawn(self.0.draw(&Circle::new(pixel(at), radius, colour.filled())));
    }

    /// Draws a dot through which others can be seen.
    pub fn faint_dot(&self, at: Xy, radius: i32, colour: RGBColor) {
        expect_drawn(self.0.draw(&Circle::new(pixel(at), radius, colour.mix(0.5).filled())));
    }

    /// Draws the name of each colour in rows from the top of the area, and takes their room from
    /// it. A single colour needs no legend.
    pub fn legend(&self, area: &mut Area, title: &str, names: &[String]) {
        if names.len() < 2 {
            return;
        }
        let font = Font::new(TEXT, INK);
        let mut x = area.left;
        let mut y = area.top + 8.0;
        if !title.is_empty() {
            let title = fit(title, font, 480.0);
            self.text(&title, Font::new(TEXT, SOFT), (x, y));
            x += font.width(&title) + 24.0;
        }
        for (i, name) in names.iter().enumerate() {
            let name = fit(name, font, 340.0);
            let needed = 28.0 + font.width(&name);
            if x + needed > area.right {
                x = area.left;
                y += 30.0;
            }
            self.rectangle((x, y - 9.0), (x + 18.0, y + 9.0), colour(i).mix(0.9));
            self.text(&name, font, (x + 28.0, y));
            x += needed + 30.0;
        }
        area.top = y + 32.0;
    }

    /// Draws a vertical axis, with its title above and grid lines across. Shrinks the area to what
    /// is inside this axis and a horizontal one.
    pub fn y_axis(&self, area: &mut Area, axis: &Axis, range: (f64, f64)) -> Ruler {
        let font = Font::new(TEXT, SOFT).right();
        let corner = (area.left, area.top + 10.0);
        area.top += 44.0;
        area.bottom -= X_AXIS_HEIGHT;
        let ruler = Ruler::new(axis, range, (area.bottom, area.top));
        self.text(&ruler.title, Font::new(TEXT, INK), corner);
        let ticks = ruler.ticks(7);
        let widest = ticks.iter().map(|&tick| font.width(&ruler.label(tick))).fold(0.0, f64::max);
        area.left += widest + 18.0;
        for tick in ticks {
            let y = ruler.pixel_of(tick);
            self.line(&[(area.left, y), (area.right, y)], GRID, 1);
            self.text(&ruler.label(tick), font, (area.left - 14.0, y));
        }
        ruler
    }

    /// Like [`Canvas::x_axis`], with a line through the area at each tick.
    pub fn x_axis_with_grid(&self, area: Area, ruler: &Ruler, ticks: &[f64]) {
        for x in ticks.iter().map(|&tick| ruler.pixel_of(tick)) {
            self.line(&[(x, area.top), (x, area.bottom)], GRID, 1);
        }
        self.x_axis(area, ruler, ticks);
    }

    /// Draws a horizontal axis below the area.
    pub fn x_axis(&self, area: Area, ruler: &Ruler, ticks: &[f64]) {
        let y = area.bottom;
        self.line(&[(area.left, y), (area.right, y)], SOFT, 2);
        for &tick in ticks {
            let x = ruler.pixel_of(tick);
            self.line(&[(x, y), (x, y + 7.0)], SOFT, 2);
            self.text(&ruler.label(tick), Font::new(TEXT, SOFT).centred(), (x, y + 25.0));
        }
        let middle = f64::midpoint(area.left, area.right);
        self.text(&ruler.title, Font::new(TEXT, INK).centred(), (middle, y + 58.0));
    }
}

fn pixel((x, y): Xy) -> (i32, i32) {
    (x.round() as i32, y.round() as i32)
}

fn pixels(points: &[Xy]) -> Vec<(i32, i32)> {
    points.iter().copied().map(pixel).collect()
}

fn expect_drawn(drawn: Result<(), DrawingAreaErrorKind<std::io::Error>>) {
    drawn.expect("drawing into a string does not fail");
}
