//! Hints that make the processor start loading memory into its cache. They have no other effect.

pub(crate) use prefetch_index::prefetch_index;

/// The size of a cache line in bytes.
const LINE: usize = 64;

/// Asks the processor to load the beginning of each of these places.
macro_rules! prefetch {
    ($($place:expr),+) => {{ $($crate::base::prefetch_line(&$place);)+ }};
}
pub(crate) use prefetch;

/// Asks the processor to load the beginning of a value.
#[inline(always)]
pub(crate) fn prefetch_line<T>(value: &T) {
    prefetch_index(std::slice::from_ref(value), 0);
}

/// Asks the processor to load all of a slice. Its elements must fit in a cache line.
#[inline(always)]
pub(crate) fn prefetch_all<T>(values: &[T]) {
    let mut i = 0;
    while i < values.len() {
        prefetch_index(values, i);
        i += LINE / size_of::<T>();
    }
}

/// Asks the processor to load the bytes at these distances from a field.
#[inline(always)]
pub(crate) fn prefetch_after(field: &bool, bytes: std::ops::Range<usize>) {
    for distance in bytes.step_by(LINE) {
        prefetch_index(std::slice::from_ref(field), distance);
    }
}
