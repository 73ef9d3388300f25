//! Chooses the chart that suits an experiment.

use super::Scale;
use super::chart::{Axis, Bar, Bars, Chart, Estimate, Grid, Histogram, Line, Lines};
use super::chart::{MAX_BARS, MAX_LINES, Plot};
use super::conclusion::{Conclusion, MetricFinding};
use super::course;
use super::format::capitalised;
use super::sheets::usual_phases;
use super::study::{Numeric, Study, scale};
use super::topics::describe_tail;
use crate::base::tr;
use crate::check::recovery::RunLength;
use crate::lab::bounds::Value;
use crate::lab::metric::{self, DOWNTIME, EndDependence, GAP, GAP_OF, LOST, LOST_OF, OUTAGE};
use crate::lab::metric::{FAILED_SHARE, FULL_SYNCS, LAG, TIME_TO_SYNC};
use crate::lab::stats::wilson;
use crate::report::wrap::width;

/// Values of a numeric sweep that are closer than this share of its range are shown as bars.
const CLOSEST: f64 = 0.05;
/// A heat map with more rows or columns has no room for its numbers.
const MAX_CELLS: usize = 20;
/// The number of steps to which a cumulative distribution is reduced.
const STEPS: usize = 500;

/// Returns the chart of an experiment's main finding, as SVG.
pub(crate) fn slide(study: &Study<'_>) -> String {
    let main = Conclusion::of(study).main;
    main_chart(study, &main).svg()
}

pub(super) fn main_chart(study: &Study<'_>, main: &MetricFinding) -> Chart {
    let title = main.sentence.clone();
    if describe_tail(study, &main.metric).is_some()
        && let Some(chart) = cumulative(study, &main.metric)
    {
        return Chart { title, ..chart };
    }
    if is_about_requests(study, main)
        && let Some(chart) = requests(study, title.clone())
    {
        return chart;
    }
    // A count of one or none makes a poor picture of what a full synchronisation costs.
    if main.metric == FULL_SYNCS && study.asked_metrics.is_empty() {
        return chart(study, if study.has_metric(LAG) { LAG } else { TIME_TO_SYNC }, title);
    }
    chart(study, &main.metric, title)
}

/// Returns whether the requests over time show a finding best.
pub(super) fn is_about_requests(study: &Study<'_>, main: &MetricFinding) -> bool {
    main.metric == FAILED_SHARE || main.metric == DOWNTIME && study.asked_metrics.is_empty()
}

/// Draws the requests over time. `None` if none failed, or their courses are not known.
pub(super) fn requests(study: &Study<'_>, title: String) -> Option<Chart> {
    let plot = course::plot(&study.courses_with_failures()?, false);
    Some(with_titles(study, FAILED_SHARE, title, plot))
}

pub(super) fn chart(study: &Study<'_>, metric: &str, title: String) -> Chart {
    let plot = if study.is_comparison() {
        comparison(study, metric)
    } else if EndDependence::of(metric) == EndDependence::Flag {
        bars(study, metric)
    } else {
        let axis = Axis { title: capitalised(&study.label(metric)), scale: scale(metric) };
        Plot::Histogram(Histogram { axis, sample: study.sample(0, metric) })
    };
    with_titles(study, metric, title, plot)
}

pub(super) fn with_titles(study: &Study<'_>, metric: &str, title: String, plot: Plot) -> Chart {
    let plot = plot.with_room_for_no_recovery();
    Chart { title, subtitle: study.subject(), caption: caption(study, metric, &plot), plot }
}

fn caption(study: &Study<'_>, metric: &str, plot: &Plot) -> String {
    let is_flag = EndDependence::of(metric) == EndDependence::Flag;
    let centre = match EndDependence::of(metric) {
        EndDependence::Flag => tr!("share of trials", "试验所占的比例"),
        EndDependence::Count => tr!("mean", "平均值"),
        EndDependence::Time | EndDependence::Total => tr!("median", "中位数"),
    };
    let mut spread = tr!("5th to 95th percentile", "第 5 到第 95 百分位");
    if is_flag {
        spread = tr!("95% confidence interval", "95% 置信区间");
    }
    let variants = study.points().len();
    match plot {
        Plot::Histogram(_) | Plot::HeatMap(_) | Plot::Distributions(_) => String::new(),
        Plot::Lines(_) | Plot::Timeline(_) => {
            tr!("Line: {centre}. Band: {spread}.", "折线：{centre}。色带：{spread}。")
        }
        Plot::Bars(bars) if bars.bars.len() < variants => tr!(
            "Bars: {centre}. Whiskers: {spread}. Only the first {MAX_BARS} of {variants} variants.",
            "条形：{centre}。横线：{spread}。只画出 {variants} 种取值中的前 {MAX_BARS} 种。"
        ),
        Plot::Bars(_) => {
            tr!("Bars: {centre}. Whiskers: {spread}.", "条形：{centre}。横线：{spread}。")
        }
        Plot::Grid(_) if study.points().iter().any(|&point| study.not_recovered(point) > 0) => tr!(
            "Cells: {centre}. Orange corners: some trials did not recover.",
            "格内数字：{centre}。橙色角标：有试验未恢复。"
        ),
        Plot::Grid(_) => tr!("Cells: {centre}.", "格内数字：{centre}。"),
    }
}

fn axis(study: &Study<'_>, metric: &str) -> Axis {
    let label = study.label(metric);
    let title = match EndDependence::of(metric) {
        EndDependence::Count => tr!("{label} per trial", "{label}（每次试验）"),
        _ => label,
    };
    Axis { title: capitalised(&title), scale: scale(metric) }
}

fn estimate(study: &Study<'_>, point: usize, metric: &str) -> Option<Estimate> {
    let value = study.typical(point, metric)?;
    let sample = study.sample(point, metric);
    if EndDependence::of(metric) == EndDependence::Flag {
        let interval = wilson(study.count(point, metric), sample.len());
        return Some(Estimate {
            spread: Some((interval.low, interval.high)),
            ..Estimate::of(value)
        });
    }
    let mut not_recovered = study.not_recovered(point);
    if metric::has_own_bound(metric) {
        not_recovered = sample.len() - sample.exact().len();
    }
    let never_recovers = [OUTAGE, DOWNTIME].contains(&metric)
        && study.stays_down(point)
        && study.run_length(point) == RunLength::UntilRecovered;
    Some(Estimate { value, never_recovers, ..Estimate::median(&sample, not_recovered)? })
}

/// The values of one sweep, in one colour for each client or for each value of another sweep.
struct SweepLayout {
    sweep: usize,
    legend_title: String,
    /// The name of each colour, with an estimate for each value of the sweep.
    series: Vec<(String, Vec<Option<Estimate>>)>,
}

fn comparison(study: &Study<'_>, metric: &str) -> Plot {
    let layout = match study.keys().len() {
        1 => by_client(study, metric),
        2 => by_other_sweep(study, metric),
        _ => return bars(study, metric),
    };
    let colours = layout.series.len();
    let count = colours * study.values(layout.sweep).len();
    let numeric = study.numeric(layout.sweep).filter(|sweep| is_spread(sweep) || count > MAX_BARS);
    match numeric {
        Some(numeric) if colours <= MAX_LINES => lines(study, metric, layout, numeric),
        _ if colours > 1 && colours <= MAX_LINES && count <= MAX_BARS => {
            grouped_bars(study, metric, layout)
        }
        _ => grid(study, metric).unwrap_or_else(|| bars(study, metric)),
    }
}

fn is_spread(sweep: &Numeric) -> bool {
    let gaps = || sweep.values.windows(2).map(|pair| pair[1].1 - pair[0].1);
    gaps().fold(f64::INFINITY, f64::min) >= CLOSEST * gaps().sum::<f64>()
}

fn by_client(study: &Study<'_>, metric: &str) -> SweepLayout {
    let points = 0..study.results.grid.points.len();
    let estimates = |metric: &str| points.clone().map(|p| estimate(study, p, metric)).collect();
    let clients = study.clients();
    let prefix = [(LOST, LOST_OF), (GAP, GAP_OF)].into_iter().find(|(total, _)| *total == metric);
    let fits = (2..=MAX_LINES).contains(&clients.len()) && clients.len() * points.len() <= MAX_BARS;
    let series = match prefix {
        Some((_, prefix)) if fits => {
            let of = |client: &&str| (client.to_string(), estimates(&format!("{prefix}{client}")));
            clients.iter().map(of).collect()
        }
        _ => vec![(String::new(), estimates(metric))],
    };
    SweepLayout { sweep: 0, legend_title: tr!("client", "客户端"), series }
}

fn by_other_sweep(study: &Study<'_>, metric: &str) -> SweepLayout {
    let rank = |sweep: usize| (study.numeric(sweep).is_some(), study.values(sweep).len());
    let sweep = usize::from(rank(1) > rank(0));
    let other = 1 - sweep;
    let mut series: Vec<_> =
        study.values(other).into_iter().map(|name| (name, Vec::new())).collect();
    for (index, point) in study.results.grid.points.iter().enumerate() {
        series[point.at[other]].1.push(estimate(study, index, metric));
    }
    SweepLayout { sweep, legend_title: study.keys().swap_remove(other), series }
}

fn lines(study: &Study<'_>, metric: &str, layout: SweepLayout, numeric: Numeric) -> Plot {
    let line = |(name, estimates): (String, Vec<Option<Estimate>>)| {
        let points = numeric.values.iter().filter_map(|&(index, x)| Some((x, estimates[index]?)));
        Line { name, points: points.collect() }
    };
    Plot::Lines(Lines {
        lines: layout.series.into_iter().map(line).collect(),
        x: Axis { title: numeric.title, scale: numeric.scale },
        y: axis(study, metric),
        legend_title: layout.legend_title,
        guides: Vec::new(),
    })
}

fn grouped_bars(study: &Study<'_>, metric: &str, layout: SweepLayout) -> Plot {
    let mut bars = Vec::new();
    for (index, label) in study.values(layout.sweep).into_iter().enumerate() {
        for (series, (_, estimates)) in layout.series.iter().enumerate() {
            bars.push(Bar { series, ..Bar::new(label.clone(), estimates[index]) });
        }
    }
    Plot::Bars(Bars {
        axis: axis(study, metric),
        labels_title: study.keys().swap_remove(layout.sweep),
        legend_title: layout.legend_title,
        legend: layout.series.into_iter().map(|(name, _)| name).collect(),
        bars,
    })
}

/// Returns the points that fit into a bar chart with their labels, and the title of these.
fn labelled_points(study: &Study<'_>) -> (Vec<(usize, String)>, String) {
    let mut points = study.points();
    points.truncate(MAX_BARS);
    if points.iter().all(|&point| width(&study.name(point)) <= 24) {
        return (
            points.into_iter().map(|point| (point, study.name(point))).collect(),
            String::new(),
        );
    }
    let labels = points.into_iter().map(|point| (point, study.values_label(point))).collect();
    (labels, study.keys().join(" / "))
}

/// Draws one bar for each variant.
pub(super) fn bars(study: &Study<'_>, metric: &str) -> Plot {
    let (points, labels_title) = labelled_points(study);
    let bar = |(point, label)| Bar::new(label, estimate(study, point, metric));
    Plot::Bars(Bars {
        axis: axis(study, metric),
        labels_title,
        legend_title: String::new(),
        legend: Vec::new(),
        bars: points.into_iter().map(bar).collect(),
    })
}

/// Draws a heat map. `None` unless there are two sweeps that fit.
pub(super) fn grid(study: &Study<'_>, metric: &str) -> Option<Plot> {
    let [rows_title, columns_title] = study.keys().try_into().ok()?;
    let rows = study.values(0);
    let columns = study.values(1);
    if rows.len().max(columns.len()) > MAX_CELLS {
        return None;
    }
    let cells = (0..rows.len() * columns.len()).map(|p| estimate(study, p, metric)).collect();
    Some(Plot::Grid(Grid { scale: scale(metric), rows_title, rows, columns_title, columns, cells }))
}

/// Draws the median length of each phase of the outage. `None` if no trial has one.
pub(super) fn phases(study: &Study<'_>) -> Option<Chart> {
    let (points, labels_title) = labelled_points(study);
    let usual: Vec<_> = points.iter().map(|(point, _)| usual_phases(study, *point)).collect();
    let mut phases: Vec<_> = usual.iter().flatten().map(|(phase, _)| *phase).collect();
    phases.sort();
    phases.dedup();
    let mut bars = Vec::new();
    for ((point, label), usual) in points.into_iter().zip(&usual) {
        let length = |phase| match usual.iter().find(|(other, _)| other == phase) {
            Some((_, metric)) => study.typical(point, metric)?.exact(),
            None => Some(0.0),
        };
        let parts: Option<Vec<f64>> = phases.iter().map(length).collect();
        bars.push(match parts {
            Some(parts) if !usual.is_empty() => {
                let total = Estimate::of(Value::Exact(parts.iter().sum()));
                Bar { parts, ..Bar::new(label, Some(total)) }
            }
            _ => Bar::new(label, None),
        });
    }
    if bars.iter().all(|bar| bar.estimate.is_none()) {
        return None;
    }
    let plot = Plot::Bars(Bars {
        axis: Axis {
            title: tr!("Time since the fault", "故障后经过的时间"), scale: Scale::Time
        },
        labels_title,
        legend_title: String::new(),
        legend: phases.iter().map(|phase| phase.name().to_string()).collect(),
        bars,
    });
    Some(Chart {
        title: tr!("Phases of the outage", "不可用时间的各个阶段"),
        subtitle: study.subject(),
        caption: tr!(
            "Each part is the median of its phase, so their sum can differ from the median outage.",
            "每一段是该阶段的中位数，所以总和不一定等于不可用时间的中位数。"
        ),
        plot,
    })
}

/// Draws the cumulative distribution of a metric in each variant. `None` if no variant has it, or
/// too many do.
pub(super) fn cumulative(study: &Study<'_>, metric: &str) -> Option<Chart> {
    let mut lines = Vec::new();
    for point in study.points() {
        let sample = study.sample(point, metric);
        let values = sample.exact();
        let mut points = Vec::new();
        let mut count = 0;
        for step in values.chunks(values.len().div_ceil(STEPS).max(1)) {
            let x = step[step.len() - 1];
            let share =
                |count: usize| Estimate::of(Value::Exact(count as f64 / sample.len() as f64));
            points.extend([(x, share(count)), (x, share(count + step.len()))]);
            count += step.len();
        }
        if !points.is_empty() {
            lines.push(Line { name: study.values_label(point), points });
        }
    }
    if !(1..=MAX_LINES).contains(&lines.len()) {
        return None;
    }
    let label = study.label(metric);
    let title = tr!("Distribution of the {label}", "{label}的分布");
    let share = tr!("Trials with at most this value", "不超过该值的试验");
    let plot = Plot::Lines(Lines {
        x: Axis { title: capitalised(&label), scale: scale(metric) },
        y: Axis { title: share, scale: Scale::Share },
        legend_title: study.keys().join(" / "),
        lines,
        guides: Vec::new(),
    });
    let mut caption = String::new();
    if study.points().into_iter().any(|point| !study.sample(point, metric).is_exact()) {
        caption = tr!(
            "A line ends below 100% if some trials only gave a lower bound.",
            "如果有试验只给出下界，曲线就到不了 100%。"
        );
    }
    Some(Chart { title, subtitle: study.subject(), caption, plot })
}
