//! Tests that no kernel reads outside the key buffer.

use super::{Keys, crc16_bitwise, hash_tag, kernels};

/// A memory region with a guard page on each side.
struct GuardedMemory {
    all: *mut u8,
    page: usize,
    pages: usize,
}

impl GuardedMemory {
    fn new(pages: usize) -> GuardedMemory {
        // SAFETY: this is a new private mapping, and only its middle part becomes accessible.
        unsafe {
            let page = libc::sysconf(libc::_SC_PAGESIZE) as usize;
            let len = (pages + 2) * page;
            let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
            let all = libc::mmap(std::ptr::null_mut(), len, libc::PROT_NONE, flags, -1, 0);
            assert_ne!(all, libc::MAP_FAILED);
            let middle = all.cast::<u8>().add(page);
            assert_eq!(
                libc::mprotect(middle.cast(), pages * page, libc::PROT_READ | libc::PROT_WRITE),
                0
            );
            GuardedMemory { all: all.cast(), page, pages }
        }
    }
    fn bytes(&mut self) -> &mut [u8] {
        // SAFETY: these are the accessible pages of the mapping, which lives as long as `self`.
        unsafe { std::slice::from_raw_parts_mut(self.all.add(self.page), self.pages * self.page) }
    }
}

impl Drop for GuardedMemory {
    fn drop(&mut self) {
        // SAFETY: this is the mapping created in `new`, and no references to it remain.
        unsafe { libc::munmap(self.all.cast(), (self.pages + 2) * self.page) };
    }
}

/// Any read outside the buffer would hit a guard page and crash the process.
#[test]
fn reads_nothing_outside_mapped_memory() {
    let mut memory = GuardedMemory::new(3);
    let bytes = memory.bytes();
    for (i, b) in bytes.iter_mut().enumerate() {
        *b = b"abcdefgh{ijklmnop}qrstuv:0123"[i * 7 % 29];
    }
    let end = bytes.len();
    for len in 0..=2100 {
        for key in [&bytes[..len], &bytes[end - len..]] {
            let want = crc16_bitwise(hash_tag(key)) & 16383;
            for kernel in kernels() {
                assert_eq!(kernel.slot(key), want, "{} {len}", kernel.name);
            }
        }
    }
    // Small batches next to each guard page. In the first round, all keys have the same length. In
    // the second, three out of four are one byte longer.
    for (len, count) in (0..130u32).flat_map(|len| [16, 32, 33].map(|count| (len, count))) {
        for longer in [0, 1] {
            let offsets: Vec<u32> =
                (0..=count).map(|i| i * len + longer * (i - i.div_ceil(4))).collect();
            let size = offsets[count as usize] as usize;
            for part in [&bytes[..size], &bytes[end - size..]] {
                let keys = Keys::packed(part, &offsets).unwrap();
                let want: Vec<u16> =
                    keys.iter().map(|k| crc16_bitwise(hash_tag(k)) & 16383).collect();
                for kernel in kernels() {
                    let mut got = vec![0; count as usize];
                    kernel.slots(&keys, &mut got);
                    assert_eq!(got, want, "{} {len} {count}", kernel.name);
                }
            }
        }
    }
    // Batches that extend from the first to the last accessible byte, with keys of equal and of
    // different lengths.
    for step in (1..130).chain([500, 1000]) {
        for many in [false, true] {
            let mut offsets = vec![0u32];
            let mut at = 0;
            while at < end {
                at = (at + if many { 1 + at * 31 % step } else { step }).min(end);
                offsets.push(at as u32);
            }
            let keys = Keys::packed(bytes, &offsets).unwrap();
            let want: Vec<u16> = keys.iter().map(|k| crc16_bitwise(hash_tag(k)) & 16383).collect();
            for kernel in kernels() {
                let mut got = vec![0; keys.len()];
                kernel.slots(&keys, &mut got);
                assert_eq!(got, want, "{} {step}", kernel.name);
            }
        }
    }
}
