//! Data that a frozen process does not read stays in the buffers of its peer.

use super::{Folder, servers};

fn frozen_replica(buffer_limit: &str) -> Folder {
    Folder::with(&format!(
        r#"
        title = "A replica is frozen while 9 MB are written"
        end = "7s"
        [replication.config]
        repl-diskless-sync-delay = 0
        repl-backlog-size = "1mb"
        client-output-buffer-limit = "replica {buffer_limit} 0 0"
        [[client]]
        kind = "app"
        rate = 30
        keys = 10
        value-size = 100000
        [[step]]
        at = "1s"
        do.pause = "n2"
        [[step]]
        at = "4s"
        do.resume = "n2"
        [[step]]
        at = "7s"
        expect.writes.lost = 0
        "#
    ))
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn unread_data_fills_the_buffer_of_a_frozen_replica() {
    for server in servers() {
        for (limit, is_dropped) in [("1mb", true), ("64mb", false)] {
            let folder = frozen_replica(limit);
            let run = folder.run("run", &server.path, &["--log", "logs"]);
            assert_eq!(run.code, Some(0), "{}", run.text());
            let log = std::fs::read_to_string(folder.path("logs/n1.log")).expect("a log");
            assert_eq!(log.contains("output buffer limits"), is_dropped, "{limit}");
        }
    }
}
