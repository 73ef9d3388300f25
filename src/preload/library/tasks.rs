//! Threads, children and signals. Only one task runs at a time.
//!
//! When the main thread has to wait, it runs the other threads and the child, each until it waits
//! too. Then it ends the turn. To a child, its parent is the world.

use std::ffi::{c_int, c_void};
use std::sync::atomic::{AtomicI32, Ordering::Relaxed};
use std::sync::{Condvar, MutexGuard, PoisonError};

use crate::process::{self, Process, WORLD, Wait, lock, unhandled, wait_for};
use crate::sys::{self, Fd, SIGKILL, kernel};
use crate::wire::{NEVER, Note};
use crate::{clock, files, guard};

const MAIN: usize = 0;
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

unsafe extern "C" fn run_thread(thread: *mut c_void) -> *mut c_void {
    let thread = Box::from_raw(thread.cast::<NewThread>());
    drop(wait_to_run(lock(), thread.number));
    let result = (thread.routine)(thread.argument);
    let mut process = lock();
    process.threads[thread.number] = Wait::FOREVER;
    process.running_thread = MAIN;
    RUNNING_THREAD_CHANGED.notify_all();
    result
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn pthread_create(
    id: *mut c_void,
    attributes: *const c_void,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    type Create = unsafe extern "C" fn(*mut c_void, *const c_void, Routine, *mut c_void) -> c_int;
    let number = lock().threads.len();
    lock().threads.push(Wait::OVER);
    let thread = Box::into_raw(Box::new(NewThread { number, routine, argument }));
    sys::original::<Create>(c"pthread_create")(id, attributes, run_thread, thread.cast())
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn pthread_cond_wait(condition: usize, mutex: *mut c_void) -> c_int {
    unsafe extern "C" {
        fn pthread_mutex_lock(mutex: *mut c_void) -> c_int;
        fn pthread_mutex_unlock(mutex: *mut c_void) -> c_int;
    }
    pthread_mutex_unlock(mutex);
    wait(Wait { condition, ..Wait::FOREVER });
    pthread_mutex_lock(mutex)
}

#[unsafe(no_mangle)]
pub extern "C" fn pthread_cond_timedwait() -> c_int {
    unhandled("pthread_cond_timedwait")
}

#[unsafe(no_mangle)]
pub extern "C" fn pthread_cond_broadcast(condition: usize) -> c_int {
    for wait in &mut lock().threads {
        if wait.condition == condition {
            *wait = Wait::OVER;
        }
    }
    0
}

/// Waking more threads than one is allowed.
#[unsafe(no_mangle)]
pub extern "C" fn pthread_cond_signal(condition: usize) -> c_int {
    pthread_cond_broadcast(condition)
}

// ---- children -----------------------------------------------------------------------------------

pub struct Child {
    /// The id that the process knows it by.
    pid: c_int,
    real_pid: c_int,
    channel: Fd,
    wait: Wait,
}

impl Child {
    /// Returns `None` in the child, whose turn has yet to begin.
    fn fork(process: &mut Process, pid: c_int) -> Option<Child> {
        const AF_UNIX: c_int = 1;
        const SOCK_STREAM: c_int = 1;
        let mut ends: [Fd; 2] = [0; 2];
        unsafe {
            let is_connected = kernel!(SOCKETPAIR, AF_UNIX, SOCK_STREAM, 0, ends.as_mut_ptr()) == 0;
            let real_pid = sys::original::<extern "C" fn() -> c_int>(c"fork")();
            if real_pid < 0 || !is_connected {
                unhandled("a fork that the system refused");
            }
            if real_pid == 0 {
                kernel!(DUP2, ends[1], WORLD);
                kernel!(CLOSE, ends[0]);
            }
            kernel!(CLOSE, ends[1]);
            if real_pid > 0 {
                return Some(Child { pid, real_pid, channel: ends[0], wait: Wait::OVER });
            }
        }
        guard::end_with_parent();
        PID.store(pid, Relaxed);
        process.threads.truncate(1);
        process.child = None;
        process.outbox.clear();
        None
    }

    /// Waits until the kernel knows that the child has ended, so that `waitpid` finds it.
    fn wait_for_end(&mut self) {
        const P_PID: c_int = 1;
        const EXITED_AND_KEEP: c_int = 4 | 0x0100_0000;
        let mut info = [0u8; 128];
        unsafe { kernel!(WAITID, P_PID, self.real_pid, info.as_mut_ptr(), EXITED_AND_KEEP, 0) };
        self.wait = Wait::FOREVER;
    }

    unsafe fn reap(self, status: *mut c_int) {
        kernel!(WAIT4, self.real_pid, status, 0, 0);
        kernel!(CLOSE, self.channel);
    }

    fn has_ended(&self) -> bool {
        self.wait.deadline == NEVER && self.wait.changes.is_none()
    }
}

fn run_child(process: &mut Process) {
    let Some(child) = &mut process.child else { return };
    let sync_time = process.sync_time;
    let run = Note::Run { wall_clock: clock::wall(), monotonic_clock: clock::now(), sync_time };
    process::send(child.channel, &[run]);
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
    unsafe {
        kernel!(KILL, copy.real_pid, SIGKILL);
        copy.reap(std::ptr::null_mut());
    }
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
        return pid;
    }
    drop(process);
    process::begin_turn();
    0
}

#[unsafe(no_mangle)]
pub unsafe extern "C" fn waitpid(_pid: c_int, status: *mut c_int, options: c_int) -> c_int {
    const WNOHANG: c_int = 1;
    const ECHILD: c_int = 10;
    if lock().child.is_none() {
        return sys::fail(ECHILD);
    }
    let deadline = if options & WNOHANG == 0 { NEVER } else { 0 };
    let ended = wait_for(deadline, |process| process.child.take_if(|child| child.has_ended()));
    let Some(child) = ended else { return 0 };
    let pid = child.pid;
    child.reap(status);
    pid
}

/// Every signal that a server sends to its child ends it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kill(pid: c_int, signal: c_int) -> c_int {
    const ESRCH: c_int = 3;
    if pid == getpid() {
        return sys::raise(signal);
    }
    let mut process = lock();
    let Some(child) = process.child.as_mut().filter(|child| child.pid == pid) else {
        return sys::fail(ESRCH);
    };
    if signal != 0 {
        kernel!(KILL, child.real_pid, signal);
        child.wait_for_end();
        process.changes += 1;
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
