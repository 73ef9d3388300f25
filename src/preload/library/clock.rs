//! Clocks and sleeping. Time stands still during a turn.
//!
//! The allocator and signal handlers read the clock, so this takes no lock.

use std::ffi::{c_int, c_uint, c_void};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use crate::process::{Wait, unhandled};
use crate::tasks;

const SECOND: u64 = 1_000_000;

static WALL: AtomicU64 = AtomicU64::new(0);
static MONOTONIC: AtomicU64 = AtomicU64::new(0);

pub fn set(wall: u64, monotonic: u64) {
    WALL.store(wall, Relaxed);
    MONOTONIC.store(monotonic, Relaxed);
}

/// Returns the monotonic clock in µs.
pub fn now() -> u64 {
    MONOTONIC.load(Relaxed)
}

pub fn wall() -> u64 {
    WALL.load(Relaxed)
}

pub fn sleep_for(microseconds: u64) {
    tasks::wait(Wait::until(now() + microseconds));
}

/// `struct timeval` or `struct timespec`: seconds, and µs or ns.
pub type Time = [u64; 2];

#[unsafe(no_mangle)]
pub unsafe extern "C" fn clock_gettime(clock: c_int, time: *mut Time) -> c_int {
    const REALTIME: [c_int; 2] = [0, 5];
    const PROCESSOR_TIME: [c_int; 2] = [2, 3];
    let us = match clock {
        _ if REALTIME.contains(&clock) => wall(),
        _ if PROCESSOR_TIME.contains(&clock) => 0,
        _ => now(),
    };
    *time = [us / SECOND, us % SECOND * 1000];
    0
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn gettimeofday(time: *mut Time, zone: *mut [c_int; 2]) -> c_int {
    *time = [wall() / SECOND, wall() % SECOND];
    if let Some(zone) = zone.as_mut() {
        *zone = [0; 2];
    }
    0
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn time(result: *mut u64) -> u64 {
    if let Some(result) = result.as_mut() {
        *result = wall() / SECOND;
    }
    wall() / SECOND
}

#[unsafe(no_mangle)]
pub extern "C" fn clock() -> u64 {
    0
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn getrusage(_who: c_int, usage: *mut [u64; 18]) -> c_int {
    *usage = [0; 18];
    0
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn nanosleep(time: *const Time, _left: *mut c_void) -> c_int {
    let [seconds, nanoseconds] = *time;
    sleep_for(seconds * SECOND + nanoseconds / 1000);
    0
}

#[unsafe(no_mangle)]
pub extern "C" fn usleep(microseconds: c_uint) -> c_int {
    sleep_for(microseconds.into());
    0
}

#[unsafe(no_mangle)]
pub extern "C" fn sleep(seconds: c_uint) -> c_uint {
    sleep_for(u64::from(seconds) * SECOND);
    0
}

/// Without descriptors, this only sleeps. Servers do that while they report a crash.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn select(
    descriptors: c_int,
    _read: *mut c_void,
    _write: *mut c_void,
    _except: *mut c_void,
    time: *const Time,
) -> c_int {
    if descriptors != 0 || time.is_null() {
        unhandled("select");
    }
    let [seconds, microseconds] = *time;
    sleep_for(seconds * SECOND + microseconds);
    0
}

/// Servers switch their watchdog off with this. Switching it on would need a real timer.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn setitimer(_: c_int, timer: *const [Time; 2], _: *mut c_void) -> c_int {
    if (*timer)[1] != [0, 0] {
        unhandled("setitimer");
    }
    0
}
