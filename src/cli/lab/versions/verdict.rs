//! Says in one sentence how the outages of the versions compare, for one value of `--killed`.

use super::measure::{KilledCase, VersionRow};
use crate::base::tr;
use crate::lab::bounds;
use crate::lab::report::Scale;
use crate::redis::rules::Version;
use crate::support::report::abbreviated_names;

/// A version and its median outage.
#[derive(Clone, Copy)]
struct MedianOutage {
    version: Version,
    ms: f64,
}

enum VersionsVerdict {
    Identical(Vec<String>),
    UnknownMedians,
    NothingMeasured,
    Single(MedianOutage),
    /// `change` is that of the median outage in ms, if it is significant.
    Pair {
        older: Version,
        newer: Version,
        change: Option<f64>,
    },
    Alike {
        shortest_ms: f64,
        longest_ms: f64,
    },
    Range {
        fastest: MedianOutage,
        slowest: MedianOutage,
    },
}

impl KilledCase {
    pub(super) fn verdict(&self) -> String {
        if self.is_identical() {
            let names = self.rows.iter().map(|row| row.version.name()).collect();
            return VersionsVerdict::Identical(names).describe();
        }
        VersionsVerdict::of_medians(&self.rows).describe()
    }

    /// Returns whether there are several versions, and no trial tells them apart.
    pub(super) fn is_identical(&self) -> bool {
        self.rows.len() > 1 && self.rows[1..].iter().all(|row| row.is_identical)
    }
}

impl VersionsVerdict {
    fn of_medians(rows: &[VersionRow]) -> VersionsVerdict {
        let mut medians = Vec::new();
        for row in rows {
            let Some(ms) = row.outage(0.5).and_then(bounds::Value::exact) else {
                return Self::UnknownMedians;
            };
            medians.push(MedianOutage { version: row.version, ms });
        }
        medians.sort_by(|a, b| a.ms.total_cmp(&b.ms));
        let (Some(&fastest), Some(&slowest)) = (medians.first(), medians.last()) else {
            return Self::NothingMeasured;
        };
        match rows {
            [_] => Self::Single(fastest),
            [older, newer] => {
                Self::Pair { older: older.version, newer: newer.version, change: newer.change }
            }
            _ if rows.iter().all(|row| row.change.is_none()) => {
                Self::Alike { shortest_ms: fastest.ms, longest_ms: slowest.ms }
            }
            _ => Self::Range { fastest, slowest },
        }
    }

    fn describe(self) -> String {
        let time = |ms: f64| Scale::Time.exact(ms);
        match self {
            Self::Identical(versions) => tr!(
                "The simulator runs {} identically here.",
                "在这个场景中，{} 的模拟结果完全相同。",
                abbreviated_names(&versions)
            ),
            Self::UnknownMedians => tr!(
                "The median outage is not known for every version.",
                "有些版本的不可用时间中位数未知。"
            ),
            Self::NothingMeasured => tr!("No version was measured.", "还没有测量任何版本。"),
            Self::Single(MedianOutage { version, ms }) => tr!(
                "The median outage is {} with {version}.",
                "{version} 的不可用时间中位数为 {}。",
                time(ms)
            ),
            Self::Pair { older, newer, change: None } => tr!(
                "The outage does not differ significantly between {older} and {newer}.",
                "{older} 与 {newer} 的不可用时间没有显著差异。"
            ),
            Self::Pair { older, newer, change: Some(ms) } if ms > 0.0 => tr!(
                "The median outage is {} longer with {newer} than with {older}.",
                "{newer} 的不可用时间中位数比 {older} 长 {}。",
                time(ms)
            ),
            Self::Pair { older, newer, change: Some(ms) } => tr!(
                "The median outage is {} shorter with {newer} than with {older}.",
                "{newer} 的不可用时间中位数比 {older} 短 {}。",
                time(ms.abs())
            ),
            Self::Alike { shortest_ms, longest_ms } => tr!(
                "No version differs significantly from the one before it. The median outage is \
                 between {} and {}.",
                "每个版本与前一个版本都没有显著差异。不可用时间中位数在 {} 到 {} 之间。",
                time(shortest_ms),
                time(longest_ms)
            ),
            Self::Range { fastest, slowest } => tr!(
                "The median outage ranges from {} with {} to {} with {}.",
                "不可用时间中位数最短为 {}（{}），最长为 {}（{}）。",
                time(fastest.ms),
                fastest.version,
                time(slowest.ms),
                slowest.version
            ),
        }
    }
}
