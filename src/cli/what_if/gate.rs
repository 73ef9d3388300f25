//! Judges a survey by the conditions of `--gate`.

use super::rows::{FailureRow, format_outage};
use engine::base::tr;
use operate::{Class, Downtime};
use support::{Gate, GateLimit, counted};

/// Returns why the single failures violate the condition, or `None` if it holds. `wiped` has
/// the masters whose restart loses all their keys, which counts as fatal.
pub(super) fn failure(gate: &Gate, singles: &[FailureRow<'_>], wiped: &[&str]) -> Option<String> {
    let rows = singles.iter().filter(|row| row.class == Class::Fatal);
    let losses = rows.map(|row| tr!("the failure of {}", "{} 的故障", row.title()));
    let restarts =
        wiped.iter().map(|name| tr!("a restart of master {name}", "主节点 {name} 的重启"));
    let fatal = Vec::from_iter(losses.chain(restarts));
    let why = match (gate.limit, &fatal[..]) {
        (GateLimit::Fatal(most), _) if fatal.len() <= most => return None,
        (GateLimit::Outage { quantile, limit_ms }, []) => singles.iter().find_map(|row| {
            let downtime = outage(row, quantile).filter(|&it| it >= Downtime::Ms(limit_ms))?;
            Some(outage_too_long_message(row, downtime))
        })?,
        (GateLimit::Fatal(_), [first, _, ..]) => tr!(
            "{} are fatal, such as {first}",
            "有 {}是致命的，例如{first}",
            if wiped.is_empty() {
                counted(fatal.len(), "single failure", "种单个故障")
            } else {
                tr!("{} failures or restarts", "{} 种故障或重启", fatal.len())
            }
        ),
        _ => tr!("{} is fatal", "{}是致命的", fatal[0]),
    };
    Some(gate.failure_message(&why))
}

/// Returns why a limit on the outage cannot pass while the timeouts of these processes are
/// unknown.
pub(super) fn doubt(gate: &Gate, unasked: &str) -> Option<String> {
    matches!(gate.limit, GateLimit::Outage { .. }).then(|| {
        gate.failure_message(&tr!(
            "the outage depends on the timeouts of {unasked}, which the input lacks",
            "不可用时间取决于 {unasked} 的超时设置，而输入中没有这些设置"
        ))
    })
}

/// Returns why a deployment that may lack a master does not meet the condition.
pub(super) fn failure_in_trouble(gate: &Gate) -> String {
    gate.failure_message(&tr!("the deployment is already in trouble", "部署已经出了故障"))
}

fn outage(row: &FailureRow<'_>, quantile: f64) -> Option<Downtime> {
    if row.class == Class::Survivable {
        return Some(Downtime::Ms(0.0));
    }
    row.outages.quantile(quantile)
}

fn outage_too_long_message(row: &FailureRow<'_>, downtime: Downtime) -> String {
    let title = row.title();
    match format_outage(downtime) {
        Some(time) => tr!(
            "the outage after the failure of {title} is {time}",
            "{title} 故障后的不可用时间为 {time}"
        ),
        None => tr!(
            "a trial did not recover from the failure of {title}",
            "{title} 故障后，有试验未能恢复"
        ),
    }
}
