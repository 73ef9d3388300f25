//! Judges an experiment by the limits of `--gate`.

use super::study::Study;
use super::{Scale, blind_spots};
use crate::metric::{self, Metric};
use engine::base::tr;
use engine::rerun::BlindSpot;
use scenario::{FAULT, POOL_NAME};
use support::{Gate, GateLimit};

/// Says why an experiment does not meet a condition, if it does not. It only passes on evidence.
pub fn objection(study: &Study<'_>, gate: &Gate) -> Option<String> {
    let mut points = study.points();
    // Of several files, the first is the one to be replaced.
    if study.results.grid.scenario_count() > 1 {
        points.retain(|&point| study.results.grid.scenario_of(point) > 0);
    }
    let why = match gate.limit {
        GateLimit::Fatal(most) => too_many_fatal(study, &points, most),
        GateLimit::Outage { quantile, limit_ms } => {
            points.iter().find_map(|&point| long_outage(study, point, quantile, limit_ms))
        }
    };
    if let Some(why) = why {
        return Some(gate.failure_message(&why));
    }
    let hides_evidence = |spot: &BlindSpot| match spot {
        BlindSpot::FewTrials => false,
        // An outage is measured without clients, but wiped data is not.
        BlindSpot::NoWriter => matches!(gate.limit, GateLimit::Fatal(_)),
        _ => true,
    };
    if !study.blind_spots.iter().any(hides_evidence) {
        return None;
    }
    Some(gate.failure_message(&blind_spots::scope(study)?))
}

/// Counts the points of each variant at which any trial has a fatal harm.
fn too_many_fatal(study: &Study<'_>, points: &[usize], most: usize) -> Option<String> {
    let grid = study.results.grid;
    let is_sweep_of_faults = matches!(&grid.identity.sweeps[..], [only] if only.key == FAULT);
    let each = if is_sweep_of_faults { grid.points.len() } else { study.faults.len().max(1) };
    for variant in points.chunk_by(|a, b| a / each == b / each) {
        let fatal = Vec::from_iter(variant.iter().filter(|&&point| is_fatal(study, point)));
        if fatal.len() > most {
            let names = Vec::from_iter(fatal.iter().map(|&&point| name(study, point)));
            let names = names.join(&tr!("; ", "；"));
            return Some(tr!(
                "writes never return, or data is wiped ({names})",
                "写入始终无法恢复，或数据被清空（{names}）"
            ));
        }
    }
    None
}

fn is_fatal(study: &Study<'_>, point: usize) -> bool {
    let mut harms = vec![Metric::NoRecovery, Metric::DataWiped, Metric::NoNewClients];
    // A drill adds a client that stays on an old master. That one is not the user's.
    harms
        .extend(study.clients().into_iter().filter(|name| name != POOL_NAME).map(Metric::Stranded));
    harms.iter().any(|harm| study.count(point, harm) > 0)
}

fn long_outage(study: &Study<'_>, point: usize, quantile: f64, limit_ms: f64) -> Option<String> {
    let outage = study.sample(point, &Metric::Outage).quantile(quantile);
    let name = name(study, point);
    let is_over = outage.is_some_and(|outage| outage.exact().is_some());
    if !is_over || study.trials(point).iter().all(|row| metric::never_recovers(&row.metrics)) {
        return Some(tr!("the outage does not end ({name})", "不可用一直没有结束（{name}）"));
    }
    let time = Scale::Time.cell(outage);
    (outage?.low() >= limit_ms)
        .then(|| tr!("the outage is {time} ({name})", "不可用时间为 {time}（{name}）"))
}

fn name<'a>(study: &Study<'a>, point: usize) -> &'a str {
    &study.results.grid.points[point].label
}
