//! Tests that sweep over many cases. `cargo test` runs a sample of each sweep, and
//! `SLOTSCOPE_EXHAUSTIVE=1` all of it.

use std::io::Write as _;
use std::sync::Once;

/// Returns `all` in an exhaustive run, and `sample` otherwise.
pub fn choose<T>(sample: T, all: T) -> T {
    static NOTE: Once = Once::new();
    // A run that updates generated files must update all of them.
    let is_set = |name| std::env::var_os(name).is_some_and(|value| value == "1");
    if is_set("SLOTSCOPE_EXHAUSTIVE") || is_set("SLOTSCOPE_BLESS") {
        return all;
    }
    NOTE.call_once(|| {
        // The harness hides what a passing test prints, but not this.
        let note = "skipped: all but a sample of each sweep; .ci/run exhaustive runs the rest";
        let _ = writeln!(std::io::stderr(), "{note}");
    });
    sample
}

/// Returns all cases in an exhaustive run, and otherwise the first one and each `step`th after it.
pub fn every<T>(step: usize, cases: impl IntoIterator<Item = T>) -> Vec<T> {
    cases.into_iter().step_by(choose(step, 1)).collect()
}
