//! Reads pasted text, and lists the errors in an input.

use std::path::Path;

use engine::base::{Error, error};
use engine::redis_output::{MAX_TEXT_BYTES, check_limits};
use support::{Text, is_dash, load_text, read_stdin};

/// Reads pasted text from a file or, for `-`, standard input. The error includes the path.
pub(super) fn read_paste(path: &Path) -> Result<String, Error> {
    Ok(read(path)?.text)
}

/// Reads a hosts file. A single no-break or full-width space is often taken for a letter of another
/// encoding. That would make two hosts out of one, and hide a fatal layout.
pub(super) fn read_hosts(path: &Path) -> Result<String, Error> {
    let file = read(path)?;
    match file.encoding {
        None | Some("UTF-16LE" | "UTF-16BE" | "GBK" | "windows-1252") => Ok(file.text),
        Some(guess) => {
            let line = 1 + file.text.lines().take_while(|line| line.is_ascii()).count();
            let error = error!(
                "the encoding of this line is uncertain, perhaps {guess}: save the file as UTF-8",
                "无法确定这一行的编码，可能是 {guess}：请把文件另存为 UTF-8"
            );
            Err(error.at(format!("{}:{line}", path.display())))
        }
    }
}

fn read(path: &Path) -> Result<Text, Error> {
    let limit = MAX_TEXT_BYTES as u64;
    let file = if is_dash(path) { read_stdin(limit) } else { load_text(path, limit) };
    let file = file.map_err(|error| error.at(path.display()))?;
    check_limits(file.text.as_bytes()).map_err(|error| error.at(path.display()))?;
    Ok(file)
}

/// Joins the errors of one input. Of many, keeps the first few and the last, which may be a hint.
pub(super) fn join_errors(mut errors: Vec<Error>) -> Error {
    const FIRST: usize = 5;
    if errors.len() > FIRST + 2 {
        let last = errors.len() - 1;
        let more = last - FIRST;
        errors.splice(FIRST..last, [error!("... {more} more errors", "……另有 {more} 处错误")]);
    }
    Error::listed(errors)
}
