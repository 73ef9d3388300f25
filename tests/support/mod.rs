//! Shared by the tests: running the program, reading the repository, and a simulated cluster.

pub mod broken;
mod cluster;
pub mod english;
pub mod files;
pub mod memory;
pub mod program;
pub mod settled;
#[path = "../../src/engine/base/sweep.rs"]
pub mod sweep;
pub mod transcript;

use std::io::Write as _;

pub use cluster::{Cluster, SETTINGS, ask_when_free};

/// Notes that a test is skipped because something is missing here. With `SLOTSCOPE_REQUIRE_TOOLS`
/// set, as in CI, that is a failure.
#[track_caller]
pub fn skip(why: &str) {
    assert!(std::env::var_os("SLOTSCOPE_REQUIRE_TOOLS").is_none(), "{why}");
    // The harness hides what a passing test prints, but not this.
    let _ = writeln!(std::io::stderr(), "skipped: {why}");
}

/// Panics with the rule and all violations.
pub fn no_mistakes(rule: &str, mistakes: &[String]) {
    assert!(mistakes.is_empty(), "{rule}\n  {}", mistakes.join("\n  "));
}
