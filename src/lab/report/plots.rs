//! Chooses the chart that suits an experiment.

use std::collections::BTreeMap;

use super::chart::{Axis, Bar, Bars, Chart, Estimate, Grid, Histogram, Line, Lines};
use super::chart::{MAX_BARS, MAX_LINES, MAX_STRIPS, Plot};
use super::conclusion::{Conclusion, Sentence};
use super::format::capitalised;
use super::numeric::NumericSweep;
use super::scorecard::{self, Role, Row, Side, Strength};
use super::sheets::usual_phases;
use super::statistic::Measure;
use super::study::Study;
use super::takeaway::Exhibit;
use super::{Scale, availability, course, dots};
use crate::base::tr;
use crate::lab::binomial::share_interval;
use crate::lab::bounds::{Sample, Value};
use crate::lab::metric::{EndDependence, Metric};

/// A heat map with more rows or columns has no room for its numbers.
const MAX_CELLS: usize = 20;
/// The number of steps to which a cumulative distribution is reduced.
const STEPS: usize = 500;

/// Returns the chart of a report's first sentence, as SVG.
pub(crate) fn slide(study: &Study<'_>) -> String {
    main_chart(study, Conclusion::of(study).first()).svg()
}

pub(super) fn main_chart(study: &Study<'_>, sentence: &Sentence<'_>) -> Chart {
    let title = sentence.text.clone();
    if is_about_requests(&study.asked_metrics)
        && sentence.exhibits.iter().all(is_visible_in_requests)
        && let Some(chart) = requests(study, title.clone())
    {
        return chart;
    }
    if study.is_comparison()
        && let Some(metric) = study.asked_metrics.first()
        && let Some(allowed) = metric.allowed_downtime()
    {
        let series = Series::of_incidents(study, metric, sentence.exhibits[0].row, allowed);
        return with_titles(study, &series, title, comparison(study, &series));
    }
    chart(study, sentence)
}

/// Returns whether the requests over time show best what was asked for.
pub(crate) fn is_about_requests(asked: &[Metric]) -> bool {
    asked.first() == Some(&Metric::FailedShare)
}

fn is_visible_in_requests(exhibit: &Exhibit<'_>) -> bool {
    matches!(exhibit.row.metric, Metric::FailedShare | Metric::Downtime | Metric::Gap)
}

/// Draws the requests over time. `None` if none failed, or their courses are not known.
pub(super) fn requests(study: &Study<'_>, title: String) -> Option<Chart> {
    let courses = study.courses_with_failures()?;
    let trials = courses.iter().map(|(_, courses)| courses.len()).max()?;
    let caption = tr!(
        "Line: median of the first {trials} trials. Band: their lowest and highest value.",
        "折线：前 {trials} 次试验的中位数。色带：它们的最低值到最高值。"
    );
    Some(Chart { title, subtitle: study.subject(), caption, plot: course::plot(&courses, false) })
}

/// Draws what a sentence says: as one dot for each trial if there is room, and otherwise as one
/// figure for each variant.
pub(super) fn chart(study: &Study<'_>, sentence: &Sentence<'_>) -> Chart {
    let title = sentence.text.clone();
    let Exhibit { row, finding } = sentence.exhibits[0];
    let measure = match finding {
        Some(finding) => Measure::of(&finding),
        None if row.metric.is_flag() => Measure::Share,
        None => Measure::Typical,
    };
    let has_values = |exhibit: &Exhibit<'_>| !dots::drawn_row(study, exhibit.row).metric.is_flag();
    let can_show_trials = row.sides.len() <= MAX_STRIPS && sentence.exhibits.iter().all(has_values);
    if can_show_trials && !study.is_comparison() {
        histogram(study, dots::drawn_row(study, row), title)
    } else if can_show_trials && !is_clear_trend(study, sentence) {
        dots::chart(study, sentence)
    } else {
        let series = Series::of_row(study, row, measure);
        with_titles(study, &series, title, comparison(study, &series))
    }
}

/// Returns whether a sentence only says that the typical value changes along one numeric sweep,
/// which a line shows better than dots.
fn is_clear_trend(study: &Study<'_>, sentence: &Sentence<'_>) -> bool {
    let [Exhibit { finding: Some(finding), .. }] = &sentence.exhibits[..] else { return false };
    finding.strength >= Strength::Suspected
        && Measure::of(finding) == Measure::Typical
        && study.keys().len() == 1
        && NumericSweep::of(study, 0).is_some_and(|sweep| sweep.is_spread())
}

fn histogram(study: &Study<'_>, row: &Row, title: String) -> Chart {
    let sample = dots::sample(row.baseline(), row);
    let plot = Plot::Histogram(Histogram { axis: axis(study, row), sample });
    Chart { title, subtitle: study.subject(), caption: String::new(), plot }
}

pub(super) fn axis(study: &Study<'_>, row: &Row) -> Axis {
    let title = if row.metric == Metric::FailedShare && row.role == Role::Harm {
        tr!("Requests that failed or hung", "失败或挂起的请求")
    } else {
        capitalised(&scorecard::label(study, row))
    };
    Axis { title, scale: row.metric.scale() }
}

/// One figure for each of some points of the grid.
pub(super) struct Series {
    axis: Axis,
    /// What the figure is, and what its spread is.
    centre: String,
    spread: Option<String>,
    estimates: BTreeMap<usize, Estimate>,
}

impl Series {
    fn new(axis: Axis, centre: String, spread: Option<String>) -> Series {
        Series { axis, centre, spread, estimates: BTreeMap::new() }
    }

    fn of_row(study: &Study<'_>, row: &Row, measure: Measure) -> Series {
        if matches!(measure, Measure::Typical | Measure::Mean) {
            let centre = tr!("typical trial", "典型的试验");
            let mut series = Series::new(axis(study, row), centre, Some(all_trials()));
            series.estimates.extend(row.measured().filter_map(|it| Some((it.point, typical(it)?))));
            return series;
        }
        let mut title = capitalised(&scorecard::label(study, row));
        if let Measure::ShareFrom(level) = measure {
            title =
                tr!("{title}: at least {}", "{title}：至少 {}", row.metric.scale().exact(level));
        }
        let mut series = Series::new(
            Axis { title, scale: Scale::Share },
            tr!("share of trials", "试验所占的比例"),
            Some(tr!("95% confidence interval", "95% 置信区间")),
        );
        for side in row.measured() {
            let count = measure.count(row, side);
            let interval = share_interval(count, side.trials.len());
            let share = Estimate::of(Value::Exact(count as f64 / side.trials.len() as f64));
            let spread = Some((interval.low, interval.high));
            series.estimates.insert(side.point, Estimate { spread, ..share });
        }
        series
    }

    fn of_incidents(study: &Study<'_>, metric: &Metric, row: &Row, allowed: f64) -> Series {
        let axis = Axis { title: capitalised(&study.label(metric)), scale: Scale::Number };
        let mut series =
            Series::new(axis, tr!("from the mean downtime", "按平均不可用时长计算"), None);
        for side in row.measured() {
            let count = availability::incidents(side, allowed).unwrap_or(0.0);
            if count.is_finite() {
                let not_recovered = side.never_recovered();
                let estimate = Estimate { not_recovered, ..Estimate::of(Value::Exact(count)) };
                series.estimates.insert(side.point, estimate);
            }
        }
        series
    }

    /// Returns the median of a metric at each point, or its mean if it is a count.
    pub fn of_centres(study: &Study<'_>, metric: &Metric) -> Series {
        let centre = match metric.dependence() {
            EndDependence::Count | EndDependence::Flag => tr!("mean", "平均值"),
            EndDependence::Time | EndDependence::Total => tr!("median", "中位数"),
        };
        let axis = Axis { title: capitalised(&study.label(metric)), scale: metric.scale() };
        let mut series = Series::new(axis, centre, Some(all_trials()));
        for point in study.points() {
            let sample = study.sample(point, metric);
            let estimate = Estimate::median(&sample, sample.len() - sample.exact().len());
            if let Some((estimate, value)) = estimate.zip(study.centre(point, metric)) {
                series.estimates.insert(point, Estimate { value, ..estimate });
            }
        }
        series
    }

    fn at(&self, point: usize) -> Option<Estimate> {
        self.estimates.get(&point).copied()
    }
}

fn all_trials() -> String {
    tr!("lowest to highest trial", "最低到最高的试验")
}

fn typical(side: &Side) -> Option<Estimate> {
    let estimate = Estimate::median(&side.sample(), side.never_recovered())?;
    Some(Estimate { value: side.typical().unwrap_or(estimate.value), ..estimate })
}

pub(super) fn with_titles(study: &Study<'_>, series: &Series, title: String, plot: Plot) -> Chart {
    let centre = &series.centre;
    let mut caption = match (&plot, &series.spread) {
        (Plot::Lines(_), Some(spread)) => {
            tr!("Line: {centre}. Band: {spread}.", "折线：{centre}。色带：{spread}。")
        }
        (Plot::Bars(_), Some(spread)) => {
            tr!("Bars: {centre}. Whiskers: {spread}.", "条形：{centre}。横线：{spread}。")
        }
        _ => tr!("Figures: {centre}.", "数字：{centre}。"),
    };
    let variants = series.estimates.len();
    match &plot {
        Plot::Bars(bars) if bars.bars.len() < variants => {
            caption = tr!(
                "{caption} Only the first {MAX_BARS} of {variants} variants.",
                "{caption}只画出 {variants} 种取值中的前 {MAX_BARS} 种。"
            );
        }
        Plot::Grid(_) if series.estimates.values().any(|it| it.not_recovered > 0) => {
            caption = tr!(
                "{caption} Orange corners: some trials did not recover.",
                "{caption}橙色角标：有试验未恢复。"
            );
        }
        _ => {}
    }
    Chart { title, subtitle: study.subject(), caption, plot }
}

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

fn comparison(study: &Study<'_>, series: &Series) -> Plot {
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
    let count = colours * study.values(layout.sweep).len();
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
    let rank = |sweep: usize| (NumericSweep::of(study, sweep).is_some(), study.values(sweep).len());
    let (sweep, other) = if rank(1) > rank(0) { (1, 0) } else { (0, 1) };
    let names = study.values(other).into_iter();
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
    for (index, label) in study.values(layout.sweep).into_iter().enumerate() {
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
pub(super) fn bars(study: &Study<'_>, series: &Series) -> Plot {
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
pub(super) fn grid(study: &Study<'_>, series: &Series) -> Option<Plot> {
    let [rows_title, columns_title] = study.keys().try_into().ok()?;
    let rows = study.values(0);
    let columns = study.values(1);
    if rows.len().max(columns.len()) > MAX_CELLS {
        return None;
    }
    let cells = (0..rows.len() * columns.len()).map(|p| series.at(p)).collect();
    Some(Plot::Grid(Grid {
        scale: series.axis.scale,
        rows_title,
        rows,
        columns_title,
        columns,
        cells,
    }))
}

/// Draws the median length of each phase of the outage. `None` if no trial has one.
pub(super) fn phases(study: &Study<'_>) -> Option<Chart> {
    let mut points = study.points();
    points.truncate(MAX_BARS);
    let usual = Vec::from_iter(points.iter().map(|&point| usual_phases(study, point)));
    let mut phases: Vec<_> = usual.iter().flatten().map(|(phase, _)| *phase).collect();
    phases.sort();
    phases.dedup();
    let mut bars = Vec::new();
    for (point, usual) in points.into_iter().zip(&usual) {
        let label = study.values_label(point);
        let length = |phase| match usual.iter().find(|(other, _)| other == phase) {
            Some((_, metric)) => study.centre(point, metric)?.exact(),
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
        labels_title: study.keys().join(" / "),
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
pub(super) fn cumulative(study: &Study<'_>, metric: &Metric) -> Option<Chart> {
    let mut lines = Vec::new();
    for point in study.points() {
        let points = cumulative_steps(&study.sample(point, metric));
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
        x: Axis { title: capitalised(&label), scale: metric.scale() },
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

/// Returns the corners of a sample's cumulative distribution.
fn cumulative_steps(sample: &Sample) -> Vec<(f64, Estimate)> {
    let values = sample.exact();
    let mut points = Vec::new();
    let mut count = 0;
    for step in values.chunks(values.len().div_ceil(STEPS).max(1)) {
        let x = step[step.len() - 1];
        let share = |count: usize| Estimate::of(Value::Exact(count as f64 / sample.len() as f64));
        points.extend([(x, share(count)), (x, share(count + step.len()))]);
        count += step.len();
    }
    points
}
