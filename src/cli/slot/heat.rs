//! Heat maps of the load per slot, as text and as SVG.

use std::fmt::Write as _;

use crate::slot::Tally;
use engine::base::tr;
use keys::Unit;
use lab::{Chart, HeatMap, Plot};

/// Shading characters, from lowest to highest load.
const SHADES: [char; 10] = [' ', '.', ':', '-', '=', '+', '*', '#', '%', '@'];
/// The step from one shade to the next, as a share of the median load.
const LOAD_PER_SHADE: f64 = 0.2;
const COLUMNS: usize = 64;
const SLOTS_PER_CELL: usize = 16;

/// Returns sixteen lines of 64 cells. Each cell shows the load of 16 consecutive slots.
pub fn text(loads: &[u64]) -> String {
    let cells = Vec::from_iter(loads.chunks(SLOTS_PER_CELL).map(|cell| cell.iter().sum::<u64>()));
    // One large slot would raise the mean above all other cells.
    let mut used = Vec::from_iter(cells.iter().copied().filter(|&load| load > 0));
    used.sort_unstable();
    let median = used.get(used.len() / 2).copied().unwrap_or(1);
    let mut out = String::new();
    for (row, cells) in cells.chunks(COLUMNS).enumerate() {
        let shades: String = cells.iter().map(|&load| SHADES[shade(load, median)]).collect();
        let _ = writeln!(out, "{:>6} |{shades}|", row * COLUMNS * SLOTS_PER_CELL);
    }
    out
}

pub fn legend() -> String {
    let shades: String = SHADES[1..].iter().collect();
    tr!(
        "Each cell is 16 slots. `{shades}` run from 0.2 to 1.8 times the median and above, and a \
         blank is nothing.",
        "每格代表 16 个槽。`{shades}` 依次表示中位数的 0.2 倍到 1.8 倍及以上，空白表示没有。"
    )
}

/// Returns the index in [`SHADES`]: 0 for no load, about 5 for the median.
fn shade(load: u64, median: u64) -> usize {
    if load == 0 {
        return 0;
    }
    ((load as f64 / median as f64 / LOAD_PER_SHADE) as usize).clamp(1, SHADES.len() - 1)
}

/// Returns an SVG with all 16,384 slots, 128 per line.
pub fn svg(tally: &Tally, unit: Unit) -> String {
    let loads: Vec<u64> = tally.slots().iter().map(|load| load.by(unit.measure())).collect();
    let max = loads.iter().copied().max().unwrap_or(0);
    let what = match unit {
        Unit::Keys => tr!("keys", "键数"),
        Unit::Bytes => tr!("bytes", "字节数"),
        Unit::Cpu => tr!("µs of CPU time", "处理器时间（微秒）"),
        Unit::Network => tr!("bytes of traffic", "流量（字节）"),
    };
    let title = tr!(
        "{what} per slot, 0 (dark) to {max} (light), on a log scale",
        "每个槽的{what}，0（深色）到 {max}（浅色），对数刻度"
    );
    let plot = Plot::HeatMap(HeatMap { values: loads, per_row: 128 });
    Chart { title, subtitle: String::new(), caption: String::new(), plot }.svg()
}
