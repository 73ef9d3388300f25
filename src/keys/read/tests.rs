//! Tests for reading key lists.

use std::num::NonZeroUsize;

use proptest::prelude::*;

use super::csv::count_csv;
use super::delimited::{Delimiter, count_delimited};
use super::source::KeyList;
use super::*;
use crate::tags::CountedTag;
use slot::{Load, Tally, key_slot};
use testkit::fuzz;

const TWO: Reading = Reading::Counts(NonZeroUsize::new(2).unwrap());

fn lines(bytes: &[u8]) -> KeyCounts {
    count_delimited(bytes, Delimiter::Line, TWO).unwrap()
}

#[test]
fn counts_lines_and_null_terminated_keys() {
    let counts = lines(b"foo\n{user1000}.a\n\n{user1000}.b\nlast");
    assert_eq!((counts.tally.total().keys, counts.empty_lines), (4, 1));
    assert_eq!(counts.tally.slot(3443).keys, 2);
    assert_eq!(
        counts.tags.top(5),
        [CountedTag {
            tag: b"user1000",
            slot: key_slot(b"user1000"),
            load: Load { keys: 2, bytes: 24 }
        }]
    );
    let counts = count_delimited(&b"a\nb\0\0\xFF\xFE\0"[..], Delimiter::Null, TWO).unwrap();
    assert_eq!(counts.tally.total().keys, 3);
    assert_eq!(counts.tally.slot(0).keys, 1, "the empty key");
    assert_eq!(counts.tally.slot(3374).keys, 1);
    assert_eq!(lines(b"").tally.total().keys, 0);
    assert_eq!(lines(b"\n\n").empty_lines, 2);
}

/// A reader that returns only a few bytes at a time.
struct SlowReader<'a>(&'a [u8], usize);
impl io::Read for SlowReader<'_> {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        let n = self.0.len().min(self.1).min(buf.len());
        buf[..n].copy_from_slice(&self.0[..n]);
        self.0 = &self.0[n..];
        Ok(n)
    }
}

#[test]
fn counts_keys_across_blocks_once() {
    let mut text = Vec::new();
    let mut want = Tally::default();
    for i in 0..100_000u32 {
        let key = match i % 4 {
            0 => format!("{{t{}}}:{i}", i % 100),
            1 => format!("key:{i}"),
            2 => "x".repeat(i as usize % 97),
            _ => format!("{i}{{"),
        };
        if !key.is_empty() {
            want.add(key_slot(key.as_bytes()), Load { keys: 1, bytes: key.len() as u64 });
        }
        text.extend_from_slice(key.as_bytes());
        text.push(b'\n');
        if i == 50_000 {
            // The last of these keys has a tag that crosses a block boundary and closes near the
            // end of the key.
            for len in [1_500_000, 524_288, 524_287, 2_097_152] {
                let mut long = vec![b'y'; len];
                if len > 2_000_000 {
                    long[10] = b'{';
                    long[len - 2] = b'}';
                }
                want.add(key_slot(&long), Load { keys: 1, bytes: long.len() as u64 });
                text.extend_from_slice(&long);
                text.push(b'\n');
            }
        }
    }
    let on_threads = [1, 2, 5].map(|count| Reading::Counts(NonZeroUsize::new(count).unwrap()));
    let (feed, batches) = super::KeyFeed::new();
    let batches = std::thread::spawn(|| Vec::from_iter(batches));
    for reading in on_threads.into_iter().chain([Reading::Keys(&feed)]) {
        let counts = count_delimited(SlowReader(&text, 70_001), Delimiter::Line, reading).unwrap();
        assert!(counts.tally == want);
        assert_eq!(counts.tags.total().keys, 25_001);
        assert_eq!(counts.tags.top(1)[0].load.keys, 1000);
    }
    let lines = text.split(|&byte| byte == b'\n').filter(|line| !line.is_empty());
    drop(feed);
    assert!(batches.join().unwrap().iter().flat_map(|batch| batch.keys().iter()).eq(lines));
}

#[test]
fn counts_keys_of_resp_replies() {
    let count = |text: &'static [u8]| resp::count(text, TWO);
    let counts = count(b"*2\r\n$1\r\n7\r\n*2\r\n$3\r\nfoo\r\n$4\r\nb\r\n\0\r\n").unwrap();
    assert_eq!(counts.tally.total().keys, 2, "the cursor does not count");
    let counts = count(b"*2\r\n$3\r\nfoo\r\n$3\r\nbar\r\n*1\r\n$0\r\n\r\n").unwrap();
    assert_eq!(counts.tally.total().keys, 3);
    assert_eq!(count(b"").unwrap().tally.total().keys, 0);
    for bad in [
        &b"hello\r\n"[..],
        b"$5\r\nab",
        b"$x\r\n",
        b"$99999999999\r\n",
        b"-ERR no\r\n",
        b"$3\r\nfoobar\r\n",
    ] {
        assert!(count(bad).is_err(), "{}", bad.escape_ascii());
    }
}

#[test]
fn reads_counts_and_bytes_from_csv() {
    let count = |text: &str| count_csv(text.as_bytes(), TWO);
    let counts = count("bytes,key\n100,foo\n50,\"a,b\"\n").unwrap();
    assert_eq!(counts.tally.total(), Load { keys: 2, bytes: 150 });
    let counts = count("foo,10\n{x}y,5,7\nz\n").unwrap();
    assert_eq!(counts.tally.total(), Load { keys: 16, bytes: 38 });
    let error = count("foo,10\nbar,many\n").err().unwrap().to_string();
    assert!(error.starts_with("line 2: 'many'"), "{error}");
}

#[test]
fn counts_keys_of_an_rdb_file() {
    // A string in database 0, and a stream in database 1.
    let file =
        b"REDIS0010\xfe\0\0\x08{user}:1\x01v\xfe\x01\x0f\x08{user}:2\0\0\0\0\0\xff\0\0\0\0\0\0\0\0";
    assert!(rdb::is_rdb_file(file) && !rdb::is_rdb_file(b"REDIS0010:key\n"));
    let counts = rdb::count(SlowReader(file, 3), TWO).unwrap();
    assert_eq!(counts.tally.total(), Load { keys: 2, bytes: 14 + 17 });
    assert_eq!(counts.tags.top(1)[0].tag, b"user");
    assert!(counts.notes[1].starts_with("counted the keys of 2 databases"), "{:?}", counts.notes);
    let error = rdb::count(&file[..20], TWO).err().unwrap().to_string();
    assert!(error.contains("the file ends in the middle of an entry"), "{error}");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(fuzz::cases(200)))]

    #[test]
    fn mutated_dumps_give_the_same_keys_or_an_error(
        server in prop::sample::select(&["redis-8.8", "valkey-9.1"]),
        changes in fuzz::changes(),
    ) {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/inputs/slot/dumps");
        let dump = std::fs::read(format!("{folder}/{server}.rdb")).expect("a dump");
        let keys = |dump: &[u8]| rdb::count(dump, TWO).map(|counts| counts.tally);
        if let Ok(found) = keys(&fuzz::mutate(&dump, &changes)) {
            prop_assert_eq!(found.total().keys, keys(&dump).expect("keys").total().keys);
        }
    }
}

/// Returns a list's decoded bytes, its line ending and the number of notes.
fn decoded(bytes: &[u8]) -> (Vec<u8>, Delimiter, usize) {
    let list = KeyList::new(SlowReader(bytes, 7001)).unwrap();
    let end = list.delimiter();
    let notes = list.notes.len();
    let mut all = Vec::new();
    io::Read::read_to_end(&mut list.into_reader(), &mut all).unwrap();
    (all, end, notes)
}

#[test]
fn decodes_utf_16_only_after_a_byte_order_mark() {
    let text = "键:1\r\n😀\r\n".repeat(30_000);
    let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
    for bytes in [[b"\xff\xfe", &*little].concat(), [b"\xfe\xff", &*big].concat()] {
        assert_eq!(decoded(&bytes), (text.clone().into(), Delimiter::CrLf, 1));
    }
    for keys in [&b"a\n\xff\xfe\n"[..], b"a\r\nb\n", b"\xb0\xa1\n", b""] {
        assert_eq!(decoded(keys), (keys.to_vec(), Delimiter::Line, 0), "{}", keys.escape_ascii());
    }
    assert_eq!(decoded(b"\xef\xbb\xbf\xb0\xa1\n").0, b"\xb0\xa1\n");
}
