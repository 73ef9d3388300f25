//! The error for an experiment that has no failover to measure.

use analysis::{Summary, story};
use engine::base::{Error, error, text, tr};
use scenario::Scenario;

/// Explains why no replica took over in any run: the deployment did not form, no master was lost,
/// or a failover was impossible.
pub(super) fn explain_missing_failover(scenario: &Scenario, seed: u64) -> Error {
    let world = scenario.run(seed, scenario.explained_at()).world;
    let summary = Summary::of(&world);
    if let Some(conditions) = &summary.unformed {
        return error!(
            "the deployment does not form. It is waiting for:\n{}",
            "部署无法组建完成。它还在等待：\n{}",
            conditions.join("\n")
        );
    }
    match summary.lost.first() {
        Some(lost) => {
            let mut lines = vec![tr!(
                "no replica took over in any run: {} was lost.",
                "每次运行都没有从节点接替：{} 发生了故障。",
                lost.masters[0]
            )];
            lines.extend_from_slice(&lost.causes);
            Error::new(lines.join("\n")).with_help(text!(
                "`slotscope explain` simulates whether the deployment recovers later",
                "`slotscope explain` 会模拟部署之后能否恢复"
            ))
        }
        None => match summary.account.availability.open_outage() {
            Some(outage) => error!(
                "no run recovers, so there is nothing to compare: {}",
                "每次运行都没有恢复，所以无法比较不可用时间：{}",
                story(&world, outage)
            ),
            None => error!(
                "no replica took over in any run: the scenario must lose a master",
                "每次运行都没有从节点接替：场景中必须有主节点发生故障"
            ),
        },
    }
}
