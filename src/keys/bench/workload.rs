//! The keys that the benchmark hashes. They are the same on every machine.

use std::ops::Range;

use slot::Keys;

/// Keys to hash. `bytes` holds the concatenated keys, and `offsets` marks their boundaries.
pub struct Workload {
    pub name: String,
    pub bytes: Vec<u8>,
    pub offsets: Vec<u32>,
}

impl Workload {
    pub fn new(name: &str, keys: impl IntoIterator<Item = Vec<u8>>) -> Workload {
        let mut workload = Workload { name: name.to_owned(), bytes: Vec::new(), offsets: vec![0] };
        for key in keys {
            workload.push(&key);
        }
        workload
    }

    pub fn push(&mut self, key: &[u8]) {
        self.bytes.extend_from_slice(key);
        self.offsets.push(u32::try_from(self.bytes.len()).expect("the keys have less than 4 GiB"));
    }

    pub fn keys(&self) -> Keys<'_> {
        self.keys_in(0..self.len())
    }

    pub(super) fn keys_in(&self, part: Range<usize>) -> Keys<'_> {
        Keys::packed(&self.bytes, &self.offsets[part.start..=part.end])
            .expect("the offsets were made from the keys")
    }

    /// Splits the keys into small chunks, so that a burst of noise affects only a few measurements.
    pub(super) fn chunks(&self) -> Vec<Range<usize>> {
        const PART: usize = 2048;
        (0..self.len()).step_by(PART).map(|first| first..self.len().min(first + PART)).collect()
    }

    pub fn len(&self) -> usize {
        self.offsets.len() - 1
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn mean_len(&self) -> f64 {
        self.bytes.len() as f64 / self.len() as f64
    }
}

/// A pseudorandom generator with fixed seeds, so that every benchmark hashes the same keys.
struct Xorshift(u64);

impl Xorshift {
    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 >> 8
    }

    fn below(&mut self, n: u64) -> u64 {
        self.next() % n
    }
}

/// Returns keys of a fixed length, few enough to fit in the L1 cache.
pub fn of_length(len: usize) -> Workload {
    let mut rng = Xorshift(len as u64 + 1);
    let count = (24 * 1024 / len).clamp(16, 1000);
    let letters = b"abcdefghijklmnopqrstuvwxyz:0123456789";
    let keys = (0..count)
        .map(|_| (0..len).map(|_| letters[rng.below(letters.len() as u64) as usize]).collect());
    Workload::new(&format!("{len} B"), keys)
}

/// Returns keys such as `{user1000}.following`.
pub fn tagged() -> Workload {
    let mut rng = Xorshift(77);
    let tails = [".following", ".followers", ":cart", ".inbox"];
    let keys = (0..1000).map(|_| {
        format!("{{user{}}}{}", 1000 + rng.below(9000), tails[rng.below(4) as usize]).into_bytes()
    });
    Workload::new("tagged", keys)
}

/// Returns realistic application keys: counters, sessions, UUIDs, tagged keys and a few long ones.
/// Their mean length is 26.7 bytes.
pub fn mixed(count: usize) -> Workload {
    let mut rng = Xorshift(4711);
    let name = if count >= 1_000_000 { "mixed 1M" } else { "mixed 1k" };
    Workload::new(name, (0..count).map(|_| mixed_key(&mut rng).into_bytes()))
}

/// Draws the kind of a key by its share in per cent, and then its details.
fn mixed_key(rng: &mut Xorshift) -> String {
    let n = rng.next();
    match rng.below(100) {
        0..18 => format!("user:{}", n % 10_000_000),
        18..26 => format!("order:{:010}", n % 10_000_000_000),
        26..42 => format!("session:{:016x}{:016x}", n, rng.next()),
        42..54 => {
            format!(
                "{{user{}}}.{}",
                n % 1_000_000,
                ["following", "followers", "inbox"][n as usize % 3]
            )
        }
        54..64 => format!("cache:product:{}:v{}", n % 1_000_000, n % 9),
        64..72 => format!("rate:10.{}.{}.{}", n % 256, n / 256 % 256, n / 65536 % 256),
        72..84 => {
            let n = n as u32;
            let low = rng.next() & 0xFFFF_FFFF_FFFF;
            format!("{n:08x}-{:04x}-4{:03x}-a{:03x}-{low:012x}", low % 65536, n % 4096, n % 4095)
        }
        84..92 => format!("{{tenant:{}}}:cart:{:x}", n % 500, rng.next() as u32),
        92..95 => format!("queue:mail:{}", n % 1000),
        _ => format!(
            "page:/en/shop/{}/item-{}?sort=price&page={}&ref=newsletter-{}",
            n % 99,
            n,
            n % 50,
            n % 9999
        ),
    }
}

pub fn workloads() -> Vec<Workload> {
    let mut all: Vec<Workload> = [9, 10, 12, 16, 32, 64, 256, 1024].map(of_length).into();
    all.extend([tagged(), mixed(1000), mixed(1_000_000)]);
    all
}
