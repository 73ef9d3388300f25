//! Keeps a thread and the servers that it starts on one processor. Only one of them runs at a
//! time, and waking another processor for each turn takes several times as long as the turn.

use std::sync::{Arc, Mutex, PoisonError, Weak};

use rustix::thread::{CpuSet, Pid, gettid, sched_getaffinity, sched_getcpu, sched_setaffinity};

static TAKEN: Mutex<Vec<Weak<Processor>>> = Mutex::new(Vec::new());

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
        let mut taken = TAKEN.lock().unwrap_or_else(PoisonError::into_inner);
        taken.retain(|processor| processor.strong_count() > 0);
        let in_use = Vec::from_iter(taken.iter().filter_map(Weak::upgrade));
        let thread = gettid();
        if let Some(own) = in_use.iter().find(|processor| processor.thread == thread) {
            return Some(own.clone());
        }
        let allowed = sched_getaffinity(None).ok()?;
        let users = |number| in_use.iter().filter(|other| other.number == number).count();
        // The kernel's own choice takes other processes into account.
        let current = sched_getcpu();
        let candidates = (0..CpuSet::MAX_CPU).filter(|&number| allowed.is_set(number));
        let number = candidates.min_by_key(|&number| (users(number), number != current))?;
        let mut only = CpuSet::new();
        only.set(number);
        sched_setaffinity(None, &only).ok()?;
        let processor = Arc::new(Processor { number, thread, allowed });
        taken.push(Arc::downgrade(&processor));
        Some(processor)
    }
}

impl Drop for Processor {
    fn drop(&mut self) {
        // This fails only if the thread has ended.
        let _ = sched_setaffinity(Some(self.thread), &self.allowed);
    }
}
