//! Heat maps of the load per slot, as text and as SVG.

use std::fmt::Write as _;

use plotters::prelude::*;

use crate::base::tr;
use crate::lab::report::charts;
use crate::slot::{Measure, Tally};

/// Shading characters, from lowest to highest load.
const SHADES: [char; 10] = [' ', '.', ':', '-', '=', '+', '*', '#', '%', '@'];
const COLUMNS: usize = 64;
const SLOTS_PER_CELL: usize = 16;

/// Returns sixteen lines of 64 cells. Each cell shows the mean load of 16 consecutive slots.
pub fn text(loads: &[u64]) -> String {
    let mean = loads.iter().sum::<u64>() as f64 / loads.len() as f64;
    let mut out = String::new();
    for (row, cells) in loads.chunks(COLUMNS * SLOTS_PER_CELL).enumerate() {
        let _ = write!(out, "{:>6} |", row * COLUMNS * SLOTS_PER_CELL);
        for cell in cells.chunks(SLOTS_PER_CELL) {
            let cell_mean = cell.iter().sum::<u64>() as f64 / cell.len() as f64;
            out.push(SHADES[shade(cell_mean, mean)]);
        }
        out.push_str("|\n");
    }
    out
}

pub fn legend() -> String {
    let shades: String = SHADES[1..].iter().collect();
    tr!(
        "Each cell is 16 slots. `{shades}` run from 0.2 to 1.8 times the average load and above, \
         and a blank is no load.",
        "每格代表 16 个槽。`{shades}` 依次表示平均负载的 0.2 倍到 1.8 倍及以上，空白表示没有负载。"
    )
}

/// Returns the index in [`SHADES`]: 0 for no load, about 5 for the mean.
fn shade(cell_mean: f64, mean: f64) -> usize {
    if cell_mean <= 0.0 { 0 } else { ((cell_mean / mean / 0.2) as usize).clamp(1, 9) }
}

/// Five colours from the viridis scale, which works for colour-blind readers and in greyscale
/// print.
const SCALE: [(u8, u8, u8); 5] =
    [(68, 1, 84), (59, 82, 139), (33, 145, 140), (94, 201, 98), (253, 231, 37)];

fn colour(x: f64) -> RGBColor {
    let x = x.clamp(0.0, 1.0) * 4.0;
    let i = (x as usize).min(3);
    let part = x - i as f64;
    let mix = |a: u8, b: u8| (f64::from(a) + (f64::from(b) - f64::from(a)) * part).round() as u8;
    let from = SCALE[i];
    let to = SCALE[i + 1];
    RGBColor(mix(from.0, to.0), mix(from.1, to.1), mix(from.2, to.2))
}

/// Returns an SVG with all 16,384 slots, 128 per line.
pub fn svg(tally: &Tally, measure: Measure) -> String {
    const SIDE: i32 = 6;
    const PER_LINE: i32 = 128;
    let loads: Vec<u64> = tally.slots().iter().map(|l| l.by(measure)).collect();
    let max = loads.iter().copied().max().unwrap_or(0);
    let what =
        if measure == Measure::Keys { tr!("keys", "键数") } else { tr!("bytes", "字节数") };
    let left = 60;
    let top = 40;
    let size = ((left + PER_LINE * SIDE + 20) as u32, (top + PER_LINE * SIDE + 40) as u32);
    charts::svg(size, |page| {
        let title = ("sans-serif", 16).into_font();
        page.draw(&Text::new(
            tr!(
                "{what} per slot, 0 (dark) to {max} (light)",
                "每个槽的{what}，0（深色）到 {max}（浅色）"
            ),
            (left, 14),
            title,
        ))?;
        let small = ("sans-serif", 11).into_font();
        for line in (0..PER_LINE).step_by(16) {
            let label = format!("{}", line * PER_LINE);
            page.draw(&Text::new(label, (14, top + line * SIDE - 3), small.clone()))?;
        }
        for (slot, &load) in (0..).zip(&loads) {
            let x = left + slot % PER_LINE * SIDE;
            let y = top + slot / PER_LINE * SIDE;
            let fill = colour(load as f64 / max.max(1) as f64).filled();
            page.draw(&Rectangle::new([(x, y), (x + SIDE, y + SIDE)], fill))?;
        }
        Ok(())
    })
}
