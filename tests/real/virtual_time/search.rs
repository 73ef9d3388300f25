//! `hunt --server`, and reports that a real program has confirmed.

use super::{Folder, cluster_with, servers};

#[test]
#[ignore = "reduces a run of real servers"]
fn a_crash_is_found_reduced_and_saved() {
    let Some(server) = servers().into_iter().next() else { return };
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
        "title = 't'\nend = '2s'\n[cluster]\nmasters = 3\nreplicas-per-master = 1\n\
         form = 'nodes.conf'\nconfig = {{ repl-diskless-sync-delay = 0 }}\n\
         [[step]]\nat = '0s'\ndo.command = {{ node = 'n2', run = '{command}' }}\n\
         [[step]]\nat = '0s'\ndo.cut = {{ from = 'n4', to = ['n1'] }}\n\
         [[step]]\nat = '1s'\ndo.command = {{ node = 'n4', run = 'CLUSTER FAILOVER {failover}' }}\n\
         [[step]]\nat = '2s'\nexpect.role = {{ n4 = 'master' }}\n"
    ))
}

#[test]
fn a_win_is_judged_by_the_logs_of_the_voters_unless_one_is_silent() {
    for server in servers() {
        for (failover, command, unchecked) in [
            ("FORCE", "PING", "newer-claim-wins)"),
            ("TAKEOVER", "PING", "newer-claim-wins)"),
            ("FORCE", "CONFIG SET loglevel warning", "newer-claim-wins, win-by-majority"),
        ] {
            let run = election(failover, command).run("run", &server.path, &[]);
            assert_eq!(run.code, Some(0), "{}", run.text());
            let words = Vec::from_iter(run.out.split_whitespace()).join(" ");
            assert!(words.contains(&format!("(not checked: {unchecked}")), "{words}");
        }
    }
}
