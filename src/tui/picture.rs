//! Renders a screen as SVG. The output is the same on every machine.

use std::fmt::Write;

use ratatui::buffer::{Buffer, Cell};
use ratatui::style::{Color, Modifier};
use ratatui::{Terminal, backend::TestBackend};

use super::{Model, view};

// Size of a cell in pixels.
const W: u32 = 9;
const H: u32 = 20;
const BACKGROUND: &str = "#16191d";
const FOREGROUND: &str = "#d8dce2";

/// Renders the model's screen as SVG.
pub fn picture(model: &Model) -> String {
    let mut terminal =
        Terminal::new(TestBackend::new(model.size.0, model.size.1)).expect("no terminal needed");
    terminal.draw(|frame| view(model, frame)).expect("no terminal needed");
    svg(terminal.backend().buffer())
}

/// Converts a buffer to SVG. Adjacent cells with the same style become one `<text>` element,
/// stretched to their width. Blocks and lines are drawn as shapes, so that there are no gaps
/// between them.
pub fn svg(buffer: &Buffer) -> String {
    let area = buffer.area;
    let (w, h) = (u32::from(area.width) * W + 2 * W, u32::from(area.height) * H + H);
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {w} {h}\" width=\"{w}\" \
         height=\"{h}\" font-family=\"ui-monospace,'DejaVu Sans Mono',Menlo,Consolas,monospace\" \
         font-size=\"15\">\n<rect width=\"{w}\" height=\"{h}\" rx=\"8\" fill=\"{BACKGROUND}\"/>\n"
    );
    for y in 0..area.height {
        row(&mut out, buffer, y);
    }
    out.push_str("</svg>\n");
    out
}

#[derive(Clone, PartialEq)]
struct Look {
    fg: String,
    bg: Option<String>,
    bold: bool,
    dim: bool,
    underlined: bool,
}

fn look(cell: &Cell) -> Look {
    let has = |m| cell.modifier.contains(m);
    let (mut fg, mut bg) = (color(cell.fg).unwrap_or_else(|| FOREGROUND.into()), color(cell.bg));
    if has(Modifier::REVERSED) {
        (fg, bg) = (bg.unwrap_or_else(|| BACKGROUND.into()), Some(fg));
    }
    Look {
        fg,
        bg,
        bold: has(Modifier::BOLD),
        dim: has(Modifier::DIM),
        underlined: has(Modifier::UNDERLINED),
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

fn row(out: &mut String, buffer: &Buffer, y: u16) {
    let cells: Vec<&Cell> = (0..buffer.area.width).map(|x| &buffer[(x, y)]).collect();
    let is_solid = |cell: &Cell| shape(cell.symbol()).is_some();
    let (mut left, top) = (W, u32::from(y) * H + H / 2);
    for run in cells.chunk_by(|a, b| look(a) == look(b) && is_solid(a) == is_solid(b)) {
        let (style, w) = (look(run[0]), run.len() as u32 * W);
        let symbols: Vec<&str> = run.iter().map(|cell| cell.symbol()).collect();
        if let Some(bg) = &style.bg {
            let _ = writeln!(
                out,
                "<rect x=\"{left}\" y=\"{top}\" width=\"{w}\" height=\"{H}\" fill=\"{bg}\"/>"
            );
        }
        if is_solid(run[0]) {
            shapes(out, &symbols, left, top, &style);
        } else {
            text(out, &symbols, left, top, &style);
        }
        left += w;
    }
}

/// Draws the hatching of a square glyph such as `▤`, as lines in the background colour.
fn filling(out: &mut String, symbol: &str, x: u32, y: u32) {
    let d = match symbol {
        "□" => format!("M{} {}h3v7h-3z", x + 2, y + 2),
        "▤" => format!("M{x} {}h7m-7 4h7", y + 3),
        "▥" => format!("M{} {y}v11m3 -11v11", x + 2),
        "▦" => format!("M{x} {}h7M{} {y}v11", y + 5, x + 3),
        "▧" => format!("M{x} {}l7 7", y + 2),
        "▨" => format!("M{x} {}l7 -7", y + 9),
        "▩" => format!("M{x} {}l7 7m-7 0l7 -7", y + 2),
        _ => return,
    };
    let _ = writeln!(
        out,
        "<path d=\"{d}\" stroke=\"{BACKGROUND}\" stroke-width=\"1.4\" fill=\"none\"/>"
    );
}

fn opacity(style: &Look) -> &'static str {
    if style.dim { " opacity=\"0.5\"" } else { "" }
}

fn text(out: &mut String, symbols: &[&str], left: u32, top: u32, style: &Look) {
    let lead = symbols.iter().take_while(|s| **s == " ").count();
    let tail = symbols.iter().rev().take_while(|s| **s == " ").count();
    if lead == symbols.len() {
        return;
    }
    let shown = symbols[lead..symbols.len() - tail].concat();
    let n = (symbols.len() - lead - tail) as u32;
    let x = left + lead as u32 * W;
    let weight = if style.bold { " font-weight=\"bold\"" } else { "" };
    let line = if style.underlined { " text-decoration=\"underline\"" } else { "" };
    let escaped = shown.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    let (y, length, fg, opacity) = (top + 15, n * W, &style.fg, opacity(style));
    *out += &format!(
        "<text x=\"{x}\" y=\"{y}\" textLength=\"{length}\" lengthAdjust=\"spacingAndGlyphs\" \
         xml:space=\"preserve\" fill=\"{fg}\"{weight}{line}{opacity}>{escaped}</text>\n"
    );
}

/// Returns the rectangle that a glyph covers within its cell, as (x, y, width, height).
fn shape(symbol: &str) -> Option<(u32, u32, u32, u32)> {
    Some(match symbol {
        "█" => (0, 0, W, H),
        "━" => (0, H / 2 - 2, W, 3),
        "─" => (0, H / 2 - 1, W, 1),
        "│" => (W / 2, 0, 1, H),
        "┃" => (W / 2 - 1, 0, 3, H),
        "▌" => (0, 0, W / 2, H),
        "▁" => (0, H - 3, W, 3),
        "▂" => (0, H - 5, W, 5),
        "▃" => (0, H - 8, W, 8),
        "▄" => (0, H - 10, W, 10),
        "▅" => (0, H - 13, W, 13),
        "▆" => (0, H - 15, W, 15),
        "■" | "□" | "▤" | "▥" | "▦" | "▧" | "▨" | "▩" => (1, 5, W - 2, 11),
        _ => return None,
    })
}

fn shapes(out: &mut String, symbols: &[&str], mut left: u32, top: u32, style: &Look) {
    // Merge adjacent identical shapes that span the full cell width into one rectangle.
    let joins = |a: &&str, b: &&str| a == b && matches!(shape(a), Some((0, _, W, _)));
    let fill = format!("fill=\"{}\"{}", style.fg, opacity(style));
    for run in symbols.chunk_by(joins) {
        let (dx, dy, w, h) = shape(run[0]).expect("checked by the caller");
        let (x, y, width) = (left + dx, top + dy, w * run.len() as u32);
        let _ =
            writeln!(out, "<rect x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{h}\" {fill}/>");
        filling(out, run[0], x, y);
        left += run.len() as u32 * W;
    }
}
