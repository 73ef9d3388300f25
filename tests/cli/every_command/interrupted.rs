//! Ctrl-C stops every command in the middle of a trial.

use std::process::Stdio;

use tempfile::TempDir;

use crate::support::program::{interrupt, program};

/// One trial takes far longer than the tests may.
const A_MONTH: &str = r#"
title = "A master dies every day"
end = "31d"

[cluster]
form = "settled"
config = { cluster-node-timeout = "1s" }

[[step]]
at = "1s"
do.kill = "n1"
for = "10s"
times = 30
every = "24h"
"#;

#[test]
fn ctrl_c_does_not_wait_for_a_trial() {
    let dir = TempDir::new().expect("a folder");
    std::fs::write(dir.path().join("month.toml"), A_MONTH).expect("a file");
    for words in [
        &["lab", "budget", "month.toml"][..],
        &["lab", "versions", "month.toml"],
        &["lab", "no-return", "month.toml", "n_failovers > 0"],
    ] {
        let mut command = program(words);
        command.current_dir(dir.path()).stdout(Stdio::null()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the program starts");
        interrupt(&mut child);
        let output = child.wait_with_output().expect("it ends");
        let warning = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(130), "{words:?}: {warning}");
        assert!(warning.contains("stopped"), "{words:?}: {warning}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn ctrl_c_leaves_no_part_of_a_recording() {
    let dir = TempDir::new().expect("a folder");
    let words = ["export", "failover", "--set", "end=1h", "--frames", "5", "--cast", "run.cast"];
    let mut command = program(words);
    let mut child =
        command.current_dir(dir.path()).stderr(Stdio::null()).spawn().expect("it starts");
    interrupt(&mut child);
    assert_eq!(child.wait().expect("it ends").code(), Some(130));
    assert_eq!(std::fs::read_dir(dir.path()).expect("a folder").count(), 0);
}
