//! SVG charts: cumulative distributions, box plots, proportions, failover phases, heat maps, and an
//! outcome's probability over the course of a run.
//!
//! The palette is colour-blind safe (Okabe and Ito, "Color Universal Design", 2008).

use plotters::chart::MeshStyle;
use plotters::coord::types::RangedCoordf64;
use plotters::prelude::*;
use plotters::style::FontStyle;
use plotters::style::text_anchor::{HPos, Pos, VPos};

use super::experiment::{Results, median_grid};
pub use super::odds::chances;
use crate::lab::bounds::{Sample, Value};
use crate::lab::metric::{PHASE, PHASES};
use crate::lab::stats::{Interval, wilson};
use crate::lab::{report::number, samples::Unit};

pub(super) const COLOURS: [RGBColor; 7] = [
    RGBColor(0x00, 0x72, 0xB2),
    RGBColor(0xD5, 0x5E, 0x00),
    RGBColor(0x00, 0x9E, 0x73),
    RGBColor(0xCC, 0x79, 0xA7),
    RGBColor(0xE6, 0x9F, 0x00),
    RGBColor(0x56, 0xB4, 0xE9),
    RGBColor(0x33, 0x33, 0x33),
];
pub(crate) const INK: RGBColor = RGBColor(0x22, 0x2A, 0x35);
pub(crate) const SOFT: RGBColor = RGBColor(0x6B, 0x74, 0x80);
pub(super) const GRID: RGBColor = RGBColor(0xE6, 0xE9, 0xED);
const WIDTH: u32 = 860;
/// Maximum number of grid points in a chart. Any further points are omitted.
const MOST: usize = 40;

/// The result of a drawing operation on the SVG backend.
pub(crate) type Drawn = Result<(), DrawingAreaErrorKind<std::io::Error>>;

/// Draws on a white page of this size and returns the SVG.
pub(crate) fn svg(
    size: (u32, u32),
    draw: impl FnOnce(&DrawingArea<SVGBackend<'_>, plotters::coord::Shift>) -> Drawn,
) -> String {
    let mut out = String::new();
    let page = SVGBackend::with_string(&mut out, size).into_drawing_area();
    let drawn = page.fill(&WHITE).and_then(|()| draw(&page)).and_then(|()| page.present());
    drawn.expect("drawing into a string does not fail");
    drop(page);
    out
}

/// The plotting area of a chart with numbers on both axes.
type Plot<'a, 'b> = ChartContext<'a, SVGBackend<'b>, Cartesian2d<RangedCoordf64, RangedCoordf64>>;

/// Returns the style of a chart's grid and axes. `x` is the x-axis label. The y axis shows
/// percentages.
pub(crate) fn mesh<'a, 'b, 'c>(
    chart: &'b mut Plot<'a, 'c>,
    x: &str,
) -> MeshStyle<'a, 'b, RangedCoordf64, RangedCoordf64, SVGBackend<'c>> {
    let mut mesh = chart.configure_mesh();
    mesh.light_line_style(TRANSPARENT)
        .bold_line_style(GRID)
        .axis_style(SOFT)
        .x_desc(x)
        .x_label_formatter(&|x| number(*x))
        .y_label_formatter(&|y| format!("{:.0}%", y * 100.0))
        .label_style(("sans-serif", 12, &SOFT));
    mesh
}

fn style(size: i32, colour: RGBColor, h: HPos) -> TextStyle<'static> {
    let font: FontDesc<'static> = ("sans-serif", size, FontStyle::Normal).into();
    TextStyle { font, color: colour.to_backend_color(), pos: Pos::new(h, VPos::Center) }
}

/// The index of a grid point, and its values.
type Series = (usize, Sample);

/// Returns the first [`MOST`] points that have the metric, with their values, and the range of the
/// exact values with a margin. `None` if there are no exact values.
fn drawn(r: &Results<'_>, metric: &str) -> Option<(Vec<Series>, f64, f64)> {
    let points: Vec<Series> = (0..r.grid.points.len())
        .map(|p| (p, r.sample(p, metric)))
        .filter(|(_, sample)| !sample.is_blank())
        .take(MOST)
        .collect();
    let values = || points.iter().flat_map(|(_, sample)| sample.exact()).copied();
    let low = values().reduce(f64::min)?;
    let high = values().reduce(f64::max)?;
    let room = ((high - low) * 0.03).max(0.5);
    Some((points, low - room, high + room))
}

fn axis(metric: &str) -> String {
    format!("{metric}, {}", Unit::of(metric).label())
}

/// Maximum number of lines in a chart, limited by the space for the legend.
const MOST_LINES: usize = 17;

/// Draws the cumulative distribution of a metric, one line per point. A line stops short of 100%
/// by the share of trials that were not measured in time. `None` if no point has the metric, or too
/// many do.
pub fn distributions(r: &Results<'_>, metric: &str) -> Option<String> {
    let (points, low, high) = drawn(r, metric).filter(|(points, ..)| points.len() <= MOST_LINES)?;
    Some(svg((WIDTH, 380), |page| {
        let (plot, legend) = page.split_horizontally(WIDTH as i32 - 210);
        let mut chart = ChartBuilder::on(&plot)
            .margin(12)
            .x_label_area_size(42)
            .y_label_area_size(48)
            .build_cartesian_2d(low..high, 0.0..1.0)?;
        mesh(&mut chart, &axis(metric)).draw()?;
        for (i, (p, sample)) in points.iter().enumerate() {
            let colour = COLOURS[i % COLOURS.len()];
            let values = sample.exact();
            let n = values.len();
            let stride = n.div_ceil(500).max(1);
            let mut line = vec![(low, 0.0)];
            let mut before = 0.0;
            for (k, x) in values.iter().enumerate() {
                if (k + 1) % stride == 0 || k + 1 == n {
                    let share = (k + 1) as f64 / sample.len() as f64;
                    line.extend([(*x, before), (*x, share)]);
                    before = share;
                }
            }
            if sample.is_exact() {
                line.push((high, 1.0));
            }
            chart.draw_series(LineSeries::new(line, colour.stroke_width(2)))?;
            let y = 24 + 20 * i as i32;
            legend.draw(&PathElement::new([(8, y), (34, y)], colour.stroke_width(3)))?;
            legend.draw_text(&cut(&r.short(*p), 24), &style(12, INK, HPos::Left), (42, y))?;
        }
        Ok(())
    }))
}

/// Draws a box plot per point: median, quartiles, and whiskers at the 1st and 99th percentile.
pub fn boxes(r: &Results<'_>, metric: &str) -> Option<String> {
    let (points, low, high) = drawn(r, metric)?;
    let height = 70 + 26 * points.len() as u32;
    Some(svg((WIDTH, height), |page| {
        let mut chart = ChartBuilder::on(page)
            .margin(12)
            .margin_left(210)
            .x_label_area_size(42)
            .build_cartesian_2d(low..high, 0.0..points.len() as f64)?;
        mesh(&mut chart, &axis(metric)).disable_y_mesh().disable_y_axis().draw()?;
        for (i, (p, v)) in points.iter().enumerate() {
            let colour = COLOURS[i % COLOURS.len()];
            let y = points.len() as f64 - i as f64 - 0.5;
            let (left, at) = chart.backend_coord(&(low, y));
            page.draw_text(&cut(&r.short(*p), 28), &style(12, INK, HPos::Right), (202, at))?;
            let exact = |at| v.quantile(at).and_then(Value::exact);
            if [0.01, 0.25, 0.5, 0.75, 0.99].into_iter().any(|at| exact(at).is_none()) {
                page.draw_text(&unknown(r, *p), &style(12, SOFT, HPos::Left), (left + 8, at))?;
                continue;
            }
            let q = |at| exact(at).unwrap_or_default();
            let line = |a, b| PathElement::new(vec![a, b], colour.stroke_width(2));
            chart.draw_series([
                line((q(0.01), y), (q(0.25), y)),
                line((q(0.75), y), (q(0.99), y)),
            ])?;
            let corners = [(q(0.25), y - 0.3), (q(0.75), y + 0.3)];
            chart.draw_series([Rectangle::new(corners, colour.mix(0.25).filled())])?;
            chart.draw_series([line((q(0.5), y - 0.3), (q(0.5), y + 0.3))])?;
        }
        Ok(())
    }))
}

/// Returns the text that replaces a point's box or bar if its length is not known.
fn unknown(r: &Results<'_>, point: usize) -> String {
    let open = r.not_recovered(point);
    format!("unknown: {open} of {} not recovered", super::verdict::trials(r.trials(point).len()))
}

/// Plots the share of each grid point's trials that met the expectations, with its 95% confidence
/// interval, coloured by the value of the last sweep. Returns `None` if all trials met them.
pub(crate) fn shares(r: &Results<'_>) -> Option<String> {
    let count = r.grid.points.len().min(MOST);
    r.rows.iter().find(|row| !row.ok)?;
    Some(svg((WIDTH, 70 + 22 * count as u32), |page| {
        let mut chart = ChartBuilder::on(page)
            .margin(12)
            .margin_left(210)
            .margin_right(70)
            .x_label_area_size(42)
            .build_cartesian_2d(0.0..100.0, 0.0..count as f64)?;
        let x = "trials that met all expectations and invariants, %";
        mesh(&mut chart, x).disable_y_mesh().disable_y_axis().draw()?;
        for (p, point) in r.grid.points.iter().enumerate().take(count) {
            let colour = COLOURS[point.at.last().map_or(0, |at| at % COLOURS.len())];
            let trials = || r.rows.iter().filter(|row| row.variant == point.label);
            let Interval { low, high } =
                wilson(trials().filter(|row| row.ok).count(), trials().count());
            let (share, y) = (100.0 * r.ok(p), (count - p) as f64 - 0.5);
            chart.draw_series([Rectangle::new(
                [(0.0, y - 0.35), (share, y + 0.35)],
                colour.mix(0.6).filled(),
            )])?;
            chart
                .draw_series([PathElement::new(vec![(100.0 * low, y), (100.0 * high, y)], INK)])?;
            let (right, at) = chart.backend_coord(&(100.0, y));
            page.draw_text(&cut(&r.short(p), 28), &style(12, INK, HPos::Right), (202, at))?;
            page.draw_text(
                &format!("{share:.1}%"),
                &style(12, INK, HPos::Right),
                (right + 56, at),
            )?;
        }
        Ok(())
    }))
}

/// Draws one bar per point with the median lengths of the first failover's phases.
pub fn phases(r: &Results<'_>) -> Option<String> {
    let points = 0..r.grid.points.len();
    let measured = |p, name: &str| r.values(p, &format!("{PHASE}{name}")).len();
    // A phase that most failovers skip, such as a failed attempt, is not part of the median one.
    let is_usual = |p, name: &str| PHASES.iter().all(|n| 2 * measured(p, name) > measured(p, n));
    let mut names = PHASES.to_vec();
    names.retain(|name| !OVERLAPPING.contains(name) && points.clone().any(|p| is_usual(p, name)));
    let median = |p, name: &str| match is_usual(p, name) {
        true => r.median(p, &format!("{PHASE}{name}"))?.exact(),
        false => Some(0.0),
    };
    let bars: Vec<(usize, Option<Vec<f64>>)> = points
        .filter(|&p| names.iter().any(|name| measured(p, name) > 0))
        .map(|p| (p, names.iter().map(|name| median(p, name)).collect()))
        .take(MOST)
        .collect();
    let totals = bars.iter().filter_map(|(_, bar)| Some(bar.as_ref()?.iter().sum::<f64>()));
    let high = totals.reduce(f64::max).filter(|&high| high > 0.0)?;
    let height = 110 + 26 * bars.len() as u32;
    Some(svg((WIDTH, height), |page| {
        let mut x = 12;
        for (k, n) in names.iter().enumerate() {
            page.draw(&Rectangle::new(
                [(x, 12), (x + 12, 24)],
                COLOURS[k % COLOURS.len()].filled(),
            ))?;
            page.draw_text(n, &style(12, INK, HPos::Left), (x + 17, 18))?;
            x += 34 + 7 * n.chars().count() as i32;
        }
        let mut chart = ChartBuilder::on(page)
            .margin(12)
            .margin_top(36)
            .margin_left(210)
            .x_label_area_size(42)
            .build_cartesian_2d(0.0..high * 1.03, 0.0..bars.len() as f64)?;
        let x = "ms since the fault, with the median length of each phase";
        mesh(&mut chart, x).disable_y_mesh().disable_y_axis().draw()?;
        for (i, (p, lengths)) in bars.iter().enumerate() {
            let y = bars.len() as f64 - i as f64 - 0.5;
            let mut from = 0.0;
            for (k, length) in lengths.iter().flatten().enumerate() {
                let colour = COLOURS[k % COLOURS.len()];
                let bar =
                    Rectangle::new([(from, y - 0.35), (from + length, y + 0.35)], colour.filled());
                chart.draw_series([bar])?;
                from += length;
            }
            let (left, at) = chart.backend_coord(&(0.0, y));
            if lengths.is_none() {
                page.draw_text(&unknown(r, *p), &style(12, SOFT, HPos::Left), (left + 8, at))?;
            }
            page.draw_text(&cut(&r.short(*p), 28), &style(12, INK, HPos::Right), (202, at))?;
        }
        Ok(())
    }))
}

/// Draws a heat map of a metric's medians over two sweeps. Returns `None` if the experiment does
/// not have exactly two sweeps, or if no trial has the metric.
pub fn map(r: &Results<'_>, metric: &str) -> Option<String> {
    let (cells, low, high) = median_grid(r, metric)?;
    let [a, b] = &r.grid.identity.sweeps[..] else { return None };
    let down = &a.values;
    let across = &b.values;
    let (left, top, tall) = (150, 64, 30);
    let wide = ((WIDTH as i32 - left - 20) / across.len().max(1) as i32).clamp(30, 110);
    let size = (WIDTH, (top + tall * down.len() as i32 + 16) as u32);
    Some(svg(size, |page| {
        let title = format!("median of {}: {} down, {} across", axis(metric), a.key, b.key);
        page.draw_text(&title, &style(13, INK, HPos::Left), (12, 16))?;
        for (k, v) in across.iter().enumerate() {
            let x = left + wide * k as i32 + wide / 2;
            page.draw_text(&cut(v, 12), &style(12, SOFT, HPos::Center), (x, top - 14))?;
        }
        for (i, v) in down.iter().enumerate() {
            let y = top + tall * i as i32;
            page.draw_text(&cut(v, 20), &style(12, SOFT, HPos::Right), (left - 8, y + tall / 2))?;
            for k in 0..across.len() {
                let x = left + wide * k as i32;
                let Some(value) = cells[i * across.len() + k] else {
                    page.draw_text(
                        if r.not_recovered(i * across.len() + k) > 0 { "unknown" } else { "never" },
                        &style(12, SOFT, HPos::Center),
                        (x + wide / 2, y + tall / 2),
                    )?;
                    continue;
                };
                let share = if high > low { (value.low() - low) / (high - low) } else { 0.0 };
                let shade = |light: f64, dark: f64| (light + (dark - light) * share) as u8;
                let colour = RGBColor(shade(235.0, 8.0), shade(243.0, 64.0), shade(250.0, 129.0));
                page.draw(&Rectangle::new(
                    [(x, y), (x + wide - 2, y + tall - 2)],
                    colour.filled(),
                ))?;
                let ink = if share > 0.5 { WHITE } else { INK };
                page.draw_text(
                    &value.to_string(),
                    &style(12, ink, HPos::Center),
                    (x + wide / 2, y + tall / 2),
                )?;
            }
        }
        Ok(())
    }))
}

/// Phases that are not drawn, because they overlap with others.
const OVERLAPPING: [&str; 3] = ["reconfiguration", "switch", "propagation"];

fn cut(text: &str, most: usize) -> String {
    if text.chars().count() <= most {
        text.into()
    } else {
        text.chars().take(most - 1).chain(['…']).collect()
    }
}
