//! The plan for two dead masters, one of which has a replica without keys.

use std::path::Path;

use slotscope::scenario;

use super::truth::Truth;
use crate::support::program::slotscope;

/// A takeover brings the majority back, which would then elect the empty replica.
#[test]
fn the_master_of_an_empty_replica_starts_before_another_one_is_replaced() {
    let text = "title = 't'
        end = '15s'
        step = [
            { at = '1s', do.command = { node = 'n1', run = 'SET user:1000 a' } },
            { at = '2s', do.kill = ['n1', 'n2'] },
        ]
        [cluster]
        form = 'settled'
        ips = '10.0.0.N'
        config = { cluster-node-timeout = 1000, appendonly = 'yes' }";
    let scenario = scenario::parse("t", text, Path::new("")).expect("a scenario");
    let replies = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&replies, Truth::after(&scenario).transcript("")).expect("written");
    let file = replies.path().to_str().expect("a name");
    let (_, report) = slotscope(["what-if", file, "--single", "--trials", "1"]);
    let steps =
        "start 10.0.0.2, then run CLUSTER FAILOVER TAKEOVER on 10.0.0.4, then start 10.0.0.1";
    assert!(report.contains(steps), "{report}");
}
