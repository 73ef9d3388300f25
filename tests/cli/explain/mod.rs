//! `slotscope explain`.

mod answer;
mod causes;
mod helps;
mod incidents;
mod judge;
mod leftovers;
mod names;
mod outages;
mod regressions;
mod sentinel;

use crate::support::program::slotscope;

const UPGRADED: &str = r#"
title = "A replica becomes another version, and then its master dies"
end = "20s"
[cluster]
masters = 3
replicas-per-master = 1
form = "nodes.conf"
config = { cluster-node-timeout = 3000, repl-diskless-sync-delay = 0 }
[[step]]
at = "1s"
do.restart = { node = "n4", version = "valkey-9.0" }
[[step]]
at = "8s"
do.kill = "n1"
"#;

#[test]
fn uses_the_rules_of_the_version_that_a_node_runs_at_the_time() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("upgraded.toml");
    std::fs::write(&file, UPGRADED).expect("written");
    let (_, text) =
        slotscope(["explain".as_ref(), file.as_os_str(), "-v".as_ref(), "--no-plan".as_ref()]);
    // A thirtieth of the node timeout, where Redis 7.0 always uses 500 ms.
    assert!(text.contains("ms: 100, a random 0 to 100"), "{text}");
    assert!(text.contains("waits 100 ms for the news"), "{text}");
}
