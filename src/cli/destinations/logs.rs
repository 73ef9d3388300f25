//! The folder of `--log`. Its logs look like those of any Redis server, so a hidden file lists the
//! ones that Slotscope wrote, each with its checksum.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Component, Path, PathBuf};

use crc::{CRC_64_XZ, Crc};

use super::kind::start_of;
use engine::base::Error;
use support::{replace_file, write_error};

const LIST: &str = ".slotscope-logs";
const CHECKSUM: Crc<u64> = Crc::<u64>::new(&CRC_64_XZ);

pub(in crate::cli) struct Log {
    /// The path inside the folder of `--log`.
    pub name: PathBuf,
    pub bytes: Vec<u8>,
}

pub(in crate::cli) fn log_name(node: &str) -> PathBuf {
    format!("{node}.log").into()
}

/// Writes the logs of a run, and removes those of earlier runs.
pub(in crate::cli) fn replace_logs(dir: &Path, logs: &[Log]) -> Result<(), Error> {
    let mut stale = EarlierLogs::read(dir).names();
    add_logs(dir, logs)?;
    for log in logs {
        stale.remove(&log.name);
    }
    for name in stale {
        let path = dir.join(&name);
        fs::remove_file(&path).map_err(|e| write_error(&path, e))?;
        for folder in name.ancestors().skip(1).filter(|it| !it.as_os_str().is_empty()) {
            // This fails unless the folder is empty now.
            let _ = fs::remove_dir(dir.join(folder));
        }
    }
    replace_file(&dir.join(LIST), list_of(logs).as_bytes())
}

/// Writes logs beside those that the folder has. None is replaced until all are written. Several
/// threads or processes may do this at once.
pub(in crate::cli) fn add_logs(dir: &Path, logs: &[Log]) -> Result<(), Error> {
    let fail = |e| write_error(dir, e);
    fs::create_dir_all(dir).map_err(fail)?;
    let parts =
        tempfile::Builder::new().prefix(".logs.").suffix(".part").tempdir_in(dir).map_err(fail)?;
    let part = |index: usize| parts.path().join(index.to_string());
    for (index, log) in logs.iter().enumerate() {
        fs::write(part(index), &log.bytes).map_err(fail)?;
    }
    let mut list = File::options().create(true).append(true).open(dir.join(LIST)).map_err(fail)?;
    list.write_all(list_of(logs).as_bytes()).map_err(fail)?;
    for (index, log) in logs.iter().enumerate() {
        let path = dir.join(&log.name);
        fs::create_dir_all(path.parent().unwrap_or(dir)).map_err(fail)?;
        let is_link_or_pipe = fs::symlink_metadata(&path).is_ok_and(|old| !old.is_file());
        if is_link_or_pipe {
            replace_file(&path, &log.bytes)?;
        } else {
            fs::rename(part(index), &path).map_err(fail)?;
        }
    }
    Ok(())
}

fn list_of(logs: &[Log]) -> String {
    logs.iter().map(|log| list_line(&log.name, &log.bytes) + "\n").collect()
}

fn list_line(name: &Path, bytes: &[u8]) -> String {
    format!("{:016x} {}", CHECKSUM.checksum(bytes), name.display())
}

/// The logs that earlier runs wrote into a folder.
pub(super) struct EarlierLogs<'a> {
    dir: &'a Path,
    /// Those that are unchanged since. `None` if the folder has no list, as before 0.1.9.
    listed: Option<BTreeSet<PathBuf>>,
}

impl EarlierLogs<'_> {
    pub fn read(dir: &Path) -> EarlierLogs<'_> {
        let list = fs::read_to_string(dir.join(LIST)).ok();
        let listed =
            list.map(|list| list.lines().filter_map(|it| unchanged_log(dir, it)).collect());
        EarlierLogs { dir, listed }
    }

    pub fn contains(&self, name: &Path) -> bool {
        match &self.listed {
            Some(listed) => listed.contains(name),
            None => begins_like_a_simulation(&self.dir.join(name)),
        }
    }

    fn names(self) -> BTreeSet<PathBuf> {
        if let Some(listed) = self.listed {
            return listed;
        }
        let entries = fs::read_dir(self.dir).into_iter().flatten().flatten();
        let names = entries.map(|entry| PathBuf::from(entry.file_name()));
        // A log with another name may be a copy that the user wants to keep.
        names.filter(|name| has_default_name(name) && self.contains(name)).collect()
    }
}

/// Returns the log on a line of the list, if it still has that checksum.
fn unchanged_log(dir: &Path, line: &str) -> Option<PathBuf> {
    let name = Path::new(line.split_once(' ')?.1);
    let path = dir.join(name);
    // Anybody may have written the list.
    let is_inside = name.components().all(|part| matches!(part, Component::Normal(_)));
    if !is_inside || name.extension()? != "log" || !path.is_file() {
        return None;
    }
    (list_line(name, &fs::read(path).ok()?) == line).then(|| name.into())
}

/// Returns whether this is `n1.log`, `s2.log` or the like.
fn has_default_name(name: &Path) -> bool {
    let name = name.to_string_lossy();
    let number = name.strip_prefix(['n', 's']).and_then(|rest| rest.strip_suffix(".log"));
    number.is_some_and(|number| number.parse::<u32>().is_ok())
}

/// Returns whether a log begins with a start in the first hour of the simulated calendar, under the
/// id of a host's first process: 1001, 1101 and so on.
fn begins_like_a_simulation(path: &Path) -> bool {
    let start = start_of(path);
    let Some((pid, line)) = start.split_once(':') else { return false };
    pid.parse::<u32>().is_ok_and(|pid| pid > 1000 && pid % 100 == 1)
        && line.get(1..).is_some_and(|rest| rest.starts_with(" 01 Jan 2026 00:"))
        && start.contains(&format!("pid={pid}, just started"))
}
