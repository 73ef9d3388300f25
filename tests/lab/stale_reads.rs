//! Reads from replicas are counted when they are stale.

use super::{json, number};
use crate::support::program::in_inputs;

#[test]
fn a_client_finds_a_replica_that_was_not_in_sync_at_first() {
    let args = ["lab", "far-replica.toml", "--set", "end=4s", "--trials", "1", "--format", "jsonl"];
    let trial = json(&in_inputs("outage", &args).out);
    let stale_reads = number(&trial["metrics"]["n_stale_reads"]);
    assert!(stale_reads > 300.0, "{stale_reads}");
}
