//! Ctrl-C stops a long run, and a slow formation names the way around it.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};

use tempfile::TempDir;

use crate::support::program::{interrupt, program};

/// The steps begin after a few events, and the end takes minutes.
const ENDLESS: &str = r#"
title = "t"
end = "20h"
[replication]
replicas = 40
form = "none"
[[client]]
kind = "writer"
node = "n1"
rate = 100
[[step]]
at = "20h"
expect.role = { n1 = "replica" }
"#;

fn start(dir: &TempDir, scenario: &str, words: &[&str]) -> Child {
    let file = dir.path().join("long.toml");
    std::fs::write(&file, scenario).expect("a file");
    let mut command = program(words);
    command.arg(file).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.spawn().expect("the program starts")
}

#[test]
fn ctrl_c_ends_a_run_with_what_it_has() {
    let dir = TempDir::new().expect("a folder");
    for (words, said) in [
        (&["run"][..], "Stopped early. No check has failed so far."),
        (&["run", "--format", "json"], "\"stopped\": true"),
        (&["explain"], "later expectations were not checked"),
        (&["lab"], "stopped after 0 of"),
    ] {
        let mut child = start(&dir, ENDLESS, words);
        interrupt(&mut child);
        let output = child.wait_with_output().expect("it ends");
        let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8");
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        assert_eq!(output.status.code(), Some(130), "{words:?}: {text}");
        assert!(text.contains(said) && !text.contains("FAILED"), "{words:?}: {text}");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_slow_formation_names_the_settled_start() {
    let dir = TempDir::new().expect("a folder");
    let scenario = r#"
        title = "t"
        end = "1s"
        [cluster]
        masters = 250
        form = "nodes.conf"
    "#;
    let mut child = start(&dir, scenario, &["run"]);
    let mut lines = BufReader::new(child.stderr.take().expect("a pipe")).lines();
    let note = lines.next().expect("a note").expect("UTF-8");
    assert!(note.contains("form = \"settled\""), "{note}");
    interrupt(&mut child);
    assert!(lines.any(|line| line.is_ok_and(|line| line.contains("still forming"))));
    assert_eq!(child.wait().expect("it ends").code(), Some(130));
}
