//! `slotscope explain`.

mod blame;
mod helps;
mod incidents;
mod judge;
mod regressions;
mod sentinel;

use crate::support::transcript::transcripts;

transcripts![
    #[ignore = "not in the sample: .ci/run rest"]
    answer,
    by_command,
    causes,
    #[ignore = "not in the sample: .ci/run rest"]
    complete_causes,
    failed_attempts,
    held_up,
    #[ignore = "not in the sample: .ci/run rest"]
    leftovers,
    #[ignore = "not in the sample: .ci/run rest"]
    lost_writes,
    names,
    nothing_to_save,
    #[ignore = "not in the sample: .ci/run rest"]
    other_version,
    #[ignore = "not in the sample: .ci/run rest"]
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
