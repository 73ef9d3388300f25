//! The files that a command reads. [`Output`](super::Output) refuses to replace them, because the
//! logs and replies of an incident cannot be made again.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use same_file::Handle;

/// Each path as it was given, and in its canonical form. Unset in programs that use the library,
/// which may write what they have read.
static INPUTS: OnceLock<Mutex<BTreeSet<PathBuf>>> = OnceLock::new();
static IS_COMPLETE: AtomicBool = AtomicBool::new(false);

/// Protects every file that this process reads from now on.
pub fn protect_inputs() {
    INPUTS.get_or_init(Mutex::default);
}

/// From now on, this process reads only the files that it has read before. So the texts that a
/// browser sends cannot name others.
pub fn allow_no_new_inputs() {
    IS_COMPLETE.store(true, Relaxed);
}

/// Does not look at the disk, so the answer tells nothing about what is there.
pub(super) fn may_read(path: &Path) -> bool {
    !IS_COMPLETE.load(Relaxed) || inputs().is_some_and(|inputs| inputs.contains(path))
}

/// Opens a user's file for reading, and notes it as an input.
pub fn open_input(path: &Path) -> io::Result<File> {
    note_input(path);
    File::open(path)
}

/// Notes an input that is not opened with [`open_input`].
pub fn note_input(path: &Path) {
    if let Some(mut inputs) = inputs() {
        inputs.insert(path.into());
        inputs.extend(fs::canonicalize(path));
    }
}

/// Returns whether the path leads to a protected file. Pipes and devices have nothing to lose.
pub(super) fn is_input(path: &Path) -> bool {
    let Some(inputs) = inputs() else { return false };
    let Ok(path) = fs::canonicalize(path) else { return false };
    path.is_file() && (inputs.contains(&path) || is_standard_input(&path))
}

fn is_standard_input(path: &Path) -> bool {
    match (Handle::stdin(), Handle::from_path(path)) {
        (Ok(stdin), Ok(file)) => stdin == file,
        _ => false,
    }
}

fn inputs() -> Option<MutexGuard<'static, BTreeSet<PathBuf>>> {
    Some(INPUTS.get()?.lock().unwrap_or_else(PoisonError::into_inner))
}
