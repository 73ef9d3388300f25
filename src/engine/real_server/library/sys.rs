//! The way to the kernel and to the C library, past the functions of this crate.

use std::ffi::{CStr, c_char, c_int, c_long, c_short, c_void};
use std::{io, mem, slice};

use crate::c;
use crate::process::unhandled;

pub type Fd = c_int;

/// The standard streams are never sockets. Signal handlers write to them, so they take no lock.
pub const STANDARD_ERROR: Fd = 2;

unsafe extern "C" {
    pub fn syscall(number: c_long, ...) -> c_long;
    pub safe fn raise(signal: c_int) -> c_int;
    fn dlsym(handle: *mut c_void, name: *const c_char) -> *mut c_void;
    safe fn __errno_location() -> *mut c_int;
}

/// Makes a system call. Arguments may be numbers or pointers.
macro_rules! kernel {
    ($call:ident $(, $argument:expr)*) => {
        $crate::sys::syscall($crate::c::$call $(, $argument as usize)*)
    };
}
pub(crate) use kernel;

// The events of both `poll` and `epoll`.
pub const READABLE: u32 = c::EPOLLIN;
pub const WRITABLE: u32 = c::EPOLLOUT;
pub const BROKEN: u32 = c::EPOLLERR | c::EPOLLHUP;

/// Sets `errno` and returns -1, as C functions do.
pub fn fail<T: From<i8>>(error: c_int) -> T {
    set_errno(error);
    T::from(-1)
}

pub fn set_errno(error: c_int) {
    // SAFETY: glibc returns the address of this thread's `errno`, which lives as long as it does.
    unsafe { *__errno_location() = error };
}

/// Returns the C library's own function of this name.
///
/// # Safety
/// `F` is a function pointer with the signature of that function.
pub unsafe fn original<F>(name: &CStr) -> F {
    const { assert!(size_of::<F>() == size_of::<*mut c_void>()) };
    // SAFETY: `RTLD_NEXT` is a valid handle, and `name` ends with NUL.
    let address = unsafe { dlsym(c::RTLD_NEXT, name.as_ptr()) };
    if address.is_null() {
        unhandled(&format!("a C library without {}", name.to_string_lossy()));
    }
    // SAFETY: this is the address of the function, and the caller vouches for its type.
    unsafe { mem::transmute_copy(&address) }
}

/// Returns an array of C as a slice. Unlike Rust, C allows a null pointer to an empty array.
///
/// # Safety
/// Unless `length` is 0, `start` points to that many values, which nothing changes during `'a`.
pub unsafe fn array<'a, T>(start: *const T, length: usize) -> &'a [T] {
    if length == 0 {
        return &[];
    }
    // SAFETY: the array is not empty, so the caller vouches for it.
    unsafe { slice::from_raw_parts(start, length) }
}

/// Like [`array`], for writing.
///
/// # Safety
/// Unless `length` is 0, `start` points to that many values, which nothing else uses during `'a`.
pub unsafe fn array_mut<'a, T>(start: *mut T, length: usize) -> &'a mut [T] {
    if length == 0 {
        return &mut [];
    }
    // SAFETY: the array is not empty, so the caller vouches for it.
    unsafe { slice::from_raw_parts_mut(start, length) }
}

/// Stores a result that the caller of a C function declines with a null pointer.
///
/// # Safety
/// `to` is null, or aligned and writable.
pub unsafe fn write_unless_null<T>(to: *mut T, value: T) {
    if !to.is_null() {
        // SAFETY: `to` is not null, so the caller vouches for it.
        unsafe { to.write(value) };
    }
}

pub fn exit(code: c_int) -> ! {
    loop {
        // SAFETY: the call takes no pointer.
        unsafe { kernel!(SYS_exit_group, code) };
    }
}

pub fn kill(real_pid: c_int, signal: c_int) {
    // SAFETY: the call takes no pointer.
    unsafe { kernel!(SYS_kill, real_pid, signal) };
}

pub fn close(fd: Fd) -> c_int {
    // SAFETY: the call takes no pointer, and this crate keeps no `File` or `OwnedFd` open.
    unsafe { kernel!(SYS_close, fd) as c_int }
}

/// Makes `to` refer to the same file as `from`.
pub fn duplicate(from: Fd, to: Fd) {
    // SAFETY: the call takes no pointer, and this crate keeps no `File` or `OwnedFd` open.
    unsafe { kernel!(SYS_dup2, from, to) };
}

/// Returns a descriptor that represents a socket or an epoll instance, or -1 with `errno` set. The
/// kernel remembers whether it blocks.
pub fn placeholder(flags: c_int) -> Fd {
    // SAFETY: the call takes no pointer.
    unsafe { kernel!(SYS_eventfd2, 0, flags & c::O_NONBLOCK) as Fd }
}

pub fn is_blocking(fd: Fd) -> bool {
    // SAFETY: `F_GETFL` takes no pointer.
    let flags = unsafe { kernel!(SYS_fcntl, fd, c::F_GETFL) };
    flags as c_int & c::O_NONBLOCK == 0
}

/// Returns what a descriptor of the kernel is ready for right now.
pub fn readiness(fd: Fd) -> u32 {
    let mut poll = c::pollfd { fd, events: (READABLE | WRITABLE) as c_short, revents: 0 };
    let mut no_time = c::timespec::default();
    // SAFETY: the kernel may write one `pollfd` and one `timespec`, and both are local variables.
    // The signal mask may be null.
    unsafe { kernel!(SYS_ppoll, &raw mut poll, 1, &raw mut no_time, 0, 0) };
    poll.revents as u32
}

/// One end of the connection between a process and its world, or its parent.
pub struct Channel(pub Fd);

fn count_or_error(count: c_long) -> io::Result<usize> {
    usize::try_from(count).map_err(|_| io::Error::last_os_error())
}

impl io::Read for Channel {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        // SAFETY: the kernel writes at most `buffer.len()` bytes to `buffer`.
        count_or_error(unsafe { kernel!(SYS_read, self.0, buffer.as_mut_ptr(), buffer.len()) })
    }
}

impl io::Write for Channel {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // SAFETY: the kernel reads at most `bytes.len()` bytes from `bytes`.
        count_or_error(unsafe { kernel!(SYS_write, self.0, bytes.as_ptr(), bytes.len()) })
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
