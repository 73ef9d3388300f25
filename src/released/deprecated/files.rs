//! The functions of earlier releases, whose errors are strings.

use std::{io, path::Path};

use crate::support::files::{self, Output, Text};

pub fn read_text(path: &Path, limit: u64) -> Result<Text, String> {
    Ok(files::load_text(path, limit)?)
}

pub fn decode(bytes: Vec<u8>) -> Result<Text, String> {
    Ok(files::decode_text(bytes)?)
}

pub fn write_whole(path: &Path, bytes: &[u8]) -> Result<(), String> {
    Ok(files::replace_file(path, bytes)?)
}

pub fn write_soon(path: &Path, bytes: &[u8]) -> Result<(), String> {
    Ok(files::replace_without_sync(path, bytes)?)
}

pub fn write_by(
    path: &Path,
    write: impl FnOnce(&mut Output) -> io::Result<()>,
) -> Result<(), String> {
    Ok(files::replace_with(path, write)?)
}

pub fn write_new(path: &Path, bytes: &[u8]) -> Result<bool, String> {
    Ok(files::create_if_absent(path, bytes)?)
}

pub fn check_writable(path: &Path) -> Result<(), String> {
    Ok(files::ensure_writable(path)?)
}

impl Output {
    #[deprecated(note = "use `write_by`")]
    pub fn create(path: &Path) -> Result<Output, String> {
        Ok(Output::begin(path)?)
    }

    #[deprecated(note = "use `write_by`")]
    pub fn finish(self) -> Result<(), String> {
        Ok(self.complete()?)
    }
}
