//! Descriptors of all kinds. Files and pipes are those of the kernel, but nothing waits there.

use std::ffi::{CStr, c_char, c_int, c_long, c_short, c_void};
use std::mem::MaybeUninit;
use std::os::unix::ffi::OsStringExt as _;
use std::ptr;

use crate::process::{Process, WORLD, lock, unhandled, wait_for};
use crate::sys::{self, BROKEN, Fd, READABLE, STANDARD_ERROR, WRITABLE, fail, kernel};
use crate::wire::{COPY_FOLDER, NEVER, Note};
use crate::{c, clock, disk, sockets, tasks};

/// The working folder as the process sees it, so that no log or reply has the real one.
const OWN_FOLDER: &CStr = c"/proc/self/cwd";
/// The number of random bytes that the process can read after opening `/dev/urandom`.
const RANDOM_BYTES: usize = 4096;
/// The µs that a poll takes if it finds a pipe's end again.
const BUSY_POLL_TIME: u64 = 1000;

fn is_socket(fd: Fd) -> bool {
    fd > STANDARD_ERROR && lock().sockets.get(fd).is_some()
}

fn is_pipe(fd: Fd) -> bool {
    fd > STANDARD_ERROR && lock().pipes.contains(&fd)
}

// ---- reading and writing ------------------------------------------------------------------------

/// Makes a call on a pipe as soon as it cannot block.
fn use_pipe(fd: Fd, wanted: u32, call: impl FnOnce() -> c_long) -> isize {
    if sys::is_blocking(fd) {
        wait_for(NEVER, |_| (sys::readiness(fd) & (wanted | BROKEN) != 0).then_some(()));
    }
    let count = call();
    if count > 0 {
        lock().changes += 1;
    }
    count as isize
}

/// # Safety
/// `buffer` has room for `length` bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn read(fd: Fd, buffer: *mut c_void, length: usize) -> isize {
    let buffer = buffer.cast::<MaybeUninit<u8>>();
    if is_socket(fd) {
        // SAFETY: the caller lends `length` bytes for this call. They need not be initialised.
        return sockets::receive(fd, unsafe { sys::array_mut(buffer, length) });
    }
    // SAFETY: the kernel writes at most `length` bytes, for which the caller provides room.
    let call = || unsafe { kernel!(SYS_read, fd, buffer, length) };
    if is_pipe(fd) {
        return use_pipe(fd, READABLE, call);
    }
    let count = call() as isize;
    if let Ok(bytes) = usize::try_from(count) {
        disk::after_reading(fd, bytes);
    }
    count
}

/// Even a blocking pipe takes only as many bytes as are sure to fit.
///
/// # Safety
/// `bytes` points to `length` readable bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn write(fd: Fd, bytes: *const c_void, length: usize) -> isize {
    let bytes = bytes.cast::<u8>();
    if is_socket(fd) {
        // SAFETY: the caller lends `length` readable bytes for this call.
        let bytes = unsafe { sys::array(bytes, length) };
        disk::before_streaming(fd, bytes);
        sockets::transmit(fd, bytes)
    } else if is_pipe(fd) && lock().hurries {
        // A copy that saves reports its progress to a pipe, and exits if that fails.
        length as isize
    } else if is_pipe(fd) {
        let length = length.min(c::PIPE_BUF);
        // SAFETY: the caller lends at least `length` readable bytes for this call.
        disk::before_streaming(fd, unsafe { sys::array(bytes, length) });
        // SAFETY: the kernel reads no more bytes than the caller provides.
        use_pipe(fd, WRITABLE, || unsafe { kernel!(SYS_write, fd, bytes, length) })
    } else if fd > STANDARD_ERROR && !disk::before_appending(fd) {
        fail(c::ENOSPC)
    } else {
        // SAFETY: the kernel reads at most the `length` bytes that the caller provides.
        unsafe { kernel!(SYS_write, fd, bytes, length) as isize }
    }
}

/// # Safety
/// `parts` points to `count` entries, each of which describes readable bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn writev(fd: Fd, parts: *const c::iovec, count: c_int) -> isize {
    let Ok(count) = usize::try_from(count) else { return fail(c::EINVAL) };
    // SAFETY: the caller lends `count` entries for this call.
    let parts = unsafe { sys::array(parts, count) };
    let mut bytes: Vec<u8> = Vec::new();
    for part in parts {
        // SAFETY: the caller lends `iov_len` readable bytes at `iov_base`.
        bytes.extend(unsafe { sys::array(part.iov_base, part.iov_len) });
    }
    // SAFETY: the pointer and the length are those of one vector.
    unsafe { write(fd, bytes.as_ptr().cast(), bytes.len()) }
}

/// # Safety
/// `ends` is writable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pipe2(ends: *mut [Fd; 2], flags: c_int) -> c_int {
    // SAFETY: the kernel writes two descriptors, for which the caller provides room.
    let result = unsafe { kernel!(SYS_pipe2, ends, flags) as c_int };
    if result == 0 {
        // SAFETY: the kernel has just written both descriptors.
        lock().pipes.extend(unsafe { *ends });
    }
    result
}

/// # Safety
/// `ends` is writable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pipe(ends: *mut [Fd; 2]) -> c_int {
    // SAFETY: `pipe2` asks the same of `ends` as this function.
    unsafe { pipe2(ends, 0) }
}

/// # Safety
/// Nothing else owns `fd`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn close(fd: Fd) -> c_int {
    if fd > STANDARD_ERROR {
        let process = &mut *lock();
        process.outbox.extend(process.sockets.close(fd));
        process.interests.retain(|&(epoll, watched), _| epoll != fd && watched != fd);
        if process.pipes.remove(&fd) {
            process.changes += 1;
        }
    }
    sys::close(fd)
}

// ---- polling ------------------------------------------------------------------------------------

fn readiness(process: &Process, fd: Fd) -> u32 {
    match process.sockets.get(fd) {
        Some(socket) => socket.readiness(),
        None => sys::readiness(fd),
    }
}

/// Ends the run at events such as `POLLPRI`, and at modes such as `EPOLLET`.
fn refuse_unknown_events(wanted: u32) {
    if wanted & !(READABLE | WRITABLE | BROKEN) != 0 {
        unhandled("a kind of polling other than for reading and writing");
    }
}

/// A poll without a timeout takes no time. After a few of them, it lets the others run, or a loop
/// of such polls would never end.
fn deadline_after(timeout_ms: c_int) -> u64 {
    let mut process = lock();
    if timeout_ms == 0 && process.instant_polls > 0 {
        process.instant_polls -= 1;
        return clock::now();
    }
    u64::try_from(timeout_ms).map_or(NEVER, |ms| clock::now() + (ms * 1000).max(1))
}

/// # Safety
/// `polls` points to `count` writable entries.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn poll(polls: *mut c::pollfd, count: usize, timeout_ms: c_int) -> c_int {
    // SAFETY: the caller lends `count` entries for this call. It may have left `revents` unset,
    // which is written before it is read.
    let polls = unsafe { sys::array_mut(polls, count) };
    let ready = wait_for(deadline_after(timeout_ms), |process| {
        for poll in polls.iter_mut() {
            refuse_unknown_events(poll.events as u32);
            let reported = poll.events | BROKEN as c_short | c::POLLNVAL;
            poll.revents = readiness(process, poll.fd) as c_short & reported;
        }
        let ready = polls.iter().filter(|poll| poll.revents != 0).count();
        (ready > 0).then_some(ready)
    });
    ready.unwrap_or(0) as c_int
}

#[unsafe(no_mangle)]
pub extern "C" fn epoll_create(size: c_int) -> Fd {
    if size <= 0 {
        return fail(c::EINVAL);
    }
    sys::placeholder(0)
}

/// # Safety
/// `event` is readable, unless the operation is `EPOLL_CTL_DEL`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn epoll_ctl(
    epoll: Fd,
    operation: c_int,
    fd: Fd,
    event: *const c::epoll_event,
) -> c_int {
    let interests = &mut lock().interests;
    let is_watched = interests.contains_key(&(epoll, fd));
    match operation {
        c::EPOLL_CTL_ADD if is_watched => return fail(c::EEXIST),
        c::EPOLL_CTL_MOD | c::EPOLL_CTL_DEL if !is_watched => return fail(c::ENOENT),
        c::EPOLL_CTL_ADD | c::EPOLL_CTL_MOD => {
            // SAFETY: for these operations, the caller provides a readable `epoll_event`.
            let event = unsafe { *event };
            refuse_unknown_events(event.events);
            interests.insert((epoll, fd), event);
        }
        c::EPOLL_CTL_DEL => {
            interests.remove(&(epoll, fd));
        }
        _ => return fail(c::EINVAL),
    }
    0
}

/// Like the kernel, this lists sockets in the order in which they became ready. A master that wakes
/// up thus answers the writes that have waited longer than the news of its successor.
fn ready_events(process: &Process, epoll: Fd) -> Vec<c::epoll_event> {
    let mut ready = Vec::new();
    for (&(_, fd), &interest) in process.interests.range((epoll, 0)..=(epoll, Fd::MAX)) {
        let events = readiness(process, fd) & (interest.events | BROKEN);
        if events != 0 {
            let since = process.sockets.get(fd).map_or(0, |socket| socket.ready_since);
            ready.push((since, c::epoll_event { events, ..interest }));
        }
    }
    ready.sort_by_key(|&(since, _)| since);
    ready.into_iter().map(|(_, event)| event).collect()
}

/// Only an empty pipe without a writer has this event alone.
fn has_ended_pipe(ready: &[c::epoll_event]) -> bool {
    ready.iter().any(|event| event.events == c::EPOLLHUP)
}

/// # Safety
/// `events` has room for `room` entries.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn epoll_wait(
    epoll: Fd,
    events: *mut c::epoll_event,
    room: c_int,
    timeout_ms: c_int,
) -> c_int {
    if room <= 0 {
        return fail(c::EINVAL);
    }
    lock().is_idle = true;
    // Valkey keeps polling the pipe of a killed child until its next cron, so time has to pass.
    let saw_ended_pipe = lock().saw_ended_pipe;
    if saw_ended_pipe && has_ended_pipe(&ready_events(&lock(), epoll)) {
        clock::sleep_for(BUSY_POLL_TIME);
    }
    let deadline = deadline_after(timeout_ms).min(lock().sockets.next_end_of_sending());
    let ready = wait_for(deadline, |process| {
        let ready = ready_events(process, epoll);
        (!ready.is_empty()).then_some(ready)
    });
    lock().is_idle = false;
    let ready = ready.unwrap_or_default();
    lock().saw_ended_pipe = has_ended_pipe(&ready);
    let count = ready.len().min(room as usize);
    // SAFETY: both the vector and the caller's separate array have at least `count` entries.
    unsafe { ptr::copy_nonoverlapping(ready.as_ptr(), events, count) };
    count as c_int
}

// ---- files --------------------------------------------------------------------------------------

/// Nothing is really synced, but it takes its time. It only fails for a dump whose disk has filled
/// up while it was written.
#[unsafe(no_mangle)]
pub extern "C" fn fsync(fd: Fd) -> c_int {
    let path = std::fs::read_link(format!("/proc/self/fd/{fd}")).unwrap_or_default();
    if !disk::finish_dump() {
        return fail(c::ENOSPC);
    }
    let synced = disk::note_of_sync(fd);
    let mut process = lock();
    if process.running_thread == tasks::MAIN {
        process.outbox.push(Note::Sync { path: path.into_os_string().into_vec() });
    } else {
        let time = process.sync_time;
        drop(process);
        clock::sleep_for(time);
        process = lock();
    }
    process.outbox.extend(synced);
    0
}

#[unsafe(no_mangle)]
pub extern "C" fn fdatasync(fd: Fd) -> c_int {
    fsync(fd)
}

/// # Safety
/// `buffer` is null, or has room for `room` bytes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn getcwd(buffer: *mut u8, room: usize) -> *mut u8 {
    if buffer.is_null() {
        unhandled("getcwd without a buffer");
    }
    let name = OWN_FOLDER.to_bytes_with_nul();
    if room < name.len() {
        sys::set_errno(if room == 0 { c::EINVAL } else { c::ERANGE });
        return ptr::null_mut();
    }
    // SAFETY: the caller provides `room` writable bytes, and the name fits with its NUL.
    unsafe { ptr::copy_nonoverlapping(name.as_ptr(), buffer, name.len()) };
    buffer
}

/// Cuts a copy of the process off from the files, positions in files and pipes that it shares with
/// the process.
pub fn separate_copy() {
    lock().disk = disk::Disk::FREE;
    let shared = open_descriptors();
    let nothing = sys::placeholder(c::O_NONBLOCK);
    for fd in shared {
        if fd != WORLD {
            sys::duplicate(nothing, fd);
        }
    }
    // SAFETY: the kernel reads the name up to its NUL.
    unsafe { kernel!(SYS_chdir, COPY_FOLDER.as_ptr()) };
}

fn open_descriptors() -> Vec<Fd> {
    let Ok(entries) = std::fs::read_dir("/proc/self/fd") else { return Vec::new() };
    entries.flatten().filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect()
}

/// Opens a file whose real content would differ between runs, or fails with -1. Returns `None` for
/// all other files.
///
/// Without `/proc/cpuinfo`, servers do not read the time from the processor's counter.
fn open_substitute(path: &CStr) -> Option<Fd> {
    let path = path.to_bytes();
    if path == b"/dev/urandom" || path == b"/dev/random" {
        return Some(open_random_bytes());
    }
    let is_of_machine = path.starts_with(b"/proc/") || path.starts_with(b"/sys/");
    (is_of_machine && !path.starts_with(OWN_FOLDER.to_bytes())).then(|| fail(c::ENOENT))
}

fn open_random_bytes() -> Fd {
    let mut bytes = Vec::new();
    let mut process = lock();
    while bytes.len() < RANDOM_BYTES {
        // The upper half of Knuth's linear congruential generator.
        process.seed = process.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        bytes.extend(((process.seed >> 32) as u32).to_le_bytes());
    }
    // SAFETY: the kernel reads the name up to its NUL.
    let fd = unsafe { kernel!(SYS_memfd_create, c"random".as_ptr(), 0) as Fd };
    if fd >= 0 {
        // SAFETY: the pointer and the length are those of one vector.
        unsafe { kernel!(SYS_pwrite64, fd, bytes.as_ptr(), bytes.len(), 0) };
    }
    fd
}

/// In C, `mode` is an optional argument. On x86-64, it arrives in the same register as a fixed one,
/// and the kernel ignores it unless it creates a file.
///
/// # Safety
/// `path` is a string that ends with NUL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn open64(path: *const c_char, flags: c_int, mode: u32) -> Fd {
    // SAFETY: the caller lends a string that ends with NUL.
    let path = unsafe { CStr::from_ptr(path) };
    if flags & c::O_WRONLY != 0 {
        lock().outbox.push(Note::Opened { path: path.to_bytes().into() });
    }
    if let Some(fd) = open_substitute(path) {
        return fd;
    }
    // SAFETY: the kernel reads `path` up to its NUL.
    unsafe { kernel!(SYS_open, path.as_ptr(), flags, mode) as Fd }
}

/// # Safety
/// `path` is a string that ends with NUL. If the call may create a file, a mode follows.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn open(path: *const c_char, flags: c_int, mut rest: ...) -> Fd {
    let may_create = flags & c::O_CREAT != 0 || flags & c::O_TMPFILE == c::O_TMPFILE;
    // SAFETY: the caller has passed a mode in this case.
    let mode = if may_create { unsafe { rest.next_arg::<u32>() } } else { 0 };
    // SAFETY: `open64` asks the same of `path` as this function.
    unsafe { open64(path, flags, mode) }
}

/// # Safety
/// `path` and `mode` are strings that end with NUL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn fopen64(path: *const c_char, mode: *const c_char) -> *mut c_void {
    unsafe extern "C" {
        fn fdopen(fd: Fd, mode: *const c_char) -> *mut c_void;
    }
    type Open = unsafe extern "C" fn(*const c_char, *const c_char) -> *mut c_void;
    // SAFETY: the caller lends a string that ends with NUL.
    let Some(fd) = open_substitute(unsafe { CStr::from_ptr(path) }) else {
        // SAFETY: `Open` is the signature of `fopen64`.
        let real_open: Open = unsafe { sys::original(c"fopen64") };
        // SAFETY: the caller provides two strings that end with NUL.
        return unsafe { real_open(path, mode) };
    };
    if fd < 0 {
        return ptr::null_mut();
    }
    // SAFETY: `mode` ends with NUL, and nothing else owns the new descriptor.
    let stream = unsafe { fdopen(fd, mode) };
    if stream.is_null() {
        sys::close(fd);
    }
    stream
}

/// # Safety
/// `path` and `mode` are strings that end with NUL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn fopen(path: *const c_char, mode: *const c_char) -> *mut c_void {
    // SAFETY: `fopen64` asks the same of both strings as this function.
    unsafe { fopen64(path, mode) }
}
