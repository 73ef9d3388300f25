//! Clocks and sleeping. Time stands still during a turn.
//!
//! The allocator and signal handlers read the clock, so reading takes no lock.

use std::ffi::{c_int, c_long, c_uint, c_void};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use crate::process::{Wait, lock, unhandled};
use crate::sys::{fail, write_unless_null};
use crate::{c, tasks};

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
    tasks::wait(Wait::until(now().saturating_add(microseconds)));
    lock().note_sleep();
}

/// Returns a duration in µs, or `None` if a field is out of range.
pub fn microseconds_of(duration: c::timeval) -> Option<u64> {
    let seconds = u64::try_from(duration.tv_sec).ok()?;
    let fraction = u64::try_from(duration.tv_usec).ok()?;
    (fraction < SECOND).then(|| seconds.saturating_mul(SECOND).saturating_add(fraction))
}

fn timeval_of(microseconds: u64) -> c::timeval {
    c::timeval { tv_sec: (microseconds / SECOND) as i64, tv_usec: (microseconds % SECOND) as i64 }
}

/// Sleeps, or fails if the duration is invalid.
fn try_sleep(duration: c::timeval) -> c_int {
    let Some(microseconds) = microseconds_of(duration) else { return fail(c::EINVAL) };
    sleep_for(microseconds);
    0
}

/// # Safety
/// `time` is writable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn clock_gettime(clock: c_int, time: *mut c::timespec) -> c_int {
    let microseconds = match clock {
        c::CLOCK_REALTIME | c::CLOCK_REALTIME_COARSE => wall(),
        c::CLOCK_MONOTONIC
        | c::CLOCK_MONOTONIC_COARSE
        | c::CLOCK_MONOTONIC_RAW
        | c::CLOCK_BOOTTIME => now(),
        c::CLOCK_PROCESS_CPUTIME_ID | c::CLOCK_THREAD_CPUTIME_ID => 0,
        _ => unhandled("clock_gettime with an unknown clock"),
    };
    let c::timeval { tv_sec, tv_usec } = timeval_of(microseconds);
    // SAFETY: the caller provides a writable `timespec`.
    unsafe { time.write(c::timespec { tv_sec, tv_nsec: tv_usec * 1000 }) };
    0
}

/// # Safety
/// Each pointer is null or writable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn gettimeofday(time: *mut c::timeval, zone: *mut c::timezone) -> c_int {
    // SAFETY: the caller provides null or a writable `timeval`.
    unsafe { write_unless_null(time, timeval_of(wall())) };
    // SAFETY: the caller provides null or a writable `timezone`.
    unsafe { write_unless_null(zone, c::timezone::default()) };
    0
}

/// # Safety
/// `result` is null or writable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn time(result: *mut i64) -> i64 {
    let seconds = timeval_of(wall()).tv_sec;
    // SAFETY: the caller provides null or a writable `time_t`.
    unsafe { write_unless_null(result, seconds) };
    seconds
}

/// Work takes no time.
#[unsafe(no_mangle)]
pub extern "C" fn clock() -> c_long {
    0
}

/// No process or thread has used anything.
///
/// # Safety
/// `usage` is writable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn getrusage(_who: c_int, usage: *mut c::rusage) -> c_int {
    // SAFETY: the caller provides a writable `rusage`.
    unsafe { usage.write(c::rusage::default()) };
    0
}

/// The duration is cut to whole µs. No signal interrupts the sleep, so no time is ever left.
///
/// # Safety
/// `duration` is readable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn nanosleep(duration: *const c::timespec, _left: *mut c::timespec) -> c_int {
    // SAFETY: the caller provides a readable `timespec`.
    let c::timespec { tv_sec, tv_nsec } = unsafe { *duration };
    try_sleep(c::timeval { tv_sec, tv_usec: tv_nsec.div_euclid(1000) })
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
///
/// # Safety
/// `timeout` is null or readable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn select(
    descriptors: c_int,
    _read: *mut c_void,
    _write: *mut c_void,
    _except: *mut c_void,
    timeout: *const c::timeval,
) -> c_int {
    if descriptors != 0 || timeout.is_null() {
        unhandled("select");
    }
    // SAFETY: `timeout` is not null, so the caller provides a readable `timeval`.
    try_sleep(unsafe { *timeout })
}

/// Servers switch their watchdog off with this. Switching it on would need a real timer.
///
/// # Safety
/// `new` is null or readable, and `old` is null or writable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn setitimer(
    _which: c_int,
    new: *const c::itimerval,
    old: *mut c::itimerval,
) -> c_int {
    // SAFETY: the caller provides null or a readable `itimerval`.
    let new = unsafe { new.as_ref() };
    if new.is_some_and(|timer| timer.it_value != c::timeval::default()) {
        unhandled("setitimer");
    }
    // SAFETY: the caller provides null or a writable `itimerval`, and `new` is no longer in use.
    unsafe { write_unless_null(old, c::itimerval::default()) };
    0
}
