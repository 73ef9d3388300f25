//! The CSV of keys: it starts no formula, can be read back, and is written while keys are read.

use std::io::{BufRead as _, BufReader, Write as _};

use super::{errors, piped, text, with_input};

#[test]
fn awkward_keys_come_back_with_their_slots() {
    let keys: [&[u8]; 14] = [
        b"+15550100",
        b"=1+1",
        b"a;=1",
        b"'-42",
        b"caf\xe9",
        br"caf\xe9",
        br"App\User",
        b" padded ",
        b"two\nlines\r",
        b"\"a\",b",
        b"",
        b"```",
        b"ERR no",
        "\u{202e}键".as_bytes(),
    ];
    let list = Vec::from_iter(keys.iter().flat_map(|key| key.iter().copied().chain([0])));
    let csv = text(&with_input(&["--keys", "-", "--null", "--format", "csv"], &list));
    assert_eq!(csv.lines().count(), 1 + keys.len());
    for (row, key) in csv.lines().skip(1).zip(keys) {
        assert!(!row.trim_start_matches('"').starts_with(['=', '+', '-', '@', ' ']), "{row}");
        assert!(row.contains(&format!(",{},", slotscope::slot::key_slot(key))), "{row}");
    }
    for more in [&[][..], &["--csv"]] {
        let again =
            with_input(&[&["--keys", "-", "--format", "csv"], more].concat(), csv.as_bytes());
        assert_eq!(text(&again), csv, "{}", errors(&again));
    }
}

#[test]
fn a_key_that_a_spreadsheet_has_changed_gets_a_note() {
    let csv = text(&with_input(&["--keys", "-", "--format", "csv"], b"a\n007\n"));
    let saved = csv.replace("007", "7").replace(',', ";");
    let out = with_input(&["--keys", "-"], saved.as_bytes());
    assert!(errors(&out).contains("line 3: the key is not in the slot"), "{}", errors(&out));
    let units = with_input(&["--keys", "-"], b"key,slot,owner\ntext,number,text\n");
    assert!(errors(&units).contains("line 2: the key is not in the slot"), "{}", errors(&units));
}

#[test]
fn an_endless_list_gives_rows_until_their_reader_leaves() {
    let mut child = piped(&["--keys", "-", "--format", "csv"]);
    let mut stdin = child.stdin.take().unwrap();
    let feeder = std::thread::spawn(move || {
        let block = b"user:1000\n".repeat(10_000);
        while stdin.write_all(&block).is_ok() {}
    });
    let second = BufReader::new(child.stdout.take().unwrap()).lines().nth(1);
    assert_eq!(second.unwrap().unwrap(), "user:1000,1649,master 1");
    assert_eq!(child.wait().unwrap().code(), Some(0));
    feeder.join().unwrap();
}
