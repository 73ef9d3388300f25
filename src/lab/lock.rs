//! A lock that ensures only one process writes to a results file. The kernel releases it when the
//! process exits. A `.pid` file next to the results identifies the owner. It names the machine too,
//! because the folder may be on a network share.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use engine::base::{Error, error};
use support::{host_name, lock_within, path_error, writers_lock};

/// How long to wait for the lock, since a process that was just killed may still hold it.
const LOCK_TIMEOUT: Duration = Duration::from_secs(1);

/// A lock on a results file. To release it, drop this value and close that file.
#[derive(Debug)]
pub(super) struct Lock {
    pid_file: PathBuf,
    _locked: File,
}

impl Lock {
    /// Locks a results file and records this process in a `.pid` file next to it.
    ///
    /// # Errors
    /// If another process holds the lock. The message identifies that process.
    pub fn acquire(file: &File, path: &Path) -> Result<Lock, Error> {
        let pid_file = path.with_extension("pid");
        let locked = writers_lock(file, path).map_err(|e| path_error(path, &e))?;
        if !lock_within(&locked, LOCK_TIMEOUT) {
            return Err(locked_message(path, &pid_file));
        }
        // Ignore errors, since the only consequence is a less helpful message in other processes.
        let _ = fs::write(&pid_file, format!("{} {}", std::process::id(), host_name()));
        Ok(Lock { pid_file, _locked: locked })
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.pid_file);
    }
}

fn locked_message(path: &Path, pid_file: &Path) -> Error {
    let owner = fs::read_to_string(pid_file).unwrap_or_default();
    let path = path.display();
    match owner.split_once(' ') {
        Some((pid, at)) if at == host_name() => {
            error!("{path}: process {pid} is writing it", "{path}：进程 {pid} 正在写这个文件")
        }
        Some((pid, at)) => error!(
            "{path}: process {pid} on {at} is writing it",
            "{path}：{at} 上的进程 {pid} 正在写这个文件"
        ),
        None => error!("{path}: another process is writing it", "{path}：另一个进程正在写这个文件"),
    }
}
