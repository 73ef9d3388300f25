//! Locks for files that only one process may write at a time.

use std::fs::{File, TryLockError};
use std::time::Duration;

/// Locks the file until it is closed. Returns `false` if another process still holds the lock after
/// `patience`. The kernel releases the lock no matter how the process exits. Always succeeds on
/// network file systems that don't support locking.
pub fn lock_within(file: &File, patience: Duration) -> bool {
    const STEP: Duration = Duration::from_millis(5);
    let mut left = patience;
    while let Err(TryLockError::WouldBlock) = file.try_lock() {
        if left.is_zero() {
            return false;
        }
        std::thread::sleep(STEP);
        left = left.saturating_sub(STEP);
    }
    true
}
