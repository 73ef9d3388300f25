//! Tests for reading key lists and reporting on them.

use super::input::*;
use super::sheet::count_csv;
use super::*;
use crate::slot::key_slot;

const TWO: NonZeroUsize = NonZeroUsize::new(2).unwrap();

fn lines(bytes: &[u8]) -> Counted {
    count_delimited(bytes, End::Line, TWO).unwrap()
}

#[test]
fn counts_lines_and_null_terminated_keys() {
    let c = lines(b"foo\n{user1000}.a\n\n{user1000}.b\nlast");
    assert_eq!((c.tally.total().keys, c.empty_lines), (4, 1));
    assert_eq!(c.tally.slot(3443).keys, 2);
    assert_eq!(
        c.tags.top(5),
        [(&b"user1000"[..], key_slot(b"user1000"), crate::slot::Load { keys: 2, bytes: 24 })]
    );
    let c = count_delimited(&b"a\nb\0\0\xFF\xFE\0"[..], End::Null, TWO).unwrap();
    assert_eq!(c.tally.total().keys, 3);
    assert_eq!(c.tally.slot(0).keys, 1, "the empty key");
    assert_eq!(c.tally.slot(3374).keys, 1);
    assert_eq!(lines(b"").tally.total().keys, 0);
    assert_eq!(lines(b"\n\n").empty_lines, 2);
}

/// A reader that returns only a few bytes at a time.
struct Drip<'a>(&'a [u8], usize);
impl io::Read for Drip<'_> {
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
    let mut want = crate::slot::Tally::default();
    for i in 0..100_000u32 {
        let key = match i % 4 {
            0 => format!("{{t{}}}:{i}", i % 100),
            1 => format!("key:{i}"),
            2 => "x".repeat(i as usize % 97),
            _ => format!("{i}{{"),
        };
        if !key.is_empty() {
            want.add(
                key_slot(key.as_bytes()),
                crate::slot::Load { keys: 1, bytes: key.len() as u64 },
            );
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
                want.add(key_slot(&long), crate::slot::Load { keys: 1, bytes: long.len() as u64 });
                text.extend_from_slice(&long);
                text.push(b'\n');
            }
        }
    }
    for threads in [1, 2, 5] {
        let threads = NonZeroUsize::new(threads).unwrap();
        let c = count_delimited(Drip(&text, 70_001), End::Line, threads).unwrap();
        assert!(c.tally == want);
        assert_eq!(c.tags.total().keys, 25_001);
        assert_eq!(c.tags.top(1)[0].2.keys, 1000);
    }
}

#[test]
fn counts_keys_of_resp_replies() {
    let count = |text: &'static [u8]| replies::count(text);
    let c = count(b"*2\r\n$1\r\n7\r\n*2\r\n$3\r\nfoo\r\n$4\r\nb\r\n\0\r\n").unwrap();
    assert_eq!(c.tally.total().keys, 2, "the cursor does not count");
    let c = count(b"*2\r\n$3\r\nfoo\r\n$3\r\nbar\r\n*1\r\n$0\r\n\r\n").unwrap();
    assert_eq!(c.tally.total().keys, 3);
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
    let count = |text: &str| count_csv(text.as_bytes());
    let c = count("bytes,key\n100,foo\n50,\"a,b\"\n").unwrap();
    assert_eq!(c.tally.total(), crate::slot::Load { keys: 2, bytes: 150 });
    let c = count("foo,10\n{x}y,5,7\nz\n").unwrap();
    assert_eq!(c.tally.total(), crate::slot::Load { keys: 16, bytes: 38 });
    let error = count("foo,10\nbar,many\n").err().unwrap().to_string();
    assert!(error.starts_with("line 2: 'many'"), "{error}");
}

#[test]
fn counts_keys_of_an_rdb_file() {
    // A string in database 0, and a stream in database 1.
    let file =
        b"REDIS0010\xfe\0\0\x08{user}:1\x01v\xfe\x01\x0f\x08{user}:2\0\0\0\0\0\xff\0\0\0\0\0\0\0\0";
    assert!(dumped::is_dump(file) && !dumped::is_dump(b"REDIS0010:key\n"));
    let c = dumped::count(Drip(file, 3)).unwrap();
    assert_eq!(c.tally.total(), crate::slot::Load { keys: 2, bytes: 14 + 17 });
    assert_eq!(c.tags.top(1)[0].0, b"user");
    assert!(c.notes[1].starts_with("counted the keys of 2 databases"), "{:?}", c.notes);
    let error = dumped::count(&file[..20]).err().unwrap().to_string();
    assert!(error.contains("the file ends in the middle of an entry"), "{error}");
}

#[test]
fn reports_on_empty_and_uneven_lists() {
    let options =
        || Options { measure: Measure::Keys, permille: 20, top: 3, address: "a:1".into() };
    let layout = Layout::even(3);
    let text_of = |distribution: &report::Distribution| {
        let mut text = crate::report::Report::default();
        distribution.describe(&mut text);
        text.render(crate::report::Screen::PLAIN)
    };
    assert_eq!(text_of(&report(&lines(b""), &layout, &options())), "The list has no keys.\n");
    let mut text = String::new();
    for i in 0..30_000 {
        text.push_str(&format!("key:{i}\n"));
    }
    for i in 0..20_000 {
        text.push_str(&format!("{{hot}}:{i}\n"));
    }
    let r = report(&lines(text.as_bytes()), &layout, &options());
    assert_eq!(r.tags.top[0].tag, "hot");
    assert!(r.slots.p_value.unwrap() < 1e-9);
    assert!(!r.balance.plan.reached && text_of(&r).contains("alone holds 40% of the load"));
    assert!(heat::svg(&lines(text.as_bytes()).tally, Measure::Keys).contains("<svg"));
}

/// Returns a list's decoded bytes, its line ending and the number of notes.
fn decoded(bytes: &[u8]) -> (Vec<u8>, End, usize) {
    let list = List::new(Drip(bytes, 7001)).unwrap();
    let end = list.end();
    let notes = list.notes.len();
    let mut all = Vec::new();
    io::Read::read_to_end(&mut list.input(), &mut all).unwrap();
    (all, end, notes)
}

#[test]
fn decodes_utf_16_only_after_a_real_byte_order_mark() {
    let text = "键:1\r\n😀\r\n".repeat(30_000);
    let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
    for bytes in [[b"\xff\xfe", &*little].concat(), [b"\xfe\xff", &*big].concat()] {
        assert_eq!(decoded(&bytes), (text.clone().into(), End::CrLf, 1));
    }
    for keys in [
        &b"\xff\xfe\n"[..],
        b"\xff\xfekey\nfoo\n",
        b"\xff\xfe\n\x01\0\0\n",
        b"a\r\nb\n",
        b"\xb0\xa1\n",
        b"",
    ] {
        assert_eq!(decoded(keys), (keys.to_vec(), End::Line, 0), "{}", keys.escape_ascii());
    }
    let mut cut =
        List::new(&b"\xff\xfea\0\0\xd8b\0"[..]).map(List::input).map_err(|e| e.to_string());
    assert!(
        cut.is_err() || io::Read::read_to_end(&mut cut.as_mut().unwrap(), &mut Vec::new()).is_err()
    );
}
