//! Threads, children and signals. Only one task runs at a time.
//!
//! When the main thread has to wait, it runs the other threads and the child, each until it waits
//! too. Then it ends the turn. To a child, its parent is the world.

use std::collections::BTreeSet;
use std::ffi::{c_int, c_void};
use std::mem::MaybeUninit;
use std::sync::atomic::{AtomicI32, Ordering::Relaxed};
use std::sync::{Condvar, MutexGuard, PoisonError};

use crate::process::{self, Process, WORLD, Wait, lock, unhandled, wait_for};
use crate::sys::{self, Fd, fail, kernel};
use crate::wire::{NEVER, Note, SocketId};
use crate::{c, clock, files, guard};

pub const MAIN: usize = 0;
/// The id that the process knows itself by.
pub static PID: AtomicI32 = AtomicI32::new(0);
static RUNNING_THREAD_CHANGED: Condvar = Condvar::new();

type Locked = MutexGuard<'static, Process>;

/// Lets the others run until the calling thread's wait is over.
pub fn wait(wait: Wait) {
    let mut process = lock();
    let me = process.running_thread;
    process.threads[me] = wait;
    if me != MAIN {
        drop(hand_over(process, MAIN));
        return;
    }
    loop {
        let mut others = 1..process.threads.len();
        if let Some(thread) = others.find(|&thread| process.threads[thread].is_over(&process)) {
            process = hand_over(process, thread);
        } else if process.child.as_ref().is_some_and(|child| child.wait.is_over(&process)) {
            run_child(&mut process);
        } else if process.threads[MAIN].is_over(&process) {
            return;
        } else if process.hurries && !process.is_idle && wait.deadline != NEVER {
            clock::set(clock::wall() + (wait.deadline - clock::now()), wait.deadline);
        } else {
            let waits = process.threads.iter().chain(process.child.iter().map(|child| &child.wait));
            let deadline = waits.map(|wait| wait.deadline).min().unwrap_or(NEVER);
            drop(process);
            process::end_turn(deadline);
            process = lock();
        }
    }
}

/// Runs another thread, and returns when it is the calling thread's time again.
fn hand_over(mut process: Locked, to: usize) -> Locked {
    let me = std::mem::replace(&mut process.running_thread, to);
    RUNNING_THREAD_CHANGED.notify_all();
    wait_to_run(process, me)
}

fn wait_to_run(process: Locked, me: usize) -> Locked {
    let woken = RUNNING_THREAD_CHANGED.wait_while(process, |process| process.running_thread != me);
    woken.unwrap_or_else(PoisonError::into_inner)
}

// ---- threads ------------------------------------------------------------------------------------

type Routine = unsafe extern "C" fn(*mut c_void) -> *mut c_void;

struct NewThread {
    number: usize,
    routine: Routine,
    argument: *mut c_void,
}

unsafe extern "C" {
    fn pthread_mutex_lock(mutex: *mut c_void) -> c_int;
    fn pthread_mutex_unlock(mutex: *mut c_void) -> c_int;
}

/// # Safety
/// `thread` comes from `Box::<NewThread>::into_raw`, and nothing else uses it. Its routine may be
/// called with its argument.
unsafe extern "C" fn run_thread(thread: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` has handed this box over to the new thread.
    let thread = unsafe { Box::from_raw(thread.cast::<NewThread>()) };
    drop(wait_to_run(lock(), thread.number));
    // SAFETY: the caller of `pthread_create` has asked for this very call.
    let result = unsafe { (thread.routine)(thread.argument) };
    let mut process = lock();
    process.threads[thread.number] = Wait::FOREVER;
    process.running_thread = MAIN;
    RUNNING_THREAD_CHANGED.notify_all();
    result
}

/// # Safety
/// `id` is a writable `pthread_t`, and `attributes` is null or an initialised `pthread_attr_t`.
/// Another thread may call `routine` with `argument`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pthread_create(
    id: *mut c_void,
    attributes: *const c_void,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    type Create = unsafe extern "C" fn(*mut c_void, *const c_void, Routine, *mut c_void) -> c_int;
    // SAFETY: `Create` is the signature of `pthread_create`.
    let create: Create = unsafe { sys::original(c"pthread_create") };
    let number = lock().threads.len();
    lock().threads.push(Wait::OVER);
    let thread = Box::into_raw(Box::new(NewThread { number, routine, argument }));
    // SAFETY: the caller vouches for `id` and `attributes`, and `run_thread` gets its box.
    let error = unsafe { create(id, attributes, run_thread, thread.cast()) };
    if error != 0 {
        lock().threads[number] = Wait::FOREVER;
        // SAFETY: no thread has started, so the box still belongs to this function.
        drop(unsafe { Box::from_raw(thread) });
    }
    error
}

/// Only the address of the condition variable is used.
///
/// # Safety
/// `mutex` is an initialised `pthread_mutex_t` that this thread has locked.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pthread_cond_wait(condition: *mut c_void, mutex: *mut c_void) -> c_int {
    // SAFETY: the caller provides a mutex that this thread has locked.
    let error = unsafe { pthread_mutex_unlock(mutex) };
    if error != 0 {
        return error;
    }
    wait(Wait { condition: Some(condition.addr()), ..Wait::FOREVER });
    // SAFETY: POSIX forbids destroying a mutex while a thread waits with it, so it is still valid.
    unsafe { pthread_mutex_lock(mutex) }
}

#[unsafe(no_mangle)]
pub extern "C" fn pthread_cond_timedwait() -> c_int {
    unhandled("pthread_cond_timedwait")
}

#[unsafe(no_mangle)]
pub extern "C" fn pthread_cond_broadcast(condition: *mut c_void) -> c_int {
    for wait in &mut lock().threads {
        if wait.condition == Some(condition.addr()) {
            *wait = Wait::OVER;
        }
    }
    0
}

/// Waking more threads than one is allowed.
#[unsafe(no_mangle)]
pub extern "C" fn pthread_cond_signal(condition: *mut c_void) -> c_int {
    pthread_cond_broadcast(condition)
}

// ---- children -----------------------------------------------------------------------------------

const REFUSED_FORK: &str = "a fork that the system refused";

pub struct Child {
    /// The id that the process knows it by.
    pid: c_int,
    real_pid: c_int,
    /// The connections that were open in its last turn.
    open_sockets: BTreeSet<SocketId>,
    channel: Fd,
    wait: Wait,
}

impl Child {
    /// Returns `None` in the child, whose turn has yet to begin.
    fn fork(process: &mut Process, pid: c_int) -> Option<Child> {
        let [parent_end, child_end] = socket_pair();
        // SAFETY: this is the signature of `fork`.
        let real_fork: unsafe extern "C" fn() -> c_int = unsafe { sys::original(c"fork") };
        // SAFETY: the other threads, which the child lacks, wait for their turn. They are not in
        // the middle of changing the state, because this thread holds its lock.
        let real_pid = unsafe { real_fork() };
        if real_pid < 0 {
            unhandled(REFUSED_FORK);
        }
        if real_pid > 0 {
            sys::close(child_end);
            let open_sockets = process.sockets.open_ids();
            return Some(Child {
                pid,
                real_pid,
                open_sockets,
                channel: parent_end,
                wait: Wait::OVER,
            });
        }
        sys::duplicate(child_end, WORLD);
        sys::close(parent_end);
        sys::close(child_end);
        guard::end_with_parent();
        PID.store(pid, Relaxed);
        process.threads.truncate(1);
        process.child = None;
        process.outbox.clear();
        None
    }

    /// Waits until the kernel knows that the child has ended, so that `waitpid` finds it.
    fn wait_for_end(&mut self) {
        let mut info = MaybeUninit::<c::siginfo_t>::uninit();
        let options = c::WEXITED | c::WNOWAIT;
        // SAFETY: the kernel writes one `siginfo_t` to `info`. The pointer for usage may be null.
        unsafe { kernel!(SYS_waitid, c::P_PID, self.real_pid, info.as_mut_ptr(), options, 0) };
        self.wait = Wait::FOREVER;
    }

    /// Waits for the end of the child, and returns its status.
    fn reap(self) -> c_int {
        let mut status: c_int = 0;
        // SAFETY: the kernel writes one `int` to `status`. The pointer for usage may be null.
        unsafe { kernel!(SYS_wait4, self.real_pid, &raw mut status, 0, 0) };
        sys::close(self.channel);
        status
    }

    fn has_ended(&self) -> bool {
        self.wait.deadline == NEVER && self.wait.changes.is_none()
    }
}

fn socket_pair() -> [Fd; 2] {
    let mut ends: [Fd; 2] = [0; 2];
    // SAFETY: the kernel writes two descriptors to `ends`.
    if unsafe { kernel!(SYS_socketpair, c::AF_UNIX, c::SOCK_STREAM, 0, &raw mut ends) } != 0 {
        unhandled(REFUSED_FORK);
    }
    ends
}

fn run_child(process: &mut Process) {
    let Some(child) = &mut process.child else { return };
    let sync_time = process.sync_time;
    let run = Note::Run { wall_clock: clock::wall(), monotonic_clock: clock::now(), sync_time };
    let open_sockets = process.sockets.open_ids();
    let closed = child.open_sockets.difference(&open_sockets);
    let mut news = Vec::from_iter(closed.map(|&socket| Note::Closed { socket }));
    news.extend([Note::DiskSpace { is_full: process.disk.is_full }, run]);
    child.open_sockets = open_sockets;
    process::send(child.channel, &news);
    let mut notes = process::receive(child.channel);
    process.changes += 1;
    match notes.last() {
        Some(&Note::Wait { until }) => {
            child.wait = Wait { changes: Some(process.changes), ..Wait::until(until) };
        }
        _ => child.wait_for_end(),
    }
    // A connection stays open while the parent has it, and the parent does not wait for the
    // child's files.
    notes.retain(|note| matches!(note, Note::Data { .. } | Note::Unhandled { .. }));
    process.outbox.append(&mut notes);
}

/// Lets a copy of the process take a turn, and tells the world what it did. In the copy, this
/// returns before that turn.
pub fn let_copy_answer(notes: &[Note]) {
    let Some(copy) = Child::fork(&mut lock(), getpid()) else {
        files::separate_copy();
        return;
    };
    process::send(copy.channel, notes);
    let mut answer = process::receive(copy.channel);
    answer.retain(|note| matches!(note, Note::Data { .. }));
    answer.push(Note::Wait { until: NEVER });
    sys::kill(copy.real_pid, c::SIGKILL);
    copy.reap();
    process::send(WORLD, &answer);
}

#[unsafe(no_mangle)]
pub extern "C" fn fork() -> c_int {
    let mut process = lock();
    if process.child.is_some() || process.running_thread != MAIN {
        unhandled("a second child, or a fork in a thread");
    }
    process.forks += 1;
    let pid = getpid() * 1000 + process.forks;
    process.child = Child::fork(&mut process, pid);
    if process.child.is_some() {
        process.outbox.push(Note::Forked);
        return pid;
    }
    process.disk.is_child = true;
    drop(process);
    process::begin_turn();
    0
}

/// # Safety
/// `status` is null or writable.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn waitpid(pid: c_int, status: *mut c_int, options: c_int) -> c_int {
    const ANY_CHILD: c_int = -1;
    if pid <= 0 && pid != ANY_CHILD {
        unhandled("waitpid for a process group");
    }
    let deadline = match options {
        0 => NEVER,
        c::WNOHANG => 0,
        _ => unhandled("waitpid with an option other than WNOHANG"),
    };
    if !lock().child.as_ref().is_some_and(|child| pid == ANY_CHILD || pid == child.pid) {
        return fail(c::ECHILD);
    }
    let ended = wait_for(deadline, |process| process.child.take_if(|child| child.has_ended()));
    let Some(child) = ended else { return 0 };
    let pid = child.pid;
    // SAFETY: the caller provides null or a writable `int`.
    unsafe { sys::write_unless_null(status, child.reap()) };
    pid
}

/// No processes exist but this one and its child.
#[unsafe(no_mangle)]
pub extern "C" fn kill(pid: c_int, signal: c_int) -> c_int {
    if pid == getpid() {
        return sys::raise(signal);
    }
    if pid <= 0 {
        unhandled("a signal to a process group");
    }
    let mut process = lock();
    let Some(child) = process.child.as_mut().filter(|child| child.pid == pid) else {
        return fail(c::ESRCH);
    };
    match signal {
        0 => {}
        // The child of a server exits when it gets SIGUSR1.
        c::SIGKILL | c::SIGUSR1 => {
            sys::kill(child.real_pid, signal);
            child.wait_for_end();
            process.changes += 1;
        }
        _ => unhandled("a signal that may not end the child"),
    }
    0
}

#[unsafe(no_mangle)]
pub extern "C" fn getpid() -> c_int {
    PID.load(Relaxed)
}

#[unsafe(no_mangle)]
pub extern "C" fn _exit(code: c_int) -> ! {
    process::send_last_notes();
    sys::exit(code)
}
