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
    let status = format!("/proc/{}/status", child.id());
    let code = loop {
        peak = peak.max(peak_memory(&status).unwrap_or(0));
        if let Some(ended) = child.try_wait().expect("a child") {
            break ended.code();
        }
        std::thread::sleep(Duration::from_millis(1));
    };
    let mut text = Vec::new();
    file.rewind().and_then(|()| file.read_to_end(&mut text)).expect("what it said");
    Measured { code, text: String::from_utf8_lossy(&text).into_owned(), peak }
}

fn peak_memory(status: &str) -> Option<u64> {
    let text = std::fs::read_to_string(status).ok()?;
    let bytes = |name: &str| {
        let line = text.lines().find_map(|l| l.strip_prefix(name))?;
        Some(line.trim().strip_suffix(" kB")?.trim().parse::<u64>().ok()? << 10)
    };
    // An unoptimised program has many times the code, so its own pages don't count.
    Some(bytes("VmHWM:")?.saturating_sub(bytes("RssFile:")?))
}
