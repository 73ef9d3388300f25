//! The settings that decide how long an outage takes, and that each process has for itself.

use std::collections::BTreeSet;

use crate::cli::output;
use engine::base::tr;
use operate::Evidence;
use operate::trouble::NODE_TIMEOUTS_MS;

const NODE_TIMEOUT: &str = "cluster-node-timeout";
pub(super) const DOWN_AFTER: &str = "down-after-milliseconds";
pub(super) const FAILOVER_TIMEOUT: &str = "failover-timeout";
const QUORUM: &str = "quorum";

/// Returns the values that a setting has in the nodes, or for the master in the sentinels.
pub(super) fn values(evidence: &Evidence, name: &str) -> BTreeSet<i64> {
    let mut values = BTreeSet::new();
    for witness in &evidence.witnesses {
        let master = witness.records.iter().find(|record| record.contains_key(QUORUM));
        values.extend(master.unwrap_or(&witness.fields).number(name));
    }
    values
}

pub(super) fn warn_of_differences(evidence: &Evidence) {
    for name in [NODE_TIMEOUT, DOWN_AFTER, FAILOVER_TIMEOUT, QUORUM] {
        let mut values = values(evidence, name);
        if let (Some(least), Some(most)) = (values.pop_first(), values.pop_last()) {
            output::warn(tr!(
                "{name} differs between the processes, from {least} to {most}",
                "各进程的 {name} 不一致，从 {least} 到 {most} 不等"
            ));
        }
    }
}

/// Returns the longest `cluster-node-timeout` of the nodes, in ms.
pub(super) fn node_timeout(evidence: &Evidence) -> Option<u64> {
    let longest = values(evidence, NODE_TIMEOUT).pop_last()?.unsigned_abs();
    let simulated = longest.clamp(*NODE_TIMEOUTS_MS.start(), *NODE_TIMEOUTS_MS.end());
    if simulated != longest {
        output::warn(tr!(
            "the nodes' {NODE_TIMEOUT} is {longest}, but {simulated} is simulated, which is the \
             limit",
            "节点的 {NODE_TIMEOUT} 是 {longest}，超出了可模拟的范围，模拟时使用 {simulated}"
        ));
    }
    Some(simulated)
}
