//! The figures that a chart compares: one for each point of the grid.

use std::collections::BTreeMap;

use super::axis;
use crate::binomial::share_interval;
use crate::bounds::Value;
use crate::metric::Metric;
use crate::report::chart::{Axis, Estimate};
use crate::report::scorecard::{self, Row, Side};
use crate::report::{Scale, availability, format::capitalised, statistic::Measure, study::Study};
use engine::base::tr;

/// One figure for each of some points of the grid.
pub(crate) struct Series {
    pub(super) axis: Axis,
    /// What the figure is, and what its spread is.
    pub(super) centre: String,
    pub(super) spread: Option<String>,
    pub(super) estimates: BTreeMap<usize, Estimate>,
}

impl Series {
    fn new(axis: Axis, centre: String, spread: Option<String>) -> Series {
        Series { axis, centre, spread, estimates: BTreeMap::new() }
    }

    pub(super) fn of_row(study: &Study<'_>, row: &Row, measure: Measure) -> Series {
        match measure {
            Measure::Typical | Measure::Mean => Series::of_typical_trials(study, row),
            Measure::Share | Measure::ShareFrom(_) => Series::of_shares(study, row, measure),
        }
    }

    fn of_typical_trials(study: &Study<'_>, row: &Row) -> Series {
        let centre = tr!("median", "中位数");
        let mut series = Series::new(axis(study, row), centre, Some(all_trials()));
        series
            .estimates
            .extend(row.measured().filter_map(|side| Some((side.point, typical(side)?))));
        series
    }

    fn of_shares(study: &Study<'_>, row: &Row, measure: Measure) -> Series {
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

    pub(super) fn of_incidents(
        study: &Study<'_>,
        metric: &Metric,
        row: &Row,
        allowed: f64,
    ) -> Series {
        let axis = Axis { title: capitalised(&study.label(metric)), scale: Scale::Number };
        let mut series =
            Series::new(axis, tr!("from the mean outage", "按平均不可用时长计算"), None);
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

    pub(super) fn at(&self, point: usize) -> Option<Estimate> {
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
