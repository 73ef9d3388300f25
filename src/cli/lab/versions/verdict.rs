//! Says in one sentence how the outages of the versions compare, for one value of `--killed`.

use engine::base::tr;
use engine::redis::rules::Version;
use lab::{KilledCase, Scale, VersionRow};
use support::{Order as _, abbreviated_names};

/// A version and its median outage.
#[derive(Clone, Copy)]
struct MedianOutage {
    version: Version,
    ms: f64,
}

pub(super) fn verdict(case: &KilledCase) -> String {
    if is_identical(case) {
        let versions: Vec<String> = case.rows.iter().map(|row| row.version.name()).collect();
        return tr!(
            "The simulator runs {} identically here.",
            "在这个场景中，{} 的模拟结果完全相同。",
            abbreviated_names(&versions)
        );
    }
    compare_medians(&case.rows)
}

/// Returns whether there are several versions, and no trial tells them apart.
pub(super) fn is_identical(case: &KilledCase) -> bool {
    case.rows.len() > 1 && case.rows[1..].iter().all(|row| row.is_identical)
}

fn compare_medians(rows: &[VersionRow]) -> String {
    let mut medians = Vec::new();
    for row in rows {
        let Some(ms) = row.outage(0.5).and_then(lab::Value::exact) else {
            return tr!(
                "The median outage is not known for every version.",
                "有些版本的不可用时间中位数未知。"
            );
        };
        medians.push(MedianOutage { version: row.version, ms });
    }
    medians.order_by(|a, b| a.ms.total_cmp(&b.ms));
    let (Some(&fastest), Some(&slowest)) = (medians.first(), medians.last()) else {
        return tr!("No version was measured.", "还没有测量任何版本。");
    };
    let time = |ms: f64| Scale::Time.exact(ms);
    match rows {
        [_] => {
            let MedianOutage { version, ms } = fastest;
            tr!(
                "The median outage is {} with {version}.",
                "{version} 的不可用时间中位数为 {}。",
                time(ms)
            )
        }
        [older, newer] => compare_pair(older.version, newer.version, newer.change),
        _ if rows.iter().all(|row| row.change.is_none()) => tr!(
            "No version differs significantly from the one before it. The median outage is \
             between {} and {}.",
            "每个版本与前一个版本都没有显著差异。不可用时间中位数在 {} 到 {} 之间。",
            time(fastest.ms),
            time(slowest.ms)
        ),
        _ => tr!(
            "The median outage ranges from {} with {} to {} with {}.",
            "不可用时间中位数最短为 {}（{}），最长为 {}（{}）。",
            time(fastest.ms),
            fastest.version,
            time(slowest.ms),
            slowest.version
        ),
    }
}

/// `change` is that of the median outage in ms, if it is significant.
fn compare_pair(older: Version, newer: Version, change: Option<f64>) -> String {
    let time = |ms: f64| Scale::Time.exact(ms);
    match change {
        None => tr!(
            "The outage does not differ significantly between {older} and {newer}.",
            "{older} 与 {newer} 的不可用时间没有显著差异。"
        ),
        Some(ms) if ms > 0.0 => tr!(
            "The median outage is {} longer with {newer} than with {older}.",
            "{newer} 的不可用时间中位数比 {older} 长 {}。",
            time(ms)
        ),
        Some(ms) => tr!(
            "The median outage is {} shorter with {newer} than with {older}.",
            "{newer} 的不可用时间中位数比 {older} 短 {}。",
            time(ms.abs())
        ),
    }
}
