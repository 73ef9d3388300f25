//! Shared by the tests: running the program, reading the repository, and a simulated cluster.

pub mod broken;
mod cluster;
pub mod english;
pub mod files;
pub mod hang;
pub mod memory;
pub mod program;
pub mod random;
pub mod settled;
pub mod transcript;

pub use cluster::{Cluster, SETTINGS, ask_when_free};

/// Panics unless redis-server and redis-cli of the simulated version are installed.
#[track_caller]
pub fn require_redis() {
    if let Some(why) = verify::missing() {
        panic!("{why}");
    }
}

/// Panics with the rule and all violations.
pub fn no_mistakes(rule: &str, mistakes: &[String]) {
    assert!(mistakes.is_empty(), "{rule}\n  {}", mistakes.join("\n  "));
}
