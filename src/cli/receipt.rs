//! Writes pages and pictures, and tells the user where they are.

use std::fs;
use std::io::Write as _;
use std::path::Path;

use super::output;
use engine::base::{Error, tr};
use support::{Report, Tone, grouped, replace_file};

/// Writes text to a file, or to standard output if the path is `-`.
pub(super) fn write_output(out: &Path, text: &str) -> Result<(), Error> {
    if out == Path::new("-") {
        return output::print(|out| out.write_all(text.as_bytes()));
    }
    replace_file(out, text.as_bytes())
}

/// The report that says which files were written.
pub(super) struct Receipt {
    pub report: Report,
    is_stdout_used: bool,
}

impl Receipt {
    pub fn new() -> Receipt {
        Receipt { report: output::report(), is_stdout_used: false }
    }

    /// Records a file that has been written. `purpose` is a sentence about it.
    pub fn add_file(&mut self, path: &Path, purpose: &str) {
        if path == Path::new("-") {
            self.is_stdout_used = true;
            return;
        }
        // A device or a pipe may be standard output under another name.
        let Some(file) = fs::metadata(path).ok().filter(fs::Metadata::is_file) else {
            self.is_stdout_used = true;
            return;
        };
        let size = grouped(file.len().div_ceil(1000));
        let path = path.display();
        let text =
            tr!("Wrote {path} ({size} kB). {purpose}", "已写入 {path}（{size} kB）。{purpose}");
        self.report.answer(Tone::Plain, text);
    }

    /// Prints the report, unless it would end up inside a file that went to standard output.
    pub fn show(&self) -> Result<(), Error> {
        if self.is_stdout_used { Ok(()) } else { output::show(&self.report) }
    }
}
