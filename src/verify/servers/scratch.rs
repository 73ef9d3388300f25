//! Temporary folders for real servers. A run that is killed cannot clean up, so each run removes
//! what dead runs have left.
//!
//! A run holds a lock on its folder, which the kernel releases however the run ends. A folder that
//! can be locked therefore has no owner.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Child;
use std::time::Duration;

use engine::base::Error;
use support::process::{Signal, signal_group, start_time};
use support::{is_own, lock_within, temporary};

const PREFIX: &str = "slotscope-scratch-";
const RANDOM_CHARS: usize = 10;
const SHARED_MEMORY: &str = "/dev/shm";
/// The file that lists the process groups of a folder: the id and start time of each leader.
const GROUPS: &str = ".process-groups";

/// A folder that is removed on drop, or else by a later run.
#[derive(Debug)]
pub(crate) struct Scratch {
    // Must be dropped before the lock.
    dir: tempfile::TempDir,
    _lock: File,
}

impl Scratch {
    /// Creates a folder, in memory if `in_memory` is set and the system allows it.
    pub fn new(in_memory: bool) -> Result<Scratch, Error> {
        let memory = PathBuf::from(SHARED_MEMORY);
        let disk = std::env::temp_dir();
        remove_abandoned(&memory);
        remove_abandoned(&disk);
        let parent = if in_memory && memory.is_dir() { memory } else { disk };
        Scratch::within(&parent)
            .map_err(|e| Error::new(e.to_string()).at(parent.display()).caused_by(e))
    }

    fn within(parent: &Path) -> io::Result<Scratch> {
        let mut builder = temporary(0o700);
        builder.prefix(PREFIX).rand_bytes(RANDOM_CHARS);
        // Until the folder is locked, another run may treat it as abandoned and remove it.
        loop {
            let dir = builder.tempdir_in(parent)?;
            let lock = match File::open(dir.path()) {
                Err(e) if e.kind() == io::ErrorKind::NotFound => continue,
                opened => opened?,
            };
            if lock_within(&lock, Duration::ZERO) && dir.path().exists() {
                return Ok(Scratch { dir, _lock: lock });
            }
        }
    }

    pub fn path(&self) -> &Path {
        self.dir.path()
    }

    /// Records a child that leads a process group, so that a later run can end the group.
    pub fn record(&self, child: &Child) {
        let Some(started) = start_time(child.id()) else { return };
        let file = File::options().create(true).append(true).open(self.path().join(GROUPS));
        let line = format!("{} {started}\n", child.id());
        // The record only matters if this run is killed, so a failure need not end the trial.
        let _ = file.and_then(|mut file| file.write_all(line.as_bytes()));
    }
}

/// Removes this user's folders in `parent` whose runs have died, and ends their processes.
fn remove_abandoned(parent: &Path) {
    let Ok(entries) = fs::read_dir(parent) else { return };
    for entry in entries.flatten() {
        let name = entry.file_name();
        let random = name.to_str().and_then(|name| name.strip_prefix(PREFIX));
        if random.is_none_or(|random| random.len() != RANDOM_CHARS) {
            continue;
        }
        // The metadata of an entry does not follow symbolic links.
        if !entry.metadata().is_ok_and(|meta| meta.is_dir() && is_own(&meta)) {
            continue;
        }
        let Ok(lock) = File::open(entry.path()) else { continue };
        if lock.try_lock().is_ok() {
            end_processes(&entry.path());
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}

fn end_processes(dir: &Path) {
    let text = fs::read_to_string(dir.join(GROUPS)).unwrap_or_default();
    for (id, started) in text.lines().filter_map(|line| line.split_once(' ')) {
        let Ok(id) = id.parse::<u32>() else { continue };
        // With another start time, the id now belongs to an unrelated process.
        if start_time(id).as_deref() == Some(started) {
            let _ = signal_group(id, Signal::KILL);
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
    use std::process::Command;

    use super::*;

    #[test]
    fn only_the_folders_and_processes_of_dead_runs_are_removed() {
        let parent = tempfile::tempdir().expect("a folder");
        let sleeper = || Command::new("sleep").arg("600").process_group(0).spawn().expect("sleep");
        let mut of_live_run = sleeper();
        let mut orphan = sleeper();
        let mut unrelated = sleeper();
        let live = Scratch::within(parent.path()).expect("a folder");
        live.record(&of_live_run);
        let dead = parent.path().join(format!("{PREFIX}0123456789"));
        let users = parent.path().join(format!("{PREFIX}notes"));
        for dir in [&dead, &users] {
            fs::create_dir(dir).expect("a folder");
        }
        let started = start_time(orphan.id()).expect("it runs");
        let groups = format!("{} earlier\n{} {started}\n", unrelated.id(), orphan.id());
        fs::write(dead.join(GROUPS), groups).expect("a file");

        remove_abandoned(parent.path());

        assert!(live.path().exists() && users.exists() && !dead.exists());
        assert_eq!(orphan.wait().expect("it ends").signal(), Some(9));
        for child in [&mut of_live_run, &mut unrelated] {
            support::process::signal(child.id(), Signal::TERM).expect("it runs");
            assert_eq!(child.wait().expect("it ends").signal(), Some(15));
        }
    }
}
