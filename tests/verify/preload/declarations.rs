//! The library's own declarations of C agree with the crate `libc`.

use std::alloc::Layout;
use std::mem::offset_of;

// A declaration that no test here mentions is dead code, so none can be forgotten.
#[deny(dead_code)]
#[path = "../../../src/engine/real_server/library/c.rs"]
mod c;

macro_rules! assert_values {
    ($($name:ident,)*) => {
        $(assert_eq!(c::$name as i64, libc::$name as i64, stringify!($name));)*
    };
}

/// Compares the size and alignment of a structure, and the offset and size of these fields.
macro_rules! assert_layout {
    ($name:ident: $($field:ident),*) => {
        assert_eq!(Layout::new::<c::$name>(), Layout::new::<libc::$name>(), stringify!($name));
        $(assert_eq!(
            (offset_of!(c::$name, $field), field_size(|s: c::$name| s.$field)),
            (offset_of!(libc::$name, $field), field_size(|s: libc::$name| s.$field)),
            stringify!($name.$field)
        );)*
    };
}

fn field_size<Structure, Field>(_select: fn(Structure) -> Field) -> usize {
    size_of::<Field>()
}

#[test]
fn constants_have_the_values_of_libc() {
    assert_values! {
        ENOENT, ESRCH, ECHILD, EAGAIN, EEXIST, EINVAL, ENOSPC, EPIPE, EDOM, ERANGE, ENOSYS, ENOTSOCK,
        EAFNOSUPPORT, EISCONN, ENOTCONN, ECONNREFUSED, EALREADY, EINPROGRESS,

        CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_PROCESS_CPUTIME_ID, CLOCK_THREAD_CPUTIME_ID,
        CLOCK_MONOTONIC_RAW, CLOCK_REALTIME_COARSE, CLOCK_MONOTONIC_COARSE, CLOCK_BOOTTIME,

        O_WRONLY, O_CREAT, O_NONBLOCK, O_TMPFILE,
        F_GETFL, PIPE_BUF, POLLNVAL, EPOLLIN, EPOLLOUT, EPOLLERR, EPOLLHUP,
        EPOLL_CTL_ADD, EPOLL_CTL_DEL, EPOLL_CTL_MOD,

        AF_UNIX, AF_INET, AF_INET6, SOCK_STREAM, SOCK_NONBLOCK, SOCK_CLOEXEC, IPPROTO_TCP,
        IPPROTO_MPTCP, TCP_NODELAY, SOL_SOCKET, SO_ERROR, SO_RCVTIMEO, SHUT_RDWR, MSG_NOSIGNAL,
        AI_NUMERICHOST, EAI_NONAME,

        SIGKILL, SIGUSR1, SIGTERM, SIGSYS, SA_SIGINFO, P_PID, WNOHANG, WEXITED, WNOWAIT,
        RLIMIT_CORE, PR_SET_PDEATHSIG, PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, RTLD_NEXT,

        SECCOMP_MODE_FILTER, SECCOMP_RET_TRAP, SECCOMP_RET_ERRNO, SECCOMP_RET_ALLOW, BPF_LD,
        BPF_JMP, BPF_RET, BPF_JEQ, BPF_ABS,

        SYS_read, SYS_write, SYS_open, SYS_close, SYS_poll, SYS_pwrite64, SYS_select, SYS_dup2,
        SYS_pause, SYS_nanosleep, SYS_alarm, SYS_setitimer, SYS_socket, SYS_socketpair, SYS_vfork,
        SYS_execve, SYS_wait4, SYS_kill, SYS_fcntl, SYS_chdir, SYS_prctl, SYS_setrlimit,
        SYS_epoll_create, SYS_timer_create, SYS_clock_nanosleep, SYS_exit_group, SYS_waitid,
        SYS_pselect6, SYS_ppoll, SYS_timerfd_create, SYS_eventfd2, SYS_epoll_create1, SYS_pipe2,
        SYS_getrandom, SYS_memfd_create, SYS_execveat, SYS_io_uring_setup, SYS_epoll_pwait2,
    }
}

#[test]
fn poll_and_epoll_share_their_events() {
    let of_poll = [libc::POLLIN, libc::POLLOUT, libc::POLLERR, libc::POLLHUP];
    assert_eq!([c::EPOLLIN, c::EPOLLOUT, c::EPOLLERR, c::EPOLLHUP], of_poll.map(|bit| bit as u32));
}

#[test]
fn structures_have_the_layout_of_libc() {
    assert_layout!(timespec: tv_sec, tv_nsec);
    assert_layout!(timeval: tv_sec, tv_usec);
    assert_layout!(itimerval: it_interval, it_value);
    assert_layout!(iovec: iov_base, iov_len);
    assert_layout!(pollfd: fd, events, revents);
    assert_layout!(epoll_event: events, u64);
    assert_layout!(sockaddr_in: sin_family, sin_port, sin_addr, sin_zero);
    assert_layout!(
        addrinfo: ai_flags, ai_family, ai_socktype, ai_protocol, ai_addrlen, ai_addr,
        ai_canonname, ai_next
    );
    assert_layout!(sigaction: sa_sigaction, sa_mask, sa_flags, sa_restorer);
    assert_layout!(rlimit: rlim_cur, rlim_max);
    assert_layout!(seccomp_data: nr, arch, instruction_pointer, args);
    assert_layout!(sock_filter: code, jt, jf, k);
    assert_layout!(sock_fprog: len, filter);
    assert_layout!(rusage: ru_utime, ru_stime);
    assert_eq!(offset_of!(c::rusage, counters), offset_of!(libc::rusage, ru_maxrss));
    // `libc` hides the fields of SIGSYS. `contracts` checks `si_syscall` against the kernel.
    assert_layout!(siginfo_t: si_signo, si_errno, si_code);
    // `libc` leaves this one opaque. gettimeofday(2) gives it two fields of type `int`.
    assert_eq!(Layout::new::<c::timezone>(), Layout::new::<[libc::c_int; 2]>());
}
