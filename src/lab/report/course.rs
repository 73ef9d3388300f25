//! Requests over time, with the faults marked: for one run, or as a band over trials.

use super::Scale;
use super::chart::{Axis, Estimate, Line, Mark, Panel, Plot, Timeline};
use super::spark::{Glyphs, sparkline};
use crate::base::{Dur, tr};
use crate::check::Onlooker;
use crate::lab::bounds::{Sample, Value};
use crate::lab::{experiment::Experiment, parallel::par_filter_map};
use crate::player::{panels::Ink, stage::axis::past_marks};
use crate::report::{Report, fine_percent, wrap::padded, wrap::width};
use crate::world::{World, readings::Period};

/// A band is made of the first trials, at most this many.
pub(crate) const MAX_TRIALS: u64 = 20;
/// Each variant needs a panel of its own.
pub(crate) const MAX_VARIANTS: usize = 3;
/// The greatest numbers of points in a picture and in a terminal.
const POINTS: u64 = 150;
const COLUMNS: u64 = 56;

/// The requests of one run over time.
#[derive(Clone, Debug)]
pub(crate) struct Course {
    period: Dur,
    /// Only whole ones.
    periods: Vec<Period>,
    marks: Vec<Mark>,
}

impl Course {
    /// Returns `None` without an application.
    pub fn of(w: &World) -> Option<Course> {
        let readings = w.readings()?;
        let mut periods = readings.periods;
        periods.truncate((w.now().since(w.formed_at?).0 / readings.period.0) as usize);
        let mut marks = Vec::new();
        for mark in past_marks(w) {
            let is_fault = mark.label.ink == Ink::Bad;
            marks.push(Mark { at: mark.at as f64 / 1000.0, label: mark.label.text, is_fault });
        }
        (!periods.is_empty()).then_some(Course { period: readings.period, periods, marks })
    }

    fn length(&self) -> Dur {
        self.period * self.periods.len() as u64
    }

    /// `step` must be a multiple of the period.
    fn steps(&self, step: Dur) -> Vec<Period> {
        self.periods.chunks_exact((step.0 / self.period.0) as usize).map(Period::joined).collect()
    }

    pub fn has_failures(&self) -> bool {
        self.periods.iter().any(|period| period.failed > 0)
    }
}

/// Returns the courses of each point's first trials, which have taken these `lengths`. A trial ends
/// as soon as it has recovered, so they are repeated up to a common end that leaves some calm.
pub(crate) fn repeat(
    experiment: &Experiment,
    lengths: &[Vec<Dur>],
    onlooker: impl Fn() -> Onlooker + Sync,
) -> Vec<Vec<Course>> {
    let mut end = Dur::ZERO;
    for lengths in lengths {
        let mut sorted = lengths.clone();
        sorted.sort();
        end = end.max(sorted.get(sorted.len() / 2).copied().unwrap_or_default());
    }
    if experiment.waits_for_recovery() {
        end = Dur::secs((end.as_ms() * 5 / 4).div_ceil(1000));
    }
    let courses = |(point, lengths): (usize, &Vec<Dur>)| {
        par_filter_map(lengths.len(), |trial| {
            Course::of(&experiment.world_at(point, trial as u64, end, onlooker())?)
        })
    };
    lengths.iter().enumerate().map(courses).collect()
}

/// The courses of one variant on a common grid.
struct Band<'a> {
    courses: &'a [Course],
    step: Dur,
    steps: Vec<Vec<Period>>,
}

/// Returns a short step that gives each course at most `points` points, if possible with no rest.
fn common_step<'a>(courses: impl Iterator<Item = &'a Course> + Clone, points: u64) -> Dur {
    let period = courses.clone().map(|course| course.period).max().unwrap_or(Dur(1));
    let count = courses.map(Course::length).max().unwrap_or_default().0 / period.0;
    let least = count.div_ceil(points).max(1);
    period * (least..=least * 3 / 2).find(|&size| count.is_multiple_of(size)).unwrap_or(least)
}

impl Band<'_> {
    fn new(courses: &[Course], step: Dur) -> Band<'_> {
        Band { courses, step, steps: courses.iter().map(|course| course.steps(step)).collect() }
    }

    /// Returns a figure at each step that at least half of the trials reach.
    fn estimates(&self, figure: impl Fn(&Period) -> f64) -> Vec<Estimate> {
        let mut estimates = Vec::new();
        for index in 0.. {
            let periods = self.steps.iter().filter_map(|steps| steps.get(index));
            let sample: Sample = periods.map(|period| Value::Exact(figure(period))).collect();
            match Estimate::median(&sample, 0) {
                Some(estimate) if 2 * sample.len() >= self.steps.len() => estimates.push(estimate),
                _ => break,
            }
        }
        estimates
    }

    fn rates(&self, count: fn(&Period) -> u64) -> Vec<Estimate> {
        self.estimates(|period| count(period) as f64 * 1e6 / self.step.0 as f64)
    }

    fn line(&self, name: String, estimates: Vec<Estimate>) -> Line {
        let ms = self.step.0 as f64 / 1000.0;
        let middles = (0..).map(|index: u32| (f64::from(index) + 0.5) * ms);
        Line { name, points: middles.zip(estimates).collect() }
    }

    /// Returns the marks that all trials have at about the same time.
    fn marks(&self) -> Vec<Mark> {
        let Some(first) = self.courses.first() else { return Vec::new() };
        let tolerance = first.length().0 as f64 / 1000.0 / 10.0;
        let mut marks = Vec::new();
        for (index, mark) in first.marks.iter().enumerate() {
            let all = Vec::from_iter(self.courses.iter().filter_map(|it| it.marks.get(index)));
            let times: Sample = all.iter().map(|other| Value::Exact(other.at)).collect();
            let Some(Estimate { value, spread: Some((early, late)), .. }) =
                Estimate::median(&times, 0)
            else {
                continue;
            };
            let mut label = mark.label.as_str();
            if all.iter().any(|other| other.label != label) {
                label = label.split(' ').next().unwrap_or_default();
            }
            let is_common = all.iter().all(|other| other.label.starts_with(label));
            if is_common && all.len() == self.courses.len() && late - early <= tolerance {
                marks.push(Mark { at: value.low(), label: label.into(), is_fault: mark.is_fault });
            }
        }
        marks
    }
}

fn succeeded_title() -> String {
    tr!("succeeded", "成功")
}

fn failed_title() -> String {
    tr!("failed", "失败")
}

/// Returns a panel for each variant, and with `shows_lag` one more with the lag of the first.
pub(crate) fn plot(variants: &[(String, &[Course])], shows_lag: bool) -> Plot {
    let step = common_step(variants.iter().flat_map(|(_, courses)| *courses), POINTS);
    let mut panels = Vec::new();
    for (name, courses) in variants {
        let band = Band::new(courses, step);
        let title = if name.is_empty() {
            tr!("Requests per second", "每秒请求数")
        } else {
            tr!("Requests per second with {name}", "每秒请求数：{name}")
        };
        let lines = vec![
            band.line(succeeded_title(), band.rates(|period| period.succeeded)),
            band.line(failed_title(), band.rates(|period| period.failed)),
        ];
        let axis = Axis { title, scale: Scale::Number };
        panels.push(Panel { axis, first_colour: 0, lines, marks: band.marks() });
        if shows_lag {
            let lag =
                band.line(String::new(), band.estimates(|period| period.lag.0 as f64 / 1000.0));
            let axis = Axis { title: tr!("Replication lag", "复制延迟"), scale: Scale::Time };
            panels.push(Panel { axis, first_colour: 2, lines: vec![lag], marks: Vec::new() });
        }
    }
    Plot::Timeline(Timeline { panels })
}

/// Adds the same picture to a report, with one character for each step.
pub(crate) fn add_to(report: &mut Report, courses: &[Course]) {
    let band = Band::new(courses, common_step(courses.iter(), COLUMNS));
    let failed = band.rates(|period| period.failed);

    let total =
        Period::joined(&Vec::from_iter(courses.iter().map(|it| Period::joined(&it.periods))));
    let share = fine_percent(total.failed, total.succeeded + total.failed);
    let mut rows = vec![
        SparkRow::with_peak(succeeded_title(), medians(&band.rates(|period| period.succeeded))),
        SparkRow { title: failed_title(), rates: medians(&failed), figure: share },
    ];
    if courses.len() > 1 {
        let worst = failed.iter().filter_map(|it| Some(it.spread?.1)).collect();
        rows.push(SparkRow::with_peak(tr!("failed, worst", "失败（最差）"), worst));
    }
    let indent = rows.iter().map(|row| width(&row.title) + 2).max().unwrap_or(0);
    let top = rows.iter().map(|row| peak(&row.rates)).fold(0.0, f64::max);
    for SparkRow { title, rates, figure } in &rows {
        // The highest rate of all rows sets the scale, and is not drawn.
        let heights = rates.iter().chain([&top]).map(|rate| (rate * 1000.0).ceil() as usize);
        let mut blocks = sparkline(&Vec::from_iter(heights), Glyphs::Unicode);
        blocks.pop();
        report.verbatim(format!("{}{blocks} {figure}", padded(title, indent)));
    }
    let end = (band.step * failed.len() as u64).readable();
    let marks = marks_row(&band.marks(), band.step, failed.len());
    report.verbatim(format!("{:>1$} {marks} {end}", "0 s", indent - 1));
}

/// A line of the picture in a report.
struct SparkRow {
    title: String,
    rates: Vec<f64>,
    /// The number at the end of the line.
    figure: String,
}

impl SparkRow {
    fn with_peak(title: String, rates: Vec<f64>) -> SparkRow {
        let most = Scale::Number.exact(peak(&rates).round());
        SparkRow { title, rates, figure: format!("{most}/s") }
    }
}

fn medians(estimates: &[Estimate]) -> Vec<f64> {
    estimates.iter().map(|estimate| estimate.value.low()).collect()
}

fn peak(rates: &[f64]) -> f64 {
    rates.iter().copied().fold(0.0, f64::max)
}

/// Draws an axis with a `^` for each mark, and the labels that have room.
fn marks_row(marks: &[Mark], step: Dur, columns: usize) -> String {
    let column_of = |mark: &Mark| (mark.at * 1000.0) as usize / step.0 as usize;
    let mut marks = Vec::from_iter(marks.iter().filter(|mark| column_of(mark) < columns));
    marks.dedup_by_key(|mark| column_of(mark));
    let mut row = String::new();
    for (index, mark) in marks.iter().enumerate() {
        row += &"-".repeat(column_of(mark) - width(&row));
        row.push('^');
        let next = marks.get(index + 1).map_or(columns, |next| column_of(next));
        if width(&row) + width(&mark.label) < next {
            row += &mark.label;
        }
    }
    let rest = "-".repeat(columns - width(&row));
    row + &rest
}
