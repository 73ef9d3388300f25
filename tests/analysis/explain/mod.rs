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
    #[ignore = "not in the sample: .ci/run rest"]
    complete_causes,
    failed_attempts,
    held_up,
    leftovers,
    lost_writes,
    names,
    nothing_to_save,
    other_version,
    outages,
    #[ignore = "not in the sample: .ci/run rest"]
    own_times,
    partitions,
    #[ignore = "slow: .ci/run long"]
    repairs,
    #[ignore = "not in the sample: .ci/run rest"]
    rerun_reports,
    sentinel_failovers,
    sentinel_trouble,
];
