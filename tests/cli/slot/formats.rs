//! Keys in every format that redis-cli prints.

use slotscope::slot::key_slot;

use crate::support::program::{Output, in_inputs};

/// Most files contain these three keys.
const KEYS: [&str; 3] = ["user:1", "user:2", "{cart}:7"];

/// Returns the slots of all counted keys, sorted.
fn slots(output: &Output) -> Vec<u16> {
    assert_eq!(output.code, Some(0), "{}", output.err);
    let report: serde_json::Value = serde_json::from_str(&output.out).expect("JSON");
    let counts = report["keys_per_slot"].as_array().expect("a count for each slot");
    let used = (0..)
        .zip(counts)
        .flat_map(|(slot, n)| std::iter::repeat_n(slot, n.as_u64().unwrap() as usize));
    used.collect()
}

fn slots_of(keys: &[&str]) -> Vec<u16> {
    let mut all: Vec<u16> = keys.iter().map(|key| key_slot(key.as_bytes())).collect();
    all.sort_unstable();
    all
}

fn report(file: &str, more: &[&str]) -> Output {
    in_inputs("slot", &[&["slot", "--format", "json", "--keys", file], more].concat())
}

#[test]
fn recognises_every_key_format_with_a_note() {
    for (file, note) in [
        ("keys-quoted.txt", "without quotes and numbers; --raw"),
        ("keys-numbered.txt", "without quotes and numbers; --raw"),
        ("keys-with-prompt.txt", "without quotes and numbers; --raw"),
        ("keys-of-script.txt", "without quotes and numbers; --raw"),
        ("keys-of-scan.txt", "without quotes and numbers; --raw"),
        ("keys-crlf.txt", "ignored the CR at the end of each line; --raw"),
        ("keys-in-one-line.csv", "read as an array of keys"),
        ("keys.json", "read as an array of keys"),
        ("scan.json", "read as an array of keys"),
        ("keys-behind-hello.resp", "read as RESP replies"),
        ("keys-in-fence.txt", "lines, starting with line 1: `The keys:`"),
        ("keys-in-quote.txt", "ignored quote marks"),
        ("bigkeys.txt", "3 of 506; `redis-cli --scan` lists all keys"),
        ("memkeys.txt", "3 of 506; `redis-cli --scan` lists all keys"),
    ] {
        let output = report(file, &[]);
        assert_eq!(slots(&output), slots_of(&KEYS), "{file}: {}", output.err);
        assert!(
            output.err.contains(note) && output.err.lines().count() == 1,
            "{file}: {}",
            output.err
        );
    }
    // The options for each format find the same keys.
    for args in [
        &["keys-in-one-line.csv", "--csv"],
        &["keys-numbered.txt", "--csv"],
        &["keys-behind-hello.resp", "--resp"],
    ] {
        assert_eq!(slots(&report(args[0], &args[1..])), slots_of(&KEYS), "{args:?}");
    }
    let sizes: serde_json::Value =
        serde_json::from_str(&report("memkeys.txt", &[]).out).expect("JSON");
    assert_eq!(sizes["bytes"], 56 + 64 + 72, "their memory");
}

/// Some programs use keys that contain quotes or end with a CR.
#[test]
fn raw_keeps_quotes_and_cr_in_keys() {
    for (file, keys) in [
        ("keys-quoted.txt", ["\"user:1\"", "\"user:2\"", "\"{cart}:7\""]),
        ("keys-numbered.txt", ["1) \"user:1\"", "2) \"user:2\"", "3) \"{cart}:7\""]),
        ("keys-crlf.txt", ["user:1\r", "user:2\r", "{cart}:7\r"]),
    ] {
        let output = report(file, &["--raw"]);
        assert_eq!((slots(&output), output.err.as_str()), (slots_of(&keys), ""), "{file}");
    }
    // A terminal quotes either all keys or none, so these keys are taken literally.
    let output = report("keys-half-quoted.txt", &[]);
    assert_eq!(slots(&output), slots_of(&["\"user:1\"", "\"user:2\"", "{cart}:7"]));
}
