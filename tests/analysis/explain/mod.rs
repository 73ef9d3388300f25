//! `slotscope explain`.

mod blame;
mod helps;
mod incidents;
mod judge;
mod regressions;
mod sentinel;

use crate::support::transcript::transcripts;

transcripts![
    answer,
    by_command,
    causes,
    complete_causes,
    failed_attempts,
    held_up,
    leftovers,
    lost_writes,
    names,
    nothing_to_save,
    other_version,
    outages,
    own_times,
    partitions,
    #[ignore = "slow: .ci/run long"]
    repairs,
    rerun_reports,
    sentinel_failovers,
    sentinel_trouble,
];
