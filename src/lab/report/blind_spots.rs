//! What an experiment has not measured. Its reports say so, and it passes no gate.

use super::scorecard::MIN_PAIRS;
use super::{phrases::scoped, study::Study, verdict::trials};
use crate::metric::{self, Metric};
use engine::base::tr;
use engine::check::recovery::RunLength;
use engine::rerun::BlindSpot;
use engine::rerun::drills::NO_FAULT;

/// Returns the blind spots, beginning with the one that hides most.
pub(super) fn find(study: &Study<'_>) -> Vec<BlindSpot> {
    let mut spots = Vec::new();
    if study.unknown_rules.is_some() {
        spots.push(BlindSpot::UnknownRules);
    }
    if unformed_point(study).is_some() {
        spots.push(BlindSpot::NeverForms);
    }
    let is_unfinished = study.results.stopped_at().is_some();
    if is_unfinished {
        spots.push(BlindSpot::NotRun);
    }
    if study.texts.lacks_faults {
        spots.push(BlindSpot::NoFault);
    }
    let mut points = study.points();
    // In a review, the files also run as they are, but the drills have the evidence.
    points.retain(|&point| study.fault_at(point).is_none_or(|fault| fault.name != NO_FAULT));
    if points.iter().any(|&point| has_ended_early(study, point)) {
        spots.push(BlindSpot::EndedEarly);
    }
    let trials = points.iter().flat_map(|&point| study.trials(point));
    let mut trials = trials.filter(|row| !metric::never_forms(&row.metrics));
    if !study.texts.lacks_faults && trials.any(|row| !Metric::Lost.is_in(&row.metrics)) {
        spots.push(BlindSpot::NoWriter);
    }
    if !study.variants.unsimulated.is_empty() {
        spots.push(BlindSpot::NotSimulated);
    }
    if study.is_comparison() && study.results.grid.identity.trials < MIN_PAIRS as u64 {
        spots.push(BlindSpot::FewTrials);
    }
    spots
}

/// Returns the first point of which most trials have not formed.
fn unformed_point(study: &Study<'_>) -> Option<usize> {
    study.points().into_iter().find(|&point| 2 * unformed(study, point) > study.trials(point).len())
}

fn unformed(study: &Study<'_>, point: usize) -> usize {
    study.trials(point).iter().filter(|row| metric::never_forms(&row.metrics)).count()
}

fn has_ended_early(study: &Study<'_>, point: usize) -> bool {
    study.trials(point).iter().any(|row| !metric::has_recovered(&row.metrics))
        && study.run_length(point) == RunLength::Fixed
}

/// Says what was not measured. `None` if there is no blind spot.
pub(super) fn scope(study: &Study<'_>) -> Option<String> {
    let mut sentences = Vec::new();
    let mut harms = Vec::new();
    for spot in &study.blind_spots {
        match spot {
            // No remedy for another blind spot would help.
            BlindSpot::UnknownRules => return study.unknown_rules.clone(),
            BlindSpot::NeverForms => return unformed_point(study).map(|it| never_forms(study, it)),
            BlindSpot::NotRun => {
                let progress = study.results.stopped_at()?;
                sentences.push(tr!("Only {progress} have run.", "只运行了 {progress}。"));
            }
            BlindSpot::NoFault => sentences.push(tr!(
                "No fault was injected: try `--set fault=kill`.",
                "没有注入故障，可以试试 `--set fault=kill`。"
            )),
            BlindSpot::EndedEarly => {
                harms.push(tr!("what happens after `end`", "`end` 之后的情况"))
            }
            BlindSpot::NoWriter => {
                harms.push(tr!("lost writes (no client writes)", "丢失的写入（没有客户端在写）"))
            }
            BlindSpot::NotSimulated => {
                let names = study.variants.unsimulated_names();
                harms.push(tr!(
                    "the effect of {names} (not simulated)",
                    "{names} 的影响（没有模拟）"
                ));
            }
            BlindSpot::FewTrials => sentences.push(tr!(
                "With only {}, rare failures may not show.",
                "只有 {}，少见的问题可能不会出现。",
                trials(study.results.grid.identity.trials as usize)
            )),
        }
    }
    if !harms.is_empty() {
        sentences.push(tr!("Not measured: {}.", "未测量：{}。", harms.join(&tr!(", ", "、"))));
    }
    (!sentences.is_empty()).then(|| sentences.join(&tr!(" ", "")))
}

fn never_forms(study: &Study<'_>, point: usize) -> String {
    let some = unformed(study, point);
    let all = trials(study.trials(point).len());
    let text = tr!(
        "the deployment never forms ({some} of {all}); `slotscope run` says why",
        "部署始终无法组建（{all}中有 {some} 次），`slotscope run` 会说明原因"
    );
    scoped(study, point, false, &text)
}

/// Returns what stands in the place of a figure.
pub(super) fn cell(spot: BlindSpot) -> String {
    match spot {
        BlindSpot::NotRun => tr!("not run", "未运行"),
        BlindSpot::NeverForms => tr!("never forms", "无法组建"),
        BlindSpot::EndedEarly => tr!("none yet", "暂时没有"),
        _ => tr!("not measured", "未测量"),
    }
}

/// Returns the name in JSON.
pub(super) fn key(spot: BlindSpot) -> &'static str {
    match spot {
        BlindSpot::UnknownRules => "unknown_rules",
        BlindSpot::NeverForms => "never_forms",
        BlindSpot::NotRun => "not_run",
        BlindSpot::NoFault => "no_fault",
        BlindSpot::EndedEarly => "ended_early",
        BlindSpot::NoWriter => "no_writer",
        BlindSpot::NotSimulated => "not_simulated",
        BlindSpot::FewTrials => "few_trials",
    }
}
