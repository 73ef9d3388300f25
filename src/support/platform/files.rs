//! Permissions, links and locks. Modes have no effect on Windows, where a file gets the permissions
//! of its folder.

#![cfg_attr(not(unix), allow(unused_mut, unused_variables))]

use std::fs::{self, File};
use std::io;
#[cfg(unix)]
use std::os::unix::fs::{
    DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _,
};
use std::path::Path;

pub fn set_mode(path: &Path, mode: u32) -> io::Result<()> {
    #[cfg(unix)]
    fs::set_permissions(path, fs::Permissions::from_mode(mode))?;
    Ok(())
}

/// Returns a builder of temporary files and folders with this mode, less the user's umask.
pub fn temporary<'a>(mode: u32) -> tempfile::Builder<'a, 'a> {
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(fs::Permissions::from_mode(mode));
    builder
}

/// Opens a file for reading and writing. If it is new, no other user can read it.
pub fn open_private(path: &Path) -> io::Result<File> {
    let mut options = File::options();
    #[cfg(unix)]
    options.mode(0o600);
    options.read(true).write(true).create(true).truncate(false).open(path)
}

pub fn create_private_dir(dir: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    builder.mode(0o700);
    builder.recursive(true).create(dir)
}

pub fn symlink(target: &Path, link: &Path) -> io::Result<()> {
    cfg_select! {
        unix => std::os::unix::fs::symlink(target, link),
        _ => Err(io::ErrorKind::Unsupported.into()),
    }
}

pub fn is_executable(file: &fs::Metadata) -> bool {
    cfg_select! {
        unix => file.mode() & 0o111 != 0,
        _ => file.is_file(),
    }
}

/// Returns whether the file is known to belong to the user of this process.
pub fn is_own(file: &fs::Metadata) -> bool {
    cfg_select! {
        unix => file.uid() == rustix::process::geteuid().as_raw(),
        _ => false,
    }
}

/// Returns what the writers of a file lock. On Windows that is a second file, because a lock there
/// also keeps readers out.
pub fn writers_lock(file: &File, path: &Path) -> io::Result<File> {
    if cfg!(windows) { open_private(&path.with_extension("lock")) } else { file.try_clone() }
}

/// Shortens a file that is open for appending. Windows allows that only through another handle.
pub fn truncate(file: &File, path: &Path, length: u64) -> io::Result<()> {
    if cfg!(windows) {
        File::options().write(true).open(path)?.set_len(length)
    } else {
        file.set_len(length)
    }
}
