//! The plans that `what-if` withholds, because they could destroy data that no rehearsal has.

use serde_json::json;

use super::incidents::read;
use super::{json_of, what_if};

const NO_PLAN: &str = "There is no plan, because the simulated repair is not known to be safe.";

/// Returns the replies of a server about the path of its dump.
fn dump(address: &str, dir: &str, name: &str) -> String {
    format!(
        "{address}> config get dir\ndir\n{dir}\n\
         {address}> config get dbfilename\ndbfilename\n{name}\n"
    )
}

#[test]
fn a_withheld_plan_is_not_in_the_json() {
    let report = json_of("--single --trials 1", &read("sentinel/two-groups.txt"));
    let trouble = &report["trouble"];
    assert_eq!(trouble["advice"]["answer"], "no remedy");
    assert_eq!(trouble["advice"]["plans"], json!([]));
    assert!(trouble["advice"]["fallback"].is_null());
    assert!(trouble["withheld"].as_str().is_some_and(|why| why.starts_with(NO_PLAN)), "{trouble}");
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn only_replies_that_show_different_files_allow_a_dump() {
    // The master 10.0.0.1:7000 is stopped, and its stale replica 10.0.0.1:7003 runs.
    let replies = read("cluster/one-folder.txt");
    let replica = |dir: &str, name: &str| dump("10.0.0.1:7003", dir, name);
    let earlier = dump("10.0.0.1:7000", "/data/7003", "dump.rdb");
    let other_host = |dir: &str| dump("10.0.0.2:7001", dir, "dump.rdb");
    let cases = [
        (replica("/data", "dump-7003.rdb"), false),
        (replica("/data", "dump.rdb"), true),
        (earlier.clone() + &replica("/data/7003", "dump.rdb"), true),
        (earlier + &replica("/data", "dump.rdb"), false),
        (replica("/data/7000-7003", "dump.rdb"), true),
        (replica("/data/17003", "dump.rdb"), true),
        (replica("/data/7003", "dump.rdb") + &other_host("/data"), true),
        (other_host("/data/7001"), true),
    ];
    for (paths, is_withheld) in cases {
        let text = what_if("-v --single --trials 1", &format!("{paths}{replies}")).text();
        assert_eq!(text.contains(NO_PLAN), is_withheld, "{paths}{text}");
        assert_eq!(text.contains("1. Copy"), !is_withheld, "{paths}{text}");
    }
}
