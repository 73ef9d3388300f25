//! Parallel loops over `0..count`, on one pool of threads.
//!
//! These wrap rayon in order to promise three things. Calls start in ascending order, so work that
//! is stopped early has no gaps. Results come back in that order, whatever the number of threads.
//! And each call runs in the caller's language.

use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, OnceLock, PoisonError};

use rayon::iter::{ParallelBridge, ParallelIterator};
use rayon::{ThreadPool, ThreadPoolBuilder};

use engine::base::Lang;
use engine::base::halt::unless_interrupted;

/// Rayon's global pool is left to the programs that use this library.
static POOL: OnceLock<ThreadPool> = OnceLock::new();
/// The usual stack of a main thread, so that whatever runs there also runs in the pool.
pub const STACK_BYTES: usize = 8 << 20;
/// A pool starts all of its threads at once, so it has no more than this, or one per core.
const MAX_THREADS: usize = 256;

/// Sets the number of worker threads. Zero means one per core. Has no effect after the first loop.
pub fn set_threads(threads: u16) {
    POOL.get_or_init(|| new_pool(threads.into()));
}

fn new_pool(threads: usize) -> ThreadPool {
    let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let threads = if threads == 0 { cores } else { threads.min(cores.max(MAX_THREADS)) };
    let builder = ThreadPoolBuilder::new().num_threads(threads).stack_size(STACK_BYTES);
    builder.build().expect("the system can start the worker threads")
}

/// Maps `0..count` in parallel.
pub fn par_map<T: Send>(count: usize, f: impl Fn(usize) -> T + Sync) -> Vec<T> {
    par_filter_map(count, |i| Some(f(i)))
}

/// Maps `0..count` in parallel, discarding `None` results.
pub fn par_filter_map<T: Send>(count: usize, f: impl Fn(usize) -> Option<T> + Sync) -> Vec<T> {
    run(count, &AtomicBool::new(false), &f)
}

/// Maps `0..count` in parallel. No new calls are started after the first error.
///
/// # Errors
/// Returns the error with the lowest index.
pub fn try_par_map<T: Send, E: Send>(
    count: usize,
    f: impl Fn(usize) -> Result<T, E> + Sync,
) -> Result<Vec<T>, E> {
    par_map_until(count, f, Result::is_err).into_iter().collect()
}

/// Maps `0..count` in parallel, starting no new calls once `f` returns `None` or is interrupted.
/// Returns the results up to the first gap. Later results are dropped, because they would be biased
/// towards calls that finish quickly.
pub fn par_map_while<T: Send>(count: usize, f: impl Fn(usize) -> Option<T> + Sync) -> Vec<T> {
    let call = |i| unless_interrupted(|| f(i))?;
    par_map_until(count, call, Option::is_none).into_iter().map_while(|result| result).collect()
}

/// Maps `0..count` in parallel, starting no new calls after a result that `is_last`. Returns the
/// results of all calls, including those that were under way by then.
pub fn par_map_until<T: Send>(
    count: usize,
    f: impl Fn(usize) -> T + Sync,
    is_last: impl Fn(&T) -> bool + Sync,
) -> Vec<T> {
    let stop = AtomicBool::new(false);
    run(count, &stop, &|i| {
        let result = f(i);
        if is_last(&result) {
            stop.store(true, Relaxed);
        }
        Some(result)
    })
}

fn run<T: Send>(
    count: usize,
    stop: &AtomicBool,
    f: &(dyn Fn(usize) -> Option<T> + Sync),
) -> Vec<T> {
    let results = Mutex::new(Vec::new());
    for_each_index(count, stop, &|i| {
        if let Some(result) = f(i) {
            let mut results = results.lock().unwrap_or_else(PoisonError::into_inner);
            // Calls start in order, so the place is near the end.
            let place = results.partition_point(|(earlier, _)| *earlier < i);
            results.insert(place, (i, result));
        }
    });
    let results = results.into_inner().unwrap_or_else(PoisonError::into_inner);
    results.into_iter().map(|(_, result)| result).collect()
}

/// Not generic, so that rayon's code is compiled once, and not for each type of result.
fn for_each_index(count: usize, stop: &AtomicBool, f: &(dyn Fn(usize) + Sync)) {
    let lang = Lang::current();
    let pool = POOL.get_or_init(|| new_pool(0));
    // `into_par_iter` would give each thread a range of its own. The bridge hands out one index at
    // a time.
    let indices = (0..count).take_while(|_| !stop.load(Relaxed));
    pool.install(|| indices.par_bridge().for_each(|i| lang.scope(|| f(i))));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_come_in_order() {
        assert_eq!(par_map(1000, |i| i * 2), (0..1000).map(|i| i * 2).collect::<Vec<_>>());
        assert_eq!(par_filter_map(10, |i| (i % 3 == 0).then_some(i)), [0, 3, 6, 9]);
        assert_eq!(try_par_map(3, Ok::<_, ()>), Ok(vec![0, 1, 2]));
        assert_eq!(try_par_map(1000, |i| if i == 700 { Err(i) } else { Ok(()) }), Err(700));
    }

    #[test]
    fn a_stopped_loop_ends_and_leaves_no_gaps() {
        let started = par_map_until(usize::MAX, |i| i, |i| *i >= 100);
        assert!(started.len() > 100);
        assert_eq!(started, (0..started.len()).collect::<Vec<_>>());
        assert_eq!(par_map_while(1000, |i| (i != 3).then_some(i)), [0, 1, 2]);
    }

    #[test]
    fn nested_loops_keep_the_language_of_their_callers() {
        let lang = |i: usize| Lang::ALL[i % 2];
        let seen = par_map(50, |i| lang(i).scope(|| par_map(20, |_| Lang::current())));
        assert_eq!(seen, (0..50).map(|i| vec![lang(i); 20]).collect::<Vec<_>>());
    }

    #[test]
    fn a_pool_has_the_requested_number_of_threads() {
        assert_eq!(new_pool(3).current_num_threads(), 3);
    }
}
