//! The parts of the JSON that the reports on clusters and on sentinels share.

use serde::Serialize;

use engine::redis::rules::Version;
use operate::{Kind, Outages, Unit};

/// Returns the name of the simulated version.
pub(super) fn version_name(version: Version) -> String {
    version.name().trim_start_matches("redis-").into()
}

#[derive(Serialize)]
pub(super) struct UnitJson<'a> {
    kind: Kind,
    name: &'a str,
}

impl UnitJson<'_> {
    pub fn of(unit: &Unit) -> UnitJson<'_> {
        UnitJson { kind: unit.kind, name: &unit.name }
    }
}

/// Quantiles in ms. Each is `None` if nothing was simulated, or if that outage never ended.
#[derive(Serialize)]
pub(super) struct OutagesJson {
    max: Option<f64>,
    median: Option<f64>,
    p90: Option<f64>,
    p99: Option<f64>,
}

impl OutagesJson {
    pub fn of(outages: &Outages) -> OutagesJson {
        let ms = |q| outages.quantile(q)?.ms();
        OutagesJson { max: ms(1.0), median: ms(0.5), p90: ms(0.9), p99: ms(0.99) }
    }
}
