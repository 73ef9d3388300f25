//! Renders a screen as SVG, or several as an animation. The output is the same on every machine.

mod animation;
mod glyph;

use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use ratatui::style::{Color, Modifier};
use ratatui::{Terminal, backend::TestBackend};

pub use animation::Animation;

use super::lesson::wrap::width;
use super::{Model, view};

// Size of a cell in pixels.
const CELL_WIDTH: u32 = 9;
const CELL_HEIGHT: u32 = 20;
/// The distance from the top of a cell to the baseline of its text.
const BASELINE: u32 = 15;
const BACKGROUND: &str = "#16191d";
const FOREGROUND: &str = "#d8dce2";

/// Renders the model's screen as SVG.
pub fn picture(model: &Model) -> String {
    svg(&screen(model))
}

fn screen(model: &Model) -> Buffer {
    let (columns, rows) = model.size;
    let backend = TestBackend::new(columns, rows);
    let mut terminal = Terminal::new(backend).expect("no terminal needed");
    terminal.draw(|frame| view(model, frame)).expect("no terminal needed");
    terminal.backend().buffer().clone()
}

/// Converts a buffer to SVG. Adjacent cells with the same style become one `<text>` element,
/// stretched to their width. Blocks and lines are drawn as shapes, so that there are no gaps
/// between them.
pub fn svg(buffer: &Buffer) -> String {
    let SvgElements { behind, in_front } = SvgElements::of(buffer);
    document(buffer.area, &(behind.concat() + &in_front.concat()))
}

fn document(area: Rect, body: &str) -> String {
    let w = u32::from(area.width) * CELL_WIDTH + 2 * CELL_WIDTH;
    let h = u32::from(area.height) * CELL_HEIGHT + CELL_HEIGHT;
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {w} {h}\" width=\"{w}\" \
         height=\"{h}\" font-family=\"ui-monospace,'DejaVu Sans Mono',Menlo,Consolas,monospace\" \
         font-size=\"15\">\n\
         <rect width=\"{w}\" height=\"{h}\" rx=\"8\" fill=\"{BACKGROUND}\"/>\n{body}</svg>\n"
    )
}

/// The SVG elements of a screen, one for each line of the file.
#[derive(Default)]
struct SvgElements {
    behind: Vec<String>,
    in_front: Vec<String>,
}

#[derive(Clone, PartialEq)]
struct CellStyle {
    fg: String,
    bg: Option<String>,
    bold: bool,
    dim: bool,
    underlined: bool,
}

/// A cell, or two if it holds a wide character.
struct Glyph<'a> {
    symbol: &'a str,
    columns: u32,
    style: CellStyle,
}

impl CellStyle {
    fn of(cell: &Cell) -> CellStyle {
        let has = |modifier| cell.modifier.contains(modifier);
        let mut fg = color(cell.fg).unwrap_or_else(|| FOREGROUND.into());
        let mut bg = color(cell.bg);
        if has(Modifier::REVERSED) {
            fg = bg.replace(fg).unwrap_or_else(|| BACKGROUND.into());
        }
        let underlined = has(Modifier::UNDERLINED);
        CellStyle { fg, bg, bold: has(Modifier::BOLD), dim: has(Modifier::DIM), underlined }
    }

    fn opacity(&self) -> &'static str {
        if self.dim { " opacity=\"0.5\"" } else { "" }
    }
}

/// Returns a colour as a hex code, or `None` for the default colour. 24-bit colours are exact;
/// others are approximated.
fn color(c: Color) -> Option<String> {
    match c {
        Color::Rgb(r, g, b) => Some(format!("#{r:02x}{g:02x}{b:02x}")),
        Color::Reset => None,
        Color::Black => Some("#000000".into()),
        Color::DarkGray => Some("#80868e".into()),
        _ => Some(FOREGROUND.into()),
    }
}

impl SvgElements {
    fn of(buffer: &Buffer) -> SvgElements {
        let mut elements = SvgElements::default();
        for y in 0..buffer.area.height {
            let mut glyphs = Vec::new();
            let mut x = 0;
            while x < buffer.area.width {
                let cell = &buffer[(x, y)];
                let columns = width(cell.symbol()).max(1) as u16;
                glyphs.push(Glyph {
                    symbol: cell.symbol(),
                    columns: columns.into(),
                    style: CellStyle::of(cell),
                });
                x += columns;
            }
            elements.add_row(&glyphs, u32::from(y) * CELL_HEIGHT + CELL_HEIGHT / 2);
        }
        elements
    }

    fn add_row(&mut self, glyphs: &[Glyph<'_>], top: u32) {
        let joins = |a: &Glyph<'_>, b: &Glyph<'_>| {
            let are_text = !glyph::is_shape(a.symbol) && !glyph::is_shape(b.symbol);
            a.style == b.style && (a.symbol == b.symbol || are_text && a.columns == b.columns)
        };
        let mut left = CELL_WIDTH;
        for run in glyphs.chunk_by(joins) {
            let style = &run[0].style;
            let wide = run.len() as u32 * run[0].columns * CELL_WIDTH;
            if let Some(bg) = &style.bg {
                self.behind.push(format!(
                    "<rect x=\"{left}\" y=\"{top}\" width=\"{wide}\" height=\"{CELL_HEIGHT}\" \
                     fill=\"{bg}\"/>\n"
                ));
            }
            let cells = glyph::CellRun { x: left, y: top, count: run.len() as u32 };
            match glyph::shape(run[0].symbol, cells, style) {
                Some(shape) => self.in_front.push(shape),
                None => self.add_text(run, left, top),
            }
            left += wide;
        }
    }

    /// Begins a new element after several spaces, which SVG would show as one.
    fn add_text(&mut self, run: &[Glyph<'_>], mut left: u32, top: u32) {
        for words in run.chunk_by(|a, b| a.symbol != " " || b.symbol != " ") {
            self.in_front.extend(text(words, left, top));
            left += words.len() as u32 * words[0].columns * CELL_WIDTH;
        }
    }
}

/// Returns the element for a run of text, unless it is blank.
fn text(run: &[Glyph<'_>], left: u32, top: u32) -> Option<String> {
    let first = run.iter().position(|glyph| glyph.symbol != " ")?;
    let last = run.iter().rposition(|glyph| glyph.symbol != " ")?;
    let Glyph { style, columns, .. } = &run[0];
    let shown: String = run[first..=last].iter().map(|glyph| glyph.symbol).collect();
    let escaped = shown.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    let x = left + first as u32 * columns * CELL_WIDTH;
    let length = (last + 1 - first) as u32 * columns * CELL_WIDTH;
    let weight = if style.bold { " font-weight=\"bold\"" } else { "" };
    let line = if style.underlined { " text-decoration=\"underline\"" } else { "" };
    Some(format!(
        "<text x=\"{x}\" y=\"{}\" textLength=\"{length}\" fill=\"{}\"{weight}{line}{}>{escaped}</text>\n",
        top + BASELINE,
        style.fg,
        style.opacity(),
    ))
}
