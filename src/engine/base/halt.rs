//! Ends work that cannot go on, from deep inside a run.
//!
//! A halt unwinds the stack, so that no loop has to ask for it, and real servers are stopped by
//! their destructors. It never changes a result: work either finishes as always, or not at all.

use std::panic::resume_unwind;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// Maximum size in bytes of the data that a run writes.
pub const MAX_DATA_BYTES: u64 = 4 << 30;
/// What a key without its value counts towards that limit.
pub const KEY_BYTES: u64 = 100;

static IS_INTERRUPTED: AtomicBool = AtomicBool::new(false);
static IS_EXPECTED: AtomicBool = AtomicBool::new(false);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Halt {
    Interrupted,
    TooMuchData,
}

impl Halt {
    /// Unwinds to the next `catch`. A program that uses the library gets an ordinary panic.
    pub fn raise(self) -> ! {
        assert!(IS_EXPECTED.load(Relaxed), "the run cannot go on: {self:?}");
        resume_unwind(Box::new(self))
    }
}

pub fn if_interrupted() {
    if IS_INTERRUPTED.load(Relaxed) {
        Halt::Interrupted.raise();
    }
}

/// Halts all runs of this process at their next event.
pub fn interrupt() {
    IS_INTERRUPTED.store(true, Relaxed);
}

/// Runs a whole command, whose caller reports a halt.
pub fn supervise<T>(command: impl FnOnce() -> T) -> Result<T, Halt> {
    IS_EXPECTED.store(true, Relaxed);
    catch(command)
}

pub fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Halt> {
    let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(work));
    result.map_err(|payload| *payload.downcast().unwrap_or_else(|panic| resume_unwind(panic)))
}

/// Returns `None` if the work is interrupted, for a caller that has earlier results to show.
pub fn unless_interrupted<T>(work: impl FnOnce() -> T) -> Option<T> {
    match catch(work) {
        Ok(result) => Some(result),
        Err(Halt::Interrupted) => None,
        Err(other) => other.raise(),
    }
}
