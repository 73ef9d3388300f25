//! Tests every kernel against a reference implementation.

#[cfg(unix)]
#[allow(unsafe_code)]
mod edges;
#[cfg(unix)]
mod server;

use super::*;

fn reference_slot(key: &[u8]) -> u16 {
    crc16_bitwise(hash_tag(key)) & (SLOTS - 1)
}

/// Generates random keys from a mix of arbitrary bytes, text and braces.
fn random_keys(seed: u64, count: usize, max_len: usize) -> Vec<Vec<u8>> {
    let mut state = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) | 1;
    let mut next = move || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        state
    };
    (0..count)
        .map(|_| {
            let len = next() as usize % (max_len + 1);
            let kind = next() % 4;
            (0..len)
                .map(|_| match (kind, next()) {
                    (0, r) => (r >> 16) as u8,
                    (1, r) => b"abcdefghij:0123456789{}-"[(r >> 16) as usize % 24],
                    (2, r) => b'a' + (r >> 16) as u8 % 26,
                    (_, r) => b"{}x"[(r >> 16) as usize % 3],
                })
                .collect()
        })
        .collect()
}

fn pack(keys: &[Vec<u8>]) -> (Vec<u8>, Vec<u32>) {
    let mut bytes = Vec::new();
    let mut offsets = vec![0];
    for key in keys {
        bytes.extend_from_slice(key);
        offsets.push(bytes.len() as u32);
    }
    // Spare capacity after the last key would hide an invalid read from the sanitizer.
    bytes.shrink_to_fit();
    (bytes, offsets)
}

/// CI sets SLOTSCOPE_KERNEL to the fastest kernel that the machine should support, so that no
/// kernel is silently skipped.
#[test]
fn selects_the_expected_kernel() {
    let fastest = kernels().last().map(|kernel| kernel.name);
    println!("{fastest:?} of {:?}", features());
    if let Some(name) = std::env::var_os("SLOTSCOPE_KERNEL") {
        assert_eq!(fastest, name.to_str());
    }
}

#[test]
fn hashes_all_keys_of_one_and_two_bytes() {
    let mut keys: Vec<Vec<u8>> = (0..=255).map(|b| vec![b]).collect();
    keys.extend((0..=u16::MAX).map(|w| w.to_be_bytes().to_vec()));
    keys.push(Vec::new());
    assert_matches_reference(&keys);
}

/// Checks every kernel and the dispatching functions against the reference implementation, both per
/// key and in a batch.
fn assert_matches_reference(keys: &[Vec<u8>]) {
    let want: Vec<u16> = keys.iter().map(|k| reference_slot(k)).collect();
    let (bytes, offsets) = pack(keys);
    let packed = Keys::packed(&bytes, &offsets).unwrap();
    for kernel in kernels() {
        for (key, &want) in keys.iter().zip(&want) {
            assert_eq!(kernel.slot(key), want, "{}: {}", kernel.name, key.escape_ascii());
        }
        let mut got = vec![0xFFFF; keys.len()];
        assert_eq!(kernel.slots(&packed, &mut got), keys.len());
        assert_eq!(got, want, "{}", kernel.name);
    }
    for (key, &want) in keys.iter().zip(&want) {
        assert_eq!(key_slot(key), want);
    }
    let mut got = vec![0xFFFF; keys.len()];
    key_slots(&packed, &mut got);
    assert_eq!(got, want);
}

#[test]
fn hashes_keys_of_all_lengths() {
    let bytes: Vec<u8> =
        (0..2200u32).map(|i| (i.wrapping_mul(2_654_435_761) >> 13) as u8 | 0x80).collect();
    for len in 0..=2100 {
        for at in [0, 1, len % 67] {
            let key = &bytes[at..at + len];
            let want = reference_slot(key);
            for kernel in kernels() {
                assert_eq!(kernel.slot(key), want, "{} {len} {at}", kernel.name);
            }
        }
    }
}

#[test]
fn hashes_mixed_keys() {
    for (seed, max_len) in
        [(1, 12), (2, 16), (3, 20), (4, 48), (5, 64), (6, 70), (7, 300), (8, 3000)]
    {
        assert_matches_reference(&random_keys(seed, 2000, max_len));
    }
}

/// Keys and their slots, as reported by CLUSTER KEYSLOT in Redis 7.0.15.
const KNOWN: [(&[u8], u16); 36] = [
    (b"", 0),
    (b"a", 15495),
    (b"foo", 12182),
    (b"bar", 5061),
    (b"hello", 866),
    (b"123456789", 12739),
    (b"somekey", 11058),
    (b"foo{hash_tag}", 2515),
    (b"hash_tag", 2515),
    (b"{user1000}.following", 3443),
    (b"{user1000}.followers", 3443),
    (b"user1000", 3443),
    (b"foo{}{bar}", 8363),
    (b"foo{{bar}}zap", 4015),
    (b"foo{bar}{zap}", 5061),
    (b"{}", 15257),
    (b"{}a", 10875),
    (b"{", 4092),
    (b"}", 12090),
    (b"}{", 12793),
    (b"a}b{c}d", 7365),
    (b"c", 7365),
    (b"{a", 10276),
    (b"a{b", 13340),
    (b"{a}", 15495),
    (b"{ }", 9314),
    (b"{}{a}", 13650),
    (b"{{}}", 4092),
    (b"{\0}x", 0),
    (b"\xFF\xFE", 3374),
    ("é".as_bytes(), 10180),
    (b"key:{tag}:1", 8338),
    (b"Foo", 10576),
    (b"k{\r\n}", 5910),
    (b"3560", 0),
    (b"18403", 5461),
];

#[test]
fn matches_recorded_replies_of_a_real_server() {
    for (key, slot) in KNOWN {
        for kernel in kernels() {
            assert_eq!(kernel.slot(key), slot, "{}: {}", kernel.name, key.escape_ascii());
        }
        assert_eq!(key_slot(key), slot);
    }
    assert_eq!(key_slot(&[b'x'; 1000]), 3195);
    assert_matches_reference(&KNOWN.map(|(key, _)| key.to_vec()));
}

/// Checks `crc16` and `crc16_bitwise` against three third-party CRC crates.
#[test]
fn other_crates_agree_with_the_definition() {
    let crc = crc::Crc::<u16>::new(&crc::CRC_16_XMODEM);
    for key in random_keys(99, 3000, 400) {
        let want = crc16_bitwise(&key);
        assert_eq!(crc16::State::<crc16::XMODEM>::calculate(&key), want);
        assert_eq!(crc.checksum(&key), want);
        assert_eq!(super::crc16(&key), want);
        assert_eq!(kevy_hash::crc16(&key), want);
        let tag = hash_tag(&key);
        assert_eq!(crc16::State::<crc16::XMODEM>::calculate(tag) & (SLOTS - 1), key_slot(&key));
    }
}

/// Tests every placement of two braces, for key lengths near the kernels' size thresholds.
#[test]
fn finds_braces_at_every_position_of_a_register() {
    let mut keys = Vec::new();
    for len in [1, 2, 8, 15, 16, 17, 31, 47, 48, 49, 63, 64, 65, 66, 100] {
        for open in 0..len {
            for close in 0..len {
                let mut key = vec![b'k'; len];
                key[len / 2] = b'z';
                key[close] = b'}';
                key[open] = b'{';
                keys.push(key);
            }
        }
    }
    assert_matches_reference(&keys);
}

/// Batch kernels treat a group differently depending on how many of its keys are long.
#[test]
fn hashes_batches_with_any_share_of_long_keys() {
    let key = |i: usize, len: usize| format!("{i:x<len$}").into_bytes();
    for (short, long) in [(9, 49), (16, 64), (24, 65), (40, 300)] {
        for long_keys in 0..=32 {
            let len = |i: usize| if i * 13 % 32 < long_keys { long } else { short };
            let mut keys: Vec<Vec<u8>> = (0..150).map(|i| key(i, len(i))).collect();
            assert_matches_reference(&keys);
            // The first keys of a batch decide which method some kernels use.
            for first in [b"{tag}.key".to_vec(), key(0, 20)] {
                keys.splice(..0, vec![first; 32]);
                assert_matches_reference(&keys);
            }
        }
    }
}

#[test]
fn hashes_keys_with_gaps_and_in_any_order() {
    let keys = random_keys(5, 3000, 40);
    let mut bytes = Vec::new();
    let mut spans: Vec<(u32, u32)> = keys
        .iter()
        .enumerate()
        .map(|(i, key)| {
            bytes.extend(std::iter::repeat_n(b'{', i % 5));
            let start = bytes.len() as u32;
            bytes.extend_from_slice(key);
            (start, bytes.len() as u32)
        })
        .collect();
    for turned in [false, true] {
        if turned {
            spans.reverse();
        }
        let (starts, ends): (Vec<u32>, Vec<u32>) = spans.iter().copied().unzip();
        let all = Keys::between(&bytes, &starts, &ends).unwrap();
        let want: Vec<u16> = all.iter().map(reference_slot).collect();
        for kernel in kernels() {
            // If the output buffer is one element too short, it is still filled completely.
            let mut got = vec![0; keys.len() - 1];
            assert_eq!(kernel.slots(&all, &mut got), keys.len() - 1);
            assert_eq!(got, want[..keys.len() - 1], "{}", kernel.name);
        }
    }
}

#[test]
fn refuses_wrong_offsets() {
    let bytes = [b'x'; 10];
    assert_eq!(Keys::packed(&bytes, &[]).err(), Some(BadOffsets::NoOffsets));
    let range = |index, start, end| Some(BadOffsets::Range { index, start, end, len: 10 });
    assert_eq!(Keys::packed(&bytes, &[0, 5, 4]).err(), range(1, 5, 4));
    assert_eq!(Keys::packed(&bytes, &[0, 11]).err(), range(0, 0, 11));
    assert_eq!(
        Keys::between(&bytes, &[0], &[]).err(),
        Some(BadOffsets::Uneven { starts: 1, ends: 0 })
    );
    assert!(Keys::packed(&bytes, &[10]).is_ok_and(|k| k.is_empty()));
    assert!(
        Keys::packed(&bytes, &[10, 10]).is_ok_and(|k| k.get(0) == Some(b"") && k.get(1).is_none())
    );
}

mod any {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn any_bytes(key in proptest::collection::vec(any::<u8>(), 0..4000), at in 0usize..64) {
            let at = at.min(key.len());
            for kernel in kernels() {
                prop_assert_eq!(kernel.slot(&key[at..]), reference_slot(&key[at..]));
            }
        }

        #[test]
        #[ignore = "slow: .ci/run long"]
        fn any_braces(keys in proptest::collection::vec("[{}ab]{0,30}|[a-z{}]{40,200}|[a-z:]{0,14}", 0..70)) {
            assert_matches_reference(&keys.into_iter().map(String::into_bytes).collect::<Vec<_>>());
        }
    }
}
