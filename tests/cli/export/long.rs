//! Exports of long runs: memory does not grow with the number of writes, and runs beyond the limits
//! are rejected immediately.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

use std::path::{Path, PathBuf};

use crate::support::memory::{self, Measured};
use crate::support::program::program;
use crate::support::transcript::transcripts;

transcripts![too_long];

/// Writes a scenario in which a master is killed while a client sends 500 writes a second.
fn scenario(dir: &Path, end: &str) -> PathBuf {
    let path = dir.join("long.toml");
    let text = format!(
        "title = \"long\"\nend = \"{end}\"\n[cluster]\nmasters = 3\nreplicas-per-master = \
         1\nconfig = {{ cluster-node-timeout = 2000 }}\nform = \"nodes.conf\"\n[[client]]\nkind = \
         \"app\"\nrate = 500\n[[step]]\nat = \"5s\"\ndo.kill = \"n1\"\n"
    );
    std::fs::write(&path, text).expect("written");
    path
}

fn slotscope(words: &[&Path]) -> Measured {
    memory::run(&mut program(words))
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn exports_use_no_more_memory_for_more_writes() {
    const MOST: u64 = 160 << 20;
    let dir = tempfile::tempdir().expect("a folder");
    let file = scenario(dir.path(), "80s");
    let page = dir.path().join("page.html");
    let picture = dir.path().join("picture.svg");
    let output = slotscope(&["export".as_ref(), &file, "--html".as_ref(), &page]);
    assert_eq!(output.code, Some(0), "{}", output.text);
    assert!(output.peak < MOST, "{} MiB", output.peak >> 20);
    let size = std::fs::metadata(&page).expect("a page").len();
    assert!(size < 4_000_000, "the run is compressed: {size} bytes");
    let output = slotscope(&[
        "shot".as_ref(),
        &file,
        "--at".as_ref(),
        "80s".as_ref(),
        "--svg".as_ref(),
        &picture,
    ]);
    assert!(output.code == Some(0) && output.text.starts_with("Wrote "), "{}", output.text);
    assert!(output.peak < MOST, "{} MiB", output.peak >> 20);
}
