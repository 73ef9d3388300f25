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
        let number = least_used(&allowed, &in_use)?;
        let mut only = CpuSet::new();
        only.set(number);
        sched_setaffinity(None, &only).ok()?;
        let processor = Arc::new(Processor { number, thread, allowed });
        taken.push(Arc::downgrade(&processor));
        Some(processor)
    }
}

/// Returns the number of the allowed processor that the fewest threads have taken.
fn least_used(allowed: &CpuSet, in_use: &[Arc<Processor>]) -> Option<usize> {
    // A tie goes to the kernel's own choice, which takes other processes into account.
    let current = sched_getcpu();
    let candidates = (0..CpuSet::MAX_CPU).filter(|&number| allowed.is_set(number));
    candidates.min_by_key(|&number| {
        let users = in_use.iter().filter(|other| other.number == number).count();
        (users, number != current)
    })
}

impl Drop for Processor {
    fn drop(&mut self) {
        // This fails only if the thread has ended.
        let _ = sched_setaffinity(Some(self.thread), &self.allowed);
    }
}
