//! Keeps a thread and the servers that it starts on one processor. Only one of them runs at a
//! time, and waking another processor for each turn takes several times as long as the turn.

use std::cell::RefCell;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use rustix::thread::{CpuSet, Pid, gettid, sched_getaffinity, sched_getcpu, sched_setaffinity};

/// The processor of each thread that has one.
static TAKEN: Mutex<Vec<usize>> = Mutex::new(Vec::new());

thread_local! {
    static OF_THIS_THREAD: RefCell<Weak<Processor>> = const { RefCell::new(Weak::new()) };
}

/// While this exists, its thread stays on one processor.
#[derive(Debug)]
pub(super) struct Processor {
    number: usize,
    thread: Pid,
    allowed: CpuSet,
}

impl Processor {
    /// Returns `None` if the system does not let the thread choose, which only costs time.
    pub fn of_this_thread() -> Option<Arc<Processor>> {
        if let Some(processor) = OF_THIS_THREAD.with_borrow(Weak::upgrade) {
            return Some(processor);
        }
        let allowed = sched_getaffinity(None).ok()?;
        let mut taken = TAKEN.lock().unwrap_or_else(PoisonError::into_inner);
        let users = |number| taken.iter().filter(|&&other| other == number).count();
        // The kernel's own choice takes other processes into account.
        let current = sched_getcpu();
        let candidates = (0..CpuSet::MAX_CPU).filter(|&number| allowed.is_set(number));
        let number = candidates.min_by_key(|&number| (users(number), number != current))?;
        let mut only = CpuSet::new();
        only.set(number);
        sched_setaffinity(None, &only).ok()?;
        taken.push(number);
        let processor = Arc::new(Processor { number, thread: gettid(), allowed });
        OF_THIS_THREAD.set(Arc::downgrade(&processor));
        Some(processor)
    }
}

impl Drop for Processor {
    fn drop(&mut self) {
        // This fails only if the thread has ended.
        let _ = sched_setaffinity(Some(self.thread), &self.allowed);
        let mut taken = TAKEN.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(i) = taken.iter().position(|&number| number == self.number) {
            taken.swap_remove(i);
        }
    }
}
