//! What counts as an outage of a master with replicas.

use std::path::Path;

use engine::base::Dur;
use engine::service::Availability;
use engine::trace::Level;
use slotscope::scenario;

fn downtime(text: &str) -> Dur {
    let scenario = scenario::parse("story", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
    Availability::of(&scenario.run(1, Level::Headline).world).downtime()
}

/// n1 dies. The sentinel names n2 for some milliseconds, and then n3, which dies at 3 s.
fn downtime_if_n2_is_named_for(ms: u64) -> Dur {
    let later = 1000 + ms;
    downtime(&format!(
        r#"
        title = "Two successors"
        end = "5s"
        replication.replicas = 2
        sentinel = {{ sentinels = 1, quorum = 1, down-after-milliseconds = 60000 }}
        step = [
            {{ at = "500ms", do.command = {{ node = "n2", run = "REPLICAOF NO ONE" }} }},
            {{ at = "500ms", do.command = {{ node = "n3", run = "REPLICAOF NO ONE" }} }},
            {{ at = "1s", do.kill = "n1" }},
            {{ at = "1s", do.command = {{ node = "s1", run = "SENTINEL REMOVE mymaster" }} }},
            {{ at = "1s", do.command = {{ node = "s1", run = "SENTINEL MONITOR mymaster {{n2.ip}} {{n2.port}} 1" }} }},
            {{ at = "{later}ms", do.command = {{ node = "s1", run = "SENTINEL REMOVE mymaster" }} }},
            {{ at = "{later}ms", do.command = {{ node = "s1", run = "SENTINEL MONITOR mymaster {{n3.ip}} {{n3.port}} 1" }} }},
            {{ at = "3s", do.kill = "n3" }},
        ]
        "#
    ))
}

#[test]
fn clients_only_stay_with_a_master_that_was_named_long_enough_to_find_it() {
    assert_eq!(downtime_if_n2_is_named_for(20), Dur::secs(2));
    assert_eq!(downtime_if_n2_is_named_for(200), Dur::ZERO);
}

#[test]
fn a_master_waits_twice_for_a_slow_disk_to_rewrite_its_configuration() {
    let story = r#"
        title = "A slow disk"
        end = "4s"
        replication.replicas = 0
        step = [
            { at = "500ms", do.command = { node = "n1", run = "CONFIG REWRITE" } },
            { at = "1s", do.slow-disk = { node = "n1", extra = "300ms" } },
            { at = "2s", do.command = { node = "n1", run = "CONFIG REWRITE" } },
        ]
    "#;
    assert_eq!(downtime(story), Dur::ms(600));
}
