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
    let mut slots = Vec::new();
    for (slot, count) in (0..).zip(counts) {
        let count = count.as_u64().expect("a count");
        slots.extend(std::iter::repeat_n(slot, count as usize));
    }
    slots
}

fn slots_of(keys: &[&str]) -> Vec<u16> {
    let mut all: Vec<u16> = keys.iter().map(|key| key_slot(key.as_bytes())).collect();
    all.sort_unstable();
    all
}

fn report(file: &str, more: &[&str]) -> Output {
    in_inputs("slot", &[&["slot", "--format", "json", "--keys", file], more].concat())
}

/// Checks that the three keys are found in the file, and that `note` is all of stderr.
#[track_caller]
fn assert_recognised(file: &str, note: &str) {
    let output = report(file, &[]);
    assert_eq!(slots(&output), slots_of(&KEYS), "{file}: {}", output.err);
    assert_eq!(output.err, format!("note: {file}: {note}\n"));
}

#[test]
fn recognises_terminal_output() {
    let note = "read as terminal output of redis-cli, without quotes and numbers; \
                --raw treats each line as a key";
    assert_recognised("keys-quoted.txt", note);
    assert_recognised("keys-numbered.txt", note);
    assert_recognised("keys-with-prompt.txt", note);
    assert_recognised("keys-of-script.txt", note);
    assert_recognised("keys-of-scan.txt", note);
}

#[test]
fn recognises_arrays() {
    let note = "read as an array of keys, as redis-cli prints it; --raw treats each line as a key";
    assert_recognised("keys-in-one-line.csv", note);
    assert_recognised("keys.json", note);
    assert_recognised("scan.json", note);
}

#[test]
fn recognises_resp() {
    let note = "read as RESP replies; --raw treats each line as a key";
    assert_recognised("keys-behind-hello.resp", note);
}

#[test]
fn ignores_what_pasting_adds() {
    assert_recognised(
        "keys-crlf.txt",
        "ignored the CR at the end of each line; --raw keeps all bytes",
    );
    assert_recognised(
        "keys-in-fence.txt",
        "ignored 4 lines, starting with line 1; --raw keeps all",
    );
    assert_recognised("keys-in-quote.txt", "ignored quote marks; --raw keeps all");
}

#[test]
fn warns_that_the_biggest_keys_are_not_all_keys() {
    let note = "this output names only the biggest or hottest keys, 3 of 506; \
                `redis-cli --scan` lists all keys";
    assert_recognised("bigkeys.txt", note);
    assert_recognised("memkeys.txt", note);
}

#[test]
fn the_option_for_a_format_finds_the_same_keys() {
    for (file, option) in [
        ("keys-in-one-line.csv", "--csv"),
        ("keys-numbered.txt", "--csv"),
        ("keys-behind-hello.resp", "--resp"),
    ] {
        assert_eq!(slots(&report(file, &[option])), slots_of(&KEYS), "{file} {option}");
    }
}

#[test]
fn memkeys_gives_the_memory_of_the_keys() {
    let sizes: serde_json::Value =
        serde_json::from_str(&report("memkeys.txt", &[]).out).expect("JSON");
    assert_eq!(sizes["bytes"], 56 + 64 + 72);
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
