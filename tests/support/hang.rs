//! The one limit on real time that tests have. It only ends a test that hangs, so no busy machine
//! reaches it.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // it watches the real clock

use std::io::Write as _;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

pub const LIMIT: Duration = Duration::from_mins(15);
/// A wait of this many seconds only ends within the limit if the program skips it.
pub const SECONDS_BEYOND_LIMIT: u64 = LIMIT.as_secs() + 100;
const POLL: Duration = Duration::from_millis(10);

/// Polls until `look` returns a value. Returns `None` at the limit.
pub fn poll<T>(mut look: impl FnMut() -> Option<T>) -> Option<T> {
    let begin = Instant::now();
    loop {
        let found = look();
        if found.is_some() || begin.elapsed() > LIMIT {
            return found;
        }
        std::thread::sleep(POLL);
    }
}

/// Like [`poll`], but panics at the limit. `what` is a clause.
#[track_caller]
pub fn poll_until<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    let Some(found) = poll(look) else { panic!("never saw that {what}") };
    found
}

/// Returns whether a condition comes to hold.
pub fn eventually(mut holds: impl FnMut() -> bool) -> bool {
    poll(|| holds().then_some(())).is_some()
}

/// Returns the result of a call that blocks. Nothing can interrupt such a call, so at the limit
/// this names it and ends all tests.
pub fn guarded<T>(name: &str, call: impl FnOnce() -> T) -> T {
    let (running, ended) = mpsc::channel::<()>();
    std::thread::scope(|scope| {
        scope.spawn(move || {
            if ended.recv_timeout(LIMIT) == Err(RecvTimeoutError::Timeout) {
                // `eprintln!` would be captured, and lost.
                let _ = writeln!(std::io::stderr(), "{name} hangs");
                std::process::exit(101);
            }
        });
        let _running = running;
        call()
    })
}
