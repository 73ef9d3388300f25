//! Lists and tables of keys give the same counts, whichever program has saved them.

use super::{errors, text, with_input};

/// Returns the JSON report and stderr.
fn counted(args: &[&str], input: &[u8]) -> (serde_json::Value, String) {
    let out = with_input(&[&["--keys", "-", "--format", "json"], args].concat(), input);
    assert_eq!(out.status.code(), Some(0), "{args:?}: {}", errors(&out));
    (serde_json::from_slice(&out.stdout).unwrap(), errors(&out))
}

fn utf_16(text: &str) -> Vec<u8> {
    let units = std::iter::once(0xfeff).chain(text.encode_utf16());
    units.flat_map(u16::to_le_bytes).collect()
}

#[test]
fn reads_csv_from_every_spreadsheet() {
    let plain = "key,count,bytes\nfoo,1,1200\n\"a,b\",2,50\n{x}1,1,\n";
    let (want, stderr) = counted(&["--csv"], plain.as_bytes());
    assert_eq!(want["keys"], 4);
    assert_eq!(want["bytes"], 1254);
    assert_eq!(stderr, "");
    let saved = [
        "\u{feff}Key;Count;Bytes\r\nfoo;1;1200\r\na,b;2;50\r\n{x}1;1;\r\n;;\r\n;;\r\n".to_string(),
        "sep=;\nKeys of the shop;;\n;;\nBytes;Key;Count;\n1 200,00;foo;1;\n50,0;a,b;2;\n;{x}1;1;\n"
            .into(),
        "键\t数量\t大小 (字节)\nfoo\t1\t1200\na,b\t2\t50\n{x}1\t1\t\n".into(),
        plain.replace(',', ", ").replace("\"a, b\"", "\"a,b\""),
    ];
    for text in &saved {
        assert_eq!(counted(&["--csv"], text.as_bytes()), (want.clone(), String::new()), "{text}");
    }
    let (got, stderr) = counted(&["--csv"], &utf_16(&saved[2]));
    assert_eq!(got, want, "{stderr}");
    assert!(stderr.contains("note: -: read as UTF-16LE"), "{stderr}");
    let (got, stderr) = counted(&["--csv"], format!("{plain}\nTotal,4,1254\n").as_bytes());
    assert_eq!(got, want, "{stderr}");
    assert!(stderr.contains("line 6 is the total of the lines above it"), "{stderr}");
    let (got, stderr) = counted(&["--csv"], b"foo;1;1200\na,b;2;50\n{x}1;1;\n");
    assert!(got == want && stderr.contains("separated by ';'"), "{stderr}");
}

#[test]
fn reads_csv_from_rdb_tools() {
    let text = "database,type,key,size_in_bytes,encoding,num_elements,len_largest_element,expiry\n\
                0,string,foo,1200,string,8,8,\n\
                0,hash,a,b,50,ziplist,2,2,2026-01-01T00:00:00\n";
    let (got, _) = counted(&["--csv"], text.as_bytes());
    let slot = |key: &str| usize::from(slotscope::slot::key_slot(key.as_bytes()));
    assert_eq!(got["keys"], 2);
    assert_eq!(got["bytes"], 1250);
    assert_eq!(got["keys_per_slot"][slot("foo")], 1);
    assert_eq!(got["keys_per_slot"][slot("a,b")], 1);
    // Without `--csv`, a note suggests it.
    let (got, stderr) = counted(&[], text.as_bytes());
    assert_eq!(got["keys"], 3, "{stderr}");
    assert!(stderr.contains("use --csv to read a table"), "{stderr}");
}

/// Bytes that editors add to a list are ignored. All other bytes belong to the keys.
#[test]
fn reads_lists_saved_by_editors() {
    let (want, stderr) = counted(&[], "foo\n键\n{x}1\n".as_bytes());
    assert_eq!(stderr, "");
    for (list, reason) in [
        ("foo\r\n键\r\n{x}1\r\n".as_bytes().to_vec(), "ignored the CR at the end of each line"),
        ("\u{feff}foo\n键\n{x}1".into(), "ignored the byte-order mark at the start"),
        (utf_16("foo\n键\n{x}1\n"), "read as UTF-16LE"),
        ("foo\r键\r{x}1\r".into(), "its lines end with a CR"),
    ] {
        let (got, stderr) = counted(&[], &list);
        assert_eq!(got, want, "{stderr}");
        assert!(stderr.contains(reason), "{stderr}");
    }
    // GBK is not detected, because these two bytes could be a key. A single CR among other line
    // ends belongs to its key.
    let (got, stderr) = counted(&[], b"\xbc\xfc\nfoo\r\n");
    assert_eq!(got["bytes"], 6, "{stderr}");
    assert!(stderr.contains("1 of 2 keys end with a CR"), "{stderr}");
    let (got, stderr) = counted(&[], b"foo \nbar\n");
    assert_eq!(got["bytes"], 7, "{stderr}");
    assert!(stderr.contains("1 of 2 keys end with a blank"), "{stderr}");
    // The whole list decides, not only its beginning.
    let mixed = [&b"foo\r\n".repeat(20_000)[..], b"bar\n"].concat();
    let (got, stderr) = counted(&[], &mixed);
    assert_eq!(got["bytes"], 80_003, "{stderr}");
    assert!(stderr.contains("20000 of 20001 keys end with a CR"), "{stderr}");
    let shown = [&b"\"foo\"\n".repeat(20_000)[..], b"bar\n"].concat();
    let (got, stderr) = counted(&[], &shown);
    assert_eq!(got["bytes"], 100_003, "{stderr}");
    assert!(stderr.contains("line 20001 does not"), "{stderr}");
    let groups = with_input(&["--groups", "-"], &utf_16("{a}1 {a}2\r\n{b}1 {b}2\r\n"));
    assert_eq!(
        (groups.status.code(), text(&groups)),
        (Some(0), "No group crosses slots (2 groups checked).\n".into())
    );
}

/// The same six keys in every supported format give the same counts.
#[test]
fn reads_keys_in_every_format() {
    let counted = |args: &[&str], input: &[u8]| counted(args, input).0;
    let lines = counted(&[], b"foo\nbar\n{x}1\n{x}2\n{x}3\n\xFF\xFE\n");
    assert_eq!(lines["keys"], 6);
    assert_eq!(lines["keys_per_slot"][3374], 1, "bytes that are no text");
    assert_eq!(lines["keys_per_slot"][12182], 1, "foo");
    assert_eq!(lines["tags"]["top"][0]["keys"], 3);
    let nul = counted(&["--null"], b"foo\0bar\0{x}1\0{x}2\0{x}3\0\xFF\xFE\0");
    let resp = counted(
        &["--resp"],
        b"*2\r\n$1\r\n0\r\n*6\r\n$3\r\nfoo\r\n$3\r\nbar\r\n$4\r\n{x}1\r\n$4\r\n{x}2\r\n$4\r\n{x}3\r\n$2\r\n\xFF\xFE\r\n",
    );
    let csv = counted(&["--csv"], b"foo\nbar\n{x}1\n{x}2\n{x}3\n\xFF\xFE\n");
    for other in [nul, resp, csv] {
        assert_eq!(other["keys_per_slot"], lines["keys_per_slot"]);
        assert_eq!(other["tags"], lines["tags"]);
    }
    // With --null only NUL ends a key. A newline belongs to the key, and a key can be empty.
    let quoted = counted(&["--null"], b"\"foo\"\0bar\r\0");
    assert_eq!(quoted["bytes"], 9, "quotes and a CR are part of a key");
    let nul = counted(&["--null"], b"a\nb\0\0");
    assert_eq!(nul["keys"], 2);
    assert_eq!(nul["keys_per_slot"][0], 1);
    // Columns can have any order. `bytes` counts for the whole line, not for each key.
    let csv = counted(&["--csv"], b"bytes,key,count\n5000,foo,10\n,bar,3\n");
    assert_eq!(csv["keys"], 13);
    assert_eq!(csv["keys_per_slot"][12182], 10);
    assert_eq!(csv["bytes"], 5009);
}
