//! Lets the outer layers decide how reruns are spread over threads.

use std::sync::OnceLock;

/// Carries out reruns. An implementation may use threads, show progress, and give up.
pub trait Workers {
    /// Calls `job` with each number below `count`, unless the work is cancelled.
    fn run(&self, count: usize, job: &(dyn Fn(usize) + Sync));
}

/// Carries out one rerun after the other.
pub struct OneByOne;

impl Workers for OneByOne {
    fn run(&self, count: usize, job: &(dyn Fn(usize) + Sync)) {
        for number in 0..count {
            job(number);
        }
    }
}

/// Returns the result of `work` for each item, or `None` if the work was cancelled.
pub fn map_with<I: Sync, T: Send + Sync>(
    workers: &dyn Workers,
    items: &[I],
    work: impl Fn(&I) -> T + Sync,
) -> Option<Vec<T>> {
    let results: Vec<OnceLock<T>> = items.iter().map(|_| OnceLock::new()).collect();
    workers.run(items.len(), &|i| {
        results[i].get_or_init(|| work(&items[i]));
    });
    results.into_iter().map(OnceLock::into_inner).collect()
}
