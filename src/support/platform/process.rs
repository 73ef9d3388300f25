//! Signals, process groups and the state of other processes. Windows has none of them.

#![cfg_attr(not(unix), allow(unused_variables))]

use std::process::Command;
use std::{fs, io};

#[cfg(unix)]
pub use rustix::process::Signal;

/// A signal that cannot be sent on this system.
#[cfg(not(unix))]
#[derive(Clone, Copy, Debug)]
pub struct Signal;

#[cfg(not(unix))]
impl Signal {
    pub const CONT: Signal = Signal;
    pub const KILL: Signal = Signal;
    pub const STOP: Signal = Signal;
    pub const TERM: Signal = Signal;
}

pub fn signal(id: u32, signal: Signal) -> io::Result<()> {
    cfg_select! {
        unix => Ok(rustix::process::kill_process(pid(id)?, signal)?),
        _ => Err(io::ErrorKind::Unsupported.into()),
    }
}

pub fn signal_group(leader: u32, signal: Signal) -> io::Result<()> {
    cfg_select! {
        unix => Ok(rustix::process::kill_process_group(pid(leader)?, signal)?),
        _ => Err(io::ErrorKind::Unsupported.into()),
    }
}

#[cfg(unix)]
fn pid(id: u32) -> io::Result<rustix::process::Pid> {
    let pid = i32::try_from(id).ok().and_then(rustix::process::Pid::from_raw);
    pid.ok_or(io::ErrorKind::InvalidInput.into())
}

/// Gives the command's process a group of its own, which Ctrl-C does not reach.
pub fn use_new_group(command: &mut Command) {
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(command, 0);
}

/// Lets this process outlive its terminal.
pub fn detach() {
    #[cfg(unix)]
    let _ = rustix::process::setsid();
}

/// Returns whether the process is stopped by a signal. Only Linux tells.
pub fn is_stopped(id: u32) -> bool {
    const STATE: usize = 3;
    stat_field(id, STATE).is_some_and(|state| state.eq_ignore_ascii_case("t"))
}

/// Returns the boot and the clock tick at which a process started. Only Linux tells.
pub fn start_time(id: u32) -> Option<String> {
    const START_TICK: usize = 22;
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    Some(format!("{}/{}", boot.trim(), stat_field(id, START_TICK)?))
}

/// Returns a field by its number in proc_pid_stat(5).
fn stat_field(id: u32, number: usize) -> Option<String> {
    let stat = fs::read_to_string(format!("/proc/{id}/stat")).ok()?;
    // The name is field 2, and may contain spaces.
    let (_, after_name) = stat.rsplit_once(") ")?;
    after_name.split(' ').nth(number - 3).map(String::from)
}
