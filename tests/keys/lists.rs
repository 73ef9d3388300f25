//! Lists and tables of keys give the same counts, whichever program has saved them.

use serde_json::Value;
use slotscope::slot::key_slot;

use super::{errors, text, with_input};

const LIST: &str = "foo\n键\n{x}1\n";
const TABLE: &str = "key,count,bytes\nfoo,1,1200\n\"a,b\",2,50\n{x}1,1,\n";
const CHINESE_TABLE: &str = "键\t数量\t大小 (字节)\nfoo\t1\t1200\na,b\t2\t50\n{x}1\t1\t\n";

/// What `slot --keys -` made of its input.
struct Counted {
    report: Value,
    stderr: String,
}

impl Counted {
    /// Checks that this note is all of stderr.
    #[track_caller]
    fn assert_note(&self, note: &str) {
        assert_eq!(self.stderr, format!("note: -: {note}\n"));
    }

    fn keys_in_slot_of(&self, key: &[u8]) -> &Value {
        &self.report["keys_per_slot"][usize::from(key_slot(key))]
    }
}

#[track_caller]
fn count(options: &[&str], input: impl AsRef<[u8]>) -> Counted {
    let args = [&["--keys", "-", "--format", "json"], options].concat();
    let out = with_input(&args, input.as_ref());
    let stderr = errors(&out);
    assert_eq!(out.status.code(), Some(0), "{options:?}: {stderr}");
    Counted { report: serde_json::from_slice(&out.stdout).expect("JSON"), stderr }
}

/// Encodes a text as UTF-16LE with a byte-order mark.
fn utf_16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_csv_from_every_spreadsheet() {
    let plain = count(&["--csv"], TABLE);
    assert_eq!(plain.report["keys"], 4);
    assert_eq!(plain.report["bytes"], 1254);
    assert_eq!(plain.stderr, "");

    for table in [
        "\u{feff}Key;Count;Bytes\r\nfoo;1;1200\r\na,b;2;50\r\n{x}1;1;\r\n;;\r\n;;\r\n",
        "sep=;\nKeys of the shop;;\n;;\nBytes;Key;Count;\n1 200,00;foo;1;\n50,0;a,b;2;\n;{x}1;1;\n",
        "key, count, bytes\nfoo, 1, 1200\n\"a,b\", 2, 50\n{x}1, 1, \n",
        CHINESE_TABLE,
    ] {
        let saved = count(&["--csv"], table);
        assert_eq!(saved.report, plain.report, "{table}");
        assert_eq!(saved.stderr, "", "{table}");
    }

    let in_utf_16 = count(&["--csv"], utf_16(CHINESE_TABLE));
    in_utf_16.assert_note("read as UTF-16LE");
    assert_eq!(in_utf_16.report, plain.report);

    let with_total = count(&["--csv"], format!("{TABLE}\nTotal,4,1254\n"));
    with_total.assert_note("line 6 is the total of the lines above it, and is not counted");
    assert_eq!(with_total.report, plain.report);

    let without_header = count(&["--csv"], "foo;1;1200\na,b;2;50\n{x}1;1;\n");
    without_header.assert_note("read as key, count and bytes, separated by ';'");
    assert_eq!(without_header.report, plain.report);
}

#[test]
fn reads_csv_from_rdb_tools() {
    let table = "database,type,key,size_in_bytes,encoding,num_elements,len_largest_element,expiry\n\
                 0,string,foo,1200,string,8,8,\n\
                 0,hash,a,b,50,ziplist,2,2,2026-01-01T00:00:00\n";
    let as_table = count(&["--csv"], table);
    assert_eq!(as_table.report["keys"], 2);
    assert_eq!(as_table.report["bytes"], 1250);
    assert_eq!(*as_table.keys_in_slot_of(b"foo"), 1);
    assert_eq!(*as_table.keys_in_slot_of(b"a,b"), 1);

    assert_eq!(count(&[], table).report, as_table.report);
}

#[test]
fn a_table_with_a_header_needs_no_option() {
    let slots = |options: &[&str], text: &str| {
        let args = [&["--keys", "-", "--format", "csv"], options].concat();
        super::text(&with_input(&args, text.as_bytes()))
    };
    let plain = slots(&[], "user:1\na,b\nfoo\n");
    for table in [
        "key,bytes\nuser:1,100\n\"a,b\",100\nfoo,100\n",
        ",key\n0,user:1\n1,\"a,b\"\n2,foo\n",
        ",0\n0,user:1\n1,\"a,b\"\n2,foo\n",
        "\"\",\"x\"\n\"1\",\"user:1\"\n\"2\",\"a,b\"\n\"3\",\"foo\"\n",
        "Keys of the shop;\r\n;\r\nTeam;Key\r\nweb;user:1\r\nweb;a,b\r\napp;foo\r\n",
        "name\tkey\tttl\nAnna\tuser:1\t5\nBo\ta,b\t5\nCy\tfoo\t5\n",
    ] {
        assert_eq!(slots(&[], table), plain, "{table}");
        assert_eq!(slots(&["--csv"], table), plain, "{table}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn keys_with_commas_are_no_table() {
    for list in [
        "a,b\nc,d\ne,f\n",
        "user:1,10\nuser:2,20\nuser:3,30\n",
        "name,anna\nname,bo\nname,cy\n",
        "geo,lat,lon\ngeo,1,2\ngeo,3,4\n",
        "key,size\nuser:1\nuser:2\n",
        "user:1\nname,anna\ncity,rome\n",
        "name\nage\ncity\n",
    ] {
        assert_eq!(count(&[], list).report, count(&["--raw"], list).report, "{list}");
    }
}

#[test]
fn columns_have_any_order_and_bytes_count_for_the_whole_line() {
    let table = count(&["--csv"], "bytes,key,count\n5000,foo,10\n,bar,3\n");
    assert_eq!(table.report["keys"], 13);
    assert_eq!(*table.keys_in_slot_of(b"foo"), 10);
    assert_eq!(table.report["bytes"], 5009);
}

#[test]
fn bytes_that_editors_add_are_ignored() {
    let plain = count(&[], LIST);
    assert_eq!(plain.stderr, "");

    for (list, note) in [
        (
            "foo\r\n键\r\n{x}1\r\n".into(),
            "ignored the CR at the end of each line; --raw keeps all bytes",
        ),
        (
            "\u{feff}foo\n键\n{x}1".into(),
            "ignored the byte-order mark at the start; --raw keeps all bytes",
        ),
        (
            "foo\r键\r{x}1\r".into(),
            "its lines end with a CR; --raw treats the CR as part of the key",
        ),
        (utf_16(LIST), "read as UTF-16LE"),
    ] {
        let saved = count(&[], list);
        saved.assert_note(note);
        assert_eq!(saved.report, plain.report, "{note}");
    }
}

#[test]
fn all_other_bytes_belong_to_the_keys() {
    // GBK is not detected, because its two bytes could be a key.
    let gbk_and_one_cr = count(&[], b"\xbc\xfc\nfoo\r\n");
    assert_eq!(gbk_and_one_cr.report["bytes"], 6);
    gbk_and_one_cr.assert_note(
        "1 of 2 keys end with a CR, which counts as part of the key; remove it with `tr -d '\\r'`",
    );

    let one_blank = count(&[], "foo \nbar\n");
    assert_eq!(one_blank.report["bytes"], 7);
    one_blank.assert_note(
        "1 of 2 keys end with a blank, which counts as part of the key; \
         remove it with `sed 's/[[:blank:]]*$//'`",
    );
}

#[test]
fn the_whole_list_decides_on_its_format() {
    let keys = || (10_000..30_000).map(|number| format!("k{number}"));
    let mostly_crlf = count(&[], String::from_iter(keys().map(|key| key + "\r\n")) + "bar\n");
    assert_eq!(mostly_crlf.report["bytes"], 140_003);
    mostly_crlf.assert_note(
        "20000 of 20001 keys end with a CR, which counts as part of the key; \
         remove it with `tr -d '\\r'`",
    );

    let mostly_quoted = String::from_iter(keys().map(|key| format!("\"{key}\"\n"))) + "bar\n";
    let out = with_input(&["--keys", "-"], mostly_quoted.as_bytes());
    assert_eq!(out.status.code(), Some(2));
    assert!(errors(&out).contains("line 20001 is not a quoted key"), "{}", errors(&out));
}

#[test]
fn reads_groups_saved_by_editors() {
    let out = with_input(&["--groups", "-"], &utf_16("{a}1 {a}2\r\n{b}1 {b}2\r\n"));
    assert_eq!(out.status.code(), Some(0));
    assert_eq!(text(&out), "No group crosses slots (2 groups checked).\n");
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_same_keys_give_the_same_counts_in_every_format() {
    let list = b"foo\nbar\n{x}1\n{x}2\n{x}3\n\xFF\xFE\n";
    let lines = count(&[], list).report;
    assert_eq!(lines["keys"], 6);
    assert_eq!(lines["keys_per_slot"][3374], 1, "the key that is not UTF-8");
    assert_eq!(lines["keys_per_slot"][12182], 1, "foo");
    assert_eq!(lines["tags"]["top"][0]["keys"], 3);

    let scan_reply = b"*2\r\n$1\r\n0\r\n*6\r\n$3\r\nfoo\r\n$3\r\nbar\r\n\
                       $4\r\n{x}1\r\n$4\r\n{x}2\r\n$4\r\n{x}3\r\n$2\r\n\xFF\xFE\r\n";
    for other in [
        count(&["--null"], b"foo\0bar\0{x}1\0{x}2\0{x}3\0\xFF\xFE\0"),
        count(&["--resp"], scan_reply),
        count(&["--csv"], list),
    ] {
        assert_eq!(other.report["keys_per_slot"], lines["keys_per_slot"]);
        assert_eq!(other.report["tags"], lines["tags"]);
    }
}

#[test]
fn with_null_only_nul_ends_a_key() {
    let quotes_and_cr = count(&["--null"], "\"foo\"\0bar\r\0");
    assert_eq!(quotes_and_cr.report["bytes"], 9);

    let newline_and_empty_key = count(&["--null"], "a\nb\0\0");
    assert_eq!(newline_and_empty_key.report["keys"], 2);
    assert_eq!(*newline_and_empty_key.keys_in_slot_of(b""), 1);
}
