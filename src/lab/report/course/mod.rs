//! Requests over time, with the faults marked: for one run, or as a band over trials.

mod band;
mod terminal;

use super::Scale;
use super::chart::{Axis, Mark, Panel, Plot, Timeline};
use crate::experiment::Experiment;
use analysis::past_marks;
use band::{Band, common_step, millis};
use engine::base::{Dur, tr};
use engine::check::Onlooker;
use engine::world::{World, readings::Period};
use support::par_filter_map;
pub use terminal::add_to;

/// A band is made of the first trials, at most this many.
pub(crate) const MAX_TRIALS: u64 = 20;
/// Each variant needs a panel of its own.
pub(crate) const MAX_VARIANTS: usize = 3;
/// The greatest number of points in a picture.
const POINTS: u64 = 150;

/// The requests of one run over time.
#[derive(Clone, Debug)]
pub struct Course {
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
            let at = mark.at.0 as f64 / 1000.0;
            marks.push(Mark { at, label: mark.text, is_fault: mark.is_fault });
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
pub fn repeat(
    experiment: &Experiment,
    lengths: &[Vec<Dur>],
    onlooker: impl Fn() -> Onlooker + Sync,
) -> Vec<Vec<Course>> {
    let end = common_end(experiment, lengths);
    let courses = |(point, lengths): (usize, &Vec<Dur>)| {
        par_filter_map(lengths.len(), |trial| {
            Course::of(&experiment.world_at(point, trial as u64, end, onlooker())?)
        })
    };
    lengths.iter().enumerate().map(courses).collect()
}

/// Returns the longest median length, plus a quarter if trials end when they have recovered.
fn common_end(experiment: &Experiment, lengths: &[Vec<Dur>]) -> Dur {
    let mut end = Dur::ZERO;
    for lengths in lengths {
        let mut sorted = lengths.clone();
        sorted.sort();
        end = end.max(sorted.get(sorted.len() / 2).copied().unwrap_or_default());
    }
    if experiment.waits_for_recovery() {
        end = Dur::secs((end.as_ms() * 5 / 4).div_ceil(1000));
    }
    end
}

fn succeeded_title() -> String {
    tr!("succeeded", "成功")
}

fn failed_title() -> String {
    tr!("failed", "失败")
}

/// Returns a panel for each variant, and with `shows_lag` one more with its replication lag.
/// A single variant needs no name.
pub fn plot(variants: &[(String, &[Course])], shows_lag: bool) -> Plot {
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
            let lag = band.line(String::new(), band.estimates(|period| millis(period.lag)));
            let axis = Axis { title: tr!("Replication lag", "复制延迟"), scale: Scale::Time };
            panels.push(Panel { axis, first_colour: 2, lines: vec![lag], marks: Vec::new() });
        }
    }
    Plot::Timeline(Timeline { panels })
}
