//! Descriptors of all kinds. Files and pipes are those of the kernel, but nothing waits there.

use std::ffi::{CStr, c_char, c_int, c_void};
use std::os::unix::ffi::OsStringExt as _;
use std::{ptr, slice};

use crate::process::{Process, WORLD, lock, wait_for};
use crate::sys::{self, BROKEN, Fd, PollFd, READABLE, WRITABLE, fail, kernel};
use crate::wire::{COPY_FOLDER, NEVER, Note};
use crate::{clock, sockets};

/// The standard streams are never sockets. Signal handlers write to them, so they take no lock.
const STANDARD_ERROR: Fd = 2;
/// A pipe that is writable has room for this many bytes.
const PIPE_BUF: usize = 4096;
/// What the process takes for its working folder, so that the real name is in no log or reply.
const OWN_FOLDER: &CStr = c"/proc/self/cwd";
/// The number of random bytes that the process can read after opening `/dev/urandom`.
const RANDOM_BYTES: usize = 4096;

fn is_socket(fd: Fd) -> bool {
    fd > STANDARD_ERROR && lock().sockets.get(fd).is_some()
}

fn is_pipe(fd: Fd) -> bool {
    fd > STANDARD_ERROR && lock().pipes.contains(&fd)
}

// ---- reading and writing ------------------------------------------------------------------------

/// Makes a call on a pipe as soon as it cannot block.
fn use_pipe(fd: Fd, wanted: u32, call: impl FnOnce() -> i64) -> isize {
    if sys::is_blocking(fd) {
        wait_for(NEVER, |_| (sys::readiness(fd) & (wanted | BROKEN) != 0).then_some(()));
    }
    let count = call();
    if count > 0 {
        lock().changes += 1;
    }
    count as isize
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn read(fd: Fd, buffer: *mut u8, length: usize) -> isize {
    if is_socket(fd) {
        sockets::receive(fd, slice::from_raw_parts_mut(buffer, length))
    } else if is_pipe(fd) {
        use_pipe(fd, READABLE, || kernel!(READ, fd, buffer, length))
    } else {
        kernel!(READ, fd, buffer, length) as isize
    }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn write(fd: Fd, bytes: *const u8, length: usize) -> isize {
    if is_socket(fd) {
        sockets::transmit(fd, slice::from_raw_parts(bytes, length).to_vec())
    } else if is_pipe(fd) {
        use_pipe(fd, WRITABLE, || kernel!(WRITE, fd, bytes, length.min(PIPE_BUF)))
    } else {
        kernel!(WRITE, fd, bytes, length) as isize
    }
}

/// `struct iovec`
#[repr(C)]
pub struct Part {
    start: *const u8,
    length: usize,
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn writev(fd: Fd, parts: *const Part, count: c_int) -> isize {
    let mut bytes = Vec::new();
    for part in slice::from_raw_parts(parts, count as usize) {
        if part.length > 0 {
            bytes.extend(slice::from_raw_parts(part.start, part.length));
        }
    }
    write(fd, bytes.as_ptr(), bytes.len())
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn recv(fd: Fd, buffer: *mut u8, length: usize, _flags: c_int) -> isize {
    read(fd, buffer, length)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn send(fd: Fd, bytes: *const u8, length: usize, _flags: c_int) -> isize {
    write(fd, bytes, length)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn pipe2(ends: *mut [Fd; 2], flags: c_int) -> c_int {
    let result = kernel!(PIPE2, ends, flags) as c_int;
    if result == 0 {
        lock().pipes.extend(*ends);
    }
    result
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn pipe(ends: *mut [Fd; 2]) -> c_int {
    pipe2(ends, 0)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn close(fd: Fd) -> c_int {
    if fd > STANDARD_ERROR {
        let process = &mut *lock();
        process.outbox.extend(process.sockets.close(fd));
        process.interests.retain(|&(_, watched), _| watched != fd);
        if process.pipes.remove(&fd) {
            process.changes += 1;
        }
    }
    kernel!(CLOSE, fd) as c_int
}

// ---- polling ------------------------------------------------------------------------------------

fn ready_events(process: &mut Process, fd: Fd, wanted: u32) -> u32 {
    let ready = match process.sockets.get(fd) {
        Some(socket) => socket.readiness(),
        None => sys::readiness(fd),
    };
    ready & (wanted | BROKEN)
}

/// Even a poll without a timeout lets the others run, or a loop of them would never end.
fn deadline_after(timeout_ms: c_int) -> u64 {
    u64::try_from(timeout_ms).map_or(NEVER, |ms| clock::now() + (ms * 1000).max(1))
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn poll(polls: *mut PollFd, count: usize, timeout_ms: c_int) -> c_int {
    let polls = slice::from_raw_parts_mut(polls, count);
    let ready = wait_for(deadline_after(timeout_ms), |process| {
        for poll in polls.iter_mut() {
            poll.ready = ready_events(process, poll.fd, poll.wanted.into()) as u16;
        }
        let ready = polls.iter().filter(|poll| poll.ready != 0).count();
        (ready > 0).then_some(ready)
    });
    ready.unwrap_or(0) as c_int
}

/// `struct epoll_event`
#[repr(C, packed)]
pub struct Event {
    events: u32,
    data: u64,
}

#[unsafe(no_mangle)]
pub extern "C" fn epoll_create(_size: c_int) -> Fd {
    sys::placeholder(0)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn epoll_ctl(epoll: Fd, order: c_int, fd: Fd, event: *const Event) -> c_int {
    const DELETE: c_int = 2;
    if order == DELETE {
        lock().interests.remove(&(epoll, fd));
    } else {
        lock().interests.insert((epoll, fd), ((*event).events, (*event).data));
    }
    0
}

/// Like the kernel, this lists sockets in the order in which they became ready. A master that wakes
/// up thus answers the writes that have waited longer than the news of its successor.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn epoll_wait(
    epoll: Fd,
    out: *mut Event,
    room: c_int,
    timeout_ms: c_int,
) -> c_int {
    lock().is_idle = true;
    let ready = wait_for(deadline_after(timeout_ms), |process| {
        let interests = std::mem::take(&mut process.interests);
        let mut ready = Vec::new();
        for (&(_, fd), &(wanted, data)) in interests.range((epoll, 0)..(epoll + 1, 0)) {
            let events = ready_events(process, fd, wanted);
            if events != 0 {
                let since = process.sockets.get(fd).map_or(0, |socket| socket.ready_since);
                ready.push((since, Event { events, data }));
            }
        }
        process.interests = interests;
        (!ready.is_empty()).then_some(ready)
    });
    lock().is_idle = false;
    let mut ready = ready.unwrap_or_default();
    ready.sort_by_key(|&(since, _)| since);
    let mut count = 0;
    for (_, event) in ready.into_iter().take(room as usize) {
        *out.add(count) = event;
        count += 1;
    }
    count as c_int
}

// ---- files --------------------------------------------------------------------------------------

/// Nothing is really synced, but it takes its time.
#[unsafe(no_mangle)]
pub extern "C" fn fsync(fd: Fd) -> c_int {
    let path = std::fs::read_link(format!("/proc/self/fd/{fd}")).unwrap_or_default();
    let mut process = lock();
    if process.running_thread == 0 {
        process.outbox.push(Note::Sync { path: path.into_os_string().into_vec() });
    } else {
        let time = process.sync_time;
        drop(process);
        clock::sleep_for(time);
    }
    0
}

#[unsafe(no_mangle)]
pub extern "C" fn fdatasync(fd: Fd) -> c_int {
    fsync(fd)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn getcwd(buffer: *mut c_char, _room: usize) -> *mut c_char {
    ptr::copy_nonoverlapping(OWN_FOLDER.as_ptr(), buffer, OWN_FOLDER.count_bytes() + 1);
    buffer
}

/// Cuts a copy of the process off from the files, positions in files and pipes that it shares with
/// the process.
pub fn separate_copy() {
    let names = std::fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    let open =
        Vec::from_iter(names.filter_map(|name| name.file_name().to_str()?.parse::<Fd>().ok()));
    let nothing = sys::placeholder(sys::O_NONBLOCK);
    unsafe {
        for fd in open.into_iter().filter(|&fd| fd != WORLD) {
            kernel!(DUP2, nothing, fd);
        }
        kernel!(CHDIR, COPY_FOLDER.as_ptr());
    }
}

/// Opens a file whose real content would differ between runs. `None` for all other files.
///
/// Without `/proc/cpuinfo`, servers do not read the time from the processor's counter.
unsafe fn open_substitute(path: *const c_char) -> Option<Fd> {
    let path = CStr::from_ptr(path).to_bytes();
    if path == b"/dev/urandom" || path == b"/dev/random" {
        let mut bytes = Vec::new();
        let mut process = lock();
        while bytes.len() < RANDOM_BYTES {
            // The upper half of Knuth's linear congruential generator.
            process.seed = process.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            bytes.extend(((process.seed >> 32) as u32).to_le_bytes());
        }
        let fd = kernel!(MEMFD_CREATE, c"random".as_ptr(), 0) as Fd;
        kernel!(PWRITE, fd, bytes.as_ptr(), bytes.len(), 0);
        return Some(fd);
    }
    let is_of_machine = path.starts_with(b"/proc/") || path.starts_with(b"/sys/");
    (is_of_machine && !path.starts_with(OWN_FOLDER.to_bytes())).then(|| fail(sys::ENOENT))
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn open64(path: *const c_char, flags: c_int, mode: u32) -> Fd {
    const O_WRONLY: c_int = 1;
    if flags & O_WRONLY != 0 {
        lock().outbox.push(Note::Opened { path: CStr::from_ptr(path).to_bytes().into() });
    }
    open_substitute(path).unwrap_or_else(|| kernel!(OPEN, path, flags, mode) as Fd)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn open(path: *const c_char, flags: c_int, mode: u32) -> Fd {
    open64(path, flags, mode)
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn fopen64(path: *const c_char, mode: *const c_char) -> *mut c_void {
    unsafe extern "C" {
        fn fdopen(fd: Fd, mode: *const c_char) -> *mut c_void;
    }
    type Open = unsafe extern "C" fn(*const c_char, *const c_char) -> *mut c_void;
    match open_substitute(path) {
        None => sys::original::<Open>(c"fopen64")(path, mode),
        Some(-1) => ptr::null_mut(),
        Some(fd) => fdopen(fd, mode),
    }
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn fopen(path: *const c_char, mode: *const c_char) -> *mut c_void {
    fopen64(path, mode)
}
