//! Replaces files atomically. Even if the disk fills up, the process is killed or another program
//! interferes, a file has either its old contents or its new ones.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use tempfile::NamedTempFile;

use super::inputs::is_input;
use super::lock_within;
use crate::platform::files::temporary;
use engine::base::{Error, error};

/// An output file that replaces the old file when it is complete. If it is
/// dropped before that, the old file is left untouched.
#[derive(Debug)]
pub struct Output {
    /// The path as the caller gave it, for messages.
    shown: PathBuf,
    target: OutputTarget,
}

#[derive(Debug)]
enum OutputTarget {
    /// A temporary file that will replace `place`. Both are in the same folder.
    File { file: BufWriter<NamedTempFile>, place: PathBuf },
    /// A pipe or a device, which cannot be replaced.
    Stream(BufWriter<File>),
}

/// Whether a file is on the disk before it replaces the old one.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Durability {
    Synced,
    Cached,
}

impl Output {
    /// Starts writing a file.
    ///
    /// # Errors
    /// Fails immediately if the path is not writable, or if it is an input of the running command.
    /// The message includes the path.
    pub(crate) fn begin(path: &Path) -> Result<Output, Error> {
        if is_input(path) {
            return Err(error!(
                "{}: is an input of this command, so it is not replaced; choose another name",
                "{}: 这是本命令的输入文件，不能覆盖；请换一个文件名",
                path.display()
            ));
        }
        Output::replace(path)
    }

    fn replace(path: &Path) -> Result<Output, Error> {
        let fail = |e: io::Error| write_error(path, e);
        // Replace a symlink's target rather than the link itself.
        let place = fs::canonicalize(path).unwrap_or_else(|_| path.to_path_buf());
        let old = fs::metadata(&place).ok();
        if old.as_ref().is_some_and(fs::Metadata::is_dir) {
            return Err(error!(
                "{}: is a directory, not a file",
                "{}: 这是目录，不是文件",
                path.display()
            ));
        }
        let target = match &old {
            Some(m) if !m.is_file() => OutputTarget::Stream(BufWriter::new(
                File::options().write(true).open(&place).map_err(fail)?,
            )),
            _ => {
                // Replacing a file only needs write permission for its folder, so also check the
                // file itself.
                if old.is_some() {
                    File::options().append(true).open(&place).map_err(fail)?;
                }
                let file = create_temp_file(folder(&place), &place, old.as_ref()).map_err(fail)?;
                OutputTarget::File { file: BufWriter::new(file), place }
            }
        };
        Ok(Output { shown: path.to_path_buf(), target })
    }

    /// Completes the new file and replaces the old one with it.
    ///
    /// # Errors
    /// Returns a message with the path. The old file is unchanged.
    pub(crate) fn complete(self) -> Result<(), Error> {
        self.commit(Durability::Synced)
    }

    fn commit(self, durability: Durability) -> Result<(), Error> {
        let done = match self.target {
            OutputTarget::Stream(mut file) => file.flush(),
            OutputTarget::File { file, place } => persist(file, &place, durability),
        };
        done.map_err(|e| write_error(&self.shown, e))
    }
}

fn persist(file: BufWriter<NamedTempFile>, place: &Path, durability: Durability) -> io::Result<()> {
    let file = file.into_inner().map_err(io::IntoInnerError::into_error)?;
    if durability == Durability::Synced {
        // Some file systems report a full disk only here.
        file.as_file().sync_all()?;
    }
    file.persist(place).map(drop).map_err(|e| e.error)
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match &mut self.target {
            OutputTarget::File { file, .. } => file.write(bytes),
            OutputTarget::Stream(file) => file.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match &mut self.target {
            OutputTarget::File { file, .. } => file.flush(),
            OutputTarget::Stream(file) => file.flush(),
        }
    }
}

/// Replaces a file atomically.
///
/// # Errors
/// Returns a message with the path and the cause.
pub fn replace_file(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    replace_with(path, |out| out.write_all(bytes))
}

/// Like [`replace_file`], for a command's own state, which it has read before.
pub fn update_state(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let mut out = Output::replace(path)?;
    out.write_all(bytes).map_err(|e| write_error(path, e))?;
    out.complete()
}

/// Like [`replace_file`], but skips the fsync, so a power loss can undo the write.
///
/// # Errors
/// Same as [`replace_file`].
pub fn replace_without_sync(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    let mut out = Output::begin(path)?;
    out.write_all(bytes).map_err(|e| write_error(path, e))?;
    out.commit(Durability::Cached)
}

/// Like [`replace_file`], but the contents are written by a closure.
///
/// # Errors
/// Same as [`replace_file`].
pub fn replace_with(
    path: &Path,
    write: impl FnOnce(&mut Output) -> io::Result<()>,
) -> Result<(), Error> {
    let mut out = Output::begin(path)?;
    write(&mut out).map_err(|e| write_error(path, e))?;
    out.complete()
}

/// Creates a file atomically. Returns `false` without changing anything if the path already exists.
///
/// # Errors
/// Returns a message with the path and the cause.
pub fn create_if_absent(path: &Path, bytes: &[u8]) -> Result<bool, Error> {
    let fail = |e: io::Error| write_error(path, e);
    if fs::symlink_metadata(path).is_ok() {
        return Ok(false);
    }
    let mut file = create_temp_file(folder(path), path, None).map_err(fail)?;
    file.write_all(bytes).and_then(|()| file.as_file().sync_all()).map_err(fail)?;
    match file.persist_noclobber(path) {
        Ok(_) => Ok(true),
        Err(e) if e.error.kind() == io::ErrorKind::AlreadyExists => Ok(false),
        Err(e) => Err(fail(e.error)),
    }
}

/// Returns whether the path leads to a file with exactly this text.
pub fn has_contents(path: &Path, text: &str) -> bool {
    path.is_file() && fs::read(path).is_ok_and(|bytes| bytes == text.as_bytes())
}

/// Returns the first of `name`, `name-2`, `name-3` and so on that is free.
pub fn free_name(name: &str, is_free: impl Fn(&str) -> bool) -> String {
    let mut candidate = name.to_string();
    let mut number = 1;
    while !is_free(&candidate) {
        number += 1;
        candidate = format!("{name}-{number}");
    }
    candidate
}

/// Checks that a file is writable, so that a long job can fail early. Leaves nothing behind, and
/// removes what killed processes have left.
///
/// # Errors
/// Returns a message with the path and the cause.
pub fn ensure_writable(path: &Path) -> Result<(), Error> {
    // Don't open a pipe: that would block until it has a reader, and closing it would send the
    // reader EOF.
    if fs::metadata(path).is_ok_and(|m| !m.is_file() && !m.is_dir()) {
        return Ok(());
    }
    remove_leftovers(path);
    Output::begin(path).map(drop)
}

/// Removes temporary files left behind by processes that were killed while writing this file.
pub fn remove_leftovers(path: &Path) {
    let start = temp_prefix(path);
    let is_abandoned = |file: &Path| {
        file.is_file() && File::open(file).is_ok_and(|file| lock_within(&file, Duration::ZERO))
    };
    for entry in fs::read_dir(folder(path)).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        if name.starts_with(&start) && name.ends_with(TEMP_SUFFIX) && is_abandoned(&entry.path()) {
            let _ = fs::remove_file(entry.path());
        }
    }
}

/// File name suffix of temporary files.
const TEMP_SUFFIX: &str = ".part";

/// Returns the name prefix shared by all temporary files for `path`.
fn temp_prefix(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    format!(".{}.", name.chars().take(40).collect::<String>())
}

fn folder(path: &Path) -> &Path {
    path.parent().filter(|d| !d.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Creates a temporary file in the folder, with the permissions of the old file if there is one.
fn create_temp_file(
    dir: &Path,
    place: &Path,
    old: Option<&fs::Metadata>,
) -> io::Result<NamedTempFile> {
    let prefix = temp_prefix(place);
    let file = temporary(0o666).prefix(&prefix).suffix(TEMP_SUFFIX).tempfile_in(dir)?;
    // The lock tells `remove_leftovers` that the file is in use.
    lock_within(file.as_file(), Duration::ZERO);
    if let Some(old) = old {
        file.as_file().set_permissions(old.permissions())?;
    }
    Ok(file)
}

pub fn write_error(path: &Path, e: io::Error) -> Error {
    error!("cannot be written: {}", "无法写入：{}", cause(&e)).at(path.display()).caused_by(e)
}

/// Describes an error without the path of the temporary file, which means nothing to the user.
fn cause(error: &io::Error) -> String {
    super::os_error(error).split(" at path ").next().unwrap_or_default().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(dir: &Path) -> Vec<String> {
        let entries =
            fs::read_dir(dir).expect("a folder").map(|e| e.expect("an entry").file_name());
        let mut names: Vec<String> = entries.map(|n| n.to_string_lossy().into_owned()).collect();
        names.sort();
        names
    }

    #[test]
    fn keeps_the_old_file_until_the_new_one_is_complete() {
        let dir = tempfile::tempdir().expect("a folder");
        let path = dir.path().join("report.txt");
        replace_file(&path, b"old").expect("written");
        let mut out = Output::begin(&path).expect("begun");
        out.write_all(b"ne").expect("written");
        drop(out);
        assert_eq!(fs::read(&path).expect("there"), b"old");
        let mut out = Output::begin(&path).expect("begun");
        out.write_all(b"new").expect("written");
        assert_eq!(fs::read(&path).expect("there"), b"old");
        out.complete().expect("whole");
        assert_eq!(fs::read(&path).expect("there"), b"new");
        assert_eq!(names(dir.path()), ["report.txt"]);
    }

    #[test]
    fn creating_never_overwrites() {
        let dir = tempfile::tempdir().expect("a folder");
        let path = dir.path().join("branch.toml");
        assert_eq!(create_if_absent(&path, b"one"), Ok(true));
        assert_eq!(create_if_absent(&path, b"two"), Ok(false));
        assert_eq!(fs::read(&path).expect("there"), b"one");
        assert!(create_if_absent(&dir.path().join("none/x"), b"").is_err());
        assert_eq!(names(dir.path()), ["branch.toml"]);
    }

    #[test]
    fn checks_that_a_path_is_writable() {
        let dir = tempfile::tempdir().expect("a folder");
        assert!(ensure_writable(&dir.path().join("new.txt")).is_ok());
        assert_eq!(names(dir.path()), [""; 0]);
        assert!(
            ensure_writable(dir.path()).is_err_and(|e| e.to_string().contains("is a directory"))
        );
        let nowhere = ensure_writable(&dir.path().join("none/new.txt"));
        assert!(nowhere.is_err_and(|e| e.to_string().contains("none/new.txt: cannot be written")));
    }

    #[test]
    fn removes_what_a_killed_process_left_behind() {
        let dir = tempfile::tempdir().expect("a folder");
        let path = dir.path().join("report.txt");
        fs::write(dir.path().join(".report.txt.Ab12Cd.part"), "half").expect("written");
        replace_file(&dir.path().join(".report.txt"), b"").expect("written");
        let in_use = Output::begin(&path).expect("begun");
        ensure_writable(&path).expect("writable");
        in_use.complete().expect("its file is still there");
        assert_eq!(names(dir.path()), [".report.txt", "report.txt"]);
    }

    #[cfg(unix)]
    #[test]
    fn keeps_links_devices_and_permissions() {
        use std::os::unix::fs::{PermissionsExt as _, symlink};
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("a.txt");
        let link = dir.path().join("link.txt");
        fs::write(&file, "old").expect("written");
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).expect("set");
        symlink("a.txt", &link).expect("linked");
        replace_file(&link, b"new").expect("written");
        assert!(fs::symlink_metadata(&link).expect("there").is_symlink());
        assert_eq!(fs::read(&file).expect("there"), b"new");
        assert_eq!(fs::metadata(&file).expect("there").permissions().mode() & 0o777, 0o640);
        replace_file(Path::new("/dev/null"), b"gone").expect("written");
        if Path::new("/dev/full").exists() {
            assert!(replace_file(Path::new("/dev/full"), b"x").is_err());
        }
    }
}
