//! Parallel loops over `0..count`. Results come back in index order, regardless of the number of
//! threads.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError};
use std::{num::NonZeroUsize, thread};

use crate::base::Lang;

static THREADS: AtomicUsize = AtomicUsize::new(0);

/// Sets the number of worker threads. Zero means one per core.
pub(crate) fn set_threads(n: u16) {
    THREADS.store(n.into(), Relaxed);
}

/// Maps `0..count` in parallel.
pub(crate) fn par_map<T: Send>(count: usize, f: impl Fn(usize) -> T + Sync) -> Vec<T> {
    par_filter_map(count, |i| Some(f(i)))
}

/// Maps `0..count` in parallel, discarding `None` results.
pub(crate) fn par_filter_map<T: Send>(
    count: usize,
    f: impl Fn(usize) -> Option<T> + Sync,
) -> Vec<T> {
    let results = Results::default();
    par_while(usize::MAX, count, &|i| {
        if let Some(value) = f(i) {
            push(&results, i, value);
        }
        true
    });
    in_order(results)
}

/// Maps `0..count` in parallel. No new calls are started after the first error.
///
/// # Errors
/// Returns the error with the lowest index.
pub(crate) fn try_par_map<T: Send, E: Send>(
    count: usize,
    f: impl Fn(usize) -> Result<T, E> + Sync,
) -> Result<Vec<T>, E> {
    let results = Results::default();
    par_while(usize::MAX, count, &|i| {
        let result = f(i);
        let goes_on = result.is_ok();
        push(&results, i, result);
        goes_on
    });
    in_order(results).into_iter().collect()
}

/// Maps `0..count` in parallel, starting no new calls once `f` returns `None`. Returns the results
/// up to the first gap. Later results are dropped, because they would be biased towards calls that
/// finish quickly.
pub(crate) fn par_map_while<T: Send>(
    count: usize,
    f: impl Fn(usize) -> Option<T> + Sync,
) -> Vec<T> {
    let results = Results::default();
    par_while(usize::MAX, count, &|i| f(i).map(|value| push(&results, i, value)).is_some());
    let all = sorted(results).into_iter().enumerate();
    all.take_while(|(place, (i, _))| place == i).map(|(_, (_, value))| value).collect()
}

/// Results with their indices, in completion order.
type Results<T> = Mutex<Vec<(usize, T)>>;

fn push<T>(results: &Results<T>, i: usize, value: T) {
    results.lock().unwrap_or_else(PoisonError::into_inner).push((i, value));
}

fn sorted<T>(results: Results<T>) -> Vec<(usize, T)> {
    let mut all = results.into_inner().unwrap_or_else(PoisonError::into_inner);
    all.sort_by_key(|(i, _)| *i);
    all
}

fn in_order<T>(results: Results<T>) -> Vec<T> {
    sorted(results).into_iter().map(|(_, value)| value).collect()
}

/// Calls `f` for each index in `0..count` on at most `max_threads` threads. No new calls are
/// started once `f` returns false.
pub(crate) fn par_while(max_threads: usize, count: usize, f: &(dyn Fn(usize) -> bool + Sync)) {
    let next = AtomicUsize::new(0);
    let work = || {
        while let Some(i) = Some(next.fetch_add(1, Relaxed)).filter(|i| *i < count) {
            if !f(i) {
                next.store(count, Relaxed);
            }
        }
    };
    let threads = match THREADS.load(Relaxed) {
        0 => thread::available_parallelism().map_or(1, NonZeroUsize::get),
        n => n,
    };
    let lang = Lang::current();
    thread::scope(|scope| {
        for _ in 1..threads.min(max_threads).min(count) {
            scope.spawn(|| lang.scope(work));
        }
        work();
    });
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
}
