//! Lays out a series as lines, bars or a heat map, depending on the sweeps.

use super::Series;
use crate::report::chart::{Bar, Bars, Estimate, Grid, Line, Lines};
use crate::report::chart::{MAX_BARS, MAX_LINES, Plot};
use crate::report::{numeric::NumericSweep, study::Study};

/// A heat map with more rows or columns has no room for its numbers.
const MAX_CELLS: usize = 20;

/// The values of one sweep, in one colour for each value of another sweep.
struct SweepLayout {
    sweep: usize,
    legend_title: String,
    colours: Vec<ColourGroup>,
}

struct ColourGroup {
    name: String,
    /// One for each value of the sweep.
    estimates: Vec<Option<Estimate>>,
}

/// Returns the most readable plot for the number and the kinds of the sweeps.
pub(super) fn best_plot(study: &Study<'_>, series: &Series) -> Plot {
    let layout = match study.keys().len() {
        1 => {
            let estimates = (0..study.results.grid.points.len()).map(|it| series.at(it)).collect();
            let colours = vec![ColourGroup { name: String::new(), estimates }];
            SweepLayout { sweep: 0, legend_title: String::new(), colours }
        }
        2 if study.faults.is_empty() => by_other_sweep(study, series),
        _ => return bars(study, series),
    };
    let colours = layout.colours.len();
    let count = colours * study.sweep_values[layout.sweep].len();
    let numeric =
        NumericSweep::of(study, layout.sweep).filter(|sweep| sweep.is_spread() || count > MAX_BARS);
    match numeric {
        Some(numeric) if colours <= MAX_LINES => lines(series, layout, numeric),
        _ if colours > 1 && colours <= MAX_LINES && count <= MAX_BARS => {
            grouped_bars(study, series, layout)
        }
        _ => grid(study, series).unwrap_or_else(|| bars(study, series)),
    }
}

fn by_other_sweep(study: &Study<'_>, series: &Series) -> SweepLayout {
    // A numeric sweep, or else the longer one, goes along the axis.
    let rank =
        |sweep: usize| (NumericSweep::of(study, sweep).is_some(), study.sweep_values[sweep].len());
    let (sweep, other) = if rank(1) > rank(0) { (1, 0) } else { (0, 1) };
    let names = study.sweep_values[other].clone().into_iter();
    let mut colours = Vec::from_iter(names.map(|name| ColourGroup { name, estimates: Vec::new() }));
    for (index, point) in study.results.grid.points.iter().enumerate() {
        colours[point.at[other]].estimates.push(series.at(index));
    }
    SweepLayout { sweep, legend_title: study.keys().swap_remove(other), colours }
}

fn lines(series: &Series, layout: SweepLayout, numeric: NumericSweep) -> Plot {
    let line = |ColourGroup { name, estimates }| {
        let points = numeric.values.iter().filter_map(|it| Some((it.number, estimates[it.index]?)));
        Line { name, points: points.collect() }
    };
    Plot::Lines(Lines {
        lines: layout.colours.into_iter().map(line).collect(),
        x: numeric.axis,
        y: series.axis.clone(),
        legend_title: layout.legend_title,
        guides: Vec::new(),
    })
}

fn grouped_bars(study: &Study<'_>, series: &Series, layout: SweepLayout) -> Plot {
    let mut bars = Vec::new();
    for (index, label) in study.sweep_values[layout.sweep].clone().into_iter().enumerate() {
        for (colour, ColourGroup { estimates, .. }) in layout.colours.iter().enumerate() {
            bars.push(Bar { series: colour, ..Bar::new(label.clone(), estimates[index]) });
        }
    }
    Plot::Bars(Bars {
        axis: series.axis.clone(),
        labels_title: study.keys().swap_remove(layout.sweep),
        legend_title: layout.legend_title,
        legend: layout.colours.into_iter().map(|colour| colour.name).collect(),
        bars,
    })
}

/// Draws one bar for each point.
pub(crate) fn bars(study: &Study<'_>, series: &Series) -> Plot {
    let bar = |(&point, &estimate)| Bar::new(study.values_label(point), Some(estimate));
    Plot::Bars(Bars {
        axis: series.axis.clone(),
        labels_title: study.keys().join(" / "),
        legend_title: String::new(),
        legend: Vec::new(),
        bars: series.estimates.iter().take(MAX_BARS).map(bar).collect(),
    })
}

/// Draws a heat map. `None` unless there are two sweeps that fit.
pub(crate) fn grid(study: &Study<'_>, series: &Series) -> Option<Plot> {
    let [rows_title, columns_title] = study.keys().try_into().ok()?;
    let rows = study.sweep_values[0].clone();
    let columns = study.sweep_values[1].clone();
    if rows.len().max(columns.len()) > MAX_CELLS {
        return None;
    }
    let cells = (0..rows.len() * columns.len()).map(|point| series.at(point)).collect();
    Some(Plot::Grid(Grid {
        scale: series.axis.scale,
        rows_title,
        rows,
        columns_title,
        columns,
        cells,
    }))
}
