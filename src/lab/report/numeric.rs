//! Sweeps whose values are all numbers of one kind, and so can be the axis of a chart.

use super::{Scale, chart::Axis, study::Study};
use crate::experiment::SCENARIO;
use scenario::Setting;
use support::Order as _;

/// Values that are closer than this share of their range crowd an axis.
const CLOSEST: f64 = 0.05;

pub(super) struct NumericSweep {
    pub axis: Axis,
    /// In ascending order.
    pub values: Vec<SweptNumber>,
}

pub(super) struct SweptNumber {
    /// Its position in the sweep.
    pub index: usize,
    pub number: f64,
}

impl NumericSweep {
    /// Returns the sweep with this index as numbers, if it has at least three.
    pub fn of(study: &Study<'_>, sweep: usize) -> Option<NumericSweep> {
        let sweep = &study.results.grid.identity.sweeps[sweep];
        if sweep.values.len() < 3 || sweep.key == SCENARIO {
            return None;
        }
        let settings = sweep.settings();
        let key = sweep.key.clone();
        if let Some(values) = numbers(&settings, |it| Some(it.duration()?.0 as f64 / 1000.0)) {
            return Some(NumericSweep { axis: Axis { title: key, scale: Scale::Time }, values });
        }
        let (title, values) =
            match numbers(&settings, |it| it.value.strip_suffix('%')?.parse().ok()) {
                Some(percentages) => (format!("{key} (%)"), percentages),
                None => (key, numbers(&settings, |it| it.value.parse().ok())?),
            };
        Some(NumericSweep { axis: Axis { title, scale: Scale::Number }, values })
    }

    /// Returns whether no two values are too close to each other.
    pub fn is_spread(&self) -> bool {
        let gaps = self.values.windows(2).map(|pair| pair[1].number - pair[0].number);
        gaps.clone().fold(f64::INFINITY, f64::min) >= CLOSEST * gaps.sum::<f64>()
    }
}

/// Returns the values in ascending order, if `parse` accepts all of them.
fn numbers(settings: &[Setting], parse: fn(&Setting) -> Option<f64>) -> Option<Vec<SweptNumber>> {
    let mut values = Vec::new();
    for (index, setting) in settings.iter().enumerate() {
        let number = parse(setting).filter(|number| number.is_finite() && *number >= 0.0)?;
        values.push(SweptNumber { index, number });
    }
    values.order_by(|a, b| a.number.total_cmp(&b.number));
    Some(values)
}
