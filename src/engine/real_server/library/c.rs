//! The structures and constants of C on x86-64 Linux, under their names in C.
//!
//! The crate is compiled without cargo, so it cannot use the crate `libc`. `tests/verify/preload`
//! compares everything in this file with that crate.

#![allow(non_camel_case_types, non_upper_case_globals)]

use std::ffi::{c_char, c_int, c_long, c_short, c_void};

// ---- errors -------------------------------------------------------------------------------------

pub const ENOENT: c_int = 2;
pub const ESRCH: c_int = 3;
pub const ECHILD: c_int = 10;
pub const EAGAIN: c_int = 11;
pub const EEXIST: c_int = 17;
pub const EINVAL: c_int = 22;
pub const ENOSPC: c_int = 28;
pub const EPIPE: c_int = 32;
pub const EDOM: c_int = 33;
pub const ERANGE: c_int = 34;
pub const ENOSYS: c_int = 38;
pub const ENOTSOCK: c_int = 88;
pub const EAFNOSUPPORT: c_int = 97;
pub const EISCONN: c_int = 106;
pub const ENOTCONN: c_int = 107;
pub const ECONNREFUSED: c_int = 111;
pub const EALREADY: c_int = 114;
pub const EINPROGRESS: c_int = 115;

// ---- time ---------------------------------------------------------------------------------------

pub const CLOCK_REALTIME: c_int = 0;
pub const CLOCK_MONOTONIC: c_int = 1;
pub const CLOCK_PROCESS_CPUTIME_ID: c_int = 2;
pub const CLOCK_THREAD_CPUTIME_ID: c_int = 3;
pub const CLOCK_MONOTONIC_RAW: c_int = 4;
pub const CLOCK_REALTIME_COARSE: c_int = 5;
pub const CLOCK_MONOTONIC_COARSE: c_int = 6;
pub const CLOCK_BOOTTIME: c_int = 7;

#[derive(Clone, Copy, Default)]
#[repr(C)]
pub struct timespec {
    pub tv_sec: i64,
    pub tv_nsec: i64,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
#[repr(C)]
pub struct timeval {
    pub tv_sec: i64,
    pub tv_usec: i64,
}

#[derive(Default)]
#[repr(C)]
pub struct timezone {
    pub tz_minuteswest: c_int,
    pub tz_dsttime: c_int,
}

#[derive(Default)]
#[repr(C)]
pub struct itimerval {
    pub it_interval: timeval,
    pub it_value: timeval,
}

#[derive(Default)]
#[repr(C)]
pub struct rusage {
    pub ru_utime: timeval,
    pub ru_stime: timeval,
    /// The fields from `ru_maxrss` to `ru_nivcsw`.
    pub counters: [c_long; 14],
}

// ---- files and polling --------------------------------------------------------------------------

pub const O_WRONLY: c_int = 1;
pub const O_CREAT: c_int = 0o100;
pub const O_NONBLOCK: c_int = 0o4000;
pub const O_TMPFILE: c_int = 0o20200000;
pub const F_GETFL: c_int = 3;
/// A pipe that is writable has room for this many bytes.
pub const PIPE_BUF: usize = 4096;

pub const POLLNVAL: c_short = 32;
pub const EPOLLIN: u32 = 1;
pub const EPOLLOUT: u32 = 4;
pub const EPOLLERR: u32 = 8;
pub const EPOLLHUP: u32 = 16;
pub const EPOLL_CTL_ADD: c_int = 1;
pub const EPOLL_CTL_DEL: c_int = 2;
pub const EPOLL_CTL_MOD: c_int = 3;

#[repr(C)]
pub struct iovec {
    pub iov_base: *const u8,
    pub iov_len: usize,
}

/// The events of `poll` have the same values as those of `epoll`.
#[repr(C)]
pub struct pollfd {
    pub fd: c_int,
    pub events: c_short,
    pub revents: c_short,
}

#[derive(Clone, Copy)]
#[repr(C, packed)]
pub struct epoll_event {
    pub events: u32,
    /// The caller's own data.
    pub u64: u64,
}

// ---- sockets ------------------------------------------------------------------------------------

pub const AF_UNIX: c_int = 1;
pub const AF_INET: c_int = 2;
pub const AF_INET6: c_int = 10;
pub const SOCK_STREAM: c_int = 1;
pub const SOCK_NONBLOCK: c_int = 0o4000;
pub const SOCK_CLOEXEC: c_int = 0o2_000_000;
pub const IPPROTO_TCP: c_int = 6;
pub const IPPROTO_MPTCP: c_int = 262;
pub const TCP_NODELAY: c_int = 1;
pub const SOL_SOCKET: c_int = 1;
pub const SO_ERROR: c_int = 4;
pub const SO_RCVTIMEO: c_int = 20;
pub const SHUT_RDWR: c_int = 2;
pub const MSG_NOSIGNAL: c_int = 0x4000;
pub const AI_NUMERICHOST: c_int = 4;
pub const EAI_NONAME: c_int = -2;

pub type socklen_t = u32;

/// The port and the address are big-endian.
#[derive(Clone, Copy)]
#[repr(C)]
pub struct sockaddr_in {
    pub sin_family: u16,
    pub sin_port: u16,
    pub sin_addr: u32,
    pub sin_zero: [u8; 8],
}

#[repr(C)]
pub struct addrinfo {
    pub ai_flags: c_int,
    pub ai_family: c_int,
    pub ai_socktype: c_int,
    pub ai_protocol: c_int,
    pub ai_addrlen: socklen_t,
    pub ai_addr: *mut c_void,
    pub ai_canonname: *mut c_char,
    pub ai_next: *mut addrinfo,
}

// ---- processes and signals ----------------------------------------------------------------------

pub const SIGKILL: c_int = 9;
pub const SIGUSR1: c_int = 10;
pub const SIGTERM: c_int = 15;
pub const SIGSYS: c_int = 31;
pub const SA_SIGINFO: c_int = 4;
pub const P_PID: u32 = 1;
pub const WNOHANG: c_int = 1;
pub const WEXITED: c_int = 4;
pub const WNOWAIT: c_int = 0x0100_0000;
pub const RLIMIT_CORE: u32 = 4;
pub const PR_SET_PDEATHSIG: c_int = 1;
pub const PR_SET_SECCOMP: c_int = 22;
pub const PR_SET_NO_NEW_PRIVS: c_int = 38;
pub const RTLD_NEXT: *mut c_void = -1isize as *mut c_void;

#[repr(C)]
pub struct sigaction {
    /// The address of the handler.
    pub sa_sigaction: usize,
    pub sa_mask: [u64; 16],
    pub sa_flags: c_int,
    pub sa_restorer: usize,
}

/// The fields after `si_code` are those of SIGSYS. Other signals use their space differently.
#[repr(C)]
pub struct siginfo_t {
    pub si_signo: c_int,
    pub si_errno: c_int,
    pub si_code: c_int,
    pub si_call_addr: usize,
    pub si_syscall: c_int,
    pub padding: [u8; 100],
}

#[repr(C)]
pub struct rlimit {
    pub rlim_cur: u64,
    pub rlim_max: u64,
}

// ---- seccomp ------------------------------------------------------------------------------------

pub const SECCOMP_MODE_FILTER: u32 = 2;
pub const SECCOMP_RET_TRAP: u32 = 0x0003_0000;
pub const SECCOMP_RET_ERRNO: u32 = 0x0005_0000;
pub const SECCOMP_RET_ALLOW: u32 = 0x7fff_0000;
pub const BPF_LD: u16 = 0x00;
pub const BPF_JMP: u16 = 0x05;
pub const BPF_RET: u16 = 0x06;
pub const BPF_JEQ: u16 = 0x10;
pub const BPF_ABS: u16 = 0x20;

/// What a filter knows about a system call.
#[repr(C)]
pub struct seccomp_data {
    pub nr: c_int,
    pub arch: u32,
    pub instruction_pointer: u64,
    pub args: [u64; 6],
}

/// An instruction of a filter.
#[repr(C)]
pub struct sock_filter {
    pub code: u16,
    /// The number of instructions to skip if a comparison is true.
    pub jt: u8,
    /// The same if it is false.
    pub jf: u8,
    /// The operand.
    pub k: u32,
}

#[repr(C)]
pub struct sock_fprog {
    pub len: u16,
    pub filter: *const sock_filter,
}

// ---- system calls -------------------------------------------------------------------------------

pub const SYS_read: c_long = 0;
pub const SYS_write: c_long = 1;
pub const SYS_open: c_long = 2;
pub const SYS_close: c_long = 3;
pub const SYS_poll: c_long = 7;
pub const SYS_pwrite64: c_long = 18;
pub const SYS_select: c_long = 23;
pub const SYS_dup2: c_long = 33;
pub const SYS_pause: c_long = 34;
pub const SYS_nanosleep: c_long = 35;
pub const SYS_alarm: c_long = 37;
pub const SYS_setitimer: c_long = 38;
pub const SYS_socket: c_long = 41;
pub const SYS_socketpair: c_long = 53;
pub const SYS_vfork: c_long = 58;
pub const SYS_execve: c_long = 59;
pub const SYS_wait4: c_long = 61;
pub const SYS_kill: c_long = 62;
pub const SYS_fcntl: c_long = 72;
pub const SYS_chdir: c_long = 80;
pub const SYS_prctl: c_long = 157;
pub const SYS_setrlimit: c_long = 160;
pub const SYS_epoll_create: c_long = 213;
pub const SYS_timer_create: c_long = 222;
pub const SYS_clock_nanosleep: c_long = 230;
pub const SYS_exit_group: c_long = 231;
pub const SYS_waitid: c_long = 247;
pub const SYS_pselect6: c_long = 270;
pub const SYS_ppoll: c_long = 271;
pub const SYS_timerfd_create: c_long = 283;
pub const SYS_eventfd2: c_long = 290;
pub const SYS_epoll_create1: c_long = 291;
pub const SYS_pipe2: c_long = 293;
pub const SYS_getrandom: c_long = 318;
pub const SYS_memfd_create: c_long = 319;
pub const SYS_execveat: c_long = 322;
pub const SYS_io_uring_setup: c_long = 425;
pub const SYS_epoll_pwait2: c_long = 441;
