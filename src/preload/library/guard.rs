//! Keeps the process inside the simulation, whichever functions it calls. A filter in the kernel
//! stops the system calls that reach the network, real time or other programs.

use std::ffi::{c_int, c_void};

use crate::process::unhandled;
use crate::sys::{SIGKILL, kernel};

const FORBIDDEN: [(u32, &str); 18] = [
    (7, "poll"),
    (23, "select"),
    (34, "pause"),
    (35, "nanosleep"),
    (37, "alarm"),
    (38, "setitimer"),
    (41, "socket"),
    (58, "vfork"),
    (59, "execve"),
    (213, "epoll_create"),
    (222, "timer_create"),
    (230, "clock_nanosleep"),
    (270, "pselect"),
    (283, "timerfd_create"),
    (291, "epoll_create1"),
    (322, "execveat"),
    (425, "io_uring_setup"),
    (441, "epoll_pwait2"),
];
/// This one fails as on an old kernel, and its callers then read `/dev/urandom`.
const GETRANDOM: u32 = 318;

/// `struct sock_filter`
#[repr(C)]
struct Instruction {
    code: u16,
    skip_if_true: u8,
    skip_if_false: u8,
    operand: u32,
}

/// `struct sigaction`
#[repr(C)]
struct Handler {
    function: unsafe extern "C" fn(c_int, *const [u32; 7], *mut c_void),
    mask: [u64; 16],
    flags: c_int,
    restorer: usize,
}

unsafe extern "C" {
    fn sigaction(signal: c_int, new: *const Handler, old: *mut Handler) -> c_int;
}

unsafe extern "C" fn report(_signal: c_int, info: *const [u32; 7], _context: *mut c_void) {
    let [.., stopped] = *info;
    let name = FORBIDDEN.iter().find(|(number, _)| *number == stopped);
    unhandled(name.map_or("an unknown system call", |(_, name)| name));
}

fn filter() -> Vec<Instruction> {
    const LOAD_NUMBER: u16 = 0x20;
    const COMPARE: u16 = 0x15;
    const RETURN: u16 = 0x06;
    const TRAP: u32 = 0x0003_0000;
    const FAIL_WITH_ENOSYS: u32 = 0x0005_0000 | 38;
    const ALLOW: u32 = 0x7fff_0000;
    let plain = |code, operand| Instruction { code, skip_if_true: 0, skip_if_false: 0, operand };
    let mut filter = vec![plain(LOAD_NUMBER, 0)];
    let trapped = FORBIDDEN.map(|(number, _)| (number, TRAP));
    for (number, action) in trapped.into_iter().chain([(GETRANDOM, FAIL_WITH_ENOSYS)]) {
        filter.push(Instruction { skip_if_false: 1, ..plain(COMPARE, number) });
        filter.push(plain(RETURN, action));
    }
    filter.push(plain(RETURN, ALLOW));
    filter
}

pub fn install() {
    const SIGSYS: c_int = 31;
    const SA_SIGINFO: c_int = 4;
    const RLIMIT_CORE: c_int = 4;
    const SET_NO_NEW_PRIVS: c_int = 38;
    const SET_SECCOMP: c_int = 22;
    const MODE_FILTER: c_int = 2;
    end_with_parent();
    let handler = Handler { function: report, mask: [0; 16], flags: SA_SIGINFO, restorer: 0 };
    let filter = filter();
    let program = [filter.len(), filter.as_ptr() as usize];
    unsafe {
        sigaction(SIGSYS, &handler, std::ptr::null_mut());
        // A crash leaves no core file.
        kernel!(SETRLIMIT, RLIMIT_CORE, [0u64; 2].as_ptr());
        kernel!(PRCTL, SET_NO_NEW_PRIVS, 1, 0, 0, 0);
        if kernel!(PRCTL, SET_SECCOMP, MODE_FILTER, program.as_ptr(), 0, 0) != 0 {
            unhandled("a kernel without seccomp");
        }
    }
}

/// Makes the kernel kill this process when its parent ends, even if it is stuck in a loop.
pub fn end_with_parent() {
    const SET_PDEATHSIG: c_int = 1;
    unsafe { kernel!(PRCTL, SET_PDEATHSIG, SIGKILL, 0, 0, 0) };
}
