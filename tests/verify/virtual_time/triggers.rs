//! Steps that wait for an event in the log of a real server.

use super::{Folder, server_of};

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_step_can_wait_for_the_handover_of_an_atomic_migration() {
    let scenario = r#"
        title = "A kill right after a handover"
        end = "4s"
        [cluster]
        form = "nodes.conf"
        config = { repl-diskless-sync-delay = 0 }
        [[step]]
        at = "1s"
        do.command = { node = "n1", run = "CLUSTER MIGRATESLOTS SLOTSRANGE 0 9 NODE {n2.id}" }
        [[step]]
        after = { what = "move-taken", on = "n2", about = "n1" }
        do.kill = "n3"
        [[step]]
        at = "4s"
        expect.role = { n3 = "down" }
    "#;
    let server = server_of("valkey-9.1");
    let run = Folder::with(scenario).run("run", &server.path, &[]);
    assert_eq!(run.code, Some(0), "{}", run.text());
}
