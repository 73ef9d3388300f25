//! Named measurements, of simulated runs and of real logs alike.

use std::collections::BTreeMap;

/// A trial's metrics, keyed by name. A value is `None` if the event that it measures did not occur.
pub type Metrics = BTreeMap<String, Option<f64>>;

/// Rounds to one decimal place.
pub fn round1(v: f64) -> f64 {
    (v * 10.0).round() / 10.0
}
