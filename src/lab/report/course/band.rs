//! Several courses on a common grid, with the median and the extremes of each step.

use super::Course;
use crate::bounds::{Sample, Value};
use crate::report::chart::{Estimate, Line, Mark};
use engine::base::Dur;
use engine::world::readings::Period;

/// The courses of one variant on a common grid.
pub(super) struct Band<'a> {
    courses: &'a [Course],
    pub step: Dur,
    /// The steps of each course.
    steps: Vec<Vec<Period>>,
}

/// Returns a short step that gives each course at most `points` points, if possible with no rest.
pub(super) fn common_step<'a>(
    courses: impl Iterator<Item = &'a Course> + Clone,
    points: u64,
) -> Dur {
    let period = courses.clone().map(|course| course.period).max().unwrap_or(Dur(1));
    let count = courses.map(Course::length).max().unwrap_or_default().0 / period.0;
    let least = count.div_ceil(points).max(1);
    period * (least..=least * 3 / 2).find(|&size| count.is_multiple_of(size)).unwrap_or(least)
}

/// Converts to the unit of a chart's time axis.
pub(super) fn millis(time: Dur) -> f64 {
    time.0 as f64 / 1000.0
}

impl Band<'_> {
    pub fn new(courses: &[Course], step: Dur) -> Band<'_> {
        Band { courses, step, steps: courses.iter().map(|course| course.steps(step)).collect() }
    }

    /// Returns a figure at each step that at least half of the trials reach.
    pub fn estimates(&self, figure: impl Fn(&Period) -> f64) -> Vec<Estimate> {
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

    /// Returns a count per second at each step.
    pub fn rates(&self, count: fn(&Period) -> u64) -> Vec<Estimate> {
        self.estimates(|period| count(period) as f64 * 1e6 / self.step.0 as f64)
    }

    pub fn line(&self, name: String, estimates: Vec<Estimate>) -> Line {
        let ms = millis(self.step);
        let middles = (0..).map(|index: u32| (f64::from(index) + 0.5) * ms);
        Line { name, points: middles.zip(estimates).collect() }
    }

    /// Returns the marks that all trials have, within a tenth of their length.
    pub fn marks(&self) -> Vec<Mark> {
        let Some(first) = self.courses.first() else { return Vec::new() };
        let tolerance = millis(first.length()) / 10.0;
        (0..first.marks.len()).filter_map(|index| self.common_mark(index, tolerance)).collect()
    }

    fn common_mark(&self, index: usize, tolerance: f64) -> Option<Mark> {
        let marks = self.courses.iter().map(|course| course.marks.get(index));
        let marks: Vec<&Mark> = marks.collect::<Option<_>>()?;
        let times: Sample = marks.iter().map(|mark| Value::Exact(mark.at)).collect();
        let median = Estimate::median(&times, 0)?;
        let (early, late) = median.spread?;
        if late - early > tolerance {
            return None;
        }
        let label = common_label(&marks)?.into();
        Some(Mark { at: median.value.low(), label, is_fault: marks.first()?.is_fault })
    }
}

/// Returns the label that the marks share, or else its first word. A fault can hit another node in
/// each trial.
fn common_label<'a>(marks: &[&'a Mark]) -> Option<&'a str> {
    let label = marks.first()?.label.as_str();
    if marks.iter().all(|mark| mark.label == label) {
        return Some(label);
    }
    let word = label.split(' ').next()?;
    marks.iter().all(|mark| mark.label.starts_with(word)).then_some(word)
}
