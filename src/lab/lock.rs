//! A lock that ensures only one process writes to a results file. The kernel releases it when the
//! process exits. A `.pid` file next to the results identifies the owner.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use crate::base::tr;
use crate::files::lock_within;

/// How long to wait for the lock, since a process that was just killed may still hold it.
const LOCK_TIMEOUT: Duration = Duration::from_secs(1);

/// A lock on a results file. The lock is held until that file is closed. Dropping this value only
/// removes the `.pid` file.
#[derive(Debug)]
pub(super) struct Lock {
    /// The `.pid` file.
    pid_file: PathBuf,
}

impl Lock {
    /// Locks a results file and records this process in a `.pid` file next to it.
    ///
    /// # Errors
    /// If another process holds the lock. The message identifies that process.
    pub fn acquire(file: &File, path: &Path) -> Result<Lock, String> {
        let note = path.with_extension("pid");
        if !lock_within(file, LOCK_TIMEOUT) {
            return Err(locked_message(path, &note));
        }
        // Ignore errors, since the only consequence is a less helpful message in other processes.
        let _ = fs::write(&note, format!("{} {}", std::process::id(), host_name()));
        Ok(Lock { pid_file: note })
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.pid_file);
    }
}

fn locked_message(path: &Path, note: &Path) -> String {
    let noted = fs::read_to_string(note).unwrap_or_default();
    let path = path.display();
    match noted.split_once(' ') {
        Some((pid, at)) if at == host_name() => {
            tr!("{path}: process {pid} is writing it", "{path}：进程 {pid} 正在写这个文件")
        }
        Some((pid, at)) => tr!(
            "{path}: process {pid} on {at} is writing it",
            "{path}：{at} 上的进程 {pid} 正在写这个文件"
        ),
        None => tr!("{path}: another process is writing it", "{path}：另一个进程正在写这个文件"),
    }
}

/// Returns this machine's host name. The `.pid` file includes it, because the folder may be on a
/// network share.
fn host_name() -> String {
    let name = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    name.trim().to_string()
}
