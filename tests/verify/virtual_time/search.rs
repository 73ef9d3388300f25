//! `hunt --server`, and reports that a real program has confirmed.

use super::{Folder, Server, cluster_with, servers};

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_crash_is_found_reduced_and_saved() {
    let server = servers().remove(0);
    let crash = "do.command = { node = 'n2', run = 'DEBUG ASSERT' }";
    let folder = Folder::with(&cluster_with(&[(1, crash)]));
    let words =
        ["--seeds", "1..1", "--faults", "pause", "--check", "no-crashes", "--save", "f.toml"];
    let found = folder.run("hunt", &server.path, &words);
    assert_eq!(found.code, Some(3), "{}", found.text());
    found.has(&["n2 crashed", "DEBUG ASSERT", "to 1,", "slotscope run f.toml --server"]);
    std::fs::rename(folder.path("f.toml"), folder.path("s.toml")).expect("saved");
    assert_eq!(folder.run("run", &server.path, &[]).code, Some(0));
}

/// A replica asks for a failover, and a master is sent a command before that.
fn election(failover: &str, command: &str) -> Folder {
    Folder::with(&format!(
        r#"
        title = "A replica that is cut off from its master takes over"
        end = "2s"
        [cluster]
        masters = 3
        replicas-per-master = 1
        form = "nodes.conf"
        config = {{ repl-diskless-sync-delay = 0 }}
        [[step]]
        at = "0s"
        do.command = {{ node = "n2", run = "{command}" }}
        [[step]]
        at = "0s"
        do.cut = {{ from = "n4", to = ["n1"] }}
        [[step]]
        at = "1s"
        do.command = {{ node = "n4", run = "CLUSTER FAILOVER {failover}" }}
        [[step]]
        at = "2s"
        expect.role = {{ n4 = "master" }}
        "#
    ))
}

/// Returns the list of invariants that a successful run could not check.
fn unchecked_invariants(folder: &Folder, server: &Server) -> String {
    let run = folder.run("run", &server.path, &[]);
    assert_eq!(run.code, Some(0), "{}", run.text());
    let (_, rest) = run.out.split_once("(not checked: ").expect(&run.out);
    let (names, _) = rest.split_once(')').expect(&run.out);
    names.to_string()
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_win_is_judged_by_the_logs_of_the_voters() {
    for server in servers() {
        for failover in ["FORCE", "TAKEOVER"] {
            let folder = election(failover, "PING");
            assert_eq!(unchecked_invariants(&folder, &server), "newer-claim-wins", "{failover}");
        }
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_win_is_not_judged_if_a_voter_does_not_log_its_vote() {
    for server in servers() {
        let folder = election("FORCE", "CONFIG SET loglevel warning");
        let unchecked = unchecked_invariants(&folder, &server);
        assert!(unchecked.starts_with("newer-claim-wins, win-by-majority"), "{unchecked}");
    }
}
