//! The settings of an experiment that have changed no run. A report begins with them, because it
//! would otherwise seem to have measured that they do not matter.

use std::collections::BTreeMap;

use super::{rows::TrialRow, study::Study};
use crate::experiment::{SCENARIO, SERVER};
use engine::base::tr;
use engine::rerun::BlindSpot;
use scenario::{FAULT, dormant};

/// Names the settings without effect. `None` if there are none.
pub fn sentences(study: &Study<'_>) -> Option<String> {
    let mut sentences = Vec::new();
    let mut dormant = study.variants.dormant.clone();
    for key in idle_sweeps(study) {
        sentences.push(match dormant.remove(key) {
            _ if key == SCENARIO => {
                tr!("All scenarios gave the same runs.", "各个场景得到的运行完全相同。")
            }
            Some(switch) => tr!(
                "`{key}` had no effect, because `{switch}` is off: all of its values gave the same \
                 runs.",
                "`{switch}` 没有开启，所以 `{key}` 没有起作用：它的各个取值得到的运行完全相同。"
            ),
            None => tr!(
                "`{key}` had no effect: all of its values gave the same runs.",
                "`{key}` 没有起作用：它的各个取值得到的运行完全相同。"
            ),
        });
    }
    sentences.extend(dormant.iter().map(|(key, switch)| dormant::sentence(key, switch)));
    (!sentences.is_empty()).then(|| sentences.join(&tr!(" ", "")))
}

/// Returns whether all variants gave the same runs.
pub(super) fn are_all_equal(study: &Study<'_>) -> bool {
    let idle = idle_sweeps(study);
    let mut sweeps = study.results.grid.identity.sweeps.iter();
    !idle.is_empty()
        && sweeps.all(|it| it.key == FAULT || it.values.len() == 1 || idle.contains(&&*it.key))
}

/// Returns the keys of the sweeps whose values all gave the same runs.
fn idle_sweeps<'a>(study: &'a Study<'_>) -> Vec<&'a str> {
    if study.unknown_rules.is_some() || study.blind_spots.contains(&BlindSpot::NotRun) {
        return Vec::new();
    }
    let mut keys = Vec::new();
    for (index, sweep) in study.results.grid.identity.sweeps.iter().enumerate() {
        if ![SERVER, FAULT].contains(&sweep.key.as_str()) && is_without_effect(study, index) {
            keys.push(sweep.key.as_str());
        }
    }
    keys
}

/// Returns whether trials that differ only in this sweep were compared, and were all the same.
fn is_without_effect(study: &Study<'_>, sweep: usize) -> bool {
    let mut first_rows: BTreeMap<(Vec<usize>, u64), &TrialRow> = BTreeMap::new();
    for point in study.points() {
        let mut others = study.results.grid.points[point].at.clone();
        others.remove(sweep);
        for row in study.trials(point) {
            let first = first_rows.entry((others.clone(), row.trial)).or_insert(row);
            if first.digest != row.digest || first.metrics != row.metrics {
                return false;
            }
        }
    }
    first_rows.len() < study.results.rows.len()
}
