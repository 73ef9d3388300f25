//! Screenshots that show colours and attributes as text.

use ratatui::buffer::{Buffer, Cell};

use super::rows;

const DEFAULT: &str = "default";

/// Returns the characters, a grid with a letter for each cell's style, and a legend.
pub fn picture(buffer: &Buffer) -> String {
    let mut styles: Vec<String> = Vec::new();
    for cell in &buffer.content {
        let style = style_of(cell);
        if !styles.contains(&style) {
            styles.push(style);
        }
    }

    let mut out = rows(buffer).join("\n");
    out += "\n\n---- styles ----\n";
    for row in buffer.content.chunks(buffer.area.width.into()) {
        let letters: String = row.iter().map(|cell| letter_of(cell, &styles)).collect();
        out += letters.trim_end();
        out += "\n";
    }
    out += "---- letters ----\n";
    for (letter, style) in ('A'..).zip(&styles) {
        if style != DEFAULT {
            out += &format!("{letter} {style}\n");
        }
    }
    out
}

/// Describes a style, such as `Red on Blue BOLD`.
fn style_of(cell: &Cell) -> String {
    let style = format!("{:?} on {:?} {:?}", cell.fg, cell.bg, cell.modifier);
    style.replace(" on Reset", "").replace(" NONE", "").replace("Reset", DEFAULT)
}

/// Returns the letter of a cell's style. Blank and unstyled cells get a space.
fn letter_of(cell: &Cell, styles: &[String]) -> char {
    let style = style_of(cell);
    let is_blank = cell.symbol() == " " && !style.contains("REVERSED");
    if is_blank || style == DEFAULT {
        return ' ';
    }
    let (letter, _) = ('A'..).zip(styles).find(|(_, known)| **known == style).expect("its style");
    letter
}
