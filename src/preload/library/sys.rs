//! The way to the kernel and to the C library, past the functions of this crate.

use std::ffi::{CStr, c_char, c_int, c_long, c_void};
use std::io;

pub type Fd = c_int;

unsafe extern "C" {
    pub fn syscall(number: c_long, ...) -> c_long;
    pub fn raise(signal: c_int) -> c_int;
    fn dlsym(handle: *mut c_void, name: *const c_char) -> *mut c_void;
    fn __errno_location() -> *mut c_int;
}

/// The numbers of system calls.
pub mod call {
    pub const READ: i64 = 0;
    pub const WRITE: i64 = 1;
    pub const OPEN: i64 = 2;
    pub const CLOSE: i64 = 3;
    pub const PWRITE: i64 = 18;
    pub const DUP2: i64 = 33;
    pub const SOCKETPAIR: i64 = 53;
    pub const WAIT4: i64 = 61;
    pub const KILL: i64 = 62;
    pub const FCNTL: i64 = 72;
    pub const CHDIR: i64 = 80;
    pub const PRCTL: i64 = 157;
    pub const SETRLIMIT: i64 = 160;
    pub const EXIT_GROUP: i64 = 231;
    pub const WAITID: i64 = 247;
    pub const PPOLL: i64 = 271;
    pub const EVENTFD2: i64 = 290;
    pub const PIPE2: i64 = 293;
    pub const MEMFD_CREATE: i64 = 319;
}

/// Makes a system call. Arguments may be numbers or pointers.
macro_rules! kernel {
    ($call:ident $(, $argument:expr)*) => {
        $crate::sys::syscall($crate::sys::call::$call $(, $argument as usize)*)
    };
}
pub(crate) use kernel;

pub const ENOENT: c_int = 2;
pub const EAGAIN: c_int = 11;
pub const EPIPE: c_int = 32;
pub const ENOTSOCK: c_int = 88;
pub const EAFNOSUPPORT: c_int = 97;
pub const EISCONN: c_int = 106;
pub const ENOTCONN: c_int = 107;
pub const ECONNREFUSED: c_int = 111;
pub const EALREADY: c_int = 114;
pub const EINPROGRESS: c_int = 115;

pub const O_NONBLOCK: c_int = 0o4000;
pub const SIGKILL: c_int = 9;
pub const SIGTERM: c_int = 15;

/// These have the same values for `poll` and `epoll`.
pub const READABLE: u32 = 1;
pub const WRITABLE: u32 = 4;
pub const BROKEN: u32 = 8 | 16;

/// Fails as C functions do.
pub fn fail<T: From<i8>>(error: c_int) -> T {
    unsafe { *__errno_location() = error };
    T::from(-1)
}

/// Returns the C library's own function of this name. `F` must be its type.
pub unsafe fn original<F>(name: &CStr) -> F {
    const RTLD_NEXT: *mut c_void = -1isize as *mut c_void;
    std::mem::transmute_copy(&dlsym(RTLD_NEXT, name.as_ptr()))
}

pub fn exit(code: c_int) -> ! {
    loop {
        unsafe { kernel!(EXIT_GROUP, code) };
    }
}

/// Returns a descriptor that stands for a socket or an epoll instance. The kernel keeps its flags.
pub fn placeholder(flags: c_int) -> Fd {
    unsafe { kernel!(EVENTFD2, 0, flags & O_NONBLOCK) as Fd }
}

pub fn is_blocking(fd: Fd) -> bool {
    const F_GETFL: c_int = 3;
    unsafe { kernel!(FCNTL, fd, F_GETFL) as c_int & O_NONBLOCK == 0 }
}

/// `struct pollfd`
#[repr(C)]
pub struct PollFd {
    pub fd: Fd,
    pub wanted: u16,
    pub ready: u16,
}

/// Returns what a descriptor of the kernel is ready for right now.
pub fn readiness(fd: Fd) -> u32 {
    let mut poll = PollFd { fd, wanted: (READABLE | WRITABLE) as u16, ready: 0 };
    let no_time = [0i64; 2];
    unsafe { kernel!(PPOLL, &raw mut poll, 1, no_time.as_ptr(), 0, 0) };
    poll.ready.into()
}

/// One end of the connection between a process and its world, or its parent.
pub struct Channel(pub Fd);

fn result(count: c_long) -> io::Result<usize> {
    usize::try_from(count).map_err(|_| io::Error::last_os_error())
}

impl io::Read for Channel {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        result(unsafe { kernel!(READ, self.0, buffer.as_mut_ptr(), buffer.len()) })
    }
}

impl io::Write for Channel {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        result(unsafe { kernel!(WRITE, self.0, bytes.as_ptr(), bytes.len()) })
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
