//! Chooses the chart that suits an experiment.

mod comparison;
mod series;

use super::chart::{Axis, Bar, Bars, Chart, Estimate, Histogram, Line, Lines};
use super::chart::{MAX_BARS, MAX_LINES, MAX_STRIPS, Plot};
use super::conclusion::Exhibit;
use super::conclusion::{Conclusion, Sentence};
use super::format::capitalised;
use super::numeric::NumericSweep;
use super::origin::Origin;
use super::scorecard::{self, Row, Strength};
use super::sheets::usual_phases;
use super::statistic::Measure;
use super::study::Study;
use super::{Scale, blind_spots, course, dots};
use crate::bounds::{Sample, Value};
use crate::metric::Metric;
use comparison::best_plot;
use engine::base::tr;
use engine::trace::phase::Phase;
pub(super) use series::Series;

/// The number of steps to which a cumulative distribution is reduced.
const STEPS: usize = 500;

/// Returns the chart of a report's first sentence, as SVG.
pub fn slide(study: &Study<'_>) -> String {
    signed(study, main_chart(study, Conclusion::of(study).first()))
}

/// Returns a chart as SVG, with what its reader needs in order to judge and to repeat it.
pub(super) fn signed(study: &Study<'_>, mut chart: Chart) -> String {
    if let Some(scope) = blind_spots::scope(study).filter(|it| !chart.title.contains(it)) {
        chart.caption = tr!("{} {scope}", "{}{scope}", chart.caption);
    }
    if let Some(differences) = study.variants.describe() {
        chart.caption = tr!("{differences} {}", "{differences}{}", chart.caption);
    }
    let deployed = study.variants.deployed();
    if !deployed.is_empty() {
        chart.subtitle = tr!("{deployed}: {}", "{deployed}：{}", chart.subtitle);
    }
    chart.svg_with_footer(&Origin::of(study).with_command())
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
        return with_titles(study, &series, title, best_plot(study, &series));
    }
    chart(study, sentence)
}

/// Returns whether the requests over time show best what was asked for.
pub fn is_about_requests(asked: &[Metric]) -> bool {
    asked.first() == Some(&Metric::FailedShare)
}

fn is_visible_in_requests(exhibit: &Exhibit<'_>) -> bool {
    matches!(
        exhibit.row.metric,
        Metric::FailedShare | Metric::FailedRequests | Metric::Downtime | Metric::Gap
    )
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
        with_titles(study, &series, title, best_plot(study, &series))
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
    Axis { title: capitalised(&scorecard::label(study, row)), scale: row.metric.scale() }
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

/// Draws the median length of each phase of the outage. `None` if no trial has one.
pub(super) fn phases(study: &Study<'_>) -> Option<Chart> {
    let mut points = study.points();
    points.truncate(MAX_BARS);
    let mut phases = Vec::new();
    for &point in &points {
        phases.extend(usual_phases(study, point).into_iter().map(|(phase, _)| phase));
    }
    phases.sort();
    phases.dedup();
    let mut bars = Vec::new();
    for point in points {
        let label = study.values_label(point);
        bars.push(match phase_lengths(study, point, &phases) {
            Some(parts) => {
                let total = Estimate::of(Value::Exact(parts.iter().sum()));
                Bar { parts, ..Bar::new(label, Some(total)) }
            }
            None => Bar::new(label, None),
        });
    }
    if bars.iter().all(|bar| bar.estimate.is_none()) {
        return None;
    }
    let title = tr!("Time since the fault", "故障后经过的时间");
    let plot = Plot::Bars(Bars {
        axis: Axis { title, scale: Scale::Time },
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

/// Returns the median length of each phase at a point, or 0 for one that is unusual there. `None`
/// if the point has no phases, or if one of its medians is not known.
fn phase_lengths(study: &Study<'_>, point: usize, phases: &[Phase]) -> Option<Vec<f64>> {
    let usual = usual_phases(study, point);
    if usual.is_empty() {
        return None;
    }
    let length = |phase: &Phase| match usual.iter().find(|(other, _)| other == phase) {
        Some((_, metric)) => study.centre(point, metric)?.exact(),
        None => Some(0.0),
    };
    phases.iter().map(length).collect()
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
