//! Measures the memory use of a program.

use std::fs::File;
use std::io::{Read as _, Seek as _};
use std::process::Command;
use std::time::Duration;

/// A finished program.
pub struct Measured {
    pub code: Option<i32>,
    /// Stdout and stderr.
    pub text: String,
    /// Peak memory in bytes, or 0 where the kernel does not report it.
    pub peak: u64,
}

/// Runs a program to its end.
pub fn run(command: &mut Command) -> Measured {
    let mut file = tempfile::tempfile().expect("a file");
    let other = |file: &File| file.try_clone().expect("a file");
    let mut child = command.stdout(other(&file)).stderr(other(&file)).spawn().expect("it starts");
    let mut peak = 0;
    let mut code_size = 0;
    let status = format!("/proc/{}/status", child.id());
    let code = loop {
        // An unoptimised program has many times the code, so its own pages don't count. The kernel
        // can drop them at any time, but they remain part of the peak.
        if let Some((total, code)) = peak_and_code(&status) {
            code_size = code_size.max(code);
            peak = peak.max(total.saturating_sub(code_size));
        }
        if let Some(ended) = child.try_wait().expect("a child") {
            break ended.code();
        }
        std::thread::sleep(Duration::from_millis(1));
    };
    let mut text = Vec::new();
    file.rewind().and_then(|()| file.read_to_end(&mut text)).expect("what it said");
    Measured { code, text: String::from_utf8_lossy(&text).into_owned(), peak }
}

/// Returns the most memory that a process has had, and the size of its code that is in memory now.
fn peak_and_code(status: &str) -> Option<(u64, u64)> {
    let text = std::fs::read_to_string(status).ok()?;
    let bytes = |name: &str| {
        let line = text.lines().find_map(|l| l.strip_prefix(name))?;
        Some(line.trim().strip_suffix(" kB")?.trim().parse::<u64>().ok()? << 10)
    };
    Some((bytes("VmHWM:")?, bytes("RssFile:")?))
}
