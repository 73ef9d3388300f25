//! Keeps the process inside the simulation, whichever functions it calls. A filter in the kernel
//! stops the system calls that reach the network, real time or other programs.

use std::ffi::{c_int, c_long, c_void};
use std::{mem, ptr};

use crate::c;
use crate::process::unhandled;
use crate::sys::kernel;

const FORBIDDEN: [(c_long, &str); 18] = [
    (c::SYS_poll, "poll"),
    (c::SYS_select, "select"),
    (c::SYS_pause, "pause"),
    (c::SYS_nanosleep, "nanosleep"),
    (c::SYS_alarm, "alarm"),
    (c::SYS_setitimer, "setitimer"),
    (c::SYS_socket, "socket"),
    (c::SYS_vfork, "vfork"),
    (c::SYS_execve, "execve"),
    (c::SYS_epoll_create, "epoll_create"),
    (c::SYS_timer_create, "timer_create"),
    (c::SYS_clock_nanosleep, "clock_nanosleep"),
    (c::SYS_pselect6, "pselect"),
    (c::SYS_timerfd_create, "timerfd_create"),
    (c::SYS_epoll_create1, "epoll_create1"),
    (c::SYS_execveat, "execveat"),
    (c::SYS_io_uring_setup, "io_uring_setup"),
    (c::SYS_epoll_pwait2, "epoll_pwait2"),
];

unsafe extern "C" {
    fn sigaction(signal: c_int, new: *const c::sigaction, old: *mut c::sigaction) -> c_int;
}

pub fn install() {
    end_with_parent();
    forbid_core_files();
    handle_forbidden_calls();
    install_filter(&filter());
}

/// Makes the kernel kill this process when its parent ends, even if it is stuck in a loop.
pub fn end_with_parent() {
    // SAFETY: this option takes no pointer.
    unsafe { kernel!(SYS_prctl, c::PR_SET_PDEATHSIG, c::SIGKILL, 0, 0, 0) };
}

fn forbid_core_files() {
    let limit = c::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: the kernel reads one `rlimit`, which is a local variable.
    unsafe { kernel!(SYS_setrlimit, c::RLIMIT_CORE, &raw const limit) };
}

fn handle_forbidden_calls() {
    let action = c::sigaction {
        sa_sigaction: report_forbidden_call as *const () as usize,
        sa_mask: [0; 16],
        sa_flags: c::SA_SIGINFO,
        sa_restorer: 0,
    };
    // SAFETY: the handler has the three parameters that `SA_SIGINFO` calls for, and the pointer
    // for the old action may be null.
    unsafe { sigaction(c::SIGSYS, &action, ptr::null_mut()) };
}

extern "C" fn report_forbidden_call(_signal: c_int, info: &c::siginfo_t, _context: *mut c_void) {
    let call = FORBIDDEN.iter().find(|(number, _)| *number == c_long::from(info.si_syscall));
    unhandled(call.map_or("an unknown system call", |(_, name)| name));
}

fn filter() -> Vec<c::sock_filter> {
    let call_number = mem::offset_of!(c::seccomp_data, nr) as u32;
    let mut filter = vec![instruction(c::BPF_LD | c::BPF_ABS, call_number)];
    for (call, _) in FORBIDDEN {
        filter.extend(rule(call, c::SECCOMP_RET_TRAP));
    }
    // This one fails as on an old kernel, and its callers then read `/dev/urandom`.
    filter.extend(rule(c::SYS_getrandom, c::SECCOMP_RET_ERRNO | c::ENOSYS as u32));
    filter.push(instruction(c::BPF_RET, c::SECCOMP_RET_ALLOW));
    filter
}

/// Returns the instructions that answer one system call with `verdict`.
fn rule(call: c_long, verdict: u32) -> [c::sock_filter; 2] {
    let comparison = instruction(c::BPF_JMP | c::BPF_JEQ, call as u32);
    [c::sock_filter { jf: 1, ..comparison }, instruction(c::BPF_RET, verdict)]
}

fn instruction(code: u16, operand: u32) -> c::sock_filter {
    c::sock_filter { code, jt: 0, jf: 0, k: operand }
}

fn install_filter(filter: &[c::sock_filter]) {
    // SAFETY: this option takes no pointer.
    unsafe { kernel!(SYS_prctl, c::PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) };
    let program = c::sock_fprog { len: filter.len() as u16, filter: filter.as_ptr() };
    // SAFETY: the kernel copies `program` and its `len` instructions, which outlive the call.
    let result = unsafe {
        kernel!(SYS_prctl, c::PR_SET_SECCOMP, c::SECCOMP_MODE_FILTER, &raw const program, 0, 0)
    };
    if result != 0 {
        unhandled("a kernel without seccomp");
    }
}
