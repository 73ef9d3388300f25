//! The chart of `bench`: the time per key by its length.

use super::bench::{is_unoptimised, label, ours};
use engine::base::tr;
use keys::{BASELINE, BITWISE, Timing};
use lab::{Axis, Chart, Estimate, Line, Lines, Plot, Scale, Value};

/// The lengths of the keys, in bytes.
pub(super) const LENGTHS: [f64; 6] = [9.0, 16.0, 32.0, 64.0, 256.0, 1024.0];

/// Draws a line for each of the usual functions that has been timed.
pub(super) fn svg(
    kernel: Option<&String>,
    are_own_keys: bool,
    headline: &str,
    rows: &[Timing],
) -> String {
    let [single, batch] = ours(kernel);
    let mut lines = Vec::from([BITWISE, BASELINE, &single, &batch].map(|name| line(rows, name)));
    lines.retain(|line| !line.points.is_empty());
    let axis = |title| Axis { title, scale: Scale::Logarithmic };
    let plot = Plot::Lines(Lines {
        x: axis(tr!("length of the key (bytes)", "键的长度（字节）")),
        y: axis(tr!("time per key (nanoseconds)", "每个键的耗时（纳秒）")),
        legend_title: String::new(),
        lines,
        guides: Vec::new(),
    });
    Chart {
        title: headline.into(),
        subtitle: subtitle(kernel, are_own_keys),
        caption: caption(rows),
        plot,
    }
    .svg()
}

fn subtitle(kernel: Option<&String>, are_own_keys: bool) -> String {
    let keys = if are_own_keys {
        tr!("your keys", "你的键")
    } else {
        tr!("a typical mix of keys", "典型的混合键")
    };
    let fastest = crate::slot::kernels().last().map_or("", |kernel| kernel.name);
    let kernel = kernel.map_or(fastest, String::as_str);
    tr!(
        "That is for {keys}. The dots are for keys of one length. Kernel: {kernel}.",
        "以上是{keys}的结果，图中每个点则只测一种长度。内核：{kernel}。"
    )
}

fn caption(rows: &[Timing]) -> String {
    let mut caption =
        tr!("Dots: medians. Both axes are logarithmic.", "圆点为中位数。两个坐标轴都是对数刻度。");
    if is_unoptimised() {
        caption += &tr!(" The build was only partly optimised.", "该构建只做了部分优化。");
    }
    if rows.iter().any(|row| row.disturbed) {
        caption += &tr!(" Other work has disturbed the timing.", "其他任务干扰了计时。");
    }
    caption
}

fn line(rows: &[Timing], function: &str) -> Line {
    let mut points = Vec::new();
    for Timing { measured, spread_ns, .. } in rows {
        if measured.contender == function && LENGTHS.contains(&measured.mean_len) {
            let ns = measured.ns_per_key;
            let spread = Some((ns - spread_ns, ns + spread_ns));
            points.push((measured.mean_len, Estimate { spread, ..Estimate::of(Value::Exact(ns)) }));
        }
    }
    Line { name: label(function), points }
}
